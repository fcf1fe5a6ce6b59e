/* SPDX-License-Identifier: Apache-2.0 */
/* A whole sink against a model of its receiver. All times are simulated. */
#include "src/node/sink/sink_table.h"
#include "storage/upkeep/log_partition.h"
#include "tests/lib/sink_model.h"

#define SECOND UINT64_C(1000)
#define MINUTE (60 * SECOND)
#define LARGE 50000

#define MODEL_CASE(name)                    \
    static void name##_in(struct model *m); \
    TAP_CASE(name)                          \
    {                                       \
        struct model *m = model_new(8, 0);  \
                                            \
        name##_in(m);                       \
        model_free(m);                      \
    }                                       \
    static void name##_in(struct model *m)

/* The last is the only one that parks events in an outage. */
static const int faults[] = {
    403, 404, 429, 503, MODEL_HANG, MODEL_RESET, 500, 422};
#define FAULTS (sizeof(faults) / sizeof(faults[0]))

static void act(struct model *m, const char *action)
{
    tap_equal(model_admin(m, action), PROBLEM_NONE);
}

static bool shows(struct model *m, const char *text)
{
    act(m, "\"action\":\"show\"");
    return bytes_contain_text(buffer_view(&m->w->shard->text), text);
}

static void publish_many(struct model *m, size_t count, size_t channels)
{
    for (size_t i = 0; i < count; i++) {
        (void)model_publish(m, i % channels, MODEL_WELL, 0);
    }
}

static void heal_events(struct model *m)
{
    for (size_t n = 1; n <= m->count; n++) {
        m->events[n].fault = MODEL_WELL;
    }
}

MODEL_CASE(batches_shrink_for_a_slow_receiver_and_grow_again)
{
    m->event_ms = 150;
    publish_many(m, 300, 1);
    model_run(m, 90 * SECOND);
    tap_equal(model_taken_count(m), 300);
    m->event_ms = 0;
    publish_many(m, 2000, 1);
    model_run(m, SECOND);
    publish_many(m, MODEL_BATCH_MAX, 1);
    model_run(m, SECOND);
    tap_equal(m->last_size, MODEL_BATCH_MAX);
}

MODEL_CASE(batches_grow_again_for_a_receiver_that_is_slow_at_any_size)
{
    m->outage = MODEL_HANG;
    publish_many(m, 3000, 1);
    model_run(m, MINUTE);
    tap_equal(m->last_size, 1);
    m->outage = MODEL_WELL;
    m->request_ms = MODEL_TIMEOUT_MS * 4 / 5;
    model_run(m, 3 * MINUTE);
    tap_equal(model_taken_count(m), 3000);
}

TAP_CASE(one_failing_event_holds_up_no_channel_of_its_batch)
{
    for (size_t f = 0; f < FAULTS; f++) {
        struct model *m = model_new(8, 0);

        publish_many(m, 30, 30);
        (void)model_publish(m, 7, faults[f], 0);
        publish_many(m, 7, 7);
        model_run(m, 15 * SECOND);
        tap_equal(model_taken_count(m), 37);
        model_free(m);
    }
}

/* An event may wait for a probe, and for requests that hang: three of
 * them if there is only one slot. */
TAP_CASE(hundreds_of_failing_channels_hold_up_no_other)
{
    for (size_t i = 0; i < 2 * FAULTS; i++) {
        struct model *m = model_new(i % 2 == 0 ? 8 : 1, 0);
        uint64_t hangs = faults[i / 2] == MODEL_HANG ? 1 + 2 * (i % 2) : 0;
        size_t n;

        for (size_t channel = 1; channel <= 300; channel++) {
            (void)model_publish(m, channel, faults[i / 2], 0);
        }
        model_run(m, 20 * SECOND);
        for (int round = 0; round < 40; round++) {
            n = model_publish(m, 0, MODEL_WELL, 0);
            model_run(m, 2 * SECOND + hangs * MODEL_TIMEOUT_MS);
            tap_check(m->events[n].taken > 0);
        }
        model_free(m);
    }
}

