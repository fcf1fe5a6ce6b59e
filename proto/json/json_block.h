/* SPDX-License-Identifier: Apache-2.0 */
/* Sixteen bytes of text, compared at once. The compiler maps the comparisons to
 * SSE2 or NEON, or else to plain words. A comparison yields marks: one bit for
 * each byte, the first byte's lowest. */
#ifndef PROTO_JSON_JSON_BLOCK_H
#define PROTO_JSON_JSON_BLOCK_H

#include "base/bytes.h"

#include <endian.h>

#define JSON_BLOCK_BYTES 16

/* Signed, so the bytes that are not ASCII are below zero. */
typedef signed char json_block __attribute__((vector_size(JSON_BLOCK_BYTES)));

static inline json_block json_block_at(const uint8_t *at)
{
    json_block block;

    memcpy(&block, at, sizeof(block));
    return block;
}

/* Marks the bytes whose top bit is set. The multiplication gathers the eight
 * top bits of a word in its highest byte. */
static inline unsigned json_block_marks_portable(json_block block)
{
    const uint64_t tops = UINT64_C(0x8080808080808080);
    const uint64_t gather = UINT64_C(0x0002040810204081);
    uint64_t words[2];

    memcpy(words, &block, sizeof(words));
    return (unsigned)((le64toh(words[0]) & tops) * gather >> 56 |
                      (le64toh(words[1]) & tops) * gather >> 56 << 8);
}

static inline unsigned json_block_marks(json_block block)
{
#ifdef __SSE2__
    typedef char chars __attribute__((vector_size(JSON_BLOCK_BYTES)));

    return (unsigned)__builtin_ia32_pmovmskb128((chars)block);
#else
    return json_block_marks_portable(block);
#endif
}

/* Marks quotes, backslashes, control characters and all that is not ASCII.
 * Flipping one bit puts the quote next to the control characters, which saves a
 * comparison. */
static inline unsigned json_block_special(json_block block)
{
    json_block plain = (json_block)((block ^ 2) > ('"' ^ 2));

    return json_block_marks(plain ^ (json_block)(block == '\\')) ^ 0xffff;
}

/* The index of the first marked byte; there must be one. */
static inline size_t json_block_first(unsigned marks)
{
    return (unsigned)__builtin_ctz(marks);
}

#endif
