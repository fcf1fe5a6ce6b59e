/* SPDX-License-Identifier: Apache-2.0 */
/* Leases and rounds between real replications, and following one peer. */
#include "base/check.h"
#include "cluster/link/link_state.h"
#include "cluster/replication/replication_state.h"
#include "tests/lib/replication_world.h"

#define MEMBERS 3
#define FAR_MS 100
#define LONG_MS (ORDER_LEASE_MS + 3 * FAR_MS)

static struct order_state order_of(const struct world *w, size_t node)
{
    struct order_state order;

    replication_lease_state(w->nodes[node].replication, w->count, &order);
    return order;
}

static uint64_t round_of(const struct world *w, size_t node, unsigned copies)
{
    struct order_state order = order_of(w, node);

    return order_round(&order, copies);
}

static uint64_t releasable(const struct world *w, size_t node)
{
    struct vector safe;

    replication_releasable(w->nodes[node].replication, &safe);
    return vector_get(&safe, origin_of(node));
}

static void publish(struct world *w, size_t node, uint64_t sequence)
{
    struct node *n = &w->nodes[node];

    append(n, origin_of(node), sequence, vector_get(&n->have, origin_of(node)));
    replication_committed(n->replication, w->now_ms);
}

static void ask_round(struct world *w, size_t node)
{
    w->nodes[node].request.round++;
    replication_committed(w->nodes[node].replication, w->now_ms);
}

static void exchange(struct world *w, size_t a, size_t b)
{
    while (carry(w, a, b) || carry(w, b, a)) {
    }
}

static void later(struct world *w, uint64_t ms)
{
    w->now_ms += ms;
    for (size_t i = 0; i < w->count; i++) {
        replication_expire(w->nodes[i].replication, w->now_ms);
    }
}

/* Node 0 gets its next tick after that long. */
static void tick_after(struct world *w, uint64_t ms)
{
    w->now_ms += ms;
    replication_tick(w->nodes[0].replication, w->now_ms);
}

/* Three linked nodes, with no lease or promise left. Any further member has no
 * link. */
static void begin_members(struct world *w, size_t members)
{
    begin(w, members);
    pass(w, 0);
    plug(w, 0, 1);
    plug(w, 0, 2);
    join(w, 1, 2);
    for (int i = 0; i < 2; i++) {
        later(w, ORDER_PROMISE_MS);
        run(w);
    }
    later(w, ORDER_PROMISE_MS);
}

static void begin_linked(struct world *w)
{
    begin_members(w, MEMBERS);
}

/* Whether a new round of node 0 ends while only node 1 responds. */
static bool ends_without_node_2(struct world *w)
{
    ask_round(w, 0);
    exchange(w, 0, 1);
    return order_of(w, 0).round == w->nodes[0].request.round;
}

TAP_CASE(a_round_with_all_peers_gives_a_lease)
{
    struct world w;

    begin_linked(&w);
    tap_equal(order_of(&w, 0).lease_until_ms, 0);
    ask_round(&w, 0);
    tap_equal(order_of(&w, 0).round, 0);
    run(&w);
    tap_equal(order_of(&w, 0).round, 1);
    tap_equal(order_of(&w, 0).lease_until_ms, w.now_ms + ORDER_LEASE_MS);
    end(&w);
}

TAP_CASE(an_acknowledgement_waits_for_a_lease_holder_until_the_promise_ends)
{
    struct world w;

    begin_linked(&w);
    ask_round(&w, 2);
    run(&w);
    publish(&w, 0, 10);
    exchange(&w, 0, 1); /* node 2 has stalled */
    tap_equal(releasable(&w, 0), 0);
    tap_equal(replication_lease_deadline_ms(w.nodes[0].replication),
              w.now_ms + ORDER_PROMISE_MS);
    later(&w, ORDER_PROMISE_MS);
    tap_equal(releasable(&w, 0), 10);
    publish(&w, 0, 20);
    exchange(&w, 0, 1);
    tap_equal(releasable(&w, 0), 20);
    end(&w);
}

