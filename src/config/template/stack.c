/* SPDX-License-Identifier: Apache-2.0 */
/* A stack is a resource: stack_export.h has its spec, and what is made of
 * that is the list of its members. */
#include "src/config/template/stack.h"

#include "base/alloc.h"
#include "base/input/meant.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/catalog/member.h"
#include "src/config/migration/project.h"
#include "src/config/template/stack_export.h"
#include "src/config/template/stack_scope.h"
#include "src/config/template/stack_state.h"

static void print_list(const char *name,
                       const struct buffer *items,
                       struct buffer *out)
{
    json_edit_value(out, name, bytes_text("["));
    buffer_append(out, buffer_view(items));
    buffer_u8(out, ']');
}

/* An output whose name an earlier stack has used becomes STACK.NAME. */
static void print_outputs(const struct stack_run *run, struct buffer *out)
{
    CLEANUP(map_delete_all) struct map seen = {0};

    for (size_t i = 0; i < run->stack_count; i++) {
        const struct stack *s = &run->stacks[i];

        if (s->is_dependency) {
            continue;
        }
        for (JSON_WALK(m, buffer_view(&s->root->outputs.values));
             json_walk_next(&m);) {
            AUTO_FREE char *qualified = template_join(s->name, ".", m.name);

            json_edit_value(out,
                            assets_find(&seen, m.name).len > 0 ? qualified
                                                               : m.name,
                            m.value);
        }
        assets_index(&seen, buffer_view(&s->root->outputs.values));
    }
}

static void print_answer(const struct stack_run *run,
                         bool keep,
                         struct buffer *out)
{
    buffer_u8(out, '{');
    json_edit_text(out,
                   "stack",
                   run->stacks[run->deletes ? 0 : run->stack_count - 1].name);
    json_edit_flag(out, "applied", keep);
    print_list("changes", &run->changes, out);
    print_list("drift", &run->drift, out);
    json_edit_open(out, "notes", '[');
    buffer_append(out, buffer_view(&run->notes.actions));
    if (run->notes.others.len > 0) {
        json_edit_next(out);
    }
    buffer_append(out, buffer_view(&run->notes.others));
    buffer_u8(out, ']');
    json_edit_open(out, "outputs", '{');
    if (keep || run->changes.len == 0) {
        print_outputs(run, out);
    }
    buffer_u8(out, '}');
    json_edit_open(out, "stacks", '[');
    for (size_t i = 0; i < run->stack_count; i++) {
        if (!run->stacks[i].skipped) {
            json_edit_item_string(out, bytes_text(run->stacks[i].name));
        }
    }
    buffer_text(out, "]}");
}

/* A stack whose name was guessed may be another project's. For one that an
 * earlier release named after the file, its APIs decide, because pipelines
 * apply it from a new directory on each run. */
static bool check_origin(struct stack *s)
{
    struct bytes stored = json_value_find(s->stored->spec, "origin");
    struct bytes exports = json_value_find(s->stored->spec, "exports");

    if (!s->is_guessed || bytes_equal(stored, s->origin)) {
        return true;
    }
    if (s->is_named_by_file && !s->loses_api) {
        if (stored.len > 0 && s->changed) {
            template_warn(&s->root->template,
                          s->root->template.text,
                          "the stack %s was last applied from another "
                          "directory: give each project its own --stack",
                          s->name);
        }
        return true;
    }
    s->origin = stored;
    return (!s->changed &&
            (exports.len <= 2 ||
             bytes_equal(exports, buffer_view(&s->exports.values)))) ||
           template_fail(
               &s->root->template,
               s->root->template.text,
               "the stack %s may belong to another project, as it was not "
               "applied from this directory; use --stack %s to change it, or "
               "--stack with another name for a separate stack",
               s->name,
               s->name);
}

/* The flags of this run are meant for the stack that was selected, and may not
 * be those with which its dependency was created. */
static bool check_dependency(struct stack *s)
{
    return !s->is_dependency || !s->changed || s->stored->made.len == 0 ||
           template_fail(&s->root->template,
                         s->root->template.text,
                         "the resources of the stack %s would change, but it "
                         "was not selected; apply it first with --stack %s",
                         s->name,
                         s->name);
}

