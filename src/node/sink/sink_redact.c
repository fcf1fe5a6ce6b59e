/* SPDX-License-Identifier: Apache-2.0 */
/* A monitor gets only what is listed here, so a new setting is hidden. */
#include "src/node/sink/sink_redact.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/common/call.h"

#include <string.h>

/* Behind these words is only the text of an errno, or more of weir's own. */
static bool has_harmless_detail(struct bytes head)
{
    return bytes_ends_with(head, bytes_text(" connect to server")) ||
           bytes_equal_text(head, "not attempted");
}

void sink_redact_reason(struct bytes reason, bool admin, struct buffer *out)
{
    CLEANUP(buffer_done)
    struct buffer shown = {.cap = (size_t)2 * CALL_FAILURE_BYTES_MAX};
    struct bytes rest = reason;
    struct bytes head;

    if (!admin && bytes_split(&rest, ':', &head) && head.len < reason.len &&
        !has_harmless_detail(head)) {
        buffer_append(&shown, head);
        buffer_text(&shown, ": (hidden)");
        reason = buffer_view(&shown);
    }
    json_edit_string(out, "reason", reason);
}

void sink_redact_cut(char *reason)
{
    reason[strcspn(reason, ":")] = '\0';
}

/* If an '@' follows a colon and a slash, the text before that slash may be
 * the start of a password that lacks its escapes. */
static void print_origin(const char *url, struct buffer *out)
{
    const char *start = strchr(url, '/') + 2;
    const char *end = start + strcspn(start, "/?#");
    const char *host = start;
    const char *port = NULL;

    for (const char *at = start; at < end; at++) {
        host = *at == '@' ? at + 1 : host;
        port = *at == ':' ? at : port;
    }
    buffer_u8(out, '"');
    json_escape(bytes_of(url, (size_t)(start - url)), out);
    if (port != NULL && strchr(end, '@') != NULL) {
        buffer_text(out, "(hidden)");
    } else {
        json_escape(bytes_of(host, (size_t)(end - host)), out);
    }
    buffer_u8(out, '"');
}

void sink_redact_target(const struct sink_options *o, struct buffer *out)
{
    json_edit_name(out, bytes_text("target"));
    if (o->backend.engine == NULL) {
        print_origin(o->backend.url, out);
        return;
    }
    buffer_u8(out, '"');
    json_escape(bytes_text(o->backend.engine), out);
    buffer_u8(out, ':');
    json_escape(bytes_text(o->backend.topic), out);
    buffer_u8(out, '"');
}

/* sink_options_print() has hidden the items of "headers" and "secrets". */
static const char *const public_members[] = {
    "format",
    "channels",
    "headers",
    "secrets",
    "single_signature",
    "engine",
    "topic",
    "api",
    "since",
    "timeout_ms",
    "concurrency_max",
#define X(type, setting, field, initial, least, most, help) #field,
    SINK_SETTING_MAP(X)
#undef X
        NULL,
};

void sink_redact_definition(const struct sink_options *o,
                            bool admin,
                            struct buffer *out)
{
    CLEANUP(buffer_done)
    struct buffer all = {.cap = 2 * SINK_DEFINITION_BYTES_MAX};

    json_edit_name(out, bytes_text("definition"));
    sink_options_print(o, true, admin ? out : &all);
    if (admin) {
        return;
    }
    buffer_printf(out, "{\"name\":\"%s\"", o->name);
    if (o->backend.engine == NULL) {
        json_edit_name(out, bytes_text("url"));
        print_origin(o->backend.url, out);
    }
    for (const char *const *name = public_members; *name != NULL; name++) {
        json_edit_value(out, *name, json_value_find(buffer_view(&all), *name));
    }
    buffer_u8(out, '}');
}
