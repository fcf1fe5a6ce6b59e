/* SPDX-License-Identifier: Apache-2.0 */
/* Tokens signed with a shared secret: HS256, HS384 and HS512 (RFC 7518, 3.2).
 * Secrets come only from the settings and never from a key set, so a public key
 * cannot be used as one (RFC 8725, 2.1). A secret is the bytes of its text, or
 * the decoded bytes after "base64:". */
#ifndef PROTO_AUTH_JWT_SECRET_H
#define PROTO_AUTH_JWT_SECRET_H

#include "base/texts.h"
#include "proto/auth/jwt.h"

#define JWT_SECRET_BYTES_MIN 32
#define JWT_SECRET_TEXT_BYTES_MAX 1024
#define JWT_SECRET_COUNT_MAX 4

/* Why the text cannot be a secret, without quoting it; NULL if it can. */
const char *jwt_secret_fault(struct bytes text);

/* Whether the token's alg is one of the three. */
bool jwt_secret_applies(const struct jwt *token);

/* For such a token: NULL if one of `secrets` has signed it, and `ret_signer`
 * then identifies that one. Otherwise the reason. */
const char *jwt_secret_verify(const struct texts *secrets,
                              const struct jwt *token,
                              uint64_t *ret_signer);

bool jwt_secret_has(const struct texts *secrets, uint64_t signer);

#endif