static bool apply_stack(struct stack_run *run, struct stack *s)
{
    struct change *c = run->change;
    bool told;

    s->stored = catalog_find(&c->catalog, RESOURCE_STACK, "", s->name);
    if (run->deletes && s->is_dependency &&
        (s->stored == NULL || s->stored->made.len > 0 ||
         stack_export_is_used(&c->catalog, s->stored))) {
        s->skipped = true;
    }
    if (s->skipped) {
        return true;
    }
    if (s->stored != NULL) {
        s->is_legacy = json_value_find(s->stored->spec, "idIsArn").len == 0;
        s->key_ids.allowed =
            s->is_legacy ||
            json_value_true(json_value_find(s->stored->spec, "keyIds"));
        s->logical_ids.allowed =
            s->is_legacy ||
            json_value_true(json_value_find(s->stored->spec, "logicalIds"));
        member_index(s->stored->made, &s->before_index);
    }
    if (stack_scope_apply(run, s) &&
        (s->stored == NULL || (check_origin(s) && check_dependency(s))) &&
        stack_export_record(s->root)) {
        run->work_bytes = s->root->template.work_bytes;
        return true;
    }
    told = c->error == CHANGE_OK || c->error == CHANGE_BAD_CODE;
    return change_refuse(
        c, told ? CHANGE_BAD : c->error, "%s", s->root->template.why.text);
}

static bool check_flags(struct stack_run *run)
{
    struct stack_scope *last = run->stacks[run->stack_count - 1].root;
    CLEANUP(texts_done) struct texts warnings = {0};
    struct why why;

    if (overrides_check(&run->overrides, &warnings, &why) != 0) {
        return change_refuse(run->change,
                             CHANGE_BAD,
                             "%.150s%s%s",
                             last->file,
                             last->file[0] != '\0' ? ": " : "",
                             why.text);
    }
    for (size_t i = 0; i < warnings.count; i++) {
        template_warn(
            &last->template, last->template.text, "%s", warnings.items[i]);
    }
    return true;
}

static bool apply_all(struct stack_run *run)
{
    struct change *c = run->change;

    for (size_t i = 0; i < run->stack_count; i++) {
        if (!apply_stack(run, &run->stacks[i])) {
            return false;
        }
    }
    if (!run->deletes && !check_flags(run)) {
        return false;
    }
    if (run->notes.actions.overflowed || run->notes.others.overflowed ||
        run->changes.overflowed || run->drift.overflowed) {
        return change_refuse(
            c, CHANGE_BAD, "the list of changes and notes is too large");
    }
    if (change_finish(c)) {
        return true;
    }
    for (size_t i = 0; c->culprit != NULL && i < run->stack_count; i++) {
        if (stack_scope_blame(c, &run->stacks[i])) {
            return false;
        }
    }
    return change_name_culprit(c);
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
    NESTED,
    EARLIER,
    PROJECT,
    ORIGIN,
    ENDPOINTS,
    SOURCES,
    IMPORTS,
    COUNT
};

static const char *const names[] = {
    "stack",     "template",    "file",        "firstLine", "parameters",
    "resources", "ignore",      "assets",      "functions", "plan",
    "delete",    "revertDrift", "nested",      "earlier",   "project",
    "origin",    "endpoints",   "dataSources", "imports",   NULL};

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

/* Takes `name`. */
static bool add_stack(struct stack_run *run, char *name, struct stack s)
{
    struct change *c = run->change;

    run->stacks =
        alloc_array_resize(run->stacks, run->stack_count + 1, sizeof(s));
    s.name = name;
    s.members.cap = STACK_LIST_BYTES_MAX;
    run->stacks[run->stack_count++] = s;
    if (!stack_name_valid(name)) {
        return change_refuse(c,
                             CHANGE_BAD,
                             "expected an object with a stack name of 1 to 128 "
                             "ASCII characters, without spaces");
    }
    for (size_t i = 0; i + 1 < run->stack_count; i++) {
        if (strcmp(run->stacks[i].name, name) == 0) {
            return change_refuse(
                c, CHANGE_BAD, "the stack %s is given more than once", name);
        }
    }
    return run->stack_count <= TEMPLATE_COUNT_MAX ||
           change_refuse(c,
                         CHANGE_BAD,
                         "a request can have at most %d stacks",
                         TEMPLATE_COUNT_MAX);
}

/* A dependency that was applied by itself keeps the flags that it was given
 * then, and so do the stacks that only it needs. */
