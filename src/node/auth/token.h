/* SPDX-License-Identifier: Apache-2.0 */
/* Tokens for those who cannot send headers, such as a browser's EventSource: a
 * key in a box that only this node and its cluster open, good for a short time.
 * Nothing is kept: all of it is in the text. So a token cannot be taken back,
 * and the key inside is checked as any other when it is used. */
#ifndef NODE_AUTH_TOKEN_H
#define NODE_AUTH_TOKEN_H

#include "base/buffer.h"
#include "base/moment.h"
#include "base/rc.h"
#include "proto/auth/jwt.h"
#include "proto/peer/cluster_secret.h"

#define TOKEN_SECRET_BYTES CLUSTER_SECRET_KEY_BYTES
#define TOKEN_CREDENTIAL_BYTES_MAX (JWT_BYTES_MAX + 64) /* with "Bearer " */
#define TOKEN_SECONDS_MAX 3600
#define TOKEN_SECONDS_INITIAL 300

/* The bytes of POST /event/token: empty, null, {}, or {"seconds":N} with 1 to
 * TOKEN_SECONDS_MAX; the default is TOKEN_SECONDS_INITIAL. RC_MALFORMED. */
int token_read_request(struct bytes body, uint64_t *ret_seconds);

/* Append the text of a token that stands for `key`, the text of one, until that
 * second of Unix time. It may stand in a query as it is. A key that is too long
 * marks the buffer overflowed. */
void token_seal(const uint8_t secret[TOKEN_SECRET_BYTES],
                struct bytes key,
                uint64_t expires_s,
                struct buffer *out);

/* Append the text of the key in a token. RC_MALFORMED: it is not one of ours,
 * or was changed; RC_EXPIRED: its time is over. Nothing is appended then. */
int token_open(const uint8_t secret[TOKEN_SECRET_BYTES],
               struct bytes text,
               struct moment now,
               struct buffer *out);

/* What is sealed is the credential as it was shown. A signature is of one
 * request, so for that it is the source of its access key, behind a NUL, which
 * no header field has. */
void token_pack_source(uint64_t source, struct buffer *out);
struct bytes token_unpack(struct bytes inside, uint64_t *ret_source);

#endif
