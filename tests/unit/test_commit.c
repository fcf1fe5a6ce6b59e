/* SPDX-License-Identifier: Apache-2.0 */
/* The committer on a log of its own: what becomes visible when, and what
 * publishers are told. */
#include "src/node/commit/commit_state.h"
#include "tests/lib/commit_world.h"

TAP_CASE(alone_an_event_is_visible_with_its_commit)
{
    begin();
    publish("a", COPIES_2);
    publish("b", DISK);
    tap_check(commit_waiting(w.commit));
    expect_after(0, "b a", "b a");
    tap_check(w.all);
    tap_check(!commit_waiting(w.commit));
    tap_check(had(OWN) > 0);
    tap_check(had(IDENTITY) > 0);
    tap_equal(commit_take_appended(w.commit), 2);
    tap_equal(commit_take_appended(w.commit), 0);
    end();
}

TAP_CASE(an_event_waits_for_its_copies_and_others_behind_it)
{
    begin_clustered(2);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    tap_check(!w.all);
    tap_equal(commit_under_way(w.commit), 1);
    publish("b", DISK);
    expect_after(10, "", "");
    tap_equal(commit_under_way(w.commit), 1);
    tap_equal(commit_deadline_ms(w.commit), 5 + TIMEOUT_MS);
    copies_are_there(OWN, had(OWN));
    expect_after(0, "a b", "a b");
    tap_equal(commit_under_way(w.commit), 0);
    tap_equal(commit_deadline_ms(w.commit), MOMENT_NEVER);
    end();
}

TAP_CASE(without_copies_in_time_others_go_on_and_its_event_comes_last)
{
    begin_clustered(2);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    publish("b", COPIES_2);
    publish("c", DISK);
    expect_after(10, "", "");
    expect_after(TIMEOUT_MS - 10, "c", "a:unknown b:unknown c");
    copies_are_there(OWN, had(OWN));
    expect_after(0, "a b", "");
    end();
}

TAP_CASE(no_event_overtakes_a_deferred_one_of_the_spare_origin)
{
    static const struct order_state settled = {.lease_until_ms = MOMENT_NEVER,
                                               .round_of_members = UINT64_MAX,
                                               .peers = 1};
    const uint64_t spare = event_origin_spare(IDENTITY);

    begin_clustered(2);
    commit_own_doubt(w.commit, 1);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    expect_after(TIMEOUT_MS, "", "a:unknown");
    commit_order(w.commit, &settled);
    publish("b", COPIES_2);
    step_after(0);
    copies_are_there(OWN, had(OWN));
    expect_after(0, "", "");
    copies_are_there(spare, had(spare));
    expect_after(0, "a b", "");
    step_after(0);
    tap_check(!commit_request(w.commit).in_doubt);
    end();
}

TAP_CASE(what_was_deferred_keeps_its_order_at_new_places)
{
    begin_clustered(2);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    expect_after(TIMEOUT_MS, "", "a:unknown");
    publish("b", COPIES_2);
    publish("c", DISK);
    expect_after(1, "c", "b:unknown c");
    copies_are_there(OWN, had(OWN) - 1);
    expect_after(1, "a", "");
    copies_are_there(OWN, had(OWN));
    expect_after(1, "b", "");
    tap_equal(w.last_place, 5);
    tap_equal(w.visible_place, 5);
    publish("d", DISK);
    expect_after(1, "d", "d");
    end();
}

/* The peer's events from `first` to `last`, as large as can be. */
static void large_from_peer(uint64_t first, uint64_t last, uint64_t apart_ms)
{
    static const uint8_t content[LOG_RECORD_BYTES_MAX];

    for (uint64_t n = first; n <= last; n++) {
        commit_store(
            w.commit,
            batch_of(PEER, bytes_of(content, sizeof(content)), n - 1, n));
        step_after(apart_ms);
    }
}

/* The rest is asked for again. */
TAP_CASE(of_a_peers_events_no_more_is_deferred_than_can_be_moved_at_once)
{
    const uint64_t count = 2 * LOG_BATCH_BYTES_MAX / LOG_RECORD_BYTES_MAX;
    uint64_t taken;

    begin_clustered(2);
    large_from_peer(1, count, TIMEOUT_MS / 8);
    taken = had(PEER);
    tap_check(taken > 0);
    tap_equal(shown(PEER), 0);
    copies_are_there(PEER, count);
    step_after(0);
    tap_equal(shown(PEER), taken);
    large_from_peer(taken + 1, count, 0);
    tap_equal(shown(PEER), count);
    end();
}

