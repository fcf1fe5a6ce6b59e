/* SPDX-License-Identifier: Apache-2.0 */
/* Windows of a log: by count, bytes and age, also when opened again; what has
 * left them, and who misses it. */
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_floor.h"
#include "tests/lib/damage.h"
#include "tests/lib/index_check.h"
#include "tests/lib/log_check.h"
#include "tests/lib/log_fixture.h"

static uint64_t at_ms(uint64_t ms)
{
    return ms << 16;
}

/* Fixture channels repeat with the sequence: a run of one channel has steps of
 * their count. */
#define STEP ((uint64_t)FIXTURE_CHANNELS)
#define A bytes_text("/default/a")
#define OTHER UINT64_C(0x2468) /* another origin */

/* `count` events of /default/a, a millisecond each, from `first_ms` on. */
static void append_run(struct log *log, uint64_t first_ms, size_t count)
{
    for (uint64_t ms = first_ms; ms < first_ms + count; ms++) {
        uint64_t sequence = at_ms(ms) + (STEP - at_ms(ms) % STEP) % STEP;

        tap_check(bytes_equal(fixture_channel(sequence), A));
        fixture_put_of(log,
                       FIXTURE_ORIGIN,
                       log_seek_last(log, FIXTURE_ORIGIN),
                       sequence,
                       40);
    }
}

static struct log *open_with(const char *dir,
                             uint64_t events_max,
                             uint64_t bytes_max,
                             uint64_t age_max_ms)
{
    const struct log_window window = {
        .name_space = bytes_text("default"),
        .channel = {.events_max = events_max, .bytes_max = bytes_max},
        .age_max_ms = age_max_ms};
    struct log_options options = fixture_options(dir);

    options.windows = &window;
    options.window_count = 1;
    return fixture_open_with(&options);
}

static size_t held(struct log *log)
{
    uint64_t places[64];

    return index_after(log_index(log), A, 0, places, 64);
}

static struct log_missed missed(struct log *log,
                                uint64_t from,
                                const struct vector *after)
{
    const struct index_range range = {
        .after = from - 1, .since = UINT64_MAX, .until = UINT64_MAX};
    const struct log_reader reader = {
        .channel = A, .from = from, .after = after};
    struct log_missed ret = {.count = 0};
    struct index_lost lost;
    uint64_t place;
    struct why why;

    (void)index_read(log_index(log), A, &range, &place, 1, &lost);
    if (lost.count > 0) {
        tap_equal(log_window_missed(log, &reader, &lost, &ret, &why), 0);
    }
    return ret;
}

TAP_CASE(a_window_bounds_events_and_bytes_also_when_opened_again)
{
    static const uint64_t bounds[][3] = {
        {3, INDEX_UNLIMITED, 3}, {INDEX_UNLIMITED, 300, 3}, {0, 0, 0}};

    for (size_t n = 0; n < 3; n++) {
        const char *dir = fixture_dir();

        for (int open = 0; open < 2; open++) {
            struct log *log =
                open_with(dir, bounds[n][0], bounds[n][1], INDEX_UNLIMITED);

            if (open == 0) {
                append_run(log, 1000, 10);
            }
            tap_equal(held(log), bounds[n][2]);
            tap_equal(fixture_stat(log).event_count, 10);
            fixture_close(log);
        }
    }
}

static void change_at(struct log *log,
                      uint64_t now_ms,
                      uint64_t events_max,
                      uint64_t age_max_ms)
{
    const struct log_window window = {
        .name_space = bytes_text("default"),
        .channel = {.events_max = events_max, .bytes_max = INDEX_UNLIMITED},
        .age_max_ms = age_max_ms};
    struct why why;

    tap_equal(
        log_window_change(log, &window, events_max > 0 ? 1 : 0, now_ms, &why),
        0);
}

TAP_CASE(a_window_can_change_and_what_left_it_is_back_where_it_grows)
{
    struct log *log =
        open_with(fixture_dir(), INDEX_UNLIMITED, INDEX_UNLIMITED, 500);
    struct why why;

    append_run(log, 1000, 60);
    tap_equal(log_window_expire(log, 1530, &why), 0);
    tap_equal(held(log), 30);
    change_at(log, 1530, INDEX_UNLIMITED, 490);
    tap_equal(held(log), 20);
    change_at(log, 1530, INDEX_UNLIMITED, 510);
    tap_equal(held(log), 40);
    change_at(log, 1530, 7, 510);
    tap_equal(held(log), 7);
    tap_equal(log_window_expire(log, 1565, &why), 0);
    tap_equal(held(log), 5);
    change_at(log, 1565, INDEX_UNLIMITED, INDEX_UNLIMITED);
    tap_equal(held(log), 60);
    change_at(log, 1565, 5, 500);
    change_at(log, 1565, 0, 0); /* the namespace is gone */
    tap_equal(held(log), 60);
    log_check(log);
    fixture_close(log);
}

