/* SPDX-License-Identifier: Apache-2.0 */
/* Who asks whom, and what of that arrives. */
#include "cluster/replication/replication_state.h"
#include "tests/lib/replication_world.h"

/* What does not come is due to be asked for again. */
static void tick(struct world *w)
{
    pass(w, REPLICATION_RETRY_MS);
}

static void publish(struct world *w, size_t node, uint64_t sequence)
{
    struct node *n = &w->nodes[node];
    uint64_t origin = origin_of(node);

    append(n, origin, sequence, vector_get(&n->have, origin));
    replication_committed(n->replication, w->now_ms);
}

/* From one sequence to the last in steps. */
static void publish_all(struct world *w,
                        size_t node,
                        uint64_t step,
                        uint64_t last)
{
    for (uint64_t sequence = step; sequence <= last; sequence += step) {
        publish(w, node, sequence);
    }
}

static uint64_t has(const struct world *w, size_t node, size_t of)
{
    return vector_get(&w->nodes[node].have, origin_of(of));
}

TAP_CASE(what_was_there_before_comes_and_then_what_follows)
{
    struct world w;

    begin(&w, 2);
    publish(&w, 0, 10);
    publish(&w, 0, 20);
    join(&w, 0, 1);
    tap_equal(has(&w, 1, 0), 20);
    publish(&w, 0, 30);
    publish(&w, 1, 40);
    run(&w);
    tap_equal(has(&w, 1, 0), 30);
    tap_equal(has(&w, 0, 1), 40);
    tap_equal(w.nodes[1].received, 3);
    end(&w);
}

TAP_CASE(what_a_node_has_that_is_away_comes_from_another)
{
    struct world w;

    begin(&w, 3);
    plug(&w, 0, 1);
    publish(&w, 0, 10);
    run(&w);
    unplug(&w, 0, 1);
    join(&w, 1, 2);
    tap_equal(has(&w, 2, 0), 10);
    end(&w);
}

TAP_CASE(with_all_in_reach_each_event_comes_once)
{
    struct world w;

    begin(&w, 3);
    plug(&w, 0, 1);
    plug(&w, 0, 2);
    join(&w, 1, 2);
    publish(&w, 0, 10);
    run(&w);
    publish(&w, 0, 20);
    run(&w);
    tap_equal(has(&w, 1, 0), 20);
    tap_equal(has(&w, 2, 0), 20);
    tap_equal(w.nodes[1].received, 2);
    tap_equal(w.nodes[2].received, 2);
    end(&w);
}

/* Of an origin's events, those that `node` knows to have their copies. */
static uint64_t safe(const struct world *w, size_t node, uint64_t origin)
{
    return vector_get(&w->nodes[node].replication->safe, origin);
}

TAP_CASE(safe_is_what_as_many_nodes_have_as_it_needs)
{
    const uint64_t two = origin_of(0);
    struct world w;

    begin(&w, 3);
    publish(&w, 0, 10);
    tap_equal(safe(&w, 0, two), 0);
    join(&w, 0, 1);
    tap_equal(safe(&w, 0, two), 10);
    publish(&w, 0, 20);
    tap_equal(safe(&w, 0, two), 10);
    run(&w);
    tap_equal(safe(&w, 0, two), 20);
    /* Who has it from another node knows of two that have it. */
    tap_equal(safe(&w, 1, two), 20);
    /* It stays so, whoever ends. */
    unplug(&w, 0, 1);
    publish(&w, 0, 30);
    tap_equal(safe(&w, 0, two), 20);
    end(&w);
}

