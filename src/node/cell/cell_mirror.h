/* SPDX-License-Identifier: Apache-2.0 */
/* What the control topic holds: for each key, the latest version and where its
 * record is. A node writes whatever its registry has and the mirror lacks. That
 * one rule sends new changes, and repairs what retention or a failover took.
 *
 * A registry forgets old removals, and anybody who can write to the topic could
 * then replay the record of a removed entry. So a node that forgets removals
 * raises the *horizon*, a shared entry whose value is its stamp. Each group
 * names the horizon that its writer had. An entry from before the horizon
 * counts only in a group that names it. Otherwise the mirror lacks that entry,
 * so the cells that still have it write it again. */
#ifndef NODE_CELL_CELL_MIRROR_H
#define NODE_CELL_CELL_MIRROR_H

#include "base/container/map.h"
#include "src/node/cell/cell_entry.h"
#include "src/node/cell/cell_record.h"

/* Incomplete groups. A writer that fails leaves one, and the oldest gives way.
 */
#define CELL_MIRROR_GROUPS_MAX 16

struct cell_group {
    uint64_t id;
    uint64_t number; /* of its first record; 0: the slot is free */
    uint32_t count;
    struct buffer entries;
};

struct cell_mirror {
    struct map versions;
    struct cell_group groups[CELL_MIRROR_GROUPS_MAX];
    struct buffer news; /* not merged yet */
    uint64_t horizon;   /* the highest that was read or followed; 0: none */

    /* Not 0: the topic has erasures that are yet to be taken, so only those
     * that this node has made count as lacking. */
    uint64_t backlog_node;
};

void cell_mirror_init(struct cell_mirror *m, uint64_t seed);

/* Frees everything; the mirror is then empty and can be used again. */
void cell_mirror_clear(struct cell_mirror *m);

/* Takes the record with this number. Its entries wait for cell_mirror_merge().
 */
void cell_mirror_add(struct cell_mirror *m,
                     uint64_t number,
                     const struct cell_record *record);

/* Raises the registry's horizon if that is due, and returns it. Call it before
 * the next two functions. */
uint64_t cell_mirror_follow(struct cell_mirror *m,
                            struct registry *r,
                            uint64_t wall_ms);

/* Applies all that waits in one step, so no outdated entry takes effect. */
void cell_mirror_merge(struct cell_mirror *m, struct registry *r, bool catalog);

/* The records below `first` are gone. False: no key's latest version was. */
bool cell_mirror_trim(struct cell_mirror *m, uint64_t first);

/* Drops the erasures that have left the registry (cell_archive.h). Nothing may
 * wait for cell_mirror_merge(). */
void cell_mirror_drop_archived(struct cell_mirror *m, struct registry *r);

/* Appends the entries that changed after `*edition` and that the topic lacks.
 */
void cell_mirror_lacking(const struct cell_mirror *m,
                         struct registry *r,
                         bool catalog,
                         uint64_t *edition,
                         struct buffer *out);

#endif
