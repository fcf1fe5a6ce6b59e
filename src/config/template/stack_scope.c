/* SPDX-License-Identifier: Apache-2.0 */
/* The resources of a nested template are members of the outermost stack, so
 * they change atomically with it. */
#include "src/config/template/stack_scope.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/template/entry.h"
#include "src/config/template/intrinsic.h"
#include "src/config/template/parameter.h"
#include "src/config/template/spelling.h"
#include "src/config/template/stack_export.h"
#include "src/config/template/stack_ignored.h"
#include "src/config/template/stack_wish.h"

/* With which members differ, where there are two. */
static void tell(const char *action,
                 const struct member_entry *m,
                 const struct resource *before,
                 struct buffer *out)
{
    json_edit_item_object(out);
    json_edit_text(out, "action", action);
    json_edit_text(out, "logicalId", m->logical_id);
    json_edit_text(out, "type", resource_types[m->resource.kind].type);
    json_edit_text(out, "name", m->resource.name);
    if (before != NULL) {
        json_edit_value(out, "properties", bytes_text("["));
        for (const struct shape *s = resource_types[before->kind].shape;
             s->name != NULL;
             s++) {
            if (!bytes_equal(json_value_find(before->spec, s->name),
                             json_value_find(m->resource.spec, s->name))) {
                json_edit_next(out);
                buffer_printf(
                    out, "\"%c%s\"", s->name[0] - 'a' + 'A', s->name + 1);
            }
        }
        buffer_u8(out, ']');
    }
    buffer_u8(out, '}');
}

static bool retains(struct stack_scope *s,
                    const struct template_entry *e,
                    const char *policy,
                    bool *ret)
{
    struct bytes said = json_value_find(e->body, policy);
    AUTO_FREE char *text = NULL;

    if (said.len > 0 && !intrinsic_text(&s->template, said, &text)) {
        return false;
    }
    *ret = text != NULL && (strcmp(text, "Retain") == 0 ||
                            strcmp(text, "RetainExceptOnCreate") == 0);
    return text == NULL || *ret || strcmp(text, "Delete") == 0 ||
           template_fail(
               &s->template, said, "%s: expected Delete or Retain", policy);
}

static bool put(struct stack_scope *s,
                const struct template_entry *e,
                const struct member_entry *m)
{
    const struct resource *own = stack_state_owned(s, e->made);

    if (own != NULL && own->kind == RESOURCE_API &&
        !bytes_equal(json_value_find(own->spec, "name"),
                     json_value_find(e->made->spec, "name"))) {
        s->stack->loses_api = true;
    }
    stack_state_add(s->stack, m);
    return change_put(s->run->change, e->made) != NULL ||
           stack_wish_refuse(s, e, s->run->change->why.text);
}

/* The template wants one that is there, and not its own. */
static bool take_over(struct stack_scope *s,
                      const struct template_entry *e,
                      const struct member_entry *m,
                      const struct resource *there)
{
    bool imports = s->run->change->imports;

    if (imports && there->stack[0] == '\0') {
        tell("import", m, there, &s->run->changes);
        return put(s, e, m);
    }
    if (imports && member_stands(m, there)) {
        return true; /* it stays the other's */
    }
    s->run->change->error = CHANGE_CONFLICT;
    return template_fail(&s->template,
                         e->body,
                         "the %s %.100s already exists%s%s",
                         resource_types[there->kind].word,
                         there->name,
                         there->stack[0] != '\0' ? ", in the stack " : "",
                         there->stack);
}

