/* SPDX-License-Identifier: Apache-2.0 */
/* The server's own record layer after each kind of TLS 1.3 handshake, and its
 * limits. OpenSSL's client fails on any wrong key or sequence number. */
#include "src/io/tls/tls_self_test.h"
#include "tests/lib/tap.h"
#include "tests/lib/tls_peer.h"

#include <openssl/x509v3.h>

#define HOUR_MS 3600000
#define UPDATE_BYTES 27 /* of a record with a KeyUpdate */

static const size_t steps[] = {SIZE_MAX, 1, 7, 100};

static void count_freed(void *ssl,
                        void *data,
                        CRYPTO_EX_DATA *all,
                        int index,
                        long number,
                        void *count)
{
    (void)ssl;
    (void)data;
    (void)all;
    (void)index;
    (void)number;
    ++*(int *)count;
}

/* How many connections OpenSSL has freed since the first call. */
static int freed(void)
{
    static int count;
    static int index;

    if (index == 0) {
        index = SSL_get_ex_new_index(0, &count, NULL, NULL, count_freed);
    }
    return count;
}

/* The client's first data goes with its Finished. `own`: the server must have
 * freed OpenSSL's connection. */
static void converse(struct tls_peer *p, size_t step, bool own)
{
    int before = freed();

    tls_peer_greet(p, step);
    tap_equal(SSL_write(p->ssl, "ping", 4), 4);
    tap_equal(tls_peer_carry(p, step), 0);
    tap_equal(freed() - before, own);
    tap_equal_text(buffer_view(&p->plain), "ping");
    tap_equal(tls_peer_reply(p, bytes_text("pong")), 0);
    tap_equal_text(buffer_view(&p->echoed), "pong");
}

/* The session stays valid only after a proper close. */
static SSL_SESSION *leave(struct tls_peer *p)
{
    SSL_SESSION *session = SSL_get1_session(p->ssl);

    tap_equal(SSL_shutdown(p->ssl), 0);
    tap_equal(tls_peer_carry(p, SIZE_MAX), RC_CLOSED);
    tls_peer_done(p);
    return session;
}

enum {
    WITH_TICKETS = 1,
    WITH_RETRY = 2,
    WITH_CERTIFICATE = 4,
    WITH_ALL = 7,
};

/* The server has only the second, so a key share for the first is retried. */
static int groups[] = {NID_X25519, NID_X9_62_prime256v1};

static void prepare(struct tls_peer *p, unsigned with)
{
    const struct tls_peer_files *files = tls_peer_files();

    tap_check((with & WITH_RETRY) != 0
                  ? SSL_set1_groups(p->ssl, groups, 2)
                  : SSL_set1_groups(p->ssl, groups + 1, 1));
    tap_check(
        SSL_use_certificate_file(p->ssl, files->certificate, SSL_FILETYPE_PEM));
    tap_check(SSL_use_PrivateKey_file(p->ssl, files->key, SSL_FILETYPE_PEM));
}

static struct tls_context *server_with(unsigned with)
{
    struct tls_context *context = tls_peer_context((struct tls_context_options){
        .record_layer = TLS_LAYER_WEIR,
        .ticket_ms = (with & WITH_TICKETS) != 0 ? HOUR_MS : 0,
        .client_ca_file =
            (with & WITH_CERTIFICATE) != 0 ? tls_peer_files()->ca : NULL});
    SSL_CTX *ssl = tls_context_openssl(context);

    tap_check(SSL_CTX_set1_groups(ssl, groups + 1, 1));
    /* The client presents the server's certificate as its own. */
    tap_check(SSL_CTX_set_purpose(ssl, X509_PURPOSE_SSL_SERVER));
    return context;
}

TAP_CASE(records_follow_every_kind_of_handshake_and_its_resumption)
{
    for (unsigned with = 0; with <= WITH_ALL; with++) {
        struct tls_context *context = server_with(with);
        SSL_SESSION *session = NULL;

        for (size_t i = 0; i < 8; i++) {
            bool resumes = i % 2 == 1 && (with & WITH_TICKETS) != 0;
            struct tls_peer p;

            tls_peer_init(&p, context, i / 2 % TLS_PEER_SUITES);
            prepare(&p, with);
            tap_check(SSL_set_session(p.ssl, resumes ? session : NULL));
            SSL_SESSION_free(session);
            converse(&p, steps[i / 2], true);
            tap_equal(SSL_session_reused(p.ssl), resumes);
            tap_equal(p.hellos, (with & WITH_RETRY) != 0 ? 2 : 1);
            tap_equal(tls_certified(p.server).len > 0,
                      (with & WITH_CERTIFICATE) != 0);
            session = leave(&p);
        }
        SSL_SESSION_free(session);
        tls_context_unref(context);
    }
}

