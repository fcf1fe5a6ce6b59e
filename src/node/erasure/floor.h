/* SPDX-License-Identifier: Apache-2.0 */
/* Floors (base/event/window.h) in the registry. The node that changes the
 * catalog stores them ahead of the change, so a node that was away also learns
 * of windows that it has never had:
 *
 *     "floor/NAMESPACE/VERSION"     u64 until_ms, age_max_ms, events_max and
 *                                   bytes_max; blobs last and aged
 *
 * The blobs are a struct log_floor_ends. Releases before 0.20.0 neither write
 * nor read them, and end a floor by its time alone.
 *
 * VERSION names the definition that was replaced. A node that repeats a change
 * before it has heard of it writes the same key, and the earlier time wins.
 *
 * VERSION is 0 when a namespace first keeps values. So a node that makes that
 * change long after its cluster, from whatever definition, expires no value. */
#ifndef NODE_ERASURE_FLOOR_H
#define NODE_ERASURE_FLOOR_H

#include "base/buffer.h"
#include "base/event/window.h"
#include "cluster/shared/registry.h"

#define FLOOR_PREFIX "floor/"
#define FLOOR_COUNT_KEPT 4096

/* Zeroed, it is empty. The floors of one namespace are adjacent. */
struct floor_list {
    struct log_floor *items;
    size_t count;
    struct buffer names;
};

/* Replace the list with all floors of the registry. */
void floor_list_read(struct floor_list *list, struct registry *r);
void floor_list_done(struct floor_list *list);

/* A namespace's window changes from `before` to `after` at `wall_ms`; NULL: the
 * namespace is deleted. Store a floor if events could return, and remove the
 * floors that it outdoes. */
void floor_put(struct registry *r,
               uint64_t wall_ms,
               uint64_t version,
               const struct log_window *before,
               struct log_floor_ends ends,
               const struct log_window *after);

/* After floor_put(): if `version` got no floor, it can get none later. A node
 * with an old copy of its data would replace that definition a second time. */
void floor_close(struct registry *r,
                 uint64_t wall_ms,
                 uint64_t version,
                 struct bytes name_space);

/* Date the floors that were stored after `edition` back to `wall_ms`: `all`, or
 * those of implicit namespaces, whose version is their time. */
void floor_backdate(struct registry *r,
                    uint64_t edition,
                    uint64_t wall_ms,
                    bool all);

/* The namespace keeps values. If it has no floor of version 0, store one that
 * expires nothing. */
void floor_note_latest(struct registry *r,
                       uint64_t wall_ms,
                       struct bytes name_space);

typedef bool floor_keeps_values(const void *context, struct bytes name_space);

/* Remove the floors from before `before_ms`, whose ordinary events no log has.
 * A node that was away, or a backup, can have values of any age. So the floors
 * of namespaces that keep values stay, and so do the newest
 * FLOOR_COUNT_KEPT, in case a deleted namespace is created again. */
void floor_sweep(struct registry *r,
                 uint64_t wall_ms,
                 uint64_t before_ms,
                 floor_keeps_values *keeps_values,
                 const void *context);

#endif