static bool provide(struct stack_scope *s, struct template_entry *e)
{
    struct member_entry m = {.logical_id = stack_state_id(s, e)};
    const struct member_entry *before = e->previous;
    const struct member_entry *twin;
    const struct resource *there;
    const struct resource *own;
    bool same;

    m.resource = *e->made;
    m.sum = hash_name(m.resource.spec);
    if (!retains(s, e, "DeletionPolicy", &m.retained)) {
        return false;
    }
    m.retained_level = m.retained ? 0 : s->retained_level;
    m.retained = m.retained || m.retained_level > 0;
    twin = member_find(&s->stack->members_index, &m.resource);
    if (twin != NULL) {
        return template_fail(&s->template,
                             e->body,
                             "%.100s has the same name",
                             twin->logical_id);
    }
    there = catalog_same(&s->run->change->catalog, &m.resource);
    if (there == NULL && s->run->change->imports) {
        there = catalog_same(&s->run->change->added, &m.resource);
    }
    own = stack_state_owned(s, &m.resource);
    same =
        before != NULL && resource_compare(&before->resource, &m.resource) == 0;
    if (same && member_stands(before, &m.resource) &&
        (!s->run->reverts || member_stands(&m, own))) {
        if (!member_stands(&m, own)) {
            tell(own != NULL ? "modified" : "deleted", &m, own, &s->run->drift);
        }
        stack_state_add(s->stack, &m);
        return true;
    }
    if (there != NULL && own == NULL && !there->implied) {
        return take_over(s, e, &m, there);
    }
    tell(same && own != NULL       ? "update"
         : before != NULL && !same ? "replace"
                                   : "create",
         &m,
         same ? own : NULL,
         &s->run->changes);
    return put(s, e, &m);
}

/* The entry with this ID in the stack, or NULL. `*s` moves to its scope. */
static const struct template_entry *locate(struct stack_scope **s,
                                           const char *id)
{
    for (struct stack_scope *at = (*s)->stack->root; at != NULL;
         at = at->next) {
        const char *local = stack_state_local(at, id);
        const struct template_entry *e =
            local != NULL
                ? template_find(&at->template, TEMPLATE_RESOURCES, local)
                : NULL;

        if (e != NULL) {
            *s = at;
            return e;
        }
    }
    return NULL;
}

static bool is_retained(const struct stack *stack, const struct member_entry *m)
{
    for (const struct stack_scope *s = stack->root; s != NULL; s = s->next) {
        if (stack_state_local(s, m->logical_id) != NULL &&
            !stack_state_retains(s, m)) {
            return false;
        }
    }
    return true;
}

static bool let_go(struct stack_scope *s, struct member_entry *m)
{
    const struct template_entry *e = locate(&s, m->logical_id);
    const struct resource *own = stack_state_owned(s, &m->resource);
    bool replaced = e != NULL && e->made != NULL;

    if (member_find(&s->stack->members_index, &m->resource) != NULL) {
        if (!replaced) { /* it goes on under another logical id */
            tell("delete", m, NULL, &s->run->changes);
        }
        return true;
    }
    s->template.current = e;
    m->retained = is_retained(s->stack, m);
    if (replaced && !retains(s, e, "UpdateReplacePolicy", &m->retained)) {
        s->stack->root->template.why = s->template.why;
        return false;
    }
    if (own != NULL) {
        overrides_accept_removed(&s->run->overrides, own);
    }
    s->stack->removes = true;
    s->stack->loses_api |= m->resource.kind == RESOURCE_API;
    if (m->retained || !replaced) {
        tell(m->retained ? "retain" : "delete", m, NULL, &s->run->changes);
    }
    if (own != NULL && m->retained) {
        struct resource free_one = *own;

        free_one.stack = "";
        (void)catalog_put(&s->run->change->catalog, &free_one);
    } else if (own != NULL) {
        if (own->kind == RESOURCE_API) {
            stack_export_warn_of_loss(s, own);
        } else if (catalog_same(&s->run->change->added, own) != NULL) {
            template_note(&s->template,
                          s->template.text,
                          "the sink %s stays, as 'weir sink add' defined it",
                          own->name);
        }
        catalog_remove(&s->run->change->catalog, own);
    }
    return true;
}

static bool read_metadata(struct stack_scope *s)
{
    struct template *t = &s->template;
    struct bytes written = json_value_at(t->text, "Metadata.Weir");
    bool good = intrinsic_value(t, written, &s->metadata);
    struct bytes value = json_value_find(buffer_view(&s->metadata), "Import");
    AUTO_FREE char *word = json_value_word(value);

    return good &&
           (!json_value_given(value) ||
            (word != NULL &&
             plain_text_boolean(bytes_text(word), &s->run->change->imports)) ||
            template_fail(t, written, "Import: expected true or false"));
}

