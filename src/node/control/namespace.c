/* SPDX-License-Identifier: Apache-2.0 */
/* The table of namespaces. */
#include "src/node/control/namespace.h"

#include "base/alloc.h"
#include "base/check.h"

#include <stdlib.h>

struct namespace
{
    struct map_node node;
    struct namespace_rules rules;
    char name[];
};

void namespace_table_init(struct namespace_table *t, uint64_t seed)
{
    *t = (struct namespace_table){0};
    map_init(&t->by_name, seed);
}

static void free_namespace(struct map_node *node, void *context)
{
    struct namespace_table *t = context;

    map_remove(&t->by_name, node);
    handler_unref(map_entry(node, struct namespace, node)->rules.handler);
    free(map_entry(node, struct namespace, node));
}

void namespace_table_done(struct namespace_table *t)
{
    map_each(&t->by_name, free_namespace, t);
    map_done(&t->by_name);
}

void namespace_table_add(struct namespace_table *t,
                         struct bytes name,
                         const struct namespace_rules *rules)
{
    static const struct namespace_rules initial = {.history = true};

    if (map_find(&t->by_name, name) != NULL) {
        return;
    }
    check(t->by_name.count < NAMESPACE_COUNT_MAX);
    struct namespace *n = alloc_raw(sizeof(*n) + name.len);
    n->rules = rules != NULL ? *rules : initial;
    (void)handler_ref(n->rules.handler);
    memcpy(n->name, name.data, name.len);
    map_insert(&t->by_name, &n->node, bytes_of(n->name, name.len));
}

void namespace_table_add_all(struct namespace_table *t,
                             const struct namespace_rules *rules)
{
    t->any = true;
    t->others = *rules;
    t->others.handler = NULL;
}

unsigned namespace_copies(const struct namespace_rules *rules)
{
    return rules->durability == NAMESPACE_QUORUM && rules->copies > 1
               ? rules->copies
               : 1;
}

const struct namespace_rules *namespace_table_find(
    const struct namespace_table *t, struct bytes name)
{
    struct map_node *node = map_find(&t->by_name, name);

    if (node != NULL) {
        return &map_entry(node, struct namespace, node)->rules;
    }
    return t->any && name.len > 0 && !bytes_equal_text(name, NAMESPACE_SYSTEM)
               ? &t->others
               : NULL;
}

struct comparison {
    const struct namespace_table *table;
    bool has_all;
};

static void compare(struct map_node *node, void *context)
{
    struct comparison *c = context;

    c->has_all &= namespace_table_find(c->table, node->key) != NULL;
}

bool namespace_table_has_all(const struct namespace_table *t,
                             const struct namespace_table *other)
{
    struct comparison c = {.table = t, .has_all = t->any || !other->any};

    map_each(&other->by_name, compare, &c);
    return c.has_all;
}
