/* SPDX-License-Identifier: Apache-2.0 */
/* What a sender records for operators: its requests, why it parks an event, and
 * what it waits for. */
#ifndef NODE_SINK_SINK_OUTCOME_H
#define NODE_SINK_SINK_OUTCOME_H

#include "proto/appsync/answer.h"
#include "src/node/sink/sink_sender.h"

/* The call of a batch, or of the check, has returned, and the sender has not
 * acted on it yet. */
void sink_outcome_batch(struct sink_sender *s,
                        const struct sink_batch *b,
                        const struct call *call);
void sink_outcome_check(struct sink_sender *s, const struct call *call);

/* Store the batch's only event as parked. */
void sink_outcome_parked(struct sink_sender *s, const struct sink_batch *b);

/* Record a gap in one channel, or in all if `channel` is empty. Returns what
 * the receiver gets for it; NULL for erased events, which are not lost. */
struct event *sink_outcome_gap(struct sink_sender *s,
                               const struct answer_gap *gap,
                               struct bytes channel);

/* When a failed batch is retried at the earliest, in Unix time; 0: it is in
 * flight, or the time depends on another request. */
uint64_t sink_outcome_retry_ms(const struct sink_sender *s,
                               const struct sink_batch *b);

/* Fill in the waits and the blocking events. */
void sink_outcome_waits(const struct sink_sender *s, struct sink_lease *ret);

#endif
