/* SPDX-License-Identifier: Apache-2.0 */
/* What a sink says about an event, against what its receiver really got. */
#include "src/node/monitor/inspect/sink_fate.h"
#include "src/node/monitor/inspect/sink_fate_merge.h"
#include "src/node/sink/sink_event.h"
#include "src/node/sink/sink_redact.h"
#include "src/node/sink/sink_status.h"
#include "src/node/sink/sink_table.h"
#include "tests/lib/sink_model.h"

#define SECOND UINT64_C(1000)
#define MINUTE (60 * SECOND)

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

static void act(struct model *m, const char *action)
{
    tap_equal(model_admin(m, action), PROBLEM_NONE);
}

static bool says(const struct model *m, const char *text)
{
    return bytes_contain_text(buffer_view(&m->w->shard->text), text);
}

/* The sink's object about event `n`, in the shard's text. */
static struct bytes fate(struct model *m, size_t n)
{
    const struct model_event *e = &m->events[n];
    struct sink_fate_event event = {.origin = e->name.origin,
                                    .sequence = e->name.sequence};
    char channel[32];
    struct buffer *text = &m->w->shard->text;
    size_t index = 0;

    (void)snprintf(channel, sizeof(channel), "/default/c%zu", e->channel);
    event.channel = bytes_text(channel);
    buffer_clear(text);
    buffer_u8(text, '[');
    tap_check(sink_fate_next(m->w->shard, &event, &index, text));
    tap_check(!sink_fate_next(m->w->shard, &event, &index, text));
    tap_check(json_valid(bytes_from(buffer_view(text), 1)));
    return bytes_from(buffer_view(text), 1);
}

static bool is(struct model *m, size_t n, const char *state)
{
    return json_value_is(json_value_find(fate(m, n), "state"), state);
}

/* In more requests than a node remembers. */
static void deliver_many(struct model *m, size_t channel)
{
    for (size_t i = 0; i < SINK_ATTEMPTS_MAX + 1; i++) {
        (void)model_publish(m, channel, MODEL_WELL, 0);
        model_run(m, 50);
    }
}

/* Leaves only what every node has: the registry. */
static void stop_sinks(struct model *m)
{
    while (m->open_count > 0) {
        model_end(m, list_entry(m->requests.next, struct model_request, node));
    }
    sink_table_free(m->w->shard);
    sink_table_begin(m->w->shard);
}

static void settle_and_stop(struct model *m)
{
    act(m, "\"action\":\"pause\"");
    model_run(m, 2 * MODEL_TIMEOUT_MS + SECOND);
    stop_sinks(m);
    act(m, "\"action\":\"resume\"");
}

