/* SPDX-License-Identifier: Apache-2.0 */
/* The first event that another copy of the log lacks. */
#include "storage/log/log_lag.h"
#include "storage/upkeep/log_partition.h"
#include "tests/lib/log_fixture.h"

#define OTHER UINT64_C(0x4560)
#define PARTITION UINT64_C(0x7770)
#define NOW_MS UINT64_C(1790000000000)
#define AT(ms) ((NOW_MS + (ms)) << 16)
#define NUMBER(n) (EVENT_ENGINE_BIT | (n))

static void set_clock(struct log *log, uint64_t ms)
{
    log_window_now(
        log, (struct moment){.mono_ms = NOW_MS + ms, .wall_ms = NOW_MS + ms});
}

static void put(struct log *log, uint64_t origin, uint64_t sequence)
{
    fixture_put_of(log, origin, log_seek_last(log, origin), sequence, 20);
}

static struct vector vector_of(struct log *log)
{
    struct vector ret;

    log_seek_vector(log, &ret);
    return ret;
}

static void update(struct log *log,
                   const struct vector *have,
                   struct log_lag *lag)
{
    struct vector due = vector_of(log);

    tap_equal(log_lag_update(log, &due, have, lag, NULL), 0);
}

TAP_CASE(the_idle_time_before_a_lacking_event_does_not_count)
{
    struct log *log = fixture_open(fixture_dir());
    struct log_lag lag = {0};
    struct vector have;

    put(log, FIXTURE_ORIGIN, AT(0));
    have = vector_of(log);
    update(log, &have, &lag);
    tap_equal(lag.place, 0);
    put(log, FIXTURE_ORIGIN, AT(170000));
    update(log, &have, &lag);
    tap_equal(lag.since_ms, NOW_MS + 170000);
    tap_equal(lag.count, 1);
    have = vector_of(log);
    update(log, &have, &lag);
    tap_equal(lag.place + lag.count, 0);
    fixture_close(log);
}

TAP_CASE(the_first_lacking_event_is_found_at_every_position)
{
    enum { COUNT = 600 };
    struct log *log = fixture_open(fixture_dir());
    struct log_lag lag = {0};

    for (uint64_t i = 0; i < COUNT; i++) {
        put(log, i % 7 == 3 || i > 400 ? OTHER : FIXTURE_ORIGIN, AT(i));
    }
    for (uint64_t i = 0; i < COUNT; i++) {
        struct vector have = fixture_vector_at(log, i);

        update(log, &have, &lag);
        tap_equal(lag.since_ms, NOW_MS + i);
        tap_equal(lag.count, COUNT - i);
    }
    fixture_close(log);
}

TAP_CASE(an_event_that_is_not_due_yet_is_not_lacking)
{
    struct log *log = fixture_open(fixture_dir());
    struct log_lag lag = {0};
    struct vector due;

    put(log, FIXTURE_ORIGIN, AT(0));
    due = vector_of(log);
    put(log, FIXTURE_ORIGIN, AT(1));
    tap_equal(log_lag_update(log, &due, &due, &lag, NULL), 0);
    tap_equal(lag.place, 0);
    fixture_close(log);
}

TAP_CASE(a_trimmed_event_counts_only_if_it_was_found_lacking_before)
{
    struct log *log = fixture_open(fixture_dir());
    const struct vector none = {0};
    struct log_lag stuck = {0};
    struct log_lag fresh = {0};

    for (uint64_t i = 0; i < 500; i++) {
        put(log, i < 100 ? OTHER : FIXTURE_ORIGIN, AT(i));
    }
    update(log, &none, &stuck);
    tap_equal(fixture_trim_all(log, NOW_MS + 450), 450);
    update(log, &none, &stuck);
    update(log, &none, &fresh);
    tap_equal(stuck.since_ms, NOW_MS);
    tap_equal(fresh.since_ms, NOW_MS + 450);
    tap_equal(stuck.count, 50);
    tap_equal(fresh.count, 50);

    tap_equal(fixture_trim_all(log, NOW_MS + 500), 50);
    fresh = (struct log_lag){0};
    update(log, &none, &fresh);
    tap_equal(fresh.place, 0);
    fixture_close(log);
}

TAP_CASE(an_engines_event_counts_from_when_this_node_stored_it)
{
    struct log *log = fixture_open(fixture_dir());
    struct log_lag lag = {0};
    struct vector have;

    set_clock(log, 0);
    put(log, PARTITION, NUMBER(1));
    have = vector_of(log);
    set_clock(log, 170000);
    put(log, PARTITION, NUMBER(2));
    update(log, &have, &lag);
    tap_check(lag.since_ms >= NOW_MS + 170000 &&
              lag.since_ms <= NOW_MS + 171000);
    tap_equal(lag.count, 1);
    fixture_close(log);
}

TAP_CASE(an_unlisted_partition_counts_only_while_it_is_configured)
{
    struct log *log = fixture_open(fixture_dir());
    const uint64_t partition = PARTITION;
    const struct vector none = {0};
    struct log_lag lag = {0};

    log_partition_set(log, &partition, 1);
    put(log, PARTITION, NUMBER(1));
    update(log, &none, &lag);
    tap_equal(lag.count, 1);
    log_partition_set(log, &partition, 0);
    update(log, &none, &lag);
    tap_equal(lag.count, 0);
    fixture_close(log);
}

TAP_MAIN()
