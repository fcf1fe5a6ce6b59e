/* SPDX-License-Identifier: Apache-2.0 */
/* The records (client_record.h) of WebSockets and event streams. Whoever ends a
 * connection says why, which starts its record. Its subscriptions are added as
 * they are dropped, and the ring takes the record when the socket closes. */
#ifndef NODE_PRESENCE_CONNECTION_RECORD_H
#define NODE_PRESENCE_CONNECTION_RECORD_H

#include "src/node/client/client_record.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/delivery/reader_trace.h"

struct subscription;

/* That one record keeps. */
#define CONNECTION_RECORD_SUBSCRIPTIONS_MAX 200

/* X(name, reason, message). The reasons are public names. */
#define CONNECTION_END_MAP(X)                                              \
    X(CLIENT, "client_closed", "the client closed the connection")         \
    X(VANISHED,                                                            \
      "client_vanished",                                                   \
      "the client's socket closed without a WebSocket close frame")        \
    X(NETWORK, "network_error", "the connection was reset or failed")      \
    X(SILENCE,                                                             \
      "silence",                                                           \
      "the client acknowledged nothing for limits.silence_timeout")        \
    X(REPLACED,                                                            \
      "replaced",                                                          \
      "it gave way to a newer one at limits.user_connections_max")         \
    X(STALLED,                                                             \
      "slow_consumer",                                                     \
      "the client kept sending but read nothing for limits.write_timeout") \
    X(SLOW,                                                                \
      "slow_consumer",                                                     \
      "the client read so slowly that its events left the log")            \
    X(MISSED,                                                              \
      "events_missed",                                                     \
      "events that the client was due are not in this node's log")         \
    X(PROTOCOL,                                                            \
      "protocol_error",                                                    \
      "the client violated the WebSocket protocol")                        \
    X(TOO_LARGE,                                                           \
      "message_too_large",                                                 \
      "the client sent a message above the size limit")                    \
    X(FLOOD,                                                               \
      "protocol_error",                                                    \
      "the client sent more than the node could keep for it")              \
    X(TIMEOUT, "timeout", "a message took too long to arrive")             \
    X(OVERLOADED,                                                          \
      "overloaded",                                                        \
      "limits.unfinished_bytes_max had no room for its message")           \
    X(STREAM, "stream_ended", "the stream has finished or was abandoned")  \
    X(SHUTDOWN, "shutdown", "the node is shutting down")                   \
    X(ISOLATED, "isolated", "the node reaches too few of its peers")       \
    X(BEHIND, "isolated", "the node is behind its peers")                  \
    X(UNFIT, "isolated", "the node cannot store events")                   \
    X(OPERATOR, "operator", "an operator closed the connection")           \
    X(UNKNOWN, "unknown", "the connection has ended")

enum connection_end {
#define X(name, reason, message) CONNECTION_END_##name,
    CONNECTION_END_MAP(X)
#undef X
};

/* A subscription in a record, or a view of one that is open. */
struct connection_subscription {
    struct connection_subscription *next; /* in its record */
    struct bytes id;                      /* empty for a stream */

    /* A topic's name (subscription.h). In a record, a stream has all of its
     * patterns here, with spaces between them. */
    struct bytes pattern;
    struct bytes user;
    uint64_t began_ms;
    uint64_t position; /* the place up to which it has been given events */
    uint64_t behind;   /* places from there to the present */
    uint64_t replaying_ms;
    const struct subscription *open; /* NULL in a record */
    struct reader_trace trace;       /* only in a record */
    uint8_t mode;                    /* enum auth_mode */
    bool replaying;
    uint16_t interval_ms;             /* 0: it is not paced */
    struct eligibility_limits limits; /* of its first pattern */
};

/* The client has become a WebSocket or a stream, and is listed from now on. The
 * other functions do nothing for a client that is not. */
void connection_record_open(struct client *c);

/* Why it ends; the first call counts. `code`: of the WebSocket close, or 0. */
void connection_record_end(struct client *c,
                           enum connection_end end,
                           uint16_t code);
void connection_record_problem(struct client *c,
                               enum problem problem,
                               uint16_t code);

/* For a protocol's `leave`: record a shutdown unless the client already has a
 * reason. Returns the message for the client. */
const char *connection_record_leave(struct client *c);

/* The last call of a format's `dropped`. It takes the subscription's trace. */
void connection_record_dropped(struct subscription *s);

/* For a protocol's `close`. */
void connection_record_close(struct client *c);

/* Views of a listed client and of a subscription, the latter without `pattern`.
 * They are valid until the client or the subscription changes. */
void connection_record_view(const struct client *c, struct client_record *ret);
void connection_record_view_subscription(const struct subscription *s,
                                         struct connection_subscription *ret);

#endif
