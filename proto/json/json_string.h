/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of JSON strings: where one ends, what its escapes stand for, and
 * how text becomes one. json.h is the way in for everybody else. */
#ifndef PROTO_JSON_JSON_STRING_H
#define PROTO_JSON_JSON_STRING_H

#include "base/buffer.h"
#include "base/byte_block.h"
#include "base/bytes.h"

/* Marks quotes, backslashes, control characters and all that is not ASCII.
 * Flipping one bit puts the quote next to the control characters, which saves a
 * comparison. */
static inline unsigned json_string_special(byte_block block)
{
    byte_block plain = (byte_block)((block ^ 2) > ('"' ^ 2));

    return byte_block_marks(plain ^ (byte_block)(block == '\\')) ^ 0xffff;
}

/* Skip ASCII characters that need no escape. The result is the offset of some
 * other byte, or lies in the text's last block. Most strings end there. */
static inline size_t json_string_plain_end(struct bytes text, size_t at)
{
    for (; at + BYTE_BLOCK_BYTES <= text.len; at += BYTE_BLOCK_BYTES) {
        unsigned marks = json_string_special(byte_block_at(text.data + at));

        if (marks != 0) {
            return at + byte_block_first(marks);
        }
    }
    return at;
}

struct json_string_found {
    size_t quote; /* its offset; 0: the string is malformed */
    bool escaped; /* an escape stands before it */
};

/* The end of the string that has a character at `at`. A string is malformed
 * without a closing quote, or with a control character, a broken escape or
 * bytes that are not UTF-8. With `utf8` the caller has ruled out the last. */
struct json_string_found json_string_scan(struct bytes text,
                                          size_t at,
                                          bool utf8);

/* The same as an offset. Sets `ret_escaped` when the string has an escape, and
 * else leaves it. */
size_t json_string_end(struct bytes text, size_t at, bool *ret_escaped);

/* The functions below take the inside of a string that json_string_end() has
 * found to be whole. */

/* Append the characters that it stands for: never more bytes than it has. The
 * escape of half a surrogate pair stands for none; it becomes the three bytes
 * that UTF-8 forbids for it, so that nothing that checks its text takes it.
 * The result is false if that happened. */
bool json_string_unescape(struct bytes inside, struct buffer *out);

/* Whether it stands for exactly `text`. */
bool json_string_equal(struct bytes inside, struct bytes text);

/* Append any text as the inside of a string: the way back. */
void json_string_escape(struct bytes text, struct buffer *out);

#endif
