/* SPDX-License-Identifier: Apache-2.0 */
/* Growth doubles the memory up to the cap. One byte more than `capacity` is
 * held for the NUL that vsnprintf() writes behind its text. */
#include "base/buffer.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/text.h"

#include <endian.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BUFFER_CAPACITY_MIN 64

void buffer_init(struct buffer *b, size_t cap)
{
    check(cap < SIZE_MAX / 2);
    *b = (struct buffer){.cap = cap};
}

void buffer_done(struct buffer *b)
{
    if (b != NULL) {
        free(b->data);
        *b = (struct buffer){.cap = b->cap};
    }
}

void buffer_wipe(struct buffer *b)
{
    if (b->data != NULL) {
        sodium_memzero(b->data, b->capacity);
    }
    buffer_done(b);
}

static void grow(struct buffer *b, size_t needed)
{
    size_t capacity = b->capacity * 2;

    if (capacity < BUFFER_CAPACITY_MIN) {
        capacity = BUFFER_CAPACITY_MIN;
    }
    if (capacity < needed) {
        capacity = needed;
    }
    if (capacity > b->cap) {
        capacity = b->cap;
    }
    b->data = b->data == NULL ? alloc_raw(capacity + 1)
                              : alloc_resize(b->data, capacity + 1);
    b->capacity = capacity;
}

uint8_t *buffer_grow(struct buffer *b, size_t n)
{
    check(b->len <= b->cap);
    if (b->overflowed || n > b->cap - b->len) {
        b->overflowed = true;
        return NULL;
    }
    if (b->data == NULL || n > b->capacity - b->len) {
        grow(b, b->len + n);
    }
    return b->data + b->len;
}

void buffer_append_growing(struct buffer *b, struct bytes bytes)
{
    uint8_t *room;

    if (bytes.len == 0) {
        return;
    }
    room = buffer_grow(b, bytes.len);
    if (room != NULL) {
        memcpy(room, bytes.data, bytes.len);
        b->len += bytes.len;
    }
}

static inline void append_number(struct buffer *b, uint64_t value, size_t size)
{
    uint8_t *room = buffer_reserve(b, size);

    if (room != NULL) {
        value = htole64(value);
        memcpy(room, &value, size);
        b->len += size;
    }
}

void buffer_u8(struct buffer *b, uint8_t value)
{
    append_number(b, value, sizeof(value));
}

void buffer_u16(struct buffer *b, uint16_t value)
{
    append_number(b, value, sizeof(value));
}

void buffer_u32(struct buffer *b, uint32_t value)
{
    append_number(b, value, sizeof(value));
}

void buffer_u64(struct buffer *b, uint64_t value)
{
    append_number(b, value, sizeof(value));
}

void buffer_decimal(struct buffer *b, uint64_t value)
{
    size_t len = 1;
    uint8_t *room;

    for (uint64_t tenth = value / 10, power = 1; power <= tenth; power *= 10) {
        len++;
    }
    room = buffer_reserve(b, len);
    if (room == NULL) {
        return;
    }
    b->len += len;
    do {
        room[--len] = (uint8_t)('0' + value % 10);
        value /= 10;
    } while (len > 0);
}

void buffer_printf(struct buffer *b, const char *format, ...)
{
    va_list arguments;
    uint8_t *room;
    int len;

    va_start(arguments, format);
    len = vsnprintf(NULL, 0, format, arguments);
    va_end(arguments);
    check(len >= 0);

    room = buffer_reserve(b, (size_t)len);
    if (room != NULL) {
        va_start(arguments, format);
        vsnprintf((char *)room, (size_t)len + 1, format, arguments);
        va_end(arguments);
        b->len += (size_t)len;
    }
}

void buffer_consume(struct buffer *b, size_t n)
{
    check(n <= b->len);
    if (n > 0) {
        b->len -= n;
        memmove(b->data, b->data + n, b->len);
    }
}

void buffer_blob(struct buffer *b, struct bytes bytes)
{
    check(bytes.len <= UINT32_MAX);
    buffer_u32(b, (uint32_t)bytes.len);
    buffer_append(b, bytes);
}

void buffer_uuid(struct buffer *b, const uint8_t id[16])
{
    char *room = (char *)buffer_reserve(b, TEXT_UUID_LEN);

    if (room != NULL) {
        text_uuid(id, room);
        b->len += TEXT_UUID_LEN;
    }
}

void buffer_base64(struct buffer *b, struct bytes bytes)
{
    size_t len = (bytes.len + 2) / 3 * 4;
    char *at = (char *)buffer_reserve(b, len);

    if (at == NULL) {
        return;
    }
    memset(at, '=', len);
    text_base64url_encode(bytes, at);
    for (size_t i = 0; i < len; i++) {
        at[i] = at[i] == '-' ? '+' : at[i] == '_' ? '/' : at[i];
    }
    buffer_advance(b, len);
}

void buffer_base64url(struct buffer *b, struct bytes bytes)
{
    size_t len = text_base64url_len(bytes.len);
    char *at = (char *)buffer_reserve(b, len);

    if (at != NULL) {
        text_base64url_encode(bytes, at);
        buffer_advance(b, len);
    }
}

void buffer_lower(struct buffer *b, struct bytes text)
{
    size_t from = b->len;

    buffer_append(b, text);
    for (size_t i = from; i < b->len; i++) {
        if (b->data[i] >= 'A' && b->data[i] <= 'Z') {
            b->data[i] += 'a' - 'A';
        }
    }
}
