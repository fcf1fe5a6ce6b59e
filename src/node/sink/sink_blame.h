/* SPDX-License-Identifier: Apache-2.0 */
/* What a failed request of a sink points to: its size, one of its events, or
 * the receiver, or this node.
 *
 * An event is to blame when it fails, a later request succeeds, and the event
 * then fails again. A success before its first failure proves nothing, because
 * every outage begins that way.
 *
 * A sink parks an event only if the endpoint responds with a rejection. Parking
 * after any failure would park everything during an outage. The cost is that an
 * event that crashes the endpoint is retried forever. */
#ifndef NODE_SINK_SINK_BLAME_H
#define NODE_SINK_SINK_BLAME_H

#include "src/node/common/call.h"
#include "src/node/sink/sink_batch.h"

enum sink_blame {
    SINK_BLAME_RETRY,
    SINK_BLAME_CHECK, /* only evidence that the receiver works is missing */
    SINK_BLAME_PARK,
};

/* Whether the failure is typical of a receiver that is down. */
bool sink_blame_outage(const struct call *call);

/* Whether the receiver took too long, given the time that the call took. */
bool sink_blame_timeout(const struct call *call, uint64_t took_ms);

/* How much the failure suggests that only this node cannot reach the receiver.
 * Failures in a row must add up to SINK_BLAME_NODE_MIN. */
unsigned sink_blame_node(const struct call *call);

#define SINK_BLAME_NODE_MIN 6

/* Whether the failure counts towards tries_max. */
bool sink_blame_refusal(const struct sink_batch *b, const struct call *call);

/* Count the failure against a batch's event, if it has only one. `parked_run`
 * is the number of events that were parked since the last delivery. */
enum sink_blame sink_blame_event(struct sink_batch *b,
                                 const struct call *call,
                                 uint64_t tries_max,
                                 unsigned parked_run);

/* A receiver that rejects more events in a row than this may be broken, so its
 * 4xx statuses then need the same evidence as a 500, and a 500 leads to no
 * check: the receiver may accept only duplicates. */
#define SINK_BLAME_PARKED_RUN_MAX 16

#endif
