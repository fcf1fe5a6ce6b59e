/* SPDX-License-Identifier: Apache-2.0 */
/* The alerts and reasons are those of OpenSSL's own record layer, with which
 * fuzz_tls_record compares this one. */
#include "src/io/tls/tls_record.h"

#include "base/check.h"
#include "base/larger.h"
#include "base/rc.h"

#include <openssl/ssl.h>
#include <stdlib.h>

#define HEADER_BYTES 5
#define BODY_BYTES_MAX (TLS_RECORD_BYTES_MAX + TLS_RECORD_OVERHEAD_MAX)
#define EMPTY_RECORDS_MAX 32
#define SEAL_EXTRA_BYTES 32 /* the tag's block, and a partial one */

/* A KeyUpdate that requests none in return. */
static const uint8_t key_update[] = {SSL3_MT_KEY_UPDATE, 0, 0, 1, 0};

static void seal(struct tls_record *r,
                 uint8_t type,
                 struct bytes content,
                 struct buffer *out)
{
    size_t len = content.len + 1 + TLS_KEYS_TAG_BYTES;
    uint8_t *to = buffer_reserve(out, HEADER_BYTES + len);

    check(to != NULL && content.len <= TLS_RECORD_BYTES_MAX);
    to[0] = SSL3_RT_APPLICATION_DATA;
    to[1] = TLS1_2_VERSION_MAJOR;
    to[2] = TLS1_2_VERSION_MINOR;
    to[3] = (uint8_t)(len >> 8);
    to[4] = (uint8_t)len;
    memcpy(to + HEADER_BYTES, content.data, content.len);
    to[HEADER_BYTES + content.len] = type;
    tls_keys_seal(&r->keys,
                  bytes_of(to, HEADER_BYTES),
                  to + HEADER_BYTES,
                  content.len + 1);
    buffer_advance(out, HEADER_BYTES + len);
    r->sealed_bytes += content.len + SEAL_EXTRA_BYTES;
}

static void send_alert(struct tls_record *r,
                       uint8_t level,
                       uint8_t description,
                       struct buffer *out)
{
    const uint8_t alert[] = {level, description};

    if (!r->closed && out->cap - out->len >= TLS_RECORD_OVERHEAD_MAX) {
        seal(r, SSL3_RT_ALERT, bytes_of(alert, sizeof(alert)), out);
    }
    r->closed = true;
}

/* The functions that read return 0, RC_CLOSED, or the result of this. */
static int refuse(struct tls_record *r, uint8_t alert, const char *reason)
{
    r->alert = alert;
    r->reason = reason;
    return RC_MALFORMED;
}

static int count_empty(struct tls_record *r)
{
    return ++r->empty_count > EMPTY_RECORDS_MAX
               ? refuse(r, SSL_AD_UNEXPECTED_MESSAGE, "too many empty records")
               : 0;
}

static int read_alert(struct tls_record *r, struct bytes content)
{
    if (content.len != 2) {
        return refuse(r, SSL_AD_UNEXPECTED_MESSAGE, "invalid alert");
    }
    if (content.data[1] == SSL_AD_USER_CANCELLED) {
        return count_empty(r);
    }
    if (content.data[1] == SSL_AD_CLOSE_NOTIFY) {
        return RC_CLOSED;
    }
    r->closed = true;
    return refuse(r, 0, SSL_alert_desc_string_long(content.data[1]));
}

static int read_update(struct tls_record *r, uint8_t request)
{
    if (request > SSL_KEY_UPDATE_REQUESTED) {
        return refuse(r, SSL_AD_ILLEGAL_PARAMETER, "bad key update");
    }
    r->update_debt += TLS_RECORD_UPDATE_BYTES;
    if (r->update_debt > TLS_RECORD_UPDATES_MAX * TLS_RECORD_UPDATE_BYTES) {
        return refuse(r, SSL_AD_UNEXPECTED_MESSAGE, "too many key updates");
    }
    r->owes_update |= request == SSL_KEY_UPDATE_REQUESTED;
    r->update_len = 0;
    tls_keys_update(&r->keys, TLS_KEYS_READ);
    return 0;
}

/* Only a KeyUpdate may follow the handshake. It may be split across records,
 * but it must end where a record ends. */
static int read_handshake(struct tls_record *r, struct bytes content)
{
    if (content.len == 0 || content.len > sizeof(key_update) - r->update_len) {
        return refuse(r, SSL_AD_UNEXPECTED_MESSAGE, "unexpected message");
    }
    for (size_t i = 0; i < content.len; i++) {
        size_t at = r->update_len++;
        uint8_t byte = content.data[i];

        if (at == sizeof(key_update) - 1) {
            return read_update(r, byte);
        }
        if (byte != key_update[at]) {
            return at == 0 ? refuse(r,
                                    SSL_AD_UNEXPECTED_MESSAGE,
                                    "unexpected message")
                           : refuse(r, SSL_AD_DECODE_ERROR, "bad key update");
        }
    }
    return 0;
}

static int read_content(struct tls_record *r,
                        struct bytes inner,
                        struct buffer *plain)
{
    uint8_t type = 0;

