/* SPDX-License-Identifier: Apache-2.0 */
/* A sink asks every shard of every node which events its clients have confirmed
 * (src/node/delivery/confirm.h).
 *
 *     question  {"events": "..."}      origin and sequence, 32 hex digits each
 *     part      {"confirmed": "0110"}  one digit for each event
 *
 * A node that is missing, late or too old confirms nothing, and the responses
 * of the others still count. */
#ifndef NODE_SINK_SINK_CONFIRM_H
#define NODE_SINK_SINK_CONFIRM_H

#include "base/event/vector.h"
#include "src/node/common/call.h"
#include "src/node/survey/survey.h"

#define SINK_CONFIRM_EVENTS_MAX 500
#define SINK_CONFIRM_TIMEOUT_MS 1500

/* Of one shard. The main thread runs more than this of each topic. */
#define SINK_CONFIRM_CALLS_MAX 24

extern const struct survey_topic sink_confirm_topic;

/* `done` is called within the timeout, unless this node's main thread is stuck.
 * NULL: too many are running; ask again later. */
struct call *sink_confirm_ask(struct shard *shard,
                              const struct vector_entry *events,
                              size_t count,
                              call_done *done,
                              void *owner);

/* In `done`: which events are confirmed. After a failure, none is. True: a node
 * is stopping, so its confirmations will come through the registry. */
bool sink_confirm_read(const struct call *call, size_t count, bool *ret);

/* Its `done` will not be called. */
void sink_confirm_cancel(struct call *call);

/* confirm_hand_over(), if it is due, of the events that a sink may ask about.
 */
void sink_confirm_tick(struct shard *shard);

#endif
