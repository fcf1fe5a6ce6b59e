/* SPDX-License-Identifier: Apache-2.0 */
/* Writes HTTP/1.1 responses into a buffer: status line, fields, body, in the
 * order of the calls. */
#ifndef PROTO_HTTP_HTTP_REPLY_H
#define PROTO_HTTP_HTTP_REPLY_H

#include "base/buffer.h"

/* "Not Found" for 404. */
const char *http_reply_phrase(int status);

/* Status line and nothing else; then fields, then exactly one end or body. */
void http_reply_begin(struct buffer *out, int status);

/* One field. A `value` with a line end or a NUL in it would begin another: that
 * is a bug in the caller, and ends the process. */
void http_reply_field(struct buffer *out, const char *name, struct bytes value);

/* Content-Length, the empty line and the body; with `head_only` the length is
 * told and the body left out. */
void http_reply_body(struct buffer *out, struct bytes body, bool head_only);

/* The empty line alone: for 100, 101, 204, and what ends with the connection.
 */
void http_reply_end(struct buffer *out);

/* Frame the bytes of `out` from `offset` on as one chunk (RFC 9112, 7.1). If
 * there are none, nothing changes, because an empty chunk ends the body. */
void http_reply_chunk(struct buffer *out, size_t offset);

#endif
