/* SPDX-License-Identifier: Apache-2.0 */
/* Every secret is tried, whatever the token's kid says. */
#include "proto/auth/jwt_secret.h"

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

#include <openssl/evp.h>
#include <sodium.h>

#define ENCODED "base64:"

struct jwt_secret_algorithm {
    const char *name;
    const char *digest;
    size_t bytes; /* of a signature, and at least of a secret */
    const char *too_short;
};

static const struct jwt_secret_algorithm algorithms[] = {
    {"HS256", "SHA256", 32, "HS256 needs a secret of at least 32 bytes"},
    {"HS384", "SHA384", 48, "HS384 needs a secret of at least 48 bytes"},
    {"HS512", "SHA512", 64, "HS512 needs a secret of at least 64 bytes"},
};

static const struct jwt_secret_algorithm *algorithm_of(const struct jwt *token)
{
    for (size_t i = 0; i < sizeof(algorithms) / sizeof(algorithms[0]); i++) {
        if (json_value_is(token->alg, algorithms[i].name)) {
            return &algorithms[i];
        }
    }
    return NULL;
}

/* `key` is a new buffer. It stays empty if the base64 is malformed. */
static void decode(struct bytes text, struct buffer *key)
{
    size_t len;

    buffer_init(key, text.len);
    if (!text_take_prefix(&text, ENCODED)) {
        buffer_append(key, text);
    } else if (text_base64url_decode(
                   text, buffer_reserve(key, key->cap), &len)) {
        buffer_advance(key, len);
    }
}

/* PEM, a JWK or JWK Set, or the bare base64 of a public key, as Keycloak's
 * console shows it. The prefixes are those of RSA, P-256 and Ed25519. */
static bool is_key(struct bytes text)
{
    return bytes_contain_text(text, "-----BEGIN") ||
           (json_valid(text) && json_value_type(text) == JSON_OBJECT_BEGIN) ||
           bytes_contain_text(text, "BgkqhkiG9w0BAQEFAAOC") ||
           bytes_contain_text(text, "MFkwEwYHKoZIzj0CAQ") ||
           bytes_contain_text(text, "MCowBQYDK2VwAyEA");
}

const char *jwt_secret_fault(struct bytes text)
{
    CLEANUP(buffer_wipe) struct buffer key;

    decode(text, &key);
    if (is_key(text) || is_key(buffer_view(&key))) {
        return "this is a key or certificate, not a shared secret; public keys "
               "belong in jwks";
    }
    if (text.len > JWT_SECRET_TEXT_BYTES_MAX) {
        return "the secret exceeds 1024 bytes";
    }
    if (!text_utf8_valid(text) || bytes_contain_text(text, "\n")) {
        return "a secret must be one line of UTF-8; write a binary one as "
               "base64:TEXT";
    }
    if (key.len == 0 && text.len > 0) {
        return "what follows base64: is not base64";
    }
    return key.len < JWT_SECRET_BYTES_MIN
               ? "the secret must have at least 32 bytes"
               : NULL;
}

bool jwt_secret_applies(const struct jwt *token)
{
    return algorithm_of(token) != NULL;
}

static bool has_signed(struct bytes key,
                       const struct jwt_secret_algorithm *a,
                       const struct jwt *token)
{
    uint8_t mac[EVP_MAX_MD_SIZE];
    bool good = token->signature.len == a->bytes &&
                EVP_Q_mac(NULL,
                          "HMAC",
                          NULL,
                          a->digest,
                          NULL,
                          key.data,
                          key.len,
                          token->signed_text.data,
                          token->signed_text.len,
                          mac,
                          sizeof(mac),
                          NULL) != NULL &&
                sodium_memcmp(mac, token->signature.data, a->bytes) == 0;

    sodium_memzero(mac, sizeof(mac));
    return good;
}

const char *jwt_secret_verify(const struct texts *secrets,
                              const struct jwt *token,
                              uint64_t *ret_signer)
{
    const struct jwt_secret_algorithm *a = algorithm_of(token);

    for (size_t i = 0; i < secrets->count; i++) {
        struct bytes text = bytes_text(secrets->items[i]);
        CLEANUP(buffer_wipe) struct buffer key;

        decode(text, &key);
        if (has_signed(buffer_view(&key), a, token)) {
            *ret_signer = hash_name(text);
            return key.len < a->bytes ? a->too_short : NULL;
        }
    }
    return "the token is not signed with any of the provider's secrets";
}

bool jwt_secret_has(const struct texts *secrets, uint64_t signer)
{
    for (size_t i = 0; i < secrets->count; i++) {
        if (hash_name(bytes_text(secrets->items[i])) == signer) {
            return true;
        }
    }
    return false;
}