static void skip_dependencies(struct stack_run *run)
{
    for (size_t i = run->stack_count; i-- > 0;) {
        struct stack *s = &run->stacks[i];
        const struct resource *stored =
            catalog_find(&run->change->catalog, RESOURCE_STACK, "", s->name);
        struct bytes item;
        struct json j;

        s->skipped = s->is_dependency;
        if (!s->is_dependency ||
            (stored != NULL &&
             !json_value_true(json_value_find(stored->spec, "dependency")))) {
            continue;
        }
        json_value_items(&j, json_value_find(s->document, "neededBy"));
        for (size_t n = 0;
             s->skipped && n < TEMPLATE_COUNT_MAX && json_value_item(&j, &item);
             n++) {
            AUTO_FREE char *name = json_value_string(item);

            for (size_t k = i + 1;
                 name != NULL && s->skipped && k < run->stack_count;
                 k++) {
                s->skipped = run->stacks[k].skipped ||
                             strcmp(run->stacks[k].name, name) != 0;
            }
        }
    }
}

static bool read_stacks(struct stack_run *run,
                        struct bytes request,
                        const struct bytes *v)
{
    AUTO_FREE char *given = json_value_string(v[STACK]);
    AUTO_FREE char *project = json_value_string(v[PROJECT]);
    struct stack last = {.document = request, .origin = v[ORIGIN]};
    const char *name = given != NULL ? given : "";
    struct bytes item;
    struct json j;

    for (json_value_items(&j, v[EARLIER]); json_value_item(&j, &item);) {
        struct stack s = {.document = item,
                          .is_dependency = json_value_given(
                              json_value_find(item, "neededBy"))};

        if (!add_stack(
                run, json_value_string(json_value_find(item, "stack")), s)) {
            return false;
        }
    }
    if (stack_name_valid(given) && stack_name_valid(project)) {
        name = project_stack(
            &run->change->catalog, given, project, v[ORIGIN], v[TEXT]);
        last.is_guessed = true;
        last.is_named_by_file = name == given;
    } else if (project != NULL) {
        name = "";
    }
    if (!add_stack(run, alloc_text(name), last)) {
        return false;
    }
    skip_dependencies(run);
    for (size_t i = 0; run->deletes && i < run->stack_count / 2; i++) {
        last = run->stacks[run->stack_count - 1 - i];
        run->stacks[run->stack_count - 1 - i] = run->stacks[i];
        run->stacks[i] = last;
    }
    return true;
}

static void run_done(struct stack_run *run)
{
    for (size_t i = 0; i < run->stack_count; i++) {
        struct stack *s = &run->stacks[i];

        stack_scope_free_all(s);
        free(s->name);
        texts_done(&s->imports);
        template_values_done(&s->exports);
        buffer_done(&s->members);
        catalog_list_free(&s->before_index);
        catalog_list_free(&s->members_index);
    }
    free(run->stacks);
    overrides_done(&run->overrides);
    buffer_done(&run->notes.actions);
    buffer_done(&run->notes.others);
    buffer_done(&run->changes);
    buffer_done(&run->drift);
}

bool stack_run(struct change *c,
               struct bytes request,
               bool *ret_keep,
               struct buffer *out)
{
    CLEANUP(run_done)
    struct stack_run run = {
        .change = c,
        .notes.actions.cap = STACK_LIST_BYTES_MAX / 4,
        .notes.others.cap = STACK_LIST_BYTES_MAX,
        .changes.cap = STACK_LIST_BYTES_MAX,
        .drift.cap = STACK_LIST_BYTES_MAX,
    };
    struct bytes v[COUNT];
    struct why why;

    (void)json_value_pick(
        json_valid(request) ? request : bytes_of(NULL, 0), names, v);
    run.parameters = v[GIVEN];
    run.reverts = json_value_true(v[REVERT]);
    run.deletes = json_value_true(v[DELETE]);
    *ret_keep = !json_value_true(v[PLAN]);
    if (!read_stacks(&run, request, v) || !check_request(c, request, v)) {
        return false;
    }
    if (overrides_read(&run.overrides, request, &why) != 0) {
        return change_refuse(c, CHANGE_BAD, "%s", why.text);
    }
    if (!apply_all(&run)) {
        return false;
    }
    print_answer(&run, *ret_keep, out);
    return true;
}