enum { SPACES = 8, FILLED = 6, EACH = 10, FIRST_MS = 1000 };

static const char *const channels[SPACES] = {
    "/a/x", "/b/x", "/c/x", "/d/x", "/e/x", "/f/x", "/g/x", "/h/x"};

/* The first namespaces take turns, one event each millisecond. */
static struct log *open_filled(void)
{
    struct log *log = fixture_open(fixture_dir());

    for (uint64_t n = 0; n < (uint64_t)FILLED * EACH; n++) {
        struct event *event =
            event_new(bytes_text(channels[n % FILLED]), bytes_text("1"));

        event->origin = FIXTURE_ORIGIN;
        event->sequence = at_ms(FIRST_MS + n);
        event->predecessor = log_seek_last(log, FIXTURE_ORIGIN);
        fixture_put(log, event);
    }
    return log;
}

static struct log_window any_window(size_t space, uint64_t *seed)
{
    /* Two of the ages differ by the size of log_window_expire()'s table. */
    static const uint64_t ages[] = {INDEX_UNLIMITED, 500, 500, 510, 531};
    uint64_t r = splitmix_next(seed);

    return (struct log_window){
        .name_space = event_namespace(bytes_text(channels[space])),
        .channel = {.events_max = r % 13,
                    .bytes_max = r & 256 ? INDEX_UNLIMITED : 100000},
        .age_max_ms = ages[splitmix_next(seed) % 5]};
}

/* `w` is NULL for a namespace without a window. */
static void expect_held(struct log *log,
                        size_t space,
                        const struct log_window *w,
                        uint64_t now_ms)
{
    uint64_t places[EACH];
    uint64_t young = 0;

    for (uint64_t n = 0; space < FILLED && n < EACH; n++) {
        young += w == NULL ||
                 now_ms - (FIRST_MS + n * FILLED + space) <= w->age_max_ms;
    }
    tap_equal(index_after(
                  log_index(log), bytes_text(channels[space]), 0, places, EACH),
              w == NULL ? young : smaller(young, w->channel.events_max));
}

TAP_CASE(windows_follow_random_changes_in_any_order)
{
    struct log *log = open_filled();
    struct log_window all[SPACES];
    bool named[SPACES] = {false};
    uint64_t seed = 1;
    struct why why;

    for (uint64_t step = 0; step < 2000; step++) {
        uint64_t now_ms = 1495 + step / 20;
        size_t start = step % 4 == 0 ? splitmix_next(&seed) % SPACES : 0;
        size_t stride = step % 8 == 0 ? 3 : 1;
        struct log_window list[SPACES];
        size_t count = 0;

        for (size_t n = 0; n < SPACES; n++) {
            size_t k = (start + n * stride) % SPACES;

            if (splitmix_next(&seed) % 30 == 0) {
                all[k] = any_window(k, &seed);
                named[k] = splitmix_next(&seed) % 4 != 0;
            }
            if (named[k]) {
                list[count++] = all[k];
            }
        }
        tap_equal(log_window_change(log, list, count, now_ms, &why), 0);
        tap_equal(log_window_expire(log, now_ms, &why), 0);
        for (size_t k = 0; k < SPACES; k++) {
            expect_held(log, k, named[k] ? &all[k] : NULL, now_ms);
        }
        index_check(log_index(log));
    }
    fixture_close(log);
}

TAP_CASE(what_is_too_old_leaves_the_window_to_the_millisecond)
{
    const char *dir = fixture_dir();
    struct log *log = open_with(dir, INDEX_UNLIMITED, INDEX_UNLIMITED, 500);
    struct why why;

    tap_equal(log_window_expire(log, 400, &why), 0);
    append_run(log, 1000, 60);
    tap_equal(log_window_expire(log, 1500, &why), 0);
    tap_equal(held(log), 60);
    tap_equal(log_window_expire(log, 1501, &why), 0);
    tap_equal(held(log), 59);
    tap_equal(log_window_expire(log, 1530, &why), 0);
    tap_equal(held(log), 30);
    tap_equal(log_window_expire(log, 1510, &why), 0);
    tap_equal(held(log), 30);
    fixture_close(log);

    log = open_with(dir, INDEX_UNLIMITED, INDEX_UNLIMITED, 500);
    tap_equal(held(log), 60);
    tap_equal(log_window_expire(log, 1530, &why), 0);
    tap_equal(held(log), 30);
    tap_equal(log_window_expire(log, 9000, &why), 0);
    tap_equal(held(log), 0);
    append_run(log, 9100, 1);
    tap_equal(log_window_expire(log, 9600, &why), 0);
    tap_equal(held(log), 1);
    fixture_close(log);
}

