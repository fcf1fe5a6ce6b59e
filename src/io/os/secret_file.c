/* SPDX-License-Identifier: Apache-2.0 */
/* sodium_memzero() is not optimized away, as memset() before free() is. */
#include "src/io/os/secret_file.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/text.h"
#include "src/io/os/file.h"

#include <sodium.h>

void secret_file_print(const char *prefix, struct bytes key, struct buffer *out)
{
    buffer_text(out, prefix);
    buffer_base64url(out, key);
    check(!out->overflowed);
}

int secret_file_parse(struct bytes text,
                      const char *prefix,
                      uint8_t *ret,
                      size_t len)
{
    uint8_t key[SECRET_FILE_BYTES_MAX];
    size_t found = 0;
    bool good;

    text = plain_text_trim(text);
    if (!text_take_prefix(&text, prefix)) {
        return RC_MALFORMED;
    }
    good = text.len == text_base64url_len(len) &&
           text_base64url_decode(text, key, &found) && found == len;
    if (good) {
        memcpy(ret, key, len);
    }
    sodium_memzero(key, sizeof(key));
    return good ? 0 : RC_MALFORMED;
}

int secret_file_create(const char *path,
                       unsigned mode,
                       const char *prefix,
                       struct bytes key,
                       struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = SECRET_FILE_BYTES_MAX};

    secret_file_print(prefix, key, &text);
    buffer_u8(&text, '\n');
    return file_create(path, mode, buffer_view(&text), why);
}

int secret_file_read(const char *path,
                     int (*parse)(struct bytes text, uint8_t *ret),
                     uint8_t *ret,
                     struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = SECRET_FILE_BYTES_MAX};
    int rc = file_read_text(path, &text, why);

    if (rc == RC_TOO_LARGE) {
        rc = RC_MALFORMED;
    } else if (rc == 0) {
        rc = parse(plain_text_trim(buffer_view(&text)), ret);
    }
    return rc;
}

int secret_file_hash(const char *path,
                     int (*parse)(struct bytes text, uint8_t *ret),
                     uint8_t ret[SECRET_FILE_HASH_BYTES],
                     struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer saved = {.cap = SECRET_FILE_BYTES_MAX};
    int rc = file_read_text(path, &saved, why);
    struct bytes text = plain_text_trim(buffer_view(&saved));
    /* weircluster1_ is the longest prefix. */
    bool good =
        text.len >= 32 && !(bytes_starts_with(text, bytes_text("weir")) &&
                            bytes_contain_text(bytes_of(text.data, 13), "1_"));

    if (rc != 0 || (parse != NULL && parse(text, ret) == 0)) {
        return rc == RC_TOO_LARGE ? RC_MALFORMED : rc;
    }
    for (size_t i = 0; i < text.len; i++) {
        good &= text.data[i] > ' ' && text.data[i] <= '~';
    }
    crypto_generichash(
        ret, SECRET_FILE_HASH_BYTES, text.data, text.len, NULL, 0);
    return good ? 0
                : why_set(why,
                          RC_MALFORMED,
                          "'%s' must have at least 32 random ASCII characters "
                          "without spaces, which do not begin like a key that "
                          "weir has made",
                          path);
}
