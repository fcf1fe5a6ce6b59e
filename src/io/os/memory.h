/* SPDX-License-Identifier: Apache-2.0 */
/* The process's memory goes back to the system after a flood. malloc keeps what
 * was freed for the next time, in pieces between what is still used: once much
 * less is used than was, it is told to let go of them. */
#ifndef IO_OS_MEMORY_H
#define IO_OS_MEMORY_H

#include "src/node/common/intake.h"

#include <uv.h>

/* A node is looked at this often, and has its memory given back no oftener:
 * that walks all that is free, while who wants memory waits. */
#define MEMORY_LOOK_MS 5000

/* So much less than before is worth it. */
#define MEMORY_WORTH_BYTES ((size_t)8 << 20)

/* A connection and what it needs, about. */
#define MEMORY_CONNECTION_BYTES ((size_t)16 << 10)

struct memory {
    uv_timer_t timer;
    size_t most; /* that was used since memory was given back */
    const atomic_size_t *connections;
    struct intake *intake;
    struct intake *unfinished;
};

/* Large pieces are the system's again as soon as they are freed. Once, before
 * there are threads. */
void memory_prepare(void);

/* Call it on the thread that is about to make many small allocations. */
void memory_expect_growth(void);

/* Begin to look. What is used is reckoned from what the node counts anyway: its
 * `connections`, and the bytes of publishes on their way and of messages that
 * have begun, all of which outlive the loop. From the loop's thread, which is
 * to have little else to do. */
void memory_watch(struct memory *m,
                  uv_loop_t *loop,
                  const atomic_size_t *connections,
                  struct intake *intake,
                  struct intake *unfinished);

/* The process is about to end, so returning its memory would only delay the
 * threads that allocate meanwhile. */
void memory_stop(struct memory *m);

/* From the loop: look no more. `m` is the loop's until that has ended. */
void memory_close(struct memory *m);

/* Whether memory is to be given back, now that `used` bytes are used and `most`
 * were since it was last asked: when half of the most is free, and that is
 * worth it. Then it counts from `used` again. */
bool memory_due(struct memory *m, size_t used, size_t most);

#endif
