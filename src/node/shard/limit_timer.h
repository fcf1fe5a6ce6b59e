/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the requests that wait for one of their user's limits (limit.h). Any
 * shard can use up or free a user's allowance, and shards do not wake each
 * other, so this timer polls the limiter.
 *
 * While a request waits for limits.user_connections_max, every shard probes the
 * connections of that user. The node cannot otherwise see that a client has
 * vanished, because a proxy acknowledges the packets in its place. A WebSocket
 * is closed if it does not respond to a ping. An event stream cannot respond,
 * and ending a live one could lose events. So one that is not new stays open,
 * and only gives up its place (limit_set_aside()). A dead stream ends when TCP
 * gives up, on this node (liveness.h) or on the proxy. Nobody is probed while
 * the user is within the limit. */
#ifndef NODE_SHARD_LIMIT_TIMER_H
#define NODE_SHARD_LIMIT_TIMER_H

#include <stdint.h>

struct shard;

uint64_t limit_timer_due_ms(const struct shard *shard);
void limit_timer_tick(struct shard *shard);

/* Run the requests whose wait is over, and free those whose client has gone.
 * A tick does this too. */
void limit_timer_retry(struct shard *shard);

#endif
