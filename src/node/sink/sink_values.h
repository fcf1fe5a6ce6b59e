/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the receiver of a sink of values equal to a snapshot, even if it
 * applies whatever arrives last. These things could leave it wrong:
 *
 * - Another node has run the sink at the same time. A node's cursor is true
 *   only for its own requests, so each node keeps it in a record of its own.
 *   The holder goes back to the minimum of all such records (sink_start.h),
 *   however late they arrive and whether or not their node has crashed.
 * - The receiver clears its copy at a gap. So a gap *resets* the sink: it
 *   starts again with that gap, and all values follow.
 * - A request without a response takes effect after later ones. Its channels
 *   are read again SINK_VALUES_LATE_MS after it has failed.
 * - An operator retries a parked event that is no longer the channel's value.
 *
 * The functions are for a sender with `latest`. */
#ifndef NODE_SINK_SINK_VALUES_H
#define NODE_SINK_SINK_VALUES_H

#include "base/buffer.h"

struct answer_gap;
struct call;
struct event;
struct sink_batch;
struct sink_sender;
struct subscription;

#define SINK_VALUES_LATE_MS 60000
#define SINK_VALUES_LATE_BYTES_MAX ((size_t)1 << 20)

/* Begins zeroed. The sender frees `late`. */
struct sink_values {
    uint64_t reset;       /* the version of the record that began the run */
    uint64_t reset_place; /* where the log ended then; 0: the run had no gap */
    bool outdated;        /* it must send nothing more, and start again */
    uint64_t activity;    /* requests and responses at the last own record */
    struct buffer late;   /* u64 due_ms and blob channel, the earliest first */
};

/* A run begins with this subscription: queue the gap of a reset. */
void sink_values_begin(struct sink_sender *s, const struct subscription *sub);

/* A replay has a gap. `sub` is NULL if the gap is not that of a page. */
void sink_values_gap(struct sink_sender *s,
                     const struct subscription *sub,
                     const struct answer_gap *gap);

/* The request of a batch has failed. */
void sink_values_failed(struct sink_sender *s,
                        const struct sink_batch *b,
                        const struct call *call);

/* Whether a parked event is to be sent. If not, it is dropped, and the sink
 * sends the current state instead. */
bool sink_values_retry(struct sink_sender *s, const struct event *parked);

/* Call it regularly while the sink reads. It may set `outdated`. */
void sink_values_tend(struct sink_sender *s);

/* Write the queue's cursor to this node's record, if a request has begun or
 * ended since the last time, or `always`. Remove a reset that is delivered. */
void sink_values_note(struct sink_sender *s, bool always);

#endif
