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

/* Retries leave half of the slots free, since they may all hang. */
uint64_t sink_pace_next_ms(const struct sink_pace *p, enum sink_pace_kind kind)
{
    const struct sink_pace_run *run = &p->runs[kind];
    uint64_t slots = p->options->backend.concurrency_max;
    size_t retries = p->runs[SINK_PACE_RETRY].call_count;
    uint64_t ms = sink_pace_allowed_ms(p);

    if (p->runs[SINK_PACE_FIRST].call_count + retries >= slots ||
        (kind == SINK_PACE_RETRY && retries >= larger(slots / 2, 1))) {
        return MOMENT_NEVER;
    }
    if (!sink_pace_probes(p, kind)) {
        return ms;
    }
    return run->call_count < probes[kind].calls_max ? larger(ms, run->probe_ms)
                                                    : MOMENT_NEVER;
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
        now_ms + smaller(o->retry_min_ms, probes[kind].delay_ms_max);
    if (o->requests_per_s > 0) {
        if (p->rate_ns / MS_NS + RATE_SLACK_MS < now_ms) {
            p->rate_ns = now_ms * MS_NS;
        }
        p->rate_ns += 1000 * MS_NS / o->requests_per_s;
    }
}

void sink_pace_succeeded(struct sink_pace *p,
                         enum sink_pace_kind kind,
                         bool others_fail)
{
    p->runs[kind].call_count--;
    p->runs[SINK_PACE_FIRST].failures = 0;
    p->runs[SINK_PACE_RETRY].failures = 0;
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
    ms = smaller(ms, smaller(o->retry_max_ms, probes[kind].delay_ms_max));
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