TAP_CASE(what_needs_more_nodes_than_are_in_reach_is_not_begun)
{
    begin_clustered(2);
    publish("a", COPIES_3);
    publish("b", COPIES_2);
    publish("c", DISK);
    expect_after(0, "c", "a:unreachable c");
    copies_are_there(OWN, had(OWN));
    expect_after(0, "b", "b");
    commit_cluster(w.commit, &none, 1);
    publish("d", COPIES_2);
    expect_after(0, "", "d:unreachable");
    commit_cluster(w.commit, &none, 0); /* nobody takes anything of ours */
    publish("e", DISK);
    expect_after(0, "", "e:unreachable");
    end();
}

TAP_CASE(by_a_wrong_clock_nothing_is_named)
{
    begin_clustered(2);
    w.now.wall_ms += 3600000;
    commit_clock(w.commit, true);
    publish("a", COPIES_2);
    publish("b", DISK);
    from_peer("one", 0, 10);
    expect_after(0, "", "b:untimely a:untimely");
    tap_equal(had(PEER), 10);
    w.now.wall_ms -= 3600000;
    commit_clock(w.commit, false);
    copies_are_there(PEER, 10);
    publish("c", DISK);
    expect_after(0, "one c", "c");
    tap_check(event_sequence_ms(had(IDENTITY)) <= w.now.wall_ms);
    end();
}

/* Each number of copies is an origin of its own. */
TAP_CASE(what_needs_more_copies_does_not_hold_up_what_needs_fewer)
{
    uint64_t three = IDENTITY + 2;

    begin_clustered(3);
    publish("a", COPIES_3);
    publish("b", COPIES_2);
    expect_after(0, "", "");
    tap_equal(commit_under_way(w.commit), 2);
    copies_are_there(OWN, had(OWN));
    expect_after(0, "b", "b");
    tap_equal(shown(three), 0);
    copies_are_there(three, had(three));
    expect_after(0, "a", "a");
    end();
}

TAP_CASE(a_peers_events_are_taken_in_order_only)
{
    begin();
    from_peer("one", 0, 10);
    from_peer("three", 20, 30);
    from_peer("two", 10, 20);
    from_peer("two", 10, 20);
    expect_after(0, "one two", "");
    from_peer("three", 20, 30);
    expect_after(0, "three", "");
    end();
}

TAP_CASE(a_peers_event_is_visible_when_its_copies_are_there)
{
    begin_clustered(2);
    from_peer("one", 0, 10);
    expect_after(0, "", "");
    tap_equal(had(PEER), 10);
    tap_equal(shown(PEER), 0);
    copies_are_there(PEER, 10);
    expect_after(0, "one", "");
    end();
}

TAP_CASE(a_peers_unsafe_event_soon_gives_way_to_one_that_needs_no_copy)
{
    begin_clustered(2);
    from_peer("one", 0, 10);
    publish("a", DISK);
    expect_after(0, "", "");
    tap_equal(commit_deadline_ms(w.commit), w.now.mono_ms + VISIBILITY_PEER_MS);
    expect_after(VISIBILITY_PEER_MS - 1, "", "");
    expect_after(1, "a", "a");
    copies_are_there(PEER, 10);
    expect_after(0, "one", "");
    end();
}

TAP_CASE(a_peers_unsafe_event_keeps_its_place_before_those_that_need_copies)
{
    begin_clustered(2);
    from_peer("one", 0, 10);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    expect_after(TIMEOUT_MS - 1, "", "");
    copies_are_there(PEER, 10);
    copies_are_there(OWN, had(OWN));
    expect_after(0, "one a", "a");
    tap_equal(w.last_place, 2);
    end();
}

/* The peer may have acknowledged its event, and only the news is late. */
TAP_CASE(it_also_does_after_it_has_let_one_without_copies_pass)
{
    for (int arrives = 0; arrives < 2; arrives++) {
        begin_clustered(2);
        from_peer("one", 0, 10);
        publish("a", DISK);
        expect_after(0, "", "");
        expect_after(VISIBILITY_PEER_MS, "a", "a");
        publish("b", COPIES_2);
        expect_after(0, "", "");
        copies_are_there(OWN, had(OWN));
        expect_after(0, "", "");
        if (arrives) {
            copies_are_there(PEER, 10);
            expect_after(0, "one b", "b");
        } else {
            uint64_t left_ms = TIMEOUT_MS - VISIBILITY_PEER_MS;

            tap_equal(commit_deadline_ms(w.commit), w.now.mono_ms + left_ms);
            expect_after(left_ms, "b", "b");
        }
        end();
    }
}

