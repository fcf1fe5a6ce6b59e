/* SPDX-License-Identifier: Apache-2.0 */
/* Conditions and DependsOn, and outputs. */
#include "src/config/template/entry.h"

#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/config/template/intrinsic.h"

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
               : template_fail(t, name, "DependsOn: there is no such resource");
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

static bool print_output(struct template *t,
                         struct buffer *outputs,
                         struct buffer *exports)
{
    struct bytes body = t->current->body;
    struct bytes exported = json_value_at(body, "Export.Name");
    AUTO_FREE char *value = NULL;
    AUTO_FREE char *name = NULL;
    bool applies;

    if (!entry_applies(t, body, &applies)) {
        return false;
    }
    if (!applies) {
        return true;
    }
    if (!intrinsic_text(t, json_value_find(body, "Value"), &value) ||
        (exported.len > 0 && !intrinsic_text(t, exported, &name))) {
        return false;
    }
    json_edit_text(outputs, t->current->id, value);
    if (name != NULL) {
        json_edit_text(exports, name, value);
    }
    return name == NULL || t->host.exported(t->host.context, name).len == 0 ||
           template_fail(t, exported, "another stack exports '%.100s'", name);
}

bool entry_outputs(struct template *t,
                   struct buffer *outputs,
                   struct buffer *exports)
{
    const struct template_list *list = &t->sections[TEMPLATE_OUTPUTS];
    bool good = true;

    buffer_u8(outputs, '{');
    buffer_u8(exports, '{');
    for (size_t i = 0; good && i < list->count; i++) {
        t->current = &list->items[i];
        good = print_output(t, outputs, exports);
    }
    t->current = NULL;
    buffer_u8(outputs, '}');
    buffer_u8(exports, '}');
    return good && ((!outputs->overflowed && !exports->overflowed) ||
                    template_fail(t, t->text, "Outputs: too large"));
}
