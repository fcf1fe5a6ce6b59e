/* SPDX-License-Identifier: Apache-2.0 */
/* A publisher of a measurement: one connection over which prepared requests go
 * out, with only the digits in them replaced. */
#ifndef CLI_BENCH_BENCH_PUBLISHER_H
#define CLI_BENCH_BENCH_PUBLISHER_H

#include "src/cli/bench/bench_run.h"

#define BENCH_PUBLISHER_INDEX_BITS 16

/* Add a publisher to those of the run, which learns of faults, and begin to
 * open its connection. */
void bench_publisher_open(struct bench_run *run,
                          enum bench_settings_transport transport);

/* Prepare one event on a channel; `sent_ns` is the time that its latency counts
 * from. Its sequence is how many there were before. Not while the window is
 * full. */
void bench_publisher_publish(struct bench_publisher *p,
                             size_t channel,
                             uint64_t sent_ns);

/* Send what was prepared, in one write. */
void bench_publisher_flush(struct bench_publisher *p);

/* Its place among the run's publishers. */
uint32_t bench_publisher_index(const struct bench_publisher *p);

/* What its events carry as publisher: its index and a number that this process
 * drew, so that events of another run are told apart. */
uint32_t bench_publisher_tag(const struct bench_publisher *p);

/* The index in the tag of any run. */
uint32_t bench_publisher_tag_index(uint32_t tag);

/* How many events were prepared: the next one's sequence. */
uint64_t bench_publisher_sequence(const struct bench_publisher *p);

/* How many of them have no answer yet. */
uint64_t bench_publisher_outstanding(const struct bench_publisher *p);

/* Whether its connection still stands and takes one publish more. */
bool bench_publisher_free_slot(const struct bench_publisher *p);

/* Whether it has no free slot because it met a rate limit of the node. */
bool bench_publisher_paused(const struct bench_publisher *p);

/* Whether the node delayed that publish, one of the last
 * BENCH_SETTINGS_WINDOW_MAX. Its latency must not be counted then. */
bool bench_publisher_was_delayed(const struct bench_publisher *p,
                                 uint64_t sequence);

/* No answer is told any more. Call it once. */
void bench_publisher_close(struct bench_publisher *p);

/* After the loop has ended.  */
void bench_publisher_free(struct bench_publisher *p);

#endif
