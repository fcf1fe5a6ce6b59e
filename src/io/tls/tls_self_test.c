/* SPDX-License-Identifier: Apache-2.0 */
/* The client verifies no certificate: the test concerns only the records. */
#include "src/io/tls/tls_self_test.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "src/io/tls/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#define FLIGHTS_MAX 3 /* the client's, with a HelloRetryRequest */

/* The server reads what the client has written, and echoes its data. */
static bool echo(SSL *client, struct tls *server)
{
    CLEANUP(buffer_done)
    struct buffer plain = {.cap = 2 * (size_t)TLS_RECORD_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer wire = {.cap = TLS_PENDING_BYTES_MAX};
    char *data;
    long len = BIO_get_mem_data(SSL_get_wbio(client), &data);
    size_t n;
    int rc = tls_receive(server, bytes_of(data, (size_t)len), &plain, &n);

    (void)BIO_reset(SSL_get_wbio(client));
    tls_pull(server, &wire);
    if (rc == 0 && plain.len > 0) {
        rc = tls_send(server, buffer_view(&plain), &wire, &n);
    }
    (void)BIO_write(SSL_get_rbio(client), wire.data, (int)wire.len);
    return rc == 0;
}

static bool round_trip(SSL *client, struct tls *server)
{
    static const char text[] = "self-test";
    char back[sizeof(text)];

    return SSL_write(client, text, sizeof(text)) == sizeof(text) &&
           echo(client, server) &&
           SSL_read(client, back, sizeof(back)) == sizeof(back) &&
           memcmp(back, text, sizeof(text)) == 0;
}

static bool converse(SSL *client, struct tls *server)
{
    for (int flight = 1; SSL_connect(client) != 1; flight++) {
        if (flight == FLIGHTS_MAX || !echo(client, server)) {
            return false;
        }
    }
    return round_trip(client, server) &&
           SSL_key_update(client, SSL_KEY_UPDATE_REQUESTED) &&
           round_trip(client, server) && SSL_shutdown(client) >= 0;
}

/* The second connection resumes the first, unless tickets are off. */
static bool try_suite(SSL_CTX *clients,
                      struct tls_context *context,
                      const char *suite)
{
    SSL_SESSION *session = NULL;
    bool passed = true;

    for (int i = 0; passed && i < 2; i++) {
        SSL *client = SSL_new(clients);
        struct tls *server = tls_new(context, NULL);

        check(client != NULL);
        SSL_set_bio(client, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
        passed = SSL_set_ciphersuites(client, suite) &&
                 SSL_set_session(client, session) && converse(client, server);
        SSL_SESSION_free(session);
        session = SSL_get1_session(client);
        SSL_free(client);
        tls_free(server);
    }
    SSL_SESSION_free(session);
    return passed;
}

int tls_self_test(const struct tls_context_options *options, struct why *why)
{
    struct tls_context_options o = *options;
    struct tls_context *context;
    const STACK_OF(SSL_CIPHER) * suites;
    SSL_CTX *clients;
    int rc;

    o.client_required = false;
    rc = tls_context_new_server(&o, &context, why);
    if (rc != 0) {
        return rc;
    }
    clients = SSL_CTX_new(TLS_client_method());
    check(clients != NULL &&
          SSL_CTX_set_min_proto_version(clients, TLS1_3_VERSION) &&
          SSL_CTX_set_max_proto_version(clients, TLS1_3_VERSION));
    suites = SSL_CTX_get_ciphers(tls_context_openssl(context));
    for (int i = 0; rc == 0 && i < sk_SSL_CIPHER_num(suites); i++) {
        const SSL_CIPHER *suite = sk_SSL_CIPHER_value(suites, i);
        const char *name = SSL_CIPHER_get_name(suite);

        if (strcmp(SSL_CIPHER_get_version(suite), "TLSv1.3") == 0 &&
            !try_suite(clients, context, name)) {
            rc = why_set(why,
                         RC_MALFORMED,
                         "records could not be exchanged with %s over %s",
                         OpenSSL_version(OPENSSL_VERSION),
                         name);
        }
    }
    ERR_clear_error();
    SSL_CTX_free(clients);
    tls_context_unref(context);
    return rc;
}
