/* SPDX-License-Identifier: Apache-2.0 */
/* What a sink sends, in each of its formats (doc/reference/sinks.md). */
#ifndef PROTO_BRIDGE_WEBHOOK_H
#define PROTO_BRIDGE_WEBHOOK_H

#include "base/buffer.h"
#include "base/event/event.h"

enum webhook_format {
    WEBHOOK_JSON,
    WEBHOOK_NDJSON,
    WEBHOOK_CLOUDEVENTS,
    WEBHOOK_CLOUDEVENTS_BATCH,
    WEBHOOK_CLOUDEVENTS_BINARY,
};

#define WEBHOOK_FORMATS \
    "json ndjson cloudevents cloudevents_batch cloudevents_binary"

/* What an event takes in a body beside its channel and content, at most. */
#define WEBHOOK_EVENT_EXTRA_BYTES 256

#define WEBHOOK_VERSION_LEN 25

struct webhook_sink {
    const char *name;
    bool values; /* the request has values, which get a version */
};

/* The version of a value, with a NUL. Of two events of a channel, the one that
 * wins has the higher text. `null` is above the value whose name it has. */
void webhook_version(const struct event *event,
                     char ret[WEBHOOK_VERSION_LEN + 1]);

/* Whether a request may hold more than one event. */
bool webhook_batches(enum webhook_format format);

/* Append the header fields, each with a line feed, and the body of a request,
 * to buffers that are empty. An event without a channel is a gap, which comes
 * alone: its content is that of answer_gap_object(). A batch may be empty. */
void webhook_print(enum webhook_format format,
                   struct webhook_sink sink,
                   const struct event *const *events,
                   size_t count,
                   struct buffer *fields,
                   struct buffer *body);

/* The id of a request with these events, wherever and whenever it is sent; with
 * one, that is its identifier. */
void webhook_id(const struct event *const *events,
                size_t count,
                uint8_t ret[16]);

#endif
