/* SPDX-License-Identifier: Apache-2.0 */
/* Each level puts its own step in front of the way to a fault. */
#include "src/config/catalog/shape.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/meant.h"
#include "base/text.h"
#include "proto/auth/regex.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/config/settings/settings_json.h"

#include <inttypes.h>
#include <stdio.h>

#define MEMBERS_MAX 20
#define NAME_BYTES_MAX 40
#define TAGS_MAX 50

#define REFUSE(...) why_set(why, RC_MALFORMED, ": " __VA_ARGS__)

static const struct shape tag[] = {
    {"key", SHAPE_TEXT, true, 1, 128, "(?!aws:).*", NULL, NULL},
    {"value", SHAPE_TEXT, true, 0, 256, NULL, NULL, NULL},
    {0},
};

static const char *spell(const struct shape *s,
                         enum shape_dialect dialect,
                         char ret[NAME_BYTES_MAX])
{
    /* The one member that SDKs and CloudFormation capitalize differently. */
    bool differs =
        dialect == SHAPE_TEMPLATE && strcmp(s->name, "dynamodbConfig") == 0;

    (void)snprintf(
        ret, NAME_BYTES_MAX, "%s", differs ? "dynamoDBConfig" : s->name);
    if (dialect == SHAPE_TEMPLATE) {
        ret[0] = (char)(ret[0] - 'a' + 'A');
    }
    return ret;
}

static int within(const char *step, struct why *why)
{
    const struct why inner = *why;
    bool dot = inner.text[0] != ':' && inner.text[0] != '[';

    return why_set(
        why, RC_MALFORMED, "%.100s%s%s", step, dot ? "." : "", inner.text);
}

static size_t characters(struct bytes text)
{
    size_t count = 0;

    for (size_t i = 0; i < text.len; i++) {
        count += (text.data[i] & 0xc0) != 0x80;
    }
    return count;
}

static bool matches(const char *pattern, struct bytes text)
{
    struct regex *regex = NULL;
    bool good;

    check(pattern == NULL || regex_new(pattern, &regex, NULL) == 0);
    good = regex_matches(regex, text);
    regex_free(regex);
    return good;
}

static int check_text(const struct shape *s, const char *text, struct why *why)
{
    if (text == NULL || !text_utf8_valid(bytes_text(text))) {
        return REFUSE("expected a string");
    }
    if (characters(bytes_text(text)) < s->least ||
        characters(bytes_text(text)) > s->most) {
        return REFUSE("expected %" PRIu64 " to %" PRIu64 " characters",
                      s->least,
                      s->most);
    }
    if (s->unsupported != NULL && matches(s->unsupported, bytes_text(text))) {
        return REFUSE("weir does not support %s; use %s", text, s->pattern);
    }
    return matches(s->pattern, bytes_text(text))
               ? 0
               : REFUSE("must match %s", s->pattern);
}

/* YAML makes a number of what people mean as a text. */
static int read_text(const struct shape *s,
                     struct bytes value,
                     enum shape_dialect dialect,
                     struct buffer *out,
                     struct why *why)
{
    AUTO_FREE char *text = dialect == SHAPE_TEMPLATE ? json_value_word(value)
                                                     : json_value_string(value);
    int rc = check_text(s, text, why);

    if (rc == 0) {
        json_value_quote(bytes_text(text), out);
    }
    return rc;
}

static int read_number(const struct shape *s,
                       struct bytes value,
                       enum shape_dialect dialect,
                       struct buffer *out,
                       struct why *why)
{
    AUTO_FREE char *text =
        dialect == SHAPE_TEMPLATE ? json_value_word(value) : NULL;
    uint64_t number;

    if (!text_decimal(text != NULL ? bytes_text(text) : value, &number) ||
        number < s->least || number > s->most) {
        return REFUSE("expected an integer from %" PRIu64 " to %" PRIu64,
                      s->least,
                      s->most);
    }
    buffer_decimal(out, number);
    return 0;
}

