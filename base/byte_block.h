/* SPDX-License-Identifier: Apache-2.0 */
/* Sixteen bytes of text, compared at once. The compiler maps the comparisons to
 * SSE2 or NEON, or else to plain words. A comparison yields marks: one bit for
 * each byte, the first byte's lowest. */
#ifndef BASE_BYTE_BLOCK_H
#define BASE_BYTE_BLOCK_H

#include "base/bytes.h"
#include "base/larger.h"

#include <endian.h>

#define BYTE_BLOCK_BYTES 16

/* Signed, so the bytes that are not ASCII are below zero. */
typedef signed char byte_block __attribute__((vector_size(BYTE_BLOCK_BYTES)));

static inline byte_block byte_block_at(const uint8_t *at)
{
    byte_block block;

    memcpy(&block, at, sizeof(block));
    return block;
}

/* The block at `at`, filled up with zeros where the text ends within it. */
static inline byte_block byte_block_from(struct bytes text, size_t at)
{
    byte_block block = {0};

    if (at + BYTE_BLOCK_BYTES <= text.len) {
        return byte_block_at(text.data + at);
    }
    memcpy(&block, text.data + at, text.len - at);
    return block;
}

/* True for the bytes from `low` to `high`. The sum moves that range to the top
 * of the signed values, which saves a comparison. */
static inline byte_block byte_block_within(byte_block b, int low, int high)
{
    typedef uint8_t wrapping __attribute__((vector_size(BYTE_BLOCK_BYTES)));
    byte_block moved = (byte_block)((wrapping)b + (uint8_t)(127 - high));

    return (byte_block)(moved > (signed char)(126 - high + low));
}

/* True for letters, digits, '-' and '_'. */
static inline byte_block byte_block_word(byte_block b)
{
    return byte_block_within(b | 0x20, 'a', 'z') |
           byte_block_within(b, '0', '9') |
           (byte_block)((b == '-') | (b == '_'));
}

/* Marks the bytes whose top bit is set. The multiplication gathers the eight
 * top bits of a word in its highest byte. */
static inline unsigned byte_block_marks_portable(byte_block block)
{
    const uint64_t tops = UINT64_C(0x8080808080808080);
    const uint64_t gather = UINT64_C(0x0002040810204081);
    uint64_t words[2];

    memcpy(words, &block, sizeof(words));
    return (unsigned)((le64toh(words[0]) & tops) * gather >> 56 |
                      (le64toh(words[1]) & tops) * gather >> 56 << 8);
}

static inline unsigned byte_block_marks(byte_block block)
{
#ifdef __SSE2__
    typedef char chars __attribute__((vector_size(BYTE_BLOCK_BYTES)));

    return (unsigned)__builtin_ia32_pmovmskb128((chars)block);
#else
    return byte_block_marks_portable(block);
#endif
}

/* The index of the first marked byte; there must be one. */
static inline size_t byte_block_first(unsigned marks)
{
    return (unsigned)__builtin_ctz(marks);
}

/* The offset of the first byte from `at` on for which `accept` is false, or the
 * length of the text. `accept` must be false for zero. */
static inline __attribute__((always_inline)) size_t byte_block_skip(
    struct bytes text, size_t at, byte_block (*accept)(byte_block))
{
    for (; at + BYTE_BLOCK_BYTES <= text.len; at += BYTE_BLOCK_BYTES) {
        unsigned marks =
            byte_block_marks(accept(byte_block_at(text.data + at)));

        if (marks != 0xffff) {
            return at + byte_block_first(~marks);
        }
    }
    if (at < text.len) { /* the last block overlaps the one before it */
        size_t last = text.len - smaller(text.len, BYTE_BLOCK_BYTES);
        unsigned marks = byte_block_marks(accept(byte_block_from(text, last)));

        at += byte_block_first(~(marks >> (at - last)));
    }
    return at;
}

#endif
