/* SPDX-License-Identifier: Apache-2.0 */
/* The JSON messages of AppSync Events that clients send, on a WebSocket or in
 * POST /event. Says what is wrong with one as an enum problem. */
#ifndef PROTO_APPSYNC_CLIENT_MSG_H
#define PROTO_APPSYNC_CLIENT_MSG_H

#include "base/buffer.h"
#include "base/bytes.h"
#include "proto/appsync/credentials.h"
#include "proto/appsync/idempotency.h"
#include "proto/appsync/problem.h"
#include "proto/appsync/replay_request.h"

#define CLIENT_MSG_ID_BYTES_MAX 128
#define CLIENT_MSG_RESUME_BYTES_MIN 16 /* of weir-resume; at most as an id */
#define CLIENT_MSG_EVENTS_MAX 5        /* of a publish, as AWS has it */
#define CLIENT_MSG_EVENTS_MOST IDEMPOTENCY_KEYS_MAX /* by a setting */
#define CLIENT_MSG_EVENT_BYTES_MAX 245760           /* 240 KB */

enum client_msg_type {
    CLIENT_MSG_CONNECTION_INIT,
    CLIENT_MSG_SUBSCRIBE,
    CLIENT_MSG_UNSUBSCRIBE,
    CLIENT_MSG_PUBLISH,
    CLIENT_MSG_KA, /* some clients answer a ka with one: ignored */
    CLIENT_MSG_UNKNOWN,
};

struct client_msg {
    enum client_msg_type type;
    struct bytes text;    /* all of it */
    struct bytes id;      /* [a-zA-Z0-9-_+]{1,128}, or len 0 when it is not */
    struct bytes channel; /* as sent; not yet checked */
    struct credentials authorization;
    struct bytes presence; /* of a subscribe: JSON; len 0: none */
    bool cursors;          /* of a subscribe: with them, please */
    bool end;              /* of a publish: its last event ends the stream */
    bool ends_later;       /* of an NDJSON line: its request has end=true */
    struct reader_options options; /* of a subscribe */
    bool pace;     /* of a connection_init: slow me down, rather than refuse */
    bool window;   /* with `pace`: it asks for a publish window */
    bool failover; /* it leaves an isolated node by itself */
    bool events_utf8;   /* the events are known to be UTF-8 */
    uint64_t chain;     /* of a publish on a WebSocket; 0: none */
    size_t event_count; /* as sent, also when over the limit */
    /* What follows is mostly room, which is not cleared for each message. */
    struct bytes events[CLIENT_MSG_EVENTS_MOST]; /* unescaped JSON texts */
    struct idempotency idempotency; /* none, or a key for each event */

    struct problem_words words; /* set only with PROBLEM_OPTION */

    struct replay_request replay; /* of a subscribe */
};

/* As if nothing had been read: of CLIENT_MSG_UNKNOWN. */
void client_msg_clear(struct client_msg *msg);

/* Read one WebSocket message, with up to `events_max` events, which is from
 * CLIENT_MSG_EVENTS_MAX to CLIENT_MSG_EVENTS_MOST. `text` must be UTF-8, as
 * ws_stream guarantees: that is not checked again.
 * Returns PROBLEM_NONE, or the first problem; then
 * `ret->type` and `ret->id` are still what could be made out, so that the
 * answer can name them. Views point into `text` or `scratch`, which is cleared
 * first and whose cap must be at least the length of `text`
 * (PROBLEM_BODY_TOO_LARGE otherwise). Members may come in any order. Unknown
 * ones are skipped (aws-amplify sends `payload`), except for near misses
 * (option_name.h); known ones given twice are refused. What a message of its
 * type does not need is not judged, and `authorization` may be absent. Events
 * are checked to be strings, not to be JSON: see client_msg_event_problem(). */
enum problem client_msg_parse(struct bytes text,
                              size_t events_max,
                              struct buffer *scratch,
                              struct client_msg *ret);

/* Read the body of POST /event: the members channel, events, end and
 * idempotencyKeys. */
enum problem client_msg_parse_publish(struct bytes body,
                                      size_t events_max,
                                      struct buffer *scratch,
                                      struct client_msg *ret);

/* What is wrong with one event's text, if anything: too large, or not JSON. */
enum problem client_msg_event_problem(struct bytes event);

/* The same for a message's event, without checking UTF-8 a second time. */
enum problem client_msg_problem_at(const struct client_msg *msg, size_t index);

#endif
