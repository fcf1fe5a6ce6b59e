/* SPDX-License-Identifier: Apache-2.0 */
/* The entries of a registry: in an array by their keys, and in a list by their
 * editions. Private to registry.c and registry_feed.c, which hold the lock. */
#ifndef CLUSTER_SHARED_REGISTRY_TABLE_H
#define CLUSTER_SHARED_REGISTRY_TABLE_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/guard.h"
#include "cluster/shared/registry.h"

#include <stdatomic.h>

#define REGISTRY_TABLE_BOOKMARKS 251

/* The entry that begins a piece while whole keys remain to be sent. */
#define REGISTRY_TABLE_MORE \
    BYTES_LITERAL("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\5\0\0\0~more\0\0\0\0")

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
    uint32_t feed;   /* whose peer sent it; 0: no peer did */
    uint16_t bucket; /* if the registry has digests */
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
    struct list editions;
    struct registry_removals removals[2]; /* of whole keys: the second */
    uint64_t deleted_edition; /* the latest of the deleted entries */
    uint64_t whole_edition;   /* the latest of the whole keys */

    struct registry_usage usages[REGISTRY_USAGES_MAX];
    size_t usage_count;

    struct registry_archive *archive; /* may be NULL */
    uint64_t archived_edition; /* the latest of the entries that went there */

    /* The entries at which readers stopped, by edition modulo the size. */
    struct registry_entry *bookmarks[REGISTRY_TABLE_BOOKMARKS];

    /* These serve registry_feed.c, and are kept once `digests` is set. */
    uint64_t *digests; /* of each bucket */
    uint32_t last_feed;
    atomic_uint_least64_t own_edition;  /* the latest that no peer sent */
    atomic_uint_least64_t rule_edition; /* the latest that precedes events */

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

static inline bool registry_table_is_told(const struct registry_entry *e,
                                          bool link)
{
    return e->key.data[0] != (link ? '.' : '~');
}

static inline struct registry_entry *registry_table_at(struct list *node)
{
    return list_entry(node, struct registry_entry, by_edition);
}

/* The first entry that changed after `edition`, or the list's head. It walks
 * back from the newest entry unless that edition has a bookmark. */
struct list *registry_table_after(struct registry *r, uint64_t edition);

/* A reader has stopped in front of `node`. */
void registry_table_bookmark(struct registry *r, struct list *node);

/* Whether its key, value and stamp are within their limits. */
bool registry_table_fits(const struct registry_entry *e);

/* What registry_get() returns for the entry, which may be NULL. */
uint64_t registry_table_version(const struct registry_entry *e);

/* Append an entry in the form of registry_news(). */
void registry_table_write(const struct registry_entry *e, struct buffer *out);

/* Count an entry in the digests. Entries come in the order of editions. */
void registry_table_share(struct registry *r, struct registry_entry *e);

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
