/* SPDX-License-Identifier: Apache-2.0 */
/* What an AppSync Events server says, as a client reads it: a frame of the
 * WebSocket, or the body that answers POST /event, which has the same members
 * without a type. What a server writes is answer's. */
#ifndef PROTO_APPSYNC_SERVER_MSG_H
#define PROTO_APPSYNC_SERVER_MSG_H

#include "base/buffer.h"
#include "base/bytes.h"
#include "proto/appsync/client_msg.h"
#include "proto/json/json.h"

enum server_msg_type {
    SERVER_MSG_NONE, /* no member "type": an HTTP body */
    SERVER_MSG_CONNECTION_ACK,
    SERVER_MSG_CONNECTION_ERROR,
    SERVER_MSG_KA,
    SERVER_MSG_SUBSCRIBE_SUCCESS,
    SERVER_MSG_SUBSCRIBE_ERROR,
    SERVER_MSG_UNSUBSCRIBE_SUCCESS,
    SERVER_MSG_UNSUBSCRIBE_ERROR,
    SERVER_MSG_PUBLISH_SUCCESS,
    SERVER_MSG_PUBLISH_ERROR,
    SERVER_MSG_DATA,
    SERVER_MSG_BROADCAST_ERROR,
    SERVER_MSG_ERROR,
    SERVER_MSG_GAP,
    SERVER_MSG_EVENTS,
    SERVER_MSG_LIVE,
    SERVER_MSG_PROGRESS,
    SERVER_MSG_END,
    SERVER_MSG_OTHER, /* of a later version: to be ignored */
};

#define SERVER_MSG_MISSED_UNKNOWN UINT64_MAX

/* One entry of "successful" or "failed". */
struct server_msg_outcome {
    uint64_t index;
    struct bytes identifier;
    struct bytes code; /* no data: it succeeded */
    struct bytes message;
};

struct server_msg {
    enum server_msg_type type;
    struct bytes id;
    struct bytes event;   /* of a data frame: the JSON text published */
    struct bytes channel; /* of a data frame, no data when it was not sent */
    struct bytes cursor;  /* likewise; of a subscribe_success too */
    struct bytes time;    /* of a data frame, when it was accepted; likewise */
    struct bytes identifier; /* and which it is; likewise */
    struct bytes events;     /* of a batch: its array, a view into the text */
    bool end;                /* the event, or the last one, ends its stream */
    bool still_open;         /* of a publish: a handler dropped the end */
    bool empty;              /* of an end: the channel has no event */
    bool filtered;           /* of a subscribe_success: the filter applies */
    bool isolated;           /* of a ka: the node cannot show new events */
    struct bytes reason;     /* of a gap or an end */
    struct bytes from;       /* of a gap: a cursor */
    struct bytes to;         /* likewise */
    uint64_t missed;         /* of a gap, or SERVER_MSG_MISSED_UNKNOWN */
    uint64_t timeout_ms;     /* of connection_ack: connectionTimeoutMs, or 0 */
    size_t error_count;
    struct bytes error_type; /* of the first error */
    struct bytes error_message;
    struct bytes error_urls; /* its array, a view into the text; or empty */
    size_t successful_count;
    size_t failed_count;
    struct server_msg_outcome successful[CLIENT_MSG_EVENTS_MAX];
    struct server_msg_outcome failed[CLIENT_MSG_EVENTS_MAX];
};

/* Read one frame or body. Members that are not known are passed over. Views
 * point into `scratch`, which is cleared first. RC_MALFORMED: not JSON, a known
 * member is of another type than doc/reference/websocket.md says, or there are
 * more outcomes than a publish has events. RC_TOO_LARGE: `text` is longer than
 * the cap of `scratch`. */
int server_msg_parse(struct bytes text,
                     struct buffer *scratch,
                     struct server_msg *ret);

/* Classifies an HTTP response that is not the expected one, by the rule in
 * doc/reference/http.md. RC_BUSY: try again. RC_DENIED: a final refusal.
 * RC_NOT_FOUND: weir did not send it, so it is an outage if the URL has worked,
 * and otherwise a wrong URL. */
int server_msg_classify(int status, struct bytes body);

/* Reads the rest of an event's value, whose first token is `first`, and returns
 * all of its text. Unlike json_skip(), it does not count the levels around the
 * event, which may itself have JSON_DEPTH_MAX. False: it is not JSON. */
bool server_msg_payload(struct json *j,
                        struct json_token first,
                        struct bytes *ret);

#endif