TAP_CASE(who_knows_of_the_third_copy_tells_the_others)
{
    const uint64_t three = event_origin_of(id(0), 3);
    struct world w;

    begin(&w, 3);
    join(&w, 0, 1);
    append(&w.nodes[0], three, 10, 0);
    replication_committed(w.nodes[0].replication, w.now_ms);
    run(&w);
    tap_equal(safe(&w, 0, three), 0);
    tap_equal(safe(&w, 1, three), 0);
    /* Node 2 is linked with node 1 alone. */
    join(&w, 1, 2);
    tick(&w);
    tap_equal(safe(&w, 2, three), 10);
    tap_equal(safe(&w, 1, three), 10);
    tap_equal(safe(&w, 0, three), 10);
    end(&w);
}

TAP_CASE(what_was_visible_before_a_start_is_safe_with_fewer_nodes_than_copies)
{
    const uint64_t seven = event_origin_of(id(0), 7);
    struct replication_options options;
    struct world w;

    begin(&w, 2);
    append(&w.nodes[0], seven, 10, 0);
    options = world_options(&w, 0);
    options.visible = world_have;
    replication_free(w.nodes[0].replication);
    w.nodes[0].replication = replication_new(&options);
    append(&w.nodes[0], seven, 20, 10);
    join(&w, 0, 1);
    tick(&w);
    tap_equal(vector_get(&w.nodes[1].have, seven), 20);
    tap_equal(safe(&w, 0, seven), 10);
    tap_equal(safe(&w, 1, seven), 10);
    end(&w);
}

TAP_CASE(a_damaged_last_event_that_was_passed_over_is_not_safe_after_a_start)
{
    const uint64_t seven = event_origin_of(id(0), 7);
    struct replication_options options;
    struct world w;

    begin(&w, 2);
    append(&w.nodes[0], seven, 10, 0);
    append(&w.nodes[0], seven, 20, 10);
    *lost(&w.nodes[0], seven, 20) = true;
    options = world_options(&w, 0);
    options.visible = world_have;
    replication_free(w.nodes[0].replication);
    w.nodes[0].replication = replication_new(&options);
    tap_equal(safe(&w, 0, seven), 0);
    end(&w);
}

/* The last time, and from where to where. */
static bool has_skipped(const struct node *n, uint64_t from, uint64_t to)
{
    return n->skipped_from == from && n->skipped_to == to;
}

/* Nodes 0 and 1 have 10, 20, 30, 40 of node 0, node 2 has nothing. */
static void begin_lagging(struct world *w)
{
    begin(w, 3);
    plug(w, 0, 1);
    publish_all(w, 0, 10, 40);
    run(w);
    tap_equal(has(w, 1, 0), 40);
}

TAP_CASE(what_one_lacks_is_asked_of_another)
{
    struct world w;

    begin_lagging(&w);
    *lost(&w.nodes[0], origin_of(0), 20) = true;
    *lost(&w.nodes[1], origin_of(0), 30) = true;
    plug(&w, 0, 2);
    join(&w, 1, 2);
    tick(&w);
    tap_equal(has(&w, 2, 0), 40);
    tap_equal(w.nodes[2].skipped_to, 0);
    tap_equal(w.nodes[2].count, 4);
    end(&w);
}

TAP_CASE(two_that_lack_something_are_not_asked_in_turn_while_nothing_is_stored)
{
    struct world w;

    begin_lagging(&w);
    *lost(&w.nodes[0], origin_of(0), 20) = true;
    *lost(&w.nodes[1], origin_of(0), 30) = true;
    w.nodes[2].refused = origin_of(0);
    plug(&w, 0, 2);
    join(&w, 1, 2); /* which comes to rest */
    pass(&w, REPLICATION_RETRY_MS);
    w.nodes[2].refused = 0;
    pass(&w, REPLICATION_RETRY_MS);
    tick(&w);
    tap_equal(w.nodes[2].skipped_to, 0);
    tap_equal(w.nodes[2].count, 4);
    end(&w);
}

