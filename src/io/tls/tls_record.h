/* SPDX-License-Identifier: Apache-2.0 */
/* The record layer of a TLS 1.3 server after its handshake (RFC 8446, 5).
 *
 * OpenSSL keeps 14 to 18 KB of handshake state for as long as a connection
 * lasts, and has no call that releases it. So a server takes the traffic
 * secrets over, as kernel TLS does, and frees that state. OpenSSL still does
 * the handshake, the encryption and the derivation of keys; this module frames
 * records and handles alerts and key updates.
 *
 * Private to src/io/tls.
 *
 * At startup and at each reload, the node tests this module with each enabled
 * cipher suite against the loaded OpenSSL. If that fails, OpenSSL frames the
 * records, as it always does for TLS 1.2, CCM and the maximum fragment length
 * extension. RecordPadding in openssl.cnf applies only to the handshake.
 *
 * Kernel TLS would also release that state, but is often unavailable. OpenSSL's
 * fixes to its own record layer do not apply to this one. */
#ifndef IO_TLS_TLS_RECORD_H
#define IO_TLS_TLS_RECORD_H

#include "base/buffer.h"
#include "src/io/tls/tls_keys.h"

#define TLS_RECORD_BYTES_MAX 16384  /* plaintext in one record */
#define TLS_RECORD_OVERHEAD_MAX 256 /* what encryption adds to a record */

/* AES-GCM may seal 2^24.5 full records with one key (RFC 8446, 5.5). The bound
 * is on cipher blocks, so small records cause no early update, which matters to
 * clients that do not implement KeyUpdate. */
#define TLS_RECORD_KEY_BYTES_MAX (UINT64_C(1) << 38)

/* A KeyUpdate of 27 bytes costs three key derivations, so a peer may be only
 * this many ahead of the data. It earns one for each record that the server
 * writes, and for each TLS_RECORD_UPDATE_BYTES of data that the server reads.
 * Credit accumulates: Java at its key limit sends a KeyUpdate for each record
 * that was already in flight. */
#define TLS_RECORD_UPDATES_MAX 64
#define TLS_RECORD_UPDATE_BYTES 256

struct tls_record {
    struct tls_keys keys;
    struct buffer partial; /* a record's first bytes; no memory while empty */
    const char *reason;    /* after RC_MALFORMED; static */
    uint64_t sealed_bytes; /* with the current key, rounded up */
    int64_t update_debt;   /* TLS_RECORD_UPDATE_BYTES for each KeyUpdate */
    uint8_t update_len;    /* bytes of a KeyUpdate that have arrived */
    uint8_t empty_count;   /* consecutive records without content */
    uint8_t alert;         /* to send with `reason` */
    bool owes_update;
    bool closed; /* sends nothing more */
};

/* As tls_keys_take_over(). `last` is what the server wrote in response to the
 * client's Finished message: its session tickets, if any. */
bool tls_record_take_over(struct tls_record *r,
                          struct ssl_st *ssl,
                          struct bytes last);

/* Take bytes from `in` up to the end of one record, and append its data to
 * `plain`, which has room for TLS_RECORD_BYTES_MAX. RC_CLOSED: the peer has
 * closed. RC_MALFORMED: the connection is broken; an alert may be appended to
 * `out`. */
int tls_record_read(struct tls_record *r,
                    struct bytes *in,
                    struct buffer *plain,
                    struct buffer *out);

/* Append one record with `plain`, and before it a KeyUpdate if the peer has
 * requested one or the key has reached its limit. `out` has room for
 * TLS_RECORD_OVERHEAD_MAX more than `plain`. */
void tls_record_write(struct tls_record *r,
                      struct bytes plain,
                      struct buffer *out);

/* Append the alert that closes the connection. */
void tls_record_close(struct tls_record *r, struct buffer *out);

void tls_record_free(struct tls_record *r); /* accepts NULL */

#endif
