/* SPDX-License-Identifier: Apache-2.0 */
/* Conditions and DependsOn, loops, and the values that leave a template. */
#include "src/config/template/entry.h"

#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/template/intrinsic.h"
#include "src/config/template/reference.h"

/* Whether its condition holds, or it has none. */
static bool entry_applies(struct template *t, struct bytes body, bool *ret)
{
    struct bytes name = json_value_find(body, "Condition");

    *ret = true;
    return name.len == 0 || intrinsic_condition(t, name, ret);
}

static bool visit_named(struct template *t, struct bytes name)
{
    AUTO_FREE char *id = json_value_string(name);
    struct template_entry *other =
        id != NULL ? template_find(t, TEMPLATE_RESOURCES, id) : NULL;

    return other != NULL
               ? template_visit(t, other, name)
               : (id != NULL && reference_is_generated(t, id)) ||
                     template_fail(
                         t, name, "DependsOn: there is no such resource");
}

bool entry_prepare(struct template *t,
                   const struct template_entry *resource,
                   bool *ret_applies)
{
    struct bytes before = json_value_find(resource->body, "DependsOn");
    struct json j;
    bool applies;
    bool good = entry_applies(t, resource->body, &applies);

    if (json_value_open(&j, before, JSON_ARRAY_BEGIN)) {
        while (good && applies && json_value_item(&j, &before)) {
            good = visit_named(t, before);
        }
    } else if (good && applies && before.len > 0) {
        good = visit_named(t, before);
    }
    *ret_applies = applies;
    return good;
}

/* Replace ${NAME} by a variable, and &{NAME} by its letters and digits. */
static char *loop_id(struct template *t,
                     const char *form,
                     struct bytes variables)
{
    TEMPLATE_SCRATCH(id);

    /* Anything longer is refused as a logical ID. */
    for (size_t steps = 0; *form != '\0' && steps <= TEMPLATE_ID_BYTES_MAX;
         steps++) {
        const char *end = strchr("$&", *form) != NULL && form[1] == '{'
                              ? strchr(form, '}')
                              : NULL;
        AUTO_FREE char *name =
            end != NULL
                ? texts_string(bytes_of(form + 2, (size_t)(end - form - 2)))
                : NULL;
        AUTO_FREE char *value =
            name != NULL ? json_value_word(json_value_find(variables, name))
                         : NULL;

        t->work_bytes += name != NULL ? variables.len : 0;
        if (value == NULL) {
            buffer_u8(&id, (uint8_t)*form++);
            continue;
        }
        for (const char *c = value; *c != '\0'; c++) {
            if (*form == '$' || text_is_word(bytes_of(c, 1), "")) {
                buffer_u8(&id, (uint8_t)*c);
            }
        }
        form = end + 1;
    }
    return texts_string(buffer_view(&id));
}

static bool expand(struct template *t,
                   enum template_section section,
                   struct bytes object,
                   struct bytes variables);

static bool run_loop(struct template *t,
                     enum template_section section,
                     const struct json_walk *loop,
                     struct bytes outer)
{
    CLEANUP(template_entry_done)
    struct template_entry e = template_entry_of(t, loop->name, loop->value);
    AUTO_FREE char *name = NULL;
    struct bytes a[3] = {0};
    struct bytes item;
    struct json j;
    size_t count = 0;
    bool good;
    TEMPLATE_SCRATCH(list);

    for (json_value_items(&j, loop->value); json_value_item(&j, &item);
         count++) {
        a[count % 3] = item;
    }
    name = json_value_string(a[0]);
    e.variables = texts_string(outer);
    t->current = &e;
    good = intrinsic_value(t, a[1], &list);
    t->current = NULL;
    if (good && (count != 3 || name == NULL ||
                 json_value_type(a[2]) != JSON_OBJECT_BEGIN ||
                 !json_value_open(&j, buffer_view(&list), JSON_ARRAY_BEGIN))) {
        return template_fail(t,
                             loop->value,
                             "%.100s: expected a name, a list and an object",
                             loop->name);
    }
    while (good && json_value_item(&j, &item)) {
        TEMPLATE_SCRATCH(variables);

        buffer_u8(&variables, '{');
        json_edit_others(&variables, outer, (const char *[]){name, NULL});
        json_edit_value(&variables, name, item);
        buffer_u8(&variables, '}');
        t->work_bytes += variables.len;
        good = (!variables.overflowed ||
                template_fail(t, a[1], "the result exceeds 4M")) &&
               template_enter(t, a[2]) &&
               template_leave(
                   t, expand(t, section, a[2], buffer_view(&variables)));
    }
    return good;
}

