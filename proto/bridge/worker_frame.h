/* SPDX-License-Identifier: Apache-2.0 */
/* What a node and a worker for JavaScript (weir-js) say to each other, over the
 * worker's standard input and output:
 *
 *     u8   kind
 *     u32  length of the text, little-endian
 *          text, UTF-8
 *
 * The texts are src/js/runtime.js's. Each USE and RUN has one ANSWER, in their
 * order, or LIMIT, which is the worker's last word. */
#ifndef PROTO_BRIDGE_WORKER_FRAME_H
#define PROTO_BRIDGE_WORKER_FRAME_H

#include "base/buffer.h"

#define WORKER_FRAME_PROGRAM "weir-js"
#define WORKER_FRAME_BYTES_MAX ((size_t)16 << 20) /* of a text */

enum worker_frame_kind {
    WORKER_FRAME_USE = 'U', /* this code from now on */
    WORKER_FRAME_RUN = 'R', /* one of its functions */
    WORKER_FRAME_END = 'E', /* of a batch: send what was answered */
    WORKER_FRAME_LOG = 'L', /* a line of its console, before its answer */
    WORKER_FRAME_ANSWER = 'A',
    WORKER_FRAME_LIMIT = 'X', /* a sentence: too much time, or memory */
};

static inline void worker_frame_put(struct buffer *out,
                                    enum worker_frame_kind kind,
                                    struct bytes text)
{
    buffer_u8(out, (uint8_t)kind);
    buffer_blob(out, text);
}

/* Split one off the front; false, changing nothing: it is not whole yet. */
static inline bool worker_frame_take(struct bytes *rest,
                                     uint8_t *ret_kind,
                                     struct bytes *ret_text)
{
    struct bytes all = *rest;

    if (!bytes_take_u8(&all, ret_kind) || !bytes_take_blob(&all, ret_text)) {
        return false;
    }
    *rest = all;
    return true;
}

#endif
