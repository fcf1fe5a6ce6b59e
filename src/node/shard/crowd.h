/* SPDX-License-Identifier: Apache-2.0 */
/* The share of connections. A node cannot know who connects before it has spent
 * a connection on it, so it keeps some free: it closes connections of the
 * heaviest user for as long as that user has more than its share (share.h).
 * A user with fewer than SHARE_RATIO connections never loses one.
 *
 * A poll gets 503 and a WebSocket close code 1013. The node does not wait for
 * the peer's half of the close. */
#ifndef NODE_SHARD_CROWD_H
#define NODE_SHARD_CROWD_H

struct shard;

/* Call it at most once a turn, if the shard's `crowd_changed` is set. */
void crowd_thin(struct shard *shard);

#endif
