/* SPDX-License-Identifier: Apache-2.0 */
/* manifest.json lists the stacks, and each Stage is an assembly of its own. */
#include "src/cli/apply/assembly.h"

#include "base/alloc.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/cli/apply/source.h"
#include "src/config/template/template.h"
#include "src/io/os/file.h"

#define ARTIFACTS_MAX 4096 /* stacks and stages */

/* How much of an Event API a stack declares. */
enum assembly_content {
    CONTENT_NONE,
    CONTENT_MAYBE,
    CONTENT_PART,
    CONTENT_API
};

struct assembly_stack {
    char *id; /* of its artifact */
    char *name;
    char *title; /* Stage/Stack, or NULL */
    char *file;
    char *dependencies;    /* a JSON list of artifact IDs */
    struct buffer members; /* from source_read(), after a '{' */
    bool selected;
    bool visited;
};

struct assembly {
    struct assembly_stack *stacks;
    size_t count;
    size_t stage_count;
    struct assembly_stack *last; /* in the order so far; not yet printed */
    struct why *why;
};

static void assembly_done(struct assembly *a)
{
    for (struct assembly_stack *s = a->stacks; s < a->stacks + a->count; s++) {
        free(s->id);
        free(s->name);
        free(s->title);
        free(s->file);
        free(s->dependencies);
        buffer_wipe(&s->members);
    }
    free(a->stacks);
}

static int read_manifest(struct assembly *a, const char *dir, unsigned level);

static int add_artifact(struct assembly *a,
                        const char *dir,
                        const struct json_walk *m,
                        unsigned level)
{
    struct bytes type = json_value_find(m->value, "type");
    bool is_stage = json_value_is(type, "cdk:cloud-assembly");
    const char *member =
        is_stage ? "properties.directoryName" : "properties.templateFile";
    AUTO_FREE char *file = json_value_string(json_value_at(m->value, member));
    AUTO_FREE char *name =
        json_value_string(json_value_at(m->value, "properties.stackName"));
    char path[FILE_PATH_BYTES_MAX];

    if (!is_stage && !json_value_is(type, "aws:cloudformation:stack")) {
        return 0;
    }
    if (file == NULL) {
        return why_set(a->why,
                       RC_MALFORMED,
                       "%s/manifest.json: %s lacks %s",
                       dir,
                       m->name,
                       member);
    }
    if (a->count + a->stage_count == ARTIFACTS_MAX ||
        level > TEMPLATE_NESTING_MAX) {
        return why_set(a->why,
                       RC_TOO_LARGE,
                       "'%s' has too many stacks or nested stages",
                       dir);
    }
    if (file_join(dir, file, path, a->why) != 0) {
        return RC_TOO_LARGE;
    }
    if (is_stage) {
        a->stage_count++;
        return read_manifest(a, path, level + 1);
    }
    a->stacks[a->count++] = (struct assembly_stack){
        .id = alloc_text(m->name),
        .name = alloc_text(name != NULL ? name : m->name),
        .title = json_value_string(json_value_find(m->value, "displayName")),
        .file = alloc_text(path),
        .dependencies = texts_string(json_value_find(m->value, "dependencies")),
        .members.cap = SOURCE_MANIFEST_BYTES_MAX};
    return 0;
}

static int read_manifest(struct assembly *a, const char *dir, unsigned level)
{
    CLEANUP(buffer_done)
    struct buffer text = {.cap = SOURCE_MANIFEST_BYTES_MAX};
    char path[FILE_PATH_BYTES_MAX];
    int rc = 0;

    if (file_join(dir, "manifest.json", path, a->why) != 0 ||
        source_read_json(path, &text, a->why) != 0) {
        return why_wrap(
            a->why,
            RC_MALFORMED,
            "'%s' is not a cloud assembly; run 'cdk synth' to create one, or "
            "name a template file, such as template.yaml",
            dir);
    }
    for (JSON_WALK(m, json_value_find(buffer_view(&text), "artifacts"));
         rc == 0 && json_walk_next(&m);) {
        rc = add_artifact(a, dir, &m, level);
    }
    return rc;
}

static int load(struct assembly_stack *s, struct why *why)
{
    int rc = 0;

    if (s->members.len == 0) {
        buffer_u8(&s->members, '{');
        json_edit_text(&s->members, "stack", s->name);
        rc = source_read(s->file, &s->members, why);
    }
    return rc == 0 && s->members.overflowed
               ? why_set(
                     why, RC_TOO_LARGE, "the stack %s is too large", s->name)
               : rc;
}

/* The CDK writes no escapes in names, so a search needs no parser. */
static bool mentions(const struct assembly_stack *s, const char *text)
{
    return bytes_contain_text(buffer_view(&s->members), text);
}

static enum assembly_content content_of(const struct assembly_stack *s)
{
    if (mentions(s, "\"AWS::AppSync::Api\"")) {
        return CONTENT_API;
    }
    if (mentions(s, "\"AWS::AppSync::ChannelNamespace\"") ||
        mentions(s, "\"Weir::")) {
        return CONTENT_PART;
    }
    return mentions(s, "\"AWS::AppSync::") ? CONTENT_MAYBE : CONTENT_NONE;
}

static bool depends_on(const struct assembly_stack *s,
                       const struct assembly_stack *other)
{
    return json_value_has(bytes_text(s->dependencies), other->id);
}