static bool evaluate(struct stack_scope *s)
{
    struct template *t = &s->template;
    const struct template_list *list = &t->sections[TEMPLATE_RESOURCES];
    bool good = template_open(t) && entry_expand(t) &&
                spelling_check_template(t) && parameter_check_all(t);

    stack_wish_match(s);
    good = good && read_metadata(s);
    /* A Weir::Function can affect the ARN of the function that it replaces. */
    for (size_t i = 0; good && i < list->count; i++) {
        good = stack_wish_kind(&list->items[i]) != RESOURCE_FUNCTION ||
               template_visit(t, &list->items[i], t->text);
    }
    for (size_t i = 0; good && i < list->count; i++) {
        good = template_visit(t, &list->items[i], t->text);
    }
    return good && entry_outputs(t, &s->outputs, &s->stack->exports);
}

static bool visit(void *scope, struct template_entry *e);

static struct stack_scope *scope_new(struct stack_run *run,
                                     struct stack *stack,
                                     const char *path,
                                     struct bytes document)
{
    enum { TEXT, SOURCE, LINE, ASSETS, NESTED, COUNT };
    static const char *const names[] = {
        "template", "file", "firstLine", "assets", "nested", NULL};
    struct stack_scope *s = alloc_zero(sizeof(*s));
    struct stack_scope **end = &stack->root;
    struct bytes v[COUNT];

    (void)json_value_pick(document, names, v);
    s->run = run;
    s->stack = stack;
    s->file = json_value_string(v[SOURCE]);
    s->file = s->file != NULL ? s->file : alloc_text("");
    s->prefix = template_join(path, "/", "");
    s->metadata.cap = TEMPLATE_BYTES_MAX;
    s->template = (struct template){
        .host = {.context = s,
                 .given = run->parameters,
                 .stack = stack->name,
                 .prefix = s->prefix,
                 .names_file = stack->root != NULL || run->stack_count > 1,
                 .notes = &run->notes,
                 .visit = visit,
                 .attribute = stack_wish_attribute,
                 .import = stack_export_import,
                 .output = stack_export_output,
                 .exported = stack_export_exists,
                 .is_unused = stack_ignored_property},
        .text = run->deletes ? bytes_text("{\"Resources\":{}}") : v[TEXT],
        .file = s->file,
        .first_line = 1,
        .work_bytes = run->work_bytes};
    (void)text_decimal(v[LINE], &s->template.first_line);
    assets_index(&s->assets, v[ASSETS]);
    assets_index(&s->nested, v[NESTED]);
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = s;
    run->scope_count++;
    return s;
}

static bool nest(struct stack_scope *s,
                 struct template_entry *e,
                 struct bytes document)
{
    struct template *t = &s->template;
    bool imports = s->run->change->imports;
    struct stack_scope *inner;
    bool retained;
    bool good;

    if (s->level == TEMPLATE_NESTING_MAX ||
        s->run->scope_count >= TEMPLATE_COUNT_MAX) {
        return template_fail(t, e->body, TEMPLATE_TOO_NESTED);
    }
    e->nested = inner = scope_new(s->run, s->stack, e->path, document);
    if (!entry_parameters(t, e, &inner->parameters) ||
        !retains(s, e, "DeletionPolicy", &retained)) {
        return false;
    }
    inner->level = s->level + 1;
    inner->retained_level =
        retained ? (uint8_t)inner->level : s->retained_level;
    inner->stack_name = template_join(t->host.stack, "-", e->id);
    inner->template.host.stack = inner->stack_name;
    inner->template.host.passed = &inner->parameters;
    inner->template.work_bytes = t->work_bytes + s->run->parameters.len;
    inner->template.depth = t->depth;
    good = evaluate(inner);
    t->work_bytes = inner->template.work_bytes;
    t->why = inner->template.why;
    s->run->change->imports = imports;
    return good;
}