/* An event that its origin names so late, taken now. */
static void take_at(struct log *log, uint64_t now_ms, uint64_t named_ms)
{
    struct moment now = {.mono_ms = 70000 + now_ms, .wall_ms = now_ms};

    log_window_now(log, now);
    append_run(log, named_ms, 1);
}

static void expire_at(struct log *log, uint64_t now_ms)
{
    struct moment now = {.mono_ms = 70000 + now_ms, .wall_ms = now_ms};
    struct why why;

    log_window_now(log, now);
    tap_equal(log_window_expire(log, now_ms, &why), 0);
}

#define HOUR_MS UINT64_C(3600000)

TAP_CASE(an_event_named_an_hour_ahead_ages_from_when_it_was_taken)
{
    const char *dir = fixture_dir();
    struct log *log = open_with(dir, INDEX_UNLIMITED, INDEX_UNLIMITED, 4000);

    for (uint64_t n = 0; n < 20; n++) {
        take_at(log, 100000 + n * 1000, HOUR_MS + 100000 + n);
    }
    expire_at(log, 119000);
    tap_equal(held(log), 6);
    fixture_close(log);

    log = open_with(dir, INDEX_UNLIMITED, INDEX_UNLIMITED, 4000);
    tap_equal(held(log), 20);
    expire_at(log, 119000);
    tap_equal(held(log), 6);
    tap_equal(fixture_trim_all(log, 119000 - 4000), 14);
    tap_equal(fixture_trim_all(log, 119000 - 4000), 0);
    expire_at(log, 125000);
    tap_equal(held(log), 0);
    tap_equal(fixture_trim_all(log, 125000 - 4000), 6);
    fixture_close(log);
}

TAP_CASE(a_copy_that_came_late_is_as_old_as_the_event)
{
    struct log *log =
        open_with(fixture_dir(), INDEX_UNLIMITED, INDEX_UNLIMITED, 4000);

    take_at(log, HOUR_MS, 1000);
    take_at(log, HOUR_MS, HOUR_MS - 4000);
    expire_at(log, HOUR_MS);
    tap_equal(held(log), 1);
    tap_equal(fixture_trim_all(log, HOUR_MS - 4000), 1);
    fixture_close(log);
}

static void append_from_engine(struct log *log, struct bytes channel)
{
    struct event *event = event_new(channel, bytes_text("1"));

    event->origin = OTHER;
    event->predecessor = log_seek_last(log, OTHER);
    event->sequence =
        event_engine_sequence(0, event_number(event->predecessor) + 1);
    fixture_put(log, event);
}

/* Ten events of A, from 5000 ms on. An engine's record of another namespace
 * follows each, and counts from 6000 ms. */
static struct log *open_beside_engine(const char *dir)
{
    struct log *log = fixture_open(dir);

    for (uint64_t ms = 5000; ms < 5010; ms++) {
        take_at(log, ms, ms);
        append_from_engine(log, bytes_text("/engine/a"));
    }
    return log;
}

static struct log_floor floor_of(const char *name_space,
                                 uint64_t events_max,
                                 uint64_t age_max_ms)
{
    const struct index_window channel = {.events_max = events_max,
                                         .bytes_max = INDEX_UNLIMITED};

    return (struct log_floor){
        .window = {bytes_text(name_space), channel, age_max_ms},
        .until_ms = 5020};
}

TAP_CASE(a_floor_passes_the_engine_records_of_other_namespaces)
{
    const struct log_floor by_age = floor_of("default", INDEX_UNLIMITED, 13);
    const struct log_floor by_count = floor_of("default", 2, INDEX_UNLIMITED);
    struct log *log = open_beside_engine(fixture_dir());
    struct log_floor_state state = {0};
    uint64_t digest;

    tap_equal(log_floor_apply(log, &state, &by_age, 1, true, NULL), 0);
    tap_equal(held(log), 3);
    tap_equal(log_floor_apply(log, &state, &by_count, 1, true, NULL), 0);
    tap_equal(held(log), 2);

    /* A source alone must not have the index recompute its channels. */
    digest = state.digest;
    append_from_engine(log, bytes_text("/engine/a"));
    tap_equal(log_floor_apply(log, &state, &by_count, 1, false, NULL), 0);
    tap_check(state.digest == digest);

    append_run(log, 5018, 5); /* two of them precede the floor */
    tap_equal(log_floor_apply(log, &state, &by_count, 1, false, NULL), 0);
    tap_equal(held(log), 2 + 3);
    fixture_close(log);
}

