/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a comma is due is seen from the last byte, so there is no state. */
#include "proto/json/json_edit.h"

#include "base/text.h"
#include "proto/json/json.h"
#include "proto/json/json_string.h"
#include "proto/json/json_value.h"

#include <inttypes.h>

void json_edit_next(struct buffer *out)
{
    uint8_t last = out->len > 0 ? out->data[out->len - 1] : '[';

    if (last != '[' && last != '{') {
        buffer_u8(out, ',');
    }
}

void json_edit_item(struct buffer *out, struct bytes value)
{
    json_edit_next(out);
    buffer_append(out, value);
}

void json_edit_item_string(struct buffer *out, struct bytes text)
{
    json_edit_next(out);
    json_value_quote(text, out);
}

void json_edit_item_hex(struct buffer *out, uint64_t number)
{
    json_edit_next(out);
    buffer_printf(out, "\"%016" PRIx64 "\"", number);
}

void json_edit_item_object(struct buffer *out)
{
    json_edit_next(out);
    buffer_u8(out, '{');
}

void json_edit_name(struct buffer *out, struct bytes name)
{
    json_edit_item_string(out, name);
    buffer_u8(out, ':');
}

void json_edit_value(struct buffer *out, const char *name, struct bytes value)
{
    if (value.len > 0) {
        json_edit_name(out, bytes_text(name));
        buffer_append(out, value);
    }
}

void json_edit_string(struct buffer *out, const char *name, struct bytes text)
{
    json_edit_name(out, bytes_text(name));
    json_value_quote(text, out);
}

void json_edit_text(struct buffer *out, const char *name, const char *text)
{
    if (text != NULL) {
        json_edit_string(out, name, bytes_text(text));
    }
}

void json_edit_flag(struct buffer *out, const char *name, bool value)
{
    json_edit_value(out, name, bytes_text(value ? "true" : "false"));
}

void json_edit_uuid(struct buffer *out, const char *name, const uint8_t id[16])
{
    char text[TEXT_UUID_LEN];

    text_uuid(id, text);
    json_edit_string(out, name, bytes_of(text, sizeof(text)));
}

void json_edit_hex(struct buffer *out, const char *name, uint64_t number)
{
    json_edit_name(out, bytes_text(name));
    buffer_printf(out, "\"%016" PRIx64 "\"", number);
}

void json_edit_open(struct buffer *out, const char *name, char bracket)
{
    json_edit_name(out, bytes_text(name));
    buffer_u8(out, (uint8_t)bracket);
}

void json_edit_number(struct buffer *out, const char *name, uint64_t number)
{
    json_edit_name(out, bytes_text(name));
    buffer_decimal(out, number);
}

void json_edit_texts(struct buffer *out, const struct texts *list)
{
    buffer_u8(out, '[');
    for (size_t i = 0; i < list->count; i++) {
        json_edit_item_string(out, bytes_text(list->items[i]));
    }
    buffer_u8(out, ']');
}

void json_edit_list(struct buffer *out,
                    const char *name,
                    const struct texts *list)
{
    json_edit_name(out, bytes_text(name));
    json_edit_texts(out, list);
}

size_t json_edit_items(struct buffer *out, struct bytes array)
{
    struct bytes item;
    size_t count = 0;
    struct json j;

    for (json_value_items(&j, array); json_value_item(&j, &item); count++) {
        json_edit_item(out, item);
    }
    return count;
}

void json_edit_members(struct buffer *out,
                       struct bytes object,
                       const char *const *names)
{
    for (; *names != NULL; names++) {
        json_edit_value(out, *names, json_value_find(object, *names));
    }
}

void json_edit_others(struct buffer *out,
                      struct bytes object,
                      const char *const *names)
{
    struct json_token name;
    struct bytes value;
    struct json j;

    if (!json_value_open(&j, object, JSON_OBJECT_BEGIN)) {
        return;
    }
    while (json_value_member(&j, &name, &value)) {
        bool listed = false;

        for (size_t i = 0; !listed && names != NULL && names[i] != NULL; i++) {
            listed = json_equal_text(name, names[i]);
        }
        if (!listed) {
            json_edit_next(out);
            buffer_u8(out, '"');
            buffer_append(out, name.raw);
            buffer_text(out, "\":");
            buffer_append(out, value);
        }
    }
}

static bool opens(uint8_t c)
{
    return c == '{' || c == '[';
}

static bool closes(uint8_t c)
{
    return c == '}' || c == ']';
}

static void lay_out(struct bytes value, bool pretty, struct buffer *out)
{
    uint8_t last = 0;
    int depth = 0;
    bool escaped;

    for (size_t at = 0; at < value.len; at++) {
        uint8_t c = value.data[at];
        size_t end = c == '"' ? json_string_end(value, at + 1, &escaped) : at;

        if (c <= ' ' || end < at) {
            continue;
        }
        depth -= closes(c);
        if (pretty && (last == ',' || opens(last) != closes(c))) {
            buffer_printf(out, "\n%*s", 2 * depth, "");
        }
        buffer_append(out, bytes_of(value.data + at, end + 1 - at));
        buffer_text(out, pretty && c == ':' ? " " : "");
        depth += opens(c);
        last = c;
        at = end;
    }
}

void json_edit_compact(struct bytes value, struct buffer *out)
{
    lay_out(value, false, out);
}

void json_edit_pretty(struct bytes value, struct buffer *out)
{
    lay_out(value, true, out);
}
