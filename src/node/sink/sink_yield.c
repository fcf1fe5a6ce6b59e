/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes without trouble claim a vacant lease at once. Those that gave it up
 * earlier follow in random order, and the one that just did comes last. */
#include "src/node/sink/sink_yield.h"

#include "base/larger.h"
#include "base/splitmix.h"

#define RELUCTANCE_MS 1000

static void forget_when_well(struct sink_yield *y,
                             const struct sink_yield_view *view)
{
    if (view->vacant || view->failing) {
        y->forget_ms = 0;
    } else if (y->forget_ms == 0) {
        y->forget_ms = view->now_ms + SINK_YIELD_FORGET_MS;
    } else if (view->now_ms >= y->forget_ms) {
        y->count = 0;
    }
}

static bool keeps(struct sink_yield *y, const struct sink_yield_view *view)
{
    if (y->leaving || !view->unreachable) {
        y->trouble_ms = 0;
    } else if (y->trouble_ms == 0) {
        y->trouble_ms =
            view->now_ms + ((uint64_t)SINK_YIELD_PATIENCE_MS
                            << smaller(y->count, SINK_YIELD_DOUBLINGS_MAX));
    } else if (view->now_ms >= y->trouble_ms) {
        y->leaving = true;
        y->count++;
    }
    return !y->leaving;
}

static uint64_t claim_delay_ms(struct sink_yield *y)
{
    if (y->leaving) {
        return SINK_YIELD_LAST_RESORT_MS;
    }
    return y->count > 0
               ? RELUCTANCE_MS + splitmix_below(&y->random, RELUCTANCE_MS)
               : 0;
}

bool sink_yield_wants(struct sink_yield *y, const struct sink_yield_view *view)
{
    forget_when_well(y, view);
    if (view->gives_way) {
        y->leaving = view->holds;
        y->claim_ms = 0;
        return false;
    }
    if (view->holds) {
        y->claim_ms = 0;
        return keeps(y, view);
    }
    y->trouble_ms = 0;
    if (!view->vacant) {
        y->claim_ms = 0;
        y->leaving = false;
        return false;
    }
    if (y->claim_ms == 0) {
        y->claim_ms = view->now_ms + claim_delay_ms(y);
    }
    y->leaving = y->leaving && view->now_ms < y->claim_ms;
    return view->now_ms >= y->claim_ms;
}