static void restart(struct model *m)
{
    settle_and_stop(m);
    shard_world_step(m->w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
}

MODEL_CASE(a_delivery_is_proven_long_after_its_attempt_is_forgotten)
{
    (void)model_publish(m, 0, MODEL_WELL, 0);
    tap_check(is(m, 1, "pending"));
    model_run(m, SECOND);
    tap_check(is(m, 1, "delivered") && says(m, "\"attempt_count\":1"));
    deliver_many(m, 0);
    tap_check(is(m, 1, "delivered") && says(m, "\"attempt_count\":0"));
    settle_and_stop(m);
    tap_check(is(m, 1, "delivered"));
}

MODEL_CASE(a_blocked_channel_hides_no_delivery_and_keeps_its_failures)
{
    (void)model_publish(m, 0, 503, 0);
    model_run(m, SECOND);
    (void)model_publish(m, 0, MODEL_WELL, 0);
    deliver_many(m, 1);
    deliver_many(m, 1);
    model_run(m, 10 * SECOND);
    tap_check(is(m, 1, "retrying") && says(m, "\"status\":503"));
    tap_check(says(m, "\"next_try_at_ms\":"));
    tap_check(is(m, 2, "pending") && says(m, "a failed request"));
    tap_check(is(m, 3, "delivered"));
    act(m, "\"action\":\"pause\"");
    model_run(m, SECOND);
    tap_check(is(m, 2, "pending") && says(m, "paused"));
}

MODEL_CASE(parked_skipped_dropped_and_retried_events_are_told_apart)
{
    uint64_t began_ms = m->w->now.wall_ms;
    uint64_t time_ms = 0;

    (void)model_publish(m, 0, 422, 0);
    (void)model_publish(m, 1, 403, 0);
    model_run(m, MINUTE);
    act(m, "\"action\":\"skip\"");
    model_run(m, SECOND);
    tap_check(is(m, 1, "parked") && says(m, "has status 422"));
    tap_check(text_decimal(json_value_find(fate(m, 1), "time_ms"), &time_ms));
    tap_check(time_ms > began_ms && time_ms < m->w->now.wall_ms);
    tap_check(is(m, 2, "skipped") && says(m, "has status 403"));
    m->events[2].fault = MODEL_WELL;
    act(m, "\"action\":\"retry\",\"all\":true");
    model_run(m, MINUTE);
    act(m, "\"action\":\"drop\",\"all\":true");
    deliver_many(m, 2);
    settle_and_stop(m);
    tap_check(is(m, 1, "dropped") && is(m, 2, "delivered"));

    /* An older node leaves no record of a drop. */
    sink_record_remove(&m->record, SINK_RECORD_DROPPED, "");
    tap_check(is(m, 1, "unknown"));
}

MODEL_CASE(more_dropped_events_than_the_ledger_holds_are_never_delivered)
{
    size_t count = SINK_LEDGER_PARKED_MAX + 20;

    for (size_t i = 0; i < count; i++) {
        (void)model_publish(m, i, 403, 0);
    }
    model_run(m, 5 * MINUTE);
    act(m, "\"action\":\"skip\",\"all\":true");
    model_run(m, 10 * SECOND);
    tap_equal(model_parked_count(m), count);
    act(m, "\"action\":\"drop\",\"all\":true");
    settle_and_stop(m);
    for (size_t n = 1; n <= count; n++) {
        tap_check(is(m, n, "dropped") || is(m, n, "unknown"));
    }
}

MODEL_CASE(an_event_that_expires_while_the_sink_is_full_is_in_a_gap)
{
    size_t lost = 0;

    deliver_many(m, 0);
    for (size_t i = 0; i < 60; i++) {
        (void)model_publish(m, 1, MODEL_WELL, 200 << 10);
    }
    shard_world_trim(m->w, m->count);
    deliver_many(m, 0);
    model_run(m, MINUTE);
    restart(m);
    deliver_many(m, 0);
    settle_and_stop(m);
    for (size_t n = 1; n <= m->count; n++) {
        tap_check(is(m, n, m->events[n].taken > 0 ? "delivered" : "gap"));
        lost += m->events[n].taken == 0;
    }
    tap_check(lost > 0);
}

/* The blocked channel holds the cursor back, so the next run reads again. */
MODEL_CASE(a_delivery_ahead_of_the_cursor_is_no_loss_after_a_restart)
{
    deliver_many(m, 0);
    (void)model_publish(m, 0, 403, 0);
    deliver_many(m, 1);
    settle_and_stop(m);
    shard_world_trim(m->w, m->count);
    model_run(m, SECOND);
    restart(m);
    model_run(m, 10 * SECOND);
    tap_equal(m->gaps, 1);
    tap_check(m->events[m->count - 1].taken > 0);
    tap_check(is(m, m->count - 1, "unknown") && says(m, "within a gap"));
}

MODEL_CASE(a_cursor_that_an_older_node_wrote_proves_nothing)
{
    struct sink_cursor cursor;
    size_t later;

    deliver_many(m, 0);
    settle_and_stop(m);
    tap_check(sink_record_cursor(&m->record, &cursor));
    cursor.ledger = 0;
    sink_record_put_cursor(&m->record, &cursor);
    tap_check(is(m, 1, "unknown"));
    restart(m);
    later = m->count + 1;
    deliver_many(m, 0);
    settle_and_stop(m);
    tap_check(is(m, 1, "unknown") && is(m, later, "delivered"));
}

MODEL_CASE(a_sink_with_other_channels_claims_no_earlier_delivery)
{
    struct sink_options *o = &m->w->catalog_sink->options;

    deliver_many(m, 0);
    settle_and_stop(m);
    texts_add(&o->channels, bytes_text("/default/more"));
    tap_check(is(m, 1, "unknown"));
}

MODEL_CASE(events_before_the_start_are_sent_by_a_rewind)
{
    struct vector present;
    char action[96];

    sink_table_free(m->w->shard);
    m->w->shard->sinks = NULL;
    shard_world_wait(m->w, MINUTE);
    (void)snprintf(action,
                   sizeof(action),
                   "\"action\":\"rewind\",\"time_ms\":%llu",
                   (unsigned long long)m->w->now.wall_ms - 5000);
    (void)model_publish(m, 0, MODEL_WELL, 0);
    log_seek_vector(m->w->disk, &present);
    sink_record_remove(&m->record, SINK_RECORD_CURSOR, "");
    sink_record_put_begin(&m->record, &present);
    sink_table_begin(m->w->shard);
    restart(m);
    deliver_many(m, 1);
    model_run(m, SECOND);
    tap_check(is(m, 1, "before_start") && m->events[1].taken == 0);
    act(m, action);
    tap_check(says(m, "\"moved\":true,\"reaches\":false,\"oldest_ms\":"));
    model_run(m, 10 * SECOND);
    settle_and_stop(m);
    tap_check(is(m, 1, "delivered") && m->events[1].taken == 1);
}

MODEL_CASE(a_rewind_needs_one_time_that_is_not_in_the_future)
{
    static const char *const bad[] = {"",
                                      ",\"seconds\":1,\"time_ms\":1",
                                      ",\"time_ms\":\"1\"",
                                      ",\"time_ms\":-1",
                                      ",\"time_ms\":99999999999999"};
    char action[96];

    model_run(m, SECOND);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        (void)snprintf(
            action, sizeof(action), "\"action\":\"rewind\"%s", bad[i]);
        tap_equal(model_admin(m, action), PROBLEM_SINK_MALFORMED);
    }
    deliver_many(m, 0);
    model_run(m, MINUTE);
    act(m, "\"action\":\"rewind\",\"seconds\":10");
    tap_check(says(m, "\"moved\":false,\"reaches\":true"));
}