static int ask_for_stack(const struct assembly *a, const char *dir, bool all)
{
    CLEANUP(buffer_done) struct buffer names = {.cap = WHY_BYTES_MAX / 2};

    for (struct assembly_stack *s = a->stacks; s < a->stacks + a->count; s++) {
        if (all || s->selected) {
            buffer_printf(&names,
                          " %s",
                          s->title != NULL && strchr(s->title, ' ') == NULL
                              ? s->title
                              : s->id);
        }
    }
    return why_set(a->why,
                   RC_NOT_FOUND,
                   "use --stack to select one of the stacks in '%s':%.*s%s",
                   dir,
                   (int)names.len,
                   names.len > 0 ? (const char *)names.data : "",
                   names.overflowed ? " ..."
                   : names.len == 0 ? " none"
                                    : "");
}

/* A stack's name wins over its artifact ID and its path, unless it is shared.
 */
static int select_named(struct assembly *a, const char *dir, const char *wanted)
{
    for (int pass = 0; pass < 2; pass++) {
        size_t count = 0;

        for (struct assembly_stack *s = a->stacks; s < a->stacks + a->count;
             s++) {
            s->selected = pass == 0 ? strcmp(wanted, s->name) == 0
                                    : strcmp(wanted, s->id) == 0 ||
                                          (s->title != NULL &&
                                           strcmp(wanted, s->title) == 0);
            count += s->selected;
        }
        if (count == 1) {
            return 0;
        }
    }
    return ask_for_stack(a, dir, true);
}

/* Several stacks with APIs are usually environments, of which one is wanted. */
static int select_by_content(struct assembly *a, const char *dir)
{
    struct assembly_stack *end = a->stacks + a->count;
    enum assembly_content most = CONTENT_NONE;
    const struct assembly_stack *chosen = NULL;
    size_t count = 0;

    for (struct assembly_stack *s = a->stacks; s < end; s++) {
        int rc = load(s, a->why);

        if (rc != 0) {
            return rc;
        }
        most = content_of(s) > most ? content_of(s) : most;
    }
    for (struct assembly_stack *s = a->stacks; s < end; s++) {
        s->selected = content_of(s) == most;
        chosen = s->selected ? s : chosen;
        count += s->selected;
    }
    if (count != 1 || chosen == NULL) {
        return ask_for_stack(a, dir, false);
    }
    for (struct assembly_stack *s = a->stacks; s < end; s++) {
        s->selected = content_of(s) >= CONTENT_PART || s == chosen ||
                      (content_of(s) == CONTENT_MAYBE && depends_on(s, chosen));
    }
    return 0;
}

/* Say for which stacks one that was not selected is in the request. */
static void print_dependents(const struct assembly *a,
                             const struct assembly_stack *s,
                             struct buffer *out)
{
    if (s->selected) {
        return;
    }
    json_edit_open(out, "neededBy", '[');
    for (size_t i = 0; i < a->count; i++) {
        if (depends_on(&a->stacks[i], s)) {
            json_edit_item_string(out, bytes_text(a->stacks[i].name));
        }
    }
    buffer_u8(out, ']');
}

/* Print the stack after those that it needs. The latest one is held back,
 * because the final one is the request itself. */
static int add_in_order(struct assembly *a,
                        struct assembly_stack *s,
                        struct buffer *out)
{
    int rc = load(s, a->why);
    bool imports = mentions(s, "\"Fn::ImportValue\"") ||
                   mentions(s, "\"Fn::GetStackOutput\"");

    if (s->visited || (!s->selected && !mentions(s, "\"Outputs\""))) {
        return rc;
    }
    s->visited = true;
    for (size_t i = 0; rc == 0 && i < a->count; i++) {
        if ((imports || a->stacks[i].selected) &&
            depends_on(s, &a->stacks[i])) {
            rc = add_in_order(a, &a->stacks[i], out);
        }
    }
    if (a->last != NULL) {
        json_edit_item(out, buffer_view(&a->last->members));
        print_dependents(a, a->last, out);
        buffer_u8(out, '}');
    }
    a->last = s;
    return rc;
}

int assembly_read(const char *dir,
                  const char *wanted,
                  struct buffer *out,
                  struct why *why)
{
    CLEANUP(assembly_done)
    struct assembly a = {.stacks =
                             alloc_array_zero(ARTIFACTS_MAX, sizeof(*a.stacks)),
                         .why = why};
    int rc = read_manifest(&a, dir, 0);

    if (rc == 0) {
        rc = wanted != NULL ? select_named(&a, dir, wanted)
                            : select_by_content(&a, dir);
    }
    json_edit_open(out, "earlier", '[');
    /* The API goes first, since an import by name records no dependency. */
    for (size_t i = 0; rc == 0 && i < 2 * a.count; i++) {
        struct assembly_stack *s = &a.stacks[i < a.count ? i : i - a.count];

        if (s->selected && (i >= a.count || content_of(s) == CONTENT_API)) {
            rc = add_in_order(&a, s, out);
        }
    }
    if (rc == 0 && a.last != NULL) {
        buffer_text(out, "],");
        buffer_append(out, bytes_from(buffer_view(&a.last->members), 1));
    }
    return rc;
}
