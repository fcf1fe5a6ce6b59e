/* SPDX-License-Identifier: Apache-2.0 */
/* Where the events of a wildcard may be. A prefix is what the channels of a
 * wildcard begin with: "/a/" and "/a/b/" are those of "/a/b/c".
 *
 * The first INDEX_PREFIX_GROUP_MAX channels of a prefix are its group. A search
 * asks each of them, so their events take no memory here. For its other
 * channels, a prefix lists the blocks of places in which they have events, and
 * each of them tries the group of its next longer prefix. So a search asks a
 * bounded number of channels, and a block takes 4 bytes in each list that has
 * it, however many events it holds.
 *
 * All of it is under the index's lock. Only storage/index includes this. */
#ifndef STORAGE_INDEX_INDEX_PREFIX_H
#define STORAGE_INDEX_INDEX_PREFIX_H

#include "storage/index/index_channel.h"

#define INDEX_PREFIX_GROUP_MAX 32

/* A prefix whose group was full when a channel came. */
struct index_prefix {
    struct map_node node;
    struct index_prefix *shorter; /* NULL: it is a namespace's */
    uint64_t references;          /* by channels and longer prefixes */
    uint64_t newest;              /* the highest block that was added */
    struct index_channel *blocks; /* its places are numbers of blocks */
    struct index_spans *spans;    /* index_winner.h; may be NULL */
};

/* What a prefix takes, and a channel's entry in a group, about. */
uint64_t index_prefix_memory(const struct index_prefix *p);
uint64_t index_prefix_member_memory(const struct index_channel *c);

/* A channel has entered the index, or is about to leave it. */
void index_prefix_join(struct index *i, struct index_channel *c);
void index_prefix_leave(struct index *i, struct index_channel *c);

/* The channel has a new event. */
void index_prefix_add(struct index *i, struct index_channel *c, uint64_t place);

/* The channel's event at `place` has left the disk. A namespace loses its
 * oldest events first, so the earlier blocks are dropped. */
void index_prefix_drop(struct index *i,
                       struct index_channel *c,
                       uint64_t place);

/* Visit the channels of `prefix` that are in a group. Returns the prefix that
 * lists its other channels; NULL: there are none. */
struct index_prefix *index_prefix_groups(struct index *i,
                                         struct bytes prefix,
                                         void (*visit)(void *context,
                                                       struct index_channel *c),
                                         void *context);

#endif
