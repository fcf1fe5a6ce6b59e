/* SPDX-License-Identifier: Apache-2.0 */
/* Short cursors for a cluster that has replaced many nodes.
 *
 * A *table* is an immutable list of origins with their last sequences, oldest
 * first. Most cursors agree with it for long runs of origins. A *folded* cursor
 * has these entries in place of those origins:
 *
 *     CURSOR_FOLD           the table's ID
 *     CURSOR_FOLD + 1       a sequence that many origins share, if there is one
 *     CURSOR_FOLD + 2 to 7  five runs each, from the low bits on
 *
 * A run has 10 bits of length and above them 2 bits of kind: not listed, 0, the
 * table's sequence, or the shared one. The runs pass through the table once for
 * each of the cursor's two vectors. An origin with any other sequence stays
 * listed, and overrides its run.
 *
 * The expanded cursor covers exactly the same events as the original, so a node
 * may return with more events than the table says. Releases before 0.18.0 take
 * these entries for an unknown node, and refuse the cursor. */
#ifndef PROTO_APPSYNC_CURSOR_FOLD_H
#define PROTO_APPSYNC_CURSOR_FOLD_H

#include "proto/appsync/cursor.h"

#define CURSOR_FOLD_ENTRIES 8
#define CURSOR_FOLD (CURSOR_CHECKS - CURSOR_FOLD_ENTRIES)

struct cursor_fold_table {
    uint64_t id; /* below 2^60; 0: there is no table */
    size_t count;
    struct vector_entry entries[VECTOR_ORIGINS_MAX];
};

/* Fold the cursor if that makes it shorter. It is then only fit for
 * cursor_print(). */
void cursor_fold(const struct cursor_fold_table *table, struct vector *cursor);

/* Expand a cursor that names this table. False: its runs do not fit. */
bool cursor_fold_expand(const struct cursor_fold_table *table,
                        struct vector *cursor);

#endif
