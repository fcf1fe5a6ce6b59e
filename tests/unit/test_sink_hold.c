/* SPDX-License-Identifier: Apache-2.0 */
/* A whole sink with unconfirmed_after, in simulated time. The test responds to
 * its questions in place of the cluster. */
#include "base/hash.h"
#include "src/node/client/shard_state.h"
#include "src/node/monitor/inspect/sink_fate.h"
#include "src/node/sink/sink_confirm.h"
#include "src/node/sink/sink_table.h"
#include "tests/lib/sink_model.h"

#include <inttypes.h>

#define SECOND UINT64_C(1000)
#define DELAY (15 * SECOND)
#define LARGE 100000

static bool confirmed[MODEL_EVENTS_MAX];
static const char *missing; /* the reason of a node that does not respond */
static bool stuck;          /* questions get no response */

static void respond(struct model *m, struct call *call)
{
    struct bytes rest =
        json_value_inside(json_value_find(buffer_view(&call->body), "events"));
    struct bytes name;

    if (stuck) {
        return;
    }
    buffer_text(&call->answer, "{\"confirmed\":\"");
    while (bytes_take(&rest, 32, &name)) {
        size_t n = m->count;
        uint64_t sequence;

        tap_check(text_hex_u64(bytes_from(name, 16), &sequence));
        while (n > 0 && m->events[n].name.sequence != sequence) {
            n--;
        }
        buffer_u8(&call->answer, confirmed[n] ? '1' : '0');
    }
    buffer_printf(
        &call->answer, "\",\"missing\":[{\"reason\":\"%s\"}]}", missing);
    call->status = 200;
    shard_world_step(
        m->w, &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = call});
}

static void restart(struct model *m, uint64_t delay_ms)
{
    sink_table_free(m->w->shard);
    m->w->catalog_sink->options.unconfirmed_after_ms = delay_ms;
    sink_table_begin(m->w->shard);
    sink_table_tick(m->w->shard);
    model_run(m, 1);
}

#define HOLD_CASE(name)                          \
    static void name##_in(struct model *m);      \
    TAP_CASE(name)                               \
    {                                            \
        struct model *m = model_new(8, 0);       \
                                                 \
        memset(confirmed, 0, sizeof(confirmed)); \
        missing = "timeout";                     \
        stuck = false;                           \
        m->survey = respond;                     \
        restart(m, DELAY);                       \
        name##_in(m);                            \
        model_free(m);                           \
    }                                            \
    static void name##_in(struct model *m)

/* The receiver's check of the order leaves a confirmed event out. */
static size_t publish_confirmed(struct model *m, size_t channel, size_t padding)
{
    size_t n = model_publish(m, channel, MODEL_WELL, padding);

    confirmed[n] = true;
    m->last[channel] = m->events[n].before;
    return n;
}

/* Of an event of channel 0. */
static bool is(struct model *m, size_t n, const char *state)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 65536};
    struct sink_fate_event event = {.origin = m->events[n].name.origin,
                                    .sequence = m->events[n].name.sequence,
                                    .channel = bytes_text("/default/c0")};

    buffer_u8(&out, '[');
    tap_check(sink_fate_next(m->w->shard, &event, &(size_t){0}, &out));
    return json_value_is(
        json_value_find(bytes_from(buffer_view(&out), 1), "state"), state);
}

static uint64_t lag_ms(const struct model *m)
{
    struct sink_lease lease;

    (void)sink_record_lease(&m->record, &lease);
    return lease.lag_ms;
}

/* So many more events arrive after `ms`, and not a second sooner or later. */
static void expect_after(struct model *m, uint64_t ms, size_t count)
{
    size_t before = model_taken_count(m);

    model_run(m, ms - SECOND);
    tap_equal(model_taken_count(m), before);
    tap_equal(lag_ms(m), 0);
    model_run(m, 2 * SECOND);
    tap_equal(model_taken_count(m), before + count);
}

HOLD_CASE(explain_tells_thousands_of_events_apart_until_a_restart)
{
    for (size_t i = 0; i < 2000; i++) {
        (void)publish_confirmed(m, 0, 0);
        (void)model_publish(m, 0, MODEL_WELL, 0);
    }
    tap_check(is(m, 1, "waiting") && is(m, 2, "waiting"));
    expect_after(m, DELAY, 2000);
    for (size_t i = 0; i <= SINK_ATTEMPTS_MAX; i++) {
        (void)model_publish(m, 1, MODEL_WELL, 0);
        model_run(m, SECOND);
    }
    model_run(m, 2 * DELAY);
    tap_equal(m->w->metrics.sink_confirmed, 2000);
    tap_check(is(m, 1, "confirmed") && is(m, 2, "delivered"));
    restart(m, 0);
    model_run(m, SECOND);
    tap_check(is(m, 1, "unknown") && m->events[1].taken == 0);
}

