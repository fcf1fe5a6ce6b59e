/* SPDX-License-Identifier: Apache-2.0 */
/* The bytes of an API key: what it grants, and its text form. No cryptography
 * and no clock here; src/node/auth/authority decides whom to believe.
 *
 * The text is "weir1_" and base64url of a protobuf SignedKey{payload,
 * signature}; payload is a protobuf ApiKey (proto/key/keys.proto). The
 * signature (Ed25519) covers "weir api key 1\0" and the payload as it stands.
 *
 * A warrant travels inside its keys, which makes them longer and costs another
 * signature check. If the bounds were configured instead, a node that lacked
 * them would treat the issuer as unbounded. */
#ifndef PROTO_KEY_API_KEY_H
#define PROTO_KEY_API_KEY_H

#include "base/buffer.h"
#include "base/bytes.h"
#include "proto/appsync/channel_name.h"
#include "proto/key/rights.h"

#define API_KEY_TEXT_PREFIX "weir1_"
#define API_KEY_AWS_PREFIX "da2-" /* of a key that AppSync issued */
#define API_KEY_TEXT_BYTES_MAX 8192
#define API_KEY_ISSUER_BYTES 32 /* an Ed25519 public key */
#define API_KEY_SIGNATURE_BYTES 64
#define API_KEY_ID_BYTES_MAX 64 /* [A-Za-z0-9._-]+ */
#define API_KEY_GRANTS_MAX 32   /* patterns for each right */

#define API_KEY_WARRANT_BYTES_MAX 4096

struct api_key_grants {
    bool own; /* of history and presence: else they are those of subscribe */
    size_t count;
    struct channel_name patterns[API_KEY_GRANTS_MAX];
};

/* A warrant has the same form. It opens nothing itself, and lets another
 * issuer, its delegate, sign keys within what it says; those carry it. */
struct api_key {
    uint8_t issuer[API_KEY_ISSUER_BYTES];
    char id[API_KEY_ID_BYTES_MAX + 1];
    char api[API_ID_LEN + 1]; /* the only one that it opens; "": the default */
    bool listed; /* the control plane has made it, and says when it ends */
    bool admin;
    bool monitor;
    uint64_t not_before_s; /* Unix time; 0: from ever */
    uint64_t expires_s;    /* first second it is invalid; 0: never */
    uint64_t issued_s;     /* only for warnings of expiry; 0: unknown */
    bool wildcard_denied;
    uint64_t events_per_s; /* 0: no limit of its own */
    uint64_t bytes_per_s;
    struct api_key_grants grants[RIGHTS_OF_CHANNELS];
    bool is_warrant;
    uint8_t delegate[API_KEY_ISSUER_BYTES];
    char warrant[API_KEY_WARRANT_BYTES_MAX + 1]; /* "": it needs none */
    uint64_t name; /* of one that was read: hash_name() of its payload */
};

struct api_key_signed {
    struct buffer payload; /* owned: what the signature covers */
    uint8_t signature[API_KEY_SIGNATURE_BYTES];
};

/* Those that count for a right of channels. */
const struct api_key_grants *api_key_grants(const struct api_key *key,
                                            enum right right);

/* The bytes to sign for the payload of `key`: context and payload. A key that
 * has fields from 8 to 16 has a 2 in its context, so that a node which knows
 * none of them refuses it rather than allow too much. `monitor`, `erase` and
 * `recheck` only add a permission, so an older node may ignore them. */
void api_key_signed_bytes(const struct api_key *key,
                          struct bytes payload,
                          struct buffer *out);

/* Append the payload's protobuf encoding, to be signed. The key must be within
 * the limits above. */
void api_key_encode(const struct api_key *key, struct buffer *payload);

/* Read a payload; every limit above is checked, and that patterns are in their
 * canonical form. Unknown fields are let be. RC_MALFORMED otherwise. */
int api_key_decode(struct bytes payload, struct api_key *ret);

/* Append the text of a signed key. Marks `text` as overflowed, and appends
 * nothing, when that would be over API_KEY_TEXT_BYTES_MAX. */
void api_key_print(struct bytes payload,
                   const uint8_t signature[API_KEY_SIGNATURE_BYTES],
                   struct buffer *text);

/* Take a text apart. Whether the signature is right, and the payload a key, is
 * not looked at. A key has one spelling: padding and the letters of plain
 * base64 are refused. RC_MALFORMED, RC_TOO_LARGE; on success `ret->payload`
 * must be freed with buffer_done(). */
int api_key_parse(struct bytes text, struct api_key_signed *ret);

/* What a text says, signed well or not: api_key_parse() and api_key_decode().
 */
int api_key_read(struct bytes text, struct api_key *ret);

#endif
