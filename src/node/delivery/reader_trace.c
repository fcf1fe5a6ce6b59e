/* SPDX-License-Identifier: Apache-2.0 */
/* An odd `trace` word is the first place, shifted; an even one is a pointer. */
#include "src/node/delivery/reader_trace.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "proto/appsync/answer.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/delivery/subscription.h"

#include <stdlib.h>
#include <string.h>

/* The events that `to` covers and `from` does not. */
struct gap {
    struct vector *from;
    struct vector *to;
    const char *reason; /* NULL: several gaps, and what was sent between them */
};

/* Its vectors are compact, and each may be NULL. */
struct reader_trace_detail {
    uint64_t first_place;

    /* An event in a mixed run was sent if it is still retained, unless its
     * window has grown and regained it. */
    struct reader_trace_passes *passes; /* may be NULL */
    uint64_t passed_apis_hash; /* 0: not known, or it changed meanwhile */

    uint64_t not_before_ms;     /* it was sent no earlier event */
    uint64_t not_before_max_ms; /* of any pattern, at any time */

    struct vector *start; /* NULL: it began in the present */
    struct vector *end;   /* of the replay that it had when it ended */
    struct vector *confirmed;
    struct vector *received; /* see reader_trace_receive() */
    struct gap *gaps;        /* oldest first */
    uint8_t gap_count;
    bool searching; /* its start is yet to be found */
    bool resumed;
};

static struct reader_trace trace_of(const struct subscription *s)
{
    struct reader_trace t = {.after_place = s->after_place};

    if (s->trace % 2 == 1) {
        t.first_place = s->trace / 2;
    } else {
        /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
        t.detail = (struct reader_trace_detail *)(uintptr_t)s->trace;
        t.first_place = t.detail->first_place;
    }
    return t;
}

static struct reader_trace_detail *detail_of(struct subscription *s)
{
    struct reader_trace t = trace_of(s);

    if (t.detail == NULL) {
        t.detail = alloc_zero(sizeof(*t.detail));
        t.detail->first_place = t.first_place;
        s->trace = (uintptr_t)t.detail;
    }
    return t.detail;
}

static void replace(struct vector **kept, const struct vector *v)
{
    free(*kept);
    *kept = vector_compact(v);
}

void reader_trace_begin(struct subscription *s)
{
    s->trace = (s->after_place + 1) * 2 + 1;
}

void reader_trace_start(struct subscription *s, bool searching, bool resumed)
{
    detail_of(s)->searching = searching;
    detail_of(s)->resumed = resumed;
}

void reader_trace_found(struct subscription *s,
                        uint64_t place,
                        const struct vector *at)
{
    struct reader_trace_detail *d = detail_of(s);

    d->first_place = place;
    d->searching = false;
    replace(&d->start, at);
}

void reader_trace_restrict(struct subscription *s, uint64_t ms)
{
    struct reader_trace_detail *d = detail_of(s);

    if (s->replay == NULL && s->after_place < d->first_place) {
        d->not_before_ms = subscription_not_before(s);
    }
    d->not_before_max_ms = larger(d->not_before_max_ms, ms);
}

static void join_oldest_gaps(struct reader_trace_detail *d)
{
    free(d->gaps[0].to);
    free(d->gaps[1].from);
    d->gaps[1].from = d->gaps[0].from;
    d->gaps[1].reason = NULL;
    d->gap_count--;
    memmove(d->gaps, d->gaps + 1, d->gap_count * sizeof(d->gaps[0]));
}

void reader_trace_gap(struct subscription *s, const struct answer_gap *gap)
{
    struct reader_trace_detail *d = detail_of(s);

    if (d->gap_count == READER_TRACE_GAPS_MAX) {
        join_oldest_gaps(d);
    } else {
        d->gaps =
            alloc_array_resize(d->gaps, d->gap_count + 1U, sizeof(d->gaps[0]));
    }
    d->gaps[d->gap_count++] =
        (struct gap){.from = vector_compact(&gap->from.at),
                     .to = vector_compact(&gap->to.at),
                     .reason = gap->reason};
    if (d->start != NULL) {
        struct vector start;

        /* replay_gap_beyond() moves a cursor back. */
        vector_copy(&start, d->start);
        vector_limit(&start, &gap->to.at);
        replace(&d->start, &start);
    }
}