TAP_CASE(a_healthy_channel_is_found_amid_a_backlog_of_failing_ones)
{
    for (size_t i = 0; i < 3 * FAULTS; i++) {
        struct model *m = model_new(8, 0);
        size_t healthy = 13 + 130 * (i % 3);
        int fault = faults[i / 3];

        for (size_t channel = 0; channel < 300; channel++) {
            (void)model_publish(
                m, channel, channel == healthy ? MODEL_WELL : fault, 0);
        }
        model_run(m, fault == MODEL_HANG ? 50 * MODEL_TIMEOUT_MS : 18 * SECOND);
        tap_equal(model_taken_count(m), 1);
        model_free(m);
    }
}

MODEL_CASE(a_channel_that_recovers_alone_is_retried_in_time)
{
    for (size_t channel = 0; channel < 30; channel++) {
        (void)model_publish(m, channel, 503, 0);
    }
    for (size_t n = 1; n <= 10; n++) {
        model_run(m, 10 * MINUTE);
        m->events[n].fault = MODEL_WELL;
        model_run(m, MINUTE);
        tap_equal(model_taken_count(m), n);
    }
}

MODEL_CASE(a_slot_stays_free_for_new_events_while_old_ones_hang)
{
    for (size_t channel = 1; channel <= 900; channel++) {
        (void)model_publish(m, channel, MODEL_HANG, 0);
    }
    for (int round = 0; round < 5; round++) {
        size_t n;

        model_run(m, 5 * MODEL_TIMEOUT_MS + 300);
        n = model_publish(m, 0, MODEL_WELL, 0);
        model_run(m, 200);
        tap_equal(m->events[n].taken, 1);
    }
}

MODEL_CASE(a_flood_of_fresh_events_starves_no_retry)
{
    m->request_ms = 500;
    (void)model_publish(m, 0, 503, 0);
    model_run(m, 5 * SECOND);
    heal_events(m);
    for (size_t i = 0; i < 2000; i++) {
        (void)model_publish(m, 1 + i % 1000, MODEL_WELL, 0);
        model_run(m, 10);
    }
    tap_check(m->events[1].taken == 1 && model_taken_count(m) > 1800);
}

MODEL_CASE(large_blocking_events_do_not_stop_the_reading)
{
    size_t n;

    m->bytes_max = 24 << 20;
    for (size_t channel = 1; channel <= 400; channel++) {
        (void)model_publish(m, channel, 403, LARGE);
    }
    n = model_publish(m, 0, MODEL_WELL, 0);
    model_run(m, 30 * SECOND);
    tap_equal(m->events[n].taken, 1);
}

MODEL_CASE(the_backlogs_of_many_failing_channels_do_not_stop_the_reading)
{
    size_t n;

    for (size_t i = 0; i < 600; i++) {
        (void)model_publish(m, 1 + i % 60, 503, LARGE);
    }
    n = model_publish(m, 0, MODEL_WELL, 0);
    model_run(m, 10 * SECOND);
    tap_equal(m->events[n].taken, 1);
}

MODEL_CASE(a_crash_of_a_lambda_function_counts_as_status_500)
{
    publish_many(m, 1, 1);
    model_run(m, SECOND);
    m->outage = MODEL_CRASH;
    (void)model_publish(m, 0, MODEL_CRASH, 0);
    publish_many(m, 3, 1);
    model_run(m, 10 * MINUTE);
    tap_check(shows(m, "X-Amz-Function-Error") && model_parked_count(m) == 0);
    m->outage = MODEL_WELL;
    model_run(m, 10 * MINUTE);
    tap_check(model_parked(m, 2) && model_taken_count(m) == 4);
}

TAP_CASE(a_receiver_that_is_down_is_only_probed_and_nothing_is_parked)
{
    for (size_t f = 0; f < FAULTS - 1; f++) {
        struct model *m = model_new(8, 0);

        publish_many(m, 5, 5);
        model_run(m, SECOND);
        m->outage = faults[f];
        m->request_count = 0;
        publish_many(m, 3000, 1000);
        model_run(m, 10 * SECOND);
        tap_check(m->request_count <= 50 + 10 * 20);
        model_run(m, 10 * MINUTE);
        m->request_count = 0;
        model_run(m, MINUTE);
        tap_check(m->request_count <= 110);
        m->outage = MODEL_WELL;
        model_run(m, 35 * SECOND);
        tap_equal(model_taken_count(m), 3005);
        tap_equal(model_parked_count(m), 0);
        model_free(m);
    }
}

