/* SPDX-License-Identifier: Apache-2.0 */
/* What the three engine programs share: the command line, and the socket to the
 * node (proto/engine/engine_frame.h). When the node closes the socket, any of
 * these functions may end the process with status 0. */
#ifndef ENGINE_COMMON_ENGINE_PROGRAM_H
#define ENGINE_COMMON_ENGINE_PROGRAM_H

#include "proto/engine/engine_frame.h"
#include "proto/engine/engine_settings.h"
#include "proto/engine/engine_write.h"

#define ENGINE_PROGRAM_FD 0 /* for poll() */

/* Handles --help and --version, then waits for OPEN. The result lives as long
 * as the process. */
const struct engine_open *engine_program_open(int argc,
                                              char **argv,
                                              enum engine_kind kind);

/* The node's next frame, valid until the next call. False: none came within
 * `wait_ms`; -1 waits without limit. Frames are buffered, so call it until it
 * returns false before poll(). It flushes before it waits. One thread only. */
bool engine_program_receive(int wait_ms, struct engine_frame *ret);

/* The following functions are for any thread. They fill a buffer, and block
 * while that is full and the node does not read. */
void engine_program_send(const struct engine_frame *frame);
void engine_program_flush(void);

/* Sends RECORD, as `too_large` if it exceeds ENGINE_RECORD_BYTES_MAX. */
void engine_program_record(uint32_t partition,
                           uint32_t serial,
                           uint64_t number,
                           const struct engine_record *record);

/* Sends WRITTEN. `reason` may be NULL. It is filtered like the next. */
void engine_program_written(uint32_t serial,
                            const char *reason,
                            const struct engine_write_result *results,
                            size_t count);

/* Sends a frame whose body is a sentence, and flushes. The password is masked,
 * in case a library repeats it. */
void engine_program_report(enum engine_frame_kind kind,
                           uint32_t partition,
                           uint32_t serial,
                           const char *format,
                           ...) __attribute__((format(printf, 4, 5)));

/* The same for a report that concerns no partition and no request. */
#define engine_program_tell(kind, ...) \
    engine_program_report(kind, ENGINE_FRAME_NO_PARTITION, 0, __VA_ARGS__)

uint64_t engine_program_now_ms(void); /* monotonic */

#endif
