/* SPDX-License-Identifier: Apache-2.0 */
/* Origins of nodes that are gone for good are forgotten, and what was had of
 * them stays had. */
#include "base/cleanup.h"
#include "cluster/shared/registry.h"
#include "src/io/log/log_crowd.h"
#include "storage/upkeep/log_prune.h"
#include "tests/lib/log_fixture.h"

/* Ten more than are kept. */
#define NODES (LOG_ORIGINS_KEPT + 10)

static uint64_t origin_of(uint64_t number)
{
    return EVENT_COPIES_MAX * (FIXTURE_ORIGIN + number);
}

static uint64_t sequence_of(uint64_t number)
{
    return number << 16;
}

/* An event of each origin, at the millisecond of its number. */
static void append(struct log *log, uint64_t first, uint64_t last)
{
    for (uint64_t n = first; n <= last; n++) {
        fixture_put_of(log, origin_of(n), 0, sequence_of(n), 30);
    }
}

static void trim(struct log *log, size_t count)
{
    tap_equal(log_trim(log, UINT64_MAX, count, NULL), (int)count);
}

static int prune(struct log *log, uint64_t node, uint64_t before_ms)
{
    const struct log_nodes nodes = {.list = &node, .count = 1};
    struct why why;

    return log_prune(log, &nodes, LOG_ORIGINS_KEPT, before_ms, &why);
}

static struct vector have(struct log *log)
{
    struct vector ret;

    log_seek_vector(log, &ret);
    return ret;
}

static bool misses(struct log *log, const struct vector *after)
{
    return log_check_lacks(log, bytes_of(NULL, 0), after);
}

TAP_CASE(few_origins_are_all_kept)
{
    struct log *log = fixture_open(fixture_dir());

    append(log, 1, 10);
    trim(log, 10);
    tap_equal(prune(log, 0, 1000), 0);
    for (uint64_t n = 1; n <= 10; n++) {
        tap_equal(log_seek_last(log, origin_of(n)), sequence_of(n));
    }
    fixture_close(log);
}

TAP_CASE(the_oldest_go_until_few_are_left)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct vector v;

    append(log, 1, NODES);
    trim(log, NODES);
    tap_equal(prune(log, 0, 1000), 10);
    for (int round = 0; round < 2; round++) {
        v = have(log);
        for (uint64_t n = 1; n <= NODES; n++) {
            tap_equal(vector_knows(&v, origin_of(n)), n > 10);
            tap_check(vector_get(&v, origin_of(n)) >= sequence_of(n));
            tap_check(log_seek_knows(log, origin_of(n)));
            tap_check(log_seek_knows(log, origin_of(n) ^ 1)); /* same node */
            tap_check(log_seek_last(log, origin_of(n)) >= sequence_of(n));
        }
        tap_equal(vector_get(&v, VECTOR_FLOOR), sequence_of(10));
        tap_check(!log_seek_knows(log, origin_of(NODES + 1)));
        fixture_close(log);
        log = fixture_open(dir);
    }
    fixture_close(log);
}

TAP_CASE(those_stay_whose_events_are_here_or_may_come)
{
    struct log *log = fixture_open(fixture_dir());
    struct vector v;

    append(log, 1, NODES);
    trim(log, 8);
    tap_equal(prune(log, origin_of(3), 7), 5);
    v = have(log);
    tap_check(!vector_knows(&v, origin_of(2)));
    tap_check(vector_knows(&v, origin_of(3))); /* a member's */
    tap_check(!vector_knows(&v, origin_of(6)));
    tap_check(vector_knows(&v, origin_of(7))); /* not long ago */
    tap_equal(prune(log, origin_of(3), 1000), 2);
    v = have(log);
    tap_check(!vector_knows(&v, origin_of(8)));
    tap_check(vector_knows(&v, origin_of(9))); /* here */
    fixture_close(log);
}

TAP_CASE(who_missed_their_events_is_told_and_nobody_else)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct vector all;
    struct vector pruned;
    struct vector less;

    append(log, 1, NODES);
    all = have(log);
    trim(log, NODES);
    tap_equal(prune(log, 0, 1000), 10);
    pruned = have(log);
    for (int round = 0; round < 2; round++) {
        tap_check(!misses(log, &all));
        tap_check(!misses(log, &pruned));
        less = all;
        tap_check(vector_set(&less, origin_of(4), sequence_of(4) - 1));
        tap_check(misses(log, &less));
        vector_remove(&less, origin_of(4));
        tap_check(misses(log, &less));
        fixture_close(log);
        log = fixture_open(dir);
    }
    fixture_close(log);
}

