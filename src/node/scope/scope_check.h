/* SPDX-License-Identifier: Apache-2.0 */
/* Checks in the cursors of a source. An engine that loses records uses their
 * numbers again, and a cell that was down meanwhile never notices. So a cursor
 * has, for each partition, the low 31 bits of the engine's time of its last
 * event. That tells in which epoch of this cluster the position is, or that it
 * is from a history which the engine has lost.
 *
 * A cursor has no check if its cell does not know that time, and a check is of
 * no use where the log has nothing to compare. Such a position counts as lost
 * if its epoch shows a loss that this node does not know of. The reader of an
 * earlier epoch gets its gap when it passes the start of the next.
 *
 * A replay's position keeps only the *pending* checks: those of records that
 * this node lacks, has others for, or has only in a later epoch. */
#ifndef NODE_SCOPE_SCOPE_CHECK_H
#define NODE_SCOPE_SCOPE_CHECK_H

#include "base/moment.h"
#include "src/node/scope/scope.h"

/* An engine's end refutes a cursor if it was asked this long after the cursor
 * came: a shard's clock is read before its sockets are. */
#define SCOPE_CHECK_FRESH_MS 1000

struct cursor;
struct shard_options;

/* The checks of recent positions, so that few need a read of the log. */
struct scope_check_cache;

/* Remembers an event's time. With 0, as for a stand-in, the log is still asked.
 * `*cache` is allocated if it is NULL; free() it. */
void scope_check_note(struct scope_check_cache **cache,
                      struct vector_entry name,
                      uint64_t time_ms);

/* Gives checks to a cursor whose position scope_narrow() has made. */
void scope_check_add(struct scope_check_cache **cache,
                     const struct shard_options *options,
                     const struct scope *scope,
                     struct cursor *cursor);

/* The reverse: moves `at`, the position of a client's cursor, to this cluster's
 * epochs. `have` is the log's vector. For the vector of a snapshot, which has
 * no checks and gets no pending ones, `cursor` is NULL. */
void scope_check_read(const struct shard_options *options,
                      const struct scope *scope,
                      const struct vector *have,
                      const struct cursor *cursor,
                      struct vector *at);

/* Gives up the pending checks of a position, for a reader that needs no gap. A
 * lost record stands for the log's record with the same number. */
void scope_check_drop(const struct shard_options *options,
                      const struct scope *scope,
                      const struct vector *have,
                      struct vector *at);

/* Whether `at` has a pending check: of this partition, or with 0 of any. */
bool scope_check_pending(const struct scope *scope,
                         const struct vector *at,
                         uint64_t origin);

struct scope_check_reader {
    const struct shard_options *options;
    const struct scope *scope;
    struct moment now;
    uint64_t began_ms; /* when its cursor came, on the monotonic clock */
    bool rewinds;      /* otherwise the check of a lost record stays pending */
};

/* Decides the pending checks that can be decided. A position in a lost history
 * moves back to before the first event that is newer than its record. One that
 * moves to a later epoch may have missed the records since that began. Returns
 * whether there was either, and so a gap from `ret_from`. */
bool scope_check_decide(const struct scope_check_reader *reader,
                        struct vector *at,
                        struct vector *ret_from);

#endif
