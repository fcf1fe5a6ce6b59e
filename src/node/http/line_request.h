/* SPDX-License-Identifier: Apache-2.0 */
/* The arrival of an NDJSON request's body, which decides when the response may
 * start and when the connection may close.
 *
 * nginx stops sending a body as soon as it sees the response's headers, and
 * Traefik and Caddy then drop lines from it without a trace. A request does not
 * show whether it has passed such a proxy, and a pause does not show whether
 * its sender waits for results or is only slow. So the response starts when the
 * body has arrived or the node has given up on it. To make that soon, up to
 * limits.body_bytes_max may be read ahead of the parser: the last part of a
 * body of known length, or any part of a chunked one.
 *
 * Only a sender that vouches for its path with Weir-Duplex gets the response
 * earlier. `Expect: 100-continue` is no such promise: curl adds it by itself,
 * and a proxy can pass it on without being full duplex.
 *
 * When the node gives up on a body, it reads past the rest: a client that is
 * still sending would otherwise fail before it has read its results. */
#ifndef NODE_HTTP_LINE_REQUEST_H
#define NODE_HTTP_LINE_REQUEST_H

#include "base/buffer.h"
#include "base/moment.h"

struct client;
struct http_request;

struct line_request {
    uint64_t unread;  /* bytes still to arrive; UINT64_MAX: it is chunked */
    uint64_t look_ms; /* when line_request_look() is due; MOMENT_NEVER */
    struct buffer ahead;
    size_t ahead_used;

    bool holds_response;
    bool duplex; /* the sender has asked for results while it sends */
    bool discarding;
    bool progress;
    unsigned quiet_looks;
    uint64_t look_bytes; /* that arrived since the last look */
    uint64_t discard_max_ms;
    uint64_t discard_until_ms;
};

/* Whether a complete head is that of an NDJSON publish. */
bool line_request_asked(const struct http_request *request);

void line_request_init(struct line_request *r,
                       struct client *c,
                       struct moment now);
void line_request_done(struct line_request *r);

/* So many bytes were taken from the connection. */
void line_request_count(struct line_request *r, size_t bytes);

/* No more of the body will arrive. */
void line_request_end(struct line_request *r);

/* Keep and count the bytes of the body in `in`, unless the rest of it is known
 * not to fit. Returns how many were kept. */
size_t line_request_read_ahead(struct line_request *r,
                               struct http_request *request,
                               struct bytes in);

/* The kept bytes. Add those that were parsed to `ahead_used`, and trim. */
struct bytes line_request_ahead(const struct line_request *r);
void line_request_trim(struct line_request *r);

/* No more is parsed. The caller drops and counts what still arrives. */
void line_request_discard(struct line_request *r, struct moment now);

/* Judge the sender's pace, if that is due. `delayed`: its input waits for the
 * node. False: it has sent for limits.idle_timeout since the discard began. */
bool line_request_look(struct line_request *r, struct moment now, bool delayed);

/* Whether any bytes have arrived since the last call. */
bool line_request_take_progress(struct line_request *r);

bool line_request_takes_response(const struct line_request *r);

/* Whether the body may never end, and its sender sees no result until then. */
bool line_request_is_blind_feed(const struct line_request *r);

/* Once the response is complete. `drained`: the socket has taken all of it. */
bool line_request_may_close(const struct line_request *r, bool drained);

#endif
