/* SPDX-License-Identifier: Apache-2.0 */
/* The public keys of a provider (RFC 7517), and whether one of them has signed
 * a token: RS, PS and ES of 256, 384 and 512 (RFC 7518, 3), and EdDSA, also
 * called Ed25519 (RFC 8037, RFC 9864). There is no code for "none" or for HMAC
 * (jwt_secret.h), and a key is only used with the algorithms of its own type.
 */
#ifndef PROTO_AUTH_JWKS_H
#define PROTO_AUTH_JWKS_H

#include "base/bytes.h"
#include "proto/auth/jwt.h"

#define JWKS_BYTES_MAX ((size_t)256 << 10)

/* Signatures that one token may cost, where no kid selects a single key. */
#define JWKS_TRIES_MAX 32

struct jwks;

/* Keys that are for something else, of other types, or RSA below 2048 bits are
 * passed over. NULL: it is no set of keys. */
struct jwks *jwks_parse(struct bytes text);
void jwks_free(struct jwks *set); /* accepts NULL */

size_t jwks_count(const struct jwks *set);

/* `ret_signer` names the key by its numbers, not by its id.
 *   RC_UNSUPPORTED  no such algorithm
 *   RC_NOT_FOUND    no such key, or the set is NULL: a newer one may have it
 *   RC_DENIED       the signature is wrong
 *   RC_TOO_LARGE    it is wrong for JWKS_TRIES_MAX keys, and more could fit */
int jwks_verify(const struct jwks *set,
                const struct jwt *token,
                uint64_t *ret_signer);

bool jwks_has(const struct jwks *set, uint64_t signer); /* accepts NULL */

/* False if the set reserves that key for another issuer. Entra does so with the
 * key's member "issuer", where a placeholder in braces means any tenant. */
bool jwks_signs_for(const struct jwks *set,
                    uint64_t signer,
                    const char *issuer);

#endif
