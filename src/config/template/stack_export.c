/* SPDX-License-Identifier: Apache-2.0 */
/* As in CloudFormation, an export is neither changed nor deleted while it is
 * imported: with an API would go what other stacks have put into it. */
#include "src/config/template/stack_export.h"

#include "proto/appsync/api_id.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

/* A search that is much faster than parsing. An escape may hide the name. */
static bool may_mention(struct bytes json, const char *name)
{
    return bytes_contain_text(json, name) || bytes_contain_text(json, "\\");
}

/* The other stack whose member `list` has the name, or NULL. */
static const struct resource *find(struct stack_scope *s,
                                   const char *list,
                                   const char *name)
{
    catalog_each(r, &s->run->change->catalog, RESOURCE_STACK, NULL)
    {
        if (strcmp(r->name, s->stack->name) == 0) {
            continue;
        }
        s->template.work_bytes += r->spec.len;
        if (may_mention(r->spec, name) &&
            json_value_find(json_value_find(r->spec, list), name).len > 0) {
            return r;
        }
    }
    return NULL;
}

bool stack_export_exists(void *scope, const char *name)
{
    return find(scope, "exports", name) != NULL;
}

bool stack_export_import(void *scope,
                         const char *name,
                         struct bytes at,
                         struct buffer *out)
{
    struct stack_scope *s = scope;
    struct bytes value =
        overrides_named(&s->run->overrides, OVERRIDES_IMPORT, name);
    struct bytes values = buffer_view(&s->stack->exports.values);
    struct bytes caveats = buffer_view(&s->stack->exports.caveats);
    const struct resource *r;

    if (value.len > 0) {
        json_edit_compact(value, out);
        return true;
    }
    r = find(s, "exports", name);
    r = r != NULL ? r : find(s, "caveats", name);
    if (r != NULL) { /* otherwise a nested stack may export it */
        values = json_value_find(r->spec, "exports");
        caveats = json_value_find(r->spec, "caveats");
        if (!texts_has(&s->stack->imports, bytes_text(name))) {
            texts_add(&s->stack->imports, bytes_text(name));
        }
    } else {
        s->template.work_bytes += values.len;
    }
    value = json_value_find(values, name);
    buffer_append(out, value);
    return template_inherit(&s->template, caveats, name, at) &&
           (value.len > 0 ||
            template_lack(&s->template,
                          at,
                          "Fn::ImportValue: no stack exports '%.100s'; apply "
                          "that stack first, or use --import %.150s=VALUE",
                          name,
                          name));
}

bool stack_export_output(void *scope,
                         struct bytes which,
                         struct bytes at,
                         struct buffer *out)
{
    AUTO_FREE char *stack =
        json_value_word(json_value_find(which, "StackName"));
    AUTO_FREE char *name =
        json_value_word(json_value_find(which, "OutputName"));
    struct stack_scope *s = scope;
    struct template *t = &s->template;
    AUTO_FREE char *key = NULL;
    const struct resource *r;
    struct bytes value;

    if (stack == NULL || name == NULL) {
        return template_fail(
            t, at, "Fn::GetStackOutput: expected StackName and OutputName");
    }
    key = template_join(stack, ".", name);
    value = overrides_named(&s->run->overrides, OVERRIDES_IMPORT, key);
    r = catalog_find(&s->run->change->catalog, RESOURCE_STACK, "", stack);
    if (value.len == 0 && r != NULL) {
        t->work_bytes += r->spec.len;
        value = json_value_find(json_value_find(r->spec, "outputs"), name);
        if (!template_inherit(
                t, json_value_find(r->spec, "outputCaveats"), name, at)) {
            return false;
        }
    }
    buffer_append(out, value);
    return value.len > 0 ||
           template_lack(t,
                         at,
                         "Fn::GetStackOutput: there is no such output; apply "
                         "the stack %.128s first, or use --import %.250s=VALUE",
                         stack,
                         key);
}

static void open_imports(struct json *j, const struct resource *stack)
{
    json_value_items(j,
                     bytes_ends_with(stack->spec, bytes_text("\"imports\":[]}"))
                         ? bytes_text("[]")
                         : json_value_find(stack->spec, "imports"));
}

bool stack_export_is_used(const struct catalog *c, const struct resource *stack)
{
    struct bytes exports = json_value_find(stack->spec, "exports");

    catalog_each(r, c, RESOURCE_STACK, NULL)
    {
        struct bytes item;
        struct json j;

        for (open_imports(&j, r); json_value_item(&j, &item);) {
            AUTO_FREE char *name = json_value_string(item);

            if (name != NULL && json_value_find(exports, name).len > 0) {
                return true;
            }
        }
    }
    return false;
}