static void check_claims(struct model *m)
{
    for (size_t n = 1; n <= m->count; n++) {
        struct bytes state = json_value_find(fate(m, n), "state");

        tap_check(!json_value_is(state, "delivered") || m->events[n].taken > 0);
        tap_check(!json_value_is(state, "gap") ||
                  (n < m->w->first_place && m->events[n].taken == 0));
        tap_check(!json_value_is(state, "before_start"));
        tap_check(model_parked(m, n) == (json_value_is(state, "parked") ||
                                         json_value_is(state, "skipped")));
    }
}

static void disturb(struct model *m, uint64_t *random)
{
    uint64_t choice = splitmix_below(random, 6);

    if (choice == 0) {
        restart(m);
    } else if (choice == 1) {
        (void)model_admin(m, "\"action\":\"skip\",\"all\":true");
    } else if (choice == 2) {
        act(m, "\"action\":\"retry\",\"all\":true");
    } else if (choice == 3) {
        shard_world_trim(m->w, m->count);
    } else if (choice == 4) {
        act(m, "\"action\":\"rewind\",\"seconds\":30");
    }
}

TAP_CASE(no_claim_is_false_under_random_faults)
{
    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct model *m = model_new(4, 0);
        uint64_t random = seed;

        m->random = seed;
        m->flakes = 10;
        m->unordered = true;
        for (int round = 0; round < 25; round++) {
            for (int i = 0; i < 8; i++) {
                uint64_t luck = splitmix_below(&random, 20);

                (void)model_publish(m,
                                    splitmix_below(&random, 6),
                                    luck == 0   ? 422
                                    : luck == 1 ? 403
                                                : MODEL_WELL,
                                    0);
            }
            disturb(m, &random);
            if (round % 7 == 6) {
                act(m, "\"action\":\"drop\",\"all\":true");
            }
            model_run(m, splitmix_below(&random, 20 * SECOND));
            check_claims(m);
        }
        settle_and_stop(m);
        check_claims(m);
        model_free(m);
    }
}

TAP_CASE(a_merge_takes_the_best_statement_and_the_newest_attempts)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 4096};
    const struct bytes parts[] = {
        bytes_text("[{\"name\":\"a\",\"state\":\"pending\",\"rank\":4,"
                   "\"attempt_count\":9,\"attempts\":[{\"key\":\"1\"},"
                   "{\"key\":\"3\"},{\"key\":\"5\"},{\"key\":\"6\"}]},7]"),
        bytes_of(NULL, 0),
        bytes_text("[{\"name\":\"b\"},{\"name\":\"a\",\"state\":\"delivered\","
                   "\"rank\":5,\"attempt_count\":2,"
                   "\"attempts\":[{\"key\":\"2\"},{\"key\":\"4\"}]}]"),
    };

    sink_fate_merge(parts, 3, &out);
    tap_check(bytes_equal_text(
        buffer_view(&out),
        "[{\"name\":\"a\",\"state\":\"delivered\",\"rank\":5,"
        "\"attempt_count\":11,\"attempts\":[{\"key\":\"1\"},{\"key\":\"2\"},"
        "{\"key\":\"3\"},{\"key\":\"4\"},{\"key\":\"5\"}]},"
        "{\"name\":\"b\",\"attempt_count\":0,\"attempts\":[]}]"));
}

TAP_CASE(a_monitor_sees_no_quoted_text_and_only_the_origin_of_a_url)
{
    static const char *const reasons[][2] = {
        {"the response has status 500", "the response has status 500"},
        {"engine pg: row (7, secret)", "engine pg: (hidden)"},
        {"Couldn't connect to server: Connection refused",
         "Couldn't connect to server: Connection refused"}};
    static const char *const urls[][2] = {
        {"https://me:secret@host:8/secret?secret", "https://host:8"},
        {"https://host?secret", "https://host"},
        {"https://host#secret", "https://host"},
        {"https://host/@secret", "https://host"},
        {"https://me:12/secret@host/", "https://(hidden)"}};
    CLEANUP(buffer_done) struct buffer out = {.cap = 4096};

    for (size_t i = 0; i < sizeof(urls) / sizeof(urls[0]); i++) {
        struct sink_options o = {.backend.url = urls[i][0]};

        buffer_clear(&out);
        buffer_u8(&out, '{');
        sink_redact_target(&o, &out);
        sink_redact_reason(bytes_text(reasons[i % 3][0]), false, &out);
        buffer_u8(&out, '}');
        tap_check(json_value_is(json_value_find(buffer_view(&out), "target"),
                                urls[i][1]));
        tap_check(json_value_is(json_value_find(buffer_view(&out), "reason"),
                                reasons[i % 3][1]));
    }
}

