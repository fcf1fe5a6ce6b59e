/* SPDX-License-Identifier: Apache-2.0 */
/* OpenSSL's own TLS 1.3 client, joined in memory to our server. It can also
 * seal any inner plaintext with its traffic key. For tests and fuzz targets. */
#ifndef TESTS_LIB_TLS_PEER_H
#define TESTS_LIB_TLS_PEER_H

#include "base/check.h"
#include "base/larger.h"
#include "base/rc.h"
#include "src/io/tls/certificate.h"
#include "src/io/tls/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#define TLS_PEER_BYTES_MAX (1 << 24)
#define TLS_PEER_SUITES 3

static const struct {
    const char *name;
    const char *digest;
    const EVP_CIPHER *(*cipher)(void);
} tls_peer_suites[TLS_PEER_SUITES] = {
    {"TLS_AES_128_GCM_SHA256", "SHA2-256", EVP_aes_128_gcm},
    {"TLS_AES_256_GCM_SHA384", "SHA2-384", EVP_aes_256_gcm},
    {"TLS_CHACHA20_POLY1305_SHA256", "SHA2-256", EVP_chacha20_poly1305},
};

struct tls_peer {
    SSL *ssl;
    struct tls *server;
    struct buffer plain;  /* what the server has received */
    struct buffer echoed; /* what the client has received */
    struct tls_keys keys; /* the client's, after tls_peer_take_key() */
    size_t suite;
    int hellos; /* 2 after a HelloRetryRequest */
    int rc;     /* of the server's last tls_receive() */
    int alert;  /* the fatal one that the client has received, or 0 */
};

struct tls_peer_files {
    char ca[32];
    char certificate[32];
    char key[32];
};

static inline void tls_peer_save(const struct buffer *text, char path[32])
{
    int fd = memfd_create("pem", MFD_CLOEXEC);

    check(fd >= 0 && write(fd, text->data, text->len) == (ssize_t)text->len);
    snprintf(path, 32, "/proc/self/fd/%d", fd);
}

/* In memory, because a fuzz target has no directory. */
static inline const struct tls_peer_files *tls_peer_files(void)
{
    static const char *const hosts[] = {"localhost"};
    static struct tls_peer_files files;
    struct certificate_request request = {.name = "authority",
                                          .hosts = hosts,
                                          .host_count = 1,
                                          .until_s = UINT64_C(4000000000)};
    struct certificate ca = {0};
    struct certificate server = {0};

    if (files.ca[0] == 0) {
        certificate_make_authority(&request, &ca);
        request.name = "server";
        check(certificate_issue(&request, &ca, &server, NULL) == 0);
        tls_peer_save(&ca.pem, files.ca);
        tls_peer_save(&server.pem, files.certificate);
        tls_peer_save(&server.key_pem, files.key);
        certificate_done(&ca);
        certificate_done(&server);
    }
    return &files;
}

static inline struct tls_context *tls_peer_context(struct tls_context_options o)
{
    struct tls_context *context = NULL;

    o.certificate_file = tls_peer_files()->certificate;
    o.key_file = tls_peer_files()->key;
    check(tls_context_new_server(&o, &context, NULL) == 0);
    return context;
}

static inline void tls_peer_on_secret(const SSL *ssl, const char *line)
{
    struct tls_peer *p = SSL_get_ex_data(ssl, 0);
    struct tls_keys_half *h = &p->keys.ways[TLS_KEYS_WRITE];
    size_t len;

    if (strncmp(line, "CLIENT_TRAFFIC_SECRET_0 ", 24) == 0) {
        check(OPENSSL_hexstr2buf_ex(
            h->secret, sizeof(h->secret), &len, strrchr(line, ' ') + 1, '\0'));
        h->secret_len = (uint8_t)len;
    }
}

