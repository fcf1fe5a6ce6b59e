/* SPDX-License-Identifier: Apache-2.0 */
/* A sink's second reader, which refills the shed lanes of its queue. It reads
 * one page of one channel at a time, so the lanes take turns and the first
 * reader can stay at the end of the log. */
#ifndef NODE_SINK_SINK_REFILL_H
#define NODE_SINK_SINK_REFILL_H

#include "src/node/sink/sink_sender.h"

struct sink_refill {
    struct sink_sender *sender;
    struct client *client;
    struct sink_lane *lane; /* whose page is awaited; NULL: none is */
    bool caught_up;
    bool failed; /* the log cannot be read */
};

/* `sender` is borrowed. Its `answered` is called after each page. */
void sink_refill_init(struct sink_refill *r, struct sink_sender *sender);
void sink_refill_done(struct sink_refill *r);

/* Whether no shed lane has yet to read any of the events up to `v`. */
bool sink_refill_covers(const struct sink_refill *r, const struct vector *v);

/* Ask for a page if a lane needs one. */
void sink_refill_pump(struct sink_refill *r);

/* Queue some of the parked events that an operator wants retried. */
void sink_refill_retries(struct sink_refill *r);

/* A few times a second: make room if failing channels fill the queue. */
void sink_refill_tend(struct sink_refill *r);

#endif
