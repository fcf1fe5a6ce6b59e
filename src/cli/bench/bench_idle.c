/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing is sent while memory and CPU time are looked at; the events that
 * prove the connections alive are published afterwards. Their publisher
 * connects only then, because a node closes an HTTP connection that stays
 * silent. */
#include "src/cli/bench/bench_modes.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/cli/bench/bench_crowd.h"
#include "src/cli/bench/bench_publisher.h"

#include <stdlib.h>

#define PROOF_WINDOW 64 /* publishes without an answer */

struct idle {
    struct bench_run run;
    struct bench_crowd *crowd;
    struct bench_publisher *publisher;
    bool *arrived; /* by connection */
    uint64_t received;
};

static void pump(struct idle *s)
{
    while (bench_publisher_free_slot(s->publisher) &&
           bench_publisher_outstanding(s->publisher) < PROOF_WINDOW &&
           bench_publisher_sequence(s->publisher) <
               s->run.settings->connections) {
        bench_publisher_publish(s->publisher,
                                (size_t)bench_publisher_sequence(s->publisher),
                                uv_hrtime());
    }
    bench_publisher_flush(s->publisher);
}

static void on_event(void *context,
                     size_t index,
                     const struct bench_event *event)
{
    struct idle *s = context;
    struct bench_report_faults *faults = &s->run.report->faults;

    if (s->publisher == NULL ||
        event->publisher != bench_publisher_tag(s->publisher) ||
        event->sequence != index) {
        faults->foreign++;
    } else if (s->arrived[index]) {
        faults->repeats++;
    } else {
        s->arrived[index] = true;
        s->received++;
    }
}

static void on_answers_read(void *context, struct bench_publisher *p)
{
    (void)p;
    pump(context);
}

static void on_crowd_ready(void *context)
{
    struct idle *s = context;

    bench_run_ready(&s->run);
}

static const struct bench_crowd_events crowd_events = {
    .ready = on_crowd_ready,
    .event = on_event,
};

static void on_publisher_ready(void *context)
{
    pump(context);
}

static const struct bench_publisher_events publisher_events = {
    .ready = on_publisher_ready,
    .read = on_answers_read,
};

static void load_open(void *context)
{
    struct idle *s = context;
    size_t connections = (size_t)s->run.settings->connections;

    s->crowd =
        bench_crowd_new(&s->run, connections, connections, &crowd_events, s);
    bench_crowd_open(s->crowd);
}

static bool load_settled(void *context)
{
    struct idle *s = context;

    if (s->publisher == NULL) {
        enum bench_settings_transport transport =
            s->run.settings->transport == BENCH_SETTINGS_WS
                ? BENCH_SETTINGS_WS
                : BENCH_SETTINGS_HTTP;

        s->publisher =
            bench_publisher_open(&s->run, 0, transport, &publisher_events, s);
    }
    return s->received == s->run.settings->connections &&
           bench_publisher_outstanding(s->publisher) == 0;
}

static void load_close(void *context)
{
    struct idle *s = context;

    s->run.report->faults.missing = s->run.settings->connections - s->received;
    if (s->publisher != NULL) {
        bench_publisher_close(s->publisher);
    }
    if (s->crowd != NULL) {
        bench_crowd_close(s->crowd);
    }
}

static const struct bench_load load = {
    .open = load_open,
    .settled = load_settled,
    .close = load_close,
};

int bench_idle(const struct bench_settings *settings,
               struct bench_report *report,
               struct why *why)
{
    struct idle *s = alloc_zero(sizeof(*s));
    int rc;

    s->run = (struct bench_run){
        .settings = settings, .load = &load, .context = s, .report = report};
    s->arrived = alloc_zero((size_t)settings->connections * sizeof(bool));
    rc = bench_run(&s->run, why);
    bench_crowd_free(s->crowd);
    bench_publisher_free(s->publisher);
    free(s->arrived);
    free(s);
    return rc;
}