TAP_CASE(what_nobody_has_is_skipped_and_no_more)
{
    struct world w;

    begin_lagging(&w);
    *lost(&w.nodes[0], origin_of(0), 20) = true;
    *lost(&w.nodes[0], origin_of(0), 30) = true;
    *lost(&w.nodes[1], origin_of(0), 20) = true;
    plug(&w, 0, 2);
    join(&w, 1, 2);
    tick(&w);
    tick(&w);
    tap_equal(has(&w, 2, 0), 40);
    tap_check(has_skipped(&w.nodes[2], 10, 20));
    tap_equal(w.nodes[2].count, 3);
    end(&w);
}

/* Node 2 is linked to node 1 only, which lacks 20, and knows that node 0 lives.
 */
static void begin_awaiting(struct world *w)
{
    begin_lagging(w);
    *lost(&w->nodes[1], origin_of(0), 20) = true;
    replication_await(w->nodes[2].replication, true);
    join(w, 1, 2);
}

TAP_CASE(what_a_member_without_a_link_may_have_is_not_skipped_yet)
{
    struct world w;

    begin_awaiting(&w);
    tap_equal(has(&w, 2, 0), 10);
    tap_equal(w.nodes[2].skipped_to, 0);
    join(&w, 0, 2);
    tap_equal(has(&w, 2, 0), 40);
    tap_equal(w.nodes[2].skipped_to, 0);
    tap_equal(w.nodes[2].count, 4);
    end(&w);
}

TAP_CASE(a_member_that_gets_no_link_is_not_waited_for_for_ever)
{
    struct world w;

    begin_awaiting(&w);
    for (uint64_t ms = 0; ms < REPLICATION_PATIENCE_MS;
         ms += REPLICATION_RETRY_MS) {
        tap_equal(w.nodes[2].skipped_to, 0);
        tick(&w);
    }
    tap_equal(has(&w, 2, 0), 40);
    tap_check(has_skipped(&w.nodes[2], 10, 20));
    end(&w);
}

TAP_CASE(what_is_missing_at_the_end_is_told_as_well)
{
    struct world w;

    begin_lagging(&w);
    unplug(&w, 0, 1);
    *lost(&w.nodes[1], origin_of(0), 30) = true;
    *lost(&w.nodes[1], origin_of(0), 40) = true;
    join(&w, 1, 2);
    tap_equal(has(&w, 2, 0), 40);
    tap_check(has_skipped(&w.nodes[2], 20, 40));
    end(&w);
}

TAP_CASE(an_own_node_that_was_set_back_is_not_waited_for)
{
    struct world w;

    begin_lagging(&w);
    unplug(&w, 0, 1);
    set_back(&w.nodes[0]);
    join(&w, 0, 2);
    join(&w, 1, 2);
    tick(&w);
    tap_equal(has(&w, 2, 0), 40);
    tap_equal(has(&w, 0, 0), 40);
    end(&w);
}

TAP_CASE(who_is_silent_is_not_the_only_one_that_is_asked)
{
    struct world w;

    begin_lagging(&w);
    plug(&w, 0, 2);
    join(&w, 1, 2);
    tap_equal(has(&w, 2, 0), 40);
    /* Node 1 has more, which node 0 was set back from. */
    append(&w.nodes[1], origin_of(0), 50, 40);
    unplug(&w, 0, 1);
    replication_committed(w.nodes[1].replication, w.now_ms);
    run(&w);
    tick(&w);
    tick(&w);
    tap_equal(has(&w, 2, 0), 50);
    end(&w);
}

TAP_CASE(what_is_in_flight_is_bounded_and_taken_off)
{
    struct world w;

    begin(&w, 2);
    w.inflight_max = 500;
    publish_all(&w, 0, 1, 20);
    join(&w, 0, 1);
    tap_equal(has(&w, 1, 0), 20);
    tap_equal(w.nodes[1].received, 20);
    tap_equal(link_inflight_bytes(w.nodes[0].cables[1].link), 0);
    end(&w);
}

