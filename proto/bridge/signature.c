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

#define PREFIX "whsec_"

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
    if (secret.len < SIGNATURE_SECRET_BYTES_MIN ||
        secret.len > SIGNATURE_SECRET_BYTES_MAX) {
        return false;
    }
    if (text_take_prefix(&secret, PREFIX)) {
        return text_base64url_decode(secret, ret->bytes, &ret->len) &&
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

static bool has_url_alphabet(struct bytes text)
{
    return bytes_contain_text(text, "-") || bytes_contain_text(text, "_");
}

/* The key that the libraries derive from a valid secret without the prefix.
 * Some of them need no padding and ignore the bits that are left over. */
static bool library_key_of(struct bytes secret, struct signature_key *ret)
{
    CLEANUP(wipe) struct signature_key digits = {0};
    size_t len;

    secret = bytes_trim(bytes_chomp(secret));
    while (secret.len > 0 && secret.data[secret.len - 1] == '=') {
        secret.len--;
    }
    if (secret.len < SIGNATURE_SECRET_BYTES_MIN - 2 ||
        has_url_alphabet(secret)) {
        return false;
    }
    memset(digits.bytes, 'A', sizeof(digits.bytes));
    memcpy(digits.bytes, secret.data, secret.len);
    ret->len = secret.len * 3 / 4;
    return text_base64url_decode(
        bytes_of(digits.bytes, (secret.len + 3) / 4 * 4), ret->bytes, &len);
}

const char *signature_secret_warning(struct bytes secret, bool single)
{
    CLEANUP(wipe) struct signature_key key = {0};

    if (text_take_prefix(&secret, PREFIX)) {
        return secret.len % 4 == 0 && !has_url_alphabet(secret)
                   ? NULL
                   : "is not in standard base64, so Standard Webhooks "
                     "libraries "
                     "may reject or misread it; after whsec_, replace - with + "
                     "and _ with /, and pad with =, which keeps the key";
    }
    return !single && library_key_of(secret, &key)
               ? "is ambiguous: it has no whsec_ prefix, but Standard Webhooks "
                 "libraries read it as base64, so requests are signed both "
                 "with its text and with the decoded key; single_signature "
                 "omits the second"
               : "is plain text, which Standard Webhooks libraries accept only "
                 "as "
                 "a raw key, or as whsec_ followed by the text in base64";
}

static void sign(const struct signature_key *key,
                 const struct bytes parts[3],
                 struct buffer *out)
{
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_state state;

    crypto_auth_hmacsha256_init(&state, key->bytes, key->len);
    for (size_t i = 0; i < 3; i++) {
        crypto_auth_hmacsha256_update(&state, parts[i].data, parts[i].len);
    }
    crypto_auth_hmacsha256_final(&state, mac);
    buffer_text(out, " v1,");
    buffer_base64(out, bytes_of(mac, sizeof(mac)));
}

void signature_fields(const struct texts *secrets,
                      bool single,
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
        CLEANUP(wipe) struct signature_key key;
        const struct bytes parts[] = {id, bytes_text(time), body};
        struct bytes secret = bytes_text(secrets->items[i]);

        check(key_of(secret, &key));
        sign(&key, parts, out);
        if (!single && library_key_of(secret, &key)) {
            sign(&key, parts, out);
        }
    }
    buffer_u8(out, '\n');
}
