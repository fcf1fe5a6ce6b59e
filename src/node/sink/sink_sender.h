/* SPDX-License-Identifier: Apache-2.0 */
/* A sink's requests: batches are made of its queue, sent, and tried again until
 * they are taken or parked. What an answer means:
 *
 *     2xx                        delivered
 *     410                        the sink is paused
 *     400, 409, 413, 422, 500    an event may be at fault: the batch is halved,
 *                                and one that fails alone too often is parked
 *     anything else, or none     the backend is: the same again, for ever */
#ifndef NODE_SINK_SINK_SENDER_H
#define NODE_SINK_SINK_SENDER_H

#include "base/container/list.h"
#include "src/node/control/backend.h"
#include "src/node/control/call.h"
#include "src/node/sink/sink_options.h"
#include "src/node/sink/sink_queue.h"
#include "src/node/sink/sink_record.h"

struct sink_sender {
    const struct sink_record *record;
    const struct sink_options *options;
    struct backend *backend;
    struct sink_queue queue;
    struct list batches; /* out, or waiting for another try */
    size_t batch_count;
    size_t call_count;
    bool paused;
    uint64_t hold_ms; /* until then nothing is sent: Retry-After */
    uint64_t due_ms;  /* for sink_sender_pump() */
    uint64_t random;
    uint64_t delivered;
    uint64_t gaps;
    char failure[CALL_FAILURE_BYTES_MAX]; /* "": no batch has any */
    uint64_t tell_ms;                     /* before which no other is logged */
    bool told;
    void (*answered)(struct sink_sender *sender); /* after each call */
};

/* `record` and `options` are borrowed; `answered` is the caller's to set. */
void sink_sender_init(struct sink_sender *s,
                      const struct sink_record *record,
                      const struct sink_options *options,
                      const struct sink_cursor *cursor);

/* When no call is out, or none will come back. */
void sink_sender_done(struct sink_sender *s);

/* Send what is due, and set `due_ms`. */
void sink_sender_pump(struct sink_sender *s);

/* Send nothing, or go on, at once then. */
void sink_sender_pause(struct sink_sender *s, bool paused);

#endif
