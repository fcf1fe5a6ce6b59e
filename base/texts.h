/* SPDX-License-Identifier: Apache-2.0 */
/* A list of C strings that it owns. Zeroed, it is empty. */
#ifndef BASE_TEXTS_H
#define BASE_TEXTS_H

#include "base/bytes.h"

struct texts {
    char **items; /* unless there are none, with a NULL behind them */
    size_t count;
};

/* A copy of `text` with a NUL behind it, for free(). */
char *texts_string(struct bytes text);

void texts_add(struct texts *list, struct bytes text); /* a copy */
void texts_add_all(struct texts *list, const struct texts *more);
bool texts_has(const struct texts *list, struct bytes text);
struct texts texts_copy(const struct texts *list);
void texts_done(struct texts *list); /* it is empty then */

/* A list that was said to be empty is another thing than one of which nothing
 * was said; copies keep that. */
void texts_give(struct texts *list);

static inline bool texts_given(const struct texts *list)
{
    return list->items != NULL;
}

#endif
