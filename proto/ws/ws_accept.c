/* SPDX-License-Identifier: Apache-2.0 */
/* RFC 6455 picked SHA-1 so that a cache cannot answer a handshake by chance. It
 * keeps no secret and proves no identity, so its weakness does not matter. */
#include "proto/ws/ws_accept.h"

#include "base/check.h"
#include "base/text.h"

#define OPENSSL_SUPPRESS_DEPRECATED /* see digest_of() */
#include <openssl/evp.h>
#include <openssl/sha.h>

#define GUID "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
#define GUID_LEN (sizeof(GUID) - 1)

/* SHA1() looks the algorithm up on each call, which costs several times as much
 * as the hash. The older interface does not, where OpenSSL was built with it.
 */
static void digest_of(struct bytes text, uint8_t ret[SHA_DIGEST_LENGTH])
{
#ifdef OPENSSL_NO_DEPRECATED_3_0
    check(SHA1(text.data, text.len, ret) != NULL);
#else
    SHA_CTX state;

    check(SHA1_Init(&state) && SHA1_Update(&state, text.data, text.len) &&
          SHA1_Final(ret, &state));
#endif
}

bool ws_accept_key_valid(struct bytes key)
{
    return key.len == WS_ACCEPT_KEY_LEN &&
           text_is_word(bytes_of(key.data, key.len - 2), "+/") &&
           bytes_ends_with(key, bytes_text("=="));
}

void ws_accept_reply(struct bytes key, char out[WS_ACCEPT_LEN])
{
    uint8_t text[WS_ACCEPT_KEY_LEN + GUID_LEN];
    uint8_t digest[SHA_DIGEST_LENGTH];
    uint8_t encoded[WS_ACCEPT_LEN + 1]; /* libcrypto ends it with a NUL */

    check(key.len == WS_ACCEPT_KEY_LEN);
    memcpy(text, key.data, WS_ACCEPT_KEY_LEN);
    memcpy(text + WS_ACCEPT_KEY_LEN, GUID, GUID_LEN);
    digest_of(bytes_of(text, sizeof(text)), digest);
    check(EVP_EncodeBlock(encoded, digest, sizeof(digest)) == WS_ACCEPT_LEN);
    memcpy(out, encoded, WS_ACCEPT_LEN);
}
