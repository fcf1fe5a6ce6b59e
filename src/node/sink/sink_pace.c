/* SPDX-License-Identifier: Apache-2.0 */
/* The delay between probes grows linearly to a low limit, unlike the delay of
 * one batch: it is also how long a healthy channel may wait for its turn. */
#include "src/node/sink/sink_pace.h"

#include "base/larger.h"
#include "base/moment.h"
#include "base/splitmix.h"

/* This many failures in a row start the probing. */
#define FAILURES_MAX 4

/* A success among failures shows that channels fail, not the receiver. It lets
 * the sink try more of them at full speed. */
#define CREDIT_STEP 16
#define CREDIT_MAX 128

/* The delay between probes grows by retry_min in so many failures. */
#define RAMP_OUTAGE 2
#define RAMP_REFUSAL 16

/* The delay between the steps of a search, and the number of failures in a row
 * that ends it. */
#define SEARCH_STEP_MS 50
#define SEARCH_FAILURES_MAX 1024

/* Up to this many blocked channels are each probed once in retry_max. */
#define PROBES_PER_RETRY_MAX 32

/* The longest Retry-After that suspends every channel, and the pause after a
 * longer one. */
#define HOLD_MS_MAX 5000
#define HOLD_BRIEF_MS 250

/* After so many waits that brought no success, the search for a channel that
 * works makes only such pauses. */
#define HOLDS_MAX 3

/* After so many slow successes, a larger request is tried. */
#define STEADY_MAX 16

/* A timer may be this late without lowering the rate. */
#define RATE_SLACK_MS 2
#define MS_NS UINT64_C(1000000)

static const struct {
    size_t calls_max;
    uint64_t delay_ms_max;
} probes[SINK_PACE_KINDS] = {
    [SINK_PACE_FIRST] = {1, 1000},
    [SINK_PACE_RETRY] = {2, 4000},
};

static size_t events_max_of(const struct sink_options *o)
{
    return webhook_batches(o->format) ? o->batch_events_max : 1;
}

void sink_pace_init(struct sink_pace *p,
                    const struct sink_options *options,
                    uint64_t seed)
{
    *p = (struct sink_pace){.options = options,
                            .events_max = events_max_of(options),
                            .random = seed};
}

bool sink_pace_probes(const struct sink_pace *p, enum sink_pace_kind kind)
{
    return p->runs[kind].failures >= FAILURES_MAX + p->credit;
}

uint64_t sink_pace_allowed_ms(const struct sink_pace *p)
{
    return larger(p->hold_ms, p->rate_ns / MS_NS);
}

void sink_pace_hold(struct sink_pace *p,
                    uint64_t now_ms,
                    uint64_t asked_ms,
                    bool untried)
{
    uint64_t ms = asked_ms;

    p->holds += asked_ms > 0 && now_ms >= p->hold_ms;
    if (ms > HOLD_MS_MAX || (untried && p->holds > HOLDS_MAX)) {
        ms = smaller(ms, HOLD_BRIEF_MS);
    }
    p->hold_ms = larger(p->hold_ms, now_ms + ms);
}

static size_t free_slots(const struct sink_pace *p)
{
    return p->options->backend.concurrency_max -
           p->runs[SINK_PACE_FIRST].call_count -
           p->runs[SINK_PACE_RETRY].call_count;
}

bool sink_pace_in_reserve(const struct sink_pace *p)
{
    return p->blocked > 0 && p->options->backend.concurrency_max > 2 &&
           free_slots(p) == 1 && p->reserved == 0;
}

static bool searches(const struct sink_pace *p)
{
    return p->runs[SINK_PACE_FIRST].failures +
               p->runs[SINK_PACE_RETRY].failures <
           SEARCH_FAILURES_MAX;
}

/* Retries leave half of the slots free, since they may all hang. A search
 * leaves only one, as it tries no channel twice. */
uint64_t sink_pace_next_ms(const struct sink_pace *p,
                           enum sink_pace_kind kind,
                           enum sink_pace_hope hope)
{
    const struct sink_pace_run *run = &p->runs[kind];
    uint64_t slots = p->options->backend.concurrency_max;
    bool probe = sink_pace_probes(p, kind);
    bool search = probe && hope != SINK_PACE_FAILED && searches(p);
    uint64_t ms = sink_pace_allowed_ms(p);

