/* SPDX-License-Identifier: Apache-2.0 */
/* The trace of a subscription: the few positions from which follows, for any
 * event of its channels, whether it was sent. They are where it began, how far
 * it has come, and its gaps. A delivery adds nothing to them.
 *
 * A subscription that began in the present and has had no gap needs only its
 * first place, which fits its `trace` word. For any other, that word points to
 * a detail record of a few vectors. */
#ifndef NODE_DELIVERY_READER_TRACE_H
#define NODE_DELIVERY_READER_TRACE_H

#include "base/event/vector.h"

struct answer_gap;
struct reader_trace_detail;
struct subscription;

/* Beyond this many, the oldest two become one that is not exact. */
#define READER_TRACE_GAPS_MAX 16
#define READER_TRACE_RUNS_MAX 32

/* Of a subscription that has ended. Zeroed, it holds no memory. */
struct reader_trace {
    uint64_t first_place;
    uint64_t after_place;
    struct reader_trace_detail *detail; /* owned; may be NULL */
};

/* The subscription is new, and gets the events behind its after_place. */
void reader_trace_begin(struct subscription *s);

/* It begins in the past instead: at that place, behind what `at` covers. */
void reader_trace_found(struct subscription *s,
                        uint64_t place,
                        const struct vector *at);

/* How that start came about. `searching`: a replay of the `last` events has yet
 * to find the real one, and calls reader_trace_found() again. */
void reader_trace_start(struct subscription *s, bool searching, bool resumed);

/* Its notBefore has risen, to at most `ms`. */
void reader_trace_restrict(struct subscription *s, uint64_t ms);

/* It misses these events, whether its client is told or closed. */
void reader_trace_gap(struct subscription *s, const struct answer_gap *gap);

/* Places that a replay has passed without a gap and without sending anything,
 * because their events had expired before it began. */
struct reader_trace_run {
    uint64_t from;
    uint64_t to;
    bool mixed; /* several runs, and what was sent between them */
};

struct reader_trace_passes {
    size_t count;
    struct reader_trace_run runs[READER_TRACE_RUNS_MAX]; /* oldest first */
};

void reader_trace_add_run(struct reader_trace_passes *passes,
                          struct reader_trace_run run);
void reader_trace_pass(struct subscription *s,
                       const struct reader_trace_passes *passes);

/* It is about to end, and its client has confirmed what `at` covers. */
void reader_trace_confirm(struct subscription *s, const struct vector *at);

/* Its client has confirmed these events (confirm.h), and so has received the
 * earlier ones that it was sent. */
void reader_trace_receive(struct subscription *s,
                          const struct vector_entry *events,
                          size_t count);

/* It ends. `at` is the position of its replay, or NULL if it is live. Moves its
 * trace to `ret`, or frees it if that is NULL. */
void reader_trace_end(struct subscription *s,
                      const struct vector *at,
                      struct reader_trace *ret);
void reader_trace_done(struct reader_trace *trace);

/* The heap memory that it holds. */
size_t reader_trace_bytes(const struct reader_trace *trace);

/* An event of one of its channels, and its place in this node's log. */
struct reader_trace_event {
    uint64_t origin;
    uint64_t sequence;
    uint64_t time_ms;   /* see event_time_ms() */
    uint64_t place;     /* 0: the log does not have it, or it is not visible */
    bool expired;       /* it has left its channel's window by now */
    uint64_t apis_hash; /* of the present configuration, which has the window */
};

enum reader_trace_fate {
    READER_TRACE_SENT, /* into the connection's output */
    READER_TRACE_CONFIRMED,
    READER_TRACE_AHEAD,         /* the subscription has not reached it */
    READER_TRACE_BEFORE_LIVE,   /* it began later, without a replay */
    READER_TRACE_BEFORE_REPLAY, /* its replay began behind the event */
    READER_TRACE_BEFORE_RESUME, /* likewise, from a confirmed position */
    READER_TRACE_PASSED,        /* it had expired before the replay began */
    READER_TRACE_EARLY,         /* it precedes the reader's notBefore */
    READER_TRACE_MAYBE_EARLY,   /* or only one of several such times */
    READER_TRACE_GAP,
    READER_TRACE_MAYBE_GAP,     /* between gaps that were joined */
    READER_TRACE_MAYBE_EXPIRED, /* a replay may have passed it silently */
    READER_TRACE_PLACELESS,     /* only its place could tell */
};

struct reader_trace_verdict {
    enum reader_trace_fate fate;
    const char *gap_reason; /* with READER_TRACE_GAP, as the protocol has it */
    bool replayed;          /* it began in the past */
    uint64_t not_before_ms; /* with READER_TRACE_EARLY */
};

/* For one that has ended, and for one that has not. `at` is as for
 * reader_trace_end(). `confirmed` is what its client has confirmed, or NULL. */
struct reader_trace_verdict reader_trace_judge(
    const struct reader_trace *trace, const struct reader_trace_event *event);
struct reader_trace_verdict reader_trace_judge_open(
    const struct subscription *s,
    const struct vector *at,
    const struct vector *confirmed,
    const struct reader_trace_event *event);

#endif
