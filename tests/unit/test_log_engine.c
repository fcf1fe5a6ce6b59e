/* SPDX-License-Identifier: Apache-2.0 */
/* The log with events of an engine, whose sequences are not times. */
#include "tests/lib/log_fixture.h"

#define PARTITION UINT64_C(0x7770)
#define NOW_MS UINT64_C(1790000000000)
#define HOUR_MS UINT64_C(3600000)
#define NUMBER(n) (EVENT_ENGINE_BIT | (n))

static struct event *engine_event(uint64_t origin,
                                  uint64_t number,
                                  uint64_t time_ms)
{
    struct event *event = event_new(bytes_text("/orders/a"), bytes_text("1"));

    event->origin = origin;
    event->sequence = NUMBER(number);
    event->predecessor = number == 1 ? 0 : NUMBER(number - 1);
    event->time_ms = time_ms;
    return event;
}

static void put(struct log *log, uint64_t number, uint64_t time_ms)
{
    fixture_put(log, engine_event(PARTITION, number, time_ms));
}

static void set_clock(struct log *log, uint64_t ms)
{
    log_window_now(log, (struct moment){.mono_ms = ms, .wall_ms = ms});
}

TAP_CASE(the_last_event_of_a_partition_keeps_its_time_across_a_restart)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct event *event;

    tap_equal(log_seek_last_event(log, PARTITION, &event, NULL), RC_NOT_FOUND);
    put(log, 1, NOW_MS - 1);
    put(log, 2, NOW_MS);
    fixture_append(log, 1001, 3, 10);
    tap_equal(log_append_skip(log, PARTITION, NUMBER(9), NULL), 0);
    fixture_close(log);
    log = fixture_open(dir);
    tap_equal(log_seek_last_event(log, PARTITION, &event, NULL), 0);
    tap_check(event->sequence == NUMBER(2));
    tap_check(event_time_ms(event->sequence, event->time_ms) == NOW_MS);
    tap_check(bytes_equal_text(event->content, "1"));
    event_unref(event);
    fixture_close(log);
}

TAP_CASE(an_age_limit_ignores_the_producers_clock)
{
    const struct log_window window = {
        .name_space = bytes_text("orders"),
        .channel = {INDEX_UNLIMITED, INDEX_UNLIMITED, 0},
        .age_max_ms = HOUR_MS};
    struct log_options options = fixture_options(fixture_dir());
    struct log *log;
    struct event *event;
    uint64_t places[4];

    options.windows = &window;
    options.window_count = 1;
    log = fixture_open_with(&options);
    set_clock(log, NOW_MS);
    put(log, 1, 1);
    put(log, 2, NOW_MS + 1000 * HOUR_MS);
    for (uint64_t hours = 0; hours <= 1; hours++) {
        uint64_t now_ms = NOW_MS + hours * HOUR_MS + 5000;

        set_clock(log, now_ms);
        tap_equal(log_window_expire(log, now_ms, NULL), 0);
        tap_equal(
            index_last(log_index(log), bytes_text("/orders/a"), places, 4),
            hours == 0 ? 2 : 0);
        tap_equal(log_trim(log, now_ms - HOUR_MS, 10, NULL), hours * 2);
    }
    tap_equal(log_seek_last_event(log, PARTITION, &event, NULL), RC_NOT_FOUND);
    tap_check(log_seek_last(log, PARTITION) == NUMBER(2));
    fixture_close(log);
}

TAP_MAIN()
