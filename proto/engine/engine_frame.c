/* SPDX-License-Identifier: Apache-2.0 */
/* All kinds share one fixed header, so a reader needs no table. */
#include "proto/engine/engine_frame.h"

#include "base/rc.h"

void engine_frame_put(struct buffer *out, const struct engine_frame *frame)
{
    buffer_u8(out, frame->kind);
    buffer_u32(out, frame->partition);
    buffer_u32(out, frame->serial);
    buffer_u64(out, frame->number);
    buffer_u64(out, frame->last);
    buffer_blob(out, frame->body);
}

int engine_frame_take(struct bytes *rest, struct engine_frame *ret)
{
    struct bytes all = *rest;
    uint32_t len;

    if (!bytes_take_u8(&all, &ret->kind) ||
        !bytes_take_u32(&all, &ret->partition) ||
        !bytes_take_u32(&all, &ret->serial) ||
        !bytes_take_u64(&all, &ret->number) ||
        !bytes_take_u64(&all, &ret->last) || !bytes_take_u32(&all, &len)) {
        return 0;
    }
    if (len > ENGINE_FRAME_BODY_BYTES_MAX) {
        return RC_TOO_LARGE;
    }
    if (!bytes_take(&all, len, &ret->body)) {
        return 0;
    }
    *rest = all;
    return 1;
}
