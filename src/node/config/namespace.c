/* SPDX-License-Identifier: Apache-2.0 */
/* The table of namespaces. */
#include "src/node/config/namespace.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"

#include <stdlib.h>
#include <string.h>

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
    texts_done(&map_entry(node, struct namespace, node)->rules.origins);
    free(map_entry(node, struct namespace, node));
}

void namespace_table_done(struct namespace_table *t)
{
    map_each(&t->by_name, free_namespace, t);
    map_done(&t->by_name);
    texts_done(&t->origins);
    texts_done(&t->others.origins);
}

static void gather(struct namespace_table *t,
                   const struct namespace_rules *rules)
{
    t->presence |= rules->presence;
    t->modes |= rules->publish_modes | rules->subscribe_modes;
    for (size_t i = 0; i < rules->origins.count; i++) {
        size_t k = 0;

        while (k < t->origins.count &&
               strcmp(t->origins.items[k], rules->origins.items[i]) != 0) {
            k++;
        }
        if (k == t->origins.count) {
            texts_add(&t->origins, bytes_text(rules->origins.items[i]));
        }
    }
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
    n->rules.origins = texts_copy(&n->rules.origins);
    n->rules.name = hash_checksum(name);
    gather(t, &n->rules);
    memcpy(n->name, name.data, name.len);
    map_insert(&t->by_name, &n->node, bytes_of(n->name, name.len));
}

void namespace_table_add_all(struct namespace_table *t,
                             const struct namespace_rules *rules)
{
    t->any = true;
    t->others = *rules;
    t->others.handler = NULL;
    t->others.origins = texts_copy(&rules->origins);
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
