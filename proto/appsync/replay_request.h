/* SPDX-License-Identifier: Apache-2.0 */
/* Where a subscription begins, as a client asks for it:
 * doc/reference/replay.md. The same words come as a JSON object and as the
 * parameters of a query. */
#ifndef PROTO_APPSYNC_REPLAY_REQUEST_H
#define PROTO_APPSYNC_REPLAY_REQUEST_H

#include "proto/appsync/cursor.h"
#include "proto/appsync/problem.h"
#include "proto/json/json.h"

#define REPLAY_LAST_MAX 1000000
#define REPLAY_SECONDS_MAX UINT32_MAX
#define REPLAY_INTERVAL_MS_MAX 60000 /* a subscription stores it in 16 bits */

enum replay_kind {
    REPLAY_NONE,    /* from now on */
    REPLAY_AFTER,   /* everything that `after` does not cover */
    REPLAY_LAST,    /* the last `count` events */
    REPLAY_SECONDS, /* those of the last `count` seconds */
    REPLAY_SINCE,   /* those since `count`, in Unix milliseconds */
    REPLAY_ALL,     /* what the window holds */
};

struct replay_request {
    enum replay_kind kind;
    bool complete; /* of REPLAY_ALL: earlier events are reported as a gap */
    uint64_t count;
    struct cursor after; /* set only for REPLAY_AFTER */
};

/* What a reader can ask for besides (doc/reference/streams.md). */
struct reader_options {
    bool live;      /* a message at the end of the replay */
    bool until_end; /* it stops at the end of its channel's stream */
    bool batch;     /* one message for the events that are ready together */
    bool progress;  /* newer cursors while its channels are quiet */
    bool declines_progress; /* so that a filter does not imply it */
    bool observes;     /* "confirm":false: its pongs confirm nothing to sinks */
    bool shallow;      /* its wildcard stands for one segment */
    bool has_interval; /* it has sent intervalMs */
    uint64_t interval_ms; /* that number; UINT64_MAX: it is not a whole one */
    struct bytes filter;  /* filter.h; not yet checked. len 0: none */
};

/* Read the object that `first` begins, up to its end unless it is not JSON,
 * which the reader's next token then says. `scratch` takes what has escapes.
 * Returns the problem of a malformed request, cursor or time. */
enum problem replay_request_read(struct json *reader,
                                 struct json_token first,
                                 struct buffer *scratch,
                                 struct replay_request *ret);

/* Take one parameter of a query, decoded. True when it was one of ours; then
 * `ret_problem` says what is wrong with it, two of them in one query included,
 * or PROBLEM_NONE. `ret` begins zeroed. */
bool replay_request_take(struct bytes name,
                         struct bytes value,
                         struct replay_request *ret,
                         enum problem *ret_problem);

/* Take the text of a number as intervalMs. */
void replay_request_take_interval(struct bytes number,
                                  struct reader_options *ret);

/* As replay_request_take(), for live, until, batch and filter. */
bool replay_request_take_option(struct bytes name,
                                struct bytes value,
                                struct reader_options *ret,
                                enum problem *ret_problem);

#endif
