/* SPDX-License-Identifier: Apache-2.0 */
/* Attributes that weir does not know are carried along. */
#include "proto/bridge/cloudevent.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/http/http_head.h"
#include "proto/http/http_request.h"
#include "proto/json/json.h"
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

/* Binding, 3.1.3.2: a value may stand in quotes, and is percent-encoded. */
static void quote_field(struct bytes value, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text;
    size_t quoted = value.len >= 2 && value.data[0] == '"' &&
                    value.data[value.len - 1] == '"';

    buffer_init(&text, value.len + 1);
    for (size_t i = quoted; i < value.len - quoted; i++) {
        uint64_t byte = value.data[i];
        uint64_t coded;

        if (byte == '\\' && quoted) {
            byte = value.data[++i];
        } else if (byte == '%' && i + 2 < value.len &&
                   text_hex_u64(bytes_of(value.data + i + 1, 2), &coded)) {
            byte = coded;
            i += 2;
        }
        buffer_u8(&text, (uint8_t)byte);
    }
    json_value_quote(buffer_view(&text), out);
}

static bool add_data(struct bytes type, struct bytes body, struct buffer *out)
{
    bool json = json_valid(body);

    if (type.len > 0) {
        buffer_text(out, ",\"datacontenttype\":");
        json_value_quote(type, out);
    }
    if (body.len == 0) {
        return true;
    }
    if (is_json_type(type) || (type.len == 0 && json)) {
        buffer_text(out, ",\"data\":");
        buffer_append(out, body);
        return json;
    }
    if (bytes_starts_with(type, bytes_text("text/")) && text_utf8_valid(body)) {
        buffer_text(out, ",\"data\":");
        json_value_quote(body, out);
    } else {
        buffer_text(out, ",\"data_base64\":\"");
        buffer_base64(out, body);
        buffer_u8(out, '"');
    }
    return true;
}

bool cloudevent_from_binary(const struct http_request *request,
                            struct buffer *out)
{
    bool good;

    buffer_text(out, "{\"specversion\":");
    quote_field(http_request_field(request, "ce-specversion"), out);
    for (size_t i = 0; i < http_request_field_count(request); i++) {
        struct bytes name;
        struct bytes value = http_request_field_at(request, i, &name);
        struct bytes prefix;

        if (bytes_take(&name, 3, &prefix) &&
            bytes_equal_nocase(prefix, "ce-") &&
            !bytes_equal_nocase(name, "specversion") &&
            !bytes_equal_nocase(name, "data")) {
            buffer_text(out, ",\"");
            buffer_lower(out, name);
            buffer_text(out, "\":");
            quote_field(value, out);
        }
    }
    good = add_data(http_request_field(request, "content-type"),
                    http_request_body(request),
                    out);
    buffer_u8(out, '}');
    return good;
}

/* "Attribute Naming Convention". */
static bool is_attribute(struct bytes name)
{
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.data[i];

        if ((c < 'a' || c > 'z') && (c < '0' || c > '9')) {
            return false;
        }
    }
    return name.len > 0;
}

static bool add_field(struct bytes name,
                      struct bytes value,
                      struct buffer *fields)
{
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&text, value.len);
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
    return is_attribute(name);
}

static bool decode(struct bytes base64, struct buffer *body)
{
    AUTO_FREE char *text = json_value_string(base64);
    uint8_t *at = buffer_reserve(body, base64.len);
    size_t len;

    if (text == NULL || at == NULL ||
        !text_base64url_decode(bytes_text(text), at, &len)) {
        return false;
    }
    buffer_advance(body, len);
    return true;
}

bool cloudevent_to_binary(struct bytes json,
                          struct buffer *fields,
                          struct buffer *body)
{
    AUTO_FREE char *given =
        json_value_string(json_value_find(json, "datacontenttype"));
    const char *type = given != NULL ? given : "application/json";
    struct json_token name;
    struct bytes value;
    struct json j;
    bool good = json_value_open(&j, json, JSON_OBJECT_BEGIN) &&
                http_head_value_valid(bytes_text(type));

    buffer_printf(fields, "content-type: %s\n", type);
    while (good && json_value_member(&j, &name, &value)) {
        if (json_equal_text(name, "data")) {
            if (is_json_type(bytes_text(type)) ||
                !json_value_text(value, body)) {
                buffer_append(body, value);
            }
        } else if (json_value_given(value) &&
                   !json_equal_text(name, "datacontenttype")) {
            good = json_equal_text(name, "data_base64")
                       ? decode(value, body)
                       : add_field(name.raw, value, fields);
        }
    }
    return good && !fields->overflowed && fields->len <= FIELDS_BYTES_MAX;
}