HOLD_CASE(each_event_of_a_channel_has_its_own_delay_across_a_restart)
{
    (void)model_publish(m, 0, MODEL_WELL, 0);
    model_run(m, 5 * SECOND);
    (void)model_publish(m, 0, MODEL_WELL, 0);
    restart(m, DELAY);
    expect_after(m, DELAY - 5 * SECOND, 1);
    expect_after(m, 4 * SECOND, 1);
}

HOLD_CASE(events_behind_a_full_queue_do_not_wait_twice)
{
    for (size_t i = 0; i < 2 * SINK_QUEUE_BYTES_MAX / LARGE; i++) {
        (void)publish_confirmed(m, 0, LARGE);
    }
    (void)model_publish(m, 0, MODEL_WELL, 0);
    expect_after(m, DELAY, 1);
}

/* Event `n` of a source, whose producer has set its time. */
static void produce(struct model *m, uint64_t time_ms)
{
    char content[32];
    struct event *event;

    (void)snprintf(content, sizeof(content), "{\"n\":%zu}", ++m->count);
    event = event_new(bytes_text("/default/c0"), bytes_text(content));
    event->origin = 64;
    event->sequence = EVENT_ENGINE_BIT | m->count;
    event->time_ms = time_ms;
    shard_world_give(m->w, shard_world_append(m->w, event));
}

HOLD_CASE(an_event_with_a_wrong_time_counts_from_its_arrival)
{
    static const uint64_t times[] = {
        0, 1, SHARD_WORLD_WALL_MS, 2 * SHARD_WORLD_WALL_MS, UINT64_MAX};

    for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
        produce(m, times[i]);
        expect_after(m, DELAY, 1);
    }
    (void)model_publish(m, 0, MODEL_WELL, 0);
    model_run(m, 1);
    m->w->now.wall_ms -= 600 * SECOND;
    (void)model_publish(m, 0, MODEL_WELL, 0);
    expect_after(m, DELAY, 2);
}

HOLD_CASE(an_event_is_sent_if_its_question_gets_no_response)
{
    stuck = true;
    for (size_t i = 0; i < SINK_CONFIRM_CALLS_MAX + 2; i++) {
        (void)publish_confirmed(m, 0, 0);
        expect_after(m, DELAY, 0);
        model_run(m, 2 * SECOND);
        tap_equal(model_taken_count(m), m->count);
    }
}

HOLD_CASE(a_shed_channel_skips_its_confirmed_events_and_lags_from_the_due_time)
{
    (void)model_publish(m, 0, 503, 0);
    for (size_t i = 0; i < 100; i++) {
        (void)model_publish(m, 0, MODEL_WELL, LARGE);
        (void)publish_confirmed(m, 0, 0);
    }
    model_run(m, DELAY + 20 * SECOND);
    tap_check(lag_ms(m) >= 18 * SECOND && lag_ms(m) <= 20 * SECOND);
    tap_check(m->w->metrics.sink_queue_bytes < SINK_QUEUE_BYTES_MAX / 2);
    m->events[1].fault = MODEL_WELL;
    tap_equal(model_admin(m, "\"action\":\"resume\""), PROBLEM_NONE);
    model_run(m, DELAY);
    for (size_t n = 1; n <= m->count; n++) {
        tap_equal(m->events[n].taken, !confirmed[n]);
    }
}

HOLD_CASE(a_failing_event_takes_no_held_one_along_and_its_retry_is_not_held)
{
    (void)model_publish(m, 0, 500, 0);
    for (size_t i = 0; i < 60; i++) {
        model_run(m, 5 * SECOND);
        (void)publish_confirmed(m, 0, 0);
    }
    m->events[1].fault = 400;
    model_run(m, 300 * SECOND);
    tap_equal(model_parked_count(m), 1);
    tap_equal(model_taken_count(m), 0);
    m->events[1].fault = MODEL_WELL;
    tap_equal(model_admin(m, "\"action\":\"retry\",\"all\":true"),
              PROBLEM_NONE);
    model_run(m, SECOND);
    tap_check(is(m, 1, "delivered"));
}

HOLD_CASE(a_sent_event_is_not_called_confirmed_after_a_rewind)
{
    model_run(m, 5 * SECOND);
    (void)model_publish(m, 0, MODEL_WELL, 0);
    expect_after(m, DELAY, 1);
    confirmed[1] = true;
    restart(m, DELAY);
    tap_equal(model_admin(m, "\"action\":\"rewind\",\"seconds\":60"),
              PROBLEM_NONE);
    model_run(m, 2 * SECOND);
    tap_equal(m->w->metrics.sink_confirmed, 1);
    tap_check(is(m, 1, "unknown"));
}