/* As those are that wait for copies, when no more of them may. */
/* A page fits the room that is left, but not with the heads of many frames. */
TAP_CASE(a_frame_that_a_full_link_refuses_is_sent_later)
{
    struct world w;

    begin(&w, 3);
    w.inflight_max = 40 * sizeof(struct body);
    for (uint64_t sequence = 1; sequence <= 30; sequence++) {
        append(&w.nodes[0], origin_of(0), sequence, sequence - 1);
        append(&w.nodes[0], origin_of(2), sequence, sequence - 1);
        if (sequence == 1) {
            join(&w, 0, 1); /* node 1 requests both origins */
        }
    }
    replication_committed(w.nodes[0].replication, w.now_ms);
    run(&w);
    tap_equal(w.nodes[1].gaps, 0);
    tap_equal(w.nodes[1].count, 60);
    end(&w);
}

TAP_CASE(what_is_not_taken_keeps_no_other_origin_waiting)
{
    struct world w;

    begin(&w, 2);
    w.inflight_max = 500;
    w.nodes[1].refused = origin_of(0);
    publish_all(&w, 0, 1, 20);
    append_all(&w.nodes[0], id(0), 1, 20);
    replication_committed(w.nodes[0].replication, w.now_ms);
    join(&w, 0, 1);
    tick(&w);
    tick(&w);
    tap_equal(has(&w, 1, 0), 0);
    tap_equal(vector_get(&w.nodes[1].have, id(0)), 20);
    w.nodes[1].refused = 0;
    tick(&w);
    tick(&w);
    tap_equal(has(&w, 1, 0), 20);
    end(&w);
}

TAP_CASE(after_a_second_request_a_frame_still_names_the_events_in_flight)
{
    struct world w;

    begin(&w, 3);
    append(&w.nodes[0], origin_of(2), 10, 0);
    w.nodes[1].refused = origin_of(2);
    join(&w, 0, 1);
    tap_equal(w.nodes[1].received, 1);
    append(&w.nodes[0], origin_of(0), 20, 0);
    replication_committed(w.nodes[0].replication, w.now_ms);
    run(&w);
    tap_equal(w.nodes[0].wants, 2);
    tap_check(w.nodes[1].follows);
    end(&w);
}

TAP_CASE(a_node_has_caught_up_when_it_has_what_its_peers_had)
{
    struct world w;

    begin(&w, 2);
    w.inflight_max = 500;
    tap_check(replication_caught_up(w.nodes[1].replication));
    publish_all(&w, 0, 1, 20);
    plug(&w, 0, 1);
    for (int i = 0; i < 4; i++) {
        (void)carry(&w, 0, 1);
        (void)carry(&w, 1, 0);
    }
    tap_check(has(&w, 1, 0) < 20);
    tap_check(!replication_caught_up(w.nodes[1].replication));
    run(&w);
    tap_check(replication_caught_up(w.nodes[1].replication));
    end(&w);
}

#define LAG_MS 3000

/* Lets time pass, with as many looks as a node takes. Returns the last one. */
static bool lags_after(struct world *w, uint64_t ms, bool presumed)
{
    struct node *n = &w->nodes[1];
    bool lags = false;

    for (uint64_t end_ms = w->now_ms + ms; w->now_ms < end_ms;) {
        pass(w, 250);
        lags = replication_lags(n->replication,
                                n->cables[0].peer,
                                w->now_ms,
                                LAG_MS,
                                presumed,
                                false);
    }
    return lags;
}

TAP_CASE(a_node_lags_only_while_a_peer_holds_what_it_lacks)
{
    struct world w;

    begin(&w, 2);
    publish(&w, 0, 10);
    join(&w, 0, 1);
    tap_check(!lags_after(&w, 10 * LAG_MS, true));
    w.nodes[1].refused = origin_of(0);
    publish(&w, 0, 20);
    tap_check(!lags_after(&w, LAG_MS, false));
    tap_check(lags_after(&w, 250, false));
    w.nodes[1].refused = 0;
    tap_check(!lags_after(&w, 2 * REPLICATION_RETRY_MS + 500, true));
    end(&w);
}