TAP_CASE(a_full_backlog_refuses_nothing_while_own_events_have_time)
{
    begin_clustered(2);
    from_peer("one", 0, 10);
    publish("a", DISK);
    expect_after(0, "", "");
    publish("b", COPIES_2);
    expect_after(VISIBILITY_PEER_MS, "a", "a");
    w.commit->visibility.unsafe_bytes += VISIBILITY_BYTES_MAX;
    publish("c", COPIES_2);
    expect_after(0, "", "");
    expect_after(TIMEOUT_MS, "", "b:unknown");
    expect_after(0, "", "c:unreachable");
    end();
}

TAP_CASE(what_is_lost_is_skipped_and_told)
{
    begin();
    skip_of_peer(0, 50);
    expect_after(0, "skip:50", "");
    tap_equal(commit_take_appended(w.commit), 1);
    from_peer("next", 50, 60);
    expect_after(0, "next", "");
    tap_equal(shown(PEER), 60);
    end();
}

TAP_CASE(a_skip_counts_only_from_what_is_there)
{
    begin();
    skip_of_peer(10, 50);
    expect_after(0, "", "");
    tap_equal(had(PEER), 0);
    from_peer("one", 0, 10);
    skip_of_peer(10, 50);
    from_peer("late", 10, 20);
    expect_after(0, "one", "");
    expect_after(0, "skip:50", "");
    skip_of_peer(10, 50);
    expect_after(0, "", "");
    tap_check(!commit_waiting(w.commit));
    end();
}

TAP_CASE(a_fork_is_kept_and_is_no_skip)
{
    begin();
    from_peer("before", 0, 10);
    from_peer("later", 10, 60);
    commit_store(w.commit, batch_new_fork(&w.intake, 1, PEER, 10, 50));
    expect_after(0, "before later", "");
    expect_after(0, "", "");
    tap_equal(vector_get(&w.forked, PEER), 50);
    tap_equal(had(PEER), 60);
    tap_check(!commit_waiting(w.commit));
    end();
}

TAP_CASE(what_the_log_has_pruned_is_pruned_from_what_is_visible)
{
    struct vector have = {0};
    struct batch *batch;

    begin_clustered(2);
    copies_are_there(PEER, 10);
    from_peer("one", 0, 10);
    expect_after(0, "one", "");
    tap_check(vector_knows(&w.visible, PEER));
    (void)vector_raise(&have, OWN, 0);
    (void)vector_raise(&have, VECTOR_FLOOR, 20);
    commit_prune(w.commit, &have);
    tap_check(!vector_knows(&w.visible, PEER));
    tap_equal(shown(PEER), 20);
    batch = commit_take(w.commit);
    tap_check(batch != NULL && vector_equal(batch->have, &have));
    batch_unref(batch);
    tap_check(commit_take(w.commit) == NULL);
    end();
}

TAP_CASE(a_skip_waits_behind_what_is_pending_before_it)
{
    begin_clustered(2);
    from_peer("one", 0, 10);
    expect_after(0, "", "");
    skip_of_peer(10, 50);
    from_peer("two", 50, 60);
    expect_after(1, "", "");
    expect_after(TIMEOUT_MS, "", "");
    skip_of_peer(60, 70);
    expect_after(1, "", "");
    tap_equal(shown(PEER), 0);
    copies_are_there(PEER, 70);
    expect_after(1, "one skip:50 two skip:70", "");
    end();
}

TAP_CASE(what_left_the_log_while_it_was_pending_is_told)
{
    begin_clustered(2);
    defer("two", 10, 20);
    defer("four", 30, 40);
    tap_check(vector_raise(&w.have, PEER, 50));
    commit_deferred(w.commit, &w.have);
    expect_after(0, "", "");
    copies_are_there(PEER, 50);
    expect_after(0, "skip:10 two skip:30 four skip:50", "");
    tap_equal(shown(PEER), 50);
    end();
}

TAP_CASE(of_pending_events_that_have_all_left_the_log_none_is_waited_for)
{
    begin_clustered(2);
    tap_check(vector_raise(&w.have, PEER, 50));
    commit_deferred(w.commit, &w.have);
    expect_after(0, "skip:50", "");
    end();
}

