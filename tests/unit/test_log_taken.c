/* SPDX-License-Identifier: Apache-2.0 */
/* When this node took what stands where, whatever becomes of its clock. */
#include "storage/index/log_taken.h"

#include "tests/lib/tap.h"

#define NOON UINT64_C(1700000000000)
#define SECOND UINT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

static struct log_taken taken;
static struct moment now;
static uint64_t last_place;

static void begin(void)
{
    taken = (struct log_taken){0};
    now = (struct moment){.mono_ms = 5 * HOUR, .wall_ms = NOON};
    last_place = 0;
}

static void pass(uint64_t ms)
{
    now.mono_ms += ms;
    now.wall_ms += ms;
    (void)log_taken_now(&taken, now, last_place);
}

/* One event, now. */
static uint64_t take(void)
{
    (void)log_taken_now(&taken, now, last_place);
    return ++last_place;
}

static uint64_t age(uint64_t place)
{
    uint64_t ms = log_taken_ms(&taken, place);

    return ms < now.wall_ms ? now.wall_ms - ms : 0;
}

/* What a start finds. */
static void load(const struct log_taken *saved)
{
    taken = (struct log_taken){0};
    for (size_t n = 0; n < saved->count; n++) {
        tap_check(log_taken_load(&taken, saved->marks[n]));
    }
    for (size_t n = 0; n < saved->hold_count; n++) {
        struct log_taken_hold h = saved->holds[n];

        h.held_ms = 0;
        log_taken_load_hold(&taken, h);
    }
    tap_check(taken.saved);
}

TAP_CASE(an_age_is_right_to_a_second_and_a_sixteenth)
{
    enum { EVENTS = 100000 };

    begin();
    tap_equal(log_taken_ms(&taken, 1), UINT64_MAX);
    tap_equal(log_taken_before(&taken, UINT64_MAX), 0);
    for (uint64_t n = 0; n < EVENTS; n++) {
        (void)take();
        pass(3 * SECOND);
    }
    for (uint64_t place = 1; place <= EVENTS; place++) {
        uint64_t is = (EVENTS - place + 1) * 3 * SECOND;

        tap_check(age(place) <= is);
        tap_check(age(place) + SECOND + is / LOG_TAKEN_AGE_PART >= is);
    }
    tap_check(taken.count < LOG_TAKEN_MARKS_MAX / 2);
}

TAP_CASE(all_up_to_a_place_was_taken_before)
{
    uint64_t old;

    begin();
    old = take();
    pass(10 * SECOND);
    (void)take();
    tap_equal(log_taken_before(&taken, now.wall_ms - 10 * SECOND), 0);
    tap_equal(log_taken_before(&taken, now.wall_ms - 8 * SECOND), old);
    tap_equal(log_taken_before(&taken, now.wall_ms), old);
    tap_check(log_taken_before(&taken, UINT64_MAX) >= last_place);
}

TAP_CASE(what_came_before_a_pause_is_as_old_as_that)
{
    begin();
    (void)take();
    pass(SECOND / 2);
    (void)take();
    now.mono_ms += HOUR;
    now.wall_ms += HOUR;
    (void)take();
    tap_check(age(1) >= HOUR - SECOND);
    tap_check(age(2) >= HOUR - SECOND);
    tap_equal(age(3), 0);
}

TAP_CASE(a_clock_that_was_ahead_holds_nothing_up)
{
    uint64_t ahead;

    begin();
    (void)take();
    now.wall_ms += HOUR;
    ahead = take();
    now.wall_ms -= HOUR;
    tap_check(log_taken_now(&taken, now, last_place));
    (void)take();
    for (int n = 0; n < 10; n++) {
        pass(SECOND);
    }
    tap_check(!log_taken_now(&taken, now, last_place));
    tap_check(age(ahead) >= 9 * SECOND && age(ahead) <= 11 * SECOND);
    tap_check(age(last_place) >= 9 * SECOND && age(last_place) <= 10 * SECOND);
}

