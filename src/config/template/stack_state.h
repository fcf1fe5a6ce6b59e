/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a stack share while a template is applied. */
#ifndef CONFIG_TEMPLATE_STACK_STATE_H
#define CONFIG_TEMPLATE_STACK_STATE_H

#include "src/config/catalog/change.h"
#include "src/config/catalog/member.h"
#include "src/config/template/assets.h"
#include "src/config/template/template.h"

struct stack {
    struct change *change;
    struct template template;
    const char *name;
    bool reverts; /* drift */

    /* Of the request, by logical ids and names of files and of functions. */
    struct bytes values;
    struct bytes ignored;
    struct map assets;
    struct bytes functions;
    struct buffer metadata; /* the template's Metadata.Weir, worked out */
    struct texts imports;   /* names of other stacks' exports */

    struct bytes before;              /* its members (member.h) until now, */
    struct buffer members;            /* and from now on */
    struct catalog_list before_index; /* the same two, for member_find() */
    struct catalog_list members_index;
    struct buffer changes; /* JSON items of the answer, as the next */
    struct buffer drift;
};

static inline void stack_state_add(struct stack *s,
                                   const struct member_entry *m)
{
    member_put(m, &s->members);
    member_index_add(&s->members_index, m);
}

static inline void stack_state_done(struct stack *s)
{
    template_done(&s->template);
    buffer_done(&s->metadata);
    assets_done(&s->assets);
    texts_done(&s->imports);
    buffer_done(&s->members);
    catalog_list_free(&s->before_index);
    catalog_list_free(&s->members_index);
    buffer_done(&s->changes);
    buffer_done(&s->drift);
}

#endif
