/* SPDX-License-Identifier: Apache-2.0 */
/* Chains in a table that doubles when it holds as many nodes as slots. Each
 * insert then splits a few chains between their slot and its partner in the new
 * half (linear hashing), so none takes long. The table never shrinks, so
 * removing while walking is safe. */
#include "base/container/map.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"

#include <stdlib.h>

#define MAP_SLOTS_MIN 16
#define SPLITS_PER_INSERT 64

void map_init(struct map *m, uint64_t seed)
{
    *m = (struct map){.seed = seed};
}

void map_done(struct map *m)
{
    if (m != NULL) {
        free(m->slots);
        map_init(m, m->seed);
    }
}

static struct map_node **slot_of(const struct map *m, uint64_t hash)
{
    size_t slot = hash & m->mask;

    return &m->slots[slot < m->slot_count ? slot : slot & (m->mask >> 1)];
}

static struct map_node *find_hashed(const struct map *m,
                                    struct bytes key,
                                    uint64_t hash)
{
    if (m->slot_count == 0) {
        return NULL;
    }
    for (struct map_node *n = *slot_of(m, hash); n != NULL; n = n->next) {
        if (n->hash == hash && bytes_equal(n->key, key)) {
            return n;
        }
    }
    return NULL;
}

struct map_node *map_find(const struct map *m, struct bytes key)
{
    if (m->count == 0) {
        return NULL;
    }
    return find_hashed(m, key, hash_table(key, m->seed));
}

void map_prefetch(const struct map *m, const struct bytes *keys)
{
    struct map_node **slots[MAP_PREFETCH_COUNT];

    check(m->count > 0);
    for (size_t i = 0; i < MAP_PREFETCH_COUNT; i++) {
        __builtin_prefetch(slots[i] = slot_of(m, hash_table(keys[i], m->seed)));
    }
    /* An entry usually ends with its key, about two lines of the cache on. */
    for (size_t i = 0; i < MAP_PREFETCH_COUNT; i++) {
        __builtin_prefetch(*slots[i]);
        __builtin_prefetch((void *)((uintptr_t)*slots[i] + 112));
    }
}

static void push(struct map *m, struct map_node *node)
{
    struct map_node **slot = slot_of(m, node->hash);

    node->next = *slot;
    *slot = node;
}

static void split(struct map *m)
{
    struct map_node **from = slot_of(m, m->slot_count);
    struct map_node *n = *from;

    *from = m->slots[m->slot_count++] = NULL;
    for (struct map_node *next; n != NULL; n = next) {
        next = n->next;
        push(m, n);
    }
}

static void grow(struct map *m)
{
    if (m->slot_count == 0) {
        m->slots = alloc_array_zero(MAP_SLOTS_MIN, sizeof(struct map_node *));
        m->slot_count = MAP_SLOTS_MIN;
        m->mask = MAP_SLOTS_MIN - 1;
    } else if (m->count > m->mask) {
        check(m->count == m->slot_count && m->mask < INT32_MAX);
        m->slots = alloc_array_resize(
            m->slots, 2 * m->count, sizeof(struct map_node *));
        m->mask = 2 * m->mask + 1;
    }
    for (int i = 0; i < SPLITS_PER_INSERT && m->slot_count <= m->mask; i++) {
        split(m);
    }
}

void map_insert(struct map *m, struct map_node *node, struct bytes key)
{
    node->key = key;
    node->hash = hash_table(key, m->seed);
    check(find_hashed(m, key, node->hash) == NULL);

    if (m->count == m->slot_count || m->slot_count <= m->mask) {
        grow(m);
    }
    push(m, node);
    m->count++;
}

void map_remove(struct map *m, struct map_node *node)
{
    struct map_node **link;

    check(m->count > 0);
    link = slot_of(m, node->hash);
    while (*link != node) {
        check(*link != NULL);
        link = &(*link)->next;
    }
    *link = node->next;
    node->next = NULL;
    m->count--;
}

void map_each(const struct map *m,
              void (*visit)(struct map_node *node, void *context),
              void *context)
{
    for (size_t i = 0; i < m->slot_count; i++) {
        struct map_node *next;

        for (struct map_node *n = m->slots[i]; n != NULL; n = next) {
            next = n->next;
            visit(n, context);
        }
    }
}

void *map_add(struct map *m, size_t size, struct bytes key)
{
    void *entry = alloc_zero(size + key.len);
    uint8_t *behind = (uint8_t *)entry + size;

    map_insert(m, entry, bytes_keep(&behind, key));
    return entry;
}

void map_delete(struct map *m, struct map_node *node)
{
    map_remove(m, node);
    free(node);
}

void map_delete_all(struct map *m)
{
    for (size_t i = 0; i < m->slot_count; i++) {
        while (m->slots[i] != NULL) {
            map_delete(m, m->slots[i]);
        }
    }
    map_done(m);
}