    if (inner.len > TLS_RECORD_BYTES_MAX + 1) {
        return refuse(r, SSL_AD_RECORD_OVERFLOW, "data length too long");
    }
    while (type == 0 && inner.len > 0) {
        type = inner.data[--inner.len];
    }
    if (type == SSL3_RT_HANDSHAKE) {
        return read_handshake(r, inner);
    }
    if (r->update_len == 0 && type == SSL3_RT_ALERT) {
        return read_alert(r, inner);
    }
    if (r->update_len > 0 || type != SSL3_RT_APPLICATION_DATA) {
        return refuse(r, SSL_AD_UNEXPECTED_MESSAGE, "bad record type");
    }
    if (inner.len == 0) {
        return count_empty(r);
    }
    r->empty_count = 0;
    r->update_debt -= (int64_t)inner.len;
    buffer_append(plain, inner);
    return 0;
}

static int open_record(struct tls_record *r,
                       struct bytes record,
                       struct buffer *plain)
{
    uint8_t inner[BODY_BYTES_MAX];
    struct bytes body = bytes_from(record, HEADER_BYTES);

    if (!tls_keys_open(
            &r->keys, bytes_of(record.data, HEADER_BYTES), body, inner)) {
        return refuse(
            r, SSL_AD_BAD_RECORD_MAC, "decryption failed or bad record mac");
    }
    return read_content(
        r, bytes_of(inner, body.len - TLS_KEYS_TAG_BYTES), plain);
}

/* The length of the record that begins so, or of a header until that is whole.
 */
static size_t length_of(struct bytes begun)
{
    return begun.len < HEADER_BYTES
               ? HEADER_BYTES
               : HEADER_BYTES + ((size_t)begun.data[3] << 8 | begun.data[4]);
}

/* A server that accepts no early data writes nothing between its own Finished
 * message and the client's, so `last` has every record of its traffic key. */
bool tls_record_take_over(struct tls_record *r, SSL *ssl, struct bytes last)
{
    struct bytes record;
    uint64_t written = 0;

    for (; last.len > 0; written++) {
        check(bytes_take(&last, length_of(last), &record));
    }
    return tls_keys_take_over(&r->keys, ssl, written);
}

static int check_header(struct tls_record *r, struct bytes begun)
{
    if (begun.data[1] != TLS1_2_VERSION_MAJOR ||
        begun.data[2] != TLS1_2_VERSION_MINOR) {
        return refuse(r, SSL_AD_PROTOCOL_VERSION, "wrong version number");
    }
    if (begun.data[0] != SSL3_RT_APPLICATION_DATA) {
        return refuse(r, SSL_AD_UNEXPECTED_MESSAGE, "bad record type");
    }
    if (length_of(begun) > HEADER_BYTES + BODY_BYTES_MAX) {
        return refuse(r, SSL_AD_RECORD_OVERFLOW, "encrypted length too long");
    }
    return 0;
}

static int read_record(struct tls_record *r,
                       struct bytes *in,
                       struct buffer *plain)
{
    struct bytes record;
    int rc;

    if (r->partial.len > 0 || !bytes_take(in, length_of(*in), &record)) {
        size_t missing = length_of(buffer_view(&r->partial)) - r->partial.len;

        r->partial.cap = HEADER_BYTES + BODY_BYTES_MAX;
        check(bytes_take(in, smaller(missing, in->len), &record));
        buffer_append(&r->partial, record);
        record = buffer_view(&r->partial);
    }
    rc = record.len < HEADER_BYTES ? 0 : check_header(r, record);
    if (rc == 0 && record.len == length_of(record)) {
        rc = open_record(r, record, plain);
        buffer_done(&r->partial);
    }
    return rc;
}

int tls_record_read(struct tls_record *r,
                    struct bytes *in,
                    struct buffer *plain,
                    struct buffer *out)
{
    int rc = read_record(r, in, plain);

    if (rc == RC_MALFORMED) {
        send_alert(r, SSL3_AL_FATAL, r->alert, out);
    }
    return rc;
}

void tls_record_write(struct tls_record *r,
                      struct bytes plain,
                      struct buffer *out)
{
    check(!r->closed);
    /* One response covers any number of requests, so they queue no output. */
    if (r->owes_update || r->sealed_bytes >= TLS_RECORD_KEY_BYTES_MAX) {
        r->owes_update = false;
        seal(r,
             SSL3_RT_HANDSHAKE,
             bytes_of(key_update, sizeof(key_update)),
             out);
        tls_keys_update(&r->keys, TLS_KEYS_WRITE);
        r->sealed_bytes = 0;
    }
    r->update_debt -= TLS_RECORD_UPDATE_BYTES;
    seal(r, SSL3_RT_APPLICATION_DATA, plain, out);
}

void tls_record_close(struct tls_record *r, struct buffer *out)
{
    send_alert(r, SSL3_AL_WARNING, SSL_AD_CLOSE_NOTIFY, out);
}

void tls_record_free(struct tls_record *r)
{
    if (r != NULL) {
        tls_keys_done(&r->keys);
        buffer_done(&r->partial);
        free(r);
    }
}
