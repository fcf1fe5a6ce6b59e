/* SPDX-License-Identifier: Apache-2.0 */
/* The entries of a registry: in an array by their keys, and in a list by their
 * editions. Private to registry.c, which holds the lock. */
#ifndef CLUSTER_SHARED_REGISTRY_TABLE_H
#define CLUSTER_SHARED_REGISTRY_TABLE_H

#include "base/bytes.h"
#include "base/container/list.h"
#include "base/guard.h"

#include <stdatomic.h>

struct registry_removals {
    struct list entries;
    size_t count;
    uint64_t forgotten_stamp; /* the latest of those that made room */
};

struct registry_entry {
    struct list by_edition;
    struct list removal; /* with the others that have no value */
    uint64_t edition;
    uint64_t stamp;
    uint64_t node;
    struct bytes key;
    struct bytes value; /* both behind this */
};

struct registry {
    struct guard guard;
    uint64_t node;
    struct registry_entry **entries;
    size_t count;
    size_t capacity;
    size_t bytes;
    atomic_size_t live_bytes; /* of the entries that have a value */
    struct list editions;
    struct registry_removals removals[2]; /* of whole keys: the second */
    uint64_t deleted_edition; /* the latest of the deleted entries */
    atomic_uint_least64_t edition;
    atomic_uint_least64_t kept_edition;
};

static inline size_t registry_table_size_of(const struct registry_entry *e)
{
    return sizeof(*e) + e->key.len + e->value.len;
}

static inline bool registry_table_is_whole(const struct registry_entry *e)
{
    return e->key.data[0] == '=';
}

/* Where the key is in the array, or would be. */
size_t registry_table_rank(const struct registry *r, struct bytes key);

/* NULL: there is none. */
struct registry_entry *registry_table_find(const struct registry *r,
                                           struct bytes key);

/* A copy of `given` takes the place of `old`, which may be NULL. */
void registry_table_replace(struct registry *r,
                            struct registry_entry *old,
                            const struct registry_entry *given);

/* Take an entry out and free it. */
void registry_table_delete(struct registry *r, struct registry_entry *e);

#endif
