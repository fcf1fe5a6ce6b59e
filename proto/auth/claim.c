/* SPDX-License-Identifier: Apache-2.0 */
/* A lookup reads each level once and never backtracks. */
#include "proto/auth/claim.h"

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

#include <sodium.h>
#include <string.h>

/* Whether the member is all of `path`, or an object that `path` leads into. */
static bool fits(struct bytes member, struct bytes value, struct bytes path)
{
    return bytes_starts_with(path, member) &&
           (member.len == path.len ||
            (path.data[member.len] == '.' &&
             json_value_type(value) == JSON_OBJECT_BEGIN));
}

struct bytes claim_find(struct bytes claims, struct bytes name)
{
    CLEANUP(buffer_done) struct buffer scratch = {.cap = claims.len};
    struct json j;

    while (json_value_open(&j, claims, JSON_OBJECT_BEGIN)) {
        struct json_token token;
        struct bytes value;
        size_t longest = 0;

        claims = bytes_of(NULL, 0);
        while (json_value_member(&j, &token, &value)) {
            struct bytes member;

            buffer_clear(&scratch);
            member = json_text(token, &scratch);
            if (member.len >= longest && fits(member, value, name)) {
                longest = member.len;
                claims = value;
            }
        }
        if (longest == name.len) {
            return claims;
        }
        name = bytes_from(name, longest + 1);
    }
    return bytes_of(NULL, 0);
}

static bool is(struct bytes value, const char *wanted, bool split)
{
    AUTO_FREE char *text = json_value_word(value);
    struct bytes rest = bytes_text(text != NULL ? text : "");
    struct bytes word = rest;

    while (!bytes_equal_text(word, wanted)) {
        if (!split || !bytes_split(&rest, ' ', &word)) {
            return false;
        }
    }
    return true;
}

/* Zitadel sends {"admin":{"ORGANIZATION":"DOMAIN"}}, others {"admin":true}. */
static bool is_granted(struct bytes member)
{
    struct json_token name;
    struct bytes value;
    struct json j;

    return json_value_type(member) == JSON_TRUE ||
           (json_value_open(&j, member, JSON_OBJECT_BEGIN) &&
            json_value_member(&j, &name, &value));
}

bool claim_has(struct bytes value, const char *wanted, bool split)
{
    struct bytes item;
    struct json j;

    if (json_value_type(value) == JSON_OBJECT_BEGIN) {
        return is_granted(json_value_find(value, wanted));
    }
    if (!json_value_open(&j, value, JSON_ARRAY_BEGIN)) {
        return is(value, wanted, split);
    }
    while (json_value_item(&j, &item)) {
        if (is(item, wanted, false)) {
            return true;
        }
    }
    return false;
}

void claim_segment(struct bytes text, char ret[CLAIM_SEGMENT_LEN])
{
    uint8_t digest[crypto_hash_sha256_BYTES];

    crypto_hash_sha256(digest, text.data, text.len);
    text_hex(bytes_of(digest, CLAIM_SEGMENT_LEN / 2), ret);
}

/* People write it as in template languages too: ${sub | segment}. */
bool claim_take_mapping(struct bytes *text)
{
    const uint8_t *bar = memrchr(text->data, '|', text->len);
    size_t len = bar != NULL ? (size_t)(bar - text->data) : 0;

    if (bar == NULL || !bytes_equal_nocase(
                           bytes_trim(bytes_from(*text, len + 1)), "segment")) {
        return false;
    }
    *text = bytes_trim(bytes_of(text->data, len));
    return true;
}
