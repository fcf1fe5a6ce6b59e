/* SPDX-License-Identifier: Apache-2.0 */
/* The format of a log with values, and values that cannot be repaired. */
#include "storage/index/index_latest.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_edit.h"
#include "storage/upkeep/log_latest.h"
#include "storage/upkeep/log_repair.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_edit_check.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/tap.h"

#define KEEP_MS 1000

static void keep_values(struct log *log)
{
    const struct log_window window = {.name_space = bytes_text("v"),
                                      .channel = {.events_max = 1,
                                                  .bytes_max = INDEX_UNLIMITED,
                                                  .latest = true},
                                      .age_max_ms = INDEX_UNLIMITED};

    tap_equal(log_window_change(log, &window, 1, 0, NULL), 0);
    tap_equal(log_latest_elect(log, NULL), 0);
}

static void put(struct log *log, const char *channel, const char *content)
{
    struct event *event = event_new(bytes_text(channel), bytes_text(content));

    event->origin = FIXTURE_ORIGIN;
    event->predecessor = log_seek_last(log, FIXTURE_ORIGIN);
    event->sequence = event->predecessor + 1;
    event->version = strcmp(content, "\"ahead\"") == 0 ? 1000 : 0;
    tap_equal(log_append(log, &event, 1, NULL), 0);
    event_unref(event);
}

/* The values are at the places 1, 3 and 5, as are their sequences. */
static struct log *with_base(const char *dir)
{
    struct log *log = fixture_open(dir);

    keep_values(log);
    put(log, "/v/a", "\"first\"");
    put(log, "/other/a", "1");
    put(log, "/v/b", "\"second\"");
    put(log, "/other/a", "2");
    put(log, "/v/c", "\"third\"");
    (void)fixture_trim_all(log, UINT64_MAX);
    tap_equal(log_latest_base_end(log), 6);
    return log;
}

static uint64_t value_count(struct log *log)
{
    return index_latest_usage(log_index(log), bytes_text("/v/a"), NULL).count;
}

TAP_CASE(a_damaged_value_is_deleted_when_its_time_is_over)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        const char *dir = fixture_dir();
        struct log *log = with_base(dir);

        tap_check(damage_flip(dir, "second", 1) > 0);
        if (restarts > 0) {
            log_close(log);
            keep_values(log = fixture_open(dir));
        }
        tap_equal(log_latest_sweep(log, NULL), 0);
        tap_check(!log_hole_in_base(log, FIXTURE_ORIGIN, 0, 1));
        tap_check(log_hole_in_base(log, FIXTURE_ORIGIN, 1, 5));
        tap_equal(log_latest_give_up(log, 1, KEEP_MS, NULL), 0);
        tap_equal(log_latest_give_up(log, KEEP_MS, KEEP_MS, NULL), 0);
        tap_equal(fixture_stat(log).corrupt_count, 1);
        tap_equal(log_latest_give_up(log, 1 + KEEP_MS, KEEP_MS, NULL), 1);
        tap_check(!log_hole_in_base(log, FIXTURE_ORIGIN, 1, 5));
        tap_equal(fixture_stat(log).corrupt_count, 0);
        tap_equal(fixture_stat(log).event_count, 2);
        tap_equal(value_count(log), 2);
        log_close(log);
    }
}

TAP_CASE(a_damaged_value_is_deleted_when_it_is_superseded)
{
    const char *dir = fixture_dir();
    struct log *log = with_base(dir);

    tap_check(damage_flip(dir, "/v/b", 1) > 0);
    tap_equal(log_latest_sweep(log, NULL), 0);
    put(log, "/v/b", "3");
    tap_equal(log_latest_give_up(log, 1, UINT64_MAX, NULL), 1);
    tap_equal(fixture_stat(log).event_count, 3);
    tap_equal(value_count(log), 3);
    log_close(log);
}

static int blank_and_fail(struct log_edit *edit, void *failures)
{
    uint64_t place = 3;
    struct record record;
    MDB_val value;

    tap_equal(log_txn_get(edit->cursor, MDB_SET_KEY, &place, &value), 0);
    tap_equal(log_read_record(value, &record), 0);
    tap_check(bytes_equal_text(record.content, "\"second\""));
    tap_equal(log_edit_record(edit, LOG_EDIT_BLANK_VALUE, place, &record), 0);
    return (*(int *)failures)-- > 0 ? MDB_MAP_FULL : 0;
}

TAP_CASE(only_the_attempt_that_commits_changes_the_index)
{
    struct log *log = with_base(fixture_dir());
    int failures = 3;
    const struct log_edit_pass pass = {.choose = blank_and_fail,
                                       .context = &failures,
                                       .last_attempt = LOG_EDIT_IN_RESERVE};

    tap_equal(log_edit(log, &pass, NULL), RC_NO_SPACE);
    tap_equal(value_count(log), 3);
    tap_equal(log_edit(log, &pass, NULL), 1);
    tap_equal(value_count(log), 2);
    log_edit_check(log);
    log_close(log);
}

static int trim_two(struct log_edit *edit, void *context)
{
    (void)context;
    for (uint64_t place = 1; place <= 2; place++) {
        struct record record;
        MDB_val value;

        tap_equal(log_txn_get(edit->cursor, MDB_SET_KEY, &place, &value), 0);
        tap_equal(log_read_record(value, &record), 0);
        tap_equal(log_edit_record(edit, LOG_EDIT_TRIM, place, &record), 0);
        tap_equal(log_origin_low(edit->log, FIXTURE_ORIGIN), 1000);
    }
    return 0;
}

