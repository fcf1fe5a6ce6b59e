/* SPDX-License-Identifier: Apache-2.0 */
/* Replays of namespaces with `keep = latest`.
 *
 * Such a replay reads in *rounds*. A round has a fixed end, its *horizon*, and
 * gives each channel that has changed the event that was its winner there. So a
 * slow reader gets every channel once in a round, however busy some are. The
 * next round ends where the shard has walked to meanwhile.
 *
 * A *paced* reader takes no event live, so each update begins such a replay.
 * After a round with events, the replay *rests* for the reader's interval. It
 * turns live after a round without any, so the next update comes at once.
 *
 * A *snapshot* is a round from the first place that leaves out removals. While
 * it lasts, the reader has the vector `snapshot` beside its position, also in
 * its cursors (proto/appsync/cursor.h). That covers the events that the node
 * had when the snapshot began, and the reader needs no removal among them, on
 * any node. At the end of the round it is merged into the position.
 *
 * A reader is *reset* if it lacks a removal that the log has forgotten, or if
 * its cursor stays ahead of this node, whose values it might have replaced
 * already. It is told so by a gap, and a new snapshot follows. replay_ended.h
 * has further causes, and so has `stale` in log_page.h.
 *
 * A reader of a single channel needs no reset for a forgotten removal: it gets
 * the value, if there is one. A node that has caught up from a peer with a
 * damaged value reports that damage as its own, until a peer with an intact
 * copy returns. */
#ifndef NODE_REPLAY_REPLAY_LATEST_H
#define NODE_REPLAY_REPLAY_LATEST_H

#include <stdbool.h>

struct log_page;
struct replay_page;
struct shard;
struct vector;

/* Before a page is read: begin a round if the last has ended. */
void replay_latest_begin(const struct shard *shard, struct replay_page *page);

/* The vector that covers the removals which the page can leave out. */
const struct vector *replay_latest_known(const struct replay_page *page);

/* Before the records of `read` are added. False: the page gets none of them,
 * because its members were reset or must wait for the log. */
bool replay_latest_accept(struct shard *shard,
                          struct replay_page *page,
                          const struct log_page *read);

/* After that: advance the page's cursor, and end the round. */
void replay_latest_end(const struct shard *shard,
                       struct replay_page *page,
                       const struct log_page *read);

#endif
