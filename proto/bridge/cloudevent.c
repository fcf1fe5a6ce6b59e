/* SPDX-License-Identifier: Apache-2.0 */
/* Attributes that weir does not know are carried along. */
#include "proto/bridge/cloudevent.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/http/http_head.h"
#include "proto/http/http_request.h"
#include "proto/json/json.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

#include <sodium.h>
#include <string.h>

/* What most servers take of a head. */
#define FIELDS_BYTES_MAX 7000

static bool is_text(struct bytes value)
{
    return json_value_type(value) == JSON_STRING && value.len > strlen("\"\"");
}

bool cloudevent_read(struct bytes json, struct cloudevent *ret)
{
    enum { VERSION, TYPE, ID, SOURCE, SUBJECT, CHANNEL, COUNT };
    static const char *const names[] = {
        "specversion", "type", "id", "source", "subject", "channel", NULL};
    struct bytes v[COUNT];

    (void)json_value_pick(json, names, v);
    *ret = (struct cloudevent){v[ID], v[SOURCE], v[SUBJECT], v[CHANNEL]};
    if (!json_value_given(ret->channel) || json_value_is(ret->channel, "")) {
        ret->channel.len = 0;
    }
    return json_value_is(v[VERSION], "1.0") && is_text(v[TYPE]) &&
           is_text(v[ID]) && is_text(v[SOURCE]);
}

void cloudevent_key(const struct cloudevent *event,
                    char ret[CLOUDEVENT_KEY_LEN])
{
    CLEANUP(buffer_done) struct buffer text;
    uint8_t hash[CLOUDEVENT_KEY_LEN / 4 * 3];

    buffer_init(&text, event->source.len + event->id.len);
    check(json_value_text(event->source, &text));
    buffer_u8(&text, 0xff); /* which is in neither */
    check(json_value_text(event->id, &text));
    crypto_generichash(hash, sizeof(hash), text.data, text.len, NULL, 0);
    text_base64url_encode(bytes_of(hash, sizeof(hash)), ret);
}

static bool is_json_type(struct bytes content_type)
{
    struct bytes type = http_head_media_type(content_type);

    return type.len > 5 &&
           (bytes_equal_nocase(bytes_from(type, type.len - 5), "/json") ||
            bytes_equal_nocase(bytes_from(type, type.len - 5), "+json"));
}

/* The members that make up a body in binary mode, as JSON values. */
struct cloudevent_data {
    struct bytes type;
    struct bytes data;
    struct bytes base64;
};

/* SDKs write null for a member that is unset. False: the members contradict
 * each other. */
static bool read_data(struct bytes json, struct cloudevent_data *ret)
{
    static const char *const names[] = {
        "datacontenttype", "data", "data_base64", NULL};
    struct bytes v[3];

    (void)json_value_pick(json, names, v);
    *ret = (struct cloudevent_data){.data = v[1]};
    if (json_value_given(v[0])) {
        ret->type = v[0];
    }
    if (json_value_given(v[2])) {
        ret->base64 = v[2];
        ret->data.len = 0;
    }
    return !json_value_given(v[1]) || !json_value_given(v[2]);
}

enum problem cloudevent_check(struct bytes json)
{
    CLEANUP(buffer_done) struct buffer text;
    struct cloudevent_data d;
    struct json_token name;
    struct bytes value;
    struct json j;

    buffer_init(&text, json.len);
    if (!read_data(json, &d) ||
        (d.type.len > 0 && json_value_type(d.type) != JSON_STRING) ||
        (d.base64.len > 0 && !json_value_base64(d.base64, &text))) {
        return PROBLEM_CLOUDEVENT_DATA;
    }
    if (!json_value_open(&j, json, JSON_OBJECT_BEGIN)) {
        return PROBLEM_CLOUDEVENT;
    }
    while (json_value_member(&j, &name, &value)) {
        buffer_clear(&text);
        if (!json_equal_text(name, "data") && json_value_text(value, &text) &&
            !text_utf8_valid(buffer_view(&text))) {
            return PROBLEM_CLOUDEVENT_UTF8;
        }
    }
    return PROBLEM_NONE;
}

