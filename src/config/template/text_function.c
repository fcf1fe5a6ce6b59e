/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing here looks anything up. */
#include "src/config/template/text_function.h"

#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

bool text_function_print(struct template *t,
                         const struct buffer *text,
                         struct bytes at,
                         struct buffer *out)
{
    json_value_quote(buffer_view(text), out);
    return !text->overflowed ||
           template_fail(t, at, "the resulting string is too long");
}

bool text_function_base64(const struct text_call *c, struct buffer *out)
{
    TEMPLATE_SCRATCH(text);

    buffer_base64(&text, bytes_text(c->first));
    return text_function_print(c->template, &text, c->at[0], out);
}

bool text_function_join(const struct text_call *c, struct buffer *out)
{
    struct bytes item;
    struct json j;
    TEMPLATE_SCRATCH(text);

    if (!json_value_open(&j, c->second, JSON_ARRAY_BEGIN)) {
        return template_fail(
            c->template, c->at[1], "Fn::Join: expected a list");
    }
    for (bool first = true; !text.overflowed && json_value_item(&j, &item);
         first = false) {
        AUTO_FREE char *word = json_value_word(item);

        if (word == NULL) {
            return template_fail(
                c->template, c->at[1], "Fn::Join: expected a list of strings");
        }
        buffer_printf(&text, "%s%s", first ? "" : c->first, word);
    }
    return text_function_print(c->template, &text, c->at[1], out);
}

bool text_function_select(const struct text_call *c, struct buffer *out)
{
    uint64_t index = UINT64_MAX;
    struct bytes item;
    struct json j;

    if (!json_value_open(&j, c->second, JSON_ARRAY_BEGIN)) {
        return template_fail(
            c->template, c->at[1], "Fn::Select: expected a list");
    }
    (void)text_decimal(bytes_text(c->first), &index);
    while (json_value_item(&j, &item)) {
        if (index-- == 0) {
            buffer_append(out, item);
            return true;
        }
    }
    return template_fail(c->template,
                         c->at[0],
                         "Fn::Select: the list has no item %.20s",
                         c->first);
}

bool text_function_split(const struct text_call *c, struct buffer *out)
{
    AUTO_FREE char *text = json_value_word(c->second);
    struct bytes rest;

    if (text == NULL || c->first[0] == '\0') {
        return template_fail(c->template,
                             c->at[0],
                             "Fn::Split: expected a delimiter and a string");
    }
    buffer_u8(out, '[');
    for (rest = bytes_text(text);;) {
        const uint8_t *end =
            memmem(rest.data, rest.len, c->first, strlen(c->first));
        size_t len = end != NULL ? (size_t)(end - rest.data) : rest.len;

        json_edit_item_string(out, bytes_of(rest.data, len));
        if (end == NULL) {
            break;
        }
        rest = bytes_from(rest, len + strlen(c->first));
    }
    buffer_u8(out, ']');
    return true;
}

bool text_function_length(const struct text_call *c, struct buffer *out)
{
    if (json_value_type(c->second) != JSON_ARRAY_BEGIN) {
        return template_fail(
            c->template, c->at[0], "Fn::Length: expected a list");
    }
    buffer_decimal(out, json_value_count(c->second));
    return true;
}

/* YAML's bare True has become true, on either side; a quoted one has not. */
struct bytes text_function_find_key(struct bytes map, const char *key)
{
    struct bytes found = json_value_find(map, key);
    struct json_token name;
    struct bytes value;
    struct json j;
    bool any = (bytes_equal_nocase(bytes_text(key), "true") ||
                bytes_equal_nocase(bytes_text(key), "false")) &&
               json_value_open(&j, map, JSON_OBJECT_BEGIN);

    while (any && found.len == 0 && json_value_member(&j, &name, &value)) {
        found = bytes_equal_nocase(name.raw, key) ? value : found;
    }
    return found;
}
