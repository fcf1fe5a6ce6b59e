/* SPDX-License-Identifier: Apache-2.0 */
/* Whom to believe: the public keys of issuers, and whether an API key is signed
 * by one, or by its delegate. Needs no other party.
 *
 * A signature check costs 35 us, so a key that passed is remembered by the hash
 * of its text, up to AUTHORITY_CACHE_MAX of them (the one least recently used
 * makes room). As many texts whose
 * signature was bad are remembered apart, so that sending one again costs no
 * more than its hash.
 *
 * For one thread: each shard has an authority of its own. */
#ifndef NODE_AUTH_AUTHORITY_H
#define NODE_AUTH_AUTHORITY_H

#include "base/rc.h"
#include "proto/key/api_key.h"

#define AUTHORITY_ISSUERS_MAX 256
#define AUTHORITY_CACHE_MAX 4096

struct authority;

/* It believes nobody yet. `seed` is of the hashes that find keys again. */
struct authority *authority_new(uint64_t seed);
void authority_free(struct authority *a); /* accepts NULL */

/* Believe keys signed by this Ed25519 public key. RC_TOO_LARGE: too many. */
int authority_trust(struct authority *a,
                    const uint8_t issuer[API_KEY_ISSUER_BYTES]);

/* Believe these and no other any more, whatever was found good before: public
 * keys, one behind the other, AUTHORITY_ISSUERS_MAX at the most. */
void authority_trust_only(struct authority *a, struct bytes issuers);

/* The public keys that it trusts, one behind the other; borrowed. */
struct bytes authority_issuers(const struct authority *a);

bool authority_trusts(const struct authority *a,
                      const uint8_t issuer[API_KEY_ISSUER_BYTES]);

/* What a grant calls an issuer, and whether one of that name is believed. */
uint64_t authority_name(const uint8_t issuer[API_KEY_ISSUER_BYTES]);
bool authority_vouches(const struct authority *a, uint64_t name);

/* What finding out about a key may cost, and did. */
struct authority_cost {
    bool limited; /* a signature that was not checked before is not: RC_BUSY */
    bool checked; /* set when one was */
    bool known;   /* set when the text is remembered as bad */
};

/* Borrowed until the next check. */
struct authority_key {
    const struct api_key *key;
    const struct api_key *warrant; /* NULL: its issuer needs none */
};

/* The key behind a text, when it is whole and signed by an issuer we believe,
 * whatever its times. RC_MALFORMED  no key, or too long for one RC_DENIED not
 * signed by the issuer that it names, or by one whom we do not believe */
int authority_check(struct authority *a,
                    struct bytes text,
                    struct authority_cost *cost,
                    struct authority_key *ret);

/* Whether the text is a key or a warrant with a valid signature of the issuer
 * that it names, trusted or not. */
[[nodiscard]] bool authority_is_intact(struct bytes text);

/* For whoever issues keys. `secret` is libsodium's 64-byte Ed25519 secret key;
 * key->issuer is filled in from it. Appends the text, or marks the buffer
 * overflowed when it would be over API_KEY_TEXT_BYTES_MAX. */
void authority_sign(struct api_key *key,
                    const uint8_t secret[64],
                    struct buffer *ret_text);

#endif