TAP_CASE(a_new_link_does_not_end_a_lag)
{
    struct world w;

    begin(&w, 2);
    w.now_ms += LAG_MS;
    w.nodes[1].refused = origin_of(0);
    publish(&w, 0, 10);
    join(&w, 0, 1);
    tap_check(lags_after(&w, 250, true));
    tap_check(!lags_after(&w, 250, false));
    end(&w);
}

/* As when another was asked before, and went on for a while. */
TAP_CASE(what_comes_twice_does_not_hold_up_what_follows)
{
    struct world w;
    struct node *n = &w.nodes[1];
    const struct peer_frame late = {.kind = PEER_EVENTS,
                                    .events = {.origin = origin_of(0)}};

    begin(&w, 2);
    publish(&w, 0, 1);
    join(&w, 0, 1);
    tick(&w);
    replication_frame(n->replication, w.now_ms, n->cables[0].peer, &late);
    tick(&w);
    publish(&w, 0, 2);
    run(&w);
    tap_equal(has(&w, 1, 0), 2);
    end(&w);
}

/* Or a peer would have, and tell of, what we do not know to have. */
TAP_CASE(what_the_log_has_is_sent_once_replication_knows_of_it)
{
    struct world w;
    struct node *n = &w.nodes[0];

    begin(&w, 2);
    join(&w, 0, 1);
    publish(&w, 0, 1);
    run(&w);
    append(n, origin_of(0), 2, 1);
    replication_pump(n->replication, n->cables[1].peer);
    tap_check(!carry(&w, 0, 1));
    replication_committed(n->replication, w.now_ms);
    run(&w);
    tap_equal(has(&w, 1, 0), 2);
    tap_equal(replication_takers(n->replication), 1);
    end(&w);
}

TAP_CASE(a_peer_that_knows_too_many_origins_takes_none_more)
{
    for (size_t more = 0; more < 2; more++) {
        struct world w;

        begin(&w, 2);
        for (size_t i = 0; w.nodes[1].have.count + EVENT_COPIES_MAX <
                           REPLICATION_ORIGINS_MAX + more;
             i++) {
            (void)vector_raise(&w.nodes[1].have, origin_of(10 + i), 1);
        }
        join(&w, 0, 1);
        tap_equal(replication_takers(w.nodes[0].replication), 1 - more);
        tap_equal(replication_shut_out(w.nodes[0].replication), more == 1);
        end(&w);
    }
}

/* Node 2 has gone for good, and node 0 has forgotten it. */
TAP_CASE(what_the_log_has_pruned_is_not_asked_for_again)
{
    const struct vector *v;
    struct world w;

    begin(&w, 4);
    publish(&w, 2, 10);
    plug(&w, 2, 0);
    join(&w, 2, 1);
    unplug(&w, 2, 0);
    unplug(&w, 2, 1);
    vector_remove(&w.nodes[0].have, origin_of(2));
    (void)vector_raise(&w.nodes[0].have, VECTOR_FLOOR, 10);
    join(&w, 0, 1);
    tick(&w);
    tap_equal(w.nodes[0].received, 1);
    tap_check(replication_caught_up(w.nodes[0].replication));
    tap_check(replication_caught_up(w.nodes[1].replication));
    v = replication_peer_have(w.nodes[0].cables[1].peer);
    tap_check(!vector_knows(v, origin_of(2)));
    v = replication_peer_have(w.nodes[1].cables[0].peer);
    tap_equal(vector_get(v, VECTOR_FLOOR), 0); /* each one's own */

    /* It comes back after all. */
    publish(&w, 2, 20);
    join(&w, 2, 0);
    tap_equal(has(&w, 0, 2), 20);
    tap_equal(has(&w, 1, 2), 20);
    tap_equal(w.nodes[0].received, 2);
    end(&w);
}

