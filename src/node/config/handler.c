/* SPDX-License-Identifier: Apache-2.0 */
/* Made by one thread, freed by any. */
#include "src/node/config/handler.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "proto/bridge/worker_frame.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

#include <stdlib.h>
#include <string.h>

struct handler *handler_new(struct bytes name, size_t waiting_bytes_max)
{
    struct handler *h = alloc_zero(sizeof(*h));

    check(name.len < sizeof(h->name));
    atomic_init(&h->refs, 1);
    memcpy(h->name, name.data, name.len);
    h->waiting.bytes_max = waiting_bytes_max;
    return h;
}

struct handler *handler_ref(struct handler *h)
{
    if (h != NULL) {
        atomic_fetch_add(&h->refs, 1);
    }
    return h;
}

void handler_unref(struct handler *h)
{
    if (h == NULL || atomic_fetch_sub(&h->refs, 1) > 1) {
        return;
    }
    for (int i = 0; i < HANDLER_OPERATIONS; i++) {
        backend_unref(h->hooks[i].backend);
    }
    backend_unref(h->code);
    free(h->warning);
    free(h);
}

bool handler_has(const struct handler *h, enum handler_operation operation)
{
    return h != NULL && h->hooks[operation].kind != HANDLER_NONE;
}

char *handler_code_use(const char *name,
                       const char *file,
                       struct bytes code,
                       bool any_syntax)
{
    CLEANUP(buffer_done) struct buffer use = {.cap = WORKER_FRAME_BYTES_MAX};

    buffer_printf(&use, "{\"name\":\"%s\"", name);
    json_edit_flag(&use, "any", any_syntax);
    json_edit_text(&use, "file", file);
    json_edit_string(&use, "code", code);
    buffer_u8(&use, '}');
    return texts_string(buffer_view(&use));
}

/* The last character of the comment or quoted string at `at`; or else `at`. */
static const char *skip_text(const char *at)
{
    const char *end = at + 1;

    if (*at == '/' && *end == '/') {
        return at + strcspn(at, "\r\n") - 1;
    }
    if (*at == '/' && *end == '*') {
        while (end[1] != '\0' && (end[1] != '*' || end[2] != '/')) {
            end++;
        }
        return end[1] != '\0' ? end + 2 : end;
    }
    if (*at != '"' && *at != '\'') {
        return at;
    }
    while (*end != *at && *end != '\0' && *end != '\n') {
        end += end[0] == '\\' && end[1] != '\0' ? 2 : 1;
    }
    return *end == *at ? end : at;
}

/* Whether `name` is outside comments and strings, or begins a string, as a
 * computed member does. Only a parser can find the end of a regular expression
 * or a template, so all the rest of such a line counts. */
static bool mentions(const char *code, const char *name)
{
    bool unsure = false;

    for (const char *at = code; *at != '\0'; at++) {
        const char *end = unsure ? at : skip_text(at);

        if (strncmp(at + (*at == '"' || *at == '\''), name, strlen(name)) ==
            0) {
            return true;
        }
        unsure = *at != '\n' && (unsure || (end == at && strchr("/`\"'", *at)));
        at = end;
    }
    return false;
}

char *handler_code_warning(const char *code)
{
    /* As in src/js/util.js. */
    static const char *const stubs[] = {"evictFromApiCache",
                                        "invalidateSubscriptions",
                                        "setSubscriptionFilter",
                                        "setSubscriptionInvalidationFilter"};
    CLEANUP(buffer_done) struct buffer text = {.cap = 512};
    bool possible = code != NULL && mentions(code, "extensions");

    for (size_t i = 0; possible && i < sizeof(stubs) / sizeof(*stubs); i++) {
        if (mentions(code, stubs[i])) {
            buffer_text(&text,
                        text.len == 0 ? "has calls that do nothing:" : ",");
            buffer_printf(&text, " extensions.%s()", stubs[i]);
        }
    }
    return text.len == 0 ? NULL : texts_string(buffer_view(&text));
}

bool handler_warning_restricts(struct bytes warning)
{
    return bytes_contain_text(warning, " extensions.setSubscription") ||
           bytes_contain_text(warning, " extensions.invalidateSubscriptions");
}