MODEL_CASE(an_outage_with_status_500_parks_nothing_of_a_single_channel)
{
    publish_many(m, 1, 1);
    model_run(m, SECOND);
    m->outage = 500;
    publish_many(m, 20, 1);
    model_run(m, 30 * MINUTE);
    tap_equal(model_parked_count(m), 0);
    m->outage = MODEL_WELL;
    model_run(m, MINUTE);
    tap_equal(model_taken_count(m), 21);
}

MODEL_CASE(a_receiver_that_rejects_everything_gets_only_a_few_events_parked)
{
    m->outage = 400;
    publish_many(m, 50, 1);
    model_run(m, 30 * MINUTE);
    tap_equal(model_parked_count(m), 16);
}

MODEL_CASE(a_receiver_that_accepts_only_duplicates_gets_only_a_few_parked)
{
    publish_many(m, 1, 1);
    for (int n = 0; n < 50; n++) {
        (void)model_publish(m, 0, 500, 0);
    }
    model_run(m, 30 * MINUTE);
    tap_equal(model_parked_count(m), 16);
}

MODEL_CASE(poison_on_the_only_channel_is_parked_after_a_check)
{
    publish_many(m, 3, 1);
    (void)model_publish(m, 0, 500, 0);
    (void)model_publish(m, 0, 500, 0);
    publish_many(m, 3, 1);
    model_run(m, 2 * MINUTE);
    tap_check(model_parked(m, 4) && model_parked(m, 5));
    tap_equal(model_taken_count(m), 6);
    tap_check(m->events[2].taken == 1 && m->events[3].taken > 1);
}

TAP_CASE(poison_that_is_the_first_event_is_parked_without_a_duplicate)
{
    for (size_t count = 1; count <= 401; count += 400) {
        struct model *m = model_new(8, 0);

        (void)model_publish(m, 0, 500, 0);
        for (size_t i = 0; i < count; i++) {
            (void)model_publish(m, 0, MODEL_WELL, LARGE);
        }
        model_run(m, MINUTE);
        tap_check(model_parked(m, 1) && shows(m, "\"running\""));
        for (size_t n = 2; n <= m->count; n++) {
            tap_equal(m->events[n].taken, 1);
        }
        model_free(m);
    }
}

/* The second receiver accepts an empty batch, as one without its database. */
TAP_CASE(an_outage_from_the_first_event_on_parks_nothing)
{
    for (int i = 0; i < 2; i++) {
        struct model *m = model_new(8, 0);

        m->outage = i == 0 ? 500 : MODEL_WELL;
        for (int n = 0; n < 5; n++) {
            (void)model_publish(m, 0, 500, 0);
        }
        model_run(m, 30 * MINUTE);
        m->outage = MODEL_WELL;
        heal_events(m);
        model_run(m, MINUTE);
        tap_check(model_taken_count(m) == 5 && model_parked_count(m) == 0);
        model_free(m);
    }
}

MODEL_CASE(an_operator_skips_the_event_that_the_sink_shows)
{
    char action[96];

    tap_equal(model_admin(m, "\"action\":\"skip\""), PROBLEM_SINK_CONFLICT);
    (void)model_publish(m, 0, 404, 0);
    (void)model_publish(m, 1, MODEL_HANG, 0);
    (void)model_publish(m, 2, 403, 0);
    (void)model_publish(m, 3, 403, 0);
    publish_many(m, 4, 4);
    model_run(m, 10 * MINUTE);
    tap_check(shows(m, "\"blocked\":4") && shows(m, m->events[1].id));
    tap_equal(model_taken_count(m) + model_parked_count(m), 0);
    (void)snprintf(action,
                   sizeof(action),
                   "\"action\":\"skip\",\"identifier\":\"%s\"",
                   m->events[5].id);
    tap_equal(model_admin(m, action), PROBLEM_SINK_CONFLICT);
    act(m, "\"action\":\"skip\"");
    model_run(m, 2 * SECOND);
    tap_check(model_parked(m, 1) && m->events[5].taken == 1);
    tap_equal(model_parked_count(m), 1);
    act(m, "\"action\":\"skip\",\"all\":true");
    model_run(m, 5 * SECOND);
    tap_check(model_parked_count(m) == 4 && model_taken_count(m) == 4);
    tap_check(shows(m, "\"running\""));
}

