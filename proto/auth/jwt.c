/* SPDX-License-Identifier: Apache-2.0 */
/* Three parts, decoded one behind the other. */
#include "proto/auth/jwt.h"

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/hash.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

#include <stdlib.h>
#include <string.h>

#define MEMBERS_MAX 256
#define TIME_MS_END 253402300800000.0 /* the end of 9999 */

static bool decode(struct bytes text, uint8_t **at, struct bytes *ret)
{
    *ret = bytes_of(*at, 0);
    if (!text_base64url_strict(text) ||
        !text_base64url_decode(text, *at, &ret->len)) {
        return false;
    }
    *at += ret->len;
    return true;
}

/* NULL, or what is wrong with it. Two names with one checksum count as the
 * same, which only refuses. */
static const char *ambiguity(struct bytes object)
{
    CLEANUP(buffer_done) struct buffer scratch;
    uint64_t seen[MEMBERS_MAX];
    struct json_token name;
    struct bytes value;
    struct json j;

    buffer_init(&scratch, JWT_BYTES_MAX);
    if (!json_valid(object) ||
        !json_value_open(&j, object, JSON_OBJECT_BEGIN)) {
        return "the token's header or payload is not a valid JSON object";
    }
    for (size_t count = 0; json_value_member(&j, &name, &value); count++) {
        if (count == MEMBERS_MAX) {
            return "the token has more than 256 claims";
        }
        seen[count] = hash_checksum(json_text(name, &scratch));
        if (array_has_u64(seen, count, seen[count])) {
            return "the token has a claim or header parameter twice";
        }
    }
    return NULL;
}

/* A NumericDate is any JSON number (RFC 7519, 2). The result is 0 for anything
 * else, and at least 1 for a number, even one before 1970. False: it is not a
 * number, or is after the year 9999. */
static bool read_time(struct bytes value, uint64_t *ret_ms)
{
    AUTO_FREE char *text = NULL;
    double ms;

    *ret_ms = 0;
    if (json_value_type(value) != JSON_NUMBER) {
        return !json_value_given(value);
    }
    text = texts_string(value);
    ms = strtod(text, NULL) * 1000;
    if (ms >= TIME_MS_END) {
        return false;
    }
    *ret_ms = ms < 1 ? 1 : (uint64_t)ms;
    return true;
}

static bool is_text(struct bytes value)
{
    return !json_value_given(value) || json_value_type(value) == JSON_STRING;
}

/* A provider signs its logout tokens with the same key (RFC 8725, 3.11). */
static const char *read_header(struct bytes header, struct jwt *ret)
{
    enum { ALG, KID, TYP, CRIT, COUNT };
    static const char *const names[] = {"alg", "kid", "typ", "crit", NULL};
    AUTO_FREE char *type = NULL;
    struct bytes v[COUNT];

    (void)json_value_pick(header, names, v);
    ret->alg = v[ALG];
    ret->kid = json_value_given(v[KID]) ? v[KID] : bytes_of(NULL, 0);
    type = json_value_string(v[TYP]);
    if (v[CRIT].len > 0) {
        return "the token's header requires an extension (crit)";
    }
    if (type != NULL && strchr(type, '+') != NULL &&
        !bytes_equal_nocase(bytes_text(type), "at+jwt") &&
        !bytes_equal_nocase(bytes_text(type), "application/at+jwt")) {
        return "the token's typ is not that of an access or ID token";
    }
    return is_text(v[KID]) ? NULL : "the token's kid is not a string";
}

static const char *read_claims(struct jwt *t)
{
    enum { ISS, SUB, JTI, AUD, AZP, CLIENT, USE, GROUPS, EXP, NBF, IAT, AUTH };
    static const char *const names[] = {"iss",
                                        "sub",
                                        "jti",
                                        "aud",
                                        "azp",
                                        "client_id",
                                        "token_use",
                                        "cognito:groups",
                                        "exp",
                                        "nbf",
                                        "iat",
                                        "auth_time",
                                        NULL};
    struct bytes v[AUTH + 1];

    (void)json_value_pick(t->claims, names, v);
    t->iss = v[ISS];
    t->sub = v[SUB];
    t->jti = v[JTI];
    t->aud = v[AUD];
    t->azp = v[AZP];
    t->client_id = v[CLIENT];
    t->token_use = v[USE];
    t->groups = v[GROUPS];

    /* Only iat_ttl and auth_ttl need these two, so another type is ignored. */
    (void)read_time(v[AUTH], &t->auth_time_ms);
    if (!read_time(v[IAT], &t->iat_ms) &&
        json_value_type(v[IAT]) == JSON_NUMBER) {
        return "the token's iat is not a time in seconds since 1970";
    }
    if (!read_time(v[EXP], &t->exp_ms)) {
        return "the token's exp is not a number of seconds since 1970";
    }
    if (!read_time(v[NBF], &t->nbf_ms)) {
        return "the token's nbf is not a number of seconds since 1970";
    }

    /* RFC 7519 wants a string, but many backends send a database ID as it is.
     */
    return is_text(t->sub) || json_value_type(t->sub) == JSON_NUMBER
               ? NULL
               : "the token's sub is not a string or a number";
}

static const char *read_token(struct bytes text, struct jwt *ret)
{
    struct bytes rest = text;
    uint8_t *at = ret->room;
    struct bytes header;
    struct bytes claims;
    const char *fault;

    if (text.len > JWT_BYTES_MAX) {
        return JWT_TOO_LONG;
    }
    if (!bytes_split(&rest, '.', &header) ||
        !bytes_split(&rest, '.', &claims) ||
        header.len + 1 + claims.len == text.len ||
        bytes_contain_text(rest, ".")) {
        return "the token does not have three parts: it is incomplete or "
               "encrypted";
    }
    ret->signed_text = bytes_of(text.data, header.len + 1 + claims.len);
    if (!decode(header, &at, &header) || !decode(claims, &at, &ret->claims) ||
        !decode(rest, &at, &ret->signature)) {
        return "a part of the token is not base64url without padding";
    }
    fault = ambiguity(header);
    fault = fault != NULL ? fault : ambiguity(ret->claims);
    fault = fault != NULL ? fault : read_header(header, ret);
    return fault != NULL ? fault : read_claims(ret);
}

bool jwt_parse(struct bytes text, struct jwt *ret)
{
    ret->fault = read_token(text, ret);
    return ret->fault == NULL;
}
