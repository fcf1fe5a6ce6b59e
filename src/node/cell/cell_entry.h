/* SPDX-License-Identifier: Apache-2.0 */
/* Which entries of the registry the cells share, and in what form.
 *
 * With the catalog go its floors. What a cell's file defines is never shared,
 * because it has the cell's `take` and sinks. A mark says so to all its nodes:
 *
 *     "own/" and a key up to its last slash    u64 until_ms
 *
 * Changes up to that time are not sent. While it is MOMENT_NEVER, the changes
 * of other cells are not applied either. */
#ifndef NODE_CELL_CELL_ENTRY_H
#define NODE_CELL_CELL_ENTRY_H

#include "cluster/shared/registry.h"

#define CELL_ENTRY_HORIZON "cell-horizon" /* see cell_mirror.h */
#define CELL_ENTRY_RECEIPT "erased-span/" /* see cell_archive.h */

/* As registry_news() has it. */
struct cell_entry {
    uint64_t stamp;
    uint64_t node;
    struct bytes key;
    struct bytes value;
};

/* Splits one off the front. False: the bytes are not an entry. */
bool cell_entry_take(struct bytes *rest, struct cell_entry *ret);
void cell_entry_put(struct buffer *out, const struct cell_entry *e);

bool cell_entry_is_erasure(const struct cell_entry *e);
bool cell_entry_is_receipt(const struct cell_entry *e);

/* Whether a shared entry may have changed after `edition`. */
bool cell_entry_changed(struct registry *r, bool catalog, uint64_t edition);

/* Whether an entry of this registry belongs in the control topic. If so, `e`
 * becomes its form there, whose value may be in `room`. */
bool cell_entry_export(struct registry *r,
                       bool catalog,
                       struct cell_entry *e,
                       struct buffer *room);

/* Whether an entry of the control topic belongs in this registry. */
bool cell_entry_applies(struct registry *r, bool catalog, struct bytes key);

/* Whether the entry would do harm if it returned after its removal. */
bool cell_entry_is_guarded(const struct cell_entry *e);

/* The file defines the keys that begin with `prefix`, which ends with their
 * last slash; or it no longer does. */
void cell_entry_mark(struct registry *r,
                     uint64_t wall_ms,
                     const char *prefix,
                     bool own);

#endif
