/* SPDX-License-Identifier: Apache-2.0 */
/* What the connections of a server, or of a client, have in common: versions,
 * ciphers, certificates. TLS 1.2 with forward secrecy and TLS 1.3, nothing
 * older; "http/1.1" is the one protocol of ALPN. */
#ifndef IO_TLS_TLS_CONTEXT_H
#define IO_TLS_TLS_CONTEXT_H

#include "base/why.h"

#include <stdbool.h>
#include <stdint.h>

struct tls_context;

enum tls_version {
    TLS_VERSION_1_2,
    TLS_VERSION_1_3,
};

#define TLS_CIPHERS_12 "ECDHE+AESGCM:ECDHE+CHACHA20"

/* What is NULL or 0 is as it is usual. */
struct tls_context_options {
    const char *certificate_file;
    const char *key_file;
    enum tls_version version_min;
    const char *ciphers;        /* as OpenSSL writes them: of TLS 1.2, */
    const char *ciphersuites;   /* and of 1.3 */
    uint64_t ticket_ms;         /* tls_tickets.h; 0: there are none */
    const char *client_ca_file; /* NULL: clients are not asked who they are */
    bool client_required;
};

/* For servers: a PEM file with the certificate and those between it and its
 * authority, and a PEM file with its private key, not encrypted. To reload,
 * make another one: connections keep what they began with. RC_NOT_FOUND,
 * RC_DENIED, RC_MALFORMED, each with a sentence. */
int tls_context_new_server(const struct tls_context_options *options,
                           struct tls_context **ret,
                           struct why *why);

/* For clients: believes the authorities in `ca_file` (PEM) and no others, or
 * the system's when it is NULL. Fails as tls_context_new_server(). */
int tls_context_new_client(const char *ca_file,
                           struct tls_context **ret,
                           struct why *why);

/* Shared by count, on any thread. Each new one has one reference. */
struct tls_context *tls_context_ref(struct tls_context *context);
void tls_context_unref(struct tls_context *context); /* accepts NULL */

/* Describe a server's own certificate. */
struct pem_file_certificate;
void tls_context_certificate(const struct tls_context *context,
                             struct pem_file_certificate *ret);

/* For src/io/tls/tls only: OpenSSL's SSL_CTX, owned by the context. */
struct ssl_ctx_st *tls_context_openssl(const struct tls_context *context);
bool tls_context_is_server(const struct tls_context *context);

/* For OpenSSL to call when a key has a passphrase: that must fail, and not ask
 * on the terminal. */
int tls_context_refuse_passphrase(char *to,
                                  int size,
                                  int writing,
                                  void *context);

/* What OpenSSL complained about last in this thread, which is then forgotten,
 * in words that live for ever. */
const char *tls_context_reason(void);

#endif
