/* SPDX-License-Identifier: Apache-2.0 */
/* Only inflating shows what a message costs, so an attempt stops at the credit
 * and is charged although its result is discarded. */
#include "proto/ws/ws_inflate.h"

#include "base/larger.h"
#include "base/rc.h"
#include "base/text.h"
#include "proto/ws/ws_deflate.h"

void ws_inflate_init(struct ws_inflate *i, size_t message_bytes_max)
{
    *i = (struct ws_inflate){.credit = WS_INFLATE_UNLIMITED};
    buffer_init(&i->message, message_bytes_max);
}

void ws_inflate_done(struct ws_inflate *i)
{
    ws_deflate_free(i->deflate);
    buffer_done(&i->message);
}

int ws_inflate_message(struct ws_inflate *i, struct bytes deflated, bool text)
{
    size_t free_work = deflated.len * WS_INFLATE_FREE_RATIO;
    size_t allowed = i->credit == WS_INFLATE_UNLIMITED
                         ? SIZE_MAX
                         : free_work + i->credit - smaller(i->spent, i->credit);
    size_t work;
    int rc;

    if (i->deflate == NULL) {
        i->deflate = ws_deflate_new();
    }
    rc = ws_deflate_inflate(
        i->deflate, deflated, smaller(allowed, i->message.cap), &i->message);
    work = ws_deflate_work(i->deflate);
    i->spent += work - smaller(work, free_work);
    if (work > allowed || (rc == RC_TOO_LARGE && allowed < i->message.cap)) {
        return RC_AGAIN;
    }
    return rc == RC_OK && text && !text_utf8_valid(buffer_view(&i->message))
               ? RC_MALFORMED
               : rc;
}
