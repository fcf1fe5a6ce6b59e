/* SPDX-License-Identifier: Apache-2.0 */
/* Where records live, and what links carry, as nodes come and go. */
#include "base/splitmix.h"
#include "base/step.h"
#include "tests/lib/resume_world.h"

#define CLIENTS 700

/* Every other client has left. The rest get to position 9 by their marks. */
static void populate(struct homes *h, size_t nodes)
{
    for (uint64_t i = 0; i < CLIENTS; i++) {
        homes_put(h,
                  i % nodes,
                  i,
                  i % 2 ? RESUME_RECORD_FOLLOWS : RESUME_RECORD_ENDED,
                  i % 2 ? 5 : 9);
    }
    homes_wait(h, 1);
    for (size_t i = 0; i < nodes; i++) {
        homes_mark(h, i, 9);
    }
    homes_wait(h, 1);
}

static size_t not_found_at(struct homes *h, size_t node)
{
    size_t count = 0;

    (void)homes_look_up(h, node, CLIENTS);
    for (uint64_t i = 0; i < CLIENTS; i++) {
        count += homes_held(h, node, i) != 9;
    }
    return count;
}

static size_t copies_of(struct homes *h, uint64_t client)
{
    size_t count = 0;

    for (size_t i = 0; i < HOMES_NODES_MAX; i++) {
        count += homes_held(h, i, client) != 0;
    }
    return count;
}

static size_t without_three_copies(struct homes *h)
{
    size_t count = 0;

    for (uint64_t i = 0; i < CLIENTS; i++) {
        count += copies_of(h, i) != 3;
    }
    return count;
}

HOMES_CASE(a_record_is_on_three_nodes_and_every_node_finds_it, 7)
{
    populate(h, 7);
    tap_equal(without_three_copies(h), 0);
    for (size_t i = 0; i < 7; i++) {
        tap_equal(not_found_at(h, i), 0);
    }
    homes_wait(h, 35);
    tap_equal(without_three_copies(h), 0);
}

HOMES_CASE(the_records_of_a_lost_node_get_a_third_copy_again, 7)
{
    populate(h, 7);
    homes_kill(h, 3);
    tap_equal(not_found_at(h, 0), 0);
    homes_wait(h, 130);
    tap_equal(without_three_copies(h), 0);
}

HOMES_CASE(records_outlast_a_restart_of_all_with_one_file_lost, 7)
{
    populate(h, 7);
    for (size_t i = 0; i < 7; i++) {
        homes_kill(h, i);
    }
    buffer_clear(&h->nodes[2].file);
    for (size_t i = 0; i < 7; i++) {
        homes_start(h, i);
    }
    tap_equal(not_found_at(h, 2), 0);
}

#define MANY_CLIENTS (3 * RESUME_PIECE_CHANGES)

static size_t held_at_nine(struct homes *h, size_t node)
{
    size_t count = 0;

    for (uint64_t i = 0; i < MANY_CLIENTS; i++) {
        count += homes_held(h, node, i) == 9;
    }
    return count;
}

HOMES_CASE(copies_keep_their_position_while_they_are_detached_in_steps, 2)
{
    struct resume_store *s = h->nodes[1].store;

    for (uint64_t i = 0; i < MANY_CLIENTS; i++) {
        homes_put(h, 0, i, RESUME_RECORD_FOLLOWS, 5);
    }
    homes_wait(h, 1);
    homes_mark(h, 0, 9);
    homes_wait(h, 1);
    homes_kill(h, 0);
    resume_copy_detach(s, resume_homes_find(s, 8), true);
    tap_check(!list_empty(&s->former.marks));
    tap_equal(held_at_nine(h, 1), MANY_CLIENTS);

    resume_disk_save(s, &h->nodes[1].file);
    homes_kill(h, 1);
    homes_start(h, 1);
    tap_equal(held_at_nine(h, 1), MANY_CLIENTS);

    s = h->nodes[1].store;
    resume_copy_detach(s, resume_homes_find(s, 8), true);
    homes_step(h, HOMES_STEP_MS);
    tap_check(list_empty(&s->former.marks));
    tap_equal(held_at_nine(h, 1), MANY_CLIENTS);
}

HOMES_CASE(records_move_when_all_nodes_are_replaced, 3)
{
    populate(h, 3);
    for (size_t i = 3; i < 10; i++) {
        homes_start(h, i);
    }
    tap_equal(not_found_at(h, 3), 0);
    for (size_t i = 0; i < 7; i++) {
        while (!resume_link_hand_on(h->nodes[i].store, h->now.mono_ms)) {
            homes_step(h, HOMES_STEP_MS);
        }
        homes_kill(h, i);
    }
    tap_equal(not_found_at(h, 9), 0);
}

