/* SPDX-License-Identifier: Apache-2.0 */
/* A key, as an operand or in a file. */
#ifndef CLI_KEY_KEY_TEXT_H
#define CLI_KEY_KEY_TEXT_H

#include "base/buffer.h"
#include "proto/key/api_key.h"

/* `word` itself, or with "-" standard input; without the ends of lines. `ret`
 * is a new buffer, for buffer_wipe(). Of too long a text, nothing is returned.
 */
struct bytes key_text_read(const char *word, struct buffer *ret);

/* What it says, and its warrant where it has one. RC_MALFORMED: it is no key.
 * RC_DENIED: they are read, but not signed by whom they name. */
int key_text_check(struct bytes text,
                   struct api_key *ret,
                   struct api_key *ret_warrant);

#endif
