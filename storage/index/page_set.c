/* SPDX-License-Identifier: Apache-2.0 */
/* The bitmap grows to its highest member. */
#include "storage/index/page_set.h"

#include "base/alloc.h"

#include <stdlib.h>
#include <string.h>

#define GROW_WORDS 512

void page_set_done(struct page_set *s)
{
    free(s->words);
    *s = (struct page_set){0};
}

static void grow(struct page_set *s, size_t word_count)
{
    if (word_count > s->word_count) {
        word_count = (word_count + GROW_WORDS - 1) / GROW_WORDS * GROW_WORDS;
        s->words = alloc_array_resize(s->words, word_count, sizeof(*s->words));
        memset(s->words + s->word_count,
               0,
               (word_count - s->word_count) * sizeof(*s->words));
        s->word_count = word_count;
    }
}

void page_set_add(struct page_set *s, uint64_t from, uint64_t until)
{
    grow(s, until / 64 + 1);
    for (; from < until; from++) {
        s->count += !page_set_has(s, from);
        s->words[from / 64] |= UINT64_C(1) << from % 64;
    }
}

void page_set_remove(struct page_set *s, uint64_t from, uint64_t until)
{
    for (; from < until && from / 64 < s->word_count; from++) {
        s->count -= page_set_has(s, from);
        s->words[from / 64] &= ~(UINT64_C(1) << from % 64);
    }
}

uint64_t page_set_next(const struct page_set *s, uint64_t from)
{
    for (; from / 64 < s->word_count; from += 64 - from % 64) {
        uint64_t bits = s->words[from / 64] >> from % 64;

        if (bits != 0) {
            return from + (uint64_t)__builtin_ctzll(bits);
        }
    }
    return UINT64_MAX;
}

void page_set_merge(struct page_set *s,
                    const struct page_set *more,
                    const struct page_set *except)
{
    grow(s, more->word_count);
    s->count = 0;
    for (size_t n = 0; n < s->word_count; n++) {
        s->words[n] |= n < more->word_count ? more->words[n] : 0;
        if (s->words[n] != 0) {
            s->words[n] &= ~(n < except->word_count ? except->words[n] : 0);
            s->count += (uint64_t)__builtin_popcountll(s->words[n]);
        }
    }
}
