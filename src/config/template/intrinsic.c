/* SPDX-License-Identifier: Apache-2.0 */
/* A function and a row for each. */
#include "src/config/template/intrinsic.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/template/parameter.h"
#include "src/config/template/reference.h"
#include "src/config/template/text_function.h"

#define ARGUMENTS_MAX 10
#define WHOLE SIZE_MAX /* as a count: one argument, which may be a list */

/* How many items it has, up to one too many; 0 where it is no list. */
static size_t split_arguments(struct bytes value,
                              struct bytes ret[ARGUMENTS_MAX + 1])
{
    size_t count = 0;
    struct json j;

    json_value_items(&j, value);
    while (count <= ARGUMENTS_MAX && json_value_item(&j, &ret[count])) {
        count++;
    }
    return count;
}

/* Whether it is an object of one member, and that. */
static bool is_call(struct bytes value,
                    struct json_token *ret_name,
                    struct bytes *ret_argument)
{
    struct json_token other;
    struct json j;

    return json_value_open(&j, value, JSON_OBJECT_BEGIN) &&
           json_value_member(&j, ret_name, ret_argument) &&
           !json_value_member(&j, &other, &value);
}

static bool as_text(struct template *t,
                    const struct buffer *json,
                    struct bytes at,
                    char **ret)
{
    *ret = json_value_word(buffer_view(json));
    return *ret != NULL || template_fail(t, at, "expected a string");
}

bool intrinsic_text(struct template *t, struct bytes value, char **ret)
{
    TEMPLATE_SCRATCH(json);

    return intrinsic_value(t, value, &json) && as_text(t, &json, value, ret);
}

static bool call_ref(struct template *t,
                     const struct bytes *a,
                     struct buffer *out)
{
    AUTO_FREE char *id = NULL;

    return intrinsic_text(t, a[0], &id) &&
           reference_print(t, id, "", a[0], out);
}

static bool call_dotted(struct template *t,
                        const struct bytes *a,
                        struct buffer *out)
{
    AUTO_FREE char *text = NULL;

    if (json_value_type(a[0]) != JSON_ARRAY_BEGIN &&
        !intrinsic_text(t, a[0], &text)) {
        return false;
    }
    return text != NULL && strchr(text, '.') != NULL
               ? reference_print_dotted(t, text, a[0], out)
               : template_fail(
                     t,
                     a[0],
                     "Fn::GetAtt: expected a resource and an attribute");
}

static bool call_get(struct template *t,
                     const struct bytes *a,
                     struct buffer *out)
{
    AUTO_FREE char *id = NULL;
    AUTO_FREE char *name = NULL;

    return intrinsic_text(t, a[0], &id) && intrinsic_text(t, a[1], &name) &&
           reference_print(t, id, name, a[0], out);
}

static bool substitute(struct template *t,
                       struct bytes variable,
                       const struct bytes *a,
                       struct buffer *text)
{
    AUTO_FREE char *name = texts_string(variable);
    struct bytes own = json_value_find(a[1], name);
    AUTO_FREE char *value = NULL;
    TEMPLATE_SCRATCH(json);

    if (name[0] == '!') {
        buffer_printf(text, "${%s}", name + 1);
        return true;
    }
    if (!template_enter(t, a[1]) ||
        !template_leave(t,
                        own.len > 0
                            ? intrinsic_value(t, own, &json)
                            : reference_print_dotted(t, name, a[0], &json)) ||
        !as_text(t, &json, a[0], &value)) {
        return false;
    }
    t->work_bytes += json.len;
    buffer_text(text, value);
    return true;
}

static bool call_sub(struct template *t,
                     const struct bytes *a,
                     struct buffer *out)
{
    AUTO_FREE char *form = NULL;
    TEMPLATE_SCRATCH(text);

    if (!intrinsic_text(t, a[0], &form)) {
        return false;
    }
    for (const char *at = form; *at != '\0'; at++) {
        const char *end;

        if (at[0] != '$' || at[1] != '{') {
            buffer_u8(&text, (uint8_t)*at);
            continue;
        }
        end = strchr(at, '}');
        if (end == NULL) {
            return template_fail(t, a[0], "Fn::Sub: ${ has no closing }");
        }
        if (!substitute(t,
                        bytes_trim(bytes_of(at + 2, (size_t)(end - at - 2))),
                        a,
                        &text)) {
            return false;
        }
        at = end;
    }
    return text_function_print(t, &text, a[0], out);
}

/* Those of text_function.h, which work on what their arguments come to. */
static bool call_on_values(struct template *t,
                           const struct bytes *a,
                           text_function function,
                           struct buffer *out)
{
    AUTO_FREE char *first = NULL;
    TEMPLATE_SCRATCH(second);

    if (!intrinsic_text(t, a[0], &first) ||
        !intrinsic_value(t, a[1], &second)) {
        return false;
    }
    if (function(&(struct text_call){t, a, first, buffer_view(&second)}, out)) {
        return true;
    }
    return t->placeholders.count > 0 &&
           template_lack(t,
                         a[1],
                         "needs the real value of a placeholder: set it with "
                         "--resource %.200s=VALUE",
                         t->placeholders.items[t->placeholders.count - 1]);
}