MODEL_CASE(a_parked_event_that_fails_its_retry_frees_its_channel_again)
{
    (void)model_publish(m, 0, 403, 0);
    model_run(m, 2 * SECOND);
    act(m, "\"action\":\"skip\"");
    model_run(m, 2 * SECOND);
    act(m, "\"action\":\"retry\",\"all\":true");
    model_run(m, SECOND);
    publish_many(m, 1, 1);
    model_run(m, MINUTE);
    tap_check(model_parked(m, 1) && m->events[2].taken == 1);
}

MODEL_CASE(an_event_that_a_rewind_delivers_is_no_longer_parked)
{
    (void)model_publish(m, 0, 422, 0);
    model_run(m, MINUTE);
    tap_check(model_parked(m, 1));
    heal_events(m);
    act(m, "\"action\":\"rewind\",\"seconds\":600");
    model_run(m, SECOND);
    tap_check(m->events[1].taken == 1 && !model_parked(m, 1));
}

MODEL_CASE(a_long_retry_after_suspends_its_channel_until_it_is_resumed)
{
    m->outage = 429;
    m->retry_after_ms = 60 * MINUTE;
    publish_many(m, 1, 1);
    model_run(m, SECOND);
    m->outage = MODEL_WELL;
    publish_many(m, 2, 2);
    model_run(m, MINUTE);
    tap_check(m->request_count == 2 && m->events[3].taken == 1);
    tap_check(shows(m, "\"retry_after_ms\":35"));
    act(m, "\"action\":\"resume\"");
    model_run(m, SECOND);
    tap_equal(model_taken_count(m), 3);
}

MODEL_CASE(a_long_retry_after_holds_up_no_channel_of_its_batch)
{
    m->retry_after_ms = 60 * MINUTE;
    for (size_t channel = 0; channel < 40; channel++) {
        (void)model_publish(m, channel, channel % 8 == 3 ? 429 : MODEL_WELL, 0);
    }
    model_run(m, 10 * SECOND);
    tap_equal(model_taken_count(m), 35);
    m->request_count = 0;
    model_run(m, 59 * MINUTE);
    tap_equal(m->request_count, 0);
}

MODEL_CASE(a_short_retry_after_suspends_the_sink)
{
    m->outage = 429;
    m->retry_after_ms = 5 * SECOND;
    publish_many(m, 3, 3);
    model_run(m, 100);
    m->outage = MODEL_WELL;
    publish_many(m, 6, 6);
    model_run(m, 4900);
    tap_equal(m->request_count, 1);
    model_run(m, SECOND);
    tap_equal(model_taken_count(m), 9);
}

MODEL_CASE(short_retry_afters_of_many_channels_do_not_add_up)
{
    m->retry_after_ms = 3 * SECOND;
    for (size_t channel = 0; channel < 40; channel++) {
        (void)model_publish(m, channel, channel == 13 ? MODEL_WELL : 429, 0);
    }
    model_run(m, 25 * SECOND);
    tap_equal(model_taken_count(m), 1);
}

MODEL_CASE(a_receiver_that_asks_all_channels_to_wait_hears_from_each_once)
{
    m->outage = 429;
    m->retry_after_ms = 60 * MINUTE;
    publish_many(m, 200, 100);
    model_run(m, 10 * SECOND);
    tap_check(m->request_count <= 60);
    model_run(m, 59 * MINUTE);
    tap_check(m->request_count <= 120);
}

MODEL_CASE(retry_after_for_one_event_stops_suspending_the_others)
{
    m->retry_after_ms = 5 * SECOND;
    (void)model_publish(m, 0, 429, 0);
    for (int round = 0; round < 60; round++) {
        size_t n = model_publish(m, 1, MODEL_WELL, 0);

        model_run(m, 2 * SECOND);
        tap_check(round < 25 || m->events[n].taken == 1);
    }
}

