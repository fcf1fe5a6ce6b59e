/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a client's waiters for a pong. */
#include "tests/lib/ping_check.h"

#include "base/check.h"

void ping_check(const struct client *c)
{
    check(client_is_ws(c) || (c->last_ping == 0 && !c->has_waiters));
    if (c->has_waiters) {
        const struct ping_waiters *w = c->waiters;

        check(!list_empty(&w->pauses) || !list_empty(&w->receipts));
        check(list_empty(&w->receipts) == (w->event_count == 0));
    }
}
