/* SPDX-License-Identifier: Apache-2.0 */
/* The issuer's secret is in memory while it signs, and no longer. */
#include "src/cli/setup/key_file.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "proto/appsync/channel_name.h"
#include "src/io/os/file.h"
#include "src/io/os/issuer.h"
#include "src/node/auth/authority.h"

#include <sodium.h>

int key_file_make(const char *path,
                  const char *issuer,
                  bool all,
                  struct api_key *key,
                  struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer text = {.cap = API_KEY_TEXT_BYTES_MAX + 1};
    uint8_t secret[ISSUER_SECRET_BYTES];
    int rc = issuer_read_secret(issuer, secret, why);

    if (rc != 0) {
        return rc;
    }
    if (all) {
        key->grants[RIGHT_PUBLISH].count = 1;
        key->grants[RIGHT_SUBSCRIBE].count = 1;
        check(channel_name_parse_grant(
                  bytes_text("/*"), &key->grants[RIGHT_PUBLISH].patterns[0]) ==
              0);
        key->grants[RIGHT_SUBSCRIBE].patterns[0] =
            key->grants[RIGHT_PUBLISH].patterns[0];
    }
    authority_sign(key, secret, &text);
    sodium_memzero(secret, sizeof(secret));
    buffer_u8(&text, '\n');
    return file_write(path, 0600, buffer_view(&text), why);
}
