/* SPDX-License-Identifier: Apache-2.0 */
/* Where in the log a subscription begins that asks for events of the past, and
 * which of them it can have.
 *
 * A history page with `before` holds what one version vector covers and another
 * does not. The replay reads backwards to its first event, and limits the
 * vector there by `before`. That is the page's `previous`, so pages fit
 * together whatever order each node's log has. */
#ifndef NODE_REPLAY_REPLAY_FIND_H
#define NODE_REPLAY_REPLAY_FIND_H

#include "base/event/vector.h"
#include "base/moment.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/replay_request.h"
#include "src/node/replay/replay_position.h"

#include <string.h>

struct shard;
struct shard_options;
struct subscription;

/* Where a replay begins. With `position.back.probes`, its format is told if
 * events lie before that. */
struct replay_start {
    struct replay_position position;
    bool resumed;    /* by replay_find_resumed() */
    bool first;      /* the subscription begins here, rather than fell behind */
    bool tells_live; /* its format is told when it has read `stored_place` */
    uint64_t stored_place;       /* the last that was visible when it began */
    const struct vector *before; /* see replay_find_before(); may be NULL */
    const struct cursor_ended *ended; /* the request's; may be NULL */
    struct vector at; /* in REPLAY_MODE_LAST, only what has left the log */
    struct vector snapshot; /* empty unless it begins within one (cursor.h) */
};

/* Empty a start. An initializer would also fill the 16 KB of its vectors. */
static inline void replay_find_clear(struct replay_start *start)
{
    memset(start, 0, offsetof(struct replay_start, at.entries));
    start->snapshot.count = 0;
}

/* Where one of the node's own readers of these patterns begins, with a position
 * of all origins. It does not look up the place of REPLAY_AFTER.
 *     PROBLEM_STORAGE_READ    the log cannot be read */
enum problem replay_find(const struct shard_options *options,
                         struct moment now,
                         const struct channel_name *patterns,
                         size_t pattern_count,
                         const struct replay_request *request,
                         struct replay_start *ret);

/* The place from which the log has the pattern's events of `ms` (Unix time) or
 * later, whether they have expired or not. 0: the log cannot be read. */
uint64_t replay_find_since(const struct shard_options *options,
                           const struct channel_name *pattern,
                           uint64_t ms);

/* As replay_find() for a client, whose cursor lists only its scope (scope.h):
 *     PROBLEM_CURSOR_UNKNOWN  the cursor is of another cluster, or of events
 *                             that this one cannot have had yet
 *     PROBLEM_CURSOR_SOURCE   see scope_accepts()
 *     PROBLEM_KEEP_MIXED      only some of the patterns have values
 * Where namespaces keep values, every request but a cursor and `last` of 0
 * begins with a snapshot (replay_latest.h). */
enum problem replay_find_scoped(struct shard *shard,
                                const struct channel_name *patterns,
                                size_t pattern_count,
                                const struct replay_request *request,
                                struct replay_start *ret);

/* Turn a start into a snapshot of values, for a reader that needs no removal
 * from before that start. */
void replay_find_snapshot(struct replay_start *start);

/* The same for a position alone: `at` becomes the vector of the snapshot, and
 * is empty afterwards. */
void replay_find_snapshot_vectors(struct vector *at,
                                  struct vector *ret_snapshot);

/* Turn a start into one that reads backwards for its last `count` events. */
void replay_find_last(const struct shard_options *options,
                      uint64_t count,
                      struct replay_start *start);

/* Turn a start after the cursor `before` into one with the last `count` events
 * that this cursor covers, and no others. They take less than `bytes_max` and
 * one more event. `before` must last until replay_begin(). */
void replay_find_before(const struct shard_options *options,
                        const struct vector *before,
                        uint64_t count,
                        size_t bytes_max,
                        struct replay_start *start);

/* Where a subscription continues that has confirmed `after`. Its client cannot
 * choose another start, so this never fails: the parts of `after` that this
 * node cannot have are ignored, at the risk of duplicates. False: the source of
 * its namespace has changed, so it misses what came before the change. */
bool replay_find_resumed(struct shard *shard,
                         const struct channel_name *pattern,
                         const struct vector *after,
                         struct replay_start *ret);

/* Whether all of its events can be had later: each of its namespaces has a
 * history. */
bool replay_find_retained(const struct shard_options *options,
                          const struct subscription *subscription);

#endif