TAP_CASE(a_lease_holder_confirms_an_event_before_it_has_stored_it)
{
    struct world w;

    begin_linked(&w);
    ask_round(&w, 2);
    run(&w);
    w.nodes[2].refused = origin_of(0);
    publish(&w, 0, 10);
    run(&w);
    tap_equal(releasable(&w, 0), 10);
    tap_equal(order_of(&w, 2).needed.entries[0].sequence, 10);
    end(&w);
}

TAP_CASE(a_promise_outlasts_its_link)
{
    struct world w;

    begin_linked(&w);
    ask_round(&w, 2);
    run(&w);
    unplug(&w, 0, 2);
    publish(&w, 0, 10);
    run(&w);
    tap_equal(releasable(&w, 0), 0);
    later(&w, ORDER_PROMISE_MS);
    tap_equal(releasable(&w, 0), 10);
    end(&w);
}

TAP_CASE(a_round_is_complete_without_one_member_and_finds_its_events)
{
    struct world w;

    begin_linked(&w);
    publish(&w, 0, 10);
    exchange(&w, 0, 1); /* acknowledged; then node 0 stalls */
    w.nodes[2].refused = origin_of(0);
    ask_round(&w, 2);
    exchange(&w, 1, 2);
    tap_equal(order_of(&w, 2).round, 1);
    tap_equal(order_of(&w, 2).lease_until_ms, 0);
    tap_equal(order_of(&w, 2).needed.entries[0].sequence, 10);
    end(&w);
}

TAP_CASE(a_round_counts_for_no_event_while_all_peers_are_silent)
{
    struct world w;

    begin_linked(&w);
    ask_round(&w, 0);
    publish(&w, 1, 10);
    exchange(&w, 1, 2);
    tick_after(&w, 500);
    tick_after(&w, 500);
    tap_equal(order_of(&w, 0).peers, 0);
    tap_equal(round_of(&w, 0, 2), 0);
    w.nodes[0].refused = origin_of(1);
    exchange(&w, 0, 2);
    tap_equal(round_of(&w, 0, 2), 1);
    tap_equal(round_of(&w, 0, 3), 0);
    tap_equal(order_of(&w, 0).needed.entries[0].sequence, 10);
    end(&w);
}

TAP_CASE(three_copies_need_two_responses_and_the_events_that_both_report)
{
    const uint64_t origin = event_origin_of(id(2), 3);
    struct order_state order;
    struct world w;

    begin_members(&w, MEMBERS + 1);
    w.nodes[0].refused = w.nodes[1].refused = origin;
    append(&w.nodes[2], origin, 10, 0);
    replication_committed(w.nodes[2].replication, w.now_ms);
    tap_check(ends_without_node_2(&w));
    tap_equal(round_of(&w, 0, 2), 1);
    tap_equal(round_of(&w, 0, 3), 0);
    exchange(&w, 0, 2);
    later(&w, ORDER_PROMISE_MS);
    tap_check(ends_without_node_2(&w)); /* a later round, for two copies */
    order = order_of(&w, 0);
    tap_equal(order_round(&order, 3), 1);
    tap_equal(vector_get(&order.needed, origin), 10);
    end(&w);
}

TAP_CASE(copies_on_all_members_do_not_make_a_round_wait_for_the_slowest)
{
    struct world w;

    begin_linked(&w);
    tap_check(ends_without_node_2(&w));
    tap_equal(round_of(&w, 0, MEMBERS), 1);
    end(&w);
}

TAP_CASE(a_dead_member_does_not_make_a_round_wait_for_a_stalled_one)
{
    struct world w;

    begin_members(&w, MEMBERS + 1);
    tap_check(ends_without_node_2(&w));
    end(&w);
}

TAP_CASE(a_round_waits_for_a_peer_that_has_a_link_that_we_lack)
{
    struct world w;

    begin_members(&w, MEMBERS + 1);
    plug(&w, 2, 3);
    exchange(&w, 2, 3);
    (void)carry(&w, 2, 0); /* its ASK */
    tap_check(!ends_without_node_2(&w));
    run(&w);
    tap_check(!ends_without_node_2(&w));
    unplug(&w, 2, 3);
    run(&w);
    tap_check(ends_without_node_2(&w));
    end(&w);
}

