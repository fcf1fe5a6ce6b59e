/* SPDX-License-Identifier: Apache-2.0 */
/* Servers confuse gzip and deflate, so the body decides which it is. */
#include "proto/http/http_coding.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/rc.h"

#define ZLIB_CONST
#include <zlib.h>

#define GZIP_OR_ZLIB (MAX_WBITS + 32)
#define MAGIC_BYTES 2
#define STEP_BYTES 16384

/* Returns zlib's last result. gzip allows several members in a row. */
static int inflate_all(z_stream *z, struct buffer *out)
{
    uint8_t step[STEP_BYTES];
    int rc = Z_OK;

    while (rc == Z_OK && !out->overflowed) {
        z->next_out = step;
        z->avail_out = sizeof(step);
        rc = inflate(z, Z_NO_FLUSH);
        buffer_append(out, bytes_of(step, sizeof(step) - z->avail_out));
        if (rc == Z_STREAM_END && z->avail_in > 0 && z->next_in[0] == 0x1f) {
            rc = inflateReset(z);
        }
    }
    check(rc != Z_MEM_ERROR);
    return rc;
}

int http_coding_decode(struct bytes coding, struct buffer *body)
{
    CLEANUP(buffer_done) struct buffer content = {.cap = body->cap};
    z_stream z = {.next_in = body->data, .avail_in = (uInt)body->len};
    int rc;

    if (!bytes_equal_nocase(coding, "gzip") &&
        !bytes_equal_nocase(coding, "x-gzip") &&
        !bytes_equal_nocase(coding, "deflate")) {
        return 0;
    }
    check(inflateInit2(&z, GZIP_OR_ZLIB) == Z_OK);
    rc = inflate_all(&z, &content);
    check(inflateEnd(&z) == Z_OK);
    if (body->len - z.avail_in <= MAGIC_BYTES) {
        return 0; /* it does not even begin as compressed data */
    }
    if (content.overflowed || rc != Z_STREAM_END) {
        return content.overflowed ? RC_TOO_LARGE : RC_MALFORMED;
    }
    buffer_clear(body);
    buffer_append(body, buffer_view(&content));
    return 0;
}