/* RFC 9110, 5.6.4. False: the value is not one quoted string. */
static bool unquote(struct bytes value, struct buffer *out)
{
    size_t i = 1;

    if (value.len < 2 || value.data[0] != '"') {
        return false;
    }
    for (; i < value.len - 1 && value.data[i] != '"'; i++) {
        i += value.data[i] == '\\';
        buffer_u8(out, value.data[i]);
    }
    return i == value.len - 1 && value.data[i] == '"';
}

/* Binding, 3.1.3.2: remove quotes, then decode once. Several SDKs encode
 * nothing, so a percent sign without two hex digits stands for itself. */
static bool decode_field(struct bytes value, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer unquoted;
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&unquoted, value.len);
    buffer_init(&text, value.len);
    if (unquote(value, &unquoted)) {
        value = buffer_view(&unquoted);
    }
    for (size_t i = 0; i < value.len; i++) {
        uint64_t byte = value.data[i];
        uint64_t coded;

        if (byte == '%' && i + 2 < value.len &&
            text_hex_u64(bytes_of(value.data + i + 1, 2), &coded)) {
            byte = coded;
            i += 2;
        }
        buffer_u8(&text, (uint8_t)byte);
    }
    json_value_quote(buffer_view(&text), out);
    return text_utf8_valid(buffer_view(&text));
}

static enum problem add_data(struct bytes type,
                             struct bytes body,
                             struct buffer *out)
{
    bool json = json_valid(body);

    if (type.len > 0) {
        json_edit_string(out, "datacontenttype", type);
    }
    if (!text_utf8_valid(type)) {
        return PROBLEM_CLOUDEVENT_UTF8;
    }
    if (body.len == 0) {
        return PROBLEM_NONE;
    }
    if (is_json_type(type) || (type.len == 0 && json)) {
        json_edit_value(out, "data", body);
        return json                  ? PROBLEM_NONE
               : json_too_deep(body) ? PROBLEM_EVENT_TOO_DEEP
                                     : PROBLEM_CLOUDEVENT_DATA;
    }
    if (text_starts_nocase(type, "text/") &&
        http_head_reads_as_utf8(type, body)) {
        json_edit_string(out, "data", body);
    } else {
        buffer_text(out, ",\"data_base64\":\"");
        buffer_base64(out, body);
        buffer_u8(out, '"');
    }
    return PROBLEM_NONE;
}

static enum problem add_attribute(const struct http_head *head,
                                  size_t index,
                                  struct buffer *out)
{
    struct bytes name;
    struct bytes value = http_head_at(head, index, &name);
    struct bytes first;
    size_t next = 0;

    if (!text_starts_nocase(name, "ce-")) {
        return PROBLEM_NONE;
    }
    if (http_head_next(head, name, &next, &first) && next <= index) {
        return bytes_equal(first, value) ? PROBLEM_NONE
                                         : PROBLEM_CLOUDEVENT_HEADER;
    }
    name = bytes_from(name, strlen("ce-"));
    if (name.len == 0 || bytes_equal_nocase(name, "data") ||
        bytes_equal_nocase(name, "data_base64")) {
        return PROBLEM_CLOUDEVENT_HEADER;
    }
    if (bytes_equal_nocase(name, "specversion") ||
        bytes_equal_nocase(name, "datacontenttype")) {
        return PROBLEM_NONE;
    }
    buffer_text(out, ",\"");
    buffer_lower(out, name);
    buffer_text(out, "\":");
    return decode_field(value, out) ? PROBLEM_NONE : PROBLEM_CLOUDEVENT_UTF8;
}

/* The binding forbids ce-datacontenttype, but some SDKs send it. */
enum problem cloudevent_from_binary(const struct http_request *request,
                                    struct buffer *out)
{
    const struct http_head *head = http_request_head(request);
    struct bytes type = http_request_field(request, "content-type");
    enum problem problem = PROBLEM_NONE;

