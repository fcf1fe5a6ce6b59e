/* SPDX-License-Identifier: Apache-2.0 */
/* A value is what the reader passes over, less what stands in front of it. */
#include "proto/json/json_value.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "base/texts.h"

#include <stdlib.h>
#include <string.h>

static struct json_token first_token(struct bytes value)
{
    struct json j;

    json_init(&j, value);
    return json_next(&j);
}

enum json_type json_value_type(struct bytes value)
{
    return first_token(value).type;
}

bool json_value_given(struct bytes value)
{
    return value.len > 0 && !bytes_equal_text(value, "null");
}

bool json_value_true(struct bytes value)
{
    return json_value_type(value) == JSON_TRUE;
}

bool json_value_is_flag(struct bytes value)
{
    return !json_value_given(value) || json_value_true(value) ||
           json_value_type(value) == JSON_FALSE ||
           bytes_equal(value, bytes_text("0")) || json_value_is(value, "") ||
           json_value_is(value, "0") || json_value_is(value, "false");
}

uint64_t json_value_number(struct bytes value)
{
    uint64_t number;

    return text_decimal(value, &number) ? number : 0;
}

uint64_t json_value_number_at(struct bytes object, const char *path)
{
    return json_value_number(json_value_at(object, path));
}

struct bytes json_value_inside(struct bytes value)
{
    struct json_token token = first_token(value);

    return token.type == JSON_STRING ? token.raw : bytes_text("");
}

bool json_value_open(struct json *j, struct bytes value, enum json_type type)
{
    json_init(j, value);
    return json_next(j).type == type;
}

void json_value_items(struct json *j, struct bytes array)
{
    if (!json_value_open(j, array, JSON_ARRAY_BEGIN)) {
        json_init(j, bytes_text(""));
    }
}

bool json_value_item(struct json *j, struct bytes *ret)
{
    size_t from = json_mark(j);
    struct json_token first = json_next(j);

    if (first.type == JSON_INVALID || first.type == JSON_END ||
        first.type == JSON_ARRAY_END || first.type == JSON_OBJECT_END ||
        !json_skip(j, first)) {
        return false;
    }
    while (j->all.data[from] <= ' ' || j->all.data[from] == ',') {
        from++;
    }
    *ret = json_since(j, from);
    return true;
}

size_t json_value_count(struct bytes array)
{
    struct bytes item;
    size_t count = 0;
    struct json j;

    json_value_items(&j, array);
    while (json_value_item(&j, &item)) {
        count++;
    }
    return count;
}

bool json_value_member(struct json *j,
                       struct json_token *ret_name,
                       struct bytes *ret)
{
    *ret_name = json_next(j);
    return ret_name->type == JSON_STRING && json_value_item(j, ret);
}

bool json_value_pick(struct bytes object,
                     const char *const *names,
                     struct bytes *ret)
{
    struct json_token name;
    struct bytes value;
    struct json j;

    for (size_t i = 0; names[i] != NULL; i++) {
        ret[i] = bytes_of(NULL, 0);
    }
    if (!json_value_open(&j, object, JSON_OBJECT_BEGIN)) {
        return false;
    }
    while (json_value_member(&j, &name, &value)) {
        for (size_t i = 0; names[i] != NULL; i++) {
            if (json_equal_text(name, names[i])) {
                ret[i] = value;
                break;
            }
        }
    }
    return true;
}

struct bytes json_value_find(struct bytes object, const char *name)
{
    const char *const names[] = {name, NULL};
    struct bytes value;

    (void)json_value_pick(object, names, &value);
    return value;
}

bool json_value_is(struct bytes value, const char *text)
{
    struct json_token token = first_token(value);

    return token.type == JSON_STRING && json_equal_text(token, text);
}

bool json_value_has(struct bytes value, const char *text)
{
    struct json j;
    bool array = json_value_open(&j, value, JSON_ARRAY_BEGIN);

    while (!json_value_is(value, text)) {
        if (!array || !json_value_item(&j, &value)) {
            return false;
        }
    }
    return true;
}

bool json_value_text(struct bytes value, struct buffer *out)
{
    struct json_token token = first_token(value);

    if (token.type == JSON_STRING) {
        json_unescape(token, out);
    }
    return token.type == JSON_STRING;
}

char *json_value_string(struct bytes value)
{
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&text, value.len + 1);
    if (!json_value_text(value, &text) ||
        (text.len > 0 && memchr(text.data, '\0', text.len) != NULL)) {
        return NULL;
    }
    return texts_string(buffer_view(&text));
}

struct bytes json_value_at(struct bytes object, const char *path)
{
    struct bytes rest = bytes_text(path);
    struct bytes step;

    while (bytes_split(&rest, '.', &step)) {
        char *name = texts_string(step);

        object = json_value_find(object, name);
        free(name);
    }
    return object;
}

char *json_value_word(struct bytes value)
{
    enum json_type type = json_value_type(value);

    return type == JSON_NUMBER || type == JSON_TRUE || type == JSON_FALSE
               ? texts_string(value)
               : json_value_string(value);
}

char *json_value_name(struct json_token name)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = name.raw.len};

    return texts_string(json_text(name, &room));
}

void json_value_quote(struct bytes text, struct buffer *out)
{
    buffer_u8(out, '"');
    if (text_utf8_valid(text)) {
        json_escape(text, out);
        text.len = 0;
    }
    while (text.len > 0) {
        size_t len = text_utf8_len(text);

        json_escape(len > 0 ? bytes_of(text.data, len)
                            : bytes_text("\xef\xbf\xbd"),
                    out);
        text = bytes_from(text, len > 0 ? len : 1);
    }
    buffer_u8(out, '"');
}

static void blank(uint8_t *text, size_t len, char c)
{
    uint8_t *at = text;

    while ((at = memchr(at, c, len - (size_t)(at - text))) != NULL) {
        *at = ' ';
    }
}

void json_value_line(struct bytes value, struct buffer *out)
{
    uint8_t *at = buffer_reserve(out, value.len);

    if (at == NULL || value.len == 0) {
        return;
    }
    memcpy(at, value.data, value.len);
    blank(at, value.len, '\n');
    blank(at, value.len, '\r');
    buffer_advance(out, value.len);
}

struct bytes json_value_only(struct bytes text, const char *name)
{
    struct json_token found;
    struct bytes value;
    struct json j;

    return json_value_open(&j, text, JSON_OBJECT_BEGIN) &&
                   json_value_member(&j, &found, &value) &&
                   json_equal_text(found, name) &&
                   json_next(&j).type == JSON_OBJECT_END &&
                   json_next(&j).type == JSON_END
               ? value
               : bytes_of(NULL, 0);
}

bool json_value_base64(struct bytes value, struct buffer *out)
{
    AUTO_FREE char *text = json_value_string(value);
    uint8_t *at = buffer_reserve(out, value.len);
    size_t len;

    if (text == NULL || at == NULL ||
        !text_base64url_decode(bytes_text(text), at, &len)) {
        return false;
    }
    buffer_advance(out, len);
    return true;
}