TAP_CASE(the_rate_limit_spaces_requests_and_retries)
{
    struct model *m = model_new(8, 20);

    model_run(m, MINUTE);
    m->flakes = 10;
    publish_many(m, 15000, 500);
    for (int second = 0; second < 5; second++) {
        m->request_count = 0;
        model_run(m, SECOND);
        tap_check(m->request_count >= 19 && m->request_count <= 20);
    }
    model_free(m);
}

MODEL_CASE(an_idle_sink_gets_events_that_leave_their_window_at_once)
{
    shard_world_expire(m->w, "default", 4);
    publish_many(m, 3, 1);
    model_run(m, SECOND);
    tap_check(model_taken_count(m) == 3 && m->gaps == 0);
}

/* 30 MB behind a blocked event, and as much on another channel. */
static void block_and_flood(struct model *m)
{
    (void)model_publish(m, 0, 403, 0);
    for (size_t i = 0; i < 1200; i++) {
        (void)model_publish(m, i % 2, MODEL_WELL, LARGE);
    }
    model_run(m, 30 * SECOND);
    tap_equal(model_taken_count(m), 600);
}

MODEL_CASE(a_blocked_channel_with_a_large_backlog_holds_up_no_other)
{
    struct sink_cursor cursor;

    block_and_flood(m);
    tap_check(sink_record_cursor(&m->record, &cursor));
    tap_check(vector_get(&cursor.at, m->w->log[0]->origin) <
              m->w->log[0]->sequence);
    heal_events(m);
    model_run(m, MINUTE);
    for (size_t n = 1; n <= m->count; n++) {
        tap_equal(m->events[n].taken, 1);
    }
    tap_equal(m->w->metrics.sink_queue_bytes, 0);
}

MODEL_CASE(a_blocked_channel_reports_what_left_the_log_meanwhile)
{
    block_and_flood(m);
    shard_world_trim(m->w, 1002);
    heal_events(m);
    model_run(m, MINUTE);
    tap_equal(m->gaps, 1);
    tap_equal(model_taken_count(m), 600 + 2 + 100);
}

/* The sink is full when the log is trimmed, so it meets a gap. */
static void miss_events(struct model *m)
{
    for (size_t i = 0; i < 300; i++) {
        (void)model_publish(m, 1, MODEL_WELL, LARGE);
    }
    shard_world_trim(m->w, m->count);
    (void)model_publish(m, 2, MODEL_WELL, 0);
    model_run(m, 2 * MINUTE);
    tap_check(m->events[m->count].taken > 0);
}

MODEL_CASE(a_gap_does_not_wait_for_a_blocked_channel)
{
    (void)model_publish(m, 0, 403, 0);
    miss_events(m);
    tap_equal(m->gaps, 1);
}

MODEL_CASE(a_gap_that_the_receiver_refuses_is_parked)
{
    m->gap_fault = 403;
    miss_events(m);
    tap_equal(model_parked_count(m), 1);
}

static char told[16];

static void note(enum shard_news news, const char *name, const char *reason)
{
    size_t len = strlen(told);

    (void)name;
    (void)reason;
    tap_check(len + 1 < sizeof(told));
    told[len] = news == SHARD_SINK_FAILED      ? 'f'
                : news == SHARD_SINK_RECOVERED ? 'r'
                                               : 'p';
}

MODEL_CASE(the_log_says_recovered_only_while_that_is_true)
{
    m->w->shard->options.told = note;
    for (int round = 0; round < 4; round++) {
        m->outage = 503;
        publish_many(m, 1, 1);
        model_run(m, 100);
        tap_equal(told[strlen(told) - 1], 'f');
        m->outage = MODEL_WELL;
        model_run(m, SECOND);
    }
    model_run(m, 10 * SECOND);
    (void)model_publish(m, 0, 422, 0);
    model_run(m, 30 * SECOND);
    tap_equal_text(bytes_text(told), "frfrfp");
}

static uint64_t pick(struct model *m, uint64_t bound)
{
    return splitmix_below(&m->random, bound);
}

