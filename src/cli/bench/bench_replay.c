/* SPDX-License-Identifier: Apache-2.0 */
/* First publishes the events, then opens the subscribers. Each asks for the
 * last events of the channel, and once it has all of them, asks again. */
#include "src/cli/bench/bench_modes.h"

#include "base/alloc.h"
#include "src/cli/bench/bench_crowd.h"
#include "src/cli/bench/bench_publisher.h"

#include <inttypes.h>
#include <stdio.h>

struct replay_bench {
    char begin[64];
    size_t done; /* subscribers that have all, and ask no more */
};

static void on_event(struct bench_run *run,
                     size_t index,
                     const struct bench_event *event)
{
    struct replay_bench *r = run->state;

    if (event->publisher != bench_publisher_tag(run->publishers[0])) {
        run->report->faults.foreign++;
        return;
    }
    if (!bench_run_in_order(run, event->sequence, 1, &run->next[index]) ||
        run->next[index] < run->settings->events) {
        return;
    }
    if (run->phase < BENCH_RUN_SETTLING) {
        run->next[index] = 0;
        bench_crowd_again(run->crowd, index);
    } else {
        r->done++;
    }
}

static void pump(struct bench_run *run)
{
    struct bench_publisher *p = run->publishers[0];

    while (bench_publisher_sequence(p) < run->settings->events &&
           bench_publisher_outstanding(p) < run->settings->window &&
           bench_publisher_free_slot(p)) {
        bench_publisher_publish(p, 0, uv_hrtime());
    }
    bench_publisher_flush(p);
}

static void on_answered(struct bench_run *run, uint64_t sent_ns, bool ok)
{
    (void)sent_ns;
    if (!ok) {
        bench_run_fail(run, RC_DENIED, "the server refused an event");
    }
}

static void on_answers_read(struct bench_run *run, struct bench_publisher *p)
{
    const struct replay_bench *r = run->state;

    if (run->phase != BENCH_RUN_OPENING) {
        return;
    }
    pump(run);
    if (run->crowd == NULL && bench_publisher_outstanding(p) == 0 &&
        bench_publisher_sequence(p) == run->settings->events) {
        bench_crowd_open(run, (size_t)run->settings->connections, 1, r->begin);
    }
}

static void load_open(struct bench_run *run)
{
    struct replay_bench *r = run->state;

    (void)snprintf(r->begin,
                   sizeof(r->begin),
                   "\"replay\":{\"last\":%" PRIu64 "}",
                   run->settings->events);
    run->next = alloc_array_zero((size_t)run->settings->connections,
                                 sizeof(*run->next));
    bench_publisher_open(run, run->settings->transport);
}

static bool load_settled(struct bench_run *run)
{
    const struct replay_bench *r = run->state;

    return r->done == run->settings->connections;
}

static void load_end(struct bench_run *run)
{
    uint64_t subscribers = run->crowd != NULL ? run->settings->connections : 0;

    for (uint64_t i = 0; i < subscribers; i++) {
        run->report->faults.missing += run->settings->events - run->next[i];
    }
}

const struct bench_load bench_replay = {
    .state_bytes = sizeof(struct replay_bench),
    .open = load_open,
    .subscribed = bench_run_ready,
    .connected = pump,
    .event = on_event,
    .answered = on_answered,
    .answers_read = on_answers_read,
    .settled = load_settled,
    .end = load_end,
};
