/* SPDX-License-Identifier: Apache-2.0 */
/* What `weir bench` can measure: the loads that bench_run() runs. */
#ifndef CLI_BENCH_BENCH_MODES_H
#define CLI_BENCH_BENCH_MODES_H

#include "src/cli/bench/bench_run.h"

/* One publisher, many subscribers of one channel: what a delivery costs, how
 * long it takes, and whether each arrives once and in order. */
extern const struct bench_load bench_fanout;

/* Many publishers over many channels: what an acknowledged publish costs and
 * how long it takes; with subscribers, whether each event arrives once and in
 * the order of its publisher. */
extern const struct bench_load bench_publish;

/* Many subscribed connections on which nothing happens: the memory that each
 * takes, and at the end one event for each, to show that all still work. */
extern const struct bench_load bench_idle;

/* Subscribers that read the same events from the log again and again: what a
 * replayed event costs, beside one that is delivered live. */
extern const struct bench_load bench_replay;

#endif
