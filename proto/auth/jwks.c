/* SPDX-License-Identifier: Apache-2.0 */
/* OpenSSL's EVP does the mathematics. */
#include "proto/auth/jwks.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/hash.h"
#include "base/input/plain_text.h"
#include "base/rc.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <stdlib.h>
#include <string.h>

#define RSA_BITS_MIN 2048
#define NUMBER_BYTES_MAX 1024
#define EXPONENT_BYTES_MAX 8

static const struct jwks_algorithm {
    const char *name;
    const char *family; /* "RSA", or the curve */
    const char *digest;
    size_t half_bytes; /* of an ECDSA signature, and of a point */
    bool pss;
} algorithms[] = {
    {"RS256", "RSA", "SHA256", 0, false},
    {"RS384", "RSA", "SHA384", 0, false},
    {"RS512", "RSA", "SHA512", 0, false},
    {"PS256", "RSA", "SHA256", 0, true},
    {"PS384", "RSA", "SHA384", 0, true},
    {"PS512", "RSA", "SHA512", 0, true},
    {"ES256", "P-256", "SHA256", 32, false},
    {"ES384", "P-384", "SHA384", 48, false},
    {"ES512", "P-521", "SHA512", 66, false},
    {"EdDSA", "Ed25519", NULL, 0, false},
    {0},
};

struct jwks_key {
    EVP_PKEY *key;
    char *id;     /* NULL: it has none */
    char *issuer; /* likewise */
    const char *family;
    const struct jwks_algorithm *only; /* NULL: all of its family */
    uint64_t signer;
};

struct jwks {
    size_t count;
    struct jwks_key *keys;
};

static const struct jwks_algorithm *algorithm_of(struct bytes name)
{
    for (const struct jwks_algorithm *a = algorithms; a->name != NULL; a++) {
        if (json_value_is(name, a->name) ||
            (a->digest == NULL && json_value_is(name, a->family))) {
            return a;
        }
    }
    return NULL;
}

/* Append a member of the key, decoded. Returns its size, or 0. */
static size_t decode(struct bytes jwk, const char *name, struct buffer *out)
{
    size_t before = out->len;

    (void)json_value_base64(json_value_find(jwk, name), out);
    return out->len - before;
}

/* Frees `numbers`. NULL: they are no key. */
static EVP_PKEY *build(const char *type, OSSL_PARAM_BLD *numbers)
{
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(numbers);
    EVP_PKEY *key = NULL;

    if (context != NULL && params != NULL &&
        EVP_PKEY_fromdata_init(context) == 1) {
        (void)EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, params);
    }
    OSSL_PARAM_free(params);
    OSSL_PARAM_BLD_free(numbers);
    EVP_PKEY_CTX_free(context);
    return key;
}

static EVP_PKEY *read_rsa(struct bytes jwk, struct buffer *raw)
{
    size_t n_len = decode(jwk, "n", raw);
    size_t e_len = decode(jwk, "e", raw);
    EVP_PKEY *key = NULL;
    BIGNUM *n;
    BIGNUM *e;

    if (n_len == 0 || n_len > NUMBER_BYTES_MAX + 1 ||
        e_len > EXPONENT_BYTES_MAX) {
        return NULL;
    }
    n = BN_bin2bn(raw->data, (int)n_len, NULL);
    e = BN_bin2bn(raw->data + n_len, (int)e_len, NULL);
    check(n != NULL && e != NULL);
    if (BN_num_bits(n) >= RSA_BITS_MIN && BN_is_odd(e) && !BN_is_one(e)) {
        OSSL_PARAM_BLD *numbers = OSSL_PARAM_BLD_new();

        check(numbers != NULL &&
              OSSL_PARAM_BLD_push_BN(numbers, OSSL_PKEY_PARAM_RSA_N, n) &&
              OSSL_PARAM_BLD_push_BN(numbers, OSSL_PKEY_PARAM_RSA_E, e));
        key = build("RSA", numbers);
    }
    BN_free(n);
    BN_free(e);
    return key;
}

static EVP_PKEY *read_point(struct bytes jwk,
                            const struct jwks_algorithm *a,
                            struct buffer *raw)
{
    OSSL_PARAM_BLD *numbers;

    buffer_u8(raw, POINT_CONVERSION_UNCOMPRESSED);
    if (decode(jwk, "x", raw) != a->half_bytes ||
        decode(jwk, "y", raw) != a->half_bytes) {
        return NULL;
    }
    numbers = OSSL_PARAM_BLD_new();
    check(numbers != NULL &&
          OSSL_PARAM_BLD_push_utf8_string(
              numbers, OSSL_PKEY_PARAM_GROUP_NAME, a->family, 0) &&
          OSSL_PARAM_BLD_push_octet_string(
              numbers, OSSL_PKEY_PARAM_PUB_KEY, raw->data, raw->len));
    return build("EC", numbers);
}

