/* SPDX-License-Identifier: Apache-2.0 */
/* libsodium's HMAC, which takes keys of any length when it is used in steps. */
#include "proto/bridge/signature.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

struct signature_key {
    uint8_t bytes[SIGNATURE_SECRET_BYTES_MAX];
    size_t len;
};

static void wipe(struct signature_key *key)
{
    sodium_memzero(key, sizeof(*key));
}

static bool key_of(struct bytes secret, struct signature_key *ret)
{
    static const struct bytes prefix = BYTES_LITERAL("whsec_");

    if (secret.len < SIGNATURE_SECRET_BYTES_MIN ||
        secret.len > SIGNATURE_SECRET_BYTES_MAX) {
        return false;
    }
    if (bytes_starts_with(secret, prefix)) {
        return text_base64url_decode(
                   bytes_from(secret, prefix.len), ret->bytes, &ret->len) &&
               ret->len >= SIGNATURE_SECRET_BYTES_MIN;
    }
    memcpy(ret->bytes, secret.data, secret.len);
    ret->len = secret.len;
    return text_utf8_valid(secret) &&
           memchr(secret.data, '\0', secret.len) == NULL;
}

bool signature_secret_valid(struct bytes secret)
{
    CLEANUP(wipe) struct signature_key key;

    return key_of(secret, &key);
}

static void sign(struct bytes secret,
                 const struct bytes parts[3],
                 struct buffer *out)
{
    CLEANUP(wipe) struct signature_key key;
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_state state;

    check(key_of(secret, &key));
    crypto_auth_hmacsha256_init(&state, key.bytes, key.len);
    for (size_t i = 0; i < 3; i++) {
        crypto_auth_hmacsha256_update(&state, parts[i].data, parts[i].len);
    }
    crypto_auth_hmacsha256_final(&state, mac);
    buffer_text(out, " v1,");
    buffer_base64(out, bytes_of(mac, sizeof(mac)));
}

void signature_fields(const struct texts *secrets,
                      struct bytes id,
                      uint64_t unix_s,
                      struct bytes body,
                      struct buffer *out)
{
    char time[24];

    buffer_text(out, "webhook-id: ");
    buffer_append(out, id);
    buffer_text(out, "\nwebhook-timestamp: ");
    buffer_decimal(out, unix_s);
    if (secrets->count > 0) {
        (void)snprintf(time, sizeof(time), ".%" PRIu64 ".", unix_s);
        buffer_text(out, "\nwebhook-signature:");
    }
    for (size_t i = 0; i < secrets->count; i++) {
        sign(bytes_text(secrets->items[i]),
             (struct bytes[]){id, bytes_text(time), body},
             out);
    }
    buffer_u8(out, '\n');
}
