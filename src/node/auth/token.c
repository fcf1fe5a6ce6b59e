/* SPDX-License-Identifier: Apache-2.0 */
/* XChaCha20-Poly1305 under a nonce that is a hash of what is inside, so that no
 * randomness is needed and equal boxes hold equal keys and times. */
#include "src/node/auth/token.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_value.h"

#include <sodium.h>

#define NONCE_BYTES crypto_secretbox_NONCEBYTES
#define BOX_BYTES_MAX \
    (NONCE_BYTES + crypto_secretbox_MACBYTES + 8 + TOKEN_CREDENTIAL_BYTES_MAX)

/* Generated clients send {} or null when no member is set. */
static bool is_empty(struct bytes body)
{
    struct json j;

    return body.len == 0 ||
           (json_value_type(body) == JSON_NULL && json_valid(body)) ||
           (json_value_open(&j, body, JSON_OBJECT_BEGIN) &&
            json_next(&j).type == JSON_OBJECT_END &&
            json_next(&j).type == JSON_END);
}

int token_read_request(struct bytes body, uint64_t *ret_seconds)
{
    uint64_t seconds = TOKEN_SECONDS_INITIAL;

    if (!is_empty(body) &&
        (!text_decimal(json_value_only(body, "seconds"), &seconds) ||
         seconds < 1 || seconds > TOKEN_SECONDS_MAX)) {
        return RC_MALFORMED;
    }
    *ret_seconds = seconds;
    return 0;
}

void token_seal(const uint8_t secret[TOKEN_SECRET_BYTES],
                struct bytes key,
                uint64_t expires_s,
                struct buffer *out)
{
    CLEANUP(buffer_done)
    struct buffer inside = {.cap = 8 + TOKEN_CREDENTIAL_BYTES_MAX};
    uint8_t box[BOX_BYTES_MAX];
    size_t box_len;

    buffer_u64(&inside, expires_s);
    buffer_append(&inside, key);
    if (inside.overflowed) {
        out->overflowed = true;
        return;
    }
    (void)crypto_generichash(
        box, NONCE_BYTES, inside.data, inside.len, secret, TOKEN_SECRET_BYTES);
    (void)crypto_secretbox_easy(
        box + NONCE_BYTES, inside.data, inside.len, box, secret);
    box_len = NONCE_BYTES + crypto_secretbox_MACBYTES + inside.len;
    buffer_base64url(out, bytes_of(box, box_len));
}

int token_open(const uint8_t secret[TOKEN_SECRET_BYTES],
               struct bytes text,
               struct moment now,
               struct buffer *out)
{
    uint8_t box[BOX_BYTES_MAX + 3];
    uint8_t inside[BOX_BYTES_MAX];
    struct bytes rest;
    uint64_t expires_s;
    size_t len;

    if (text.len > text_base64url_len(BOX_BYTES_MAX) ||
        !text_base64url_decode(text, box, &len) ||
        len < NONCE_BYTES + crypto_secretbox_MACBYTES + 8 ||
        crypto_secretbox_open_easy(
            inside, box + NONCE_BYTES, len - NONCE_BYTES, box, secret) != 0) {
        return RC_MALFORMED;
    }
    rest = bytes_of(inside, len - NONCE_BYTES - crypto_secretbox_MACBYTES);
    if (!bytes_take_u64(&rest, &expires_s)) {
        return RC_MALFORMED;
    }
    if (expires_s <= now.wall_ms / 1000) {
        return RC_EXPIRED;
    }
    buffer_append(out, rest);
    return out->overflowed ? RC_MALFORMED : 0;
}

void token_pack_source(uint64_t source, struct buffer *out)
{
    buffer_u8(out, 0);
    buffer_u64(out, source);
}

struct bytes token_unpack(struct bytes inside, uint64_t *ret_source)
{
    struct bytes rest = inside;
    uint8_t first;

    return bytes_take_u8(&rest, &first) && first == 0 &&
                   bytes_take_u64(&rest, ret_source)
               ? rest
               : inside;
}