TAP_CASE(a_round_waits_for_the_only_reachable_holder_of_an_event)
{
    struct world w;

    begin_members(&w, MEMBERS + 1);
    for (size_t i = 0; i < MEMBERS; i++) {
        join(&w, i, 3);
    }
    pass(&w, ORDER_PROMISE_MS);
    ask_round(&w, 0);
    exchange(&w, 0, 1);
    exchange(&w, 0, 2);
    tick_after(&w, 500);
    tick_after(&w, 500); /* node 3 counts as cut off */
    w.nodes[0].refused = w.nodes[1].refused = origin_of(3);
    publish(&w, 3, 10);
    exchange(&w, 2, 3);
    tap_check(!ends_without_node_2(&w));
    exchange(&w, 0, 2);
    tap_equal(order_of(&w, 0).round, w.nodes[0].request.round);
    tap_equal(order_of(&w, 0).needed.entries[0].sequence, 10);
    end(&w);
}

TAP_CASE(a_round_waits_for_an_event_whose_other_copy_went_with_a_link)
{
    struct world w;

    begin_members(&w, MEMBERS + 1);
    w.nodes[0].refused = w.nodes[1].refused = origin_of(3);
    join(&w, 2, 3);
    pass(&w, ORDER_PROMISE_MS);
    publish(&w, 3, 10);
    run(&w);
    tap_equal(releasable(&w, 3), 10);
    unplug(&w, 2, 3);
    run(&w);
    tap_check(!ends_without_node_2(&w));
    end(&w);
}

/* Node 2 opens a link to node 3, and nodes 0 and 1 hear nothing of it. */
static void link_unnoticed(struct world *w)
{
    plug(w, 2, 3);
    exchange(w, 2, 3);
    publish(w, 2, 10);
    publish(w, 3, 20);
    exchange(w, 2, 3);
    later(w, ORDER_PROMISE_MS);
    exchange(w, 2, 3);
}

TAP_CASE(a_new_link_gives_no_copy_until_the_other_peers_know_of_it)
{
    struct world w;

    begin_members(&w, MEMBERS + 1);
    w.nodes[0].refused = w.nodes[1].refused = origin_of(2);
    link_unnoticed(&w);
    exchange(&w, 1, 2);
    exchange(&w, 2, 3);
    tap_equal(vector_get(&w.nodes[3].have, origin_of(2)), 0);
    tap_equal(releasable(&w, 3), 0);
    run(&w);
    pass(&w, ORDER_PROMISE_MS);
    tap_equal(releasable(&w, 2), 10);
    tap_equal(releasable(&w, 3), 20);
    end(&w);
}

TAP_CASE(a_copy_in_hello_does_not_count_until_the_other_peers_know_of_the_link)
{
    struct world w;

    begin_members(&w, MEMBERS + 1);
    publish(&w, 3, 10);
    append(&w.nodes[2], origin_of(3), 10, 0); /* from an earlier link */
    plug(&w, 2, 3);
    exchange(&w, 2, 3);
    tap_equal(releasable(&w, 3), 0);
    run(&w);
    tap_equal(releasable(&w, 3), 10);
    end(&w);
}

TAP_CASE(a_new_link_does_not_wait_for_a_paused_peer_which_then_asks_again)
{
    struct world w;

    begin_members(&w, MEMBERS + 1);
    link_unnoticed(&w);
    for (int i = 0; i < 2; i++) {
        w.now_ms += 500;
        replication_tick(w.nodes[2].replication, w.now_ms);
    }
    exchange(&w, 2, 3);
    tap_equal(releasable(&w, 3), 20);
    tap_check(!ends_without_node_2(&w));
    tick_after(&w, 0);
    tap_check(!ends_without_node_2(&w));
    end(&w);
}

