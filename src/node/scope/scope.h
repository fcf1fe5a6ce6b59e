/* SPDX-License-Identifier: Apache-2.0 */
/* The scope of a subscription: the origins that its events can come from. Those
 * are partitions for a namespace with a source, and the nodes of this cluster
 * for any other. NULL is the usual scope: all nodes, and no partition.
 *
 * A cursor lists only its scope, so it stays short, and one without nodes is
 * valid in every cluster that reads the same topics. A partition that is not
 * listed has had nothing yet. Some partitions are *required*: each one of a
 * source with `publish`, and the first of any other source. A cursor always
 * lists those, with EVENT_ENGINE_BIT alone for "nothing yet", and so shows
 * which sources it was made for.
 *
 * Subscriptions of one shard with the same origins share one scope. */
#ifndef NODE_SCOPE_SCOPE_H
#define NODE_SCOPE_SCOPE_H

#include "base/container/map.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"

#define SCOPE_SUFFIXES_MAX 6 /* one for each live format with cursors */

struct cell;
struct config_snapshot;
struct format;

/* The last event that fanout.c rendered with this scope's cursor. */
struct scope_suffix {
    uint64_t place;
    const struct format *format;
    uint32_t index;
};

struct scope {
    struct map_node node;
    struct map *table;
    size_t references;
    bool nodes;
    size_t count;
    const uint64_t *partitions; /* their origins, ascending */
    size_t required_count;
    const uint64_t *required; /* likewise */
    struct scope_suffix suffixes[SCOPE_SUFFIXES_MAX];
};

/* Whether a pattern can meet a partition that this cell does not take. If so,
 * `ret_words` says which, for PROBLEM_WRONG_CELL. */
bool scope_wrong_cell(const struct config_snapshot *config,
                      const struct channel_name *patterns,
                      size_t pattern_count,
                      struct problem_words *ret_words);

/* Whether another cell takes every partition that the pattern can meet. None
 * serves a namespace without a source. */
bool scope_served_by(const struct config_snapshot *config,
                     const struct channel_name *pattern,
                     const struct cell *cell);

/* A reference to the scope of these patterns, which stays in `table` until its
 * last reference is released. It leaves out partitions that are not taken, and
 * does not point into `config`. */
struct scope *scope_get(struct map *table,
                        const struct config_snapshot *config,
                        const struct channel_name *patterns,
                        size_t pattern_count);
struct scope *scope_ref(struct scope *scope);
void scope_unref(struct scope *scope);

bool scope_has_partition(const struct scope *scope, uint64_t origin);

/* Whether the event with this name is in the scope. */
static inline bool scope_meets(const struct scope *scope,
                               uint64_t origin,
                               uint64_t sequence)
{
    return event_is_engine(sequence) ? scope_has_partition(scope, origin)
                                     : scope == NULL || scope->nodes;
}

/* The cursor for the position `at`; `ret` may be `at`. `have` is a current
 * vector: it tells nodes from partitions where `at` lists an origin with 0. */
void scope_narrow(const struct scope *scope,
                  const struct vector *have,
                  const struct vector *at,
                  struct vector *ret);

/* Complete a cursor for a question to the log: it then covers every node and
 * every partition of `have` that is outside the scope. */
void scope_widen(const struct scope *scope,
                 const struct vector *have,
                 struct vector *at);

/* As vector_covers(), for the origins in the scope. */
bool scope_covers(const struct scope *scope,
                  const struct vector *a,
                  const struct vector *b);

/* Whether a subscription can continue from a cursor and skip nothing. It cannot
 * if the cursor was made for other partitions, or before one of its namespaces
 * got, changed or lost its source. */
bool scope_accepts(const struct scope *scope,
                   const struct config_snapshot *config,
                   const struct vector *cursor);

/* Remove the partitions that the configuration does not know. */
void scope_remove_retired(const struct config_snapshot *config,
                          struct vector *v);

/* Remove the partitions that neither `have` nor the configuration knows any
 * more. A position of all origins would otherwise grow with each generation. */
void scope_shed(const struct config_snapshot *config,
                const struct vector *have,
                struct vector *at);

#endif
