/* SPDX-License-Identifier: Apache-2.0 */
/* The log with events of an engine, whose sequences are not times. */
#include "storage/index/duplicates.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_partition.h"
#include "storage/upkeep/log_repair.h"
#include "tests/lib/damage.h"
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
    const struct log_window window = {.name_space = bytes_text("orders"),
                                      .channel = {.events_max = INDEX_UNLIMITED,
                                                  .bytes_max = INDEX_UNLIMITED},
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

/* `context` is the number of the last record that has aged out. */
static uint64_t aged_number(void *context, uint64_t origin)
{
    return origin == PARTITION ? NUMBER(*(uint64_t *)context) : 0;
}

/* Five records that the engine dated a minute apart, all taken at NOW_MS. */
static struct log *open_late(uint64_t first_ms, uint64_t *aged)
{
    const struct log_window window = {.name_space = bytes_text("orders"),
                                      .channel = {.events_max = INDEX_UNLIMITED,
                                                  .bytes_max = INDEX_UNLIMITED},
                                      .age_max_ms = HOUR_MS};
    struct log *log = fixture_open(fixture_dir());

    log_window_owe(log,
                   &(struct log_owed){.aged = aged_number, .context = aged});
    tap_equal(log_window_change(log, &window, 1, 0, NULL), 0);
    set_clock(log, NOW_MS);
    for (uint64_t n = 0; n < 5; n++) {
        put(log, n + 1, first_ms + n * 60000);
    }
    return log;
}

static size_t held_at(struct log *log, uint64_t now_ms)
{
    uint64_t places[8];

    set_clock(log, now_ms);
    tap_equal(log_window_expire(log, now_ms, NULL), 0);
    return index_last(log_index(log), bytes_text("/orders/a"), places, 8);
}

TAP_CASE(a_late_record_expires_when_it_has_aged_out_on_another_node)
{
    uint64_t aged = 0;
    struct log *log = open_late(NOW_MS - 2 * HOUR_MS, &aged);

    for (; aged <= 5; aged++) {
        tap_equal(held_at(log, NOW_MS), 5 - aged);
    }
    fixture_close(log);
}

/* The other node's clock is ahead, or its window is shorter. */
TAP_CASE(another_node_expires_no_record_that_the_engine_dates_in_the_window)
{
    uint64_t aged = 5;
    struct log *log = open_late(NOW_MS - HOUR_MS, &aged);

    for (uint64_t n = 0; n <= 5; n++) {
        tap_equal(held_at(log, NOW_MS + n * 60000), 5 - n);
    }
    fixture_close(log);
}

TAP_CASE(a_late_record_that_is_dated_in_the_future_expires_with_the_peers)
{
    uint64_t aged = 0;
    struct log *log = open_late(NOW_MS - 2 * HOUR_MS, &aged);

    put(log, 6, NOW_MS + 100 * HOUR_MS);
    put(log, 7, NOW_MS - 2 * HOUR_MS);
    for (; aged <= 7; aged++) {
        tap_equal(held_at(log, NOW_MS), 7 - aged);
    }
    fixture_close(log);
}

TAP_CASE(another_node_expires_no_record_whose_producer_is_a_little_ahead)
{
    uint64_t aged = 5;
    struct log *log = open_late(NOW_MS + 30000, &aged);

    tap_equal(held_at(log, NOW_MS), 5);
    fixture_close(log);
}

static unsigned format_of(const char *dir)
{
    struct log *log = fixture_open(dir);
    struct log_stat stat;

    log_stat(log, &stat);
    fixture_close(log);
    return stat.opened_format;
}

static size_t retire(struct log *log)
{
    struct log_retired retired;
    size_t forgotten = 0;

    do {
        tap_equal(log_partition_retire(log, &retired, NULL), 0);
        forgotten += retired.forgotten;
    } while (retired.more);
    return forgotten;
}

TAP_CASE(format_3_begins_with_the_first_engine_record_or_skip)
{
    for (int skips = 0; skips <= 1; skips++) {
        const char *dir = fixture_of_ten();
        const uint64_t origin = PARTITION;
        struct log *log = fixture_open(dir);

        log_partition_set(log, &origin, 1);
        tap_check(log_partition_admit(log, PARTITION));
        tap_equal(log_append_skip(log, FIXTURE_ORIGIN + 8, 5, NULL), 0);
        fixture_close(log);
        tap_equal(format_of(dir), LOG_FORMAT_VERSION);
        log = fixture_open(dir);
        if (skips) {
            tap_equal(log_append_skip(log, PARTITION, NUMBER(9), NULL), 0);
        } else {
            put(log, 1, NOW_MS);
        }
        fixture_close(log);
        tap_equal(format_of(dir), LOG_FORMAT_ENGINE);
    }
}

TAP_CASE(a_partition_is_forgotten_once_it_is_retired_and_trimmed)
{
    const char *dir = fixture_dir();
    const uint64_t origin = PARTITION;
    struct log *log = fixture_open(dir);
    struct vector have;

    set_clock(log, NOW_MS);
    put(log, 1, NOW_MS);
    log_partition_set(log, NULL, 0);
    tap_equal(retire(log), 0);
    log_partition_set(log, &origin, 1);
    tap_equal(log_trim(log, NOW_MS + HOUR_MS, 10, NULL), 1);
    tap_equal(retire(log), 0);
    tap_equal(log_prune(log, &(struct log_nodes){0}, 0, 2 * NOW_MS, NULL), 0);
    log_partition_set(log, NULL, 0);
    tap_equal(retire(log), 1);
    fixture_close(log);
    tap_equal(format_of(dir), LOG_FORMAT_VERSION);
    log = fixture_open(dir);
    log_seek_vector(log, &have);
    tap_check(!vector_knows(&have, PARTITION));
    tap_check(!vector_knows(&have, VECTOR_FLOOR));
    fixture_close(log);
}

/* Record `number` of each of `count` partitions, in one append. */
static void put_round(struct log *log,
                      size_t count,
                      uint64_t number,
                      uint64_t time_ms)
{
    struct event *events[LOG_PARTITIONS_MAX] = {0};

    for (size_t p = 0; p < count; p++) {
        events[p] = engine_event(PARTITION + 8 * p, number, time_ms);
    }
    tap_equal(log_append(log, events, count, NULL), 0);
    for (size_t p = 0; p < count; p++) {
        event_unref(events[p]);
    }
}

TAP_CASE(partitions_are_no_crowd)
{
    const struct log_nodes nodes = {0};
    struct log *log = fixture_open(fixture_dir());

    put_round(log, 256, 1, NOW_MS);
    fixture_put_of(log, FIXTURE_ORIGIN + 8, 0, NOW_MS << 16, 10);
    tap_equal(log_prune_crowd_ms(log, &nodes, 1), 0);
    tap_equal(log_prune_crowd_ms(log, &nodes, 0), NOW_MS + 1);
    fixture_close(log);
}

TAP_CASE(a_new_generation_gets_the_room_of_the_old_and_spares_other_events)
{
    enum { COUNT = 256, FREE = LOG_PARTITIONS_MAX - COUNT, ROUNDS = 20 };
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    uint64_t next[COUNT];
    struct log_stat stat;

    for (uint64_t n = 1; n <= ROUNDS; n++) {
        fixture_append(log, 1000 + n, 1, 10);
        put_round(log, COUNT, n, NOW_MS);
    }
    for (size_t p = 0; p < COUNT; p++) {
        next[p] = PARTITION + 8 * (COUNT + p);
    }
    log_partition_set(log, next, COUNT);
    tap_equal(retire(log), 0);
    for (size_t p = 0; p < COUNT; p++) {
        tap_equal(log_partition_admit(log, next[p]), p < FREE);
    }
    fixture_put(log, engine_event(next[0], 1, NOW_MS));
    tap_equal(retire(log), COUNT);
    for (size_t p = 0; p < COUNT; p++) {
        tap_check(log_partition_admit(log, next[p]));
    }
    fixture_close(log);
    log = fixture_open(dir);
    log_stat(log, &stat);
    tap_equal(stat.event_count, ROUNDS + 1);
    tap_equal(log_partition_count(log), 1);
    fixture_close(log);
}

/* The number of the partition's last record that `since` passes over. */
static uint64_t since(struct log *log, uint64_t origin, uint64_t ms)
{
    struct vector at;

    log_seek_vector(log, &at);
    tap_equal(log_seek_since(log, ms, &at, NULL), 0);
    return vector_get(&at, origin) & ~EVENT_ENGINE_BIT;
}

TAP_CASE(since_goes_by_the_engines_time_however_partitions_take_turns)
{
    static const size_t counts[] = {1, 3, 100};
    const uint64_t begin_ms = NOW_MS - 5 * HOUR_MS;

    for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
        const char *dir = fixture_dir();
        struct log *log = fixture_open(dir);

        set_clock(log, NOW_MS);
        for (uint64_t n = 1; n <= 150; n++) {
            put_round(log, counts[i], n, begin_ms + 10 * n);
        }
        for (int restarts = 0; restarts < 2; restarts++) {
            for (uint64_t n = 1; n <= 151; n++) {
                tap_equal(since(log, PARTITION, begin_ms + 10 * n), n - 1);
            }
            fixture_close(log);
            log = fixture_open(dir);
        }
        fixture_close(log);
    }
}