static bool visit_nested(struct stack_scope *s, struct template_entry *e)
{
    struct bytes document = assets_find(&s->nested, e->id);
    AUTO_FREE char *error =
        json_value_string(json_value_find(document, "error"));
    struct template *t = &s->template;

    if (document.len > 0 && error == NULL) {
        return nest(s, e, document);
    }
    if (json_value_at(e->body, "Properties.Location.ApplicationId").len > 0) {
        return stack_ignored_skip(s, e, STACK_APPLICATION_TYPE, true);
    }
    return template_fail(
        t,
        e->body,
        "%.250s; use --ignore %.200s to skip this nested stack",
        error != NULL ? error
                      : "its template is neither a file next to this one nor "
                        "an asset of the cloud assembly",
        stack_state_id(s, e));
}

static bool visit(void *scope, struct template_entry *e)
{
    struct stack_scope *s = scope;
    struct bytes type = json_value_find(e->body, "Type");
    bool wanted = !stack_ignored_by_flag(s, e);
    bool nests = wanted && (json_value_is(type, STACK_NESTED_TYPE) ||
                            json_value_is(type, STACK_APPLICATION_TYPE));
    bool applies;
    bool good = entry_prepare(&s->template, e, &applies);

    /* The condition of an ignored resource need not be known. */
    if (!good && s->template.unknown && !nests &&
        (!wanted || stack_wish_kind(e) == RESOURCE_KINDS)) {
        good = applies = true;
    }
    if (good && applies) {
        good =
            nests ? visit_nested(s, e)
                  : stack_wish_read(s, e) && (e->made == NULL || provide(s, e));
    }
    e->state = applies ? TEMPLATE_TRUE : TEMPLATE_FALSE;
    return good;
}

static void review(struct stack_scope *s)
{
    struct template *t = &s->template;
    const struct template_list *list = &t->sections[TEMPLATE_RESOURCES];

    t->work_bytes = s->stack->root->template.work_bytes;
    for (size_t i = 0; i < list->count; i++) {
        t->current = &list->items[i];
        if (t->current->made != NULL) {
            stack_wish_remark(s, t->current);
        } else if (t->current->nested == NULL) {
            stack_ignored_accept_flags(s, t->current);
        }
    }
    t->current = NULL;
    s->stack->root->template.work_bytes = t->work_bytes;
    for (JSON_WALK(m, s->run->parameters); json_walk_next(&m);) {
        if (parameter_is_open(t, m.name)) {
            (void)overrides_named(
                &s->run->overrides, OVERRIDES_PARAMETER, m.name);
        }
    }
}

bool stack_scope_apply(struct stack_run *run, struct stack *stack)
{
    struct stack_scope *s = scope_new(run, stack, stack->name, stack->document);
    size_t changes_len = run->changes.len;
    struct bytes before = {0};
    struct member_entry m;
    bool good;

    if (stack->stored != NULL) {
        before = stack->stored->made;
        s->template.host.id_is_name =
            !json_value_true(json_value_find(stack->stored->spec, "idIsArn"));
    }
    run->change->imports = false;
    good = evaluate(s);
    while (good && member_next(&before, &m)) {
        good = let_go(s, &m);
    }
    for (; good && s != NULL; s = s->next) {
        review(s);
    }
    stack->changed = run->changes.len > changes_len;
    return good;
}

void stack_scope_free_all(struct stack *stack)
{
    while (stack->root != NULL) {
        struct stack_scope *s = stack->root;

        stack->root = s->next;
        template_done(&s->template);
        free(s->file);
        free(s->prefix);
        free(s->stack_name);
        map_delete_all(&s->assets);
        map_delete_all(&s->nested);
        buffer_done(&s->metadata);
        template_values_done(&s->parameters);
        template_values_done(&s->outputs);
        free(s);
    }
}

bool stack_scope_blame(struct change *c, const struct stack *stack)
{
    const struct member_entry *m =
        member_find(&stack->members_index, c->culprit);
    struct stack_scope *s = stack->root;
    const struct template_entry *e =
        m != NULL ? locate(&s, m->logical_id) : NULL;

    if (e != NULL) {
        s->template.current = e;
        (void)stack_wish_refuse(s, e, c->why.text);
        (void)change_refuse(c, c->error, "%s", s->template.why.text);
    }
    return e != NULL;
}
