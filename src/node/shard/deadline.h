/* SPDX-License-Identifier: Apache-2.0 */
/* What time does to the clients of a shard: requests that take too long, idle
 * connections, goodbyes that are not answered, keep-alives that are due, peers
 * that take nothing, keys that end.
 *
 * Each deadline is in a list or a heap of its kind (client_queues, lease.h), so
 * nobody goes through all clients to find who is late. */
#ifndef NODE_SHARD_DEADLINE_H
#define NODE_SHARD_DEADLINE_H

#include "base/moment.h"

struct shard;

/* When deadline_expire() is due, on the monotonic clock; MOMENT_NEVER: nothing
 * is waited for. The end of a key is a wall clock's, and is put on this one by
 * how the two stood in the last step. */
uint64_t deadline_next_ms(const struct shard *shard);

/* Act on all that have passed. A client that is late with what it began is told
 * by its protocol; one that is idle, or owes us a close, is just closed. One
 * that takes no output is closed, but for WebSockets and event streams that
 * hold no part of the node's budget (unfinished.h): those may be slow. */
void deadline_expire(struct shard *shard);

#endif
