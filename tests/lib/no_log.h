/* SPDX-License-Identifier: Apache-2.0 */
/* What a core is given where there is no log: nothing is in it, nothing
 * has left it, and nothing may come into it. A test puts its own functions in
 * place of those that it is about. */
#ifndef TESTS_LIB_NO_LOG_H
#define TESTS_LIB_NO_LOG_H

#include "cluster/replication/replication.h"
#include "src/node/config/shard_options.h"
#include "tests/lib/tap.h"

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"

static inline void no_log_vector(void *context, struct vector *ret)
{
    *ret = (struct vector){0};
}

static inline uint64_t no_log_seek(void *context, const struct vector *after)
{
    return 1;
}

static inline int no_log_read(void *context,
                              uint64_t from,
                              size_t bytes_max,
                              bool (*visit)(void *visitor,
                                            const struct replication_record *r),
                              void *visitor)
{
    return 0;
}

static inline void no_log_store(void *context, const struct peer_events *events)
{
    tap_check(false);
}

/* Neither to be skipped nor to have forked. */
static inline void no_log_range(void *context,
                                uint64_t origin,
                                uint64_t from,
                                uint64_t to)
{
    tap_check(false);
}

static inline struct order_request no_log_request(
    void *context, struct order_eager **ret_eager)
{
    return (struct order_request){0};
}

static inline void no_log_find_damaged(void *context, struct peer_gap *gap)
{
}

static inline void no_log_note_damaged(void *context,
                                       const struct peer_gap *gap)
{
}

static inline bool no_log_wants_partition(void *context, uint64_t origin)
{
    return true;
}

static inline void no_log_forgotten(void *context,
                                    const struct vector *heard,
                                    struct vector *ret)
{
    ret->count = 0;
}

static inline void no_log_opened(void *context,
                                 uint64_t node,
                                 const struct vector *have)
{
}

static inline uint64_t no_log_received(void *context, uint64_t origin)
{
    return 0;
}

static inline size_t no_log_holes(void *context, struct hole *ret, size_t max)
{
    return 0;
}

static inline struct replication_options no_log(void *context)
{
    return (struct replication_options){.context = context,
                                        .have = no_log_vector,
                                        .low_water = no_log_vector,
                                        .seek = no_log_seek,
                                        .read = no_log_read,
                                        .store = no_log_store,
                                        .skip = no_log_range,
                                        .forked = no_log_range,
                                        .visible = no_log_vector,
                                        .base = no_log_vector,
                                        .request = no_log_request,
                                        .received = no_log_received,
                                        .find_damaged = no_log_find_damaged,
                                        .note_damaged = no_log_note_damaged,
                                        .wants_partition =
                                            no_log_wants_partition,
                                        .forgotten = no_log_forgotten,
                                        .opened = no_log_opened,
                                        .holes = no_log_holes};
}

/* For struct shard_lookup. */

static inline int no_log_since(void *context, uint64_t ms, struct vector *at)
{
    return 0;
}

static inline struct event *no_log_record(void *context,
                                          struct vector_entry name)
{
    return NULL;
}

static inline size_t no_log_copies(void *context,
                                   uint64_t key_digest,
                                   struct vector_entry name,
                                   size_t count_max,
                                   struct vector_entry *ret)
{
    return 0;
}

#pragma GCC diagnostic pop

#endif
