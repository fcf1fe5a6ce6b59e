/* SPDX-License-Identifier: Apache-2.0 */
/* Advances the cursors of quiet subscriptions that ask for it.
 *
 * A cursor otherwise moves only with the reader's own events. Once it is older
 * than the log, a node that never had the events since then must report a gap.
 * The new cursor shares the write of a keep-alive or of a close, so it needs no
 * timer, and nothing is sent while the shard has no new events. */
#ifndef NODE_FANOUT_PROGRESS_H
#define NODE_FANOUT_PROGRESS_H

struct client;

void progress_send(struct client *client);

#endif
