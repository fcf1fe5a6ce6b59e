/* SPDX-License-Identifier: Apache-2.0 */
/* The subscribers of a measurement: many WebSocket connections, each with one
 * subscription, opened some at a time. */
#ifndef CLI_BENCH_BENCH_CROWD_H
#define CLI_BENCH_BENCH_CROWD_H

#include "src/cli/bench/bench_run.h"

#define BENCH_CROWD_OPENING_MAX 64 /* connections under way at once */

/* Make the run's crowd and open its connections, BENCH_CROWD_OPENING_MAX at a
 * time. Subscriber i subscribes to channel i modulo `channels`; the run learns
 * of faults, and its report counts reads and frames. Each asks for `begin`, the
 * member of client_request_subscribe(), which is borrowed; with NULL, for no
 * more than AWS's clients do. */
void bench_crowd_open(struct bench_run *run,
                      size_t subscribers,
                      size_t channels,
                      const char *begin);

/* End a subscriber's subscription and begin it again, on the same connection;
 * events of the first may still come in between. */
void bench_crowd_again(struct bench_crowd *crowd, size_t index);

/* No event is told any more. */
void bench_crowd_close(struct bench_crowd *crowd);

/* After the loop has ended. Accepts NULL. */
void bench_crowd_free(struct bench_crowd *crowd);

#endif
