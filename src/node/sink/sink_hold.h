/* SPDX-License-Identifier: Apache-2.0 */
/* A sink with `unconfirmed_after` holds each event in its queue until it is
 * due, and then asks all nodes whether a subscriber has confirmed it. It
 * finishes a confirmed event without a request, and releases any other to the
 * sender, also when the question fails. Gaps and parked events are not held.
 *
 * The delay counts from the event's time, so events that wait in the log behind
 * a full queue do not wait again. That time can mislead: a clock may be wrong,
 * a source's producer sets it, and a partition delays events. So the sink keeps
 * samples of what was visible on this node, and an event whose time contradicts
 * them counts from its arrival.
 *
 * An event that has arrived stays unconfirmed if the client unsubscribes before
 * its pong, because a library then discards events, or if the node has begun to
 * close the connection, except to stop. So does one of which the client got
 * another copy (sink_copies.h). */
#ifndef NODE_SINK_SINK_HOLD_H
#define NODE_SINK_SINK_HOLD_H

#include "src/node/sink/sink_sender.h"

struct sink_hold;

/* Call it before the queue has events. NULL: the sink sends every event. */
struct sink_hold *sink_hold_new(struct sink_sender *sender);
void sink_hold_free(struct sink_hold *h); /* accepts NULL */

/* Ask about the events that are due. Call it after sink_sender_pump(), whose
 * `due_ms` it lowers. It accepts NULL. */
void sink_hold_pump(struct sink_hold *h);

/* What to store with the cursor, valid until the next call. */
const struct sink_passed *sink_hold_passed(struct sink_hold *h);

/* The longest time for which an unfinished event has been due. */
uint64_t sink_hold_lag_ms(const struct sink_hold *h);

#endif
