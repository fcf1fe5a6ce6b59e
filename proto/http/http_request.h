/* SPDX-License-Identifier: Apache-2.0 */
/* An incremental HTTP/1.1 request parser with limits: llhttp in strict mode,
 * and what llhttp leaves to its user.
 *
 * One parser serves one connection, request after request. Refused because two
 * parties could read it differently (RFC 9112, 6.3 and 11.2): two
 * Content-Lengths, a length beside Transfer-Encoding, a coding other than one
 * final "chunked", a bare CR or LF, obs-fold, white space before a colon, a
 * control character other than tab, a target or name with bytes outside ASCII,
 * a request without exactly one Host (1.1) or with one that is no host. Values
 * may hold bytes from 0x80 on, which mean nothing here (RFC 9110, 5.5).
 *
 * Of `head_bytes_max`, the path may take half. The query of a POST gets 8
 * times as much in addition. */
#ifndef PROTO_HTTP_HTTP_REQUEST_H
#define PROTO_HTTP_HTTP_REQUEST_H

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/larger.h"
#include "proto/http/http_body.h"
#include "proto/http/http_head.h"

struct http_request;

struct http_request_limits {
    size_t target_bytes_max;
    size_t query_extra_bytes; /* by which a query may exceed that */
    size_t head_bytes_max;    /* request line and all fields together */
    size_t body_bytes_max;
    /* Asked of a head that tells of a longer body: whether that is used as it
     * comes (http_body_stream()), or else not read. NULL: none is. */
    bool (*streams)(const struct http_request *request);
    size_t post_query_bytes; /* of a POST, beyond all the limits above */
};

/* Whether a target is within the limits so far, with `piece` at `offset` of it.
 * `queried` keeps, from piece to piece, whether its query has begun in time. */
static inline bool http_request_target_fits(
    const struct http_request_limits *limits,
    struct bytes piece,
    size_t offset,
    bool *queried)
{
    size_t max = limits->target_bytes_max;
    size_t early = smaller(piece.len, max - smaller(offset, max));

    *queried = (offset > 0 && *queried) ||
               bytes_contain_text(bytes_of(piece.data, early), "?");
    return offset + piece.len <=
           max + (*queried ? limits->query_extra_bytes : 0);
}

enum http_request_method {
    HTTP_REQUEST_GET,
    HTTP_REQUEST_HEAD,
    HTTP_REQUEST_POST,
    HTTP_REQUEST_DELETE,
    HTTP_REQUEST_OPTIONS,
    HTTP_REQUEST_OTHER,
};

enum http_request_event {
    HTTP_REQUEST_MORE,   /* everything was consumed, the request goes on */
    HTTP_REQUEST_BODY,   /* the head stands and a body follows: see the views
                            below; call receive again, or answer and close */
    HTTP_REQUEST_READY,  /* a whole request stands */
    HTTP_REQUEST_FAILED, /* answer `status` with `reason` and close */
};

/* One for each connection. A body is held to `body_bytes_max`, or less once
 * that is said (http_body_limit()). */
struct http_request *http_request_new(const struct http_request_limits *limits);
void http_request_free(struct http_request *r);

/* Consume bytes up to the next event; `ret_consumed` counts them. After READY,
 * the request's views hold until http_request_next(); bytes that follow it (a
 * pipelined request, or the first WebSocket frames) are left unconsumed. */
enum http_request_event http_request_receive(struct http_request *r,
                                             struct bytes in,
                                             size_t *ret_consumed);

/* Look for the end of a chunked body in bytes that will be consumed later. `in`
 * follows the consumed bytes if it is the `first`, and otherwise the scanned
 * ones. True: the body ends in it, and `in` is shortened to that end. Only
 * http_request_receive() reports malformed framing. */
bool http_request_scan(struct http_request *r, bool first, struct bytes *in);

/* Forget the request that was ready and expect another. */
void http_request_next(struct http_request *r);

/* Whether any byte of a request has come that is not yet ready: tells a slow
 * sender from an idle connection. */
bool http_request_begun(const struct http_request *r);

/* Whether a valid head has arrived, so that its fields may be read. That stays
 * true if the body fails, because the earlier parts of a streamed body may
 * still be in use. */
bool http_request_has_head(const struct http_request *r);

/* After FAILED: 400, 413 (body), 414 (target), 417 (Expect), 431 (head), 501
 * (coding or method), 505 (version). */
int http_request_status(const struct http_request *r);

/* After FAILED: a sentence about it, which holds as long as the process. */
const char *http_request_reason(const struct http_request *r);

/* HTTP_REQUEST_OTHER until the request line has come. */
enum http_request_method http_request_method(const struct http_request *r);

const char *http_request_method_name(const struct http_request *r); /* "GET" */

/* The fields that have come so far, for http_request_field(). */
const struct http_head *http_request_so_far(const struct http_request *r);

/* A field's value by its name (any case), trimmed; empty data NULL when there
 * is none. Of a repeated field, the first. While a request is read, and after
 * FAILED, of the fields that have wholly come; a byte of theirs may be what it
 * failed for. */
static inline struct bytes http_request_field(const struct http_request *r,
                                              const char *name)
{
    return http_head_find(http_request_so_far(r), name);
}

/* After BODY and READY; the body is whole after READY only. */
struct bytes http_request_path(const struct http_request *r);  /* no query */
struct bytes http_request_query(const struct http_request *r); /* after '?' */
struct bytes http_request_body(const struct http_request *r);

/* The host and port of an absolute-form target; len 0 for any other. */
struct bytes http_request_authority(const struct http_request *r);

/* After BODY and READY: whether the peer expects the connection to stay open
 * for another request (RFC 9112, 9.3). */
bool http_request_keep_alive(const struct http_request *r);
bool http_request_1_0(const struct http_request *r); /* HTTP/1.0 */

/* Whether it asks to become a WebSocket (RFC 6455, 4.1): a GET of HTTP/1.1
 * whose Upgrade and Connection say so, without a body. The other fields of a
 * handshake are not looked at. */
bool http_request_upgrade(const struct http_request *r);

/* After BODY: whether the peer waits for "100 Continue" before it sends the
 * body (RFC 9110, 10.1.1). */
bool http_request_expects_continue(const struct http_request *r);

/* After BODY: the body, to be limited or dropped (http_body.h). After READY, to
 * let go of it. */
struct http_body *http_request_incoming(struct http_request *r);

/* How much memory it holds, unused room included. Between two requests that is
 * little, whatever they were. */
size_t http_request_held(const struct http_request *r);

/* After BODY and READY: all fields, for those that may be repeated. */
const struct http_head *http_request_head(const struct http_request *r);

#endif
