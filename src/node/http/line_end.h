/* SPDX-License-Identifier: Apache-2.0 */
/* end=true in an NDJSON request. Each line is held back for a moment, because
 * it may be the last one. When the body is complete and all other lines have
 * succeeded, the held line is published with the mark, or else a closing null.
 * So a reader is never told that a stream with a failed line has finished.
 *
 * The response has one more line, which confirms the end or says what failed.
 */
#ifndef NODE_HTTP_LINE_END_H
#define NODE_HTTP_LINE_END_H

#include "base/buffer.h"
#include "base/moment.h"

struct publish;

/* doc/reference/streams.md promises at most 25 ms, which includes the timer's
 * delay. */
#define LINE_END_HOLD_MS 20

enum line_mark {
    LINE_UNMARKED,
    LINE_EARLIER, /* unmarked, but its request asks for the end */
    LINE_MARKED,  /* the event ends its stream */
    LINE_CLOSING, /* the same, but see handler_publish_closing() */
};

enum line_end_state {
    LINE_END_NONE,    /* not requested, given up, or reported */
    LINE_END_WAITING, /* for the rest of the body, or for results */
    LINE_END_DUE,     /* the last publish is to be made */
    LINE_END_LINE,    /* it is made: the held line, if there was one */
    LINE_END_NULL,    /* it is made: a null, whose result is the report */
};

struct line_end {
    enum line_end_state state;
    bool failed;        /* a line has */
    bool passed;        /* a line was not dropped by the handler */
    bool value_dropped; /* the newest line was, with keep = latest */
    struct buffer line; /* the held line; len 0: none */
    uint64_t due_ms;    /* when it is published without the mark */
};

void line_end_init(struct line_end *end, bool requested, size_t line_bytes_max);
void line_end_done(struct line_end *end);

/* Copy a line. No other line may be held. */
void line_end_hold(struct line_end *end, struct bytes line, struct moment now);

/* The held line is published or refused. */
void line_end_release(struct line_end *end);

/* The last event to publish, in LINE_END_DUE; len 0: none. `first`: the request
 * has published nothing yet. Call line_end_sent() once it has a slot. */
struct bytes line_end_last(const struct line_end *end,
                           bool first,
                           enum line_mark *ret_mark);
void line_end_sent(struct line_end *end, enum line_mark mark);

/* Print the result of one of the request's publishes, and note a failure or a
 * drop. `newest`: no later line has been published. */
void line_end_result(struct line_end *end,
                     const struct publish *publish,
                     bool newest,
                     struct buffer *out);

/* Print the last line of the response, once all results are known. */
void line_end_report(struct line_end *end, struct buffer *out);

#endif