TAP_CASE(a_node_that_was_set_back_and_went_on_alone_hears_what_it_misses)
{
    struct world w;

    begin(&w, 2);
    append_all(&w.nodes[1], origin_of(0), 10, 50);
    publish(&w, 0, 10);
    publish(&w, 0, 20);
    publish(&w, 0, 60); /* behind 20 */
    publish(&w, 0, 70);
    join(&w, 0, 1);
    tap_equal(w.nodes[0].forked_from, 20);
    tap_equal(w.nodes[0].forked_to, 50);
    tap_equal(w.nodes[1].forked_to, 0);
    tap_equal(has(&w, 1, 0), 70);
    tap_equal(has(&w, 0, 0), 70);
    end(&w);
}

TAP_CASE(who_has_all_of_a_node_that_was_set_back_misses_nothing)
{
    const uint64_t origin = origin_of(0);
    struct world w;

    begin(&w, 3);
    for (size_t node = 1; node < 3; node++) {
        append(&w.nodes[node], origin, 10, 0);
        append(&w.nodes[node], origin, 50, 10);
    }
    append(&w.nodes[1], origin, 60, 10);
    join(&w, 1, 2);
    tap_equal(has(&w, 2, 0), 60);
    tap_equal(w.nodes[1].forked_to, 0);
    tap_equal(w.nodes[2].forked_to, 0);
    end(&w);
}

TAP_CASE(what_stands_far_from_its_mark_is_looked_for_all_the_same)
{
    const uint64_t origin = origin_of(0);
    struct world w;

    begin(&w, 3);
    w.nodes[1].coarse = true;
    append(&w.nodes[1], origin, 10, 0);
    for (uint64_t n = 1; n <= 4; n++) {
        append_heavy(&w.nodes[1], id(1), n, n - 1, REPLICATION_PAGE_BYTES / 2);
    }
    append(&w.nodes[1], origin, 50, 10);
    append(&w.nodes[1], origin, 60, 10);
    append(&w.nodes[2], origin, 10, 0);
    append(&w.nodes[2], origin, 50, 10);
    join(&w, 1, 2);
    tap_equal(has(&w, 2, 0), 60);
    tap_equal(w.nodes[1].forked_to, 0);
    end(&w);
}

/* Its floor is above what it had of one of them: nothing of that is missing. */
TAP_CASE(what_a_peer_prunes_first_is_not_skipped)
{
    struct world w;

    begin(&w, 4);
    append(&w.nodes[0], id(2), 10, 0);
    append(&w.nodes[0], id(3), 20, 0);
    join(&w, 0, 1);
    tap_equal(w.nodes[1].received, 2);
    vector_remove(&w.nodes[0].have, id(2));
    vector_remove(&w.nodes[0].have, id(3));
    (void)vector_raise(&w.nodes[0].have, VECTOR_FLOOR, 20);
    replication_committed(w.nodes[0].replication, w.now_ms);
    run(&w);
    tick(&w);
    tap_equal(w.nodes[1].skipped_to, 0);
    tap_equal(vector_get(&w.nodes[1].have, id(2)), 10);
    end(&w);
}

/* What a peer has pruned it has by its floor, which is no event's. */
TAP_CASE(a_node_that_was_pruned_has_not_been_set_back)
{
    struct world w;

    begin(&w, 2);
    publish(&w, 0, 10);
    (void)vector_raise(&w.nodes[1].have, VECTOR_FLOOR, 15);
    publish(&w, 0, 20);
    join(&w, 0, 1);
    tap_equal(w.nodes[0].forked_to, 0);
    tap_equal(has(&w, 1, 0), 20);
    end(&w);
}

TAP_CASE(a_node_gets_its_own_events_back)
{
    struct world w;

    begin_lagging(&w);
    unplug(&w, 0, 1);
    set_back(&w.nodes[0]);
    join(&w, 0, 1);
    tick(&w);
    tap_equal(has(&w, 0, 0), 40);
    end(&w);
}

TAP_MAIN()