static void publish_at_random(struct model *m, size_t channels, bool large)
{
    for (uint64_t left = pick(m, 120); left > 0; left--) {
        size_t channel = pick(m, channels);
        bool bad = channel % 3 == 1 && pick(m, 10) == 0;

        (void)model_publish(m,
                            channel,
                            bad ? faults[pick(m, FAULTS)] : MODEL_WELL,
                            large ? pick(m, LARGE) : 0);
    }
}

/* Only what is behind a failing event on its own channel may be missing. An
 * event that is refused in several outages, with successes between them, cannot
 * be told from a bad one. */
static void check_progress(const struct model *m)
{
    bool blocked[MODEL_CHANNELS_MAX] = {0};

    for (size_t n = 1; n <= m->count; n++) {
        const struct model_event *e = &m->events[n];

        if (model_parked(m, n)) {
            tap_check(e->fault == 500 || e->fault == 422 || e->outages > 1);
        } else if (e->fault != MODEL_WELL) {
            blocked[e->channel] = true;
        } else {
            tap_check(e->taken > 0 || blocked[e->channel]);
        }
    }
}

static void run_seed(uint64_t seed)
{
    static const size_t concurrencies[] = {1, 2, 8};
    static const size_t channel_counts[] = {1, 3, 20, 200};
    struct model *m = model_new(concurrencies[seed % 3], 0);
    size_t channels = channel_counts[seed % 4];
    bool large = seed % 5 == 0;

    m->random = seed;
    for (int round = 0; round < 25; round++) {
        m->outage = pick(m, 4) == 0 ? faults[pick(m, FAULTS - 1)] : MODEL_WELL;
        m->flakes = pick(m, 3) == 0 ? 20 : 0;
        m->event_ms = pick(m, 5) == 0 ? pick(m, 200) : 0;
        publish_at_random(m, channels, large);
        if (pick(m, 20) == 0) {
            act(m, "\"action\":\"rewind\",\"seconds\":20");
        }
        model_run(m, pick(m, 10 * SECOND));
    }
    m->outage = MODEL_WELL;
    m->flakes = 0;
    m->event_ms = 0;
    model_run(m, 20 * MINUTE);
    check_progress(m);
    heal_events(m);
    model_run(m, 2 * MINUTE);
    tap_equal(model_taken_count(m) + model_parked_count(m), m->count);
    tap_check(shows(m, "\"running\"") && m->gaps == 0);
    tap_equal(m->w->metrics.sink_queue_bytes, 0);
    model_free(m);
}

/* SINK_SEEDS=N runs N seeds, and prints each. */
TAP_CASE(random_receivers_get_every_event_in_order)
{
    const char *text = getenv("SINK_SEEDS");
    uint64_t seeds = 30;

    tap_check(text == NULL || text_decimal(bytes_text(text), &seeds));
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        if (text != NULL) {
            printf("# seed %u\n", (unsigned)seed);
        }
        run_seed(seed);
    }
}

/* A record of another namespace, from a partition that is not configured. */
static void pass_record(struct model *m, uint64_t origin)
{
    shard_world_give(m->w,
                     shard_world_record(m->w, origin, 1, "/other/a", "1"));
}

MODEL_CASE(a_skip_of_a_partition_is_no_gap_for_other_namespaces)
{
    publish_many(m, 3, 1);
    shard_world_give(m->w, shard_world_skip(m->w, 800, EVENT_ENGINE_BIT | 9));
    model_run(m, SECOND);
    act(m, "\"action\":\"rewind\",\"seconds\":60");
    model_run(m, 10 * SECOND);
    tap_equal(m->events[3].taken, 2);
    tap_equal(m->gaps, 0);
}

/* The log forgets the one partition whose records are all trimmed. */
static void forget_partition(struct model *m)
{
    struct log_retired retired;
    struct vector have;

    log_partition_set(m->w->disk, NULL, 0);
    tap_equal(log_partition_retire(m->w->disk, &retired, NULL), 0);
    tap_equal(retired.forgotten, 1);
    log_seek_vector(m->w->disk, &have);
    shard_world_give(m->w, batch_new_prune(&m->w->intake, 2, &have));
    shard_world_settle(m->w);
}

