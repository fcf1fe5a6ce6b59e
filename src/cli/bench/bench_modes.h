/* SPDX-License-Identifier: Apache-2.0 */
/* What `weir bench` can measure. Each function runs one measurement to its end
 * and fills `report`, which begins zeroed, with the figures and with whatever
 * went wrong on the way. 0, also when the report has faults; else what kept it
 * from measuring anything, with a sentence. */
#ifndef CLI_BENCH_BENCH_MODES_H
#define CLI_BENCH_BENCH_MODES_H

#include "src/cli/bench/bench_report.h"

/* One publisher, many subscribers of one channel: what a delivery costs, how
 * long it takes, and whether each arrives once and in order. */
int bench_fanout(const struct bench_settings *settings,
                 struct bench_report *report,
                 struct why *why);

/* Many publishers over many channels: what an acknowledged publish costs and
 * how long it takes; with subscribers, whether each event arrives once and in
 * the order of its publisher. */
int bench_publish(const struct bench_settings *settings,
                  struct bench_report *report,
                  struct why *why);

/* Many subscribed connections on which nothing happens: the memory that each
 * takes, and at the end one event for each, to show that all still work. */
int bench_idle(const struct bench_settings *settings,
               struct bench_report *report,
               struct why *why);

/* Subscribers that read the same events from the log again and again: what a
 * replayed event costs, beside one that is delivered live. */
int bench_replay(const struct bench_settings *settings,
                 struct bench_report *report,
                 struct why *why);

#endif
