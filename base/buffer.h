/* SPDX-License-Identifier: Apache-2.0 */
/* Owned bytes that grow up to a cap given at the start.
 *
 * Appending past the cap appends nothing and marks the buffer `overflowed`;
 * nor does any append after that, until buffer_clear(). So a writer checks once
 * at its end instead of at every step.
 *
 * `data` moves when the buffer grows: views into it hold until it is next
 * changed, and what is appended must not be a view into the same buffer. */
#ifndef BASE_BUFFER_H
#define BASE_BUFFER_H

#include "base/bytes.h"

struct buffer {
    uint8_t *data; /* NULL: no memory yet */
    size_t len;
    size_t capacity; /* that is allocated */
    size_t cap;      /* len never exceeds it */
    bool overflowed;
};

void buffer_init(struct buffer *b, size_t cap); /* allocates nothing yet */

/* Give the memory back. The buffer is empty then, of the same cap, and may be
 * used on. */
void buffer_done(struct buffer *b);

/* The same of one that has held a secret. */
void buffer_wipe(struct buffer *b);

/* Empty, not `overflowed`, and the memory kept for what comes next. */
static inline void buffer_clear(struct buffer *b)
{
    b->len = 0;
    b->overflowed = false;
}

/* As buffer_clear(), but memory of more than `kept_max` bytes is given back:
 * one large message does not cost its size for ever. */
static inline void buffer_trim(struct buffer *b, size_t kept_max)
{
    buffer_clear(b);
    if (b->capacity > kept_max) {
        buffer_done(b);
    }
}

/* What is in it, until it is changed. */
static inline struct bytes buffer_view(const struct buffer *b)
{
    return bytes_of(b->data, b->len);
}

/* The slow paths of buffer_reserve() and buffer_append(), for those alone. */
uint8_t *buffer_grow(struct buffer *b, size_t n);
void buffer_append_growing(struct buffer *b, struct bytes bytes);

/* Whether `n` is not 0, and that many bytes fit without an allocation. */
static inline bool buffer_has_room(const struct buffer *b, size_t n)
{
    return n > 0 && n <= b->capacity - b->len && n <= b->cap - b->len &&
           !b->overflowed;
}

/* Room for `n` bytes at the end, which are not counted yet, for somebody else's
 * function to write to. NULL, and `overflowed`: past the cap. Valid until the
 * next call. */
static inline uint8_t *buffer_reserve(struct buffer *b, size_t n)
{
    return buffer_has_room(b, n) ? b->data + b->len : buffer_grow(b, n);
}

/* Count `n` of the bytes that were reserved: as many as were written. */
static inline void buffer_advance(struct buffer *b, size_t n)
{
    if (n > b->capacity - b->len) {
        bytes_overrun();
    }
    b->len += n;
}

/* Inline, so that appending a literal compiles to a few stores. */
static inline void buffer_append(struct buffer *b, struct bytes bytes)
{
    if (buffer_has_room(b, bytes.len)) {
        uint8_t *end = b->data + b->len;

        b->len += bytes.len;
        memcpy(end, bytes.data, bytes.len);
    } else {
        buffer_append_growing(b, bytes);
    }
}

/* Without its NUL. */
static inline void buffer_text(struct buffer *b, const char *text)
{
    buffer_append(b, bytes_text(text));
}

/* Little-endian, as bytes_take_u16() and the others read them. */
void buffer_u8(struct buffer *b, uint8_t value);
void buffer_u16(struct buffer *b, uint16_t value);
void buffer_u32(struct buffer *b, uint32_t value);
void buffer_u64(struct buffer *b, uint64_t value);
void buffer_blob(struct buffer *b, struct bytes bytes); /* u32 length first */

void buffer_decimal(struct buffer *b, uint64_t value);       /* as text */
void buffer_uuid(struct buffer *b, const uint8_t id[16]);    /* text_uuid() */
void buffer_base64(struct buffer *b, struct bytes bytes);    /* RFC 4648, 4 */
void buffer_base64url(struct buffer *b, struct bytes bytes); /* unpadded */
void buffer_lower(struct buffer *b, struct bytes text); /* A to Z as a to z */

/* All of the text or nothing, as with every append; no NUL is counted. */
void buffer_printf(struct buffer *b, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Drop `n` bytes at the front. The rest is moved there, which takes as long as
 * it is: who reads in small pieces drops them together. */
void buffer_consume(struct buffer *b, size_t n);

#endif