TAP_CASE(a_floor_spares_engine_records_of_its_namespace_that_may_be_newer)
{
    const struct log_floor deleted[] = {floor_of("engine", 0, 1),
                                        floor_of("default", 0, 1)};
    const char *dir = fixture_dir();
    struct log *log = open_beside_engine(dir);

    append_from_engine(log, A);
    for (int round = 0; round < 2; round++) {
        struct log_floor_state state = {0};
        uint64_t at[16];

        tap_equal(log_floor_apply(log, &state, deleted, 2, true, NULL), 0);
        tap_equal(held(log), 1);
        tap_equal(
            index_after(log_index(log), bytes_text("/engine/a"), 0, at, 16),
            10);
        fixture_close(log);
        log = fixture_open(dir);
    }
    fixture_close(log);
}

#define ENGINE bytes_text("/engine/a")

/* The log takes the next record of a partition at `now_ms`. */
static void take_record(struct log *log,
                        uint64_t origin,
                        struct bytes channel,
                        uint64_t now_ms)
{
    struct event *event = event_new(channel, bytes_text("1"));

    log_window_now(
        log, (struct moment){.mono_ms = 70000 + now_ms, .wall_ms = now_ms});
    event->origin = origin;
    event->time_ms = now_ms;
    event->predecessor = log_seek_last(log, origin);
    event->sequence =
        event_engine_sequence(0, event_number(event->predecessor) + 1);
    fixture_put(log, event);
}

static size_t records_held(struct log *log, struct bytes channel)
{
    uint64_t places[64];

    return index_after(log_index(log), channel, 0, places, 64);
}

/* Ten records, 2 s apart, and a floor from right after the last one. */
static struct log *open_with_floor(const char *dir,
                                   struct log_floor *floor,
                                   struct buffer *room)
{
    struct log *log = fixture_open(dir);

    for (uint64_t ms = 2000; ms <= 20000; ms += 2000) {
        take_record(log, OTHER, ENGINE, ms);
    }
    floor->until_ms = 20001;
    floor->ends = log_floor_find_ends(log, &floor->window, false, 20000, room);
    return log;
}

static void check_floor_lasts(struct log_floor floor, size_t kept)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    const char *dir = fixture_dir();
    struct log *log = open_with_floor(dir, &floor, &room);

    /* The first of these shares its mark with the last record of the floor. */
    take_record(log, OTHER, ENGINE, 20002);
    take_record(log, OTHER, ENGINE, HOUR_MS);
    for (int round = 0; round < 2; round++) {
        struct log_floor_state state = {0};

        tap_equal(log_floor_apply(log, &state, &floor, 1, true, NULL), 0);
        tap_equal(records_held(log, ENGINE), kept + 2);
        fixture_close(log);
        log = fixture_open(dir);
    }
    fixture_close(log);
}

TAP_CASE(a_floor_ends_at_the_same_record_of_a_source_after_an_hour)
{
    check_floor_lasts(floor_of("engine", 2, INDEX_UNLIMITED), 2);
    check_floor_lasts(floor_of("engine", INDEX_UNLIMITED, 6500), 4);
    check_floor_lasts(floor_of("engine", 0, INDEX_UNLIMITED), 0);
}

/* The floor of a log that has `count` records, 2 s apart, and whose clock says
 * `now_ms`. */
static struct log_floor floor_at(struct log_floor floor,
                                 uint64_t count,
                                 uint64_t now_ms,
                                 struct buffer *room)
{
    struct log *log = fixture_open(fixture_dir());

    for (uint64_t n = 1; n <= count; n++) {
        take_record(log, OTHER, ENGINE, 2000 * n);
    }
    floor.until_ms = now_ms + 1;
    floor.ends = log_floor_find_ends(log, &floor.window, true, now_ms, room);
    fixture_close(log);
    return floor;
}

/* The floor leaves `kept` of the log's records. It still does at each restart,
 * while the marks of arrival grow coarser. Closes the log. */
static void check_place_lasts(struct log *log,
                              const char *dir,
                              const struct log_floor *floor,
                              size_t kept)
{
    for (uint64_t hours = 0; hours < 4; hours++) {
        struct log_floor_state state = {0};
        uint64_t ms = 40000 + hours * HOUR_MS;

        tap_equal(log_floor_apply(log, &state, floor, 1, true, NULL), 0);
        tap_equal(records_held(log, ENGINE), kept + 2 * hours);
        take_record(log, OTHER, ENGINE, ms);
        take_record(log, OTHER, ENGINE, ms + HOUR_MS / 2);
        fixture_close(log);
        log = fixture_open(dir);
    }
    fixture_close(log);
}

/* Ten records of `origin`, 2 s apart. */
static struct log *open_with_records(const char *dir, uint64_t origin)
{
    struct log *log = fixture_open(dir);

    for (uint64_t ms = 2000; ms <= 20000; ms += 2000) {
        take_record(log, origin, ENGINE, ms);
    }
    return log;
}