static bool call_length(struct template *t,
                        const struct bytes *a,
                        struct buffer *out)
{
    TEMPLATE_SCRATCH(list);

    return intrinsic_value(t, a[0], &list) &&
           text_function_length(
               &(struct text_call){t, a, "", buffer_view(&list)}, out);
}

static bool call_to_json(struct template *t,
                         const struct bytes *a,
                         struct buffer *out)
{
    TEMPLATE_SCRATCH(json);

    return intrinsic_value(t, a[0], &json) &&
           text_function_print(t, &json, a[0], out);
}

static bool call_if(struct template *t,
                    const struct bytes *a,
                    struct buffer *out)
{
    bool holds;

    return intrinsic_condition(t, a[0], &holds) &&
           intrinsic_value(t, a[holds ? 1 : 2], out);
}

static bool call_find(struct template *t,
                      const struct bytes *a,
                      struct buffer *out)
{
    struct bytes fallback = json_value_find(a[3], "DefaultValue");
    struct bytes found = {0};

    for (size_t i = 0; i < 3; i++) {
        AUTO_FREE char *key = NULL;
        const struct template_entry *mapping;

        if (!intrinsic_text(t, a[i], &key)) {
            return false;
        }
        t->work_bytes += found.len;
        mapping = template_find(t, TEMPLATE_MAPPINGS, key);
        found = i == 0 && mapping != NULL ? mapping->body
                                          : text_function_find_key(found, key);
        if (found.len == 0 && (i == 0 || fallback.len == 0)) {
            /* A key may be the region or account, which are placeholders. */
            return (i == 0 ? template_fail : template_lack)(
                t, a[i], "Fn::FindInMap: '%.100s' not found", key);
        }
    }
    return intrinsic_value(t, found.len > 0 ? found : fallback, out);
}

static bool call_import(struct template *t,
                        const struct bytes *a,
                        struct buffer *out)
{
    AUTO_FREE char *name = NULL;

    return intrinsic_text(t, a[0], &name) &&
           t->host.import(t->host.context, name, a[0], out);
}

static bool call_output(struct template *t,
                        const struct bytes *a,
                        struct buffer *out)
{
    TEMPLATE_SCRATCH(which);

    return intrinsic_value(t, a[0], &which) &&
           t->host.output(t->host.context, buffer_view(&which), a[0], out);
}

static const struct intrinsic {
    const char *name;
    size_t count; /* of items in its list; 0: it takes one value, and no list */
    bool (*call)(struct template *t, const struct bytes *a, struct buffer *out);
    text_function on_values; /* in its place */
} functions[] = {
    {"Ref", 0, call_ref, NULL},
    {"Fn::Base64", 0, NULL, text_function_base64},
    {"Fn::FindInMap", 3, call_find, NULL},
    {"Fn::FindInMap", 4, call_find, NULL},
    {"Fn::GetAtt", 0, call_dotted, NULL},
    {"Fn::GetAtt", 2, call_get, NULL},
    {"Fn::GetStackOutput", 0, call_output, NULL},
    {"Fn::If", 3, call_if, NULL},
    {"Fn::ImportValue", 0, call_import, NULL},
    {"Fn::Join", 2, NULL, text_function_join},
    {"Fn::Length", WHOLE, call_length, NULL},
    {"Fn::Select", 2, NULL, text_function_select},
    {"Fn::Split", 2, NULL, text_function_split},
    {"Fn::Sub", 0, call_sub, NULL},
    {"Fn::Sub", 2, call_sub, NULL},
    {"Fn::ToJsonString", WHOLE, call_to_json, NULL},
};

static bool call(struct template *t,
                 const char *name,
                 struct bytes argument,
                 struct buffer *out)
{
    struct bytes a[ARGUMENTS_MAX + 1] = {argument};
    size_t count = split_arguments(argument, a);
    bool known = false;

    for (size_t i = 0; i < sizeof(functions) / sizeof(functions[0]); i++) {
        if (strcmp(name, functions[i].name) != 0) {
            continue;
        }
        if (functions[i].count == WHOLE) {
            return functions[i].call(t, &argument, out);
        }
        if (functions[i].count == count) {
            return functions[i].call != NULL
                       ? functions[i].call(t, a, out)
                       : call_on_values(t, a, functions[i].on_values, out);
        }
        known = true;
    }
    return known ? template_fail(t, argument, "%s: invalid arguments", name)
                 : template_lack(t,
                                 argument,
                                 "unsupported function %.100s: use a parameter",
                                 name);
}

/* A member or an item; nothing of it stays where it has no value. */
static bool add(struct template *t,
                const char *name,
                struct bytes value,
                struct buffer *out)
{
    size_t before = out->len;
    size_t begun;

