/* SPDX-License-Identifier: Apache-2.0 */
/* Events as sinks hold them. A gap is one too, without a channel (webhook.h),
 * so that it is sent, tried again and parked like any other. */
#ifndef NODE_SINK_SINK_EVENT_H
#define NODE_SINK_SINK_EVENT_H

#include "base/buffer.h"
#include "base/event/event.h"
#include "proto/appsync/answer.h"

/* As bytes, when it is parked; and back from the front of `rest`, or NULL. */
void sink_event_print(struct buffer *out, const struct answer_event *event);
struct event *sink_event_take(struct bytes *rest);

/* Reads the key's digest, the end mark and the version, which follow in a page
 * of the log and in a parked event. False: an older release has left some out.
 */
bool sink_event_take_tail(struct bytes rest, struct event *event);

/* An event with that tail, in a page of the log. */
void sink_event_print_keyed(struct buffer *out,
                            const struct answer_event *event);
struct event *sink_event_parse(struct bytes text);

/* A new, blank event that a sink of values sends in place of an erased one, so
 * that the endpoint does not keep an earlier value. Its content is `null`. */
struct event *sink_event_null(const struct event *erased);

/* Its name follows from what it says, and has the time of its end. An
 * engine's sequence has no time, so such a gap has `now_ms`. */
struct event *sink_event_of_gap(const struct answer_gap *gap, uint64_t now_ms);

#endif