/* As of a machine that begins in 1970, until it has asked for the time. */
TAP_CASE(a_clock_that_was_behind_makes_nothing_old)
{
    begin();
    (void)take();
    pass(1 * MINUTE);
    now.wall_ms = 10 * SECOND;
    (void)take();
    pass(1 * MINUTE);
    now.wall_ms = NOON + 2 * MINUTE;
    (void)take();
    tap_check(age(1) <= 2 * MINUTE && age(1) >= 2 * MINUTE - 2 * SECOND);
    tap_check(age(2) <= 1 * MINUTE && age(2) >= 1 * MINUTE - 2 * SECOND);
    tap_equal(age(3), 0);
}

static void step(int64_t ms)
{
    now.wall_ms += (uint64_t)ms;
    pass(0);
}

static bool is_about(uint64_t place, uint64_t ms)
{
    return age(place) <= ms && age(place) + 2 * SECOND >= ms;
}

static void restart_after(uint64_t ms, int64_t step_ms)
{
    const struct log_taken saved = taken;

    now.mono_ms += ms;
    now.wall_ms += ms + (uint64_t)step_ms;
    load(&saved);
    pass(0);
}

TAP_CASE(no_series_of_steps_changes_an_age)
{
    const int64_t steps_ms[] = {
        2 * DAY, -DAY, 5 * SECOND, -3 * DAY, DAY, 365 * DAY, -364 * DAY};

    begin();
    for (size_t n = 0; n < sizeof(steps_ms) / sizeof(steps_ms[0]); n++) {
        (void)take();
        pass(MINUTE);
        step(steps_ms[n]);
        for (uint64_t place = 1; place <= last_place; place++) {
            tap_check(is_about(place, (last_place - place + 1) * MINUTE));
        }
    }
}

TAP_CASE(a_downtime_counts_after_a_step_that_stays_or_is_taken_back)
{
    for (int64_t days = 0; days <= 2; days++) {
        begin();
        (void)take();
        pass(MINUTE);
        step(2 * DAY);
        (void)take();
        pass(MINUTE);
        step(-days * (int64_t)DAY);
        restart_after(HOUR, 0);
        tap_check(is_about(1, HOUR + 2 * MINUTE));
        tap_check(is_about(2, HOUR + MINUTE));
    }
}

TAP_CASE(a_correction_during_a_restart_makes_nothing_old)
{
    for (int64_t ms = -2 * (int64_t)DAY; ms <= (int64_t)(2 * DAY);
         ms += 4 * DAY) {
        begin();
        (void)take();
        pass(MINUTE);
        step(ms);
        restart_after(0, -ms);
        tap_check(age(1) <= MINUTE + SECOND);
    }
}

TAP_CASE(the_correction_of_a_slow_start_reveals_the_downtime)
{
    begin();
    (void)take();
    restart_after(DAY, -100 * (int64_t)DAY);
    (void)take();
    pass(MINUTE);
    step(100 * DAY);
    tap_check(is_about(1, DAY + MINUTE));
    tap_check(is_about(2, MINUTE));
    step(7 * DAY);
    tap_check(is_about(1, DAY + MINUTE));
}

TAP_CASE(each_step_is_held_for_a_day_of_its_own)
{
    begin();
    (void)take();
    step(3 * DAY);
    pass(23 * HOUR);
    step(2 * DAY);
    tap_equal(taken.held_ms, 5 * DAY);
    pass(23 * HOUR);
    tap_equal(taken.held_ms, 2 * DAY);
    pass(HOUR);
    tap_equal(taken.held_ms, 0);
}

TAP_CASE(endless_steps_do_not_hold_each_other_for_good)
{
    begin();
    (void)take();
    for (int n = 0; n < 10 * 24 * 60; n++) {
        step(MINUTE);
        pass(MINUTE);
        tap_check(taken.held_ms <= 2 * DAY);
        tap_check(taken.held_ms >= (n < 24 * 60 ? 0 : DAY - MINUTE));
    }
}

TAP_CASE(a_downtime_is_doubted_for_an_hour_of_running_time)
{
    begin();
    (void)take();
    restart_after(2 * DAY, 0);
    for (int n = 0; n < 6; n++) {
        tap_check(taken.doubted_ms >= 2 * DAY - SECOND);
        restart_after(10 * SECOND, 0);
        pass(10 * MINUTE);
        tap_check(taken.due);
    }
    tap_equal(taken.doubted_ms, 0);
    tap_check(age(1) >= 2 * DAY);
}

