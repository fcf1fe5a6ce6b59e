/* SPDX-License-Identifier: Apache-2.0 */
/* Keys as text, and files that hold one each: a line that begins with what it
 * is, "weirtoken1_", and goes on in base64url. Memory that such a text went
 * through is wiped. */
#ifndef IO_OS_SECRET_FILE_H
#define IO_OS_SECRET_FILE_H

#include "base/buffer.h"
#include "base/why.h"

#define SECRET_FILE_BYTES_MAX 1024
#define SECRET_FILE_HASH_BYTES 32

/* Append a key as text, without an end of line. `out` must have room. */
void secret_file_print(const char *prefix,
                       struct bytes key,
                       struct buffer *out);

/* Read a key of exactly `len` bytes, which the caller wipes after use; the end
 * of its line, and spaces around it, may be there. RC_MALFORMED: it begins with
 * another prefix, or is no key of that length. */
int secret_file_parse(struct bytes text,
                      const char *prefix,
                      uint8_t *ret,
                      size_t len);

/* A new file of one key, of permissions `mode`; fails as file_create(). */
int secret_file_create(const char *path,
                       unsigned mode,
                       const char *prefix,
                       struct bytes key,
                       struct why *why);

/* Have `parse` read a file's trimmed text into `ret`; the text is wiped when it
 * returns. RC_MALFORMED, without a sentence: it says so, or the file is too
 * long for a key; else as file_read_text(). */
int secret_file_read(const char *path,
                     int (*parse)(struct bytes text, uint8_t *ret),
                     uint8_t *ret,
                     struct why *why);

/* The BLAKE2b-256 of a random string that a user has chosen, such as the output
 * of `openssl rand -hex 32`. If `parse` is not NULL and accepts the text, its
 * result is taken instead. The hash must never change, or nodes with such a
 * cluster secret could not be upgraded one by one.
 *
 * RC_MALFORMED: the string is too weak, cannot be sent in an HTTP header, or
 * begins like a key that weir has written. The last is a damaged key or the
 * wrong file, which may even be public. Otherwise as file_read_text(). */
int secret_file_hash(const char *path,
                     int (*parse)(struct bytes text, uint8_t *ret),
                     uint8_t ret[SECRET_FILE_HASH_BYTES],
                     struct why *why);

#endif
