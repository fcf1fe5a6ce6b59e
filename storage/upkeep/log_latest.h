/* SPDX-License-Identifier: Apache-2.0 */
/* Keeping the values of namespaces with `keep = latest` on disk
 * (storage/index/index_latest.h).
 *
 * A value never moves, because each origin's records must stay in order. So a
 * trim passes over it, and goes on deleting behind it. The records that it has
 * passed are the log's *base*. They lie below their origins' low-water marks,
 * and only readers of values and peers read there. A sweep goes round the base
 * and deletes what has been superseded since.
 *
 * A trim waits for a pending value, unless the log lacks room. That value then
 * joins the base too, so that peers can get it, and leaves it by log_move().
 *
 * A removal stays until it is trimmed, is its channel's last record, and no
 * member can need it (log_owed.removals_from). The log then *forgets* it, and
 * a reader that lacks it must start again.
 *
 * The sweep also packs the base, whose values then take two to three times
 * their bytes. An origin with values in the base cannot be forgotten.
 *
 * A node that catches up deletes nothing for its age until it has its peers'
 * catalog, which says which namespaces keep values.
 *
 * A damaged value is not trimmed, and snapshots report a `corrupt` gap while it
 * exists. It is deleted (log.unrepaired) when it is known to be superseded. It
 * is also deleted when the node has caught up with all live members, and has
 * known of the damage for log.age_max, or for 25 seconds if that is longer.
 *
 * Rare exceptions to the guarantees (doc/reference/edge-cases.md):
 *
 * - A value is lost if every copy of it is damaged. The channel's readers can
 *   then differ until its next write.
 * - A removed value can return with a node that was forgotten, or that had
 *   never joined. If that node brings a write that no other node had, the nodes
 *   can disagree until the next write. Start such a node empty.
 * - A restored node can keep a removed value if its peers have lost values too,
 *   or if every node that knew of the removal is lost. Remove the value again.
 * - A value that reaches a node late can outlive `age_max` there, by less than
 *   `age_max`. A reader that then moves to another node can keep the value.
 * - After `keep` changes to latest, a node can lack a value until the next
 *   write, if concurrent writes had already pushed that event out of a small
 *   window.
 * - The log must remember each node that wrote a current value. Values from
 *   about 100 replaced nodes therefore break paging and shorten retention.
 *   Write old values again before that many nodes have been replaced. */
#ifndef STORAGE_UPKEEP_LOG_LATEST_H
#define STORAGE_UPKEEP_LOG_LATEST_H

#include "storage/log/log.h"

/* For the log thread. */

/* After log_window_change(): find the values of the namespaces that are
 * unready, which reads their records. RC_IO. */
[[nodiscard]] int log_latest_elect(struct log *log, struct why *why);

/* After log_window_expire(): take expired values out of the quota, and
 * removals that every member has. RC_IO. */
[[nodiscard]] int log_latest_expire(struct log *log, struct why *why);

/* One step of the sweep, whose length follows the number of records that were
 * added to the base or superseded there since the last. Returns how many it has
 * deleted, or an error as log_trim(). */
[[nodiscard]] int log_latest_sweep(struct log *log, struct why *why);

/* Rewrite the records in [from, until) where their pages are mostly empty, for
 * the sweep. Errors as log_trim(). */
[[nodiscard]] int log_latest_pack(struct log *log,
                                  uint64_t from,
                                  uint64_t until,
                                  struct why *why);

/* How many of the records that log_trim() has counted have joined the base
 * instead of leaving, since the last call. */
uint64_t log_latest_take_kept(struct log *log);

enum log_latest_need {
    LOG_LATEST_NONE,    /* the record may be deleted */
    LOG_LATEST_PENDING, /* it is not visible yet, and may become a value */
    LOG_LATEST_KEEP,
};

/* Decide whether a record may be deleted. A removal or an expired value that
 * must stay is charged to the quota as a removal. */
enum log_latest_need log_latest_review(struct log *log,
                                       uint64_t place,
                                       const struct record *record);

/* Delete damaged records of the base that are superseded, or that an earlier
 * call found at least `keep_ms` before `now_ms` (monotonic, above 0). Returns
 * how many, or an error as log_trim(). */
[[nodiscard]] int log_latest_give_up(struct log *log,
                                     uint64_t now_ms,
                                     uint64_t keep_ms,
                                     struct why *why);

/* For any thread. */

/* The place behind the last record of the base; 0: it never had one. */
uint64_t log_latest_base_end(struct log *log);

/* Whether values take so much more than their quota that sources, which cannot
 * be refused, must pause. */
bool log_latest_overfull(struct log *log);

/* Whether a copy that has `have` shares events with the log, and lacks a
 * removal that the log has forgotten. */
bool log_latest_outlived(struct log *log, const struct vector *have);

#endif
