/* SPDX-License-Identifier: Apache-2.0 */
/* The traffic keys of a TLS 1.3 server (RFC 8446, 5.3 and 7), taken over from
 * OpenSSL's handshake and used through OpenSSL's ciphers.
 *
 * Private to src/io/tls. */
#ifndef IO_TLS_TLS_KEYS_H
#define IO_TLS_TLS_KEYS_H

#include "base/bytes.h"

#define TLS_KEYS_TAG_BYTES 16
#define TLS_KEYS_IV_BYTES 12
#define TLS_KEYS_SECRET_BYTES_MAX 48

struct ssl_st;
struct ssl_ctx_st;

enum tls_keys_way {
    TLS_KEYS_READ,
    TLS_KEYS_WRITE,
};

struct tls_keys_half {
    struct evp_cipher_ctx_st *cipher;
    uint64_t sequence; /* of the next record */
    uint8_t secret[TLS_KEYS_SECRET_BYTES_MAX];
    uint8_t iv[TLS_KEYS_IV_BYTES];
    uint8_t secret_len; /* 0: the handshake has not given it */
};

struct tls_keys {
    struct tls_keys_half ways[2];
    const char *digest; /* its name; static */
};

/* Let the connections of a server's context be followed. */
void tls_keys_prepare(struct ssl_ctx_st *context);

/* Collect the secrets of a handshake that has not begun, in zeroed `k`. */
void tls_keys_follow(struct tls_keys *k, struct ssl_st *ssl);

/* Call when the handshake is done; OpenSSL has `written` so many records with
 * the server's traffic key. True: `ssl` must be freed without being used again.
 * False: the connection stays with OpenSSL, because it uses TLS 1.2, a CCM
 * cipher or a maximum fragment length. Either way `ssl` forgets `k`. */
bool tls_keys_take_over(struct tls_keys *k,
                        struct ssl_st *ssl,
                        uint64_t written);

/* Encrypt `len` bytes in place, and write the tag behind them. */
void tls_keys_seal(struct tls_keys *k,
                   struct bytes header,
                   uint8_t *text,
                   size_t len);

/* Decrypt `body`, which ends in its tag, to `ret`; false: it is not authentic.
 */
bool tls_keys_open(struct tls_keys *k,
                   struct bytes header,
                   struct bytes body,
                   uint8_t *ret);

/* Move to the next generation of keys, and erase the previous one. */
void tls_keys_update(struct tls_keys *k, enum tls_keys_way way);

void tls_keys_done(struct tls_keys *k);

#endif
