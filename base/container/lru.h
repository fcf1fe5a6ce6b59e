/* SPDX-License-Identifier: Apache-2.0 */
/* A bounded cache from bytes to entries, which evicts the least recently used.
 * Each entry has a cost, such as 1 or its size. The cache allocates and frees
 * the entries, whose first member is an `lru_node`. */
#ifndef BASE_CONTAINER_LRU_H
#define BASE_CONTAINER_LRU_H

#include "base/container/list.h"
#include "base/container/map.h"

struct lru_node {
    struct map_node node;
    struct list order;
    size_t cost;
};

struct lru {
    struct map map;
    struct list order; /* the least recently used is first */
    size_t cost;       /* of all entries */
    size_t cost_max;
    void (*release)(void *entry); /* called before free(); may be NULL */
};

void lru_init(struct lru *l,
              uint64_t seed,
              size_t cost_max,
              void (*release)(void *entry));

/* Free all entries. The cache can be used again. */
void lru_clear(struct lru *l);

/* Add a zeroed entry of `size` bytes for a key that is not in the cache, and
 * copy the key. Other entries are evicted until it fits or is the only one. */
void *lru_add(struct lru *l, struct bytes key, size_t size, size_t cost);
void lru_remove(struct lru *l, void *entry);

/* The entry of `key`, or NULL. Only lru_get() counts as a use. */
void *lru_get(struct lru *l, struct bytes key);

static inline void *lru_peek(const struct lru *l, struct bytes key)
{
    return map_find(&l->map, key);
}

/* Make an entry the most recently used. */
static inline void lru_touch(struct lru *l, struct lru_node *entry)
{
    list_remove(&entry->order);
    list_push_back(&l->order, &entry->order);
}

/* The most recently used entry, or NULL. */
static inline void *lru_newest(const struct lru *l)
{
    return l->order.prev != &l->order
               ? list_entry(l->order.prev, struct lru_node, order)
               : NULL;
}

#endif
