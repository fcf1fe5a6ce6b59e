/* SPDX-License-Identifier: Apache-2.0 */
/* All nine members are always there: Powertools takes nothing less. */
#include "proto/bridge/invocation.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/client_msg.h"
#include "proto/http/http_request.h"
#include "proto/json/json.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

#include <stdlib.h>
#include <string.h>

#define FORWARDED "x-forwarded-for"

/* Cookies are hidden, as by AWS; the others are weir's to say. */
static bool is_withheld(struct bytes name)
{
    return bytes_equal_nocase(name, "cookie") ||
           bytes_equal_nocase(name, FORWARDED) ||
           text_starts_nocase(name, "x-weir-");
}

static void print_name(struct bytes name, struct buffer *out)
{
    buffer_u8(out, '"');
    buffer_lower(out, name);
    buffer_text(out, "\":");
}

/* One that is repeated is an array, at the place of the first. */
static void print_fields(const struct http_head *head, struct buffer *out)
{
    for (size_t i = 0; i < head->field_count; i++) {
        struct bytes name;
        struct bytes first = http_head_at(head, i, &name);
        struct bytes value;
        size_t next = 0;
        bool many;

        if (is_withheld(name) ||
            (http_head_next(head, name, &next, &value) && next <= i)) {
            continue;
        }
        many = http_head_next(head, name, &next, &value);
        print_name(name, out);
        buffer_text(out, many ? "[" : "");
        json_value_quote(first, out);
        for (next = i + 1; http_head_next(head, name, &next, &value);) {
            buffer_u8(out, ',');
            json_value_quote(value, out);
        }
        buffer_text(out, many ? "]," : ",");
    }
}

/* A name with escapes might spell one that is withheld. */
static void print_members(struct bytes object, struct buffer *out)
{
    struct json_token name;
    struct bytes value;
    struct json j;

    if (!json_value_open(&j, object, JSON_OBJECT_BEGIN)) {
        return;
    }
    while (json_value_member(&j, &name, &value)) {
        if (!name.escaped && !is_withheld(name.raw)) {
            print_name(name.raw, out);
            buffer_append(out, value);
            buffer_u8(out, ',');
        }
    }
}

void invocation_fields(const struct invocation_caller *caller,
                       struct buffer *out)
{
    const struct http_head *head = NULL;
    struct bytes value;
    size_t i = 0;

    if (caller->headers.len > 0) {
        buffer_append(out, caller->headers);
        return;
    }
    if (caller->request != NULL) {
        head = http_request_head(caller->request);
        print_fields(head, out);
    } else {
        print_members(caller->authorization, out);
    }
    buffer_text(out, "\"" FORWARDED "\":\"");
    while (head != NULL &&
           http_head_next(head, bytes_text(FORWARDED), &i, &value)) {
        json_escape(text_utf8_valid(value) ? value : bytes_text("unknown"),
                    out);
        buffer_text(out, ", ");
    }
}

void invocation_headers(const struct invocation_caller *caller,
                        struct buffer *out)
{
    invocation_fields(caller, out);
    buffer_text(out, caller->address);
    if (caller->key_id != NULL) {
        buffer_text(out, "\",\"x-weir-key-id\":\"");
        buffer_text(out, caller->key_id);
        buffer_text(out, "\",\"x-weir-connection-id\":\"");
        buffer_uuid(out, caller->connection_id);
    }
    if (caller->ends) {
        buffer_text(out, "\",\"x-weir-end\":\"true");
    }
    buffer_u8(out, '"');
}

static void print_identity(const struct invocation_caller *caller,
                           struct buffer *out)
{
    if (caller->identity.len == 0) {
        buffer_text(out, "null");
        return;
    }
    buffer_u8(out, '{');
    buffer_append(out, caller->identity);
    if (caller->source_ip) {
        buffer_printf(out, ",\"sourceIp\":[\"%s\"]", caller->address);
    }
    buffer_u8(out, '}');
}

void invocation_begin(struct buffer *out,
                      const struct invocation_caller *caller,
                      const struct channel_name *channel,
                      bool publish)
{
    struct bytes rest = bytes_from(channel_name_view(channel), 1);
    struct bytes segment;

    buffer_text(out, "{\"identity\":");
    print_identity(caller, out);
    buffer_text(out, ",\"result\":null,\"request\":{\"headers\":{");
    invocation_headers(caller, out);
    buffer_text(out,
                "},\"domainName\":null},\"info\":{\"channel\":{\"path\":\"");
    buffer_append(out, channel_name_view(channel));
    buffer_text(out, "\",\"segments\":[\"");
    while (bytes_split(&rest, '/', &segment)) {
        buffer_append(out, segment);
        buffer_text(out, rest.len > 0 ? "\",\"" : "\"]");
    }
    buffer_text(out, "},\"channelNamespace\":{\"name\":\"");
    buffer_append(out, channel_name_namespace(channel));
    buffer_text(out, "\"},\"operation\":\"");
    buffer_text(out, publish ? "PUBLISH" : "SUBSCRIBE");
    buffer_text(out,
                "\"},\"error\":null,\"prev\":null,\"stash\":{},"
                "\"outErrors\":[],\"events\":");
    buffer_text(out, publish ? "[" : "null");
}

