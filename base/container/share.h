/* SPDX-License-Identifier: Apache-2.0 */
/* Fair shares of a bounded resource. A user may take more while it holds at
 * most SHARE_RATIO times what would stay free. A lone user therefore gets
 * nearly everything, the heaviest user is refused first, and one who holds
 * nothing is refused only if the resource is full.
 *
 * `struct shares` counts what each user holds, for resources that have no
 * record for each user. It is a count-min sketch, so it has a fixed size and
 * any thread may use it without a lock. It never counts too little, and one
 * user in 262,144 is counted together with a given other. Zeroed, it is empty.
 */
#ifndef BASE_CONTAINER_SHARE_H
#define BASE_CONTAINER_SHARE_H

#include "base/larger.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SHARE_RATIO 16
#define SHARE_SLOTS 512

struct shares {
    atomic_size_t rows[2][SHARE_SLOTS];
};

/* `own` excludes the new amount, and `used`, of all users, includes it. */
static inline bool share_allows(uint64_t own, uint64_t used, uint64_t max)
{
    return used <= max && own / SHARE_RATIO <= max - used;
}

/* The key for a user or connection with that number. It is never 0, which
 * stands for the node itself. */
static inline uint32_t share_user(uint64_t number)
{
    return (uint32_t)(number * UINT64_C(0x9e3779b97f4a7c15) >> 32) | 1;
}

static inline size_t share_held(const struct shares *s, uint32_t user)
{
    return smaller(atomic_load(&s->rows[0][user >> 23]),
                   atomic_load(&s->rows[1][(user >> 14) % SHARE_SLOTS]));
}

static inline void share_add(struct shares *s, uint32_t user, size_t amount)
{
    atomic_fetch_add(&s->rows[0][user >> 23], amount);
    atomic_fetch_add(&s->rows[1][(user >> 14) % SHARE_SLOTS], amount);
}

static inline void share_release(struct shares *s, uint32_t user, size_t amount)
{
    share_add(s, user, 0 - amount);
}

/* For a resource that users never release: each period has new shares. */
struct share_period {
    struct shares shares;
    _Atomic uint64_t number;
};

static inline struct shares *share_period(struct share_period *p,
                                          uint64_t number)
{
    if (atomic_exchange(&p->number, number) != number) {
        for (size_t i = 0; i < SHARE_SLOTS; i++) {
            atomic_store(&p->shares.rows[0][i], 0);
            atomic_store(&p->shares.rows[1][i], 0);
        }
    }
    return &p->shares;
}

#endif