TAP_CASE(a_peer_that_waits_to_introduce_a_new_link_is_not_cut_off)
{
    struct world w;

    begin_members(&w, MEMBERS + 1);
    link_unnoticed(&w);
    ask_round(&w, 3);
    exchange(&w, 2, 3);
    w.now_ms += 500;
    replication_tick(w.nodes[3].replication, w.now_ms);
    replication_tick(w.nodes[2].replication, w.now_ms);
    if (carry(&w, 2, 3)) { /* as the hub does for any bytes */
        replication_heard(w.nodes[3].cables[2].peer, w.now_ms);
    }
    w.now_ms += 500;
    replication_tick(w.nodes[3].replication, w.now_ms);
    tap_equal(order_of(&w, 3).round, 0);
    run(&w);
    tap_equal(order_of(&w, 3).round, 1);
    end(&w);
}

TAP_CASE(there_is_no_lease_while_a_peer_has_a_link_that_we_lack)
{
    struct world w;

    begin_linked(&w);
    unplug(&w, 0, 2);
    ask_round(&w, 2);
    run(&w);
    tap_equal(order_of(&w, 2).round, 1);
    tap_equal(order_of(&w, 2).lease_until_ms, 0);
    end(&w);
}

TAP_CASE(a_pause_of_this_process_does_not_make_its_peers_cut_off)
{
    struct world w;

    begin_linked(&w);
    ask_round(&w, 0);
    tick_after(&w, 60000);
    tap_equal(order_of(&w, 0).round, 0);
    tick_after(&w, 500);
    tap_equal(order_of(&w, 0).round, 1);
    end(&w);
}

TAP_CASE(a_late_tick_gives_the_peers_one_more_tick_to_be_heard)
{
    struct world w;

    begin_linked(&w);
    ask_round(&w, 0);
    tick_after(&w, 20);
    tick_after(&w, 790);
    tap_equal(order_of(&w, 0).peers, 2);
    for (int i = 0; i < 2; i++) {
        tick_after(&w, 790);
        tap_equal(order_of(&w, 0).peers, 0);
    }
    end(&w);
}

TAP_CASE(after_a_pause_peers_that_were_cut_off_get_time_to_be_heard)
{
    struct world w;

    begin_linked(&w);
    ask_round(&w, 0);
    for (int i = 0; i < 2; i++) {
        tick_after(&w, 500);
    }
    tap_equal(order_of(&w, 0).round, 1);
    w.now_ms += 60000;
    ask_round(&w, 0);
    tap_check(order_of(&w, 0).round < 2);
    tick_after(&w, 0);
    tap_check(order_of(&w, 0).round < 2);
    tick_after(&w, 500);
    tap_equal(order_of(&w, 0).round, 2);
    end(&w);
}

TAP_CASE(a_peer_that_still_sends_is_not_cut_off)
{
    struct world w;

    begin_linked(&w);
    ask_round(&w, 0);
    for (int i = 0; i < 5; i++) {
        tick_after(&w, 500);
        replication_heard(w.nodes[0].cables[1].peer, w.now_ms);
    }
    tap_equal(order_of(&w, 0).round, 0);
    end(&w);
}

/* Node 2 has a new link to node 0, and sends on it, but gets no requests.
 * Returns whether node 0's round ends after a second and a half. */
static bool ends_beside_congestion(size_t members, enum peer_fitness fitness)
{
    struct link *link;
    struct world w;
    bool ends;

    begin_members(&w, members);
    link = w.nodes[2].cables[0].link;
    link_set_fitness(link, fitness);
    link_tick(link, (struct moment){.mono_ms = w.now_ms});
    run(&w);
    w.nodes[0].replication->epoch++;
    tap_check(!ends_without_node_2(&w));
    for (int i = 0; i < 3; i++) {
        tick_after(&w, 500);
        replication_heard(w.nodes[0].cables[2].peer, w.now_ms);
    }
    ends = order_of(&w, 0).round == w.nodes[0].request.round;
    end(&w);
    return ends;
}

TAP_CASE(a_round_gives_up_on_an_unfit_peer_if_all_other_members_respond)
{
    tap_check(ends_beside_congestion(MEMBERS, PEER_UNFIT));
    tap_check(!ends_beside_congestion(MEMBERS, PEER_FIT));
    tap_check(!ends_beside_congestion(MEMBERS + 1, PEER_UNFIT));
}