    if (free_slots(p) == 0 ||
        (hope != SINK_PACE_FRESH && sink_pace_in_reserve(p)) ||
        (kind == SINK_PACE_RETRY && (!search || slots == 2) &&
         run->call_count >= larger(slots / 2, 1))) {
        return MOMENT_NEVER;
    }
    if (!probe) {
        return ms;
    }
    if (search) {
        return larger(ms, p->search_ms);
    }
    return run->call_count < probes[kind].calls_max ? larger(ms, run->probe_ms)
                                                    : MOMENT_NEVER;
}

static uint64_t probe_delay_ms_max(const struct sink_pace *p,
                                   enum sink_pace_kind kind)
{
    uint64_t round_ms = p->options->retry_max_ms;
    uint64_t share_ms =
        round_ms / smaller(p->blocked + 1, PROBES_PER_RETRY_MAX);

    return smaller(larger(share_ms, smaller(round_ms, SEARCH_STEP_MS)),
                   probes[kind].delay_ms_max);
}

/* Anywhere in its upper half. */
static uint64_t jitter(struct sink_pace *p, uint64_t ms)
{
    return ms - splitmix_below(&p->random, ms / 2 + 1);
}

void sink_pace_sent(struct sink_pace *p,
                    enum sink_pace_kind kind,
                    uint64_t now_ms)
{
    const struct sink_options *o = p->options;

    p->runs[kind].call_count++;
    p->runs[kind].probe_ms =
        now_ms + smaller(o->retry_min_ms, probe_delay_ms_max(p, kind));
    p->search_ms = now_ms + SEARCH_STEP_MS;
    if (o->requests_per_second > 0) {
        if (p->rate_ns / MS_NS + RATE_SLACK_MS < now_ms) {
            p->rate_ns = now_ms * MS_NS;
        }
        p->rate_ns += 1000 * MS_NS / o->requests_per_second;
    }
}

void sink_pace_succeeded(struct sink_pace *p,
                         enum sink_pace_kind kind,
                         bool others_fail)
{
    p->runs[kind].call_count--;
    p->runs[SINK_PACE_FIRST].failures = 0;
    p->runs[SINK_PACE_RETRY].failures = 0;
    p->holds = 0;
    p->credit = others_fail ? smaller(p->credit + CREDIT_STEP, CREDIT_MAX) : 0;
}

void sink_pace_failed(struct sink_pace *p,
                      enum sink_pace_kind kind,
                      uint64_t now_ms,
                      bool outage)
{
    const struct sink_options *o = p->options;
    struct sink_pace_run *run = &p->runs[kind];
    uint64_t probed =
        run->failures - smaller(run->failures, FAILURES_MAX + p->credit);
    uint64_t ms = o->retry_min_ms + o->retry_min_ms * probed /
                                        (outage ? RAMP_OUTAGE : RAMP_REFUSAL);

    run->call_count--;
    run->failures++;
    ms = smaller(ms, probe_delay_ms_max(p, kind));
    run->probe_ms = now_ms + jitter(p, ms);
}

/* By more than half, because each step that is too small costs a timeout. */
void sink_pace_shrink(struct sink_pace *p, size_t count)
{
    if (count > 1) {
        p->events_max = smaller(p->events_max, (count + 3) / 4);
        p->grown_ms = 0;
        p->steady = 0;
    }
}

/* Grow while the larger request should take at most 3/4 of its time. A receiver
 * may also be slow whatever the size, which only an occasional trial shows. */
void sink_pace_grow(struct sink_pace *p, size_t count, uint64_t took_ms)
{
    size_t more = count + count / 4 + 1;
    bool fits =
        4 * took_ms * more <= 3 * p->options->backend.timeout_ms * count;

    if (more > p->events_max &&
        (fits || (count >= p->events_max && (10 * took_ms <= 11 * p->grown_ms ||
                                             ++p->steady >= STEADY_MAX)))) {
        p->events_max = smaller(more, events_max_of(p->options));
        p->grown_ms = took_ms;
        p->steady = 0;
    }
}

uint64_t sink_pace_backoff_ms(struct sink_pace *p, unsigned waits)
{
    const struct sink_options *o = p->options;

    return jitter(
        p, smaller(o->retry_min_ms << smaller(waits, 32), o->retry_max_ms));
}

void sink_pace_wake(struct sink_pace *p)
{
    p->hold_ms = 0;
    p->runs[SINK_PACE_FIRST].probe_ms = 0;
    p->runs[SINK_PACE_RETRY].probe_ms = 0;
}