TAP_CASE(since_skips_no_event_where_times_go_back_and_outlives_a_wrong_clock)
{
    struct log *log = fixture_open(fixture_dir());

    set_clock(log, NOW_MS);
    put(log, 1, NOW_MS - 3000);
    put(log, 2, NOW_MS - 1000);
    put(log, 3, NOW_MS - 5000);
    put(log, 4, NOW_MS + 1000 * HOUR_MS);
    tap_equal(since(log, PARTITION, NOW_MS - 2000), 1);
    set_clock(log, NOW_MS + HOUR_MS);
    for (uint64_t n = 5; n <= 100; n++) {
        put(log, n, NOW_MS + 1000 * n);
    }
    tap_equal(since(log, PARTITION, NOW_MS + 1000 * 90), 89);
    fixture_close(log);
}

TAP_CASE(since_keeps_a_recent_record_that_has_no_time)
{
    struct log *log = fixture_open(fixture_dir());

    set_clock(log, NOW_MS);
    put(log, 1, NOW_MS - 3000);
    put(log, 2, 0);
    tap_equal(since(log, PARTITION, NOW_MS - 2000), 1);
    fixture_close(log);
}

TAP_CASE(a_key_that_an_engine_repeats_is_hidden_however_often)
{
    struct log *log = fixture_open(fixture_dir());

    for (uint64_t n = 1; n <= 120; n++) {
        struct event *event = event_new_keyed(
            bytes_text("/orders/a"), bytes_text("1"), bytes_text("key"));

        event->origin = PARTITION;
        event->sequence = NUMBER(n);
        event->predecessor = n == 1 ? 0 : NUMBER(n - 1);
        tap_equal(log_append(log, &event, 1, NULL), 0);
        tap_equal(log_find_is_duplicate(log, n, NULL), n > 1);
        event_unref(event);
    }
    log_close(log);
}