TAP_CASE(a_log_imports_forgotten_origins_unless_it_has_their_events)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct log_pruned shared = {0};
    struct vector v;

    for (uint64_t n = 1; n <= 4; n++) {
        log_pruned_note(
            &shared, (struct vector_entry){origin_of(n), sequence_of(n) + 1});
    }
    append(log, 1, 1);
    trim(log, 1);
    log_visible_set(log,
                    &(struct log_visible){.place = 1, .vector = have(log)});
    append(log, 2, 2);
    v = have(log);
    tap_equal(log_prune_import(log, &shared, 4, NULL), RC_BUSY);
    log_visible_set(log, &(struct log_visible){.place = 2, .vector = v});
    tap_equal(log_prune_import(log, &shared, 4, NULL), 2);
    tap_equal(log_prune_import(log, &shared, 4, NULL), 0);
    fixture_close(log);
    log = fixture_open(dir);
    tap_check(misses(log, &v));
    v = have(log);
    tap_check(!misses(log, &v) && !vector_knows(&v, origin_of(1)));
    tap_equal(vector_get(&v, origin_of(2)), sequence_of(2));
    tap_check(log_seek_knows(log, origin_of(3)));
    tap_check(!log_seek_knows(log, origin_of(4))); /* too recent */
    fixture_close(log);
}

TAP_CASE(the_list_of_a_new_peer_waits_until_the_node_has_caught_up_with_it)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = LOG_PRUNED_BYTES_MAX};
    struct log_inbox inbox = {.registry = registry_new(1, (struct guard){0})};
    struct log_crowd c = {.log = fixture_open(fixture_dir()), .inbox = &inbox};
    struct log_pruned shared = {0};
    struct log_work work = {0};

    log_pruned_note(&shared,
                    (struct vector_entry){origin_of(2), sequence_of(2)});
    log_pruned_write(&shared, &value);
    log_crowd_set_complete(&inbox, true); /* while it was alone */
    registry_put(inbox.registry, 1, "origins-forgotten", buffer_view(&value));
    tap_equal(log_crowd_prune(&c, &work, NULL), 0);
    log_crowd_set_complete(&inbox, false);
    tap_equal(log_crowd_prune(&c, &work, NULL), 0);
    log_crowd_set_complete(&inbox, true);
    tap_equal(log_crowd_prune(&c, &work, NULL), 1);
    fixture_close(c.log);
    registry_free(inbox.registry);
}

TAP_CASE(the_exchange_of_full_lists_ends)
{
    struct log *logs[] = {fixture_open(fixture_dir()),
                          fixture_open(fixture_dir())};
    struct log_pruned shared = {0};
    int rounds = 0;

    for (uint64_t n = 0; n < 2; n++) {
        append(logs[n], 1 + 200 * n, 300 + 200 * n);
        trim(logs[n], 300);
        log_visible_set(
            logs[n],
            &(struct log_visible){.place = 300, .vector = have(logs[n])});
        tap_equal(prune(logs[n], 0, 1000), 300 - LOG_ORIGINS_KEPT);
    }
    for (bool changed = true; changed && rounds < 10; rounds++) {
        changed = false;
        for (size_t n = 2; n-- > 0;) {
            changed |= log_prune_import(logs[n], &shared, 1000, NULL) != 0;
            changed |= log_prune_export(logs[n], &shared);
        }
    }
    tap_check(rounds < 5);
    tap_check(log_seek_knows(logs[0], origin_of(400)));
    fixture_close(logs[0]);
    fixture_close(logs[1]);
}

TAP_CASE(what_a_pruned_node_sends_when_it_is_back_is_taken)
{
    struct log *log = fixture_open(fixture_dir());
    struct vector v;

    append(log, 1, NODES);
    trim(log, NODES);
    tap_equal(prune(log, 0, 1000), 10);
    fixture_put_of(
        log, origin_of(5), sequence_of(5), sequence_of(NODES + 1), 30);
    v = have(log);
    tap_equal(vector_get(&v, origin_of(5)), sequence_of(NODES + 1));
    tap_check(!misses(log, &v));
    fixture_close(log);
}

/* Of the oldest ones it is known only that there were such. */
TAP_CASE(any_number_of_nodes_can_come_and_go)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct vector first = {0};
    struct vector v;

    for (uint64_t n = 1; n <= 400; n += 20) {
        append(log, n, n + 19);
        trim(log, 20);
        tap_check(prune(log, 0, 1000) >= 0);
        v = have(log);
        tap_check(v.count <= LOG_ORIGINS_KEPT + 2);
        if (n == 1) {
            first = v;
        }
    }
    for (int round = 0; round < 2; round++) {
        tap_check(!misses(log, &v));
        tap_check(misses(log, &first));
        tap_check(!log_seek_knows(log, origin_of(1)));
        tap_equal(log_seek_last(log, origin_of(1)),
                  vector_get(&v, VECTOR_FLOOR));
        fixture_close(log);
        log = fixture_open(dir);
    }
    fixture_close(log);
}

TAP_CASE(to_have_room_the_oldest_events_must_go)
{
    struct log *log = fixture_open(fixture_dir());
    uint64_t member = origin_of(2);
    const struct log_nodes nodes = {.list = &member, .count = 1};
    struct why why;

    append(log, 1, 20);
    tap_equal(log_prune_crowd_ms(log, &nodes, 20), 0);
    tap_equal(log_prune_crowd_ms(log, &nodes, 17), 5); /* 1, 3 and 4 */
    tap_equal(log_prune_crowd_ms(log, &nodes, 0), 21);
    tap_equal(log_trim(log, 5, 100, &why), 4);
    tap_equal(log_prune(log, &nodes, 17, 1000, &why), 3);
    tap_equal(log_prune_crowd_ms(log, &nodes, 17), 0);
    fixture_close(log);
}

TAP_MAIN()
