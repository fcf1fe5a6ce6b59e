/* SPDX-License-Identifier: Apache-2.0 */
/* A stack is a resource: stack_export.h has its spec, and what is made of
 * that is the list of its members. */
#include "src/config/template/stack.h"

#include "base/hash.h"
#include "base/input/meant.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/member.h"
#include "src/config/template/entry.h"
#include "src/config/template/intrinsic.h"
#include "src/config/template/parameter.h"
#include "src/config/template/spelling.h"
#include "src/config/template/stack_export.h"
#include "src/config/template/stack_state.h"
#include "src/config/template/stack_wish.h"

#define LIST_BYTES_MAX ((size_t)8 << 20)

/* With which members differ, where there are two. */
static void tell(const char *action,
                 const struct member_entry *m,
                 const struct resource *before,
                 struct buffer *out)
{
    json_edit_next(out);
    buffer_u8(out, '{');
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

/* NULL: it is not there, or no longer the stack's. */
static const struct resource *owned(const struct stack *s,
                                    const struct resource *which)
{
    const struct resource *r = catalog_same(&s->change->catalog, which);

    return r != NULL && strcmp(r->stack, s->name) == 0 ? r : NULL;
}

static bool retains(struct stack *s,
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

/* Report the change's error at the property that it names. */
static bool fail_at(struct stack *s, const struct template_entry *e)
{
    const char *sentence = s->change->why.text;

    return template_fail(
        &s->template,
        template_follow(json_value_find(e->body, "Properties"), sentence),
        "%s",
        sentence);
}

/* The template wants one that is there, and not its own. */
static bool take_over(struct stack *s,
                      const struct template_entry *e,
                      const struct member_entry *m,
                      const struct resource *there)
{
    bool imports = s->change->imports;

    if (imports && there->stack[0] == '\0') {
        tell("import", m, there, &s->changes);
        stack_state_add(s, m);
        return change_put(s->change, e->made) != NULL || fail_at(s, e);
    }
    if (imports && member_stands(m, there)) {
        return true; /* it stays the other's */
    }
    s->change->error = CHANGE_CONFLICT;
    return template_fail(&s->template,
                         e->body,
                         "the %s %.100s already exists%s%s",
                         resource_types[there->kind].word,
                         there->name,
                         there->stack[0] != '\0' ? ", in the stack " : "",
                         there->stack);
}

static bool provide(struct stack *s, struct template_entry *e)
{
    struct member_entry m = {.logical_id = e->id};
    const struct member_entry *before = e->previous;
    const struct member_entry *twin;
    const struct resource *there;
    const struct resource *own;
    bool same;

    if (!stack_wish_read(s, e)) {
        return false;
    }
    if (e->made == NULL) {
        return true;
    }
    m.resource = *e->made;
    m.sum = hash_name(m.resource.spec);
    if (!retains(s, e, "DeletionPolicy", &m.retained)) {
        return false;
    }
    twin = member_find(&s->members_index, &m.resource);
    if (twin != NULL) {
        return template_fail(&s->template,
                             e->body,
                             "%.100s has the same name",
                             twin->logical_id);
    }
    there = catalog_same(&s->change->catalog, &m.resource);
    if (there == NULL && s->change->imports) {
        there = catalog_same(&s->change->added, &m.resource);
    }
    own = owned(s, &m.resource);
    same =
        before != NULL && resource_compare(&before->resource, &m.resource) == 0;
    if (same && member_stands(before, &m.resource) &&
        (!s->reverts || member_stands(&m, own))) {
        if (!member_stands(&m, own)) {
            tell(own != NULL ? "modified" : "deleted", &m, own, &s->drift);
        }
        stack_state_add(s, &m);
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
         &s->changes);
    stack_state_add(s, &m);
    return change_put(s->change, e->made) != NULL || fail_at(s, e);
}

static bool let_go(struct stack *s, struct member_entry *m)
{
    const struct template_entry *e =
        template_find(&s->template, TEMPLATE_RESOURCES, m->logical_id);
    const struct resource *own = owned(s, &m->resource);
    bool replaced = e != NULL && e->made != NULL;

    if (member_find(&s->members_index, &m->resource) != NULL) {
        if (!replaced) { /* it goes on under another logical id */
            tell("delete", m, NULL, &s->changes);
        }
        return true;
    }
    if (replaced && !retains(s, e, "UpdateReplacePolicy", &m->retained)) {
        return false;
    }
    if (m->retained || !replaced) {
        tell(m->retained ? "retain" : "delete", m, NULL, &s->changes);
    }
    if (own != NULL && m->retained) {
        struct resource free_one = *own;

        free_one.stack = "";
        (void)catalog_put(&s->change->catalog, &free_one);
    } else if (own != NULL) {
        catalog_remove(&s->change->catalog, own);
    }
    return true;
}

/* All members are written with any change, so that of two that were made apart
 * the later holds as a whole. */
static void record(struct stack *s,
                   const struct resource *before,
                   struct bytes exports)
{
    struct catalog *catalog = &s->change->catalog;
    struct resource stack = {.kind = RESOURCE_STACK,
                             .api = "",
                             .name = s->name,
                             .made = buffer_view(&s->members)};
    CLEANUP(buffer_wipe) struct buffer spec = {.cap = LIST_BYTES_MAX};
    struct member_entry m;

    buffer_u8(&spec, '{');
    json_edit_value(&spec, "exports", exports);
    json_edit_name(&spec, bytes_text("imports"));
    json_edit_texts(&spec, &s->imports);
    buffer_u8(&spec, '}');
    stack.spec = buffer_view(&spec);
    if (stack.made.len == 0 && exports.len <= 2) {
        catalog_remove(catalog, before != NULL ? before : &stack);
        return;
    }
    if (before != NULL && s->changes.len == 0 &&
        bytes_equal(before->spec, stack.spec) &&
        bytes_equal(before->made, stack.made)) {
        return;
    }
    (void)change_put(s->change, &stack);
    for (struct bytes rest = stack.made; member_next(&rest, &m);) {
        const struct resource *own = owned(s, &m.resource);

        if (own != NULL && !own->changed) {
            (void)catalog_put(catalog, own);
        }
    }
}

static bool visit(void *stack, struct template_entry *e)
{
    struct stack *s = stack;
    bool applies;
    bool good =
        entry_prepare(&s->template, e, &applies) && (!applies || provide(s, e));

    e->state = applies ? TEMPLATE_TRUE : TEMPLATE_FALSE;
    return good;
}

static bool read_metadata(struct stack *s)
{
    struct template *t = &s->template;
    struct bytes written = json_value_at(t->text, "Metadata.Weir");
    bool good = intrinsic_value(t, written, &s->metadata);
    struct bytes value = json_value_find(buffer_view(&s->metadata), "Import");
    AUTO_FREE char *word = json_value_word(value);

    s->change->imports = false;
    return good &&
           (!json_value_given(value) ||
            (word != NULL &&
             plain_text_boolean(bytes_text(word), &s->change->imports)) ||
            template_fail(t, written, "Import: expected true or false"));
}

static bool work_through(struct stack *s,
                         struct buffer *outputs,
                         struct buffer *exports)
{
    struct template *t = &s->template;
    const struct template_list *resources = &t->sections[TEMPLATE_RESOURCES];
    bool good = template_open(t) && spelling_check_template(t) &&
                parameter_check_all(t) && read_metadata(s);
    struct member_entry m;

    stack_wish_match(s);
    for (size_t i = 0; good && i < resources->count; i++) {
        good = template_visit(t, &resources->items[i], t->text);
    }
    for (struct bytes rest = s->before; good && member_next(&rest, &m);) {
        good = let_go(s, &m);
    }
    for (size_t i = 0; good && i < resources->count; i++) {
        t->current = &resources->items[i];
        if (t->current->made != NULL) {
            stack_wish_remark(s, t->current);
        }
    }
    t->current = NULL;
    return good && entry_outputs(t, outputs, exports) &&
           (!(t->notes.overflowed || s->changes.overflowed ||
              s->drift.overflowed) ||
            template_fail(
                t, t->text, "the list of changes and notes is too large"));
}

/* Where the culprit is the template's, say where. */
static bool blame(struct stack *s)
{
    struct change *c = s->change;
    struct template *t = &s->template;
    const struct member_entry *m =
        c->culprit != NULL ? member_find(&s->members_index, c->culprit) : NULL;

    if (m == NULL) {
        return change_name_culprit(c);
    }
    t->current = template_find(t, TEMPLATE_RESOURCES, m->logical_id);
    (void)fail_at(s, t->current);
    return change_refuse(c, c->error, "%s", t->why.text);
}

static void print_list(const char *name,
                       const struct buffer *items,
                       struct buffer *out)
{
    json_edit_value(out, name, bytes_text("["));
    buffer_append(out, buffer_view(items));
    buffer_u8(out, ']');
}

static bool apply(struct stack *s, bool keep, struct buffer *out)
{
    struct change *c = s->change;
    const struct resource *before =
        catalog_find(&c->catalog, RESOURCE_STACK, "", s->name);
    TEMPLATE_SCRATCH(outputs);
    TEMPLATE_SCRATCH(exports);

    s->before = before != NULL ? before->made : bytes_of(NULL, 0);
    if (!work_through(s, &outputs, &exports) ||
        !stack_export_check(s, before, buffer_view(&exports))) {
        bool told = c->error == CHANGE_OK || c->error == CHANGE_BAD_CODE;

        return change_refuse(
            c, told ? CHANGE_BAD : c->error, "%s", s->template.why.text);
    }
    if (before == NULL && s->members.len == 0) {
        template_note(
            &s->template,
            s->template.text,
            "stack %s does not exist and has no resources, so none is made",
            s->name);
    }
    record(s, before, buffer_view(&exports));
    if (!change_finish(c)) {
        return blame(s);
    }
    buffer_u8(out, '{');
    json_edit_text(out, "stack", s->name);
    json_edit_value(out, "applied", bytes_text(keep ? "true" : "false"));
    print_list("changes", &s->changes, out);
    print_list("drift", &s->drift, out);
    print_list("notes", &s->template.notes, out);
    json_edit_value(out,
                    "outputs",
                    keep || s->changes.len == 0 ? buffer_view(&outputs)
                                                : bytes_text("{}"));
    buffer_u8(out, '}');
    return true;
}

bool stack_name_valid(const char *name)
{
    size_t len = name != NULL ? strlen(name) : 0;

    for (size_t i = 0; i < len; i++) {
        if (name[i] <= ' ' || name[i] > '~') {
            return false;
        }
    }
    return len > 0 && len <= 128;
}

/* The members of a request. */
enum {
    STACK,
    TEXT,
    SOURCE,
    LINE,
    GIVEN,
    VALUES,
    IGNORED,
    ASSETS,
    FUNCTIONS,
    PLAN,
    DELETE,
    REVERT,
    COUNT
};

static const char *const names[] = {"stack",
                                    "template",
                                    "file",
                                    "firstLine",
                                    "parameters",
                                    "resources",
                                    "ignore",
                                    "assets",
                                    "functions",
                                    "plan",
                                    "delete",
                                    "revertDrift",
                                    NULL};

/* A misspelled "plan" must not apply the template. */
static bool check_request(struct change *c,
                          struct bytes request,
                          const struct bytes *v)
{
    struct json_token name;
    struct bytes value;
    struct json j;
    bool any = json_value_open(&j, request, JSON_OBJECT_BEGIN);

    while (any && json_value_member(&j, &name, &value)) {
        const char *meant = meant_near_miss(name.raw, names);

        if (meant != NULL && !name.escaped) {
            return change_refuse(
                c, CHANGE_BAD, "unknown member; did you mean '%s'?", meant);
        }
    }
    for (size_t i = PLAN; i <= REVERT; i++) {
        if (json_value_given(v[i]) && json_value_type(v[i]) != JSON_TRUE &&
            json_value_type(v[i]) != JSON_FALSE) {
            return change_refuse(
                c, CHANGE_BAD, "%s: expected true or false", names[i]);
        }
    }
    return true;
}

bool stack_run(struct change *c,
               struct bytes request,
               bool *ret_keep,
               struct buffer *out)
{
    struct bytes v[COUNT];
    bool whole = json_value_pick(
        json_valid(request) ? request : bytes_of(NULL, 0), names, v);
    AUTO_FREE char *name = json_value_string(v[STACK]);
    AUTO_FREE char *file = json_value_string(v[SOURCE]);
    bool deletes = bytes_equal_text(v[DELETE], "true");
    struct stack s = {
        .change = c,
        .template = {.host = {&s,
                              deletes ? bytes_of(NULL, 0) : v[GIVEN],
                              name,
                              visit,
                              stack_wish_attribute,
                              stack_export_find},
                     .text =
                         deletes ? bytes_text("{\"Resources\":{}}") : v[TEXT],
                     .file = file != NULL ? file : "",
                     .first_line = 1},
        .name = name,
        .reverts = bytes_equal_text(v[REVERT], "true"),
        .values = v[VALUES],
        .ignored = v[IGNORED],
        .functions = v[FUNCTIONS],
        .metadata.cap = TEMPLATE_BYTES_MAX,
        .members.cap = LIST_BYTES_MAX,
        .changes.cap = LIST_BYTES_MAX,
        .drift.cap = LIST_BYTES_MAX,
    };
    bool good;

    if (!whole || !stack_name_valid(name)) {
        return change_refuse(c,
                             CHANGE_BAD,
                             "expected an object with a stack name of 1 to 128 "
                             "ASCII characters, without spaces");
    }
    assets_index(&s.assets, v[ASSETS]);
    (void)text_decimal(v[LINE], &s.template.first_line);
    *ret_keep = !bytes_equal_text(v[PLAN], "true");
    good = check_request(c, request, v) && apply(&s, *ret_keep, out);
    stack_state_done(&s);
    return good;
}
