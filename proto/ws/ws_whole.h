/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the usual WebSocket message without wslay, which unmasks and checks
 * UTF-8 byte by byte: one valid, uncompressed frame that has arrived in full.
 * This module reports no errors. It leaves every other frame to wslay. */
#ifndef PROTO_WS_WS_WHOLE_H
#define PROTO_WS_WS_WHOLE_H

#include "base/buffer.h"
#include "base/bytes.h"

struct ws_whole {
    struct bytes message;
    bool text; /* valid UTF-8; otherwise a binary message */
};

/* Take such a frame, of at most `bytes_max` of payload, off the front of `in`;
 * false leaves `in` as it was. With `room`, the frame must be masked, and the
 * message lies in the buffer's reserved space until its next change. Without,
 * the frame must be unmasked, and the message is a view of `in`. */
bool ws_whole_take(struct bytes *in,
                   size_t bytes_max,
                   struct buffer *room,
                   struct ws_whole *ret);

#endif
