/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes either as fast as `window` events under way end to end allow, which
 * are counted in deliveries, or by a fixed schedule; then latency counts from
 * the scheduled time, so that a stall is not hidden by the publisher waiting
 * for it to end. */
#include "src/cli/bench/bench_modes.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/cli/bench/bench_crowd.h"
#include "src/cli/bench/bench_publisher.h"

#include <sys/timerfd.h>
#include <unistd.h>

#define NS_PER_S UINT64_C(1000000000)

struct fanout_schedule {
    uint64_t begin_ns;
    uint64_t scheduled;
    uv_poll_t clock; /* milliseconds, uv_timer_t's, are too coarse */
    int clock_fd;
    bool running;
};

static bool window_open(const struct bench_run *run)
{
    uint64_t subscribers = run->settings->connections;
    uint64_t sent = bench_publisher_sequence(run->publishers[0]);

    return bench_publisher_free_slot(run->publishers[0]) &&
           sent * subscribers - run->received <=
               (run->settings->window - 1) * subscribers;
}

static void pump(struct bench_run *run)
{
    if (run->settings->rate > 0 || !bench_run_publishing(run)) {
        return;
    }
    while (window_open(run)) {
        bench_publisher_publish(run->publishers[0], 0, uv_hrtime());
    }
    bench_publisher_flush(run->publishers[0]);
}

/* When the next event is due. */
static uint64_t due_ns(const struct bench_run *run)
{
    const struct fanout_schedule *s = run->state;

    return s->begin_ns + s->scheduled * NS_PER_S / run->settings->rate;
}

static void clock_set(const struct bench_run *run)
{
    const struct fanout_schedule *s = run->state;
    uint64_t at_ns = due_ns(run);
    struct itimerspec at = {
        .it_value = {.tv_sec = (time_t)(at_ns / NS_PER_S),
                     .tv_nsec = (long)(at_ns % NS_PER_S)},
    };

    check(timerfd_settime(s->clock_fd, TFD_TIMER_ABSTIME, &at, NULL) == 0);
}

static void on_clock(uv_poll_t *clock, int status, int events)
{
    struct bench_run *run = clock->data;
    struct fanout_schedule *s = run->state;
    struct bench_publisher *p = run->publishers[0];
    uint64_t now_ns = uv_hrtime();
    uint64_t expirations;

    (void)status;
    (void)events;
    (void)!read(s->clock_fd, &expirations, sizeof(expirations));
    if (!bench_run_publishing(run)) {
        return;
    }
    /* Events that are due in a pause are left out: sent late, they would count
     * the pause as latency. */
    while (due_ns(run) <= now_ns && bench_publisher_paused(p)) {
        s->scheduled++;
    }
    while (due_ns(run) <= now_ns && bench_publisher_free_slot(p)) {
        bench_publisher_publish(p, 0, due_ns(run));
        s->scheduled++;
    }
    bench_publisher_flush(p);
    clock_set(run);
}

static void on_event(struct bench_run *run,
                     size_t index,
                     const struct bench_event *event)
{
    uint64_t now_ns = uv_hrtime();

    if (event->publisher != bench_publisher_tag(run->publishers[0])) {
        run->report->faults.foreign++;
        return;
    }
    if (!bench_run_in_order(run, event->sequence, 1, &run->next[index])) {
        return;
    }
    run->received++;
    if (bench_run_measuring(run) &&
        !bench_publisher_was_delayed(run->publishers[0], event->sequence)) {
        histogram_add(&run->report->latency_ns,
                      now_ns > event->sent_ns ? now_ns - event->sent_ns : 0);
    }
}

static void on_answered(struct bench_run *run, uint64_t sent_ns, bool ok)
{
    (void)sent_ns;
    if (ok && bench_run_measuring(run)) {
        run->report->publishes++;
    }
}

static void on_answers_read(struct bench_run *run, struct bench_publisher *p)
{
    (void)p;
    pump(run);
}

static void on_subscribed(struct bench_run *run)
{
    bench_publisher_open(run, run->settings->transport);
}

static void load_open(struct bench_run *run)
{
    size_t subscribers = (size_t)run->settings->connections;

    run->next = alloc_array_zero(subscribers, sizeof(*run->next));
    bench_crowd_open(run, subscribers, 1, NULL);
}

static void load_start(struct bench_run *run)
{
    struct fanout_schedule *s = run->state;

    if (run->settings->rate == 0) {
        pump(run);
        return;
    }
    s->running = true;
    s->begin_ns = uv_hrtime();
    s->clock_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    check(s->clock_fd >= 0);
    check(uv_poll_init(&run->loop, &s->clock, s->clock_fd) == 0);
    s->clock.data = run;
    check(uv_poll_start(&s->clock, UV_READABLE, on_clock) == 0);
    clock_set(run);
}

static uint64_t undelivered(const struct bench_run *run)
{
    uint64_t sent = bench_publisher_sequence(run->publishers[0]);

    return sent * run->settings->connections - run->received;
}

static bool load_settled(struct bench_run *run)
{
    return undelivered(run) == 0 &&
           bench_publisher_outstanding(run->publishers[0]) == 0;
}

static void load_end(struct bench_run *run)
{
    struct fanout_schedule *s = run->state;

    if (s->running) {
        uv_close((uv_handle_t *)&s->clock, NULL);
        (void)close(s->clock_fd);
    }
    if (run->publisher_count > 0) {
        run->report->faults.missing =
            undelivered(run) + bench_publisher_outstanding(run->publishers[0]);
    }
}

const struct bench_load bench_fanout = {
    .state_bytes = sizeof(struct fanout_schedule),
    .open = load_open,
    .subscribed = on_subscribed,
    .connected = bench_run_ready,
    .start = load_start,
    .event = on_event,
    .events_read = pump,
    .answered = on_answered,
    .answers_read = on_answers_read,
    .settled = load_settled,
    .end = load_end,
};