TAP_CASE(a_full_log_refuses_own_events_and_drops_those_of_peers)
{
    begin();
    w.append_rc = RC_NO_SPACE;
    publish("a", COPIES_2);
    from_peer("one", 0, 10);
    skip_of_peer(10, 50);
    expect_after(0, "", "a:refused");
    tap_check(!commit_waiting(w.commit));
    w.append_rc = 0;
    from_peer("one", 0, 10);
    expect_after(0, "one", "");
    end();
}

TAP_CASE(a_log_that_is_full_for_a_skip_takes_what_else_it_can)
{
    begin();
    w.skip_rc = RC_NO_SPACE;
    skip_of_peer(0, 50);
    publish("a", DISK);
    expect_after(0, "a", "a");
    tap_check(!commit_waiting(w.commit));
    w.skip_rc = 0;
    skip_of_peer(0, 50);
    expect_after(0, "skip:50", "");
    end();
}

TAP_CASE(an_older_own_event_does_not_come_behind_a_new_one)
{
    begin();
    w.now.wall_ms = 900001;
    publish("new", COPIES_2);
    commit_store(w.commit, batch_of(OWN, bytes_text("old"), 0, EARLIER));
    expect_after(0, "old", "");
    tap_check(commit_waiting(w.commit));
    expect_after(0, "new", "new");
    tap_equal(w.events[2]->predecessor, EARLIER);
    end();
}

TAP_CASE(own_events_of_an_earlier_life_come_before_new_ones)
{
    begin();
    commit_store(w.commit, batch_of(OWN, bytes_text("old"), 0, EARLIER));
    expect_after(0, "old", "");
    publish("new", COPIES_2);
    expect_after(0, "new", "new");
    tap_check(had(OWN) > EARLIER);
    tap_equal(w.events[2]->predecessor, EARLIER);
    end();
}

TAP_CASE(what_still_waits_at_the_end_is_taken_off_the_intake)
{
    begin();
    publish("a", COPIES_2);
    from_peer("one", 0, 10);
    end();
}

TAP_CASE(what_waits_for_copies_is_off_the_intake_until_it_is_visible)
{
    struct why why;
    size_t behind;

    begin_clustered(2);
    publish("a", COPIES_2);
    tap_check(charged() > 0);
    expect_after(0, "", "");
    tap_equal(charged(), 0);
    publish("b", DISK);
    behind = charged();
    expect_after(0, "", "");
    tap_equal(charged(), behind);
    /* Deferred, and still not charged. */
    expect_after(TIMEOUT_MS, "b", "a:unknown b");
    tap_equal(charged(), 0);
    copies_are_there(OWN, had(OWN));
    (void)commit_begin(w.commit, w.now, &why);
    tap_equal(commit_step(w.commit, w.now, &why), 0);
    tap_check(charged() > 0);
    expect_after(0, "a", "");
    tap_equal(charged(), 0);
    publish("c", COPIES_2);
    expect_after(0, "", "");
    end();
}

TAP_CASE(a_repeat_of_what_is_not_known_to_be_safe_is_refused)
{
    begin_clustered(2);
    publish_keyed("a", COPIES_2, "k");
    expect_after(0, "", "");
    publish_keyed("b", COPIES_2, "k");
    expect_after(1, "", "");
    expect_after(TIMEOUT_MS, "", "a:unknown b:unknown");
    publish_keyed("c", COPIES_2, "k");
    expect_after(1, "", "c:unknown");
    copies_are_there(OWN, had(OWN));
    expect_after(1, "a", "");
    publish_keyed("d", COPIES_2, "k");
    expect_after(1, "", "d");
    end();
}

TAP_CASE(memory_is_answered_before_the_log_once_names_are_reserved)
{
    begin();
    publish("a", EARLY);
    expect_after(0, "a", "a");
    tap_check(w.reserved > had(IDENTITY));

    publish_keyed("b", EARLY, "k");
    publish("c", DISK);
    publish_keyed("d", EARLY, "k");
    expect_after(1, "b c", "b:early d:early c");

    /* What was reserved has gone by: it waits for the next. */
    publish("e", EARLY);
    expect_after(60000, "e", "e");
    publish("f", EARLY);
    expect_after(1, "f", "f:early");
    tap_equal(commit_take_lost(w.commit), 0);
    end();
}

