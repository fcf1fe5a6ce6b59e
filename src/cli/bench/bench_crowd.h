/* SPDX-License-Identifier: Apache-2.0 */
/* The subscribers of a measurement: many WebSocket connections, each with one
 * subscription, opened some at a time. */
#ifndef CLI_BENCH_BENCH_CROWD_H
#define CLI_BENCH_BENCH_CROWD_H

#include "src/cli/bench/bench_event.h"
#include "src/cli/bench/bench_run.h"

#define BENCH_CROWD_OPENING_MAX 64 /* connections under way at once */

struct bench_crowd;

struct bench_crowd_events {
    /* All are subscribed; once. */
    void (*ready)(void *context);
    /* Subscriber `index` got an event. */
    void (*event)(void *context, size_t index, const struct bench_event *event);
    /* One read's events have all been told; may be NULL. */
    void (*read)(void *context);
};

/* Nothing is opened yet. Subscriber i subscribes to channel i modulo
 * `channels`; the run learns of faults, and its report counts reads and frames.
 * `events` is borrowed. */
struct bench_crowd *bench_crowd_new(struct bench_run *run,
                                    size_t subscribers,
                                    size_t channels,
                                    const struct bench_crowd_events *events,
                                    void *context);

/* What each subscriber asks for: the member of client_request_subscribe(),
 * borrowed. Without it, no more than AWS's clients do. */
void bench_crowd_begin(struct bench_crowd *crowd, const char *begin);

/* End a subscriber's subscription and begin it again, on the same connection;
 * events of the first may still come in between. */
void bench_crowd_again(struct bench_crowd *crowd, size_t index);

/* Open the connections, BENCH_CROWD_OPENING_MAX at a time. */
void bench_crowd_open(struct bench_crowd *crowd);

/* No event is told any more. Also when never opened. */
void bench_crowd_close(struct bench_crowd *crowd);

/* After the loop has ended. Accepts NULL. */
void bench_crowd_free(struct bench_crowd *crowd);

#endif
