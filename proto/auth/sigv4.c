/* SPDX-License-Identifier: Apache-2.0 */
/* OpenSSL's SHA-256, which uses the processor's instructions for it. */
#include "proto/auth/sigv4.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "base/text.h"
#include "proto/appsync/query.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_BYTES_MAX ((size_t)512 << 10)
#define PARAMETERS_MAX 1024 /* a raw publish has up to 1,000 channels */
#define DAY_LEN 8

struct sigv4 {
    EVP_MD *sha256;
    EVP_MD_CTX *hash;
    EVP_MAC_CTX *mac;
    struct buffer text;
};

struct sigv4 *sigv4_new(void)
{
    struct sigv4 *s = alloc_zero(sizeof(*s));
    EVP_MAC *hmac = EVP_MAC_fetch(NULL, "HMAC", NULL);
    char digest[] = "SHA256";
    const OSSL_PARAM params[] = {
        OSSL_PARAM_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, strlen(digest)),
        OSSL_PARAM_END};

    check(hmac != NULL);
    s->sha256 = EVP_MD_fetch(NULL, digest, NULL);
    s->hash = EVP_MD_CTX_new();
    s->mac = EVP_MAC_CTX_new(hmac);
    check(s->sha256 != NULL && s->hash != NULL && s->mac != NULL &&
          EVP_MAC_CTX_set_params(s->mac, params));
    EVP_MAC_free(hmac);
    buffer_init(&s->text, TEXT_BYTES_MAX);
    return s;
}

void sigv4_free(struct sigv4 *s)
{
    if (s != NULL) {
        EVP_MAC_CTX_free(s->mac);
        EVP_MD_CTX_free(s->hash);
        EVP_MD_free(s->sha256);
        buffer_done(&s->text);
        free(s);
    }
}

struct bytes sigv4_field(const struct sigv4_request *request, const char *name)
{
    struct bytes wanted = bytes_text(name);

    for (size_t i = 0; i < request->field_count; i++) {
        if (bytes_alike(request->fields[i].name, wanted)) {
            return request->fields[i].value;
        }
    }
    return bytes_of(NULL, 0);
}

bool sigv4_signs(const struct sigv4_claim *claim, struct bytes name)
{
    struct bytes rest = claim->names;
    struct bytes one;

    while (bytes_split(&rest, ';', &one)) {
        if (bytes_alike(one, name)) {
            return true;
        }
    }
    return false;
}

/* 20260131T120000Z */
static bool parse_time(struct bytes time, uint64_t *ret_ms)
{
    char text[] = "....-..-.....:..:...";

    for (size_t i = 0; text[i] != '\0'; i++) {
        if (text[i] == '.' && !bytes_take_u8(&time, (uint8_t *)&text[i])) {
            return false;
        }
    }
    return time.len == 0 && text[10] == 'T' && text[19] == 'Z' &&
           text_time_parse(bytes_of(text, sizeof(text) - 1), ret_ms);
}

static bool parse_credential(struct sigv4_claim *c)
{
    struct bytes rest = c->credential;
    struct bytes day;

    if (!bytes_split(&rest, '/', &c->key_id)) {
        return false;
    }
    c->scope = rest;
    return bytes_split(&rest, '/', &day) &&
           bytes_equal(day, bytes_of(c->time.data, DAY_LEN)) &&
           bytes_split(&rest, '/', &c->region) &&
           bytes_split(&rest, '/', &c->service) &&
           bytes_equal_text(rest, "aws4_request");
}

/* In order and each once, so that a field is not hashed a thousand times. */
static bool has_needed(struct bytes names)
{
    struct bytes before = {0};
    struct bytes name;
    int needed = 0;

    while (bytes_split(&names, ';', &name)) {
        if (bytes_compare(before, name) >= 0) {
            return false;
        }
        needed += bytes_equal_text(name, "host") ||
                  bytes_equal_text(name, "x-amz-date");
        before = name;
    }
    return needed == 2;
}

bool sigv4_parse(struct bytes authorization,
                 struct bytes time,
                 struct sigv4_claim *ret)
{
    struct bytes part;

    *ret = (struct sigv4_claim){.time = time};
    if (!bytes_split(&authorization, ' ', &part) ||
        !bytes_equal_text(part, SIGV4_ALGORITHM)) {
        return false;
    }
    while (bytes_split(&authorization, ',', &part)) {
        struct bytes name = {0};
        struct bytes *to;

        part = bytes_trim(part);
        (void)bytes_split(&part, '=', &name);
        to = bytes_equal_text(name, "Credential")      ? &ret->credential
             : bytes_equal_text(name, "SignedHeaders") ? &ret->names
             : bytes_equal_text(name, "Signature")     ? &ret->signature
                                                       : NULL;
        if (to == NULL || to->len > 0 || part.len == 0) {
            return false;
        }
        *to = part;
    }
    return ret->signature.len == 2 * SIGV4_BYTES &&
           parse_time(time, &ret->time_ms) && parse_credential(ret) &&
           has_needed(ret->names);
}

void sigv4_hash(struct sigv4 *s, struct bytes bytes, uint8_t ret[SIGV4_BYTES])
{
    check(EVP_DigestInit_ex(s->hash, s->sha256, NULL) &&
          EVP_DigestUpdate(s->hash, bytes.data, bytes.len) &&
          EVP_DigestFinal_ex(s->hash, ret, NULL));
}

static void mac(struct sigv4 *s,
                struct bytes key,
                struct bytes text,
                uint8_t ret[SIGV4_BYTES])
{
    size_t len;

    check(EVP_MAC_init(s->mac, key.data, key.len, NULL) &&
          EVP_MAC_update(s->mac, text.data, text.len) &&
          EVP_MAC_final(s->mac, ret, &len, SIGV4_BYTES));
}

