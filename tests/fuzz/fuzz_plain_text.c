/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes are either refused with advice or decoded to text without a NUL,
 * CRLF or a leading byte order mark. */
#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 2 * size};
    struct bytes saved = bytes_of(data, size);
    struct bytes text = plain_text_trim(saved);
    struct why why = {""};
    int rc = plain_text_decode(saved, &out, &why);

    check(bytes_equal(plain_text_trim(text), text));
    if (rc != 0) {
        check(rc == RC_UNSUPPORTED && strstr(why.text, "UTF-8") != NULL);
        return 0;
    }
    text = buffer_view(&out);
    check(text.len == 0 || memchr(text.data, '\0', text.len) == NULL);
    check(!bytes_contain_text(text, "\r\n"));
    check(!bytes_starts_with(text, bytes_text("\xef\xbb\xbf")));
    return 0;
}