    buffer_text(out, "{\"specversion\":");
    (void)decode_field(http_request_field(request, "ce-specversion"), out);
    for (size_t i = 0; problem == PROBLEM_NONE && i < head->field_count; i++) {
        problem = add_attribute(head, i, out);
    }
    if (type.len == 0) {
        type = http_request_field(request, "ce-datacontenttype");
    }
    if (problem == PROBLEM_NONE) {
        problem = add_data(type, http_request_body(request), out);
    }
    buffer_u8(out, '}');
    return problem;
}

/* "Attribute Naming Convention". */
static bool is_attribute(struct bytes name)
{
    return name.len > 0 &&
           text_is_made_of(name, "abcdefghijklmnopqrstuvwxyz0123456789");
}

static bool has_field(struct bytes fields, struct bytes name)
{
    struct bytes line;
    struct bytes other;

    while (bytes_split(&fields, '\n', &line)) {
        if (text_starts_nocase(line, "ce-") &&
            bytes_split(&line, ':', &other) &&
            bytes_equal(bytes_from(other, strlen("ce-")), name)) {
            return true;
        }
    }
    return false;
}

static bool add_field(struct bytes name,
                      struct bytes value,
                      struct buffer *fields)
{
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&text, value.len);
    if (!is_attribute(name) || has_field(buffer_view(fields), name) ||
        json_value_type(value) == JSON_OBJECT_BEGIN ||
        json_value_type(value) == JSON_ARRAY_BEGIN) {
        return false;
    }
    if (!json_value_text(value, &text)) {
        buffer_append(&text, value);
    }
    buffer_text(fields, "ce-");
    buffer_append(fields, name);
    buffer_text(fields, ": ");
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];

        if (c <= ' ' || c > '~' || c == '"' || c == '%') {
            buffer_printf(fields, "%%%02X", c);
        } else {
            buffer_u8(fields, c);
        }
    }
    buffer_u8(fields, '\n');
    return text_utf8_valid(buffer_view(&text)) && !fields->overflowed &&
           fields->len <= FIELDS_BYTES_MAX;
}

static bool add_body(const struct cloudevent_data *d,
                     struct bytes type,
                     struct buffer *body)
{
    if (d->base64.len > 0) {
        return json_value_base64(d->base64, body) &&
               (!is_json_type(type) || json_valid(buffer_view(body)));
    }
    if (is_json_type(type)) {
        buffer_append(body, d->data);
        return true;
    }
    return !json_value_given(d->data) ||
           (json_value_text(d->data, body) &&
            http_head_reads_as_utf8(type, buffer_view(body)));
}

/* JSON format, 3.1.2: only `data` implies a type. A receiver would take a
 * content type of CloudEvents for the structured mode. */
static bool add_content(struct bytes json,
                        struct buffer *fields,
                        struct buffer *body)
{
    struct cloudevent_data d;
    bool consistent = read_data(json, &d);
    AUTO_FREE char *given = json_value_string(d.type);
    struct bytes type = bytes_text(given != NULL    ? given
                                   : d.data.len > 0 ? "application/json"
                                                    : "");

    if (!consistent ||
        (d.type.len > 0 && (given == NULL || bytes_trim(type).len == 0)) ||
        !http_head_value_valid(type) ||
        text_starts_nocase(bytes_trim(type), "application/cloudevents")) {
        return false;
    }
    if (type.len > 0) {
        buffer_printf(fields, "content-type: %s\n", (const char *)type.data);
    }
    return add_body(&d, type, body);
}

bool cloudevent_to_binary(struct bytes json,
                          struct buffer *fields,
                          struct buffer *body)
{
    struct json_token name;
    struct bytes value;
    struct json j;
    bool good = json_value_open(&j, json, JSON_OBJECT_BEGIN) &&
                add_content(json, fields, body);

    while (good && json_value_member(&j, &name, &value)) {
        good = !json_value_given(value) || json_equal_text(name, "data") ||
               json_equal_text(name, "data_base64") ||
               json_equal_text(name, "datacontenttype") ||
               add_field(name.raw, value, fields);
    }
    return good;
}