/* Another node claims the new sink, and fails before it stores a cursor. */
HOLD_CASE(a_new_sink_starts_at_its_creation_even_if_it_first_runs_later)
{
    sink_table_free(m->w->shard);
    m->w->shard->sinks = NULL;
    sink_record_remove(&m->record, SINK_RECORD_CURSOR, "");
    (void)model_publish(m, 0, MODEL_WELL, 0);
    model_run(m, 2 * SECOND);
    m->w->catalog_sink->created_ms = m->w->now.wall_ms;
    (void)model_publish(m, 1, MODEL_WELL, 0);
    model_run(m, DELAY - SECOND);
    sink_record_put_lease(&m->record, &(struct sink_lease){.node = 99});
    restart(m, DELAY);
    model_run(m, 4 * DELAY);
    tap_equal(model_taken_count(m), 0);
    sink_record_remove(&m->record, SINK_RECORD_LEASE, "");
    model_run(m, SECOND);
    tap_equal(m->events[1].taken, 0);
    tap_equal(m->events[2].taken, 1);
}

/* Its cursor is still empty, and a restart must not count as a new sink. */
HOLD_CASE(the_first_event_of_a_log_survives_a_long_downtime)
{
    sink_table_free(m->w->shard);
    m->w->shard->sinks = NULL;
    sink_record_remove(&m->record, SINK_RECORD_CURSOR, "");
    restart(m, DELAY);
    (void)model_publish(m, 0, MODEL_WELL, 0);
    model_run(m, 2 * SECOND);
    sink_table_free(m->w->shard);
    m->w->shard->sinks = NULL;
    model_run(m, 2 * DELAY);
    restart(m, DELAY);
    model_run(m, 2 * DELAY);
    tap_equal(m->events[1].taken, 1);
}

/* Event 1 fails, 2 waits behind it, and 3 and 4 are passed as confirmed. Then
 * all confirmations are lost. */
static void pass_a_failing_event(struct model *m)
{
    (void)model_publish(m, 0, 503, 0);
    (void)model_publish(m, 0, MODEL_WELL, 0);
    model_run(m, 5 * SECOND);
    (void)publish_confirmed(m, 0, 0);
    (void)publish_confirmed(m, 1, 0);
    model_run(m, 2 * DELAY);
    memset(confirmed, 0, sizeof(confirmed));
}

static void restart_and_recover(struct model *m)
{
    m->events[1].fault = MODEL_WELL;
    restart(m, DELAY);
    model_run(m, 2 * DELAY);
}

HOLD_CASE(restarts_behind_a_failing_event_send_exactly_the_unfinished_ones)
{
    pass_a_failing_event(m);
    for (size_t i = 0; i < 4; i++) {
        (void)model_publish(m, 1, MODEL_WELL, 0);
        restart(m, DELAY);
        model_run(m, i * 7 * SECOND);
    }
    restart_and_recover(m);
    for (size_t n = 1; n <= m->count; n++) {
        tap_equal(m->events[n].taken, n != 3 && n != 4);
    }
}

HOLD_CASE(a_restart_skips_no_event_of_a_shed_channel)
{
    size_t n;

    pass_a_failing_event(m);
    for (size_t i = 0; i < 100; i++) {
        (void)model_publish(m, 0, MODEL_WELL, LARGE);
    }
    n = publish_confirmed(m, 1, 0);
    model_run(m, 2 * DELAY);
    tap_check(m->w->metrics.sink_queue_bytes < SINK_QUEUE_BYTES_MAX / 2);
    confirmed[n] = false;
    confirmed[3] = true;
    restart_and_recover(m);
    tap_equal(m->events[n].taken, 0);
    tap_equal(model_taken_count(m), 102);
}

HOLD_CASE(a_rewind_voids_what_was_passed)
{
    pass_a_failing_event(m);
    tap_equal(model_admin(m, "\"action\":\"rewind\",\"seconds\":60"),
              PROBLEM_NONE);
    restart_and_recover(m);
    tap_equal(model_taken_count(m), 4);
}

HOLD_CASE(a_stored_cursor_ends_with_digests_and_passes_nothing_if_cut_short)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = SIZE_MAX};
    CLEANUP(buffer_done) struct buffer digests = {.cap = SIZE_MAX};
    struct sink_passed passed;
    struct sink_options other = m->w->catalog_sink->options;
    char *channel = (char[]){"/other/*"};

    pass_a_failing_event(m);
    buffer_u32(&digests, 8);
    for (size_t n = 1; n <= 2; n++) {
        buffer_u32(&digests,
                   (uint32_t)hash_seeded(bytes_text("/default/c0"),
                                         m->events[n].name.sequence));
    }
    (void)sink_record_get(&m->record, SINK_RECORD_CURSOR, "", &value);
    tap_check(bytes_ends_with(buffer_view(&value), buffer_view(&digests)));
    other.channels.items = &channel;
    other.channels.count = 1;
    sink_record_passed(&m->record, &other, &passed);
    tap_equal(passed.at.count, 0);
    for (size_t len = 0; len <= value.len; len++) {
        sink_record_put(
            &m->record, SINK_RECORD_CURSOR, "", bytes_of(value.data, len));
        sink_record_passed(&m->record, &m->w->catalog_sink->options, &passed);
        tap_equal(passed.at.count > 0, len == value.len);
        buffer_done(&passed.except);
    }
}

