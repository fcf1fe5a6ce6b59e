/* SPDX-License-Identifier: Apache-2.0 */
/* Applies floors (base/event/window.h) to a log. A floor names a time and the
 * ends of partitions, and the index needs places.
 *
 * A floor ends before the first record of its namespace that is too new for it:
 * a node's record that counts since its time, or an engine's record that
 * follows its end of that partition. It passes the records of other namespaces,
 * and all records that this log took before its time.
 *
 * The log's marks of arrival say which those are. A floor of a source pins the
 * marks that it has used (storage/index/log_taken.h), so each start finds the
 * same place.
 *
 * A node whose clock is ahead dates a floor in the future. Until that time, the
 * floor expires only what its age limit would expire by this node's clock.
 *
 * Rare exceptions to the guarantees (doc/reference/edge-cases.md):
 *
 * - After a window is shortened, a node with a stalled disk can serve the
 *   earlier window until the problem disk_stalled ends.
 * - An expired event can return when its window is lengthened, if a node is
 *   away during the change, or if another node edits the namespace at that
 *   moment. Reloading the same change on all nodes is safe.
 * - If an event reaches a node after a newer event of its namespace, that node
 *   expires it only when the newer one expires. If the window is lengthened
 *   before then, the older event can return.
 * - A node that first reads a source after the window was lengthened can serve
 *   expired records, if they have no time, or if it gets them after a newer
 *   record of another partition.
 * - A node that joins or was away can serve a source's expired events until
 *   their `time` is older than `age_max`. A `time` does not count if it is over
 *   a minute ahead when the node gets the event.
 * - If a window is lengthened on a node whose clock is ahead, it grows only
 *   when the other clocks reach that time. */
#ifndef STORAGE_UPKEEP_LOG_FLOOR_H
#define STORAGE_UPKEEP_LOG_FLOOR_H

#include "base/buffer.h"
#include "storage/log/log.h"

/* Zeroed, no floor has been applied. */
struct log_floor_state {
    uint64_t now_ms;    /* the caller sets it; 0: no floor is in the future */
    uint64_t digest;    /* of what the index has */
    uint64_t progress;  /* of the records that can extend a floor */
    bool open;          /* the log has no record that is newer than a floor */
    uint64_t until_ms;  /* the latest of all floors */
    struct vector ends; /* the highest of all floors */
};

/* The ends for a floor of that window, which the namespace has until `now_ms`.
 * They are views into the empty buffer `room`, and are empty if the namespace
 * has neither a source nor an engine's records. Any thread. */
struct log_floor_ends log_floor_find_ends(struct log *log,
                                          const struct log_window *w,
                                          bool has_source,
                                          uint64_t now_ms,
                                          struct buffer *room);

/* Make `floors` the log's floors; those of one namespace are adjacent. Call it
 * with `changed` when the list has changed, before the windows grow. Call it
 * without now and then, as a node that catches up gets older events. Only the
 * log thread, or before it runs. RC_IO. */
[[nodiscard]] int log_floor_apply(struct log *log,
                                  struct log_floor_state *state,
                                  const struct log_floor *floors,
                                  size_t count,
                                  bool changed,
                                  struct why *why);

#endif