HOMES_CASE(a_new_link_carries_only_what_changed, 5)
{
    populate(h, 5);
    for (size_t i = 0; i < 10; i++) {
        h->bytes = 0;
        homes_kill(h, i % 5);
        homes_put(h, (i + 1) % 5, CLIENTS + i, RESUME_RECORD_ENDED, 9);
        homes_wait(h, 20);
        homes_start(h, i % 5);
        homes_wait(h, 1);
        homes_unlink(h, 1, 2);
        homes_link(h, 1, 2);
        homes_wait(h, 1);
        tap_check(h->bytes < 3000);
        tap_equal(copies_of(h, CLIENTS + i), 3);
    }
    tap_equal(without_three_copies(h), 0);
}

HOMES_CASE(a_link_pauses_while_it_reads_changes_that_its_peer_has, 2)
{
    enum { COUNT = 2 * STEP_RESUME_CHANGES };
    CLEANUP(buffer_done) struct buffer frame = {.cap = 48 << 10};
    struct homes_node *n = &h->nodes[0];

    for (uint64_t i = 0; i < COUNT; i++) {
        homes_put(h, 0, i, RESUME_RECORD_ENDED, 9);
    }
    homes_step(h, 1000);
    homes_unlink(h, 0, 1);
    homes_put(h, 0, COUNT, RESUME_RECORD_ENDED, 9);
    homes_link(h, 0, 1);
    tap_check(homes_carry(h, 1, 0));
    tap_check(homes_carry(h, 0, 1));
    for (int i = 0; i < 100; i++) {
        tap_check(resume_link_next(n->store, n->peers[1], &frame));
        tap_equal(frame.len, 0);
    }
    tap_check(resume_link_is_paused(n->store));
    homes_step(h, 1000);
    tap_equal(homes_held(h, 1, COUNT), 9);
}

HOMES_CASE(a_busy_node_sends_a_bounded_number_of_frames, 9)
{
    h->frames = 0;
    for (uint64_t i = 0; i < 2000; i++) {
        homes_put(h, 0, i, RESUME_RECORD_ENDED, 9);
        homes_step(h, 1);
    }
    tap_check(h->frames < 250);
}

HOMES_CASE(a_frozen_home_delays_only_the_first_lookups, 7)
{
    populate(h, 7);
    h->nodes[4].frozen = true;
    tap_equal(homes_look_up(h, 0, CLIENTS), RESUME_LOOKUP_MS);
    tap_equal(homes_look_up(h, 0, CLIENTS), HOMES_STEP_MS);
    tap_equal(not_found_at(h, 0), 0);
}

HOMES_CASE(a_lookup_waits_if_silent_nodes_may_have_every_copy, 7)
{
    populate(h, 7);
    homes_kill(h, 3);
    h->nodes[4].frozen = h->nodes[5].frozen = true;
    tap_equal(homes_look_up(h, 0, CLIENTS), 5000);
    homes_unlink(h, 0, 4);
    tap_equal(homes_look_up(h, 0, CLIENTS), HOMES_STEP_MS);
}

static void removals_stay(struct homes *h, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        homes_put(h, 0, i, RESUME_RECORD_FOLLOWS, 5);
    }
    homes_wait(h, 1);
    homes_kill(h, 2);
    for (uint64_t i = 0; i < count; i++) {
        homes_put(h, 0, i, RESUME_RECORD_REMOVED, 0);
    }
    homes_mark(h, 0, 9);
    homes_wait(h, 5);
    homes_start(h, 2);
    homes_wait(h, 35);
    for (size_t i = 0; i < 3; i++) {
        tap_equal(resume_store_stat(h->nodes[i].store).records, 0);
    }
}

HOMES_CASE(a_returning_node_brings_no_removed_record_back, 3)
{
    removals_stay(h, 20000);
}

HOMES_CASE(nor_does_it_after_the_removals_were_evicted, 3)
{
    resume_store_set_limit(h->nodes[0].store, 1);
    resume_store_set_limit(h->nodes[1].store, 1);
    removals_stay(h, 100);
}

HOMES_CASE(the_writer_of_an_open_record_learns_of_a_takeover, 9)
{
    size_t stale = 0;

    for (uint64_t i = 0; i < CLIENTS; i++) {
        homes_put(h, 0, i, RESUME_RECORD_FOLLOWS, 5);
    }
    homes_wait(h, 1);
    homes_unlink(h, 0, 1);
    for (uint64_t i = 0; i < CLIENTS; i++) {
        homes_put(h, 1, i, RESUME_RECORD_LAGS, 3);
    }
    homes_wait(h, 1);
    for (uint64_t i = 0; i < CLIENTS; i++) {
        stale += homes_held(h, 0, i) != 3;
    }
    tap_equal(stale, 0);
    tap_check(resume_store_stat(h->nodes[0].store).notices > 0);
}