static void begin_sinks(struct model *m)
{
    sink_table_begin(m->w->shard);
    shard_world_step(m->w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
}

/* The sink has read record 1 of a source that is no longer configured. The log
 * then trims the records up to `last`, while the sink is not worked or cannot
 * read. */
static size_t gaps_after(bool worked, uint64_t last, bool forgets)
{
    struct model *m = model_new(8, 0);
    size_t gaps;

    pass_record(m, 800);
    model_run(m, 10 * SECOND);
    sink_table_free(m->w->shard);
    m->w->shard->sinks = NULL;
    m->w->pages_per_turn = 0;
    if (last > 1) {
        /* Until it forgets them, the log knows the lost records' channels. */
        const char *channel = forgets ? "/a/b" : "/default/c0";

        shard_world_give(m->w, shard_world_record(m->w, 800, 2, channel, "1"));
        shard_world_settle(m->w);
    }
    for (int step = 0; step < 2; step++) {
        if (step == !worked) {
            begin_sinks(m);
            shard_world_wait(m->w, 10 * SECOND);
        } else {
            shard_world_trim(m->w, last + 1);
            if (forgets) {
                forget_partition(m);
            }
        }
    }
    m->w->pages_per_turn = 16;
    model_run(m, 10 * SECOND);
    sink_table_free(m->w->shard);
    begin_sinks(m);
    model_run(m, 10 * SECOND);
    gaps = m->gaps;
    model_free(m);
    return gaps;
}

TAP_CASE(a_sink_that_is_behind_on_a_removed_source_gets_one_gap)
{
    tap_equal(gaps_after(false, 2, false), 1);
}

TAP_CASE(a_sink_that_is_behind_on_a_forgotten_partition_gets_one_gap)
{
    tap_equal(gaps_after(false, 2, true), 1);
    tap_equal(gaps_after(true, 2, true), 1);
}

TAP_CASE(a_sink_that_has_read_all_of_a_removed_source_gets_no_gap)
{
    for (int i = 0; i < 4; i++) {
        tap_equal(gaps_after(i / 2, 1, i % 2), 0);
    }
}

MODEL_CASE(the_cursor_sheds_partitions_that_the_log_has_forgotten)
{
    struct sink_cursor cursor;

    publish_many(m, 1, 1);
    pass_record(m, 800);
    pass_record(m, 808);
    model_run(m, 10 * SECOND);
    tap_check(sink_record_cursor(&m->record, &cursor));
    tap_equal(cursor.at.count, 3);
    shard_world_trim(m->w, 3);
    forget_partition(m);
    pass_record(m, 816);
    model_run(m, 10 * SECOND);
    tap_check(sink_record_cursor(&m->record, &cursor));
    tap_check(vector_knows(&cursor.at, 816) && !vector_knows(&cursor.at, 800));
}

static void give_keyed(struct model *m, uint64_t origin, bool duplicate)
{
    struct batch *batch =
        shard_world_record(m->w, origin, 1, "/default/c0", "{\"n\":1}");

    batch->events[0]->key = bytes_text("k");
    batch->events[0]->duplicate = duplicate;
    shard_world_give(m->w, batch);
}

static bool cursor_covers(const struct model *m, uint64_t origin)
{
    struct sink_cursor cursor;

    tap_check(sink_record_cursor(&m->record, &cursor));
    return vector_get(&cursor.at, origin) >= (EVENT_ENGINE_BIT | 1);
}

/* This log knows no copies, like one that has trimmed both. */
MODEL_CASE(the_cursor_stays_before_a_copy_that_arrives_while_the_event_waits)
{
    m->outage = 503;
    give_keyed(m, 800, false);
    model_run(m, SECOND);
    give_keyed(m, 808, true);
    model_run(m, 10 * SECOND);
    tap_check(!cursor_covers(m, 800) && !cursor_covers(m, 808));
    m->outage = MODEL_WELL;
    model_run(m, MINUTE);
    tap_equal(m->events[1].taken, 1);
    tap_check(cursor_covers(m, 800) && cursor_covers(m, 808));
}

TAP_MAIN()
