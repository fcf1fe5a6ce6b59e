/* SPDX-License-Identifier: Apache-2.0 */
/* Each check admits only printable ASCII and tabs, so no value ends its line.
 */
#include "proto/bridge/trace_headers.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/http/http_request.h"
#include "proto/json/json_value.h"

#include <string.h>

/* Trace Context asks that this much of tracestate is passed on. */
#define VALUE_BYTES_MAX 512

#define PARENT_LEN 55
#define STATE_MEMBERS_MAX 32
#define STATE_PART_BYTES_MAX 256 /* of a key, and of a value */
#define KEY_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789_-*/@"

static bool is_plain(struct bytes text)
{
    return text.len > 0 && http_head_plain_len(text) == text.len;
}

/* A version, two IDs and flags. A later version may have further fields. */
static bool is_parent(struct bytes text)
{
    static const size_t lens[] = {2, 32, 16, 2};
    struct bytes rest = text;
    struct bytes f[4];

    for (size_t i = 0; i < 4; i++) {
        if (!bytes_split(&rest, '-', &f[i]) || f[i].len != lens[i] ||
            !text_is_made_of(f[i], "0123456789abcdef")) {
            return false;
        }
    }
    return is_plain(text) && !bytes_equal_text(f[0], "ff") &&
           !text_is_made_of(f[1], "0") && !text_is_made_of(f[2], "0") &&
           (text.len == PARENT_LEN || !bytes_equal_text(f[0], "00"));
}

/* A list of key=value, in which members may be empty. */
static bool is_state(struct bytes rest)
{
    struct bytes value;
    struct bytes key;

    for (size_t count = 1; bytes_split(&rest, ',', &value); count++) {
        value = bytes_trim(value);
        if (bytes_split(&value, '=', &key) &&
            (count > STATE_MEMBERS_MAX || key.len == 0 ||
             larger(key.len, value.len) > STATE_PART_BYTES_MAX ||
             !text_is_made_of(key, KEY_CHARACTERS) ||
             strchr("_-*/@", key.data[0]) != NULL || !is_plain(value) ||
             bytes_contain_text(value, "="))) {
            return false;
        }
    }
    return true;
}

/* Repeated headers count as one list (RFC 9110, 5.3). True: it was printed. */
static bool print(const struct invocation_caller *caller,
                  const char *name,
                  bool (*valid)(struct bytes),
                  struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer all = {.cap = VALUE_BYTES_MAX};
    const struct http_request *r = caller->request;
    struct json_token key;
    struct bytes value;
    struct json j;
    size_t i = 0;

    if (r != NULL) {
        while (http_head_next(
            http_request_head(r), bytes_text(name), &i, &value)) {
            buffer_text(&all, all.len > 0 ? "," : "");
            buffer_append(&all, value);
        }
    } else if (json_value_open(&j, caller->authorization, JSON_OBJECT_BEGIN)) {
        while (all.len == 0 && json_value_member(&j, &key, &value)) {
            if (bytes_equal_nocase(key.raw, name)) {
                (void)json_value_text(value, &all);
            }
        }
    }
    value = bytes_trim(buffer_view(&all));
    if (all.overflowed || value.len == 0 || !valid(value)) {
        return false;
    }
    buffer_printf(out, "%s: %.*s\n", name, (int)value.len, value.data);
    return true;
}

bool trace_headers_print(const struct invocation_caller *caller,
                         struct buffer *out)
{
    bool traced = print(caller, "traceparent", is_parent, out);

    if (traced) {
        (void)print(caller, "tracestate", is_state, out);
    }
    return print(caller, "x-request-id", is_plain, out) || traced;
}
