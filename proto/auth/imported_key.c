/* SPDX-License-Identifier: Apache-2.0 */
/* The hash is BLAKE2b. It is stored in catalogs, so it must never change. */
#include "proto/auth/imported_key.h"

#include "base/text.h"
#include "proto/key/api_key.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define KEY_LEN 30
#define ID_PREFIX "imported-"
#define ID_PREFIX_LEN (sizeof(ID_PREFIX) - 1)
#define HEX_LEN ((size_t)2 * IMPORTED_KEY_HASH_BYTES)

static_assert(ID_PREFIX_LEN + HEX_LEN + 1 == IMPORTED_KEY_ID_BYTES,
              "an ID is the prefix and the hash");

bool imported_key_valid(struct bytes text)
{
    return text.len == KEY_LEN && text_take_prefix(&text, API_KEY_AWS_PREFIX) &&
           text_is_made_of(text, "abcdefghijklmnopqrstuvwxyz0123456789");
}

void imported_key_hash(struct bytes text, uint8_t ret[IMPORTED_KEY_HASH_BYTES])
{
    crypto_generichash(
        ret, IMPORTED_KEY_HASH_BYTES, text.data, text.len, NULL, 0);
}

const char *imported_key_id(struct bytes text, char ret[IMPORTED_KEY_ID_BYTES])
{
    uint8_t hash[IMPORTED_KEY_HASH_BYTES];

    imported_key_hash(text, hash);
    memcpy(ret, ID_PREFIX, sizeof(ID_PREFIX));
    for (size_t i = 0; i < sizeof(hash); i++) {
        (void)snprintf(ret + ID_PREFIX_LEN + 2 * i, 3, "%02x", hash[i]);
    }
    return ret;
}

bool imported_key_is_id(const char *id)
{
    return strncmp(id, ID_PREFIX, ID_PREFIX_LEN) == 0 &&
           strspn(id + ID_PREFIX_LEN, "0123456789abcdef") == HEX_LEN &&
           id[ID_PREFIX_LEN + HEX_LEN] == '\0';
}

bool imported_key_parse_id(const char *id, uint8_t ret[IMPORTED_KEY_HASH_BYTES])
{
    if (!imported_key_is_id(id)) {
        return false;
    }
    for (size_t i = 0; i < IMPORTED_KEY_HASH_BYTES; i++) {
        uint64_t byte = 0;

        (void)text_hex_u64(bytes_of(id + ID_PREFIX_LEN + 2 * i, 2), &byte);
        ret[i] = (uint8_t)byte;
    }
    return true;
}