/* Nothing is sent yet, so the caller can configure `p->ssl`. */
static inline void tls_peer_init(struct tls_peer *p,
                                 struct tls_context *server,
                                 size_t suite)
{
    static SSL_CTX *client;

    if (client == NULL) {
        client = SSL_CTX_new(TLS_client_method());
        /* A system's first choice may be several times as slow. */
        check(SSL_CTX_set1_groups(client, (int[]){NID_X9_62_prime256v1}, 1));
        SSL_CTX_set_keylog_callback(client, tls_peer_on_secret);
    }
    *p = (struct tls_peer){.ssl = SSL_new(client),
                           .server = tls_new(server, NULL),
                           .plain.cap = TLS_PEER_BYTES_MAX,
                           .echoed.cap = TLS_PEER_BYTES_MAX,
                           .suite = suite};
    check(SSL_set_ex_data(p->ssl, 0, p));
    check(SSL_set_ciphersuites(p->ssl, tls_peer_suites[suite].name));
    SSL_set_bio(p->ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(p->ssl);
}

static inline void tls_peer_done(struct tls_peer *p)
{
    SSL_free(p->ssl);
    tls_free(p->server);
    tls_keys_done(&p->keys);
    buffer_done(&p->plain);
    buffer_done(&p->echoed);
}

/* Hand the client `wire` and whatever else the server has to send. */
static inline void tls_peer_return(struct tls_peer *p, struct buffer *wire)
{
    tls_pull(p->server, wire);
    (void)BIO_write(SSL_get_rbio(p->ssl), wire->data, (int)wire->len);
    buffer_done(wire);
}

/* Give the server what the client has written, `step` bytes at a time. */
static inline int tls_peer_carry(struct tls_peer *p, size_t step)
{
    char *data;
    long len = BIO_get_mem_data(SSL_get_wbio(p->ssl), &data);
    struct bytes rest = bytes_of(data, (size_t)len);
    struct bytes piece;
    size_t used;

    while (p->rc == 0 && rest.len > 0) {
        check(bytes_take(&rest, smaller(step, rest.len), &piece));
        p->rc = tls_receive(p->server, piece, &p->plain, &used);
        check(p->rc != 0 || used == piece.len);
    }
    (void)BIO_reset(SSL_get_wbio(p->ssl));
    tls_peer_return(p, &(struct buffer){.cap = TLS_PEER_BYTES_MAX});
    return p->rc;
}

/* Stops when the client has written its Finished, which is not carried yet. */
static inline void tls_peer_greet(struct tls_peer *p, size_t step)
{
    for (; SSL_do_handshake(p->ssl) != 1; p->hellos++) {
        check(p->hellos < 2 && tls_peer_carry(p, step) == 0);
    }
}

/* Let the client read all that it was handed. */
static inline void tls_peer_read(struct tls_peer *p)
{
    uint8_t text[TLS_RECORD_BYTES_MAX];
    unsigned long code;
    size_t n;

    ERR_clear_error();
    while (p->alert == 0 && SSL_read_ex(p->ssl, text, sizeof(text), &n)) {
        buffer_append(&p->echoed, bytes_of(text, n));
    }
    code = ERR_get_error();
    if (code != 0) {
        /* The client must never find a fault in what the server has sent. */
        check(ERR_GET_REASON(code) > SSL_AD_REASON_OFFSET);
        p->alert = ERR_GET_REASON(code) - SSL_AD_REASON_OFFSET;
    }
    ERR_clear_error();
}

/* The server sends `text`, and the client reads it. */
static inline int tls_peer_reply(struct tls_peer *p, struct bytes text)
{
    struct buffer wire = {.cap = TLS_PEER_BYTES_MAX};
    size_t taken;
    int rc = tls_send(p->server, text, &wire, &taken);

    check(rc != 0 || taken == text.len);
    tls_peer_return(p, &wire);
    tls_peer_read(p);
    return rc;
}

/* From now on the client writes only with tls_peer_forge(). This sends one
 * KeyUpdate, because tls_keys.h installs a key only for the next generation. */
static inline void tls_peer_take_key(struct tls_peer *p)
{
    struct tls_keys_half *h = &p->keys.ways[TLS_KEYS_WRITE];

    p->keys.digest = tls_peer_suites[p->suite].digest;
    h->cipher = EVP_CIPHER_CTX_new();
    check(EVP_EncryptInit(
        h->cipher, tls_peer_suites[p->suite].cipher(), NULL, NULL));
    check(SSL_key_update(p->ssl, 0) && SSL_do_handshake(p->ssl) == 1);
    tls_keys_update(&p->keys, TLS_KEYS_WRITE);
}

/* Write an authentic record; `inner` includes its content type and padding. */
static inline void tls_peer_forge(struct tls_peer *p, struct bytes inner)
{
    static uint8_t record[5 + UINT16_MAX];
    size_t len = inner.len + TLS_KEYS_TAG_BYTES;

    check(len <= UINT16_MAX);
    memcpy(record, (uint8_t[]){23, 3, 3, (uint8_t)(len >> 8), (uint8_t)len}, 5);
    memcpy(record + 5, inner.data, inner.len);
    tls_keys_seal(&p->keys, bytes_of(record, 5), record + 5, inner.len);
    (void)BIO_write(SSL_get_wbio(p->ssl), record, (int)len + 5);
}

#endif
