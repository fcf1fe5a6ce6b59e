/* SPDX-License-Identifier: Apache-2.0 */
/* What is remembered of a key is the hash of its text alone. */
#include "src/node/auth/authority.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/lru.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* A payload is at most three quarters of its text: its context fits, too. */
#define AUTHORITY_SIGNED_BYTES_MAX API_KEY_TEXT_BYTES_MAX

static_assert(API_KEY_ISSUER_BYTES == crypto_sign_PUBLICKEYBYTES,
              "an issuer is an Ed25519 public key");
static_assert(API_KEY_SIGNATURE_BYTES == crypto_sign_BYTES,
              "a signature is Ed25519's");

struct authority {
    size_t issuer_count;
    uint8_t issuers[AUTHORITY_ISSUERS_MAX][API_KEY_ISSUER_BYTES];
    struct lru proofs;   /* texts whose signature was good */
    struct lru refusals; /* and bad, though their issuer is trusted */
    struct api_key key;  /* the last one that was good */
    struct api_key warrant;
};

struct authority *authority_new(uint64_t seed)
{
    struct authority *a = alloc_zero(sizeof(*a));

    lru_init(&a->proofs, seed, AUTHORITY_CACHE_MAX, NULL);
    lru_init(&a->refusals, seed, AUTHORITY_CACHE_MAX, NULL);
    return a;
}

void authority_free(struct authority *a)
{
    if (a == NULL) {
        return;
    }
    lru_clear(&a->proofs);
    lru_clear(&a->refusals);
    free(a);
}

uint64_t authority_name(const uint8_t issuer[API_KEY_ISSUER_BYTES])
{
    uint64_t name;

    memcpy(&name, issuer, sizeof(name));
    return name;
}

bool authority_vouches(const struct authority *a, uint64_t name)
{
    for (size_t i = 0; i < a->issuer_count; i++) {
        if (authority_name(a->issuers[i]) == name) {
            return true;
        }
    }
    return false;
}

struct bytes authority_issuers(const struct authority *a)
{
    return bytes_of(a->issuers, a->issuer_count * API_KEY_ISSUER_BYTES);
}

bool authority_trusts(const struct authority *a,
                      const uint8_t issuer[API_KEY_ISSUER_BYTES])
{
    for (size_t i = 0; i < a->issuer_count; i++) {
        if (memcmp(a->issuers[i], issuer, API_KEY_ISSUER_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

int authority_trust(struct authority *a,
                    const uint8_t issuer[API_KEY_ISSUER_BYTES])
{
    if (authority_trusts(a, issuer)) {
        return RC_OK;
    }
    if (a->issuer_count == AUTHORITY_ISSUERS_MAX) {
        return RC_TOO_LARGE;
    }
    memcpy(a->issuers[a->issuer_count++], issuer, API_KEY_ISSUER_BYTES);
    return RC_OK;
}

void authority_trust_only(struct authority *a, struct bytes issuers)
{
    a->issuer_count = 0;
    for (size_t at = 0; at < issuers.len; at += API_KEY_ISSUER_BYTES) {
        check(authority_trust(a, issuers.data + at) == 0);
    }
}

static bool is_signed(const struct api_key_signed *key,
                      const struct api_key *said)
{
    CLEANUP(buffer_done)
    struct buffer message = {.cap = AUTHORITY_SIGNED_BYTES_MAX};

    api_key_signed_bytes(said, buffer_view(&key->payload), &message);
    return !message.overflowed &&
           crypto_sign_verify_detached(
               key->signature, message.data, message.len, said->issuer) == 0;
}

static int believe(struct authority *a,
                   struct bytes text,
                   struct authority_cost *cost,
                   struct api_key *ret);

/* Whether the issuer that it names may sign. */
static int find_issuer(struct authority *a,
                       const struct api_key *key,
                       struct authority_cost *cost)
{
    int rc;

    if (key->warrant[0] == '\0') {
        return authority_trusts(a, key->issuer) ? 0 : RC_DENIED;
    }
    if (key == &a->warrant) {
        return RC_DENIED;
    }
    rc = believe(a, bytes_text(key->warrant), cost, &a->warrant);
    return rc == 0 &&
                   (!a->warrant.is_warrant || memcmp(a->warrant.delegate,
                                                     key->issuer,
                                                     sizeof(key->issuer)) != 0)
               ? RC_DENIED
               : rc;
}

static int believe(struct authority *a,
                   struct bytes text,
                   struct authority_cost *cost,
                   struct api_key *ret)
{
    uint8_t hash[crypto_generichash_BYTES] = {0};
    struct bytes name = bytes_of(hash, sizeof(hash));
    struct api_key_signed parts;
    int rc;

    crypto_generichash(hash, sizeof(hash), text.data, text.len, NULL, 0);
    if (lru_get(&a->refusals, name) != NULL) {
        cost->known = true;
        return RC_DENIED;
    }
    if (api_key_parse(text, &parts) != 0) {
        return RC_MALFORMED;
    }
    rc = api_key_decode(buffer_view(&parts.payload), ret);
    if (rc == 0) {
        rc = find_issuer(a, ret, cost);
    }
    if (rc == 0 && lru_get(&a->proofs, name) == NULL) {
        rc = cost->limited ? RC_BUSY : is_signed(&parts, ret) ? 0 : RC_DENIED;
        if (rc != RC_BUSY) {
            cost->checked = true;
            (void)lru_add(rc == 0 ? &a->proofs : &a->refusals,
                          name,
                          sizeof(struct lru_node),
                          1);
        }
    }
    buffer_done(&parts.payload);
    return rc;
}

int authority_check(struct authority *a,
                    struct bytes text,
                    struct authority_cost *cost,
                    struct authority_key *ret)
{
    int rc = text.len > API_KEY_TEXT_BYTES_MAX
                 ? RC_MALFORMED
                 : believe(a, text, cost, &a->key);

    if (rc == 0) {
        ret->key = &a->key;
        ret->warrant = a->key.warrant[0] != '\0' ? &a->warrant : NULL;
    }
    return rc;
}

bool authority_is_intact(struct bytes text)
{
    struct api_key_signed parts;
    struct api_key key;
    bool intact;

    if (api_key_parse(text, &parts) != 0) {
        return false;
    }
    intact = api_key_decode(buffer_view(&parts.payload), &key) == 0 &&
             is_signed(&parts, &key);
    buffer_done(&parts.payload);
    return intact;
}

void authority_sign(struct api_key *key,
                    const uint8_t secret[64],
                    struct buffer *ret_text)
{
    uint8_t signature[API_KEY_SIGNATURE_BYTES];
    CLEANUP(buffer_done)
    struct buffer payload = {.cap = API_KEY_TEXT_BYTES_MAX};
    CLEANUP(buffer_done)
    struct buffer message = {.cap = AUTHORITY_SIGNED_BYTES_MAX};

    /* libsodium keeps the public key in the secret key's second half. */
    memcpy(key->issuer, secret + crypto_sign_SEEDBYTES, API_KEY_ISSUER_BYTES);
    api_key_encode(key, &payload);
    api_key_signed_bytes(key, buffer_view(&payload), &message);

    if (payload.overflowed || message.overflowed) {
        ret_text->overflowed = true;
    } else {
        crypto_sign_detached(
            signature, NULL, message.data, message.len, secret);
        api_key_print(buffer_view(&payload), signature, ret_text);
    }
}
