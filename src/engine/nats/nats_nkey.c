/* SPDX-License-Identifier: Apache-2.0 */
/* libnats wants the public key beside the seed, and cannot derive it. Both are
 * written in base32: a prefix for their kind, 32 bytes, and a CRC-16. */
#include "src/engine/nats/nats_nkey.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "base/texts.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define SEED_LEN 58
#define SEED_BYTES (2 + crypto_sign_SEEDBYTES + 2)
#define PUBLIC_LEN 56
#define PUBLIC_BYTES (1 + crypto_sign_PUBLICKEYBYTES + 2)
#define USER_PREFIX (('U' - 'A') << 3)
#define JWT_START "eyJ" /* {" in base64 */

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
static uint8_t *secret_key;
static char *user_jwt;
static bool dropped;

/* The XMODEM variant. */
static uint16_t crc_of(const uint8_t *data, size_t len)
{
    uint16_t crc = 0;

    for (size_t i = 0; i < len; i++) {
        crc ^= (uint16_t)(data[i] << 8);
        for (int bit = 0; bit < 8; bit++) {
            crc = (uint16_t)(crc << 1 ^ ((crc & 0x8000) != 0 ? 0x1021 : 0));
        }
    }
    return crc;
}

static bool is_user_seed(struct bytes text)
{
    return text.len == SEED_LEN && bytes_starts_with(text, bytes_text("SU")) &&
           text_is_made_of(text, digits);
}

/* False: the checksum is wrong. */
static bool decode_seed(const char *text, uint8_t ret[SEED_BYTES])
{
    memset(ret, 0, SEED_BYTES);
    for (size_t bit = 0; bit < (size_t)8 * SEED_BYTES; bit++) {
        size_t digit = (size_t)(strchr(digits, text[bit / 5]) - digits);

        ret[bit / 8] |=
            (uint8_t)((digit >> (4 - bit % 5) & 1) << (7 - bit % 8));
    }
    return crc_of(ret, SEED_BYTES - 2) ==
           (ret[SEED_BYTES - 2] | ret[SEED_BYTES - 1] << 8);
}

/* `key` has room for its prefix and checksum. */
static void encode_public(uint8_t key[PUBLIC_BYTES], char ret[PUBLIC_LEN + 1])
{
    uint16_t crc;

    key[0] = USER_PREFIX;
    crc = crc_of(key, PUBLIC_BYTES - 2);
    key[PUBLIC_BYTES - 2] = (uint8_t)crc;
    key[PUBLIC_BYTES - 1] = (uint8_t)(crc >> 8);
    for (size_t i = 0; i < PUBLIC_LEN; i++) {
        size_t digit = 0;

        for (size_t bit = 5 * i; bit < 5 * (i + 1); bit++) {
            digit = digit << 1 | (key[bit / 8] >> (7 - bit % 8) & 1U);
        }
        ret[i] = digits[digit];
    }
    ret[PUBLIC_LEN] = '\0';
}

/* A server that lists no NKeys sends no nonce. */
static natsStatus sign(char **error,
                       unsigned char **ret,
                       int *ret_len,
                       const char *nonce,
                       void *context)
{
    struct bytes text = bytes_text(nonce != NULL ? nonce : "");

    (void)error;
    (void)context;
    *ret = alloc_raw(crypto_sign_BYTES);
    *ret_len = crypto_sign_BYTES;
    crypto_sign_detached(*ret, NULL, text.data, text.len, secret_key);
    dropped = (*ret)[0] == 0;
    return NATS_OK;
}

bool nats_nkey_take_dropped(void)
{
    bool was_dropped = dropped;

    dropped = false;
    return was_dropped;
}

static const char *apply_seed(const char *text, natsOptions *to)
{
    uint8_t seed[SEED_BYTES];
    uint8_t key[PUBLIC_BYTES];
    char name[PUBLIC_LEN + 1];
    bool good = decode_seed(text, seed);

    if (secret_key == NULL) {
        check(sodium_init() >= 0);
        secret_key = alloc_secret(crypto_sign_SECRETKEYBYTES);
    }
    crypto_sign_seed_keypair(key + 1, secret_key, seed + 2);
    sodium_memzero(seed, sizeof(seed));
    if (!good) {
        return "has a mistyped seed: its checksum is wrong";
    }
    encode_public(key, name);
    check(natsOptions_SetNKey(to, name, sign, NULL) == NATS_OK);
    return NULL;
}

const char *nats_nkey_apply(struct bytes text, natsOptions *to)
{
    struct bytes seed = {0};
    struct bytes line;

    while (bytes_split(&text, '\n', &line)) {
        line = plain_text_trim(line);
        if (!is_user_seed(line)) {
            continue;
        }
        if (seed.len > 0 && !bytes_equal(seed, line)) {
            return "has more than one seed";
        }
        seed = line;
    }
    return seed.len > 0 ? apply_seed((const char *)seed.data, to)
                        : "has no line with a user's seed, which has 58 "
                          "characters and begins with SU";
}

static natsStatus copy_jwt(char **ret, char **error, void *context)
{
    (void)error;
    (void)context;
    *ret = alloc_text(user_jwt);
    return NATS_OK;
}

const char *nats_nkey_apply_jwt(struct bytes text, natsOptions *to)
{
    struct bytes jwt = {0};
    struct bytes seed = {0};
    struct bytes line;
    const char *fault;

    while (bytes_split(&text, '\n', &line)) {
        line = plain_text_trim(line);
        if (jwt.len == 0 && bytes_starts_with(line, bytes_text(JWT_START)) &&
            text_is_word(line, "-_.=")) {
            jwt = line;
        } else if (seed.len == 0 && is_user_seed(line)) {
            seed = line;
        }
    }
    if (jwt.len == 0) {
        return "has no JWT; for a bare seed, use the option nkey_file";
    }
    fault = nats_nkey_apply(seed, to);
    if (fault == NULL) {
        free(user_jwt);
        user_jwt = texts_string(jwt);

        /* This replaces the bare key in the options. */
        check(natsOptions_SetUserCredentialsCallbacks(
                  to, copy_jwt, NULL, sign, NULL) == NATS_OK);
    }
    return fault;
}