TAP_CASE(records_follow_early_data_that_was_rejected)
{
    for (size_t i = 0; i < 4; i++) {
        unsigned with = WITH_TICKETS | (i < 2 ? 0 : WITH_RETRY);
        struct tls_context *context = server_with(with);
        SSL_SESSION *session;
        struct tls_peer p;
        size_t n;

        tls_peer_init(&p, context, 0);
        converse(&p, SIZE_MAX, true);
        session = leave(&p);
        tap_check(SSL_SESSION_set_max_early_data(session, 1000));
        tls_peer_init(&p, context, 0);
        prepare(&p, with);
        tap_check(SSL_set_session(p.ssl, session));
        tap_check(SSL_write_early_data(p.ssl, "early", 5, &n));
        converse(&p, steps[i % 2], true);
        tap_equal(SSL_get_early_data_status(p.ssl), SSL_EARLY_DATA_REJECTED);
        tls_peer_done(&p);
        SSL_SESSION_free(session);
        tls_context_unref(context);
    }
}

/* openssl.cnf can set these. */
TAP_CASE(records_follow_any_number_of_padded_tickets)
{
    struct tls_context *context = server_with(WITH_TICKETS);

    for (size_t count = 0; count < 6; count++) {
        struct tls_peer p;

        tap_check(SSL_CTX_set_num_tickets(tls_context_openssl(context), count));
        tap_check(SSL_CTX_set_block_padding(tls_context_openssl(context), 512));
        tls_peer_init(&p, context, 0);
        converse(&p, SIZE_MAX, true);
        tls_peer_done(&p);
    }
    tls_context_unref(context);
}

TAP_CASE(connections_stay_in_openssl_by_default)
{
    struct tls_context *context =
        tls_peer_context((struct tls_context_options){0});
    struct tls_peer p;

    tap_check(SSL_CTX_get_keylog_callback(tls_context_openssl(context)) ==
              NULL);
    tls_peer_init(&p, context, 0);
    converse(&p, SIZE_MAX, false);
    tls_peer_done(&p);
    tls_context_unref(context);
}

static void connect_peer(struct tls_peer *p)
{
    struct tls_context *context = server_with(0);

    tls_peer_init(p, context, 0);
    tls_context_unref(context);
    converse(p, SIZE_MAX, true);
}

static int update(struct tls_peer *p)
{
    tap_check(SSL_key_update(p->ssl, SSL_KEY_UPDATE_REQUESTED));
    tap_equal(SSL_do_handshake(p->ssl), 1);
    return tls_peer_carry(p, SIZE_MAX);
}

TAP_CASE(a_flood_of_key_updates_is_refused_even_with_data_between_them)
{
    for (int len = 0; len < 2; len++) {
        struct tls_peer p;
        size_t accepted = 0;

        connect_peer(&p);
        while (accepted < 1000 && update(&p) == 0) {
            tap_check(len == 0 || SSL_write(p.ssl, "x", len) == len);
            accepted++;
        }
        /* The record with "pong" has earned one more. */
        tap_equal(accepted, TLS_RECORD_UPDATES_MAX + 1);
        tap_equal_text(bytes_text(tls_reason(p.server)),
                       "too many key updates");
        tls_peer_read(&p);
        tap_equal(p.alert, SSL_AD_UNEXPECTED_MESSAGE);
        tls_peer_done(&p);
    }
}

TAP_CASE(key_updates_are_unlimited_while_data_flows_either_way)
{
    static const uint8_t text[TLS_RECORD_UPDATE_BYTES];
    struct tls_peer p;

    connect_peer(&p);
    for (size_t i = 0; i < 3 * TLS_RECORD_UPDATES_MAX; i++) {
        tap_equal(update(&p), 0);
        tap_equal(tls_peer_reply(&p, bytes_text("x")), 0);
    }
    tap_equal(p.echoed.len, 4 + 3 * TLS_RECORD_UPDATES_MAX);
    for (size_t i = 0; i < 3 * TLS_RECORD_UPDATES_MAX; i++) {
        tap_equal(update(&p), 0);
        tap_equal(SSL_write(p.ssl, text, sizeof(text)), sizeof(text));
    }
    tls_peer_done(&p);
}

