/* SPDX-License-Identifier: Apache-2.0 */
/* Text as editors and shells save it, reduced to the one form that the parsers
 * read: UTF-8 with LF line ends and no byte order marks. Files go through
 * plain_text_decode(), by way of file_read_text(). Input that arrives line by
 * line goes through plain_text_encoding() and plain_text_trim(). */
#ifndef BASE_INPUT_PLAIN_TEXT_H
#define BASE_INPUT_PLAIN_TEXT_H

#include "base/buffer.h"
#include "base/why.h"

/* The most bytes that `n` bytes of decoded text ordinarily take when saved: in
 * UTF-16, with CRLF and a byte order mark. */
#define PLAIN_TEXT_SAVED_BYTES_MAX(n) (4 * (n) + 4)

/* "UTF-16" or "UTF-32" if `text` starts like that encoding, with or without a
 * byte order mark. Otherwise NULL. */
const char *plain_text_encoding(struct bytes text);

/* Append `saved` to `out`, converted from UTF-16 if necessary. A byte order
 * mark is dropped at the start of any line, because concatenating files leaves
 * one there. Line numbers do not change. Bytes that are not valid UTF-8 are
 * passed on: in a comment they are harmless, and only the parser can tell.
 *
 * RC_UNSUPPORTED: UTF-32, broken UTF-16 or a NUL byte; the message names the
 * encoding and quotes nothing. RC_TOO_LARGE, without a message: `out` is full.
 * No copy of the text is left in freed memory if `out` starts empty. */
int plain_text_decode(struct bytes saved, struct buffer *out, struct why *why);

/* A key, a secret or a line without the invisible characters around it: white
 * space, byte order marks, no-break spaces and zero-width spaces. */
struct bytes plain_text_trim(struct bytes text);

/* true, yes or on, and false, no or off, in any letter case. */
bool plain_text_boolean(struct bytes word, bool *ret);

#endif
