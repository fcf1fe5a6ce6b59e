/* SPDX-License-Identifier: Apache-2.0 */
/* An intrusive hash map from bytes to whatever holds a `map_node`.
 *
 * The hash is keyed (SipHash) by the seed given at the start: clients choose
 * channel names and ids, and must not be able to choose collisions. The order
 * of map_each() depends on the seed and must not reach the wire.
 *
 * A node is a member of the entry, which its owner frees once it is removed. */
#ifndef BASE_CONTAINER_MAP_H
#define BASE_CONTAINER_MAP_H

#include "base/bytes.h"
#include "base/container/list.h"

struct map_node {
    struct map_node *next;
    struct bytes key; /* points into the entry; stable while it is in the map */
    uint64_t hash;
};

struct map {
    struct map_node **slots;
    uint32_t slot_count; /* in use; 0 before the first insert */
    uint32_t mask;       /* the allocated slots, a power of two, minus 1 */
    size_t count;
    uint64_t seed;
};

/* The structure that holds `node` as its member `member`. */
#define map_entry(node, type, member) list_entry(node, type, member)

void map_init(struct map *m, uint64_t seed);
void map_done(struct map *m); /* frees the slots; entries are the caller's */

/* NULL: there is none. */
struct map_node *map_find(const struct map *m, struct bytes key);

/* Load the slots and entries of so many `keys` into the processor's cache. In a
 * large map, their lookups then wait for memory together and not in turn. The
 * map must not be empty. */
#define MAP_PREFETCH_COUNT 32
void map_prefetch(const struct map *m, const struct bytes *keys);

/* `key` must not be in the map yet. It is not copied: see above. */
void map_insert(struct map *m, struct map_node *node, struct bytes key);

/* The same with a new entry of `size` bytes, zeroed, whose first member is its
 * node, and behind which stands a copy of `key`; for free(). */
void *map_add(struct map *m, size_t size, struct bytes key);

/* `node` must be in the map. */
void map_remove(struct map *m, struct map_node *node);

/* Remove and free one entry, or all, of those that map_add() made. The second
 * also does what map_done() does, and the map may be used again. */
void map_delete(struct map *m, struct map_node *node);
void map_delete_all(struct map *m);

/* Visit every node. The visitor may remove and free the one that it is given,
 * no other, and must not insert. */
void map_each(const struct map *m,
              void (*visit)(struct map_node *node, void *context),
              void *context);

#endif