MODEL_CASE(an_event_that_an_older_release_parked_is_listed_without_a_time)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = 4096};

    buffer_u16(&value, 422);
    sink_event_print(
        &value,
        &(struct answer_event){
            .content = bytes_text("1"),
            .channel = bytes_text("/abcdefghijklmnopqrstuvwxyz.chat/a"),
            .origin = 8,
            .sequence = 9});
    sink_record_put(&m->record, SINK_RECORD_PARKED, "id", buffer_view(&value));
    act(m, "\"action\":\"parked\",\"limit\":1");
    tap_check(says(m,
                   "\"status\":422,\"channel\":\"/chat/"
                   "a\",\"retrying\":false,\"bytes\":1,\"event\":\"1\"}"));
    tap_equal(model_admin(m, "\"action\":\"parked\",\"limit\":0"),
              PROBLEM_SINK_MALFORMED);
}

/* A node without a network must not outdate the cursor of one that works. */
MODEL_CASE(failures_are_counted_without_a_new_cursor)
{
    uint64_t version;

    m->outage = MODEL_RESET;
    (void)model_publish(m, 0, MODEL_WELL, 0);
    model_run(m, 10 * SECOND);
    version = sink_record_get(&m->record, SINK_RECORD_CURSOR, "", NULL);
    model_run(m, MINUTE);
    tap_equal(sink_record_get(&m->record, SINK_RECORD_CURSOR, "", NULL),
              version);
    buffer_clear(&m->w->shard->text);
    sink_status_metrics(m->w->shard, &m->w->shard->text);
    tap_check(says(m, "weir_sink_failing{sink=\"s\"} 1\n"));
    tap_check(says(m, "{sink=\"s\",result=\"success\"} 0\n"));
    tap_check(!says(m, "{sink=\"s\",result=\"no_response\"} 0\n"));
    tap_check(!says(m, "timestamp_seconds{"));
}

/* An older node removes only the keys that it knows. */
MODEL_CASE(no_record_outlasts_a_sink_that_an_older_node_removed)
{
    struct config_sink *config = m->w->catalog_sink;
    struct registry *registry = m->w->shard->options.registry;

    (void)model_publish(m, 0, 422, 0);
    model_run(m, MINUTE);
    act(m, "\"action\":\"drop\",\"all\":true");
    tap_equal(registry_count(registry, SINK_RECORD_DROPPED "/"), 1);

    /* Without its definition, a sink keeps its place for a later one. */
    config->added = true;
    model_run(m, SECOND);
    tap_equal(registry_count(registry, SINK_RECORD_LEDGER "/"), 1);
    config->added = false;
    model_run(m, SECOND);

    config->added = true;
    sink_record_remove(&m->record, SINK_RECORD_CURSOR, "");
    model_run(m, SECOND);
    tap_equal(registry_count(registry, ""), 0);
    config->added = false;
}

/* The ledger shares the registry's room with the parked events. */
TAP_CASE(a_ledger_keeps_fewer_gaps_if_the_log_has_many_origins)
{
    CLEANUP(sink_ledger_done) struct sink_ledger ledger = {0};
    CLEANUP(buffer_done) struct buffer out = {.cap = SIZE_MAX / 4};
    struct vector from = {0};
    struct vector to = {0};

    for (uint64_t gap = 1; gap <= SINK_LEDGER_GAPS_MAX; gap++) {
        for (uint64_t origin = 1; origin < VECTOR_ORIGINS_MAX; origin++) {
            (void)vector_raise(&from, 8 * origin, 10 * gap);
            (void)vector_raise(&to, 8 * origin, 10 * gap + 5);
        }
        sink_ledger_gap(&ledger, &from, &to, bytes_text(""));
    }
    sink_ledger_print(&ledger, &out);
    tap_check(out.len < 36 << 10);
    tap_equal(
        sink_ledger_find(&ledger, (struct vector_entry){8, 81}, bytes_text("")),
        SINK_LEDGER_GAP);
    tap_equal(
        sink_ledger_find(&ledger, (struct vector_entry){8, 11}, bytes_text("")),
        SINK_LEDGER_FORGOTTEN);
}

TAP_MAIN()