static bool read_key(struct bytes jwk, struct jwks_key *ret)
{
    enum { KTY, CRV, KID, ALG, USE, OPS, COUNT };
    static const char *const names[] = {
        "kty", "crv", "kid", "alg", "use", "key_ops", NULL};
    const struct jwks_algorithm *a = algorithms;
    CLEANUP(buffer_done) struct buffer raw;
    struct bytes v[COUNT];

    buffer_init(&raw, 3 * NUMBER_BYTES_MAX);
    (void)json_value_pick(jwk, names, v);
    while (a->name != NULL &&
           !json_value_is(v[json_value_is(v[KTY], "RSA") ? KTY : CRV],
                          a->family)) {
        a++;
    }
    *ret = (struct jwks_key){.family = a->family, .only = algorithm_of(v[ALG])};
    if (a->name == NULL || (json_value_given(v[ALG]) && ret->only == NULL) ||
        (json_value_given(v[USE]) && !json_value_is(v[USE], "sig")) ||
        (json_value_given(v[OPS]) && !json_value_has(v[OPS], "verify"))) {
        return false;
    }
    if (a->half_bytes > 0) {
        ret->key = read_point(jwk, a, &raw);
    } else if (a->digest != NULL) {
        ret->key = read_rsa(jwk, &raw);
    } else if (decode(jwk, "x", &raw) > 0) {
        ret->key = EVP_PKEY_new_raw_public_key(
            EVP_PKEY_ED25519, NULL, raw.data, raw.len);
    }
    if (ret->key != NULL) {
        ret->id = json_value_string(v[KID]);
        ret->issuer = json_value_string(json_value_find(jwk, "issuer"));
        ret->signer = hash_name(buffer_view(&raw));
    }
    return ret->key != NULL;
}

struct jwks *jwks_parse(struct bytes text)
{
    size_t capacity = 0;
    struct jwks *set;
    struct bytes jwk;
    struct json j;

    text = plain_text_trim(text); /* a web server sends a file as saved */
    if (text.len > JWKS_BYTES_MAX || !json_valid(text) ||
        !json_value_open(&j, json_value_find(text, "keys"), JSON_ARRAY_BEGIN)) {
        return NULL;
    }
    set = alloc_zero(sizeof(*set));
    while (json_value_item(&j, &jwk)) {
        set->keys = ARRAY_GROW(set->keys, set->count, &capacity);
        set->count += read_key(jwk, &set->keys[set->count]);
    }
    ERR_clear_error();
    return set;
}

size_t jwks_count(const struct jwks *set)
{
    return set != NULL ? set->count : 0;
}

void jwks_free(struct jwks *set)
{
    if (set == NULL) {
        return;
    }
    for (size_t i = 0; i < set->count; i++) {
        EVP_PKEY_free(set->keys[i].key);
        free(set->keys[i].id);
        free(set->keys[i].issuer);
    }
    free(set->keys);
    free(set);
}

/* JOSE has r and s side by side, and OpenSSL wants them in DER. */
static struct bytes to_der(struct bytes signature,
                           uint8_t room[NUMBER_BYTES_MAX])
{
    ECDSA_SIG *pair = ECDSA_SIG_new();
    int half = (int)signature.len / 2;
    uint8_t *end = room;

    check(pair != NULL &&
          ECDSA_SIG_set0(pair,
                         BN_bin2bn(signature.data, half, NULL),
                         BN_bin2bn(signature.data + half, half, NULL)));
    (void)i2d_ECDSA_SIG(pair, &end);
    ECDSA_SIG_free(pair);
    return bytes_of(room, (size_t)(end - room));
}

static bool has_signed(EVP_PKEY *key,
                       const struct jwks_algorithm *a,
                       const struct jwt *token)
{
    struct bytes signature = token->signature;
    uint8_t der[NUMBER_BYTES_MAX];
    EVP_PKEY_CTX *padding;
    EVP_MD_CTX *context;
    bool good;

    if (a->half_bytes > 0) {
        if (signature.len != 2 * a->half_bytes) {
            return false;
        }
        signature = to_der(signature, der);
    }
    context = EVP_MD_CTX_new();
    good = context != NULL &&
           EVP_DigestVerifyInit_ex(
               context, &padding, a->digest, NULL, NULL, key, NULL) == 1;
    if (good && a->pss) {
        good =
            EVP_PKEY_CTX_set_rsa_padding(padding, RSA_PKCS1_PSS_PADDING) > 0 &&
            EVP_PKEY_CTX_set_rsa_pss_saltlen(padding, RSA_PSS_SALTLEN_DIGEST) >
                0;
    }
    good = good && EVP_DigestVerify(context,
                                    signature.data,
                                    signature.len,
                                    token->signed_text.data,
                                    token->signed_text.len) == 1;
    EVP_MD_CTX_free(context);
    ERR_clear_error();
    return good;
}

int jwks_verify(const struct jwks *set,
                const struct jwt *token,
                uint64_t *ret_signer)
{
    const struct jwks_algorithm *a = algorithm_of(token->alg);
    unsigned tries = 0;

    if (a == NULL) {
        return RC_UNSUPPORTED;
    }
    for (size_t i = 0; i < jwks_count(set); i++) {
        const struct jwks_key *k = &set->keys[i];

        if (strcmp(k->family, a->family) != 0 ||
            (k->only != NULL && k->only != a) ||
            (token->kid.len > 0 && k->id != NULL &&
             !json_value_is(token->kid, k->id))) {
            continue;
        }
        if (tries == JWKS_TRIES_MAX) {
            return RC_TOO_LARGE;
        }
        if (has_signed(k->key, a, token)) {
            *ret_signer = k->signer;
            return 0;
        }
        tries++;
    }
    return tries > 0 ? RC_DENIED : RC_NOT_FOUND;
}

bool jwks_has(const struct jwks *set, uint64_t signer)
{
    for (size_t i = 0; i < jwks_count(set); i++) {
        if (set->keys[i].signer == signer) {
            return true;
        }
    }
    return false;
}

bool jwks_signs_for(const struct jwks *set, uint64_t signer, const char *issuer)
{
    for (size_t i = 0; i < set->count; i++) {
        const struct jwks_key *k = &set->keys[i];

        if (k->signer == signer &&
            (k->issuer == NULL || strchr(k->issuer, '{') != NULL ||
             strcmp(k->issuer, issuer) == 0)) {
            return true;
        }
    }
    return false;
}
