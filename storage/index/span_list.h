/* SPDX-License-Identifier: Apache-2.0 */
/* Places in ascending order, each with an *end*: the later place at which its
 * event was superseded. A search finds the next place that had not ended at a
 * given place, and passes any number of others in logarithmic time. A place
 * takes 17 to 26 bytes. The caller provides the lock. */
#ifndef STORAGE_INDEX_SPAN_LIST_H
#define STORAGE_INDEX_SPAN_LIST_H

#include <stddef.h>
#include <stdint.h>

#define SPAN_OPEN UINT64_MAX /* the end of a place that is not superseded */
#define SPAN_LEVELS_MAX 9

/* A zeroed list is empty. */
struct span_list {
    uint64_t *places;

    /* Level 0 has each place's end, or 0 if it was removed. An entry of a
     * higher level is the maximum of 16 below it. */
    uint64_t *ends[SPAN_LEVELS_MAX];
    size_t level_count;
    size_t count; /* with those that were removed */
    size_t removed;
    size_t last_removed; /* its index */
    size_t capacity;
};

void span_list_done(struct span_list *l);

/* About how many bytes it has allocated. */
static inline uint64_t span_list_memory(const struct span_list *l)
{
    return l->capacity * (2 * sizeof(uint64_t) + 1);
}

/* Add an open place. Any but the highest costs a pass over the list. */
void span_list_add(struct span_list *l, uint64_t place);

/* The end of `place`; 0: it is not listed. */
uint64_t span_list_end(const struct span_list *l, uint64_t place);

/* Give `place` an end, or remove it with 0. Returns its previous end; 0: it is
 * not listed, and nothing has changed. `hint` saves a search if it is still the
 * place's index, which was `count` - 1 after it was added. */
uint64_t span_list_close(struct span_list *l,
                         uint64_t place,
                         uint64_t end,
                         size_t hint);

/* Begin to load what span_list_close() needs for that hint. GCC drops a call of
 * a function that does nothing else, unless it is inlined first. */
static inline __attribute__((always_inline)) void span_list_prefetch(
    const struct span_list *l, size_t hint)
{
    if (hint < l->count) {
        __builtin_prefetch(&l->places[hint]);
        __builtin_prefetch(&l->ends[l->level_count > 1][hint / 16]);
        __builtin_prefetch(&l->ends[0][hint & ~(size_t)15]);
        __builtin_prefetch(&l->ends[0][(hint & ~(size_t)15) + 8]);
        __builtin_prefetch(&l->ends[0][hint | 15]);
    }
}

/* The index in `places` of the first place that is at least `from`. */
size_t span_list_rank(const struct span_list *l, uint64_t from);

/* The first index from `at` on whose end is above `horizon`; or `count`. */
size_t span_list_next(const struct span_list *l, size_t at, uint64_t horizon);

#endif
