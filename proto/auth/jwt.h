/* SPDX-License-Identifier: Apache-2.0 */
/* A JSON Web Token (RFC 7519) in the compact form of RFC 7515, taken apart.
 * Nothing here is believed before its signature is verified. Of its header only
 * alg and kid are used: keys that it brings along or points to (jwk, jku, x5c,
 * x5u) are never looked at (RFC 8725, 3.10). */
#ifndef PROTO_AUTH_JWT_H
#define PROTO_AUTH_JWT_H

#include "base/bytes.h"

#define JWT_BYTES_MAX 16384
#define JWT_TOO_LONG "the token is longer than 16 KB"

/* Views are of the token's text, or of `room`. */
struct jwt {
    struct bytes signed_text;
    struct bytes signature;
    struct bytes alg; /* JSON values, as the next; len 0: not there */
    struct bytes kid;
    struct bytes claims;
    struct bytes iss, sub, jti;
    struct bytes aud, azp, client_id;
    struct bytes token_use, groups;                /* of user pools */
    uint64_t exp_ms, nbf_ms, iat_ms, auth_time_ms; /* 0: not there */
    const char *fault; /* why jwt_parse() failed; the rest is then undefined */
    uint8_t room[JWT_BYTES_MAX];
};

/* False: it is none, or one that two readers could take differently: a member
 * twice, an exp or nbf that is no number, another spelling of base64url, a
 * critical extension, a type that says it is for something else. */
bool jwt_parse(struct bytes text, struct jwt *ret);

#endif
