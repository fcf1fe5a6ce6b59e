/* SPDX-License-Identifier: Apache-2.0 */
/* The content codings of a response: gzip and deflate (RFC 9110, 8.4.1). */
#ifndef PROTO_HTTP_HTTP_CODING_H
#define PROTO_HTTP_HTTP_CODING_H

#include "base/buffer.h"

/* Replace `body` with its content, given the value of Content-Encoding. A body
 * that is in neither coding stays as it is: servers put charsets into that
 * header, and proxies keep it after decompressing. After an error `body` is
 * unchanged. RC_TOO_LARGE: the content exceeds its cap. RC_MALFORMED. */
int http_coding_decode(struct bytes coding, struct buffer *body);

#endif