/* The entries of a loop share its text, so their line numbers stay right. */
static bool expand(struct template *t,
                   enum template_section section,
                   struct bytes object,
                   struct bytes variables)
{
    for (JSON_WALK(m, object); json_walk_next(&m);) {
        if (bytes_starts_with(bytes_text(m.name), bytes_text(TEMPLATE_LOOP))) {
            if (!run_loop(t, section, &m, variables)) {
                return false;
            }
        } else if (variables.len > 0) {
            AUTO_FREE char *id = loop_id(t, m.name, variables);
            struct template_entry *e = template_add(t, section, id, m.value);

            if (e == NULL || !template_enter(t, variables)) {
                return false;
            }
            e->variables = texts_string(variables);
            (void)template_leave(t, true);
        }
    }
    return true;
}

bool entry_expand(struct template *t)
{
    bool good = true;

    t->expanding = true;
    for (enum template_section i = TEMPLATE_CONDITIONS;
         good && t->uses_extensions && i < TEMPLATE_SECTIONS;
         i++) {
        good = expand(t, i, t->sections[i].text, bytes_of(NULL, 0));
    }
    t->expanding = false;
    return good;
}

static bool pass(struct template *t,
                 const struct json_walk *m,
                 struct template_values *out)
{
    AUTO_FREE char *value = NULL;
    TEMPLATE_SCRATCH(json);

    texts_done(&t->placeholders);
    if (!intrinsic_value(t, m->value, &json)) {
        return t->unknown && template_values_add(t, out, m->name, NULL);
    }
    value = json_value_word(buffer_view(&json));
    return value != NULL
               ? template_values_add(t, out, m->name, value)
               : json.len == 0 ||
                     template_fail(t,
                                   m->value,
                                   "Parameters.%.100s: expected a string",
                                   m->name);
}

bool entry_parameters(struct template *t,
                      const struct template_entry *resource,
                      struct template_values *out)
{
    struct bytes written =
        json_value_at(resource->body, "Properties.Parameters");
    TEMPLATE_SCRATCH(chosen);

    if (json_value_find(written, "Fn::If").len > 0) {
        if (!intrinsic_value(t, written, &chosen)) {
            return false;
        }
        written = buffer_view(&chosen);
    }
    if (json_value_given(written) &&
        json_value_type(written) != JSON_OBJECT_BEGIN) {
        return template_fail(t, written, "Parameters: expected an object");
    }
    for (JSON_WALK(m, written); json_walk_next(&m);) {
        if (!pass(t, &m, out)) {
            return false;
        }
    }
    return true;
}

static bool add_export(struct template *t,
                       const char *value,
                       struct template_values *exports)
{
    struct bytes written = json_value_at(t->current->body, "Export.Name");
    AUTO_FREE char *name = NULL;

    if (written.len == 0) {
        return true;
    }
    if (!intrinsic_text(t, written, &name)) {
        template_note(t, written, "the export is omitted: %s", t->why.text);
        return t->unknown;
    }
    return t->host.exported(t->host.context, name)
               ? template_fail(t,
                               written,
                               "another stack exports '%.100s'; delete that "
                               "stack or rename the export",
                               name)
               : template_values_add(t, exports, name, value);
}

static bool add_output(struct template *t,
                       struct template_values *outputs,
                       struct template_values *exports)
{
    struct bytes body = t->current->body;
    AUTO_FREE char *value = NULL;
    bool applies;
    bool good;

    texts_done(&t->placeholders);
    good = entry_applies(t, body, &applies);
    if (good && !applies) {
        return true;
    }
    if (!good || !intrinsic_text(t, json_value_find(body, "Value"), &value)) {
        if (!t->unknown) {
            return false;
        }
        template_note(t, body, "the output is omitted: %s", t->why.text);
    } else if (t->placeholders.count > 0 && t->host.passed == NULL) {
        template_note(t,
                      body,
                      "the output contains a placeholder: set a value with "
                      "--resource %.300s=VALUE",
                      template_short_path(t, t->placeholders.items[0]));
    }
    return template_values_add(t, outputs, t->current->id, value) &&
           add_export(t, value, exports);
}

bool entry_outputs(struct template *t,
                   struct template_values *outputs,
                   struct template_values *exports)
{
    const struct template_list *list = &t->sections[TEMPLATE_OUTPUTS];
    bool good = true;

    for (size_t i = 0; good && i < list->count; i++) {
        t->current = &list->items[i];
        good = add_output(t, outputs, exports);
    }
    t->current = NULL;
    return good;
}