TAP_CASE(a_floor_from_a_log_that_was_behind_keeps_its_place)
{
    const struct log_floor floors[] = {
        floor_of("engine", 2, INDEX_UNLIMITED),
        floor_of("engine", INDEX_UNLIMITED, 4500)};

    for (size_t n = 0; n < 2; n++) {
        CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
        const struct log_floor floor = floor_at(floors[n], 3, 22000, &room);
        const char *dir = fixture_dir();

        check_place_lasts(open_with_records(dir, OTHER), dir, &floor, 2);
    }
}

TAP_CASE(a_floor_from_a_clock_that_is_ahead_keeps_its_place)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    const struct log_floor floor =
        floor_at(floor_of("engine", 2, INDEX_UNLIMITED), 10, 30000, &room);
    const char *dir = fixture_dir();
    struct log *log = open_with_records(dir, OTHER);

    take_record(log, OTHER, ENGINE, 22000);
    expire_at(log, 24000); /* its mark gets no record */
    check_place_lasts(log, dir, &floor, 2);
}

TAP_CASE(a_floor_keeps_its_place_where_partitions_came_in_another_order)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    const struct log_floor floor =
        floor_at(floor_of("engine", 2, INDEX_UNLIMITED), 3, 28000, &room);
    const char *dir = fixture_dir();
    struct log *log = open_with_records(dir, OTHER + 8);

    for (uint64_t ms = 22000; ms <= 26000; ms += 2000) {
        take_record(log, OTHER, ENGINE, ms);
    }
    check_place_lasts(log, dir, &floor, 2);
}

/* This log takes the records later than the one that has made the floor, so
 * only the floor's ends say which of them were too old. */
TAP_CASE(a_floor_keeps_its_place_among_records_without_a_time)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    const struct log_floor floor =
        floor_at(floor_of("engine", INDEX_UNLIMITED, 4500), 10, 22000, &room);
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    expire_at(log, 20000);
    for (uint64_t n = 1; n <= 10; n++) {
        struct event *event = event_new(ENGINE, bytes_text("1"));

        event->origin = OTHER;
        event->predecessor = log_seek_last(log, OTHER);
        event->sequence = event_engine_sequence(0, n);
        fixture_put(log, event);
    }
    check_place_lasts(log, dir, &floor, 2);
}

TAP_CASE(a_floor_that_is_removed_keeps_no_mark)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    const struct log_floor floor =
        floor_at(floor_of("engine", 2, INDEX_UNLIMITED), 10, 22000, &room);
    struct log *log = open_with_records(fixture_dir(), OTHER);
    struct log_floor_state state = {0};

    tap_equal(log_floor_apply(log, &state, &floor, 1, true, NULL), 0);
    take_record(log, OTHER, ENGINE, 40000);
    expire_at(log, HOUR_MS);
    tap_equal(log_window_taken_before(log, floor.until_ms), 10);
    tap_equal(log_floor_apply(log, &state, NULL, 0, true, NULL), 0);
    expire_at(log, 2 * HOUR_MS);
    tap_equal(log_window_taken_before(log, floor.until_ms), 1);
    fixture_close(log);
}

TAP_CASE(a_floor_grows_in_a_log_that_gets_its_records_later)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    struct log_floor floor = floor_of("engine", 2, INDEX_UNLIMITED);
    struct log_floor_state state = {0};
    struct log *log;

    fixture_close(open_with_floor(fixture_dir(), &floor, &room));
    log = fixture_open(fixture_dir());
    log_window_now(log, (struct moment){.mono_ms = 1, .wall_ms = HOUR_MS});
    tap_equal(log_floor_apply(log, &state, &floor, 1, true, NULL), 0);
    for (uint64_t n = 1; n <= 13; n++) {
        take_record(log, OTHER + 8, bytes_text("/another/a"), 2000 * n);
        take_record(log, OTHER, ENGINE, 2000 * n);
        tap_equal(log_floor_apply(log, &state, &floor, 1, false, NULL), 0);
    }
    tap_equal(records_held(log, ENGINE), 2 + 3);
    fixture_close(log);
}

#define CHAT bytes_text("/chat/a")

/* The log takes another node's event at HOUR_MS, which is dated `ms`. */
static void take_copy(struct log *log,
                      uint64_t origin,
                      struct bytes channel,
                      uint64_t ms)
{
    struct event *event = event_new(channel, bytes_text("1"));

    log_window_now(
        log, (struct moment){.mono_ms = 70000 + HOUR_MS, .wall_ms = HOUR_MS});
    event->origin = origin;
    event->predecessor = log_seek_last(log, origin);
    event->sequence = larger(at_ms(ms), event->predecessor + 1);
    fixture_put(log, event);
}