TAP_CASE(the_correction_of_a_fast_start_restores_the_ages)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        begin();
        (void)take();
        pass(MINUTE);
        restart_after(0, 2 * DAY);
        (void)take();
        pass(MINUTE);
        restart_after(0, 3 * DAY);
        if (restarts) {
            restart_after(0, -5 * (int64_t)DAY);
        } else {
            step(-5 * (int64_t)DAY);
        }
        tap_equal(taken.corrections, 1);
        tap_equal(taken.doubted_ms, 0);
        tap_check(age(1) >= 2 * MINUTE - 3 * SECOND &&
                  age(1) < 2 * MINUTE + 3 * SECOND);
        tap_check(age(2) >= MINUTE - 3 * SECOND &&
                  age(2) < MINUTE + 3 * SECOND);
    }
}

/* load() checks the order of the marks. */
TAP_CASE(any_series_of_steps_and_starts_leaves_marks_that_load)
{
    uint64_t seed = 1;

    begin();
    for (int n = 0; n < 20000; n++) {
        int64_t ms;

        seed = seed * 6364136223846793005 + 1442695040888963407;
        ms = (int64_t)((seed >> 20) % (4 * DAY)) - 2 * (int64_t)DAY;
        (void)take();
        pass((seed >> 8) % MINUTE);
        if (seed >> 62 == 0) {
            restart_after(SECOND, ms);
        } else {
            step(ms);
        }
    }
}

TAP_CASE(a_start_makes_nothing_young_and_nothing_old)
{
    struct log_taken saved;
    uint64_t up_ms = 7 * SECOND;

    begin();
    (void)take();
    pass(10 * SECOND);
    (void)take();
    saved = taken;
    pass(HOUR);
    now.mono_ms = up_ms; /* the machine started, too */
    load(&saved);
    (void)take();
    tap_check(age(1) >= HOUR + 8 * SECOND && age(1) <= HOUR + 10 * SECOND);
    tap_check(age(2) >= HOUR - SECOND && age(2) <= HOUR);
    tap_equal(age(3), 0);

    saved = taken;
    for (int n = 0; n < 100; n++) {
        load(&saved);
        (void)log_taken_now(&taken, now, last_place);
        saved = taken;
    }
    tap_check(age(2) <= HOUR);
    tap_equal(age(3), 0);
}

TAP_CASE(time_in_which_nothing_comes_leaves_no_marks)
{
    struct log_taken saved;

    begin();
    for (int n = 0; n < 10; n++) {
        pass(SECOND);
        tap_equal(taken.count, 1);
    }
    (void)take();
    for (int n = 0; n < 10; n++) {
        pass(SECOND);
        tap_equal(taken.count, 2);
    }
    saved = taken;
    load(&saved);
}

TAP_CASE(marks_that_cannot_be_are_refused)
{
    begin();
    tap_check(!log_taken_load(&taken,
                              (struct log_taken_mark){.place = 0, .ms = NOON}));
    tap_check(!log_taken_load(
        &taken, (struct log_taken_mark){.place = 5, .ms = SECOND - 1}));
    tap_check(log_taken_load(&taken,
                             (struct log_taken_mark){.place = 5, .ms = NOON}));
    tap_check(!log_taken_load(
        &taken, (struct log_taken_mark){.place = 5, .ms = NOON + 1}));
    tap_check(!log_taken_load(
        &taken, (struct log_taken_mark){.place = 6, .ms = NOON - 1}));
    tap_check(log_taken_load(&taken,
                             (struct log_taken_mark){.place = 6, .ms = NOON}));
}

TAP_CASE(there_are_never_more_marks_than_there_is_room_for)
{
    begin();
    for (uint64_t n = 1; n <= 2 * LOG_TAKEN_MARKS_MAX; n++) {
        const struct log_taken_mark mark = {.place = n,
                                            .ms = NOON + n * SECOND};

        tap_check(log_taken_load(&taken, mark));
    }
    tap_equal(taken.count, LOG_TAKEN_MARKS_MAX);
    tap_equal(taken.marks[0].place, LOG_TAKEN_MARKS_MAX + 1);
    now.wall_ms = NOON + 100 * 365 * DAY;
    last_place = 2 * LOG_TAKEN_MARKS_MAX;
    (void)take();
    tap_check(taken.count < 32);
    tap_equal(age(last_place), 0);
}

TAP_MAIN()
