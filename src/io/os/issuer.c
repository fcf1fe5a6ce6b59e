/* SPDX-License-Identifier: Apache-2.0 */
/* Secrets are wiped from memory as soon as they are written or refused. */
#include "src/io/os/issuer.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "src/io/os/file.h"
#include "src/io/os/secret_file.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>

#define PUBLIC_PREFIX "weirpublic1_"
#define SECRET_PREFIX "weirsecret1_"

static_assert(ISSUER_PUBLIC_BYTES == crypto_sign_PUBLICKEYBYTES, "Ed25519");
static_assert(ISSUER_SECRET_BYTES == crypto_sign_SECRETKEYBYTES, "Ed25519");

void issuer_print(const uint8_t public_key[ISSUER_PUBLIC_BYTES],
                  char ret[ISSUER_PUBLIC_TEXT_BYTES])
{
    CLEANUP(buffer_done) struct buffer text = {.cap = ISSUER_PUBLIC_TEXT_BYTES};

    secret_file_print(
        PUBLIC_PREFIX, bytes_of(public_key, ISSUER_PUBLIC_BYTES), &text);
    buffer_u8(&text, 0);
    check(text.len == ISSUER_PUBLIC_TEXT_BYTES);
    memcpy(ret, text.data, text.len);
}

int issuer_parse(struct bytes text,
                 uint8_t ret[ISSUER_PUBLIC_BYTES],
                 struct why *why)
{
    if (bytes_starts_with(text, bytes_text(SECRET_PREFIX))) {
        return why_set(why,
                       RC_MALFORMED,
                       "this is an issuer's private key; a node needs the "
                       "public key, which begins with " PUBLIC_PREFIX);
    }
    if (secret_file_parse(text, PUBLIC_PREFIX, ret, ISSUER_PUBLIC_BYTES) != 0) {
        return why_set(why,
                       RC_MALFORMED,
                       "not an issuer's public key: expected " PUBLIC_PREFIX
                       " followed by 43 characters");
    }
    return 0;
}

static int find_public(const char *path,
                       char ret[FILE_PATH_BYTES_MAX],
                       struct why *why)
{
    int len = snprintf(ret, FILE_PATH_BYTES_MAX, "%s.pub", path);

    return len < FILE_PATH_BYTES_MAX
               ? 0
               : why_set(why, RC_TOO_LARGE, "the path '%s' is too long", path);
}

static int create_public(const char *path,
                         const uint8_t secret[ISSUER_SECRET_BYTES],
                         struct why *why)
{
    uint8_t public_key[ISSUER_PUBLIC_BYTES];

    check(crypto_sign_ed25519_sk_to_pk(public_key, secret) == 0);
    return secret_file_create(path,
                              0644,
                              PUBLIC_PREFIX,
                              bytes_of(public_key, sizeof(public_key)),
                              why);
}

int issuer_create(const char *path, const uint8_t *seed, struct why *why)
{
    char public_path[FILE_PATH_BYTES_MAX];
    uint8_t public_key[ISSUER_PUBLIC_BYTES];
    uint8_t secret[ISSUER_SECRET_BYTES];
    int rc = find_public(path, public_path, why);

    if (rc != 0) {
        return rc;
    }
    if (file_exists(public_path)) {
        return why_set(why, RC_EXISTS, "'%s' already exists", public_path);
    }
    check(sodium_init() >= 0);
    check((seed != NULL ? crypto_sign_seed_keypair(public_key, secret, seed)
                        : crypto_sign_keypair(public_key, secret)) == 0);
    rc = secret_file_create(
        path, 0600, SECRET_PREFIX, bytes_of(secret, sizeof(secret)), why);
    if (rc == 0) {
        rc = create_public(public_path, secret, why);
    }
    sodium_memzero(secret, sizeof(secret));
    return rc;
}

int issuer_read_public(const char *path,
                       uint8_t ret[ISSUER_PUBLIC_BYTES],
                       struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SECRET_FILE_BYTES_MAX};
    int rc = file_read_text(path, &text, why);

    if (rc != 0) {
        return rc;
    }
    rc = issuer_parse(plain_text_trim(buffer_view(&text)), ret, why);
    return rc == 0 ? 0 : why_wrap(why, rc, "'%s'", path);
}

static int parse_secret(struct bytes text, uint8_t *ret)
{
    return secret_file_parse(text, SECRET_PREFIX, ret, ISSUER_SECRET_BYTES);
}

int issuer_read_secret(const char *path,
                       uint8_t ret[ISSUER_SECRET_BYTES],
                       struct why *why)
{
    int rc;

    if (file_permits(path, 077)) {
        return why_set(why,
                       RC_DENIED,
                       "'%s' is readable by other users; run chmod 600 on it",
                       path);
    }
    rc = secret_file_read(path, parse_secret, ret, why);
    if (rc == RC_MALFORMED) {
        rc = why_set(why,
                     rc,
                     "'%s' does not contain an issuer's private key; create "
                     "one with 'weir key issuer'",
                     path);
    }
    return rc;
}

int issuer_complete(const char *path, struct why *why)
{
    char public_path[FILE_PATH_BYTES_MAX];
    uint8_t secret[ISSUER_SECRET_BYTES];
    int rc = find_public(path, public_path, why);

    if (rc == 0) {
        rc = issuer_read_secret(path, secret, why);
    }
    if (rc == 0) {
        rc = create_public(public_path, secret, why);
    }
    sodium_memzero(secret, sizeof(secret));
    return rc;
}