/* With many channels, the index knows only the blocks of a namespace. */
TAP_CASE(late_events_expire_behind_newer_records_of_other_namespaces)
{
    const char *dir = fixture_dir();
    struct log *log = open_with(dir, INDEX_UNLIMITED, INDEX_UNLIMITED, 4000);
    struct log_window window = floor_of("default", 100, 5000).window;

    take_record(log, OTHER, ENGINE, HOUR_MS);
    for (uint64_t ms = 1000; ms < 1300; ms++) {
        char name[32];

        snprintf(name, sizeof(name), "/default/%u", (unsigned)ms);
        expire_at(log, HOUR_MS);
        take_copy(log, OTHER + 8, CHAT, HOUR_MS);
        take_copy(log, OTHER + 16, ms % 10 == 9 ? A : bytes_text(name), ms);
    }
    take_copy(log, OTHER + 16, A, HOUR_MS - 1000);
    expire_at(log, HOUR_MS);
    tap_equal(held(log), 1);
    tap_equal(log_window_change(log, &window, 1, HOUR_MS, NULL), 0);
    tap_equal(held(log), 1);
    fixture_close(log);

    log = open_with(dir, INDEX_UNLIMITED, INDEX_UNLIMITED, 4000);
    expire_at(log, HOUR_MS + 3000);
    tap_equal(held(log), 1);
    expire_at(log, HOUR_MS + 3001);
    tap_equal(held(log), 0);
    tap_equal(records_held(log, ENGINE), 1);
    fixture_close(log);
}

/* A new log takes ten records, 2 s apart, and three that follow the floor. Each
 * comes behind a newer event of another namespace. */
static void check_floor_grows(struct log_floor floor, bool engine, size_t kept)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    struct log_floor_state state = {0};
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    uint64_t digest;

    floor = floor_at(floor, engine ? 10 : 0, 20000, &room);
    take_copy(log, OTHER + 8, CHAT, HOUR_MS);
    tap_equal(log_floor_apply(log, &state, &floor, 1, true, NULL), 0);
    for (uint64_t ms = 2000; ms <= 26000; ms += 2000) {
        take_copy(log, OTHER + 8, CHAT, HOUR_MS);
        if (engine) {
            take_record(log, OTHER, ENGINE, ms);
        } else {
            take_copy(log, OTHER, ENGINE, ms);
        }
        tap_equal(log_floor_apply(log, &state, &floor, 1, false, NULL), 0);
    }
    tap_equal(records_held(log, ENGINE), kept + 3);

    /* A start finds the same places, however far the log has grown. */
    digest = state.digest;
    take_copy(log, OTHER + 8, CHAT, HOUR_MS);
    fixture_close(log);
    log = fixture_open(dir);
    state = (struct log_floor_state){0};
    tap_equal(log_floor_apply(log, &state, &floor, 1, true, NULL), 0);
    tap_equal(records_held(log, ENGINE), kept + 3);
    tap_check(state.digest == digest);
    fixture_close(log);
}

TAP_CASE(a_floor_grows_behind_newer_events_of_other_namespaces)
{
    for (int engine = 0; engine < 2; engine++) {
        check_floor_grows(floor_of("engine", 2, INDEX_UNLIMITED), engine, 2);
        check_floor_grows(floor_of("engine", INDEX_UNLIMITED, 6500), engine, 4);
        check_floor_grows(floor_of("engine", 0, INDEX_UNLIMITED), engine, 0);
    }
}

/* The records are from 2 s to 20 s, and the other node is 60 s ahead. */
TAP_CASE(a_floor_in_the_future_expires_no_more_than_its_window_does_here)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    struct log_floor floor = floor_of("engine", INDEX_UNLIMITED, 30000);
    struct log *log = open_with_floor(fixture_dir(), &floor, &room);
    struct log_floor_state state = {.now_ms = 20000};

    floor.until_ms = 80000;
    floor.ends.aged = floor.ends.last;
    tap_equal(log_floor_apply(log, &state, &floor, 1, true, NULL), 0);
    tap_equal(records_held(log, ENGINE), 10);
    state.now_ms = floor.until_ms;
    tap_equal(log_floor_apply(log, &state, &floor, 1, false, NULL), 0);
    tap_equal(records_held(log, ENGINE), 0);

    /* A clock that is set back revives nothing. */
    expire_at(log, floor.until_ms);
    state.now_ms = 20000;
    tap_equal(log_floor_apply(log, &state, &floor, 1, true, NULL), 0);
    tap_equal(records_held(log, ENGINE), 0);
    fixture_close(log);
}

TAP_CASE(a_log_that_has_trimmed_a_source_still_gives_its_end_to_a_floor)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    struct log_floor floor = floor_of("engine", 2, INDEX_UNLIMITED);
    const char *dir = fixture_dir();
    struct log *log = open_with_floor(dir, &floor, &room);
    struct vector last = {0};

    expire_at(log, HOUR_MS);
    tap_equal(fixture_trim_all(log, HOUR_MS), 10);
    fixture_close(log);
    log = fixture_open(dir);
    buffer_clear(&room);
    floor.ends = log_floor_find_ends(log, &floor.window, false, HOUR_MS, &room);
    tap_equal(floor.ends.last.len, 0);
    floor.ends = log_floor_find_ends(log, &floor.window, true, HOUR_MS, &room);
    (void)window_read_end(floor.ends.last, &last);
    tap_equal(event_number(vector_get(&last, OTHER)), 10);
    fixture_close(log);
}