void reader_trace_add_run(struct reader_trace_passes *passes,
                          struct reader_trace_run run)
{
    struct reader_trace_run *runs = passes->runs;

    if (passes->count == READER_TRACE_RUNS_MAX) {
        runs[1].from = runs[0].from;
        runs[1].mixed = true;
        memmove(runs, runs + 1, --passes->count * sizeof(runs[0]));
    }
    runs[passes->count++] = run;
}

void reader_trace_pass(struct subscription *s,
                       const struct reader_trace_passes *passes)
{
    struct reader_trace_detail *d = detail_of(s);
    uint64_t apis_hash = s->client->shard->options.config->apis_hash;

    if (d->passes == NULL) {
        d->passes = alloc_zero(sizeof(*d->passes));
        d->passed_apis_hash = apis_hash;
    } else if (d->passed_apis_hash != apis_hash) {
        d->passed_apis_hash = 0;
    }
    for (size_t i = 0; i < passes->count; i++) {
        reader_trace_add_run(d->passes, passes->runs[i]);
    }
}

void reader_trace_confirm(struct subscription *s, const struct vector *at)
{
    replace(&detail_of(s)->confirmed, at);
}

void reader_trace_receive(struct subscription *s,
                          const struct vector_entry *events,
                          size_t count)
{
    struct reader_trace_detail *d = detail_of(s);
    struct vector v;

    v.count = 0;
    if (d->received != NULL) {
        vector_copy(&v, d->received);
    }
    for (size_t i = 0; i < count; i++) {
        (void)vector_raise(&v, events[i].origin, events[i].sequence);
    }
    replace(&d->received, &v);
}

void reader_trace_end(struct subscription *s,
                      const struct vector *at,
                      struct reader_trace *ret)
{
    struct reader_trace t;

    if (at != NULL) {
        replace(&detail_of(s)->end, at);
    }
    t = trace_of(s);
    reader_trace_begin(s);
    if (ret != NULL) {
        *ret = t;
    } else {
        reader_trace_done(&t);
    }
}

void reader_trace_done(struct reader_trace *trace)
{
    struct reader_trace_detail *d = trace->detail;

    if (d == NULL) {
        return;
    }
    for (size_t i = 0; i < d->gap_count; i++) {
        free(d->gaps[i].from);
        free(d->gaps[i].to);
    }
    free(d->gaps);
    free(d->passes);
    free(d->start);
    free(d->end);
    free(d->confirmed);
    free(d->received);
    free(d);
    trace->detail = NULL;
}

static size_t bytes_of_vector(const struct vector *v)
{
    return v != NULL ? vector_bytes(v) : 0;
}

size_t reader_trace_bytes(const struct reader_trace *trace)
{
    const struct reader_trace_detail *d = trace->detail;
    size_t bytes;

    if (d == NULL) {
        return 0;
    }
    bytes = sizeof(*d) + bytes_of_vector(d->start) + bytes_of_vector(d->end) +
            bytes_of_vector(d->confirmed) + bytes_of_vector(d->received) +
            d->gap_count * sizeof(d->gaps[0]) +
            (d->passes != NULL ? sizeof(*d->passes) : 0);
    for (size_t i = 0; i < d->gap_count; i++) {
        bytes += vector_bytes(d->gaps[i].from) + vector_bytes(d->gaps[i].to);
    }
    return bytes;
}

static bool covers(const struct vector *v, const struct reader_trace_event *e)
{
    return v != NULL && vector_get(v, e->origin) >= e->sequence;
}

static const struct gap *gap_of(const struct reader_trace_detail *d,
                                const struct reader_trace_event *e)
{
    for (size_t i = 0; i < d->gap_count; i++) {
        if (covers(d->gaps[i].to, e) && !covers(d->gaps[i].from, e)) {
            return &d->gaps[i];
        }
    }
    return NULL;
}