TAP_CASE(memory_that_the_log_refuses_is_lost_once_and_then_waits_like_disk)
{
    begin();
    publish("a", EARLY);
    expect_after(0, "a", "a");
    w.append_rc = RC_NO_SPACE;
    publish("b", EARLY);
    expect_after(1, "", "b:early");
    tap_equal(w.metrics.events_lost, 1);
    tap_equal(commit_take_lost(w.commit), 1);
    tap_equal(commit_take_lost(w.commit), 0);

    publish("c", EARLY);
    expect_after(1, "", "c:refused");
    w.append_rc = 0;
    publish("d", EARLY);
    expect_after(1, "d", "d");
    publish("e", EARLY);
    expect_after(1, "e", "e:early");
    tap_equal(w.metrics.events_lost, 1);
    end();
}

TAP_CASE(names_that_were_reserved_are_not_given_again)
{
    uint64_t reserved_before;

    begin();
    publish("a", EARLY);
    expect_after(0, "a", "a");
    reserved_before = w.reserved;
    end();
    begin_as(true, reserved_before);
    publish("b", EARLY);
    expect_after(0, "b", "b");
    tap_check(had(IDENTITY) > reserved_before);
    end();
}

static struct vector *vector_of(uint64_t origin, uint64_t sequence)
{
    return vector_compact(
        &(struct vector){.count = 1, .entries = {{origin, sequence}}});
}

TAP_CASE(a_peers_event_waits_for_the_one_that_it_follows)
{
    struct batch *b;

    begin();
    b = batch_of(THIRD, bytes_text("b"), 0, 5);
    b->after = vector_of(PEER, 10);
    commit_store(w.commit, b);
    expect_after(0, "", "");
    tap_check(!commit_waiting(w.commit));
    tap_equal(commit_request(w.commit).missing, 0);
    expect_after(ORDER_PATIENCE_MS, "", "");
    tap_equal(commit_request(w.commit).missing, PEER);
    from_peer("a", 0, 10);
    expect_after(0, "a b", "");
    tap_equal(commit_request(w.commit).missing, 0);
    end();
}

static void from_engine(const char *content, uint64_t number)
{
    uint64_t sequence = EVENT_ENGINE_BIT | number;

    commit_store(w.commit,
                 batch_of(0x400, bytes_text(content), sequence - 1, sequence));
}

static void skip_of_engine(uint64_t number)
{
    commit_store(
        w.commit,
        batch_new_skip(&w.intake, 1, 0x400, 0, EVENT_ENGINE_BIT | number));
}

TAP_CASE(what_two_readers_of_an_engine_send_is_stored_once)
{
    begin();
    skip_of_engine(4);
    from_engine("e", 5);
    skip_of_engine(2);
    from_engine("e", 5);
    from_engine("f", 6);
    skip_of_engine(8);
    from_engine("g", 7);
    from_engine("i", 9);
    expect_after(0, "skip:4 e", "");
    tap_check(commit_waiting(w.commit));
    expect_after(0, "f", "");
    expect_after(0, "skip:8 i", "");
    tap_check(!commit_waiting(w.commit));
    end();
}

TAP_CASE(unrelated_events_are_stored_by_time_if_they_come_soon_enough)
{
    const uint64_t ms = 1 << 16;
    struct batch *b;

    begin();
    b = batch_of(THIRD, bytes_text("2"), 0, 2 * ms);
    b->expected = vector_of(PEER, 9 * ms);
    commit_store(w.commit, b);
    b = batch_of(THIRD, bytes_text("4"), 2 * ms, 4 * ms);
    b->expected = vector_of(PEER, 9 * ms);
    commit_store(w.commit, b);
    expect_after(0, "", "");
    from_peer("1", 0, 1 * ms);
    from_peer("3", 1 * ms, 3 * ms);
    expect_after(0, "1 2 3", "");
    expect_after(HOLDBACK_EXPECT_COPIES_MS, "4", "");
    end();
}

static void order_is(uint64_t lease_until_ms, uint64_t round, uint64_t of_peer)
{
    commit_order(w.commit,
                 &(struct order_state){
                     .lease_until_ms = lease_until_ms,
                     .round = round,
                     .peers = 2,
                     .needed = {.count = 1, .entries = {{PEER, of_peer}}}});
}

