/* SPDX-License-Identifier: Apache-2.0 */
/* The bounds on work that grows with the number of users.
 *
 * A *turn* is one iteration of a thread's event loop. Everybody whom the thread
 * serves waits for its end, so no turn should take over 100 ms of CPU time.
 * `make million` checks that.
 *
 * The loop bounds its input by time, whatever the kind of the input. Cores have
 * no clock. They divide long work into *steps* of the sizes below, and ask for
 * another turn after each.
 *
 * Pipelined requests yield to other clients after 1 MB of responses. Deliveries
 * wait while a reload or a recheck reviews the readers. */
#ifndef BASE_STEP_H
#define BASE_STEP_H

/* A loop starts no further input once its turn has taken this long, so that its
 * timers, its mail and its output never wait for a whole backlog. */
#define STEP_INPUT_MS 5

/* Likewise for the pages of the log, which may have to come from the disk. Once
 * a page has had a filter, the second limit applies. */
#define STEP_PAGES_MS 5
#define STEP_FILTERS_MS 1

/* The timers, resume sessions, presence watches or subscriptions that a shard
 * visits: its clients divided by the divisor, and at least the minimum. The
 * number grows with the clients, because a fan-out allows only one step for
 * each of its chunks. */
#define STEP_VISITS_MIN 128
#define STEP_VISITS_DIVISOR 16

/* The presence members that the roster removes when a node is lost. All threads
 * wait for its lock meanwhile. */
#define STEP_ROSTER_REMOVALS 8192

/* The changes that all resume links read. A link can read a million and find
 * few for its peer, so the size of its output is no bound. */
#define STEP_RESUME_CHANGES 8192

/* The bytes that are appended to the resume file. */
#define STEP_RESUME_FILE_BYTES (4 << 20)

#endif
