/* SPDX-License-Identifier: Apache-2.0 */
/* A set of page numbers, with one bit for each page of a file. */
#ifndef STORAGE_INDEX_PAGE_SET_H
#define STORAGE_INDEX_PAGE_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A zeroed set is empty. */
struct page_set {
    uint64_t *words;
    size_t word_count;
    uint64_t count; /* of members */
};

void page_set_done(struct page_set *s); /* it is empty afterwards */

static inline bool page_set_has(const struct page_set *s, uint64_t page)
{
    return page / 64 < s->word_count &&
           (s->words[page / 64] >> page % 64 & 1) != 0;
}

/* Add or remove the pages in [from, until). */
void page_set_add(struct page_set *s, uint64_t from, uint64_t until);
void page_set_remove(struct page_set *s, uint64_t from, uint64_t until);

/* The first member from `from` on; UINT64_MAX: there is none. */
uint64_t page_set_next(const struct page_set *s, uint64_t from);

/* Add the members of `more`, and then remove those of `except`. */
void page_set_merge(struct page_set *s,
                    const struct page_set *more,
                    const struct page_set *except);

#endif