/* Java does this when it has read its limit with one key. */
TAP_CASE(a_client_may_request_an_update_for_each_record_in_flight)
{
    const size_t count = 10 * (size_t)TLS_RECORD_UPDATES_MAX;
    struct tls_peer p;

    connect_peer(&p);
    for (size_t i = 0; i < count; i++) {
        tap_equal(tls_peer_reply(&p, bytes_text("x")), 0);
    }
    for (size_t i = 0; i < count; i++) {
        tap_equal(update(&p), 0);
    }
    tap_equal(tls_peer_reply(&p, bytes_text("x")), 0);
    tap_equal(p.echoed.len, 4 + count + 1);
    tls_peer_done(&p);
}

TAP_CASE(the_self_test_passes_with_any_settings)
{
    static const char *const suites[] = {NULL, "", "TLS_AES_128_CCM_SHA256"};
    const struct tls_peer_files *files = tls_peer_files();

    for (unsigned i = 0; i < 12; i++) {
        const struct tls_context_options o = {
            .record_layer = TLS_LAYER_WEIR,
            .certificate_file = files->certificate,
            .key_file = files->key,
            .ciphersuites = suites[i / 4],
            .ticket_ms = (i & 1) != 0 ? HOUR_MS : 0,
            .client_ca_file = (i & 2) != 0 ? files->ca : NULL,
            .client_required = (i & 2) != 0};

        tap_equal(tls_self_test(&o, NULL), 0);
    }
}

/* Both ends of one direction, with the same made-up secret. */
static void make_end(struct tls_record *r, enum tls_keys_way way)
{
    struct tls_keys_half *h = &r->keys.ways[way];

    r->keys.digest = "SHA2-256";
    h->secret_len = 32;
    h->cipher = EVP_CIPHER_CTX_new();
    tap_check(EVP_CipherInit(
        h->cipher, EVP_aes_128_gcm(), NULL, NULL, way == TLS_KEYS_WRITE));
    tls_keys_update(&r->keys, way);
}

TAP_CASE(the_server_updates_its_key_before_the_limit_of_aes_gcm)
{
    static const uint8_t text[1000];
    struct tls_record writer = {0};
    struct tls_record reader = {0};
    struct buffer wire = {.cap = 1 << 20};
    struct buffer plain = {.cap = 1 << 20};
    struct bytes rest;

    make_end(&writer, TLS_KEYS_WRITE);
    make_end(&reader, TLS_KEYS_READ);
    writer.sealed_bytes = TLS_RECORD_KEY_BYTES_MAX - 2500;
    for (size_t i = 0; i < 10; i++) {
        tls_record_write(&writer, bytes_of(text, sizeof(text)), &wire);
        tap_equal(wire.len, (i + 1) * 1022 + (i < 3 ? 0 : UPDATE_BYTES));
    }
    tap_equal(writer.keys.ways[TLS_KEYS_WRITE].sequence, 7);
    for (rest = buffer_view(&wire); rest.len > 0;) {
        tap_equal(tls_record_read(&reader, &rest, &plain, &plain), 0);
    }
    tap_equal(plain.len, 10 * sizeof(text));
    tls_keys_done(&writer.keys);
    tls_keys_done(&reader.keys);
    buffer_done(&wire);
    buffer_done(&plain);
}

/* No record is sealed without being sent, whatever the room. */
TAP_CASE(short_buffers_keep_the_order_of_tickets_updates_data_and_alerts)
{
    static const uint8_t text[700];
    struct tls_context *context = server_with(WITH_TICKETS);

    for (size_t room = 257; room < 400; room += 13) {
        struct bytes rest = bytes_of(text, sizeof(text));
        struct buffer wire = {.cap = room};
        struct tls_peer p;
        char *last;
        long len;
        size_t n;

        tls_peer_init(&p, context, room % TLS_PEER_SUITES);
        tls_peer_greet(&p, SIZE_MAX);
        tap_check(SSL_key_update(p.ssl, 1) && SSL_do_handshake(p.ssl) == 1);
        len = BIO_get_mem_data(SSL_get_wbio(p.ssl), &last);
        tap_equal(
            tls_receive(p.server, bytes_of(last, (size_t)len), &p.plain, &n),
            0);
        for (; rest.len > 0; rest = bytes_from(rest, n)) {
            tap_equal(tls_send(p.server, rest, &wire, &n), 0);
            tls_peer_return(&p, &wire);
        }
        tls_close(p.server);
        tls_peer_return(&p, &wire);
        tls_peer_read(&p);
        tap_equal(p.echoed.len, sizeof(text));
        tap_equal(SSL_get_shutdown(p.ssl), SSL_RECEIVED_SHUTDOWN);
        tls_peer_done(&p);
    }
    tls_context_unref(context);
}

TAP_MAIN()
