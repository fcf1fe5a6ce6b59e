/* SPDX-License-Identifier: Apache-2.0 */
/* Missing events between others: the log keeps the earlier ones above its
 * low-water mark, and knows where the break is. */
#include "storage/log/log_state.h"
#include "tests/lib/log_fixture.h"

#define A FIXTURE_ORIGIN
#define B (FIXTURE_ORIGIN + 8)
#define EAGER (B + 1) /* its events need two copies */

static const struct vector all = {.count = 1,
                                  .entries = {{VECTOR_FLOOR, UINT64_MAX}}};

static struct event *event_of(uint64_t origin,
                              uint64_t predecessor,
                              uint64_t sequence,
                              const char *channel)
{
    struct event *event = event_new(bytes_text(channel), bytes_text("1"));

    event->origin = origin;
    event->predecessor = predecessor;
    event->sequence = sequence;
    return event;
}

static void put(struct log *log, uint64_t predecessor, uint64_t sequence)
{
    fixture_put(log, event_of(B, predecessor, sequence, "/chat/a"));
}

static void skip(struct log *log, uint64_t sequence)
{
    struct why why;

    tap_equal(log_append_skip(log, B, sequence, &why), 0);
}

static void fork_at(struct log *log, uint64_t after, uint64_t until)
{
    const struct hole range = {.origin = B, .after = after, .until = until};
    struct why why;

    tap_equal(log_append_fork(log, &range, &why), 0);
}

static struct log *reopen(struct log *log, const char *dir)
{
    fixture_close(log);
    return fixture_open(dir);
}

static struct log_break next_break(struct log *log,
                                   uint64_t origin,
                                   uint64_t sequence)
{
    const struct vector at = {.count = 1, .entries = {{origin, sequence}}};
    struct log_break b;

    return log_break_next(log, &at, &all, &b) ? b : (struct log_break){0};
}

static bool is_break(struct log_break b, uint64_t after, uint64_t until)
{
    return b.after == after && b.until == until;
}

static bool lacks(struct log *log, const char *name, uint64_t sequence)
{
    const struct vector at = {.count = 1, .entries = {{B, sequence}}};

    return log_loss_report(log, bytes_text(name), &at).any;
}

TAP_CASE(a_skip_after_stored_events_is_a_break_also_after_a_restart)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    put(log, 0, 10);
    skip(log, 50);
    for (int round = 0; round < 3; round++) {
        tap_equal(log_origin_low(log, B), 0);
        tap_check(is_break(next_break(log, B, 0), 10, 50));
        tap_check(is_break(next_break(log, B, 49), 10, 50));
        tap_equal(next_break(log, B, 50).until, 0);
        tap_equal(next_break(log, B, 0).place, 1);
        tap_check(lacks(log, "/any/", 49) && !lacks(log, "/any/", 50));
        log = reopen(log, dir);
        if (round == 0) {
            put(log, 50, 60);
        }
    }
    fixture_close(log);
}

TAP_CASE(a_break_counts_only_for_the_namespaces_that_a_peer_names)
{
    const struct hole range = {.origin = B, .after = 10, .until = 50};
    const struct gone_spaces spaces = {
        .count = 1,
        .keys = {loss_table_key(bytes_text("busy"), B)},
        .lasts = {50}};
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct gone_spaces described;

    put(log, 0, 10);
    log_loss_peer_expect(log, &range, &spaces);
    skip(log, 50);
    for (int round = 0; round < 2; round++) {
        tap_check(lacks(log, "/busy/a", 10) && !lacks(log, "/chat/a", 0));
        log_loss_peer_describe(log, &range, &described);
        tap_check(described.count == 1 && described.others == 0);
        log = reopen(log, dir);
    }
    fixture_trim_all(log, UINT64_MAX);
    tap_check(lacks(log, "/chat/a", 0) && !lacks(log, "/chat/a", 10));
    tap_check(lacks(log, "/busy/a", 10) && !lacks(log, "/other/a", 0));
    fixture_close(log);
}

TAP_CASE(the_low_water_mark_takes_over_when_the_earlier_events_have_left)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    put(log, 0, 10);
    put(log, 10, 30);
    fork_at(log, 10, 20);
    skip(log, 50);
    skip(log, 70);
    tap_equal(log_break_forks(log).count, 1);
    fixture_trim_all(log, UINT64_MAX);
    for (int round = 0; round < 2; round++) {
        tap_equal(log_origin_low(log, B), 70);
        tap_equal(next_break(log, B, 0).until, 0);
        tap_equal(log_break_forks(log).count, 0);
        log = reopen(log, dir);
    }
    fixture_close(log);
}

