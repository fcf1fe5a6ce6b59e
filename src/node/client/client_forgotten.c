/* SPDX-License-Identifier: Apache-2.0 */
/* A set-associative table. A full set evicts its oldest user, whose time then
 * counts for every user of that set. Times are seconds, rounded up. */
#include "src/node/client/client_forgotten.h"

#include "base/alloc.h"
#include "base/larger.h"

#include <stdlib.h>

#define SET_COUNT 4096
#define WAYS 15

struct client_forgotten_set {
    uint64_t evicted_s;
    struct {
        uint32_t tag;
        uint32_t seconds; /* 0: unused */
    } ways[WAYS];
};

void client_forgotten_note(struct client_forgotten *f,
                           uint64_t user,
                           uint64_t ms)
{
    uint32_t seconds = (uint32_t)smaller(ms / 1000 + 1, UINT32_MAX);
    uint32_t tag = (uint32_t)(user >> 32);
    struct client_forgotten_set *set;
    size_t oldest = 0;

    if (f->sets == NULL) {
        f->sets = alloc_array_zero(SET_COUNT, sizeof(*f->sets));
    }
    set = &f->sets[user % SET_COUNT];
    for (size_t i = 0; i < WAYS; i++) {
        if (set->ways[i].tag == tag) {
            set->ways[i].seconds =
                (uint32_t)larger(set->ways[i].seconds, seconds);
            return;
        }
        if (set->ways[i].seconds < set->ways[oldest].seconds) {
            oldest = i;
        }
    }
    set->evicted_s = larger(set->evicted_s, set->ways[oldest].seconds);
    set->ways[oldest].tag = tag;
    set->ways[oldest].seconds = seconds;
}

uint64_t client_forgotten_ms(const struct client_forgotten *f, uint64_t user)
{
    const struct client_forgotten_set *set;
    uint64_t seconds;

    if (f->sets == NULL) {
        return 0;
    }
    set = &f->sets[user % SET_COUNT];
    seconds = set->evicted_s;
    for (size_t i = 0; i < WAYS; i++) {
        if (set->ways[i].tag == (uint32_t)(user >> 32)) {
            seconds = larger(seconds, set->ways[i].seconds);
        }
    }
    return seconds * 1000;
}

void client_forgotten_done(struct client_forgotten *f)
{
    free(f->sets);
    f->sets = NULL;
}
