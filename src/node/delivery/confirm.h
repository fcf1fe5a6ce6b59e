/* SPDX-License-Identifier: Apache-2.0 */
/* The events that a shard's clients have confirmed, for sinks with
 * unconfirmed_after.
 *
 * When such a sink's events are rendered for a WebSocket subscription to one
 * channel, a ping follows them in the same buffer. The pong puts exactly those
 * events into the shard's table, which outlives the connection. Nothing is
 * inferred from positions, as resume does, because a position also covers
 * gaps, duplicates and skipped values.
 *
 * At any limit an event stays unconfirmed, and confirmations_dropped counts it.
 *
 * Each shard holds about 260,000 confirmations, each for a little longer than
 * the sink's delay. A stopping node hands its confirmations to its peers, which
 * need room for them too.
 *
 * A sink looks its due events up with a survey (src/node/survey/survey.h). The
 * confirmations of a stopping node travel in the registry. */
#ifndef NODE_DELIVERY_CONFIRM_H
#define NODE_DELIVERY_CONFIRM_H

#include "src/node/delivery/delivery.h"

struct shard;

/* A shard's table keeps an event for the sink's delay and the margin. For a
 * sink that is behind, it then keeps it as a spare while there is room. */
#define CONFIRM_EVENTS_MAX 262144
#define CONFIRM_MARGIN_MS 5000
#define CONFIRM_SPARE_MS 600000

/* Events that await a pong. Once the shard's limit is reached, a client may
 * have only CONFIRM_CLIENT_MIN, so silent clients cannot exclude the others. */
#define CONFIRM_SHARD_MAX 131072
#define CONFIRM_CLIENT_MAX 4096
#define CONFIRM_CLIENT_MIN 16

/* Follow the configured sinks. The first such sink creates `a->confirms`. */
void confirm_configure(struct delivery_arena *a, const struct shard_options *o);
void confirm_free(struct confirm_table *t); /* accepts NULL */

/* The longest unconfirmed_after of the channel's sinks, or 0. */
uint32_t confirm_delay_ms(const struct confirm_table *t, struct bytes channel);

/* The note's events have just been rendered. Returns true if they await the
 * client's next ping, which the caller sends after all its notes. Requires the
 * table. */
bool confirm_sent(const struct delivery *note);

void confirm_pong(struct client *c, uint32_t pong);

/* The client may discard the events of `s` that await a pong, so none must
 * confirm them. NULL stands for its subscriptions that have ended. */
void confirm_cancel(struct client *c, const struct subscription *s);

/* The subscription ends. A later pong still counts, as at a stream's end. */
void confirm_drop(const struct subscription *s);

bool confirm_has(const struct shard *shard, struct vector_entry event);

/* A shard that stops puts its table, without the `decided` events, into the
 * registry: confirmed/NODE/SHARD/N has the origin and sequence, 8 bytes each,
 * of up to 15,000 events. MOMENT_NEVER: it has nothing new, or does not stop.
 */
uint64_t confirm_hand_over_ms(const struct shard *shard);
void confirm_hand_over(struct shard *shard, const struct vector *decided);

/* On each node, the sinks' shard adds those events to its table as spares, and
 * removes the keys once none has changed for a minute. */
void confirm_take_over(struct shard *shard);

uint64_t confirm_due_ms(const struct shard *shard);
void confirm_tick(struct shard *shard);

#endif
