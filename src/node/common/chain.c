/* SPDX-License-Identifier: Apache-2.0 */
/* Each stage belongs to one thread, so only the reference count is atomic. */
#include "src/node/common/chain.h"

#include "base/alloc.h"

#include <stdlib.h>

struct chain_table *chain_table_new(void)
{
    struct chain_table *table = alloc_zero(sizeof(*table));

    atomic_init(&table->references, 1);
    return table;
}

void chain_table_ref(struct chain_table *table)
{
    atomic_fetch_add(&table->references, 1);
}

void chain_table_unref(struct chain_table *table)
{
    if (table != NULL && atomic_fetch_sub(&table->references, 1) == 1) {
        free(table);
    }
}

/* Later, or with a fresh credential. */
static bool is_retried(enum problem problem)
{
    int status = problem_status(problem);

    return status == 401 || status == 429 || problem == PROBLEM_FORBIDDEN ||
           problem_is_transient(problem);
}

void chain_refused(struct chain_id chain,
                   enum chain_stage stage,
                   enum problem problem)
{
    if (chain.table != NULL && is_retried(problem) &&
        !chain_is_broken(chain, stage)) {
        chain.table->broken[stage][chain.number % CHAIN_SLOTS] = chain.number;
    }
}
