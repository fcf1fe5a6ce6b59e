/* SPDX-License-Identifier: Apache-2.0 */
/* A group first learns what is needed, then waits until the log has it. */
#include "src/node/commit/gate.h"

#include <stdlib.h>

void gate_init(struct gate *g, unsigned copies)
{
    *g = (struct gate){.copies = copies};
    list_init(&g->arrived);
    list_init(&g->group);
}

/* An origin of which the log lacks something that is needed; 0: none. */
static uint64_t lacking(const struct gate *g,
                        const struct vector *needed,
                        const struct holdback_log *log)
{
    for (size_t i = 0; i < needed->count; i++) {
        const struct vector_entry *e = &needed->entries[i];

        if (event_origin_copies(e->origin) == g->copies &&
            log->position(log->context, e->origin) < e->sequence) {
            return e->origin;
        }
    }
    return 0;
}

void gate_remove(struct gate *g, bool all, struct list *ret)
{
    list_splice_back(ret, &g->group);
    if (all) {
        list_splice_back(ret, &g->arrived);
    }
    free(g->needed);
    g->needed = NULL;
    g->round = 0;
    g->missing = 0;
}

void gate_return(struct gate *g, struct list *publishes)
{
    gate_remove(g, true, publishes);
    list_splice_back(&g->arrived, publishes);
}

/* Either vector is enough. The newer one no longer has the events that only a
 * peer had which has stalled or gone since. */
static bool group_passes(struct gate *g, const struct gate_turn *turn)
{
    const struct order_state *order = turn->order;
    bool leased = turn->now_ms < order->lease_until_ms;

    g->missing = 0;
    if (g->needed != NULL && lacking(g, g->needed, turn->log) == 0) {
        return true;
    }
    if (!leased && g->round == 0) {
        g->round = ++*turn->round;
    }
    if (!leased && order->round < g->round) {
        return false;
    }
    g->missing = lacking(g, &order->needed, turn->log);
    if (g->missing != 0 && g->needed == NULL) {
        g->needed = vector_compact(&order->needed);
    }
    return g->missing == 0;
}

void gate_pass(struct gate *g, const struct gate_turn *turn, struct list *ret)
{
    while (gate_waits(g) || !list_empty(&g->arrived)) {
        if (!gate_waits(g)) {
            list_splice_back(&g->group, &g->arrived);
            g->since_ms = turn->now_ms;
        }
        if (!group_passes(g, turn)) {
            return;
        }
        gate_remove(g, false, ret);
    }
}
