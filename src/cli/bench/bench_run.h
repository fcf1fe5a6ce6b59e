/* SPDX-License-Identifier: Apache-2.0 */
/* The course of one measurement, the same in every mode: open all connections,
 * warm up, measure, stop publishing, wait for what is under way, close. */
#ifndef CLI_BENCH_BENCH_RUN_H
#define CLI_BENCH_BENCH_RUN_H

#include "src/cli/bench/bench_event.h"
#include "src/cli/bench/bench_report.h"
#include "src/cli/bench/bench_settings.h"

#include <uv.h>

/* Both count from the start of the phase, or from the last answer to a publish.
 */
#define BENCH_RUN_SETTLE_MS_MAX 10000  /* for what is under way at the end */
#define BENCH_RUN_OPEN_MS_MAX 120000   /* for all connections together */
#define BENCH_RUN_QUOTED_BYTES_MAX 200 /* of a refusal, in our sentence */

struct bench_crowd;
struct bench_publisher;
struct bench_run;

/* What a mode does when its time has come, and when its connections report. */
struct bench_load {
    size_t state_bytes; /* the size of the run's `state` */
    /* Begin to open connections. */
    void (*open)(struct bench_run *run);
    /* All subscribers are subscribed; once. */
    void (*subscribed)(struct bench_run *run);
    /* A publisher's connection is open. */
    void (*connected)(struct bench_run *run);
    /* After bench_run_ready(): begin to publish; may be NULL. */
    void (*start)(struct bench_run *run);
    /* Subscriber `index` got an event. */
    void (*event)(struct bench_run *run,
                  size_t index,
                  const struct bench_event *event);
    /* One read's events have all been told; may be NULL. */
    void (*events_read)(struct bench_run *run);
    /* A publish was answered; `ok`: it was successful. `sent_ns` is 0 if the
     * node delayed it. May be NULL. */
    void (*answered)(struct bench_run *run, uint64_t sent_ns, bool ok);
    /* One read's answers have all been told, or a pause is over: publish and
     * flush. */
    void (*answers_read)(struct bench_run *run, struct bench_publisher *p);
    /* Whether nothing is under way any more. */
    bool (*settled)(struct bench_run *run);
    /* The connections are about to close: count what is missing. */
    void (*end)(struct bench_run *run);
};

/* In this order; a failure leads straight to the last. */
enum bench_run_phase {
    BENCH_RUN_OPENING,   /* connections */
    BENCH_RUN_WARMING,   /* under load already, and nothing counts */
    BENCH_RUN_MEASURING, /* what happens counts */
    BENCH_RUN_SETTLING,  /* nothing new: what is under way may arrive */
    BENCH_RUN_CLOSING,
};

struct bench_run {
    uv_loop_t loop;
    const struct bench_settings *settings;
    const struct bench_load *load;
    struct bench_report *report;
    void (*close)(struct bench_run *run); /* ends all connections */
    struct bench_crowd *crowd;            /* NULL: none was opened */
    struct bench_publisher **publishers;  /* room for settings->connections */
    size_t publisher_count;
    /* the load's; `state` begins zeroed, and `next` is freed with the run */
    void *state;
    uint64_t *next; /* the sequences that subscribers await */
    uint64_t received;
    enum bench_run_phase phase;
    struct why why; /* of `rc` */
    int rc;
    /* private */
    uv_timer_t timer;
    uv_timer_t progress;
    uint64_t phase_ns;    /* when it began */
    uint64_t answered_ms; /* loop time of the last answer to a publish */
    double generator_cpu_s;
};

/* Run to the end and fill the report, which begins zeroed, with the figures and
 * faults. Returns 0 also when there are faults; otherwise what kept it from
 * measuring anything, with a sentence. */
int bench_run(struct bench_run *run, struct why *why);

/* All connections are open and subscribed: the load starts now. */
void bench_run_ready(struct bench_run *run);

/* A publish was answered: the run is making progress. */
void bench_run_answered(struct bench_run *run);

/* The node delayed a publish. The first time, the user is told. */
void bench_run_delayed(struct bench_run *run);

/* Give up and close: bench_run() returns `rc` and this sentence. */
void bench_run_fail(struct bench_run *run, int rc, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* A connection ended by itself: fatal while they open, later a fault. */
void bench_run_lost(struct bench_run *run, int rc, const struct why *why);

/* Whether the load is to publish. */
static inline bool bench_run_publishing(const struct bench_run *run)
{
    return run->phase == BENCH_RUN_WARMING || run->phase == BENCH_RUN_MEASURING;
}

/* Whether what happens now counts. */
static inline bool bench_run_measuring(const struct bench_run *run)
{
    return run->phase == BENCH_RUN_MEASURING;
}

/* An event came of a publisher whose next one here is `*next`, one in `step` of
 * its own. False: it had come, or others overtook it. */
static inline bool bench_run_in_order(struct bench_run *run,
                                      uint64_t sequence,
                                      uint64_t step,
                                      uint64_t *next)
{
    if (sequence < *next) {
        run->report->faults.repeats++;
        return false;
    }
    run->report->faults.gaps += (sequence - *next) / step;
    *next = sequence + step;
    if (bench_run_measuring(run)) {
        run->report->deliveries++;
    }
    return true;
}

#endif
