/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a subscription's first events apart from its subscribe_success. SST's
 * Go client and AWS's Android library listen only after another thread has
 * handled that response, and lose or stall on events that come with it.
 *
 * A pause begins when the response is written to the socket. A slow network can
 * deliver both at once after a mere delay, so the pause can also wait for the
 * pong to a ping behind the response.
 *
 * Nothing waits until an event comes during its subscription's pause. That
 * event and all later output are then held, in order, and count toward the send
 * buffer. Only another subscribe_success overtakes them, so that the pauses of
 * a connection overlap. */
#ifndef NODE_FANOUT_DELIVERY_PAUSE_H
#define NODE_FANOUT_DELIVERY_PAUSE_H

#include "base/buffer.h"

struct client;
struct shard;
struct subscription;

#define DELIVERY_PAUSE_PONG_MS_MAX 1000

/* Send `response` and pause. The client has no delivery notes. */
void delivery_pause_begin(struct subscription *s,
                          struct bytes response,
                          bool pings);

/* These three accept a client that is not `pausing`. */
void delivery_pause_pong(struct client *c, struct bytes payload);
void delivery_pause_drop(const struct subscription *s);
bool delivery_pause_awaits_pong(const struct subscription *s);

/* Where a pausing client's next output goes: events of `s`, or anything else if
 * that is NULL. */
struct buffer *delivery_pause_output(struct client *c,
                                     const struct subscription *s);

/* The same for a page of at most `bytes`. */
struct buffer *delivery_pause_page(const struct subscription *s, size_t bytes);

/* The size of a pausing client's held output without its pages, which alone
 * would fill the send buffer. */
uint32_t delivery_pause_bytes(const struct client *c);

/* A pausing client has no room for a live event of `s`. Returns false if the
 * event can wait in the log. Otherwise the next write has all held output. */
bool delivery_pause_yield(const struct subscription *s);

/* A pausing client's output is about to be written. Its notes are rendered. */
void delivery_pause_write(struct client *c);

uint64_t delivery_pause_due_ms(const struct shard *shard);
void delivery_pause_tick(struct shard *shard);

#endif
