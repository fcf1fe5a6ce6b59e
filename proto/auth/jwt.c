/* SPDX-License-Identifier: Apache-2.0 */
/* Three parts, decoded one behind the other. */
#include "proto/auth/jwt.h"

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

#include <string.h>

#define MEMBERS_MAX 256
#define TIME_S_MAX UINT64_C(253402300799) /* the end of 9999 */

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

/* Two names with one checksum count as the same, which only refuses. */
static bool is_unambiguous(struct bytes object)
{
    CLEANUP(buffer_done) struct buffer scratch;
    uint64_t seen[MEMBERS_MAX];
    struct json_token name;
    struct bytes value;
    struct json j;

    buffer_init(&scratch, JWT_BYTES_MAX);
    if (!json_valid(object) ||
        !json_value_open(&j, object, JSON_OBJECT_BEGIN)) {
        return false;
    }
    for (size_t count = 0; json_value_member(&j, &name, &value); count++) {
        if (count == MEMBERS_MAX) {
            return false;
        }
        seen[count] = hash_checksum(json_text(name, &scratch));
        for (size_t i = 0; i < count; i++) {
            if (seen[i] == seen[count]) {
                return false;
            }
        }
    }
    return true;
}

static bool read_time(struct bytes value, uint64_t *ret_ms)
{
    struct bytes whole;
    uint64_t seconds;
    uint64_t fraction;

    *ret_ms = 0;
    if (!bytes_split(&value, '.', &whole)) {
        return true;
    }
    if (!text_decimal(whole, &seconds) || seconds > TIME_S_MAX ||
        (value.len > 0 && !text_decimal(value, &fraction))) {
        return false;
    }
    *ret_ms = seconds * 1000;
    return true;
}

static bool is_text(struct bytes value)
{
    return value.len == 0 || json_value_type(value) == JSON_STRING;
}

/* A provider signs its logout tokens with the same key (RFC 8725, 3.11). */
static bool read_header(struct bytes header, struct jwt *ret)
{
    enum { ALG, KID, TYP, CRIT, COUNT };
    static const char *const names[] = {"alg", "kid", "typ", "crit", NULL};
    AUTO_FREE char *type = NULL;
    struct bytes v[COUNT];

    (void)json_value_pick(header, names, v);
    ret->alg = v[ALG];
    ret->kid = v[KID];
    type = json_value_string(v[TYP]);
    return v[CRIT].len == 0 && is_text(v[KID]) &&
           (type == NULL || strchr(type, '+') == NULL ||
            bytes_equal_nocase(bytes_text(type), "at+jwt") ||
            bytes_equal_nocase(bytes_text(type), "application/at+jwt"));
}

static bool read_claims(struct jwt *t)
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
    return is_text(t->sub) && read_time(v[EXP], &t->exp_ms) &&
           read_time(v[NBF], &t->nbf_ms) && read_time(v[IAT], &t->iat_ms) &&
           read_time(v[AUTH], &t->auth_time_ms);
}

bool jwt_parse(struct bytes text, struct jwt *ret)
{
    struct bytes rest = text;
    uint8_t *at = ret->room;
    struct bytes header;
    struct bytes claims;

    if (text.len > JWT_BYTES_MAX || !bytes_split(&rest, '.', &header) ||
        !bytes_split(&rest, '.', &claims)) {
        return false;
    }
    ret->signed_text = bytes_of(text.data, header.len + 1 + claims.len);
    return decode(header, &at, &header) && decode(claims, &at, &ret->claims) &&
           decode(rest, &at, &ret->signature) && is_unambiguous(header) &&
           is_unambiguous(ret->claims) && read_header(header, ret) &&
           read_claims(ret);
}