    if (name != NULL) {
        json_edit_name(out, bytes_text(name));
    } else {
        json_edit_next(out);
    }
    begun = out->len;
    if (!intrinsic_value(t, value, out)) {
        if (!t->unknown || name == NULL || t->host.is_unused == NULL ||
            !t->host.is_unused(t->host.context, name)) {
            return false;
        }
        template_note(t, value, "%s has no value, and needs none here", name);
        out->len = begun;
        buffer_text(out, "\"unknown\"");
    }
    out->len = out->len == begun ? before : out->len;
    return true;
}

static bool work_out_object(struct template *t,
                            struct bytes object,
                            struct buffer *out)
{
    struct json_token token;
    struct bytes value;

    if (is_call(object, &token, &value)) {
        AUTO_FREE char *name = json_value_name(token);

        if (strncmp(name, "Fn::", 4) == 0 || strcmp(name, "Ref") == 0) {
            return call(t, name, value, out);
        }
    }
    buffer_u8(out, '{');
    for (JSON_WALK(m, object); json_walk_next(&m);) {
        if (strncmp(m.name, "Fn::", 4) == 0) {
            return template_fail(
                t,
                m.value,
                "%.100s: must be the only member of its object",
                m.name);
        }
        if (!add(t, m.name, m.value, out)) {
            return false;
        }
    }
    buffer_u8(out, '}');
    return true;
}

static bool work_out(struct template *t, struct bytes value, struct buffer *out)
{
    struct bytes item;
    struct json j;

    if (json_value_type(value) == JSON_OBJECT_BEGIN) {
        return work_out_object(t, value, out);
    }
    if (!json_value_open(&j, value, JSON_ARRAY_BEGIN)) {
        buffer_append(out, value);
        return !bytes_contain_text(value, TEMPLATE_DYNAMIC_REFERENCE) ||
               template_lack(
                   t,
                   value,
                   "dynamic references are not supported: use a parameter");
    }
    buffer_u8(out, '[');
    while (json_value_item(&j, &item)) {
        if (!add(t, NULL, item, out)) {
            return false;
        }
    }
    buffer_u8(out, ']');
    return true;
}

bool intrinsic_value(struct template *t, struct bytes value, struct buffer *out)
{
    size_t before = out->len;

    if (!template_enter(t, value) ||
        !template_leave(t, work_out(t, value, out))) {
        return false;
    }
    t->work_bytes += out->len - before;
    return !out->overflowed || template_fail(t, value, "the result exceeds 4M");
}

static bool equals(struct template *t, const struct bytes *a, bool *ret)
{
    AUTO_FREE char *left = NULL;
    AUTO_FREE char *right = NULL;

    if (!intrinsic_text(t, a[0], &left) || !intrinsic_text(t, a[1], &right)) {
        return false;
    }
    *ret = parameter_matches(a[0], left, right) ||
           parameter_matches(a[1], right, left);
    return true;
}

static bool judge(struct template *t, struct bytes value, bool *ret)
{
    struct bytes a[ARGUMENTS_MAX + 1];
    struct json_token name = {0};
    struct bytes argument = {0};
    bool call = is_call(value, &name, &argument);
    size_t count = call ? split_arguments(argument, a) : 0;
    bool all = call && json_equal_text(name, "Fn::And");
    bool inverse = count == 1 && json_equal_text(name, "Fn::Not");

    if (call && json_equal_text(name, "Condition")) {
        return intrinsic_condition(t, argument, ret);
    }
    if (count == 2 && json_equal_text(name, "Fn::Equals")) {
        return equals(t, a, ret);
    }
    if (!inverse && (count < 2 || count > ARGUMENTS_MAX ||
                     (!all && !json_equal_text(name, "Fn::Or")))) {
        return template_fail(
            t,
            value,
            "expected Fn::Equals with two values, Fn::And or Fn::Or with 2 to "
            "10 conditions, Fn::Not with one, or Condition");
    }
    *ret = all;
    for (size_t i = 0; i < count; i++) {
        bool holds = false;

        if (!template_enter(t, a[i]) ||
            !template_leave(t, judge(t, a[i], &holds))) {
            return false;
        }
        *ret = all ? *ret && holds : *ret || holds != inverse;
    }
    return true;
}

bool intrinsic_condition(struct template *t, struct bytes name, bool *ret)
{
    AUTO_FREE char *id = json_value_string(name);
    struct template_entry *condition =
        id != NULL ? template_find(t, TEMPLATE_CONDITIONS, id) : NULL;
    const struct template_entry *asking = t->current;

    if (condition == NULL) {
        return template_fail(
            t, name, "there is no condition '%.100s'", id != NULL ? id : "");
    }
    if (condition->state == TEMPLATE_BEGUN) {
        return template_fail(t, name, "circular dependency with %.100s", id);
    }
    if (condition->state == TEMPLATE_FRESH) {
        condition->state = TEMPLATE_BEGUN;
        t->current = condition;
        if (!template_enter(t, condition->body) ||
            !template_leave(t, judge(t, condition->body, ret))) {
            condition->state = TEMPLATE_FRESH;
            t->current = asking;
            return false;
        }
        t->current = asking;
        condition->state = *ret ? TEMPLATE_TRUE : TEMPLATE_FALSE;
    }
    *ret = condition->state == TEMPLATE_TRUE;
    return true;
}
