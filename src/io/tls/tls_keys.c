/* SPDX-License-Identifier: Apache-2.0 */
/* OpenSSL reveals the traffic secrets only to its key log callback. */
#include "src/io/tls/tls_keys.h"

#include "base/check.h"

#include <openssl/core_names.h>
#include <openssl/kdf.h>
#include <openssl/ssl.h>
#include <sodium.h>

#define KEY_BYTES_MAX 32

/* The line is "LABEL CLIENT_RANDOM SECRET", the last two in hexadecimal. */
static void on_secret(const SSL *ssl, const char *line)
{
    static const char *const labels[] = {
        [TLS_KEYS_READ] = "CLIENT_TRAFFIC_SECRET_0 ",
        [TLS_KEYS_WRITE] = "SERVER_TRAFFIC_SECRET_0 "};
    struct tls_keys *k = SSL_get_ex_data(ssl, 0);

    for (size_t way = 0; k != NULL && way < 2; way++) {
        struct tls_keys_half *h = &k->ways[way];
        const char *hex;
        size_t len = 0;

        if (strncmp(line, labels[way], strlen(labels[way])) != 0) {
            continue;
        }
        hex = strrchr(line, ' ') + 1;
        if (sodium_hex2bin(h->secret,
                           sizeof(h->secret),
                           hex,
                           strlen(hex),
                           NULL,
                           &len,
                           NULL) == 0) {
            h->secret_len = (uint8_t)len;
        }
    }
}

void tls_keys_prepare(SSL_CTX *context)
{
    SSL_CTX_set_keylog_callback(context, on_secret);
}

void tls_keys_follow(struct tls_keys *k, SSL *ssl)
{
    check(SSL_set_ex_data(ssl, 0, k));
}

/* HKDF-Expand-Label of the way's secret, with an empty context. */
static void expand(struct tls_keys *k,
                   enum tls_keys_way way,
                   const char *label,
                   uint8_t *ret,
                   size_t len)
{
    struct tls_keys_half *h = &k->ways[way];
    EVP_KDF *kdf = EVP_KDF_fetch(NULL, OSSL_KDF_NAME_TLS1_3_KDF, NULL);
    EVP_KDF_CTX *context = EVP_KDF_CTX_new(kdf);
    int mode = EVP_KDF_HKDF_MODE_EXPAND_ONLY;
    char prefix[] = "tls13 ";
    const OSSL_PARAM params[] = {
        OSSL_PARAM_int(OSSL_KDF_PARAM_MODE, &mode),
        OSSL_PARAM_utf8_string(OSSL_KDF_PARAM_DIGEST,
                               (char *)(uintptr_t)k->digest,
                               strlen(k->digest)),
        OSSL_PARAM_octet_string(OSSL_KDF_PARAM_KEY, h->secret, h->secret_len),
        OSSL_PARAM_octet_string(OSSL_KDF_PARAM_PREFIX, prefix, strlen(prefix)),
        OSSL_PARAM_octet_string(
            OSSL_KDF_PARAM_LABEL, (char *)(uintptr_t)label, strlen(label)),
        OSSL_PARAM_END};

    check(context != NULL && EVP_KDF_derive(context, ret, len, params) > 0);
    EVP_KDF_CTX_free(context);
    EVP_KDF_free(kdf);
}

static void install(struct tls_keys *k, enum tls_keys_way way)
{
    struct tls_keys_half *h = &k->ways[way];
    size_t len = (size_t)EVP_CIPHER_CTX_get_key_length(h->cipher);
    uint8_t key[KEY_BYTES_MAX];

    check(len <= sizeof(key));
    expand(k, way, "key", key, len);
    expand(k, way, "iv", h->iv, sizeof(h->iv));
    check(EVP_CipherInit_ex(h->cipher, NULL, NULL, key, NULL, -1));
    sodium_memzero(key, sizeof(key));
}

static const EVP_CIPHER *cipher_of(const SSL *ssl, const char **ret_digest)
{
    switch (SSL_CIPHER_get_id(SSL_get_current_cipher(ssl))) {
    case TLS1_3_CK_AES_128_GCM_SHA256:
        *ret_digest = OSSL_DIGEST_NAME_SHA2_256;
        return EVP_aes_128_gcm();
    case TLS1_3_CK_AES_256_GCM_SHA384:
        *ret_digest = OSSL_DIGEST_NAME_SHA2_384;
        return EVP_aes_256_gcm();
    case TLS1_3_CK_CHACHA20_POLY1305_SHA256:
        *ret_digest = OSSL_DIGEST_NAME_SHA2_256;
        return EVP_chacha20_poly1305();
    default:
        return NULL;
    }
}

