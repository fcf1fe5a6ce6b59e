/* SPDX-License-Identifier: Apache-2.0 */
/* The share of connections. A node cannot know who connects before it has spent
 * a connection on it, so it keeps some free: it closes connections of the
 * heaviest user for as long as that user has more than its share (share.h).
 * A user with fewer than SHARE_RATIO connections never loses one.
 *
 * The *idle* connections without a user share as one user: those on which the
 * node waits for a request or a close. They give way first, the oldest first,
 * but none within two seconds, so newcomers do not displace each other. A
 * trusted proxy's are exempt between two requests, because it may be sending
 * the next one.
 *
 * A poll gets 503 and a WebSocket close code 1013. The node does not wait for
 * the peer's half of the close. */
#ifndef NODE_SHARD_CROWD_H
#define NODE_SHARD_CROWD_H

#include <stdint.h>

struct shard;

/* It does nothing unless the shard's `crowd_changed` is set. */
void crowd_thin(struct shard *shard);

/* Wakes a quiet shard whose idle connections are still too new to be closed. */
uint64_t crowd_due_ms(const struct shard *shard);

#endif
