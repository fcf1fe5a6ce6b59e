/* SPDX-License-Identifier: Apache-2.0 */
/* How a core that several threads share is kept whole, without its knowing of
 * threads. Zeroed, a guard is for one thread, and tells nobody. */
#ifndef BASE_GUARD_H
#define BASE_GUARD_H

#include <stdbool.h>
#include <stddef.h>

struct guard {
    void *context;
    void (*lock)(void *context);
    /* `changed`: there is news for those who read the core. They are to be
     * woken, not called. */
    void (*unlock)(void *context, bool changed);
};

static inline void guard_lock(const struct guard *g)
{
    if (g->lock != NULL) {
        g->lock(g->context);
    }
}

static inline void guard_unlock(const struct guard *g, bool changed)
{
    if (g->unlock != NULL) {
        g->unlock(g->context, changed);
    }
}

#endif