TAP_CASE(an_overdue_event_is_fetched_from_another_peer)
{
    struct world w;

    begin_linked(&w);
    publish(&w, 0, 10);
    run(&w);
    publish(&w, 0, 20);
    exchange(&w, 0, 1); /* then node 0 stalls */
    exchange(&w, 1, 2);
    tap_equal(vector_get(&w.nodes[2].have, origin_of(0)), 10);
    w.nodes[2].request.missing = origin_of(0);
    replication_committed(w.nodes[2].replication, w.now_ms);
    exchange(&w, 1, 2);
    tap_equal(vector_get(&w.nodes[2].have, origin_of(0)), 20);
    end(&w);
}

/* As if pings had measured it. */
static void set_distance(struct world *w, size_t a, size_t b, uint64_t ms)
{
    struct link *ends[] = {w->nodes[a].cables[b].link,
                           w->nodes[b].cables[a].link};

    for (size_t i = 0; i < 2; i++) {
        check(ends[i] != NULL);
        ends[i]->pong_count = 2;
        ends[i]->distance_ms = ends[i]->lag_ms = ms;
    }
}

static void tick_all(struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        replication_tick(w->nodes[i].replication, w->now_ms);
    }
}

static void commit_all(struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        replication_committed(w->nodes[i].replication, w->now_ms);
    }
}

/* Node 2 is FAR_MS from nodes 0 and 1, which are `near_ms` apart. */
static void move_apart(struct world *w, uint64_t near_ms)
{
    later(w, ORDER_PROMISE_MS_MAX);
    set_distance(w, 0, 1, near_ms);
    set_distance(w, 0, 2, FAR_MS);
    set_distance(w, 1, 2, FAR_MS);
    tick_all(w);
    run(w);
    later(w, ORDER_PROMISE_MS_MAX);
}

static void begin_distant(struct world *w, size_t members, uint64_t near_ms)
{
    begin_members(w, members);
    move_apart(w, near_ms);
    commit_all(w);
}

/* How long the lease lasts that a node gets from a round without delays. */
static uint64_t lease_from_round_ms(struct world *w, size_t node)
{
    ask_round(w, node);
    run(w);
    tap_equal(order_of(w, node).round, w->nodes[node].request.round);
    tap_check(order_of(w, node).lease_until_ms > w->now_ms);
    return order_of(w, node).lease_until_ms - w->now_ms;
}

TAP_CASE(a_long_lease_holds_acknowledgements_back_even_after_a_short_one)
{
    struct world w;

    begin_distant(&w, MEMBERS, FAR_MS);
    tap_equal(lease_from_round_ms(&w, 2), LONG_MS);
    set_distance(&w, 0, 1, 0);
    tick_all(&w);
    ask_round(&w, 2);
    (void)carry(&w, 2, 0); /* the GRANT does not arrive */
    publish(&w, 0, 10);
    exchange(&w, 0, 1);
    later(&w, LONG_MS);
    tap_equal(releasable(&w, 0), 0);
    later(&w, ORDER_PROMISE_FOR(LONG_MS) - LONG_MS);
    tap_equal(releasable(&w, 0), 10);
    end(&w);
}

TAP_CASE(a_long_lease_is_renewed_for_a_minute_after_an_own_event)
{
    struct world w;

    begin_distant(&w, MEMBERS, FAR_MS);
    tap_equal(lease_from_round_ms(&w, 2), LONG_MS);
    later(&w, FAR_MS);
    publish(&w, 2, 10);
    for (unsigned ms = 0; ms < 60000; ms += FAR_MS) {
        run(&w);
        later(&w, FAR_MS);
        tap_check(order_of(&w, 2).lease_until_ms > w.now_ms + FAR_MS);
    }
    later(&w, LONG_MS);
    run(&w);
    tap_equal(order_of(&w, 2).lease_until_ms, 0);
    end(&w);
}

/* Node 2 has stored an event of node 0 at once, renews a long lease, and then
 * stores no more. */