static bool is_applied_later(const struct stack_scope *s, const char *name)
{
    for (const struct stack *at = s->stack + 1;
         at < s->run->stacks + s->run->stack_count;
         at++) {
        if (!at->skipped && strcmp(at->name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* An imported value may change if no resource goes with it and it was only a
 * placeholder, or computed by an earlier release, or the importer follows. */
static bool check_import(struct stack_scope *s,
                         const char *name,
                         const char *importer)
{
    const struct stack *stack = s->stack;
    struct bytes spec = stack->stored->spec;
    struct bytes old = json_value_find(json_value_find(spec, "exports"), name);
    struct bytes now =
        json_value_find(buffer_view(&stack->exports.values), name);
    struct template *t = &s->template;

    if (old.len == 0 || bytes_equal(old, now) ||
        (!stack->removes && !s->run->deletes &&
         is_applied_later(s, importer))) {
        return true;
    }
    if (now.len > 0 && !stack->removes &&
        (stack->is_legacy ||
         json_value_find(json_value_find(spec, "caveats"), name).len > 0)) {
        template_warn(
            t,
            t->text,
            "the export '%.100s' has a new value: apply the stack %s again",
            name,
            importer);
        return true;
    }
    return template_fail(t,
                         t->text,
                         "the export '%.100s' cannot change: the stack %s "
                         "imports it; change or delete that stack first",
                         name,
                         importer);
}

static bool check_importers(struct stack_scope *s)
{
    catalog_each(r, &s->run->change->catalog, RESOURCE_STACK, NULL)
    {
        struct bytes item;
        struct json j;

        for (open_imports(&j, r); json_value_item(&j, &item);) {
            AUTO_FREE char *name = json_value_string(item);

            if (name != NULL && !check_import(s, name, r->name)) {
                return false;
            }
        }
    }
    return true;
}

static void print_spec(const struct stack *s,
                       struct bytes exports,
                       struct buffer *out)
{
    const struct template *t = &s->root->template;

    buffer_u8(out, '{');
    json_edit_value(out, "exports", exports);
    json_edit_value(out, "caveats", buffer_view(&s->exports.caveats));
    json_edit_value(out, "outputs", buffer_view(&s->root->outputs.values));
    json_edit_value(
        out, "outputCaveats", buffer_view(&s->root->outputs.caveats));
    json_edit_value(out, "origin", s->origin);
    json_edit_value(
        out, "dependency", bytes_text(s->is_dependency ? "true" : ""));
    json_edit_flag(out, "idIsArn", !(t->host.id_is_name && t->uses_stack_id));
    json_edit_value(out, "keyIds", bytes_text(s->key_ids.used ? "true" : ""));
    json_edit_value(
        out, "logicalIds", bytes_text(s->logical_ids.used ? "true" : ""));
    json_edit_list(out, "imports", &s->imports);
    buffer_u8(out, '}');
}

/* All members are written with any change, so that of two that were made apart
 * the later holds as a whole. */
static void store(struct stack_scope *s, const struct resource *stack)
{
    struct member_entry m;

    (void)change_put(s->run->change, stack);
    for (struct bytes rest = stack->made; member_next(&rest, &m);) {
        const struct resource *own = stack_state_owned(s, &m.resource);

        if (own != NULL && !own->changed) {
            (void)catalog_put(&s->run->change->catalog, own);
        }
    }
}

bool stack_export_record(struct stack_scope *s)
{
    const struct stack *stack = s->stack;
    const struct resource *before = stack->stored;
    struct bytes exports = stack->exports.values.len > 0
                               ? buffer_view(&stack->exports.values)
                               : bytes_text("{}");
    struct resource now = {.kind = RESOURCE_STACK,
                           .api = "",
                           .name = stack->name,
                           .made = buffer_view(&stack->members)};
    CLEANUP(buffer_wipe) struct buffer spec = {.cap = STACK_LIST_BYTES_MAX};
    struct template *t = &s->template;

    if (before != NULL &&
        !bytes_equal(json_value_find(before->spec, "exports"), exports) &&
        !check_importers(s)) {
        return false;
    }
    print_spec(stack, exports, &spec);
    now.spec = buffer_view(&spec);
    if (spec.overflowed || stack->members.overflowed ||
        now.made.len > SHAPE_BYTES_MAX) {
        return template_fail(t, t->text, "the stack is too large; split it");
    }
    if (now.made.len + stack->exports.values.len + s->outputs.values.len +
            s->outputs.caveats.len ==
        0) {
        catalog_remove(&s->run->change->catalog,
                       before != NULL ? before : &now);
        if (before == NULL && !stack->is_dependency) {
            template_warn(
                t,
                t->text,
                "stack %s does not exist and has no resources, so none is made",
                stack->name);
        }
    } else if (before == NULL || stack->changed ||
               !bytes_equal(before->spec, now.spec) ||
               !bytes_equal(before->made, now.made)) {
        if (now.made.len == 0 && !stack->is_dependency) {
            template_note(t,
                          t->text,
                          "weir creates no resource of this stack, and keeps "
                          "only its outputs");
        }
        store(s, &now);
    }
    return true;
}

void stack_export_warn_of_loss(struct stack_scope *s,
                               const struct resource *api)
{
    const struct catalog_list *all = &s->run->change->catalog.all;

    if (strcmp(api->name, API_ID_DEFAULT) == 0) {
        return; /* it keeps its contents */
    }
    for (size_t i = 0; i < all->count; i++) {
        const struct resource *r = all->items[i];

        if (strcmp(r->api, api->name) == 0 && r->stack[0] != '\0' &&
            strcmp(r->stack, s->stack->name) != 0) {
            template_warn(
                &s->template,
                s->template.text,
                "the %s %.100s of the stack %s is deleted with its API",
                resource_types[r->kind].word,
                r->name,
                r->stack);
        }
    }
}
