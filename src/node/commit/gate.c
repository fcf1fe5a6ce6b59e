/* SPDX-License-Identifier: Apache-2.0 */
/* A group first learns what is needed, then waits until the log has it. */
#include "src/node/commit/gate.h"

#include "base/larger.h"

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
    g->cut_off = false;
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
    bool has_peers = order_has_peers(order, g->copies);
    bool leased = has_peers && turn->now_ms < order->lease_until_ms;

    g->missing = 0;
    if (g->needed != NULL && lacking(g, g->needed, turn->log) == 0) {
        return true;
    }
    /* Stalled peers get the whole timeout to return, as they do for copies. */
    if (!has_peers && !g->cut_off) {
        g->cut_off = true;
        g->since_ms = turn->now_ms;
    }
    if (!leased && g->round == 0) {
        g->round = ++*turn->round;
        g->asked_ms = turn->now_ms;
    }
    if (!leased && order_round(order, g->copies) < g->round) {
        return false;
    }
    g->missing = lacking(g, &order->needed, turn->log);
    if (g->missing != 0 && g->needed == NULL) {
        g->needed = vector_compact(&order->needed);
    }
    return g->missing == 0;
}

static struct publish *publish_of(struct list *node)
{
    return list_entry(node, struct publish, node);
}

/* Take the publishes of the oldest round and of all completed rounds. If the
 * first publish has no round, take all. */
static void form_group(struct gate *g, const struct gate_turn *turn)
{
    uint64_t first = publish_of(g->arrived.next)->round;
    uint64_t done = order_round(turn->order, g->copies);

    g->since_ms = turn->now_ms;
    if (first == 0) {
        list_splice_back(&g->group, &g->arrived);
    }
    while (!list_empty(&g->arrived)) {
        uint64_t round = publish_of(g->arrived.next)->round;

        if (round == 0 || round > larger(first, done)) {
            return;
        }
        g->round = larger(g->round, round);
        list_push_back(&g->group, list_pop_front(&g->arrived));
    }
}

/* Start a round for the publishes behind the group that have none. */
static void overlap(struct gate *g, const struct gate_turn *turn)
{
    struct list *node = g->arrived.prev;

    if (!turn->order->distant || turn->now_ms < turn->order->lease_until_ms ||
        turn->now_ms < g->asked_ms + ORDER_OVERLAP_MS ||
        list_empty(&g->arrived) || publish_of(node)->round != 0) {
        return;
    }
    g->asked_ms = turn->now_ms;
    ++*turn->round;
    while (node != &g->arrived && publish_of(node)->round == 0) {
        publish_of(node)->round = *turn->round;
        node = node->prev;
    }
}

void gate_pass(struct gate *g, const struct gate_turn *turn, struct list *ret)
{
    while (gate_waits(g) || !list_empty(&g->arrived)) {
        if (!gate_waits(g)) {
            form_group(g, turn);
        }
        if (!group_passes(g, turn)) {
            overlap(g, turn);
            return;
        }
        gate_remove(g, false, ret);
    }
}