TAP_CASE(each_fork_lies_before_the_next_event_of_its_origin)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    put(log, 0, 10);
    put(log, 10, 60);
    put(log, 60, 90);
    fork_at(log, 60, 80);
    fork_at(log, 10, 50);
    fork_at(log, 10, 50);
    tap_equal(log_break_forks(log).found_count, 2);
    for (int round = 0; round < 2; round++) {
        tap_equal(log_origin_low(log, B), 0);
        tap_equal(log_break_forks(log).count, 2);
        tap_check(is_break(next_break(log, B, 0), 10, 50));
        tap_equal(next_break(log, B, 0).place, 1);
        tap_check(is_break(next_break(log, B, 50), 60, 80));
        tap_equal(next_break(log, B, 50).place, 2);
        tap_equal(log_break_lost_until(log, (struct vector_entry){B, 11}), 50);
        tap_equal(log_break_lost_until(log, (struct vector_entry){B, 60}), 0);
        log = reopen(log, dir);
    }
    fixture_close(log);
}

TAP_CASE(a_position_after_a_break_covers_it_and_a_limit_does_not)
{
    struct log *log = fixture_open(fixture_dir());
    const struct vector none = {0};
    struct vector at;
    struct why why;

    put(log, 0, 10);
    put(log, 10, 20);
    skip(log, 50);
    tap_equal(log_seek_vector_at(log, 1, &at, &why), 0);
    tap_equal(vector_get(&at, B), 10);
    tap_equal(log_seek_vector_at(log, 2, &at, &why), 0);
    tap_equal(vector_get(&at, B), 50);
    log_break_limit(log, &none, &at);
    tap_equal(vector_get(&at, B), 20);
    fixture_close(log);
}

TAP_CASE(a_break_follows_the_events_before_it_when_they_move)
{
    struct log *log = fixture_open(fixture_dir());
    struct event *event = event_of(B, 0, 10, "/chat/a");
    struct why why;

    fixture_put(log, event_ref(event));
    skip(log, 50);
    fixture_put(log, event_of(A, 0, 1, "/chat/a"));
    tap_equal(log_move(log, &event, 1, &why), 0);
    tap_equal(next_break(log, B, 0).place, 3);
    event_unref(event);
    fixture_close(log);
}

TAP_CASE(a_move_deletes_the_events_that_their_origin_continued_without)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct event *events[] = {event_of(EAGER, 0, 10, "/chat/a"),
                              event_of(EAGER, 10, 20, "/chat/a"),
                              event_of(EAGER, 20, 30, "/chat/a"),
                              event_of(EAGER, 10, 40, "/chat/a")};
    struct log_stat stat;
    struct why why;

    tap_equal(log_append(log, events, 4, &why), 0);
    tap_equal(log_move(log, events, 4, &why), 0);
    tap_check(events[0]->place == 5 && events[3]->place == 6);
    tap_check(events[1]->place == 0 && events[2]->place == 0);
    for (int round = 0; round < 2; round++) {
        log_stat(log, &stat);
        tap_equal(stat.event_count, 2);
        tap_equal(log_break_forks(log).count, 1);
        tap_check(is_break(next_break(log, EAGER, 0), 10, 30));
        tap_equal(next_break(log, EAGER, 0).place, 5);
        log = reopen(log, dir);
    }
    for (size_t n = 0; n < 4; n++) {
        event_unref(events[n]);
    }
    fixture_close(log);
}

TAP_CASE(adjacent_skips_are_one_break)
{
    struct log *log = fixture_open(fixture_dir());

    put(log, 0, 10);
    skip(log, 20);
    skip(log, 30);
    tap_check(is_break(next_break(log, B, 0), 10, 30));
    fixture_close(log);
}

TAP_CASE(more_breaks_than_the_log_stores_hide_nothing)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    for (uint64_t n = 0; n <= LOG_BREAKS_STORED_MAX; n++) {
        put(log, 2 * n, 2 * n + 1);
        skip(log, 2 * n + 2);
    }
    for (int round = 0; round < 2; round++) {
        tap_equal(log_origin_low(log, B), 0);
        for (uint64_t n = 0; n <= LOG_BREAKS_STORED_MAX; n++) {
            tap_check(
                is_break(next_break(log, B, 2 * n), 2 * n + 1, 2 * n + 2));
        }
        log = reopen(log, dir);
    }
    fixture_close(log);
}

TAP_CASE(a_peers_stand_in_ends_the_history_only_if_none_precedes_it)
{
    const struct vector none = {0};
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct event *stand_in = event_new(bytes_text("/chat"), bytes_text(""));
    struct event *first = event_new(bytes_text("/busy"), bytes_text(""));

    put(log, 0, 10);
    first->origin = stand_in->origin = B;
    first->gone = stand_in->gone = true;
    first->predecessor = 10;
    first->sequence = stand_in->predecessor = 20;
    stand_in->sequence = 30;
    fixture_put(log, first);
    fixture_put(log, stand_in);
    for (int round = 0; round < 2; round++) {
        struct loss_report lost =
            log_loss_report(log, bytes_text("/chat/a"), &none);

        tap_check(lost.between && !lost.evicted);
        tap_check(log_loss_report(log, bytes_text("/busy/a"), &none).evicted);
        log = reopen(log, dir);
    }
    fixture_close(log);
}

TAP_MAIN()
