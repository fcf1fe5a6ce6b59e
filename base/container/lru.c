/* SPDX-License-Identifier: Apache-2.0 */
/* A map finds the entries, and a list keeps their order of use. */
#include "base/container/lru.h"

#include <stdlib.h>

void lru_init(struct lru *l,
              uint64_t seed,
              size_t cost_max,
              void (*release)(void *entry))
{
    *l = (struct lru){.cost_max = cost_max, .release = release};
    map_init(&l->map, seed);
    list_init(&l->order);
}

void lru_remove(struct lru *l, void *entry)
{
    struct lru_node *n = entry;

    l->cost -= n->cost;
    map_remove(&l->map, &n->node);
    list_remove(&n->order);
    if (l->release != NULL) {
        l->release(entry);
    }
    free(entry);
}

void lru_clear(struct lru *l)
{
    list_each_safe(node, &l->order)
    {
        lru_remove(l, list_entry(node, struct lru_node, order));
    }
    map_done(&l->map);
}

void *lru_add(struct lru *l, struct bytes key, size_t size, size_t cost)
{
    struct lru_node *n;

    list_each_safe(node, &l->order)
    {
        if (l->cost + cost <= l->cost_max) {
            break;
        }
        lru_remove(l, list_entry(node, struct lru_node, order));
    }
    n = map_add(&l->map, size, key);
    n->cost = cost;
    l->cost += cost;
    list_push_back(&l->order, &n->order);
    return n;
}

void *lru_get(struct lru *l, struct bytes key)
{
    struct lru_node *n = lru_peek(l, key);

    if (n != NULL) {
        lru_touch(l, n);
    }
    return n;
}
