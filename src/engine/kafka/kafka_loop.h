/* SPDX-License-Identifier: Apache-2.0 */
/* The main thread owns all state and sleeps only here. librdkafka offers
 * metadata and offsets only as blocking calls, so each runs as a job on a
 * thread of its own, and a silent broker delays nothing else. */
#ifndef ENGINE_KAFKA_KAFKA_LOOP_H
#define ENGINE_KAFKA_KAFKA_LOOP_H

#include <stdint.h>

void kafka_loop_init(void);

/* Calls `work` on a new thread, and then `done` from kafka_loop_wait(). */
void kafka_loop_job(void (*work)(void *context),
                    void (*done)(void *context),
                    void *context);

/* Ends the current or the next wait. For any thread. */
void kafka_loop_wake(void);

/* Flushes the output, and waits for the node, a job, a wake or the time
 * `until_ms` of engine_program_now_ms(). UINT64_MAX is no limit. */
void kafka_loop_wait(uint64_t until_ms);

/* The time until then as a timeout for librdkafka; 0 once it has passed. */
int kafka_loop_left_ms(uint64_t until_ms);

#endif