/* Both have records before the floor's last one, in a log that began later. */
TAP_CASE(a_floor_spares_a_new_partition_and_a_topic_that_was_created_again)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 1024};
    struct log_floor floor = floor_of("engine", 0, INDEX_UNLIMITED);

    fixture_close(open_with_floor(fixture_dir(), &floor, &room));
    for (int again = 0; again < 2; again++) {
        struct log *log = fixture_open(fixture_dir());
        struct log_floor_state state = {0};

        take_record(log, again ? OTHER : OTHER + 8, ENGINE, HOUR_MS);
        take_record(log, OTHER, ENGINE, again ? HOUR_MS : 2000);
        tap_equal(log_floor_apply(log, &state, &floor, 1, true, NULL), 0);
        tap_equal(records_held(log, ENGINE), 2);
        fixture_close(log);
    }
}

TAP_CASE(age_is_found_far_behind_the_last_mark)
{
    struct log *log =
        open_with(fixture_dir(), INDEX_UNLIMITED, INDEX_UNLIMITED, 10);
    struct why why;

    append_run(log, 1000, 1000);
    for (uint64_t now = 1010; now < 2010; now += 37) {
        uint64_t places[1];

        tap_equal(log_window_expire(log, now, &why), 0);
        tap_equal(index_after(log_index(log), A, 0, places, 1), 1);
        tap_equal(places[0], now - 1010 + 1);
    }
    fixture_close(log);
}

TAP_CASE(what_a_reader_misses_of_a_window_is_counted_exactly)
{
    struct log *log =
        open_with(fixture_dir(), 5, INDEX_UNLIMITED, INDEX_UNLIMITED);
    struct vector none = {0};

    append_run(log, 1000, 400);
    for (uint64_t place = 0; place <= 400; place += 19) {
        struct vector after = fixture_vector_at(log, place);
        struct vector to = fixture_vector_at(log, 395);
        uint64_t from = log_seek(log, &after);
        struct log_missed m = missed(log, from, &after);

        tap_check(from <= place + 1);
        tap_equal(m.count, place < 395 ? 395 - place : 0);
        if (m.count > 0) {
            tap_check(m.exact);
            tap_check(vector_equal(&m.to, &to));
        }
    }
    tap_equal(missed(log, 1, &none).count, 395);
    fixture_close(log);
}

TAP_CASE(what_is_pending_is_not_missed_and_no_gap_covers_it)
{
    struct log *log =
        open_with(fixture_dir(), 2, INDEX_UNLIMITED, INDEX_UNLIMITED);
    struct event *pending = event_new(A, bytes_text("1"));
    struct vector none = {0};
    struct log_visible visible = {.place = 7};
    struct log_missed m;

    append_run(log, 1000, 2);
    pending->origin = FIXTURE_ORIGIN + 1;
    pending->sequence = at_ms(1050);
    fixture_put(log, pending);
    append_run(log, 1100, 4);
    (void)vector_raise(
        &visible.vector, FIXTURE_ORIGIN, log_seek_last(log, FIXTURE_ORIGIN));
    log_visible_set(log, &visible);

    m = missed(log, 1, &none);
    tap_equal(m.count, 4);
    tap_check(m.exact);
    tap_equal(vector_get(&m.to, FIXTURE_ORIGIN + 1), 0);
    tap_check(vector_get(&m.to, FIXTURE_ORIGIN) > at_ms(1000));
    fixture_close(log);
}

TAP_CASE(a_trim_is_no_loss_for_a_channel_that_had_nothing_there)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct bytes other = bytes_text("/other/c/d");
    struct vector after;
    struct vector first;

    /* Nine events of three channels, then a run of one. */
    fixture_append(log, at_ms(1), 9, 40);
    first = fixture_vector_at(log, 3);
    after = fixture_vector_at(log, 9);
    append_run(log, 1000, 20);
    tap_check(!log_check_lacks(log, other, &first));
    tap_equal(fixture_trim_all(log, 1005), 14);

    tap_check(log_check_lacks(log, bytes_of(NULL, 0), &after));
    tap_check(log_check_lacks(log, A, &after));
    tap_check(!log_check_lacks(log, other, &after));
    tap_check(log_check_lacks(log, other, &first));
    tap_check(!log_check_lacks(log, bytes_text("/other/never"), &after));
    after = fixture_vector_at(log, 14);
    tap_check(!log_check_lacks(log, A, &after));
    fixture_close(log);

    log = fixture_open(dir);
    tap_check(!log_check_lacks(log, A, &after));
    after = first;
    tap_check(log_check_lacks(log, other, &after));
    tap_check(!log_check_lacks(log, bytes_text("/other/never"), &after));
    fixture_close(log);
}