HOMES_CASE(a_question_reaches_the_owner_and_its_answer_the_asker, 9)
{
    populate(h, 1);
    (void)homes_look_up(h, 1, CLIENTS);
    for (uint64_t i = 0; i < CLIENTS; i++) {
        resume_record_ask(h->nodes[1].store, homes_key(i), 77);
    }
    homes_wait(h, 1);
    for (uint64_t i = 1; i < CLIENTS; i += 2) {
        tap_equal(resume_record_asker(h->nodes[0].store, homes_key(i)), 77);
        resume_record_answer(h->nodes[0].store, homes_key(i));
    }
    homes_wait(h, 1);
    (void)homes_look_up(h, 1, CLIENTS);
    for (uint64_t i = 0; i < CLIENTS; i++) {
        tap_check(resume_record_asker(h->nodes[1].store, homes_key(i)) ==
                  (i % 2 ? UINT64_MAX : 77));
    }
}

#define STORM_CLIENTS 24

struct homes_storm {
    struct homes h;
    uint64_t random;
    size_t count;
    bool evicts;
    uint64_t sequence;
    uint64_t confirmed[STORM_CLIENTS];
};

static bool follows_at(struct homes *h, size_t node, uint64_t client)
{
    struct resume_record r;

    (void)resume_record_get(
        h->nodes[node].store, 0, homes_key(client), &r, NULL);
    return r.state == RESUME_RECORD_FOLLOWS && r.owner == h->nodes[node].owner;
}

/* Only the clients that follow the mark at its owner have got that far. */
static void storm_mark(struct homes_storm *s, size_t node)
{
    homes_mark(&s->h, node, ++s->sequence);
    for (uint64_t i = 0; i < STORM_CLIENTS; i++) {
        s->confirmed[i] =
            follows_at(&s->h, node, i) ? s->sequence : s->confirmed[i];
    }
}

static void storm_step(struct homes_storm *s)
{
    struct homes *h = &s->h;
    size_t a = splitmix_below(&s->random, s->count);
    size_t b = splitmix_below(&s->random, s->count);
    uint64_t client = splitmix_below(&s->random, STORM_CLIENTS);
    uint64_t pick = splitmix_below(&s->random, 200);
    struct resume_store *store = h->nodes[a].store;
    uint64_t ms = pick == 199 ? 20000 : 20;

    h->now.mono_ms += ms;
    h->now.wall_ms += ms;
    if (store == NULL) {
        if (pick < 20) {
            homes_start(h, a);
        }
    } else if (pick < 1) {
        homes_kill(h, a);
    } else if (pick < 4) {
        homes_unlink(h, a, b);
    } else if (pick < 14) {
        homes_link(h, a, b);
    } else if (pick < 20) {
        resume_disk_save(store, &h->nodes[a].file);
    } else if (pick < 32) {
        storm_mark(s, a); /* an owner has one before its first record */
        s->confirmed[client] = ++s->sequence;
        homes_put(
            h, a, client, (enum resume_record_state)(pick % 4), s->sequence);
    } else if (pick < 42) {
        storm_mark(s, a);
    } else if (pick < 46) {
        (void)resume_lookup_begin(
            store, h->now.mono_ms, homes_key(client), false);
    } else if (pick < 66) {
        resume_store_set_limit(store, s->evicts ? 1 : 1 << 20);
        (void)resume_store_tick(store, h->now);
    } else {
        (void)homes_carry(h, a, b);
    }
}

static size_t storm_ahead(struct homes_storm *s)
{
    size_t ahead = 0;

    for (size_t i = 0; i < s->count * STORM_CLIENTS; i++) {
        ahead += homes_held(&s->h, i % s->count, i / s->count) >
                 s->confirmed[i / s->count];
    }
    return ahead;
}

/* After the faults, each open record moves with its mark on three nodes. */
static size_t storm_behind(struct homes_storm *s)
{
    size_t behind = 0;

    for (size_t i = 0; i < s->count * s->count; i++) {
        if (s->h.nodes[i % s->count].store == NULL) {
            homes_start(&s->h, i % s->count);
        }
        homes_link(&s->h, i % s->count, i / s->count);
    }
    homes_wait(&s->h, 3);
    for (size_t node = 0; node < s->count; node++) {
        storm_mark(s, node);
        homes_wait(&s->h, 1);
        for (uint64_t i = 0; i < STORM_CLIENTS; i++) {
            size_t current = 0;

            for (size_t k = 0; k < s->count; k++) {
                current += homes_held(&s->h, k, i) == s->sequence;
            }
            behind += follows_at(&s->h, node, i) && current < 3;
        }
    }
    return behind;
}

TAP_CASE(no_copy_gets_ahead_of_its_client_under_random_faults)
{
    size_t ahead = 0;
    size_t behind = 0;

    for (uint64_t seed = 0; seed < 200; seed++) {
        struct homes_storm s = {
            .random = seed, .count = 3 + seed % 5, .evicts = seed % 2};

        homes_init(&s.h, s.count);
        for (size_t i = 0; i < 3000; i++) {
            storm_step(&s);
            ahead += i % 32 == 0 ? storm_ahead(&s) : 0;
        }
        behind += s.evicts ? 0 : storm_behind(&s);
        homes_done(&s.h);
    }
    tap_equal(ahead, 0);
    tap_equal(behind, 0);
}

TAP_MAIN()
