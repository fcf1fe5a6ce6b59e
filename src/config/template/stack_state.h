/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a stack share while a template is applied. A request is a
 * run of one or more stacks. A stack has a scope for its own template and one
 * for each nested template. */
#ifndef CONFIG_TEMPLATE_STACK_STATE_H
#define CONFIG_TEMPLATE_STACK_STATE_H

#include "src/config/catalog/change.h"
#include "src/config/catalog/member.h"
#include "src/config/migration/overrides.h"
#include "src/config/template/assets.h"
#include "src/config/template/template.h"

#define STACK_LIST_BYTES_MAX ((size_t)8 << 20)

struct stack_run {
    struct change *change;
    struct overrides overrides;
    struct bytes parameters;
    bool reverts; /* drift */
    bool deletes;

    struct stack *stacks; /* in the order in which they are applied */
    size_t stack_count;
    size_t scope_count;
    size_t work_bytes; /* of the stacks that are finished */

    struct template_notes notes;
    struct buffer changes; /* JSON items of the answer, as the next */
    struct buffer drift;
};

struct stack {
    char *name;
    struct bytes document;
    struct bytes origin; /* project.h */
    bool is_dependency;  /* it is in the request only for its exports */
    bool skipped;
    bool is_guessed;       /* its name comes from project_stack(), */
    bool is_named_by_file; /* which chose that of the file */
    bool is_legacy; /* last stored by 0.8.0 or earlier: see stack_export.h */
    struct {
        bool allowed;
        bool used;          /* in this run, so the next one allows it too */
    } key_ids, logical_ids; /* stack_export.h */

    const struct resource *stored; /* before this run, or NULL */
    struct stack_scope *root;
    struct texts imports; /* names of other stacks' exports */
    struct template_values exports;

    struct buffer members;            /* from now on (member.h) */
    struct catalog_list before_index; /* for member_find() */
    struct catalog_list members_index;
    bool changed;
    bool removes;   /* a resource is deleted or replaced */
    bool loses_api; /* an API is deleted or renamed */
};

struct stack_scope {
    struct stack_run *run;
    struct stack *stack;
    struct stack_scope *next; /* of the same stack, starting at its root */
    struct template template;
    char *file;
    char *prefix;     /* of its entries' paths */
    char *stack_name; /* AWS::StackName */
    unsigned level;   /* of nesting */
    /* Of the innermost enclosing stack with DeletionPolicy: Retain; or 0. */
    uint8_t retained_level;

    struct map assets;
    struct map nested;      /* documents, by logical ID */
    struct buffer metadata; /* the template's Metadata.Weir, worked out */
    struct template_values parameters; /* from the enclosing template */
    struct template_values outputs;
};

/* A resource's ID within the stack: ID, or NESTED/ID. */
static inline const char *stack_state_id(const struct stack_scope *s,
                                         const struct template_entry *e)
{
    return e->path + strlen(s->stack->name) + 1;
}

/* What follows the scope's prefix in such an ID; NULL if it is outside. */
static inline const char *stack_state_local(const struct stack_scope *s,
                                            const char *id)
{
    const char *prefix = s->prefix + strlen(s->stack->name) + 1;

    return strncmp(id, prefix, strlen(prefix)) == 0 ? id + strlen(prefix)
                                                    : NULL;
}

/* NULL: it is not there, or no longer the stack's. */
static inline const struct resource *stack_state_owned(
    const struct stack_scope *s, const struct resource *which)
{
    const struct resource *r = catalog_same(&s->run->change->catalog, which);

    return r != NULL && strcmp(r->stack, s->stack->name) == 0 ? r : NULL;
}

/* Whether a member inside this scope outlives its removal from the scope. */
static inline bool stack_state_retains(const struct stack_scope *s,
                                       const struct member_entry *m)
{
    return m->retained &&
           (m->retained_level == 0 || m->retained_level > s->level);
}

static inline void stack_state_add(struct stack *s,
                                   const struct member_entry *m)
{
    member_put(m, &s->members);
    member_index_add(&s->members_index, m);
}

#endif