static int read_boolean(struct bytes value,
                        enum shape_dialect dialect,
                        struct buffer *out,
                        struct why *why)
{
    AUTO_FREE char *text =
        dialect == SHAPE_TEMPLATE ? json_value_string(value) : NULL;
    struct bytes word = text != NULL ? bytes_text(text) : value;
    bool set = bytes_equal_nocase(word, "true");

    if (!set && !bytes_equal_nocase(word, "false")) {
        return REFUSE("expected true or false");
    }
    buffer_text(out, set ? "true" : "false");
    return 0;
}

static int read_list(const struct shape *s,
                     struct bytes value,
                     enum shape_dialect dialect,
                     struct buffer *out,
                     struct why *why)
{
    size_t count = 0;
    struct json j;
    bool list = json_value_open(&j, value, JSON_ARRAY_BEGIN);

    buffer_u8(out, '[');
    for (; list && count <= s->most && json_value_item(&j, &value); count++) {
        json_edit_next(out);
        if (shape_read(s->members, value, dialect, out, why) != 0) {
            char step[NAME_BYTES_MAX];

            (void)snprintf(step, sizeof(step), "[%zu]", count);
            return within(step, why);
        }
    }
    buffer_u8(out, ']');
    return list && count >= s->least && count <= s->most
               ? 0
               : REFUSE("expected a list of %" PRIu64 " to %" PRIu64 " items",
                        s->least,
                        s->most);
}

/* Of an object, the list that a template would have. */
static bool list_tags(struct bytes object,
                      enum shape_dialect dialect,
                      struct buffer *out)
{
    char name[NAME_BYTES_MAX];
    struct json_token key;
    struct bytes value;
    struct json j;

    if (!json_value_open(&j, object, JSON_OBJECT_BEGIN)) {
        return false;
    }
    buffer_u8(out, '[');
    while (json_value_member(&j, &key, &value)) {
        json_edit_next(out);
        buffer_printf(out, "{\"%s\":\"", spell(&tag[0], dialect, name));
        buffer_append(out, key.raw);
        buffer_u8(out, '"');
        json_edit_value(out, spell(&tag[1], dialect, name), value);
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
    return !out->overflowed;
}

static int read_tags(struct bytes value,
                     enum shape_dialect dialect,
                     struct buffer *out,
                     struct why *why)
{
    static const struct shape tags = {.most = TAGS_MAX, .members = tag};
    CLEANUP(buffer_done) struct buffer given = {.cap = SHAPE_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer list = {.cap = SHAPE_BYTES_MAX};
    struct json j;

    if (list_tags(value, dialect, &given)) {
        value = buffer_view(&given);
    } else if (dialect == SHAPE_SDK) {
        return REFUSE("expected an object of strings");
    }
    if (read_list(&tags, value, dialect, &list, why) != 0) {
        return RC_MALFORMED;
    }
    buffer_u8(out, '{');
    (void)json_value_open(&j, buffer_view(&list), JSON_ARRAY_BEGIN);
    while (json_value_item(&j, &value)) {
        AUTO_FREE char *key = json_value_string(json_value_find(value, "key"));

        json_edit_item(out, json_value_find(value, "key"));
        buffer_u8(out, ':');
        settings_json_normalize(
            settings_json_tag_name(key), json_value_find(value, "value"), out);
    }
    buffer_u8(out, '}');
    return 0;
}

static int read_value(const struct shape *s,
                      struct bytes value,
                      enum shape_dialect dialect,
                      struct buffer *out,
                      struct why *why)
{
    switch (s->type) {
    case SHAPE_BOOLEAN:
        return read_boolean(value, dialect, out, why);
    case SHAPE_TEXT:
    case SHAPE_OWN_TEXT:
        return read_text(s, value, dialect, out, why);
    case SHAPE_NUMBER:
        return read_number(s, value, dialect, out, why);
    case SHAPE_OBJECT:
        return shape_read(s->members, value, dialect, out, why);
    case SHAPE_LIST:
        return read_list(s, value, dialect, out, why);
    case SHAPE_TAGS:
        return read_tags(value, dialect, out, why);
    case SHAPE_OWN:
        break;
    }
    settings_json_normalize("", value, out);
    return json_value_type(value) == JSON_OBJECT_BEGIN
               ? 0
               : REFUSE("expected an object");
}

/* A newer SDK may send members that weir does not know, but it does not
 * misspell those that weir knows. */
static int check_unknown(const struct shape *members,
                         struct json_token token,
                         enum shape_dialect dialect,
                         struct why *why)
{
    AUTO_FREE char *step = json_value_name(token);
    char name[NAME_BYTES_MAX];