/* Otherwise a reader at the head would get one gap for each record. */
TAP_CASE(an_edit_raises_the_low_water_once)
{
    struct log *log = fixture_open(fixture_of_ten());
    const struct log_edit_pass pass = {.choose = trim_two};

    tap_equal(log_edit(log, &pass, NULL), 2);
    tap_equal(log_origin_low(log, FIXTURE_ORIGIN), 1002);
    fixture_close(log);
}

TAP_CASE(a_late_report_of_damage_deletes_no_intact_value)
{
    struct log *log = with_base(fixture_dir());

    for (uint64_t place = 2; place <= 3; place++) {
        log_corrupt_note(log, place);
        tap_equal(log_latest_give_up(log, 1, 0, NULL), 0);
        tap_equal(fixture_stat(log).corrupt_count, 0);
    }
    tap_equal(value_count(log), 3);
    log_close(log);
}

static struct log *crash(struct log *log, const char *dir)
{
    log->failed = true; /* so closing writes nothing */
    log_close(log);
    keep_values(log = fixture_open(dir));
    return log;
}

static void show(struct log *log, uint64_t origin, uint64_t sequence)
{
    struct log_visible visible = {.place = log->last_place};

    tap_check(vector_set(&visible.vector, FIXTURE_ORIGIN, 5));
    tap_check(vector_set(&visible.vector, origin, sequence));
    log_visible_set(log, &visible);
}

TAP_CASE(a_crash_does_not_hide_the_successor_of_a_deleted_value)
{
    const uint64_t origin = event_origin_of(FIXTURE_ORIGIN, 2);
    const char *dir = fixture_dir();
    struct log *log = with_base(dir);
    struct event *event = event_new(bytes_text("/v/b"), bytes_text("3"));

    show(log, origin, 0);
    event->origin = origin;
    event->sequence = 6;
    fixture_put(log, event);
    tap_equal(log_flush_journal(log), 0);
    show(log, origin, 6);
    tap_equal(log_latest_sweep(log, NULL), 1);
    log = crash(log, dir);
    tap_equal(value_count(log), 3);
    log_close(log);
}

TAP_CASE(new_values_beat_skipped_events_after_a_crash)
{
    const char *dir = fixture_dir();
    struct log *log = with_base(dir);

    tap_equal(log_append_skip(log, FIXTURE_ORIGIN + 8, 1000, NULL), 0);
    log = crash(log, dir);
    tap_equal(index_latest_version(log_index(log), 0), 1000);
    log_close(log);
}

TAP_CASE(a_gap_names_only_its_damaged_values)
{
    const char *dir = fixture_dir();
    struct log *log = with_base(dir);
    struct hole range = {.origin = FIXTURE_ORIGIN, .after = 1, .until = 4};
    struct hole_values found;

    tap_check(damage_flip(dir, "second", 1) > 0);
    tap_equal(log_latest_sweep(log, NULL), 0);
    log_placeholder_find(log, &range, &found);
    tap_equal(found.count, 1);
    tap_equal(found.sequences[0], 3);
    range.after = 3;
    log_placeholder_find(log, &range, &found);
    tap_equal(found.count, 0);
    log_close(log);
}

/* Offer a value with that sequence to each hole, and count the repairs. */
static int offer(struct log *log, const char *channel, uint64_t sequence)
{
    const struct event event = {.origin = FIXTURE_ORIGIN,
                                .sequence = sequence,
                                .predecessor = sequence - 1,
                                .channel = bytes_text(channel),
                                .content = bytes_text("1")};
    uint8_t room[64];
    struct log_hole_walk walk = {0};
    struct hole holes[8];
    struct bytes record;
    size_t count;
    int repaired = 0;

    record_encode(&event, room);
    record = bytes_of(room, record_len(&event));
    tap_equal(log_hole_find(log, &walk, holes, 8, &count, NULL), 0);
    for (size_t n = 0; n < count; n++) {
        repaired += log_repair(log, &holes[n], &record, 1, NULL);
    }
    return repaired;
}

TAP_CASE(a_skipped_value_is_repaired_also_after_a_trim_or_a_restart)
{
    for (int n = 0; n < 4; n++) {
        const char *dir = fixture_dir();
        struct log *log = with_base(dir);

        log_placeholder_note(
            log, FIXTURE_ORIGIN, &(struct hole_values){5, {9, 7, 7, 5, 20}});
        tap_equal(log_append_skip(log, FIXTURE_ORIGIN, 10, NULL), 0);
        put(log, "/other/a", "3");
        if (n / 2 == 1) {
            (void)fixture_trim_all(log, UINT64_MAX);
        }
        if (n % 2 == 1) {
            log_close(log);
            keep_values(log = fixture_open(dir));
        }
        tap_equal(fixture_stat(log).corrupt_count, 2);
        tap_equal(offer(log, "/v/x", 8), 0);
        tap_equal(offer(log, "/v/d", 9), 1);
        tap_equal(offer(log, "/v/e", 7), 1);
        tap_equal(fixture_stat(log).corrupt_count, 0);
        tap_equal(value_count(log), 5);
        fixture_close(log);
    }
}

TAP_MAIN()
