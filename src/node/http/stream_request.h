/* SPDX-License-Identifier: Apache-2.0 */
/* The query and the Last-Event-ID of a request for Server-Sent Events. */
#ifndef NODE_HTTP_STREAM_REQUEST_H
#define NODE_HTTP_STREAM_REQUEST_H

#include "proto/appsync/replay_request.h"
#include "src/node/delivery/subscription.h"

struct grant;

#define STREAM_NAME_BYTES_MAX 64

enum stream_format {
    STREAM_ENVELOPES,
    STREAM_BATCHES,
    STREAM_RAW,
    STREAM_RAW_BY_CHANNEL,
};

/* How a reader gets a cursor without an event. */
enum cursor_form {
    CURSOR_FORM_LINE,    /* an id without data, which some readers ignore */
    CURSOR_FORM_MESSAGE, /* an empty message named weir/cursor */
    CURSOR_FORM_ONCE, /* one such message, unless a stored event comes first */
    CURSOR_FORM_NONE,
};

/* What a request asks for. */
struct stream_request {
    const struct client *client;
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    const struct grant *grants[SUBSCRIPTION_PATTERNS_MAX];
    const struct grant *grant; /* the last of those */
    size_t pattern_count;
    struct reader_options options;
    enum stream_format format;
    char name[STREAM_NAME_BYTES_MAX + 1]; /* of its messages; may be empty */
    bool raw;
    bool failover;
    struct bytes cursors; /* overrides the choice of enum cursor_form */
    bool ended;           /* its Last-Event-ID is that of an `end` message */
    struct bytes token;   /* in the shard's text, as the next */
    struct bytes last_event_id;
    struct bytes channel; /* the last one, as it was sent */
    struct bytes presence;
    struct bytes sent_name;
    struct replay_request begin; /* last, because its cursor is not cleared */
};

/* Whether the request has the two headers that every EventSource sends. Many
 * libraries send them too. */
bool stream_request_is_event_source(const struct client *client);

/* Whether a polyfill uses this parameter in place of the header. */
bool stream_request_is_last_event_id(struct bytes name);

enum cursor_form stream_request_cursor_form(
    const struct stream_request *request);

/* Set `request` from the client's HTTP request, except for its grants. */
enum problem stream_request_read(struct client *client,
                                 struct stream_request *request);

#endif