    for (const struct shape *s = members; s->name != NULL; s++) {
        if (meant_is_near(bytes_text(step), s->name)) {
            (void)REFUSE("unknown property; did you mean '%s'?",
                         spell(s, dialect, name));
            return within(step, why);
        }
    }
    if (dialect == SHAPE_SDK) {
        return 0;
    }
    (void)REFUSE("unknown property");
    return within(step, why);
}

static int pick(const struct shape *members,
                struct bytes object,
                enum shape_dialect dialect,
                struct bytes ret[MEMBERS_MAX],
                struct why *why)
{
    char name[NAME_BYTES_MAX];
    struct json_token token;
    struct bytes value;
    struct json j;

    if (!json_value_open(&j, object, JSON_OBJECT_BEGIN)) {
        return REFUSE("expected an object");
    }
    while (json_value_member(&j, &token, &value)) {
        const struct shape *s = members;

        while (s->name != NULL &&
               !json_equal_text(token, spell(s, dialect, name))) {
            s++;
        }
        check(s - members < MEMBERS_MAX);
        if (s->name == NULL) {
            if (check_unknown(members, token, dialect, why) != 0) {
                return RC_MALFORMED;
            }
        } else if (dialect == SHAPE_TEMPLATE && ret[s - members].len > 0) {
            (void)REFUSE("is given more than once");
            return within(name, why);
        }
        ret[s - members] = value;
    }
    return 0;
}

int shape_read(const struct shape *members,
               struct bytes object,
               enum shape_dialect dialect,
               struct buffer *out,
               struct why *why)
{
    struct bytes values[MEMBERS_MAX] = {{0}};
    char name[NAME_BYTES_MAX];
    int rc = pick(members, object, dialect, values, why);

    buffer_u8(out, '{');
    for (const struct shape *s = members; rc == 0 && s->name != NULL; s++) {
        if (json_value_given(values[s - members])) {
            json_edit_name(out, bytes_text(s->name));
            rc = read_value(s, values[s - members], dialect, out, why);
        } else if (s->required) {
            rc = REFUSE("is required");
        }
        if (rc == 0 && out->overflowed) {
            rc = REFUSE("is too long");
        }
        if (rc != 0) {
            return within(spell(s, dialect, name), why);
        }
    }
    buffer_u8(out, '}');
    return rc == 0 && out->overflowed ? REFUSE("is too long") : rc;
}

static void write_object(const struct shape *members,
                         struct bytes form,
                         struct buffer *out)
{
    buffer_u8(out, '{');
    shape_write(members, form, out);
    buffer_u8(out, '}');
}

void shape_write(const struct shape *members,
                 struct bytes form,
                 struct buffer *out)
{
    for (const struct shape *s = members; s->name != NULL; s++) {
        struct bytes value = json_value_find(form, s->name);
        char name[NAME_BYTES_MAX];
        struct json j;

        if (value.len == 0 || s->type == SHAPE_OWN ||
            s->type == SHAPE_OWN_TEXT) {
            continue;
        }
        json_edit_name(out, bytes_text(spell(s, SHAPE_TEMPLATE, name)));
        if (s->type == SHAPE_TAGS) {
            (void)list_tags(value, SHAPE_TEMPLATE, out);
        } else if (s->type == SHAPE_OBJECT) {
            write_object(s->members, value, out);
        } else if (json_value_open(&j, value, JSON_ARRAY_BEGIN)) {
            buffer_u8(out, '[');
            while (json_value_item(&j, &value)) {
                json_edit_next(out);
                write_object(s->members, value, out);
            }
            buffer_u8(out, ']');
        } else {
            buffer_append(out, value);
        }
    }
}