TAP_CASE(a_reserve_is_on_disk_with_the_next_append_and_stays)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);

    tap_equal(fixture_stat(log).reserved, 0);
    log_reserve(log, at_ms(5000));
    tap_equal(fixture_stat(log).reserved, 0);
    append_run(log, 1000, 1);
    tap_equal(fixture_stat(log).reserved, at_ms(5000));
    log_reserve(log, at_ms(4000));
    append_run(log, 1001, 1);
    tap_equal(fixture_stat(log).reserved, at_ms(5000));
    fixture_close(log);

    log = fixture_open(dir);
    tap_equal(fixture_stat(log).reserved, at_ms(5000));
    log_reserve(log, at_ms(6000));
    fixture_close(log);
    log = fixture_open(dir);
    tap_equal(fixture_stat(log).reserved, at_ms(5000));
    fixture_close(log);
}

static void append_other(struct log *log, uint64_t sequence)
{
    const uint64_t other = FIXTURE_ORIGIN + 2;

    fixture_put_of(log, other, log_seek_last(log, other), sequence, 40);
}

TAP_CASE(who_has_all_misses_nothing_beside_an_origin_with_an_event_now_and_then)
{
    struct log *log =
        open_with(fixture_dir(), 10, INDEX_UNLIMITED, INDEX_UNLIMITED);
    struct vector has;
    struct log_missed m;

    append_other(log, 1);
    append_run(log, 1000, 600);
    log_seek_vector(log, &has);
    append_other(log, 2);
    append_run(log, 1600, 5);
    m = missed(log, log_seek(log, &has), &has);
    tap_equal(m.count, 0);
    append_run(log, 1605, 600);
    m = missed(log, log_seek(log, &has), &has);
    tap_equal(m.count, 605 - 10);
    tap_check(m.exact);
    fixture_close(log);
}

/* Nothing whole is left that says what came before it. */
TAP_CASE(the_last_event_of_an_origin_is_gone_when_it_was_damaged_and_is_trimmed)
{
    for (unsigned opened_again = 0; opened_again <= 1; opened_again++) {
        const char *dir = fixture_dir();
        struct log *log = fixture_open(dir);
        struct vector has = {0};
        struct why why;

        fixture_append(log, 1, 3, 40); /* the third is of channel A */
        fixture_put_of(log, OTHER, 0, at_ms(1) + 2, 40);
        fixture_put_of(log, OTHER, at_ms(1) + 2, at_ms(1) + 3, 40);
        tap_equal(log_trim(log, 1000, 1, &why), 1); /* notes what came last */
        if (opened_again) {
            fixture_close(log);
        }
        tap_check(damage_flip(dir, "\"3:", 1) > 0);
        if (opened_again) {
            log = fixture_open(dir);
        }
        tap_equal(log_trim(log, 1000, 3, &why), 3);
        tap_check(vector_raise(&has, FIXTURE_ORIGIN, 2));
        tap_check(vector_raise(&has, OTHER, at_ms(1) + 3));
        tap_check(log_check_lacks(log, A, &has));
        tap_check(vector_raise(&has, FIXTURE_ORIGIN, 3));
        tap_check(!log_check_lacks(log, A, &has));
        fixture_close(log);
    }
}

TAP_CASE(a_count_is_not_exact_if_it_may_include_pending_events)
{
    const struct log_window window = {
        .name_space = bytes_text("other"),
        .channel = {.events_max = 1, .bytes_max = INDEX_UNLIMITED},
        .age_max_ms = INDEX_UNLIMITED};
    const struct vector none = {0};
    const struct log_reader reader = {fixture_channel(2), 1, &none};
    struct log *log = fixture_open(fixture_dir());

    tap_equal(log_window_change(log, &window, 1, 0, NULL), 0);
    for (uint64_t first = 1; first < 900; first += 60) {
        fixture_append(log, first, 60, 10);
    }
    for (uint64_t shown = 850; shown <= 900; shown += 50) {
        struct log_visible visible = {.place = 900};
        struct log_missed missed;

        tap_check(vector_set(&visible.vector, FIXTURE_ORIGIN, shown));
        log_visible_set(log, &visible);
        tap_equal(
            log_window_missed(
                log, &reader, &(struct index_lost){896, 299}, &missed, NULL),
            0);
        tap_equal(missed.count, 299);
        tap_equal(missed.exact, shown == 900);
    }
    fixture_close(log);
}

TAP_MAIN()