TAP_CASE(without_a_lease_a_publish_waits_for_a_round_and_for_what_it_finds)
{
    begin_clustered(3);
    order_is(w.now.mono_ms, 0, 0);
    publish("b", COPIES_2);
    publish("local", DISK);
    expect_after(0, "local", "local");
    tap_equal(commit_request(w.commit).round, 1);
    order_is(0, 1, 10);
    expect_after(0, "", "");
    tap_equal(had(OWN), 0);
    order_is(0, 1, 20); /* what came later is not waited for */
    from_peer("a", 0, 10);
    copies_are_there(PEER, 10);
    copies_are_there(OWN, UINT64_MAX);
    expect_after(0, "a b", "b");
    end();
}

static void begin_full(void)
{
    begin_clustered(3);
    copies_are_there(OWN, UINT64_MAX);
    copies_are_there(PEER, UINT64_MAX);
    w.append_rc = w.skip_rc = RC_NO_SPACE;
    publish("a", DISK);
    expect_after(0, "", "a:refused");
}

/* A publish arrives just before the peer's event that it must follow. */
static void expect_recovery(void)
{
    w.append_rc = 0;
    order_is(MOMENT_NEVER, 0, 20);
    publish("b", COPIES_2);
    expect_after(0, "", "");
    from_peer("two", had(PEER), 20);
    expect_after(1, "two b", "b");
}

TAP_CASE(a_failed_publish_does_not_fail_one_that_waits_for_a_peer)
{
    begin_full();
    expect_recovery();
    end();
}

TAP_CASE(a_log_that_cannot_catch_up_refuses_publishes_for_a_limited_time)
{
    begin_full();
    order_is(MOMENT_NEVER, 0, 10);
    from_peer("one", 0, 10);
    expect_after(0, "", "");
    publish("c", COPIES_2);
    expect_after(2000, "", "c:refused");
    expect_after(60000, "", ""); /* the event is not sent again */
    expect_recovery();
    end();
}

TAP_CASE(a_failed_skip_refuses_publishes_until_it_is_stored)
{
    begin_full();
    order_is(MOMENT_NEVER, 0, 10);
    skip_of_peer(0, 10);
    publish("c", COPIES_2);
    expect_after(0, "", "c:refused");
    w.skip_rc = 0;
    skip_of_peer(0, 10);
    expect_after(0, "skip:10", "");
    expect_recovery();
    end();
}

static void peers_are(size_t peers, uint64_t round, uint64_t round_of_all)
{
    commit_order(w.commit,
                 &(struct order_state){.round = round,
                                       .round_of_all = round_of_all,
                                       .peers = peers});
}

TAP_CASE(a_node_that_hears_too_few_peers_stores_nothing_and_says_so)
{
    begin_clustered(3);
    peers_are(2, 0, 0);
    publish("b", COPIES_2);
    expect_after(0, "", "");
    peers_are(0, 1, 1);
    publish("local", DISK);
    expect_after(TIMEOUT_MS / 2, "local", "local");
    expect_after(TIMEOUT_MS - 1, "", "");
    expect_after(1, "", "b:unreachable");
    tap_equal(had(OWN), 0);
    end();
}

TAP_CASE(a_publish_that_waited_for_peers_follows_what_they_acknowledged)
{
    begin_clustered(3);
    copies_are_there(OWN, UINT64_MAX);
    copies_are_there(PEER, 10);
    peers_are(0, 1, 1);
    publish("b", COPIES_2);
    expect_after(0, "", "");
    order_is(0, 1, 10);
    expect_after(TIMEOUT_MS - 1, "", "");
    from_peer("a", 0, 10);
    expect_after(0, "a b", "b");
    end();
}

TAP_CASE(each_number_of_copies_needs_its_own_number_of_responses)
{
    const uint64_t triple = event_origin_of(IDENTITY, 3);

    begin_clustered(3);
    peers_are(2, 0, 0);
    publish("a", COPIES_2);
    publish("b", COPIES_3);
    expect_after(0, "", "");
    peers_are(2, 2, 0);
    expect_after(0, "", "");
    tap_check(had(OWN) > 0);
    peers_are(1, 2, 2);
    expect_after(0, "", "");
    tap_equal(had(triple), 0);
    peers_are(2, 2, 2);
    expect_after(0, "", "");
    tap_check(had(triple) > 0);
    end();
}