static void stall_a_long_lease_holder(struct world *w)
{
    begin_distant(w, MEMBERS, FAR_MS);
    tap_equal(lease_from_round_ms(w, 2), LONG_MS);
    publish(w, 2, 10);
    w->nodes[2].refused = origin_of(0);
    publish(w, 0, 10);
    run(w);
    w->nodes[2].refused = 0;
    append(&w->nodes[2], origin_of(0), 10, 0);
    commit_all(w);
    run(w);
    w->nodes[2].refused = origin_of(0);
}

TAP_CASE(a_long_lease_holder_confirms_an_event_although_its_disk_was_fast)
{
    struct world w;

    stall_a_long_lease_holder(&w);
    publish(&w, 0, 20);
    run(&w);
    tap_equal(releasable(&w, 0), 20);
    end(&w);
}

TAP_CASE(a_long_renewal_repeats_a_confirmation_that_was_not_sent)
{
    struct world w;
    struct replication_peer *peer;

    stall_a_long_lease_holder(&w);
    peer = replication_peer_of(w.nodes[2].replication->peers.next);
    tap_equal(peer->node, event_origin_node(origin_of(0)));
    peer->lease.noting_until_ms = 0; /* as if the link were full */
    publish(&w, 0, 20);
    run(&w);
    tap_equal(releasable(&w, 0), 10);
    for (int i = 0; i < 2; i++) {
        later(&w, FAR_MS);
        run(&w);
    }
    tap_equal(releasable(&w, 0), 20);
    end(&w);
}

TAP_CASE(one_peer_that_refuses_a_long_lease_makes_all_leases_short)
{
    struct world w;

    begin_members(&w, MEMBERS);
    w.nodes[1].replication->long_from_ms = MOMENT_NEVER;
    move_apart(&w, FAR_MS);
    commit_all(&w);
    ask_round(&w, 2);
    exchange(&w, 0, 2);
    w.now_ms += ORDER_LEASE_MS;
    ask_round(&w, 2);
    exchange(&w, 1, 2); /* a new short lease, and node 0's older long one */
    tap_equal(order_of(&w, 2).lease_until_ms, 0);
    end(&w);
}

TAP_CASE(a_long_lease_needs_a_look_at_the_log_after_the_committer_was_told)
{
    struct world w;

    begin_members(&w, MEMBERS);
    tap_check(!order_of(&w, 0).distant);
    move_apart(&w, FAR_MS);
    tap_check(order_of(&w, 0).distant);
    tap_check(lease_from_round_ms(&w, 2) <= ORDER_LEASE_MS);
    commit_all(&w);
    tap_equal(lease_from_round_ms(&w, 2), LONG_MS);
    end(&w);
}

TAP_CASE(the_committer_knows_of_a_long_promise_after_its_link_has_ended)
{
    struct world w;

    begin_distant(&w, MEMBERS, FAR_MS);
    tap_equal(lease_from_round_ms(&w, 2), LONG_MS);
    unplug(&w, 0, 1);
    unplug(&w, 0, 2);
    tick_after(&w, LONG_MS);
    tap_check(order_of(&w, 0).distant);
    tick_after(&w, LONG_MS);
    tap_check(!order_of(&w, 0).distant);
    end(&w);
}

TAP_CASE(a_new_link_carries_no_event_under_a_long_promise)
{
    struct world w;

    begin_distant(&w, MEMBERS + 1, FAR_MS);
    tap_equal(lease_from_round_ms(&w, 2), LONG_MS);
    publish(&w, 0, 10);
    join(&w, 0, 3);
    tap_equal(vector_get(&w.nodes[3].have, origin_of(0)), 0);
    later(&w, ORDER_PROMISE_FOR(LONG_MS));
    run(&w);
    tap_equal(vector_get(&w.nodes[3].have, origin_of(0)), 10);
    end(&w);
}

TAP_CASE(no_lease_is_long_while_a_new_peer_may_have_forgotten_a_promise)
{
    struct world w;

    begin_distant(&w, MEMBERS, FAR_MS);
    unplug(&w, 0, 1);
    join(&w, 0, 1);
    set_distance(&w, 0, 1, FAR_MS);
    later(&w, ORDER_PROMISE_MS_MAX - 1);
    tick_all(&w);
    commit_all(&w);
    run(&w);
    tap_check(lease_from_round_ms(&w, 2) <= ORDER_LEASE_MS);
    later(&w, 1);
    commit_all(&w);
    tap_equal(lease_from_round_ms(&w, 2), LONG_MS);
    end(&w);
}

