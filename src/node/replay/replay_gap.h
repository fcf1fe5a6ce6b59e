/* SPDX-License-Identifier: Apache-2.0 */
/* What the members of a page are told that they cannot have: at most one gap a
 * page, before its events. What a gap says to clients is in
 * doc/reference/replay.md.
 *
 * A gap goes to all namespaces if the log cannot tell whose events it lacks
 * (storage/log/log_loss.h): they are damaged, an engine deleted them, or their
 * origin is forgotten. A node that catches up also cannot tell for a source's
 * events, for more than 256 namespaces, or if the names for a stand-in exceed
 * 255 bytes or include a deleted namespace. It may also give up an event that a
 * peer has just repaired.
 *
 * A damaged record has no readable identifier, so a gap's cursors may not
 * enclose it, and `missed` may leave it out. Around damaged or evicted events,
 * a wildcard also reads the records of other channels.
 *
 * Without history, a slow subscriber with cursors gets a gap and continues
 * live. One without cursors gets the events late, while the log has them.
 *
 * Rare exceptions to the guarantees (doc/reference/edge-cases.md):
 *
 * - When very many channels have lost events, the gap goes to their whole
 *   namespace.
 * - In a full log, a wildcard reader can get one gap too many.
 * - If events were deleted shortly before a stream began, a new node can report
 *   that the stream's beginning is missing. So can any node after a fork
 *   (doc/internals/replication.md). "Shortly" means within `abandon_after`, or
 *   five minutes without that setting. For `complete` it means within
 *   `age_max`.
 * - A cursor can skip a source's events without a gap, if the source was added
 *   and removed again after the cursor was made, or if a change of the source
 *   was undone. */
#ifndef NODE_REPLAY_REPLAY_GAP_H
#define NODE_REPLAY_REPLAY_GAP_H

#include "base/event/vector.h"

#include <stdbool.h>

struct log_page_break;
struct replay_page;
struct shard;

/* Their cursor covers `to` from now on, and they are not told. */
void replay_gap_pass(struct replay_page *page, const struct vector *to);

/* Its members are told, before they get its events, that what they had not seen
 * up to `to` is lost; their cursor covers that then. `reason` is as the
 * protocol names it, and not copied. A gap that the page had is replaced. */
void replay_gap_add(struct replay_page *page,
                    const struct vector *to,
                    const char *reason);

/* Let the page's gap end where its members' cursor is now. */
void replay_gap_extend(struct replay_page *page);

/* Whether a gap may still come; one behind what the page has is for the next
 * page, which begins with it. */
bool replay_gap_fits(const struct replay_page *page);

/* Of a page that was read up to `covered_place`: something at its end is
 * corrupt. */
void replay_gap_corrupt(struct shard *shard,
                        struct replay_page *page,
                        uint64_t covered_place);

/* Before it is read: decide the pending checks of its cursor (scope_check.h).
 * That can move the page to an earlier place. */
void replay_gap_check(const struct shard *shard, struct replay_page *page);

/* `to` is in a later epoch of its partition than the members, who are told that
 * the engine has lost records. False: that is for the next page. */
bool replay_gap_epoch(struct replay_page *page, struct vector_entry to);

/* It has met the present: the same for epochs without an event for it. */
void replay_gap_epochs(struct replay_page *page);

/* If the page has reached the break, pass it or leave it to the next page. */
void replay_gap_break(struct replay_page *page, const struct log_page_break *b);

/* It has met the present, and lacks the last events of an origin. */
void replay_gap_present(struct replay_page *page);

/* It has met the present, and its cursor is beyond the end of a partition. */
void replay_gap_beyond(const struct shard *shard, struct replay_page *page);

/* Before it is read: what its members have yet to see and has left the log
 * already. */
void replay_gap_begin(const struct shard *shard, struct replay_page *page);

/* Once it was read: whether more has left the log meanwhile. It then has no
 * events, only the gap: its members are told and read again from where they
 * are, unless it is read again itself. */
bool replay_gap_trimmed(struct shard *shard, struct replay_page *page);

/* Remove the forgotten origins from a cursor, so that its floor covers them.
 * The reader must have had their events, or a gap. */
void replay_gap_shed(const struct shard *shard, struct vector *at);

/* The lowest place that may hold an event which notBefore does not withhold
 * from the page's members. `ret` covers only events that it withholds. */
uint64_t replay_gap_early(const struct shard *shard,
                          const struct replay_page *page,
                          struct vector *ret);

#endif
