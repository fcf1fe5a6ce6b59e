/* SPDX-License-Identifier: Apache-2.0 */
/* Inflates the messages of a thread's WebSockets and meters the work. A message
 * may cause WS_INFLATE_FREE_RATIO times its size on the wire; work beyond that
 * needs credit, which the owner grants. Work counts in bytes, as in
 * ws_deflate_work(). */
#ifndef PROTO_WS_WS_INFLATE_H
#define PROTO_WS_WS_INFLATE_H

#include "base/buffer.h"
#include "base/bytes.h"

#define WS_INFLATE_FREE_RATIO 8
#define WS_INFLATE_UNLIMITED SIZE_MAX

struct ws_inflate {
    struct ws_deflate *deflate; /* made when first needed */
    struct buffer message;
    size_t credit; /* unlimited until the owner sets it */
    size_t spent;  /* of the credit, or beyond it; the owner resets it */
};

void ws_inflate_init(struct ws_inflate *i, size_t message_bytes_max);
void ws_inflate_done(struct ws_inflate *i);

/* Append the content of `deflated` to i->message, which the caller empties
 * after each call. RC_AGAIN: the credit is not enough. RC_TOO_LARGE.
 * RC_MALFORMED, also for `text` that is not UTF-8. */
int ws_inflate_message(struct ws_inflate *i, struct bytes deflated, bool text);

#endif
