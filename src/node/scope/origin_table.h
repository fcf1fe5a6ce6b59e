/* SPDX-License-Identifier: Apache-2.0 */
/* The tables with which cursors are folded (proto/appsync/cursor.h). They
 * are in the registry:
 *
 *     "origins/" and an ID, in hex   u64 origin, u64 sequence, for each row
 *     "origins-used"                 u64 ID of the table for new cursors
 *
 * An ID is a generation above a hash of the rows, so both sides of a partition
 * can write tables. A table is used only once the other nodes can have it.
 *
 * The node with the lowest ID writes a table whenever eight origins have
 * come or gone. The registry keeps the last 128 tables, and a cursor with an
 * older one gets UnknownCursorError. */
#ifndef NODE_SCOPE_ORIGIN_TABLE_H
#define NODE_SCOPE_ORIGIN_TABLE_H

#include "cluster/shared/registry.h"
#include "proto/appsync/cursor.h"

#define ORIGIN_TABLE_PREFIX "origins/"

/* A new table is due when this many origins have been added or forgotten. */
#define ORIGIN_TABLE_STEP 8

/* These span more replacements than a log remembers (log_pruned.h). */
#define ORIGIN_TABLE_KEPT 128

/* One thread's copy of the table in use. Zero it, and set `registry`. */
struct origin_table {
    struct registry *registry;
    uint64_t edition;
    struct cursor_table used;
};

/* NULL: cursors are not folded. */
const struct cursor_table *origin_table_used(struct origin_table *t);

/* Make a cursor of `cursor->at` and `snapshot` that is folded with that table.
 */
static inline void origin_table_cursor(struct origin_table *t,
                                       const struct vector *snapshot,
                                       struct cursor *cursor)
{
    cursor_clear(cursor);
    if (snapshot->count > 0) {
        vector_copy(&cursor->snapshot, snapshot);
    }
    if (cursor->at.count + snapshot->count >= CURSOR_FOLD_ENTRIES) {
        cursor->table = origin_table_used(t);
    }
}

/* The position and the snapshot of a decoded cursor, with the origins that were
 * folded. False: no table here fits its fold. */
bool origin_table_expand(struct registry *r,
                         const struct cursor *cursor,
                         struct vector *ret_at,
                         struct vector *ret_snapshot);

/* Put the newest table to use, or else write one for `have` if that is due. One
 * node calls this, at intervals in which a table reaches its peers. `absent`: a
 * member is out of reach, and may be serving clients. */
void origin_table_renew(struct registry *r,
                        uint64_t wall_ms,
                        const struct vector *have,
                        bool absent);

#endif