TAP_CASE(nothing_is_passed_beyond_the_events_that_fit_the_list)
{
    CLEANUP(buffer_done) struct buffer except = {.cap = 2 * sizeof(uint32_t)};
    struct vector at = {0};
    struct sink_queue q;

    sink_queue_init(&q, &at, 1);
    for (uint64_t n = 1; n <= 4; n++) {
        struct event *e = event_new(bytes_text("/a/b"), bytes_text("1"));

        e->origin = 8;
        e->sequence = 10 * n;
        sink_queue_add(&q, 0, e, NULL);
    }
    sink_queue_passed(&q, &at, &except);
    tap_equal(vector_get(&at, 8), 29);
    tap_check(!except.overflowed);
    sink_queue_done(&q);
}

HOLD_CASE(the_sink_waits_for_what_a_stopping_node_hands_over)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = SIZE_MAX};

    shard_world_compile_sinks(m->w);
    missing = "stopping";
    (void)model_publish(m, 0, MODEL_WELL, 0);
    (void)model_publish(m, 1, MODEL_WELL, 0);
    expect_after(m, DELAY, 0);
    buffer_u64(&value, m->events[1].name.origin);
    buffer_u64(&value, m->events[1].name.sequence);
    buffer_u64(&value, m->events[2].name.origin); /* cut short */
    registry_put(m->w->registry, 1, "confirmed/9/0/0", buffer_view(&value));
    model_run(m, 2 * SECOND);
    tap_check(m->events[1].taken == 0 && m->events[2].taken == 1);
    tap_equal(registry_count(m->w->registry, "confirmed/"), 1);
    model_run(m, 60 * SECOND);
    tap_equal(registry_count(m->w->registry, "confirmed/"), 0);
}

HOLD_CASE(a_stopping_shard_hands_on_the_undecided_events_in_parts)
{
    char key[REGISTRY_KEY_BYTES_MAX];
    CLEANUP(buffer_done) struct buffer value = {.cap = SIZE_MAX};

    shard_world_compile_sinks(m->w);
    pass_a_failing_event(m);
    for (size_t i = 0; i <= 15001; i++) {
        buffer_u64(&value, m->events[4].name.origin);
        buffer_u64(&value, m->events[4].name.sequence + i);
    }
    registry_put(m->w->registry, 1, "confirmed/9/0/0", buffer_view(&value));
    model_run(m, 70 * SECOND);
    shard_world_step(m->w, &(struct shard_input){.kind = SHARD_INPUT_DRAIN});
    model_run(m, 70 * SECOND);
    tap_equal(registry_count(m->w->registry, "confirmed/"), 2);
    (void)snprintf(key,
                   sizeof(key),
                   "confirmed/%016" PRIx64 "/0/1",
                   m->w->shard->options.node);
    (void)registry_get(m->w->registry, key, &value);
    tap_equal(value.len, 16);
}

HOLD_CASE(a_gap_is_sent_at_once)
{
    (void)publish_confirmed(m, 0, 0);
    (void)model_publish(m, 0, MODEL_WELL, 0);
    shard_world_trim(m->w, 2);
    restart(m, DELAY);
    model_run(m, SECOND);
    tap_equal(m->gaps, 1);
    expect_after(m, DELAY - SECOND, 1);
}

TAP_CASE(the_record_of_decisions_forgets_the_oldest_and_earlier_runs)
{
    struct sink_decisions d = {0};
    struct event e = {.origin = 8};

    for (; e.sequence <= SINK_DECISIONS_MAX; e.sequence++) {
        sink_decisions_add(&d,
                           &e,
                           e.sequence == 2 ? SINK_DECISION_DELIVERED
                                           : SINK_DECISION_CONFIRMED);
    }
    tap_equal(sink_decisions_find(&d, (struct vector_entry){8, 0}),
              SINK_DECISION_UNKNOWN);
    tap_equal(sink_decisions_find(&d, (struct vector_entry){8, 1}),
              SINK_DECISION_CONFIRMED);
    d.run++;
    tap_equal(sink_decisions_find(&d, (struct vector_entry){8, 1}),
              SINK_DECISION_UNKNOWN);
    tap_equal(sink_decisions_find(&d, (struct vector_entry){8, 2}),
              SINK_DECISION_DELIVERED);
    free(d.ring);
}

TAP_MAIN()
