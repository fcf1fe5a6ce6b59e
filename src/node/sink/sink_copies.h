/* SPDX-License-Identifier: Apache-2.0 */
/* An event whose idempotency key several nodes stored has several copies, each
 * with its own identifier (storage/index/duplicates.h). A sink reads the one
 * that its node has first, which differs between nodes. */
#ifndef NODE_SINK_SINK_COPIES_H
#define NODE_SINK_SINK_COPIES_H

#include "base/container/map.h"
#include "base/event/event.h"
#include "src/node/config/shard_options.h"

/* More than a cluster has members. */
#define SINK_COPIES_MAX 48

struct sink_copies {
    size_t count; /* 1: it has no duplicate */
    struct vector_entry names[SINK_COPIES_MAX];
};

/* The copies of the event `name`, including that one. `log` may be NULL. */
void sink_copies_find(const struct shard_lookup *log,
                      uint64_t key_digest,
                      struct vector_entry name,
                      struct sink_copies *ret);

/* The copies of an undelivered event. A sink remembers them itself, because its
 * log may trim them while another node's log still has them. */
struct sink_copies_held;

/* Start with the copies that the log has, and enter the result in `all`.
 * Returns NULL for an event without a key. `log` may be NULL. */
struct sink_copies_held *sink_copies_hold(struct map *all,
                                          const struct shard_lookup *log,
                                          const struct event *event);

/* Accepts NULL. */
void sink_copies_release(struct map *all, struct sink_copies_held *held);

/* A further copy has arrived. It is ignored unless its event is in `all`. */
void sink_copies_add(const struct map *all, const struct event *copy);

/* Lower a cursor so that it covers no copy of an undelivered event. A reader
 * skips an event if its cursor covers any copy. `log` and `held` may be NULL.
 */
void sink_copies_exclude(const struct shard_lookup *log,
                         const struct sink_copies_held *held,
                         const struct event *event,
                         struct vector *cursor);

/* The oldest copy that `within` covers; its origin is 0 if there is none. All
 * nodes that have the same copies choose the same. */
struct vector_entry sink_copies_oldest(const struct sink_copies *c,
                                       const struct vector *within);

/* Whether `a` comes before `b` in that order. */
bool sink_copies_is_older(struct vector_entry a, struct vector_entry b);

/* Find a copy in a list of origins and sequences, each a u64. */
bool sink_copies_listed(const struct sink_copies *c,
                        struct bytes list,
                        struct vector_entry *ret);

#endif