void invocation_event(struct buffer *out,
                      const uint8_t id[16],
                      struct bytes payload)
{
    json_edit_next(out);
    buffer_text(out, "{\"payload\":");
    buffer_append(out, payload);
    buffer_text(out, ",\"id\":\"");
    buffer_uuid(out, id);
    buffer_text(out, "\"}");
}

void invocation_end(struct buffer *out, bool publish)
{
    buffer_text(out, publish ? "]}" : "}");
}

/* Which event it is; `count`: none. */
static size_t index_of(struct bytes id, const char *ids, size_t count)
{
    size_t i = 0;

    if (id.len != TEXT_UUID_LEN + 2 || id.data[0] != '"') {
        return count;
    }
    while (i < count &&
           memcmp(id.data + 1, ids + i * TEXT_UUID_LEN, TEXT_UUID_LEN) != 0) {
        i++;
    }
    return i;
}

const char *invocation_entries(struct bytes events,
                               const char *ids,
                               size_t count,
                               struct invocation_entry *ret)
{
    enum { ID, PAYLOAD, ERROR, COUNT };
    static const char *const names[] = {"id", "payload", "error", NULL};
    bool seen[CLIENT_MSG_EVENTS_MOST] = {false};
    struct bytes v[COUNT];
    struct bytes item;
    struct json j;

    memset(ret, 0, count * sizeof(*ret));
    if (!json_value_open(&j, events, JSON_ARRAY_BEGIN)) {
        return bytes_equal_text(events, "null")
                   ? NULL
                   : "the handler's response has no events array";
    }
    while (json_value_item(&j, &item)) {
        size_t i;

        if (!json_value_given(item)) {
            continue;
        }
        (void)json_value_pick(item, names, v);
        i = index_of(v[ID], ids, count);
        if (i == count || seen[i]) {
            return i == count
                       ? "the handler's response has an unknown event id"
                       : "the handler's response has a duplicate event id";
        }
        seen[i] = true;
        if (json_value_given(v[ERROR])) {
            ret[i].error = v[ERROR];
        } else {
            ret[i].payload = v[PAYLOAD];
        }
    }
    return NULL;
}

/* As many whole characters as fit. */
static void copy_message(struct bytes text, struct problem_words *ret)
{
    size_t len = 0;
    size_t next;

    while (len < text.len &&
           (next = text_utf8_len(bytes_from(text, len))) > 0 &&
           len + next < sizeof(ret->message)) {
        memcpy(ret->message + len, text.data + len, next);
        len += next;
    }
}

struct problem_words *invocation_words(struct bytes error, struct bytes type)
{
    struct problem_words *words = alloc_zero(sizeof(*words));
    AUTO_FREE char *message = json_value_string(error);
    AUTO_FREE char *name = json_value_string(type);

    copy_message(message != NULL ? bytes_text(message) : error, words);
    for (size_t i = 0;
         name != NULL && name[i] != '\0' && i + 1 < sizeof(words->name);
         i++) {
        char c = name[i];

        words->name[i] = c < ' ' || c > '~' || c == '"' || c == '\\' ? '_' : c;
    }
    return words;
}

/* A time in seconds would hide nothing, and one in microseconds everything. */
#define NOT_BEFORE_MS_MIN 1e11
#define NOT_BEFORE_AHEAD_MS_MAX 300000

const char *invocation_not_before(struct bytes value,
                                  uint64_t now_ms,
                                  uint64_t *ret_ms)
{
    AUTO_FREE char *text = NULL;
    uint64_t parsed;
    double ms;

    *ret_ms = 0;
    if (!json_value_given(value)) {
        return NULL;
    }
    text = json_value_word(value);
    value = bytes_text(text != NULL ? text : "");
    if (text_time_parse(value, &parsed)) {
        ms = (double)parsed;
    } else if (text == NULL || !json_valid(value) ||
               json_value_type(value) != JSON_NUMBER) {
        return "notBefore must be Unix milliseconds, or an RFC 3339 time with "
               "Z or an offset";
    } else if ((ms = strtod(text, NULL)) != 0 && ms > -NOT_BEFORE_MS_MIN &&
               ms < NOT_BEFORE_MS_MIN) {
        return "notBefore is too small: use milliseconds, not seconds";
    }
    if (ms > (double)(now_ms + NOT_BEFORE_AHEAD_MS_MAX)) {
        return "notBefore is more than five minutes ahead of the node's clock";
    }
    *ret_ms = ms > 0 ? (uint64_t)ms : 0;
    return NULL;
}
