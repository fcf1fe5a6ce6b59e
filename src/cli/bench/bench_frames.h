/* SPDX-License-Identifier: Apache-2.0 */
/* WebSocket frames at the price that a load generator can pay: splits what a
 * server sends, which is unmasked, into frames without copying the whole ones.
 * Trusts the server it measures more than ws_stream
 * would: fragments and compression are faults here. */
#ifndef CLI_BENCH_BENCH_FRAMES_H
#define CLI_BENCH_BENCH_FRAMES_H

#include "base/buffer.h"
#include "base/bytes.h"
#include "base/rc.h"

#define BENCH_FRAMES_BYTES_MAX (2 * 1024 * 1024) /* one frame */

struct bench_frames {
    struct buffer partial; /* the beginning of a frame, when one is cut */
};

/* One for each connection; it holds no memory but while a frame is cut. */
void bench_frames_init(struct bench_frames *f);
void bench_frames_done(struct bench_frames *f);

/* `opcode` as in RFC 6455, 5.2; `payload` is borrowed for the call. */
typedef void bench_frames_on_frame(void *context,
                                   unsigned opcode,
                                   struct bytes payload);

/* Take what a connection brought and call `on_frame` for each frame that is
 * whole now. RC_MALFORMED: fragmented, compressed, masked or over the bound;
 * the frames before it were told, and nothing more can be read. */
int bench_frames_receive(struct bench_frames *f,
                         struct bytes in,
                         bench_frames_on_frame *on_frame,
                         void *context);

#endif