TAP_CASE(trimmed_engine_channels_cause_no_gap_in_other_namespaces)
{
    const struct vector none = {.count = 1,
                                .entries = {{PARTITION, NUMBER(0)}}};
    struct log *log = fixture_open_small(fixture_dir());
    struct event *events[600]; /* more than the log has rows for */
    const size_t count = sizeof(events) / sizeof(events[0]);
    char name[32];

    for (size_t n = 0; n < count; n++) {
        snprintf(name, sizeof(name), "/orders/%zu", n);
        events[n] = event_new(bytes_text(name), bytes_text("1"));
        events[n]->origin = PARTITION;
        events[n]->predecessor = NUMBER(n);
        events[n]->sequence = NUMBER(n + 1);
    }
    log_window_now(log, (struct moment){.wall_ms = 1000, .mono_ms = 1});
    tap_equal(log_append(log, events, count, NULL), 0);
    tap_equal(fixture_trim_all(log, UINT64_MAX), count);
    for (size_t n = 0; n < count; n++) {
        snprintf(name, sizeof(name), "/default/%zu", n);
        tap_check(log_check_lacks(log, events[n]->channel, &none));
        tap_check(!log_check_lacks(log, bytes_text(name), &none));
        event_unref(events[n]);
    }
    fixture_close(log);
}

TAP_CASE(many_partitions_over_the_budget_evict_no_other_namespace)
{
    struct log *log = fixture_open_small(fixture_dir());
    uint64_t place;

    fixture_append(log, 1001, 3, 10);
    for (uint64_t n = 1; n <= 100; n++) {
        put_round(log, 256, n, NOW_MS);
        tap_check(log_trim(log, 0, 4096, NULL) >= 0);
    }
    tap_check(index_count(log_index(log)) < 100 * 256);
    tap_equal(index_last(log_index(log), fixture_channel(1001), &place, 1), 1);
    fixture_close(log);
}

/* Record `number` has a content by which damage_flip() finds it. */
static struct event *marked_event(uint64_t number)
{
    struct event *event = fixture_event(5000 + number, 100);

    event->origin = PARTITION;
    event->sequence = NUMBER(number);
    event->predecessor = number == 1 ? 0 : NUMBER(number - 1);
    event->time_ms = NOW_MS + number;
    return event;
}

