/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a subscription's first events apart from its subscribe_success. SST's
 * Go client and AWS's Android library listen only after another thread has
 * handled that response, and lose or stall on events that come with it.
 *
 * The subscription is suspended (subscriber.h) for a time that begins when the
 * response is written to the socket. A slow network can deliver both at once
 * after a mere delay, so the pause can first wait for the pong to a ping behind
 * the response.
 *
 * A connection has one such ping under way. The subscriptions that begin
 * meanwhile share the next one, which follows the pong. npm's ws ends a
 * connection on which many pings arrive at once. */
#ifndef NODE_FANOUT_DELIVERY_PAUSE_H
#define NODE_FANOUT_DELIVERY_PAUSE_H

#include "src/node/delivery/subscription.h"

struct shard;

/* Only the time in which the node reads from the client counts. */
#define DELIVERY_PAUSE_PONG_MS_MAX 1000

/* The response has just been appended to the client's output. */
void delivery_pause_begin(struct subscription *s, bool pings);

/* The output of a client that `has_waiters` was given to its socket. */
void delivery_pause_write(struct client *c);

/* A connection gets its own events before their publish_success, so its publish
 * to a paused channel must wait. Returns when to try again, or 0. The node may
 * not read the client meanwhile, so that pause awaits no pong any more. */
uint64_t delivery_pause_await(struct client *c, struct bytes channel);

void delivery_pause_pong(struct client *c, uint32_t pong);
void delivery_pause_drop(const struct subscription *s);

uint64_t delivery_pause_due_ms(const struct shard *shard);
void delivery_pause_tick(struct shard *shard);

#endif
