/* SPDX-License-Identifier: Apache-2.0 */
/* Checked by an authority that believes whomever the key names. */
#include "src/cli/key/key_text.h"

#include "base/check.h"
#include "base/input/plain_text.h"
#include "base/rc.h"
#include "proto/auth/jwt.h"
#include "src/cli/args/say.h"
#include "src/io/os/file.h"
#include "src/node/auth/authority.h"

#include <string.h>
#include <unistd.h>

#define BLANK_BYTES_MAX 64 /* around the longest credential */

struct bytes key_text_read(const char *word, struct buffer *ret)
{
    struct why why;

    buffer_init(ret, JWT_BYTES_MAX + BLANK_BYTES_MAX);
    if (strcmp(word, "-") != 0) {
        buffer_text(ret, word);
    } else if (file_read_text_fd(STDIN_FILENO, "standard input", ret, &why) !=
               0) {
        say_line("weir key", "%s", why.text);
        return bytes_of(NULL, 0);
    }
    return plain_text_trim(buffer_view(ret));
}

int key_text_check(struct bytes text,
                   struct api_key *ret,
                   struct api_key *ret_warrant)
{
    struct authority *authority;
    struct authority_key found;
    int rc;

    if (api_key_read(text, ret) != 0 ||
        (ret->warrant[0] != '\0' &&
         api_key_read(bytes_text(ret->warrant), ret_warrant) != 0)) {
        return RC_MALFORMED;
    }
    authority = authority_new(0);
    check(authority_trust(
              authority,
              (ret->warrant[0] != '\0' ? ret_warrant : ret)->issuer) == 0);
    rc = authority_check(authority, text, &(struct authority_cost){0}, &found);
    authority_free(authority);
    return rc;
}