/* Own events 1001 to 1012, and three records on either side of the last two. */
static const char *damaged_log(const char *needle)
{
    const char *dir = fixture_of_ten();
    struct log *log = fixture_open(dir);

    for (uint64_t n = 1; n <= 6; n++) {
        if (n == 4) {
            fixture_append(log, 1011, 2, 100);
        }
        fixture_put(log, marked_event(n));
    }
    fixture_close(log);
    tap_check(damage_flip(dir, needle, 8) > 0);
    return dir;
}

TAP_CASE(a_damaged_last_record_of_an_engine_is_read_again_and_is_no_own_event)
{
    struct log *log = fixture_open(damaged_log("\"5006:"));

    log_seek_alone(log);
    tap_equal(log_seek_last(log, FIXTURE_ORIGIN), 1012);
    tap_check(log_seek_last(log, PARTITION) == NUMBER(5));
    fixture_put(log, marked_event(6));
    fixture_close(log);
}

TAP_CASE(a_damaged_last_own_event_is_not_hidden_by_records_behind_it)
{
    struct log *log = fixture_open(damaged_log("\"1012:"));
    struct vector after = {0};

    log_seek_alone(log);
    tap_equal(log_seek_last(log, FIXTURE_ORIGIN), 1012);
    (void)vector_set(&after, FIXTURE_ORIGIN, 1011);
    (void)vector_set(&after, PARTITION, UINT64_MAX);
    tap_equal(log_seek(log, &after), 15);
    fixture_close(log);
}

TAP_CASE(a_damaged_record_of_an_engine_is_repaired_with_its_time)
{
    struct log *log = fixture_open(damaged_log("\"5002:"));
    struct event *event = marked_event(2);
    struct log_hole_walk walk = {0};
    uint8_t bytes[256];
    struct bytes record = bytes_of(bytes, record_len(event));
    struct hole hole;
    size_t count = 0;

    while (count == 0 && log_hole_find(log, &walk, &hole, 1, &count, NULL)) {
    }
    tap_equal(count, 1);
    tap_check(hole.origin == PARTITION);
    record_encode(event, bytes);
    tap_equal(log_repair(log, &hole, &record, 1, NULL), 1);
    tap_equal(fixture_stat(log).corrupt_count, 0);
    tap_equal(fixture_stat(log).event_count, 18);
    tap_equal(since(log, PARTITION, NOW_MS + 2), 1);
    event_unref(event);
    fixture_close(log);
}

TAP_CASE(a_repair_refuses_another_channels_record_at_a_reused_offset)
{
    const char *dir = damaged_log("\"5002:");
    struct event *event = marked_event(2);
    struct event *other = event_new(fixture_channel(5003), event->content);
    struct log_hole_walk walk = {0};
    uint8_t bytes[256];
    struct bytes record = bytes_of(bytes, record_len(event));
    struct hole hole;
    size_t count = 0;
    struct log *log;

    /* The record is intact while the log opens, so the index lists it. */
    tap_check(damage_flip(dir, "\"5002:", 8) > 0);
    log = fixture_open(dir);
    tap_check(damage_flip(dir, "\"5002:", 8) > 0);
    log_corrupt_note(log, 12);
    while (count == 0 && log_hole_find(log, &walk, &hole, 1, &count, NULL)) {
    }
    tap_equal(count, 1);
    other->origin = event->origin;
    other->sequence = event->sequence;
    other->predecessor = event->predecessor;
    other->time_ms = event->time_ms;
    tap_equal(record_len(other), record.len);
    record_encode(other, bytes);
    tap_equal(log_repair(log, &hole, &record, 1, NULL), 0);
    record_encode(event, bytes);
    tap_equal(log_repair(log, &hole, &record, 1, NULL), 1);
    event_unref(other);
    event_unref(event);
    fixture_close(log);
}

TAP_CASE(a_key_that_never_stops_repeating_keeps_one_name_of_what_has_left)
{
    struct duplicates d = {0};
    struct vector none = {0};
    struct vector first = {0};

    (void)vector_set(&first, PARTITION, NUMBER(1));
    for (uint64_t n = 1; n <= 1000; n++) {
        const struct duplicates_event pair[] = {
            {n, PARTITION, NUMBER(n)}, {n + 1, PARTITION, NUMBER(n + 1)}};

        duplicates_link(&d, &pair[0], &pair[1]);
        duplicates_leave(&d, n);
    }
    tap_equal(d.left_count, 1);
    tap_check(duplicates_hidden(&d, 1001, &none, &first));
    tap_check(!duplicates_hidden(&d, 1001, &none, &none));
    duplicates_done(&d);
}

TAP_MAIN()
