/* SPDX-License-Identifier: Apache-2.0 */
/* Certificates made here, for development and tests: an authority of one's own
 * and servers' certificates that it signs. EC P-256, in PEM. */
#ifndef IO_TLS_CERTIFICATE_H
#define IO_TLS_CERTIFICATE_H

#include "base/buffer.h"
#include "base/why.h"

#define CERTIFICATE_PEM_BYTES_MAX 65536
#define CERTIFICATE_HOSTS_MAX 16
#define CERTIFICATE_NAME_BYTES_MAX 65 /* with its NUL */

/* A certificate and its private key, both PEM text. */
struct certificate {
    struct buffer pem;
    struct buffer key_pem;
};

struct certificate_request {
    const char *name;         /* common name */
    const char *const *hosts; /* DNS names, *.DOMAIN and IP addresses */
    size_t host_count;
    uint64_t from_s; /* Unix time */
    uint64_t until_s;
};

void certificate_done(struct certificate *c); /* accepts a zeroed one */

/* An authority that may sign the certificates of servers on this machine, in
 * private networks and at the request's hosts, of nobody else and of no further
 * authority. `ret` is made here, and given to certificate_done(). */
void certificate_make_authority(const struct certificate_request *request,
                                struct certificate *ret);

/* Whether there has to be another authority for the request's hosts: this one
 * may not sign for one of them, or may for the whole world. False when it
 * cannot be read, which certificate_issue() complains of. */
bool certificate_outgrown(struct bytes authority_pem,
                          const struct certificate_request *request);

/* The common name; false: it has none that fits, or cannot be read. */
bool certificate_name(struct bytes pem, char ret[CERTIFICATE_NAME_BYTES_MAX]);

/* A server's certificate, signed by `authority`. RC_MALFORMED: the authority's
 * PEM cannot be read or its key is another's, or a host is neither a DNS name
 * nor an address. */
int certificate_issue(const struct certificate_request *request,
                      const struct certificate *authority,
                      struct certificate *ret,
                      struct why *why);

/* Whether a certificate can be used on: it fits its key, is signed by
 * `authority_pem`, holds each host of `request`, and is valid at `at_s`, in
 * Unix time. Of `request` nothing else is looked at. */
bool certificate_serves(const struct certificate *c,
                        struct bytes authority_pem,
                        const struct certificate_request *request,
                        uint64_t at_s);

#endif
