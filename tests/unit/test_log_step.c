/* SPDX-License-Identifier: Apache-2.0 */
/* What expires and is trimmed when the wall clock steps. */
#include "storage/log/log_state.h"
#include "storage/upkeep/log_floor.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/tap.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)
#define NOON_MS (1000 * DAY_MS)
#define CHANNEL bytes_text("/default/a")

static struct log_window window;

/* An event that is stamped with the log's present wall time. */
static void publish(struct log *log)
{
    struct event *event = event_new(CHANNEL, bytes_text("1"));

    event->origin = FIXTURE_ORIGIN;
    event->predecessor = log_seek_last(log, FIXTURE_ORIGIN);
    event->sequence =
        event_sequence_next(event->predecessor, log_window_wall_ms(log));
    fixture_put(log, event);
}

/* It has one event from noon. */
static struct log *open_at_noon(uint64_t age_max_ms)
{
    struct log_options options = fixture_options(fixture_dir());
    struct log *log;

    window = (struct log_window){.name_space = bytes_text("default"),
                                 .channel = {.events_max = INDEX_UNLIMITED,
                                             .bytes_max = INDEX_UNLIMITED},
                                 .age_max_ms = age_max_ms};
    options.windows = &window;
    options.window_count = 1;
    log = fixture_open_with(&options);
    log_window_now(log, (struct moment){.wall_ms = NOON_MS});
    publish(log);
    return log;
}

static size_t retained(struct log *log)
{
    uint64_t places[8];

    return index_after(log_index(log), CHANNEL, 0, places, 8);
}

/* The events left `passed_ms` after noon, if the clock is `ahead_ms` ahead. */
static size_t left_at(struct log *log, uint64_t passed_ms, uint64_t ahead_ms)
{
    uint64_t wall_ms = NOON_MS + passed_ms + ahead_ms;

    log_window_now(log, (struct moment){passed_ms, wall_ms});
    tap_equal(log_window_expire(log, wall_ms, NULL), 0);
    (void)fixture_trim_all(log, wall_ms - window.age_max_ms);
    tap_equal(fixture_stat(log).event_count, retained(log));
    return retained(log);
}

TAP_CASE(events_expire_on_time_during_and_after_a_step)
{
    for (uint64_t later_ms = 0; later_ms <= DAY_MS; later_ms += DAY_MS) {
        struct log *log = open_at_noon(10000);

        tap_equal(left_at(log, 5000, DAY_MS), 1);
        publish(log);
        tap_equal(left_at(log, 9000, later_ms), 2);
        tap_equal(left_at(log, 11500, later_ms), 1);
        tap_equal(left_at(log, 16500, later_ms), 0);
        fixture_close(log);
    }
}

/* As in a virtual machine that was paused for a month. */
TAP_CASE(a_step_that_lasts_for_a_day_counts_as_time_that_has_passed)
{
    struct log *log = open_at_noon(7 * DAY_MS);

    tap_equal(left_at(log, 5000, 30 * DAY_MS), 1);
    publish(log);
    tap_equal(left_at(log, DAY_MS, 30 * DAY_MS), 2);
    tap_equal(left_at(log, DAY_MS + 5000, 30 * DAY_MS), 1);
    fixture_close(log);
}

TAP_CASE(a_step_revives_nothing_below_a_floor)
{
    struct log *log = open_at_noon(DAY_MS);
    struct log_floor floor = {.window = window, .until_ms = NOON_MS + 2000};
    struct log_floor_state state = {0};

    floor.window.channel.events_max = 0;
    tap_equal(left_at(log, 5000, 2 * DAY_MS), 1);
    publish(log);
    tap_equal(log_floor_apply(log, &state, &floor, 1, true, NULL), 0);
    tap_equal(retained(log), 1);
    fixture_close(log);
}

TAP_MAIN()
