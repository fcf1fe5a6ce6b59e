/* SPDX-License-Identifier: Apache-2.0 */
/* A sorted array of bitmap words. Most additions go to its end. */
#include "storage/index/block_set.h"

#include "base/alloc.h"
#include "base/container/array.h"
#include "base/event/rank.h"

#include <stdlib.h>

#define WORD_BLOCKS 64

void block_set_done(struct block_set *s)
{
    free(s->words);
    *s = (struct block_set){0};
}

static size_t rank_of(const struct block_set *s, uint64_t number)
{
    return s->count > 0 && s->words[s->count - 1].number == number
               ? s->count - 1
               : RANK_OF(s->words, s->count, number, number);
}

/* The word's bits for `block` and all later blocks. */
static uint64_t bits_from(const struct block_set_word *w, uint64_t block)
{
    if (w->number != block / WORD_BLOCKS) {
        return w->number > block / WORD_BLOCKS ? UINT64_MAX : 0;
    }
    return UINT64_MAX << block % WORD_BLOCKS;
}

void block_set_add(struct block_set *s, uint64_t place)
{
    uint64_t block = place / BLOCK_SET_PLACES;
    uint64_t number = block / WORD_BLOCKS;
    size_t at = rank_of(s, number);

    if (at == s->count || s->words[at].number != number) {
        s->words = ARRAY_GROW(s->words, s->count, &s->capacity);
        ARRAY_OPEN(s->words, s->count++, at);
        s->words[at] = (struct block_set_word){.number = number};
    }
    s->words[at].bits |= UINT64_C(1) << block % WORD_BLOCKS;
}

uint64_t block_set_next(const struct block_set *s, uint64_t from)
{
    uint64_t block = from / BLOCK_SET_PLACES;

    for (size_t at = rank_of(s, block / WORD_BLOCKS); at < s->count; at++) {
        const struct block_set_word *w = &s->words[at];
        uint64_t bits = w->bits & bits_from(w, block);

        if (bits != 0) {
            return (w->number * WORD_BLOCKS + (uint64_t)__builtin_ctzll(bits)) *
                   BLOCK_SET_PLACES;
        }
    }
    return UINT64_MAX;
}

void block_set_remove(struct block_set *s, uint64_t from, uint64_t until)
{
    uint64_t first = from / BLOCK_SET_PLACES;
    uint64_t end = until / BLOCK_SET_PLACES;
    size_t kept = rank_of(s, first / WORD_BLOCKS);
    size_t at = kept;

    for (; at < s->count && s->words[at].number <= end / WORD_BLOCKS; at++) {
        struct block_set_word w = s->words[at];

        w.bits &= ~bits_from(&w, first) | bits_from(&w, end);
        if (w.bits != 0) {
            s->words[kept++] = w;
        }
    }
    if (kept < at) {
        memmove(s->words + kept,
                s->words + at,
                (s->count - at) * sizeof(*s->words));
        s->count -= at - kept;
    }
}