TAP_CASE(a_lone_distant_node_gets_no_promise_and_its_rounds_overlap)
{
    struct world w;

    begin_distant(&w, MEMBERS, 0);
    tap_check(lease_from_round_ms(&w, 2) < ORDER_LEASE_MS);
    for (size_t i = 0; i < REPLICATION_ASKS_MAX + 1; i++) {
        ask_round(&w, 2);
    }
    for (size_t node = 0; node < 2; node++) {
        (void)carry(&w, 2, node);
        (void)carry(&w, node, 2);
    }
    tap_equal(order_of(&w, 2).round, 1 + REPLICATION_ASKS_MAX);
    run(&w);
    tap_equal(order_of(&w, 2).round, w.nodes[2].request.round);
    later(&w, 2);
    publish(&w, 0, 10);
    exchange(&w, 0, 1);
    tap_equal(releasable(&w, 0), 10);
    end(&w);
}

/* Frames pass among nodes 0, 1 and 3, while node 2 gets none. */
static void run_without_node_2(struct world *w)
{
    for (int i = 0; i < 4; i++) {
        commit_all(w);
        exchange(w, 0, 3);
        exchange(w, 0, 1);
    }
}

TAP_CASE(a_new_link_reports_nothing_as_safe_under_an_earlier_promise)
{
    const uint64_t origin = event_origin_of(id(3), 3);
    struct vector safe;
    struct world w;

    begin_distant(&w, 4, FAR_MS);
    append(&w.nodes[3], origin, 10, 0);
    tap_equal(lease_from_round_ms(&w, 2), LONG_MS);
    plug(&w, 0, 3);
    run_without_node_2(&w);
    tap_equal(vector_get(&w.nodes[1].have, origin), 10);
    replication_releasable(w.nodes[3].replication, &safe);
    tap_equal(vector_get(&safe, origin), 0);
    later(&w, ORDER_PROMISE_FOR(LONG_MS));
    run(&w);
    replication_releasable(w.nodes[3].replication, &safe);
    tap_equal(vector_get(&safe, origin), 10);
    end(&w);
}

TAP_CASE(a_node_that_receives_nothing_stops_renewing_the_promises_to_it)
{
    struct world w;
    uint64_t waited_ms = 0;

    begin_distant(&w, MEMBERS, FAR_MS);
    tap_equal(lease_from_round_ms(&w, 2), LONG_MS);
    publish(&w, 0, 10);
    for (; releasable(&w, 0) == 0 && waited_ms < 5000; waited_ms += 100) {
        later(&w, 100);
        ask_round(&w, 2);
        (void)carry(&w, 2, 0);
        exchange(&w, 0, 1);
    }
    tap_check(waited_ms >= LONG_MS);
    tap_check(waited_ms <= ORDER_LEASE_MS_MAX / 2 + ORDER_PROMISE_MS_MAX);
    end(&w);
}

TAP_CASE(while_one_peer_refuses_a_long_lease_the_others_promise_none)
{
    struct world w;

    begin_members(&w, MEMBERS);
    w.nodes[1].replication->long_from_ms = MOMENT_NEVER;
    move_apart(&w, FAR_MS);
    commit_all(&w);
    for (int i = 0; i < 2; i++) {
        later(&w, ORDER_PROMISE_MS_MAX);
        ask_round(&w, 2);
        run(&w);
    }
    publish(&w, 0, 10);
    exchange(&w, 0, 1);
    later(&w, ORDER_PROMISE_MS);
    tap_equal(releasable(&w, 0), 10);

    w.nodes[1].replication->long_from_ms = 0;
    move_apart(&w, FAR_MS);
    commit_all(&w);
    ask_round(&w, 2);
    run(&w);
    tap_equal(lease_from_round_ms(&w, 2), LONG_MS);
    end(&w);
}

TAP_MAIN()
