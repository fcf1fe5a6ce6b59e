/* SPDX-License-Identifier: Apache-2.0 */
/* The response to an NDJSON request: a status and one line for each result.
 *
 * Lines wait here until the response has started, and while the client's send
 * buffer is full. That buffer never exceeds limits.send_buffer_max, so the node
 * goes on reading a client that reads only after it has sent everything. */
#ifndef NODE_HTTP_LINE_RESPONSE_H
#define NODE_HTTP_LINE_RESPONSE_H

#include "base/moment.h"
#include "src/node/http/line_queue.h"

struct client;

#define LINE_RESPONSE_TYPE "application/x-ndjson"

/* The node has given up on the body. The cause's own status would be wrong:
 * after 408, 429 or a 5xx, curl and proxies repeat the request, and so do some
 * clients after 401. They would store lines twice, or continue a pipe behind
 * the lost lines and report a success. */
#define LINE_RESPONSE_STATUS_CUT 409

/* The same, if the cause lies with the node and the sender has declared with
 * Idempotency-Key that a repetition is safe. Retry loops give up at a 4xx, so
 * every restart of a node would otherwise truncate their streams. It is a 5xx
 * that curl --retry leaves alone, because curl cannot rewind a pipe. */
#define LINE_RESPONSE_STATUS_REPEAT 507

struct line_response {
    int status; /* it has no effect once the response has started */
    bool started;
    struct line_queue queue;
    struct buffer chunk; /* the part of one line that found no room */
};

void line_response_init(struct line_response *r);
void line_response_done(struct line_response *r);

/* Send the status and the headers, unless they were sent already. */
void line_response_start(struct line_response *r,
                         struct client *c,
                         struct moment now);

/* The line ends with its only line feed. */
void line_response_add(struct line_response *r,
                       struct client *c,
                       struct bytes line);

/* Move waiting lines to the send buffer. True: the response has started and no
 * line waits. */
bool line_response_flush(struct line_response *r, struct client *c);

/* End the body, after a flush that returned true. */
void line_response_end(struct client *c);

#endif
