/* SPDX-License-Identifier: Apache-2.0 */
/* Node 0 sends events before it writes them (base/event/order.h). */
#include "tests/lib/replication_world.h"

static void write_event(struct world *w, uint64_t sequence)
{
    append(&w->nodes[0], origin_of(0), sequence, sequence - 1);
    w->nodes[0].request.writing = 0;
    replication_committed(w->nodes[0].replication, w->now_ms);
    run(w);
}

static void offer_to(struct world *w, uint64_t sequence, uint64_t holder)
{
    const struct body body = {.sequence = sequence,
                              .predecessor = sequence - 1};
    struct buffer blob = {.cap = 2 * sizeof(body)};
    struct node *n = &w->nodes[0];

    buffer_blob(&blob, bytes_of(&body, sizeof(body)));
    n->eager = alloc_zero(sizeof(*n->eager) + blob.len);
    n->eager->predecessor = sequence - 1;
    n->eager->sequence = n->request.writing = sequence;
    n->eager->len = blob.len;
    (void)vector_set(&n->eager->holders, holder, 1);
    memcpy(n->eager->records, blob.data, blob.len);
    buffer_done(&blob);
    replication_committed(n->replication, w->now_ms);
    run(w);
}

static void offer(struct world *w, uint64_t sequence)
{
    offer_to(w, sequence, event_origin_node(origin_of(1)));
}

/* Both nodes have event 1. */
static void begin_pair(struct world *w)
{
    begin(w, 2);
    plug(w, 0, 1);
    write_event(w, 1);
}

static uint64_t stored(const struct world *w, size_t node)
{
    return vector_get(&w->nodes[node].have, origin_of(0));
}

static uint64_t safe(const struct world *w, size_t node)
{
    struct vector v;

    replication_releasable(w->nodes[node].replication, &v);
    return vector_get(&v, origin_of(0));
}

/* Whether a new round ends a doubt. */
static bool ends_doubt(struct world *w)
{
    struct node *n = &w->nodes[0];
    struct order_state order;

    n->request =
        (struct order_request){.round = n->request.round + 1, .in_doubt = true};
    replication_committed(n->replication, w->now_ms);
    replication_lease_state(n->replication, w->count, &order);
    tap_check(order.round_of_members < n->request.round);
    run(w);
    replication_lease_state(n->replication, w->count, &order);
    return order.round_of_members == n->request.round;
}

TAP_CASE(an_eager_event_travels_once_and_is_safe_after_both_writes)
{
    static struct world w;

    begin_pair(&w);
    offer(&w, 2);
    tap_equal(stored(&w, 1), 2);
    tap_check(safe(&w, 0) == 1 && safe(&w, 1) == 1);
    tap_equal(replication_takers(w.nodes[0].replication), 1);
    write_event(&w, 2);
    tap_check(safe(&w, 0) == 2 && safe(&w, 1) == 2);
    tap_equal(w.nodes[0].received, 0);
    tap_equal(w.nodes[1].received, 2);
    end(&w);
}

TAP_CASE(a_peer_that_the_log_has_not_recorded_waits_for_the_write)
{
    static struct world w;

    begin_pair(&w);
    offer_to(&w, 2, event_origin_node(origin_of(2)));
    tap_equal(stored(&w, 1), 1);
    write_event(&w, 2);
    tap_equal(stored(&w, 1), 2);
    end(&w);
}

TAP_CASE(a_peer_returns_a_lost_event_but_not_the_later_ones)
{
    static struct world w;

    begin_pair(&w);
    offer(&w, 2);
    tap_check(ends_doubt(&w));
    tap_equal(stored(&w, 0), 2);
    replication_tick(w.nodes[0].replication, w.now_ms);
    offer(&w, 3);
    tap_equal(stored(&w, 1), 3);
    tap_equal(w.nodes[0].received, 1);
    end(&w);
}

TAP_CASE(a_doubt_lasts_until_the_peer_has_dropped_what_it_received)
{
    static struct world w;

    begin_pair(&w);
    (void)vector_set(&w.nodes[1].unwritten, origin_of(0), 2);
    tap_check(!ends_doubt(&w));
    w.nodes[1].unwritten.count = 0;
    tap_check(ends_doubt(&w));
    end(&w);
}

TAP_MAIN()
