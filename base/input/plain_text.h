/* SPDX-License-Identifier: Apache-2.0 */
/* Text as editors and shells save it, reduced to the one form that the parsers
 * read: UTF-8 with LF line ends and no byte order marks. Files go through
 * plain_text_decode(), by way of file_read_text(). Input that arrives line by
 * line goes through plain_text_has_nul() and plain_text_trim(). */
#ifndef BASE_INPUT_PLAIN_TEXT_H
#define BASE_INPUT_PLAIN_TEXT_H

#include "base/buffer.h"
#include "base/why.h"

/* The most bytes that `n` bytes of decoded text ordinarily take when saved:
 * with CRLF and a byte order mark. */
#define PLAIN_TEXT_SAVED_BYTES_MAX(n) (2 * (n) + 3)

/* Whether `text` has a NUL byte, as UTF-16, UTF-32 and binary data do. */
bool plain_text_has_nul(struct bytes text);

/* Append `text` to `out`. A byte order mark is dropped at the start of any
 * line, because concatenating files leaves one there. Line numbers do not
 * change. Bytes that are not valid UTF-8 are passed on: in a comment they are
 * harmless, and only the parser can tell.
 *
 * RC_UNSUPPORTED: a NUL byte; the message names the encodings that have one,
 * and quotes nothing. RC_TOO_LARGE, without a message: `out` is full.
 * No copy of the text is left in freed memory if `out` starts empty. */
int plain_text_decode(struct bytes text, struct buffer *out, struct why *why);

/* A key, a secret or a line without the invisible characters around it: white
 * space, byte order marks, no-break spaces and zero-width spaces. */
struct bytes plain_text_trim(struct bytes text);

/* true, yes or on, and false, no or off, in any letter case. */
bool plain_text_boolean(struct bytes word, bool *ret);

#endif
