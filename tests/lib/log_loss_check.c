/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a log's record of lost events. */
#include "tests/lib/log_loss_check.h"

#include "base/check.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_state.h"

void log_loss_check(struct log *log)
{
    HOLD(&log->known_lock);
    const struct loss_table *t = &log->losses.table;

    loss_table_check(t);
    check(log->losses.saved_place <= log->last_place && !log->losses.postponed);
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        const struct loss_bounds *all = &o->loss.all;
        uint64_t last = all->last;

        check(all->unknown == last && all->removal == last);
        check(all->evicted <= o->loss.reach && o->loss.reach <= o->sequence);
        for (size_t k = 0; k < t->spaces.count; k++) {
            const struct loss_bounds *space = loss_table_row(&t->spaces, k);

            if (space->origin == o->origin) {
                check(space->evicted <= o->loss.reach);
                last = larger(last, space->last);
            }
        }
        for (const struct log_loss_holes *h = o->loss.holes; h != NULL;
             h = h->next) {
            for (size_t k = 1; k < h->count; k++) {
                check(h->entries[k - 1].place < h->entries[k].place);
            }
        }
        for (size_t k = 0; k < o->break_count; k++) {
            const struct log_break *b = &o->breaks[k];

            check(b->after < b->until && b->until <= o->loss.reach);
            check(k == 0 || b[-1].until < b->until);
            last = larger(last, b->until);
        }
        /* Some row or break accounts for the last lost event. */
        check(larger(o->low, o->loss.reach) <= larger(last, o->loss.noted));
    }
}