/* Of an event that the subscription has left behind, without a gap. */
static enum reader_trace_fate fate_behind(const struct reader_trace_detail *d,
                                          const struct reader_trace_event *e)
{
    for (size_t i = 0; d->passes != NULL && i < d->passes->count; i++) {
        const struct reader_trace_run *run = &d->passes->runs[i];

        if (e->place < run->from || e->place > run->to) {
            continue;
        }
        if (!run->mixed) {
            return READER_TRACE_PASSED;
        }
        if (e->expired || e->apis_hash == 0 ||
            e->apis_hash != d->passed_apis_hash) {
            return READER_TRACE_MAYBE_EXPIRED;
        }
    }
    return READER_TRACE_SENT;
}

/* `at` is the position of its replay; NULL: it is live. */
static enum reader_trace_fate fate_of(const struct reader_trace *t,
                                      const struct vector *at,
                                      const struct reader_trace_event *e)
{
    const struct reader_trace_detail *d = t->detail;
    const struct gap *gap = gap_of(d, e);

    if (d->searching) {
        return READER_TRACE_AHEAD;
    }
    if (covers(d->start, e) || (e->place > 0 && e->place < t->first_place)) {
        return d->start == NULL ? READER_TRACE_BEFORE_LIVE
               : d->resumed     ? READER_TRACE_BEFORE_RESUME
                                : READER_TRACE_BEFORE_REPLAY;
    }
    if (gap != NULL) {
        return gap->reason != NULL ? READER_TRACE_GAP : READER_TRACE_MAYBE_GAP;
    }
    if (at != NULL ? !covers(at, e) : e->place > t->after_place) {
        return READER_TRACE_AHEAD;
    }
    if (e->place == 0) {
        return READER_TRACE_PLACELESS;
    }
    return fate_behind(d, e);
}

/* A trace has the lowest and the highest notBefore that its reader has had. */
static bool is_early(uint64_t not_before_ms, const struct reader_trace_event *e)
{
    return eligibility_hides(
               eligibility_limits_of(not_before_ms, false),
               0,
               (struct eligibility_event){
                   .time_ms = event_time_ms(e->sequence, e->time_ms)}) ==
           ELIGIBILITY_EARLY;
}

static struct reader_trace_verdict judge(struct reader_trace t,
                                         const struct vector *at,
                                         const struct vector *confirmed,
                                         const struct reader_trace_event *e)
{
    struct reader_trace_detail none = {0};
    struct reader_trace_verdict v = {0};

    if (t.detail == NULL) {
        t.detail = &none;
    }
    v.fate = fate_of(&t, at, e);
    v.not_before_ms = t.detail->not_before_ms;
    if (is_early(v.not_before_ms, e)) {
        v.fate = READER_TRACE_EARLY;
    } else if ((v.fate == READER_TRACE_SENT || v.fate == READER_TRACE_AHEAD) &&
               is_early(t.detail->not_before_max_ms, e)) {
        v.fate = READER_TRACE_MAYBE_EARLY;
    }
    v.replayed = t.detail->start != NULL;
    if (v.fate == READER_TRACE_GAP) {
        v.gap_reason = gap_of(t.detail, e)->reason;
    } else if (v.fate == READER_TRACE_SENT &&
               (covers(confirmed, e) || covers(t.detail->received, e))) {
        v.fate = READER_TRACE_CONFIRMED;
    }
    return v;
}

struct reader_trace_verdict reader_trace_judge(
    const struct reader_trace *trace, const struct reader_trace_event *event)
{
    const struct reader_trace_detail *d = trace->detail;

    return judge(*trace,
                 d != NULL ? d->end : NULL,
                 d != NULL ? d->confirmed : NULL,
                 event);
}

struct reader_trace_verdict reader_trace_judge_open(
    const struct subscription *s,
    const struct vector *at,
    const struct vector *confirmed,
    const struct reader_trace_event *event)
{
    return judge(trace_of(s), at, confirmed, event);
}