bool tls_keys_take_over(struct tls_keys *k, SSL *ssl, uint64_t written)
{
    const EVP_CIPHER *cipher = cipher_of(ssl, &k->digest);
    uint8_t fragment =
        SSL_SESSION_get_max_fragment_length(SSL_get_session(ssl));

    check(SSL_set_ex_data(ssl, 0, NULL));
    if (cipher == NULL || SSL_version(ssl) != TLS1_3_VERSION ||
        (fragment >= TLSEXT_max_fragment_length_512 &&
         fragment <= TLSEXT_max_fragment_length_4096) ||
        SSL_has_pending(ssl) || k->ways[TLS_KEYS_READ].secret_len == 0 ||
        k->ways[TLS_KEYS_WRITE].secret_len == 0) {
        return false;
    }
    for (enum tls_keys_way way = TLS_KEYS_READ; way <= TLS_KEYS_WRITE; way++) {
        EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();

        check(context != NULL &&
              EVP_CipherInit_ex(
                  context, cipher, NULL, NULL, NULL, way == TLS_KEYS_WRITE));
        k->ways[way].cipher = context;
        install(k, way);
    }
    k->ways[TLS_KEYS_WRITE].sequence = written;
    return true;
}

/* Set the nonce of the next record, and authenticate its header. */
static void begin_record(struct tls_keys_half *h, struct bytes header)
{
    uint8_t nonce[TLS_KEYS_IV_BYTES];
    int n;

    memcpy(nonce, h->iv, sizeof(nonce));
    for (size_t i = 0; i < sizeof(h->sequence); i++) {
        nonce[sizeof(nonce) - 1 - i] ^= (uint8_t)(h->sequence >> 8 * i);
    }
    check(++h->sequence != 0);
    check(EVP_CipherInit_ex(h->cipher, NULL, NULL, NULL, nonce, -1) &&
          EVP_CipherUpdate(h->cipher, NULL, &n, header.data, (int)header.len));
}

void tls_keys_seal(struct tls_keys *k,
                   struct bytes header,
                   uint8_t *text,
                   size_t len)
{
    struct tls_keys_half *h = &k->ways[TLS_KEYS_WRITE];
    int n;

    begin_record(h, header);
    check(EVP_CipherUpdate(h->cipher, text, &n, text, (int)len) &&
          (size_t)n == len && EVP_CipherFinal_ex(h->cipher, text + len, &n) &&
          EVP_CIPHER_CTX_ctrl(h->cipher,
                              EVP_CTRL_AEAD_GET_TAG,
                              TLS_KEYS_TAG_BYTES,
                              text + len) > 0);
}

bool tls_keys_open(struct tls_keys *k,
                   struct bytes header,
                   struct bytes body,
                   uint8_t *ret)
{
    struct tls_keys_half *h = &k->ways[TLS_KEYS_READ];
    uint8_t tag[TLS_KEYS_TAG_BYTES];
    size_t len;
    int n;

    if (body.len <= sizeof(tag)) {
        return false;
    }
    len = body.len - sizeof(tag);
    memcpy(tag, body.data + len, sizeof(tag));
    begin_record(h, header);
    return EVP_CIPHER_CTX_ctrl(
               h->cipher, EVP_CTRL_AEAD_SET_TAG, sizeof(tag), tag) > 0 &&
           EVP_CipherUpdate(h->cipher, ret, &n, body.data, (int)len) &&
           (size_t)n == len && EVP_CipherFinal_ex(h->cipher, ret + len, &n) > 0;
}

void tls_keys_update(struct tls_keys *k, enum tls_keys_way way)
{
    struct tls_keys_half *h = &k->ways[way];
    uint8_t next[TLS_KEYS_SECRET_BYTES_MAX];

    expand(k, way, "traffic upd", next, h->secret_len);
    memcpy(h->secret, next, h->secret_len);
    sodium_memzero(next, sizeof(next));
    h->sequence = 0;
    install(k, way);
}

void tls_keys_done(struct tls_keys *k)
{
    EVP_CIPHER_CTX_free(k->ways[TLS_KEYS_READ].cipher);
    EVP_CIPHER_CTX_free(k->ways[TLS_KEYS_WRITE].cipher);
    sodium_memzero(k, sizeof(*k));
}