void sigv4_derive(struct sigv4 *s,
                  struct bytes secret,
                  struct bytes scope,
                  uint8_t ret[SIGV4_BYTES])
{
    uint8_t first[4 + SIGV4_SECRET_BYTES_MAX] = "AWS4";
    struct bytes key = bytes_of(first, 4 + secret.len);
    struct bytes part;

    check(secret.len <= SIGV4_SECRET_BYTES_MAX);
    memcpy(first + 4, secret.data, secret.len);
    while (bytes_split(&scope, '/', &part)) {
        mac(s, key, part, ret);
        key = bytes_of(ret, SIGV4_BYTES);
    }
    sodium_memzero(first, sizeof(first));
}

static int by_name(const void *a, const void *b)
{
    const struct sigv4_field *one = a;
    const struct sigv4_field *two = b;
    int order = bytes_compare(one->name, two->name);

    return order != 0 ? order : bytes_compare(one->value, two->value);
}

/* By the reader that the routes use: what is signed is what is done. */
static bool print_query(struct bytes query, struct buffer *out)
{
    struct sigv4_field all[PARAMETERS_MAX];
    CLEANUP(buffer_done) struct buffer room;
    struct sigv4_field one;
    size_t count = 0;
    int rc;

    /* Each byte decoded and encoded again, in memory that does not move. */
    buffer_init(&room, 5 * query.len + 8);
    (void)buffer_reserve(&room, room.cap);
    while ((rc = query_next(&query, &room, &one.name, &one.value)) == 0 &&
           count < PARAMETERS_MAX) {
        all[count].name = query_encode(one.name, false, &room);
        all[count++].value = query_encode(one.value, false, &room);
    }
    qsort(all, count, sizeof(all[0]), by_name);
    for (size_t i = 0; i < count; i++) {
        buffer_text(out, i > 0 ? "&" : "");
        buffer_append(out, all[i].name);
        buffer_u8(out, '=');
        buffer_append(out, all[i].value);
    }
    return rc == RC_NOT_FOUND;
}

/* Trimmed, and with one space for several. */
static void print_value(struct bytes value, struct buffer *out)
{
    struct bytes word;

    for (value = bytes_trim(value); bytes_split(&value, ' ', &word);
         value = bytes_trim(value)) {
        buffer_append(out, word);
        if (value.len > 0) {
            buffer_u8(out, ' ');
        }
    }
}

static bool print_field(const struct sigv4_request *r,
                        struct bytes name,
                        struct buffer *out)
{
    bool host = bytes_equal_text(name, "host");
    bool found = host;

    buffer_append(out, name);
    if (host) {
        buffer_u8(out, ':');
        buffer_append(out, r->host);
    }
    for (size_t i = 0; !host && i < r->field_count; i++) {
        if (r->fields[i].name.len == name.len &&
            bytes_alike(r->fields[i].name, name)) {
            buffer_u8(out, found ? ',' : ':');
            print_value(r->fields[i].value, out);
            found = true;
        }
    }
    buffer_u8(out, '\n');
    return found;
}

void sigv4_hex(const uint8_t bytes[SIGV4_BYTES], char ret[2 * SIGV4_BYTES])
{
    text_hex(bytes_of(bytes, SIGV4_BYTES), ret);
}

/* Both texts end so. */
static void print_end(struct bytes line,
                      const uint8_t hash[SIGV4_BYTES],
                      struct buffer *out)
{
    char hex[2 * SIGV4_BYTES];

    sigv4_hex(hash, hex);
    buffer_u8(out, '\n');
    buffer_append(out, line);
    buffer_u8(out, '\n');
    buffer_append(out, bytes_of(hex, sizeof(hex)));
}

static bool print_canonical(const struct sigv4_request *r,
                            const struct sigv4_claim *claim,
                            struct buffer *out)
{
    struct bytes names = claim->names;
    struct bytes name;
    bool good;

    buffer_clear(out);
    buffer_text(out, r->method);
    buffer_u8(out, '\n');
    (void)query_encode(r->path, true, out);
    buffer_u8(out, '\n');
    good = r->query.len == 0 || print_query(r->query, out);
    buffer_u8(out, '\n');
    while (good && bytes_split(&names, ';', &name)) {
        good = print_field(r, name, out) && !out->overflowed;
    }
    print_end(claim->names, r->body_hash, out);
    return good && !out->overflowed;
}

bool sigv4_sign(struct sigv4 *s,
                const struct sigv4_request *request,
                const struct sigv4_claim *claim,
                const uint8_t key[SIGV4_BYTES],
                char ret[2 * SIGV4_BYTES])
{
    uint8_t hash[SIGV4_BYTES];

    if (!print_canonical(request, claim, &s->text)) {
        return false;
    }
    sigv4_hash(s, buffer_view(&s->text), hash);
    buffer_clear(&s->text);
    buffer_text(&s->text, SIGV4_ALGORITHM "\n");
    buffer_append(&s->text, claim->time);
    print_end(claim->scope, hash, &s->text);
    mac(s, bytes_of(key, SIGV4_BYTES), buffer_view(&s->text), hash);
    sigv4_hex(hash, ret);
    return !s->text.overflowed;
}

bool sigv4_verify(struct sigv4 *s,
                  const struct sigv4_request *request,
                  const struct sigv4_claim *claim,
                  const uint8_t key[SIGV4_BYTES])
{
    char right[2 * SIGV4_BYTES];

    return sigv4_sign(s, request, claim, key, right) &&
           crypto_verify_64((const uint8_t *)right, claim->signature.data) == 0;
}
