/* SPDX-License-Identifier: Apache-2.0 */
/* A check may be repeated until a run settles, so runs are counted too. */
#include "tests/sim/cluster_excuse.h"

#include "base/check.h"

#include <stdio.h>
#include <string.h>

#define EXCUSES_MAX 64

static struct excuse {
    const char *sentence;
    size_t times;
    size_t runs;
    size_t last_run;
} excuses[EXCUSES_MAX];
static size_t run;
static unsigned injected; /* in this run */

static bool count(bool applies, const char *sentence)
{
    struct excuse *e = excuses;

    if (!applies) {
        return false;
    }
    while (e->sentence != NULL && strcmp(e->sentence, sentence) != 0) {
        check(++e < excuses + EXCUSES_MAX - 1);
    }
    e->sentence = sentence;
    e->times++;
    e->runs += e->last_run != run;
    e->last_run = run;
    return true;
}

void excuse_note(unsigned faults)
{
    injected |= faults;
}

bool excuse_harm(unsigned faults, bool applies, const char *why)
{
    check(faults != 0);
    return count(applies && (injected & faults) == faults, why);
}

bool excuse_caution(void)
{
    return count((injected & (AFTER_DATA_LOSS | AFTER_FAILOVER)) != 0,
                 "caution after damage, a lost disk or a failover");
}

void excuses_begin_run(void)
{
    run++;
    injected = 0;
}

void excuses_print(void)
{
    for (const struct excuse *e = excuses; e->sentence != NULL; e++) {
        printf("# excused %zu times in %zu of %zu runs: %s\n",
               e->times,
               e->runs,
               run,
               e->sentence);
    }
}
