/* SPDX-License-Identifier: Apache-2.0 */
/* Text forms of numbers, bytes and identifiers: print and parse, bounded. What
 * parses takes the whole text: no spaces around it, no sign, nothing behind.
 * False is for everything else, also for numbers that are too large. */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include "base/bytes.h"

/* Digits only; zeros in front are borne. */
bool text_decimal(struct bytes text, uint64_t *ret);

/* 1 to 16 hexadecimal digits of either case, no prefix. */
bool text_hex_u64(struct bytes text, uint64_t *ret);

/* The last `count` hexadecimal digits of `value`, and two digits for each of
 * `bytes`. Both write lower case and no NUL. */
void text_hex_digits(uint64_t value, size_t count, char *out);
void text_hex(struct bytes bytes, char *out);

/* Whether it is not empty, and has only ASCII letters, digits and `others`. */
bool text_is_word(struct bytes text, const char *others);

/* Whether `text` is empty or has only characters of `allowed`. */
bool text_is_made_of(struct bytes text, const char *allowed);

/* Whether `text` starts with `prefix`, with ASCII letters in either case. */
bool text_starts_nocase(struct bytes text, const char *prefix);

/* If `rest` starts with exactly `prefix`, remove that and return true. */
bool text_take_prefix(struct bytes *rest, const char *prefix);

/* Copy `text` to `out` as a C string of at most `size` bytes with its NUL. What
 * does not fit is cut. */
void text_copy(struct bytes text, char *out, size_t size);

/* How many characters of base64url, without padding, so many bytes make. */
size_t text_base64url_len(size_t byte_count);

/* base64url without padding (RFC 4648, 5). Writes text_base64url_len()
 * characters and no NUL. */
void text_base64url_encode(struct bytes bytes, char *out);

/* How many bytes so many characters are at most. */
size_t text_base64url_bytes_max(size_t text_len);

/* Accepts padding and also the plain alphabet's '+' and '/'; rejects other
 * characters and trailing bits that are not 0. `out` has room for
 * text_base64url_bytes_max(); on failure, anything may stand there. */
bool text_base64url_decode(struct bytes text, uint8_t *out, size_t *ret_len);

/* Whether it has none of those three, and so is the one spelling of its bytes.
 */
bool text_base64url_strict(struct bytes text);

/* Well-formed UTF-8 (RFC 3629, 4: no surrogates, no overlong forms). */
bool text_utf8_valid(struct bytes text);

/* The bytes of the well-formed sequence at the front of `text`, which is not
 * empty; 0 when there is none. */
size_t text_utf8_len(struct bytes text);

/* Write a code point as UTF-8, and return the number of bytes. */
size_t text_utf8_encode(uint32_t point, uint8_t out[4]);

#define TEXT_UUID_LEN 36

/* 16 bytes as 8-4-4-4-12 lower-case hex; writes TEXT_UUID_LEN, no NUL. */
void text_uuid(const uint8_t id[16], char out[TEXT_UUID_LEN]);

/* Whether `text` is 8-4-4-4-12 hex digits, in either case. */
bool text_is_uuid(struct bytes text);
bool text_uuid_parse(struct bytes text,
                     uint8_t ret[16]); /* false: it is none */

#define TEXT_TIME_LEN 24

/* Unix milliseconds in UTC (RFC 3339): 2026-01-31T12:00:00.000Z, without a NUL;
 * past 9999, its last second. */
void text_time(uint64_t ms, char out[TEXT_TIME_LEN]);

/* Any RFC 3339 time; one before 1970 gives 0. A space may replace the T or the
 * offset's plus sign, and the offset may omit its colon. */
bool text_time_parse(struct bytes text, uint64_t *ret_ms);

/* Bytes, from "512", "64K", "1.5Mi", "2GB" or "1 TiB": always powers of 1024,
 * in either case, with up to three decimals, and rounded down. */
bool text_size(struct bytes text, uint64_t *ret);

#endif
