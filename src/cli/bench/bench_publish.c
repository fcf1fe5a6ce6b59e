/* SPDX-License-Identifier: Apache-2.0 */
/* A closed loop: each publisher has `window` publishes without an answer.
 * Publisher p sends its n-th event to channel (p + n) modulo the channels, so
 * a channel's subscriber knows which of its events come next. */
#include "src/cli/bench/bench_modes.h"

#include "base/alloc.h"
#include "src/cli/bench/bench_crowd.h"
#include "src/cli/bench/bench_publisher.h"

static void pump(struct bench_run *run, struct bench_publisher *p)
{
    if (!bench_run_publishing(run)) {
        return;
    }
    while (bench_publisher_free_slot(p) &&
           bench_publisher_outstanding(p) < run->settings->window) {
        uint64_t sequence = bench_publisher_sequence(p);
        uint64_t channel =
            (bench_publisher_index(p) + sequence) % run->settings->channels;

        bench_publisher_publish(p, (size_t)channel, uv_hrtime());
    }
    bench_publisher_flush(p);
}

static void on_answered(struct bench_run *run, uint64_t sent_ns, bool ok)
{
    if (ok && bench_run_measuring(run)) {
        run->report->publishes++;
        if (sent_ns != 0) {
            histogram_add(&run->report->latency_ns, uv_hrtime() - sent_ns);
        }
    }
}

static void on_connected(struct bench_run *run)
{
    size_t *connected = run->state;

    if (++*connected == run->settings->connections) {
        bench_run_ready(run);
    }
}

static void open_publishers(struct bench_run *run)
{
    for (size_t i = 0; i < run->settings->connections; i++) {
        bench_publisher_open(run, run->settings->transport);
    }
}

static void on_event(struct bench_run *run,
                     size_t channel,
                     const struct bench_event *event)
{
    uint64_t channels = run->settings->channels;
    uint64_t connections = run->settings->connections;
    size_t index = bench_publisher_tag_index(event->publisher);

    if (index >= run->publisher_count ||
        bench_publisher_tag(run->publishers[index]) != event->publisher ||
        (index + event->sequence) % channels != channel) {
        run->report->faults.foreign++;
    } else if (bench_run_in_order(run,
                                  event->sequence,
                                  channels,
                                  &run->next[channel * connections + index])) {
        run->received++;
    }
}

/* The first sequence of each publisher that falls on each channel. */
static uint64_t *next_new(const struct bench_settings *settings)
{
    uint64_t channels = settings->channels;
    uint64_t publishers = settings->connections;
    uint64_t *next =
        alloc_array_zero((size_t)(channels * publishers), sizeof(uint64_t));

    for (uint64_t c = 0; c < channels; c++) {
        for (uint64_t p = 0; p < publishers; p++) {
            next[c * publishers + p] = (c + channels - p % channels) % channels;
        }
    }
    return next;
}

static void load_open(struct bench_run *run)
{
    size_t channels = (size_t)run->settings->channels;

    if (!run->settings->subscribed) {
        open_publishers(run);
        return;
    }
    run->next = next_new(run->settings);
    bench_crowd_open(run, channels, channels, NULL);
}

static void load_start(struct bench_run *run)
{
    for (size_t i = 0; i < run->publisher_count; i++) {
        pump(run, run->publishers[i]);
    }
}

/* What was published and not answered, or not delivered. */
static uint64_t missing(const struct bench_run *run)
{
    uint64_t published = 0;
    uint64_t outstanding = 0;

    for (size_t i = 0; i < run->publisher_count; i++) {
        published += bench_publisher_sequence(run->publishers[i]);
        outstanding += bench_publisher_outstanding(run->publishers[i]);
    }
    return run->crowd == NULL ? outstanding
                              : outstanding + published - run->received;
}

static bool load_settled(struct bench_run *run)
{
    return missing(run) == 0;
}

static void load_end(struct bench_run *run)
{
    run->report->faults.missing = missing(run);
}

const struct bench_load bench_publish = {
    .state_bytes = sizeof(size_t), /* the count of connected publishers */
    .open = load_open,
    .subscribed = open_publishers,
    .connected = on_connected,
    .start = load_start,
    .event = on_event,
    .answered = on_answered,
    .answers_read = pump,
    .settled = load_settled,
    .end = load_end,
};
