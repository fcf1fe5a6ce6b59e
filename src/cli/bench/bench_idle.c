/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing is sent while memory and CPU time are looked at; the events that
 * prove the connections alive are published afterwards. Their publisher
 * connects only then, because a node closes an HTTP connection that stays
 * silent. */
#include "src/cli/bench/bench_modes.h"

#include "base/alloc.h"
#include "src/cli/bench/bench_crowd.h"
#include "src/cli/bench/bench_publisher.h"

#define PROOF_WINDOW 64 /* publishes without an answer */

static void pump(struct bench_run *run, struct bench_publisher *p)
{
    while (bench_publisher_free_slot(p) &&
           bench_publisher_outstanding(p) < PROOF_WINDOW &&
           bench_publisher_sequence(p) < run->settings->connections) {
        bench_publisher_publish(
            p, (size_t)bench_publisher_sequence(p), uv_hrtime());
    }
    bench_publisher_flush(p);
}

/* Subscriber `index` gets one event, whose sequence is its index. */
static void on_event(struct bench_run *run,
                     size_t index,
                     const struct bench_event *event)
{
    if (run->publisher_count == 0 ||
        event->publisher != bench_publisher_tag(run->publishers[0]) ||
        event->sequence != index) {
        run->report->faults.foreign++;
    } else if (run->next[index] > index) {
        run->report->faults.repeats++;
    } else {
        run->next[index] = index + 1;
        run->received++;
    }
}

static void on_connected(struct bench_run *run)
{
    pump(run, run->publishers[0]);
}

static void load_open(struct bench_run *run)
{
    size_t connections = (size_t)run->settings->connections;

    run->next = alloc_array_zero(connections, sizeof(*run->next));
    bench_crowd_open(run, connections, connections, NULL);
}

static bool load_settled(struct bench_run *run)
{
    bool ws = run->settings->transport == BENCH_SETTINGS_WS;

    if (run->publisher_count == 0) {
        bench_publisher_open(run, ws ? BENCH_SETTINGS_WS : BENCH_SETTINGS_HTTP);
    }
    return run->received == run->settings->connections &&
           bench_publisher_outstanding(run->publishers[0]) == 0;
}

static void load_end(struct bench_run *run)
{
    run->report->faults.missing = run->settings->connections - run->received;
}

const struct bench_load bench_idle = {
    .open = load_open,
    .subscribed = bench_run_ready,
    .connected = on_connected,
    .event = on_event,
    .answers_read = pump,
    .settled = load_settled,
    .end = load_end,
};
