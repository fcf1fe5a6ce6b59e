/* SPDX-License-Identifier: Apache-2.0 */
/* PEM files for an OpenSSL context. They go through file_read_text() like every
 * other file that people provide, since OpenSSL's own loaders name no cause for
 * UTF-16, and skip a certificate behind a blank line and a byte order mark.
 *
 * RC_MALFORMED comes without a message and leaves the reason in OpenSSL's error
 * queue. Every other failure is one of file_read_text(). */
#ifndef IO_TLS_PEM_FILE_H
#define IO_TLS_PEM_FILE_H

#include "base/why.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ssl_ctx_st;
struct x509_st;

/* The context's own certificate, followed by its chain. */
int pem_file_use_chain(struct ssl_ctx_st *ssl,
                       const char *path,
                       struct why *why);

/* Its private key, which must have no passphrase. */
int pem_file_use_key(struct ssl_ctx_st *ssl, const char *path, struct why *why);

/* The CA certificates and revocation lists to verify peers with. `for_clients`:
 * a server also names those CAs when it asks for a client certificate. */
int pem_file_trust(struct ssl_ctx_st *ssl,
                   const char *path,
                   bool for_clients,
                   struct why *why);

struct pem_file_certificate {
    char name[48];         /* the start of its common name; any bytes */
    unsigned long subject; /* a hash */
    uint64_t start_s;      /* Unix time */
    uint64_t expiry_s;
};

/* Describe the first `max` certificates, and return their number. A file that
 * cannot be read has none: whoever uses it reports that. */
size_t pem_file_certificates(const char *path,
                             struct pem_file_certificate *ret,
                             size_t max);

void pem_file_describe(struct x509_st *x, struct pem_file_certificate *ret);

/* For a file that libcurl opens itself. RC_UNSUPPORTED, with a message: it is
 * not text in UTF-8. */
int pem_file_check_encoding(const char *path, struct why *why);

#endif
