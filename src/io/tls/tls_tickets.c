/* SPDX-License-Identifier: Apache-2.0 */
/* RFC 5077, 4. Keys change when a ticket is made or read, in any thread. */
#include "src/io/tls/tls_tickets.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/io/os/clock.h"

#include <openssl/core_names.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <sodium.h>
#include <stdbool.h>
#include <string.h>

#define IV_BYTES 16

/* What OpenSSL is told. */
enum { FAILED = -1, UNKNOWN, GOOD, GOOD_AND_RENEW };

struct ticket_key {
    uint8_t name[16];
    uint8_t cipher[32];
    uint8_t mac[32];
};

struct ticket_keys {
    pthread_mutex_t lock;
    uint64_t period_ms;
    uint64_t period;
    struct ticket_key keys[2]; /* of even periods, and of odd ones */
};

static pthread_once_t once = PTHREAD_ONCE_INIT;
static int slot;

static void free_keys(void *ssl,
                      void *keys,
                      CRYPTO_EX_DATA *data,
                      int index,
                      long number,
                      void *pointer)
{
    (void)ssl;
    (void)data;
    (void)index;
    (void)number;
    (void)pointer;
    alloc_secret_free(keys);
}

static void find_slot(void)
{
    slot = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, free_keys);
    check(slot >= 0 && sodium_init() >= 0);
}

/* The one of now, or that of this name. */
static bool find(struct ticket_keys *all,
                 const uint8_t *name,
                 struct ticket_key *ret)
{
    uint64_t period;

    pthread_mutex_lock(&all->lock);
    period = clock_now().mono_ms / all->period_ms;
    for (uint64_t i = 0; i < smaller(period - all->period, 2); i++) {
        randombytes_buf(&all->keys[(period - i) % 2], sizeof(*ret));
    }
    all->period = period;
    *ret = all->keys[name == NULL
                         ? period % 2
                         : memcmp(name, all->keys[0].name, sizeof(ret->name)) !=
                               0];
    pthread_mutex_unlock(&all->lock);
    return name == NULL || memcmp(name, ret->name, sizeof(ret->name)) == 0;
}

static int on_ticket(SSL *ssl,
                     unsigned char *name,
                     unsigned char *iv,
                     EVP_CIPHER_CTX *cipher,
                     EVP_MAC_CTX *mac,
                     int seals)
{
    char digest[] = "SHA256";
    struct ticket_key key;
    const OSSL_PARAM params[] = {
        OSSL_PARAM_octet_string(OSSL_MAC_PARAM_KEY, key.mac, sizeof(key.mac)),
        OSSL_PARAM_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, strlen(digest)),
        OSSL_PARAM_END};
    int result = seals ? GOOD : GOOD_AND_RENEW;

    if (!find(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), slot),
              seals ? NULL : name,
              &key)) {
        result = UNKNOWN;
    } else if (seals) {
        memcpy(name, key.name, sizeof(key.name));
        randombytes_buf(iv, IV_BYTES);
    }
    if (result != UNKNOWN &&
        (!EVP_CipherInit_ex(
             cipher, EVP_aes_256_cbc(), NULL, key.cipher, iv, seals) ||
         !EVP_MAC_CTX_set_params(mac, params))) {
        result = FAILED;
    }
    sodium_memzero(&key, sizeof(key));
    return result;
}

void tls_tickets_rotate(struct ssl_ctx_st *ssl, uint64_t period_ms)
{
    struct ticket_keys *all;

    check(pthread_once(&once, find_slot) == 0);
    all = alloc_secret(sizeof(*all));
    *all = (struct ticket_keys){.lock = PTHREAD_MUTEX_INITIALIZER,
                                .period_ms = period_ms};
    randombytes_buf(all->keys, sizeof(all->keys));
    check(SSL_CTX_set_ex_data(ssl, slot, all) &&
          SSL_CTX_set_tlsext_ticket_key_evp_cb(ssl, on_ticket));
}