/* The committer hears of a closed link's lease before it hears of the reach. */
TAP_CASE(a_lease_from_too_few_peers_lets_nothing_pass)
{
    begin_clustered(3);
    commit_order(
        w.commit,
        &(struct order_state){.lease_until_ms = MOMENT_NEVER, .peers = 1});
    publish("b", COPIES_3);
    expect_after(0, "", "");
    tap_equal(had(event_origin_of(IDENTITY, 3)), 0);
    end();
}

static void distant_round_is(uint64_t round)
{
    commit_order(
        w.commit,
        &(struct order_state){.round = round, .peers = 2, .distant = true});
}

TAP_CASE(between_distant_nodes_a_publish_starts_its_round_during_another)
{
    begin_clustered(3);
    copies_are_there(OWN, UINT64_MAX);
    distant_round_is(0);
    publish("a", COPIES_2);
    expect_after(0, "", "");
    publish("b", COPIES_2);
    expect_after(0, "", "");
    tap_equal(commit_request(w.commit).round, 1);
    expect_after(ORDER_OVERLAP_MS, "", "");
    tap_equal(commit_request(w.commit).round, 2);
    publish("c", COPIES_2);
    expect_after(ORDER_OVERLAP_MS, "", "");
    distant_round_is(1);
    expect_after(0, "a", "a");
    distant_round_is(3);
    expect_after(0, "b c", "b c");
    tap_equal(commit_request(w.commit).round, 3);
    end();
}

TAP_CASE(a_node_that_cannot_catch_up_refuses_a_publish)
{
    begin_clustered(3);
    order_is(MOMENT_NEVER, 0, 10);
    publish("b", COPIES_2);
    expect_after(0, "", "");
    expect_after(TIMEOUT_MS, "", "b:behind");
    tap_equal(had(OWN), 0);
    end();
}

TAP_CASE(a_deferred_event_stays_before_those_that_are_still_hidden)
{
    begin_clustered(3);
    from_peer("a", 0, 10);
    step_after(0);
    expect_after(TIMEOUT_MS, "", "");
    commit_store(w.commit, batch_of(THIRD, bytes_text("b"), 0, 5));
    copies_are_there(PEER, 10);
    copies_are_there(THIRD, 5);
    expect_after(0, "a b", "");
    end();
}

TAP_CASE(an_own_event_from_before_the_start_is_not_passed)
{
    begin_clustered(3);
    defer("a", 0, 10);
    defer_batch(batch_of(OWN, bytes_text("b"), 0, EARLIER));
    defer("c", 10, 20);
    commit_store(w.commit, batch_of(THIRD, bytes_text("d"), 0, 5));
    copies_are_there(PEER, 20);
    copies_are_there(THIRD, 5);
    expect_after(0, "a", "");
    publish("e", DISK);
    expect_after(TIMEOUT_MS, "e", "e");
    expect_after(TIMEOUT_MS, "", "");
    copies_are_there(OWN, EARLIER);
    expect_after(0, "b c d", "");
    end();
}

static void retry_an_event_of_the_peer(enum promise promise)
{
    struct batch *b = batch_new(&w.intake, 1);

    b->origin = PEER;
    batch_add_event(b,
                    event_new_keyed(bytes_text("/default/a"),
                                    bytes_text("a"),
                                    bytes_text("k")));
    b->events[0]->origin = PEER;
    b->events[0]->sequence = 10;
    commit_store(w.commit, b);
    copies_are_there(PEER, 10);
    publish_keyed("again", promise, "k");
    expect_after(0, "a", "");
}

TAP_CASE(a_memory_retry_of_an_eager_event_is_not_acknowledged_early)
{
    begin_clustered(3);
    publish("first", EARLY);
    expect_after(0, "first", "first");
    retry_an_event_of_the_peer(EARLY);
    expect_after(ORDER_PROMISE_MS, "", "again");
    publish("next", EARLY);
    expect_after(0, "next", "next:early");
    end();
}

TAP_CASE(a_retry_of_another_nodes_event_is_acknowledged_when_leases_are_over)
{
    begin_clustered(3);
    retry_an_event_of_the_peer(COPIES_2);
    expect_after(ORDER_PROMISE_MS, "", "again");
    tap_equal(had(OWN), 0);
    end();
}

TAP_CASE(a_retry_waits_for_long_leases_also_if_they_begin_during_the_wait)
{
    begin_clustered(3);
    retry_an_event_of_the_peer(COPIES_2);
    distant_round_is(0);
    expect_after(ORDER_PROMISE_MS_MAX - 1, "", "");
    expect_after(1, "", "again");
    end();
}

TAP_MAIN()
