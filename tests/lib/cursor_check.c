/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a cursor. */
#include "tests/lib/cursor_check.h"

#include "base/check.h"
#include "base/event/event.h"

static void check_origins(const struct vector *v)
{
    for (size_t i = 0; i < v->count; i++) {
        check(i == 0 || v->entries[i - 1].origin < v->entries[i].origin);
        check(v->entries[i].origin < CURSOR_CHECKS - CURSOR_FOLD_ENTRIES);
    }
}

void cursor_check(const struct cursor *c)
{
    const struct cursor_ended *e = &c->ended;

    check_origins(&c->at);
    check_origins(&c->snapshot);
    for (size_t i = 0; i < c->at.count; i++) {
        /* Only a cursor of partitions alone has checks. */
        check(c->check_count == 0 ||
              event_is_engine(c->at.entries[i].sequence));
    }
    for (size_t i = 0; i < c->check_count; i++) {
        check(c->checks[i] <= CURSOR_CHECK_MASK);
        check(c->checks[i] == 0 || i < c->at.count);
    }
    check(!c->folded || (c->fold.table != 0 && c->table == NULL));
    check(cursor_ended_size(e) <= CURSOR_ENDED_MAX);

    /* 0.18.0 would take a larger number for a time. */
    check(event_sequence_ms(e->incomplete) == 0);
    for (size_t i = 0; i < e->count; i++) {
        check(e->stamps[i].stamp != 0);
        for (size_t k = 0; k < i; k++) {
            check(e->stamps[k].process != e->stamps[i].process);
        }
    }
}
