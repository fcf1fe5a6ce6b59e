/* SPDX-License-Identifier: Apache-2.0 */
/* A whole sink of a namespace's values, in simulated time. */
#include "base/cleanup.h"
#include "proto/appsync/cursor.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/sink/sink_sender.h"
#include "src/node/sink/sink_table.h"
#include "tests/lib/shard_world.h"

#define CHANNEL "/v/a"
#define STEP_MS 50
#define SECOND UINT64_C(1000)

static const char definition[] =
    "{\"name\":\"s\",\"url\":\"http://receiver\",\"format\":\"json\","
    "\"channels\":[\"/v/*\"],\"headers\":[],\"secrets\":[],"
    "\"timeout_ms\":1000,\"concurrency_max\":1,\"batch_events_max\":9,"
    "\"batch_bytes_max\":9000,\"batch_wait_ms\":0,\"retry_min_ms\":100,"
    "\"retry_max_ms\":100,\"tries_max\":2,\"parked_max\":9}";

static int status; /* of the receiver; 0: it does not respond */

static struct shard_world *new_world(void)
{
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;

    options.clustered = true;
    w = shard_world_new(&options);
    shard_world_namespace(
        w,
        &w->namespaces,
        "v",
        &(struct namespace_rules){.durability = NAMESPACE_QUORUM,
                                  .history = true,
                                  .window.channel.latest = true});
    w->catalog_sink =
        config_sink_parse(bytes_text("s"), bytes_text(definition));
    w->catalog_sink->added = false;
    shard_world_compile_sinks(w);
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_SINKS});
    status = 200;
    return w;
}

#define VALUES_CASE(name) SHARD_CASE_IN(new_world(), name)
#define RECORD(w) (&(struct sink_record){.shard = (w)->shard, .name = "s"})

static void respond(struct shard_world *w,
                    struct call *call,
                    struct buffer *got)
{
    struct bytes body = buffer_view(&call->body);
    struct bytes item;
    struct json j;

    tap_check(
        json_value_open(&j, json_value_find(body, "events"), JSON_ARRAY_BEGIN));
    while (status == 200 && json_value_item(&j, &item)) {
        buffer_append(got, json_value_find(item, "event"));
        buffer_u8(got, ' ');
    }
    if (status == 200 && json_value_find(body, "gap").len > 0) {
        buffer_text(got, "gap ");
    }
    call->status = status;
    if (status == 0) {
        call_fail(call, "no response");
    }
    shard_world_step(
        w, &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = call});
}

/* Let time pass, in which the receiver must accept exactly this. */
static void expect(struct shard_world *w, uint64_t ms, const char *wanted)
{
    CLEANUP(buffer_done) struct buffer got = {.cap = 4096};

    for (uint64_t i = 0; i < ms / STEP_MS; i++) {
        struct list calls;
        struct list *call;

        shard_world_settle(w);
        shard_world_wait(w, STEP_MS);
        list_init(&calls);
        shard_take_calls(w->shard, &calls);
        while ((call = list_pop_front(&calls)) != NULL) {
            respond(w, list_entry(call, struct call, node), &got);
        }
    }
    tap_equal_text(buffer_view(&got), wanted);
}

static void deliver_to(struct shard_world *w,
                       const char *channel,
                       const char *value,
                       const char *got)
{
    shard_world_publish(w, channel, value);
    expect(w, 2 * SECOND, got);
}

static void deliver(struct shard_world *w, const char *value, const char *got)
{
    deliver_to(w, CHANNEL, value, got);
}

static struct vector saved_cursor(struct shard_world *w)
{
    struct sink_cursor cursor;

    tap_check(sink_record_cursor(RECORD(w), &cursor));
    return cursor.at;
}

static void put_limit(struct shard_world *w, const char *node, uint64_t place)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CURSOR_TEXT_MAX};
    const struct event *last = w->log[place - 1];

    cursor_print(&(struct vector){1, {{last->origin, last->sequence}}}, &text);
    sink_record_put(RECORD(w), SINK_RECORD_LIMIT, node, buffer_view(&text));
}

/* As a replay does when the value at `place` has ended. */
static void end_value(struct shard_world *w, uint64_t place)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 4096};
    struct topic *topics[SUBSCRIPTION_TOPICS_MAX];
    const struct event *value = w->log[place - 1];
    const struct subscription *s;

    tap_equal(subscription_topics(
                  &w->shard->fanout->subscriptions, value->channel, topics),
              1);
    s = topics[0]->links[0]->subscription;
    s->format->print(&text,
                     &(struct answer_event){.content = bytes_text("null"),
                                            .channel = value->channel,
                                            .origin = value->origin,
                                            .sequence = value->sequence});
    s->format->add(s->client, buffer_view(&text));
}

VALUES_CASE(the_saved_cursor_waits_for_the_null_of_a_delivered_value)
{
    struct vector before;
    struct vector after;

    deliver(w, "1", "1 ");
    before = saved_cursor(w);
    status = 429;
    end_value(w, 1);
    (void)shard_world_give(w, shard_world_record(w, 800, 1, "/default/a", "0"));
    expect(w, 10 * SECOND, "");
    after = saved_cursor(w);
    tap_check(vector_equal(&after, &before));
    deliver(w, "2", "");
    status = 200;
    expect(w, 2 * SECOND, "null 2 ");
    after = saved_cursor(w);
    tap_check(vector_equal(&after, &w->shard->fanout->vector));
}

VALUES_CASE(the_null_of_a_parked_value_is_sent_and_unparks_it)
{
    status = 422;
    deliver(w, "1", "");
    tap_check(sink_record_any(RECORD(w), SINK_RECORD_PARKED));
    status = 200;
    end_value(w, 1);
    expect(w, 2 * SECOND, "null ");
    tap_check(!sink_record_any(RECORD(w), SINK_RECORD_PARKED));
}

VALUES_CASE(a_channel_is_sent_again_a_minute_after_a_request_without_response)
{
    status = 0;
    shard_world_publish(w, CHANNEL, "1");
    while (w->metrics.sink_failures == 0) {
        expect(w, STEP_MS, "");
    }
    status = 200;
    deliver(w, "2", "1 2 ");
    expect(w, SINK_VALUES_LATE_MS - 4 * SECOND, "");
    expect(w, 4 * SECOND, "2 ");
    expect(w, 2 * SINK_VALUES_LATE_MS, "");
}

VALUES_CASE(the_holder_goes_back_to_the_minimum_of_other_nodes_cursors)
{
    deliver(w, "1", "1 ");
    deliver_to(w, "/v/b", "2", "2 ");
    deliver_to(w, "/v/c", "3", "3 ");
    put_limit(w, "a", 2);
    put_limit(w, "b", 1);
    put_limit(w, "c", 3);
    expect(w, 10 * SECOND, "2 3 ");
    tap_equal(sink_record_count(RECORD(w), SINK_RECORD_LIMIT), 1);
}

VALUES_CASE(a_damaged_record_resets_the_sink_once)
{
    deliver(w, "1", "1 ");
    deliver_to(w, "/v/c", "\"damaged\"", "\"damaged\" ");
    deliver_to(w, "/v/b", "2", "2 ");
    shard_world_damage(w, 2);
    put_limit(w, "a", 1);
    expect(w, 10 * SECOND, "gap 1 2 ");
    tap_equal(sink_record_get(RECORD(w), SINK_RECORD_RESET, "", NULL), 0);
}

/* The log forgets a removal after the first page of a reset. The removal is
 * older or newer than the reset's gap. */
static void forget_in_snapshot(bool newer, const char *wanted)
{
    struct shard_world *w = new_world();
    struct log_page_request request;

    deliver(w, "1", "1 ");
    deliver_to(w, "/v/b", "2", "2 ");
    if (!newer) {
        deliver_to(w, "/v/d", "null", "null ");
    }
    w->pages_per_turn = 0;
    shard_world_page_events(w, 1);
    sink_record_put(RECORD(w), SINK_RECORD_RESET, "", bytes_text("retention"));
    expect(w, 2 * SECOND, "gap ");
    tap_check(shard_next_page(w->shard, &request));
    shard_world_read(w, &request);
    (void)shard_page_read(w->shard, w->now, &w->page);
    if (newer) {
        shard_world_publish(w, "/v/d", "null");
    }
    deliver_to(w, "/v/c", "3", "1 ");
    shard_world_trim(w, 4);
    w->pages_per_turn = 1;
    expect(w, 10 * SECOND, wanted);
    shard_world_free(w);
}

TAP_CASE(a_reset_starts_again_only_for_a_removal_that_is_newer_than_its_gap)
{
    forget_in_snapshot(false, "2 3 ");
    forget_in_snapshot(true, "gap 1 2 3 ");
}

VALUES_CASE(a_reset_that_another_node_owes_is_delivered_after_an_outage)
{
    deliver(w, "1", "1 ");
    status = 503;
    sink_record_put(RECORD(w), SINK_RECORD_RESET, "", bytes_text("retention"));
    expect(w, 2 * SECOND, "");
    put_limit(w, "a", 1);
    expect(w, 2 * SECOND, "");
    status = 200;
    expect(w, 10 * SECOND, "gap 1 ");
}

VALUES_CASE(only_a_node_that_hears_enough_peers_takes_over_and_runs_it)
{
    w->namespace_rules[w->namespace_count - 1].copies = 2;
    w->metrics.copies_in_reach = 3; /* it has yet to notice the partition */
    sink_record_put_lease(RECORD(w), &(struct sink_lease){.node = 800});
    shard_world_publish(w, CHANNEL, "1");
    expect(w, 3 * SINK_TABLE_LEASE_MS, "");
    w->metrics.cluster_datagrams++;
    expect(w, 2 * SECOND, "1 ");
    w->metrics.copies_in_reach = 1;
    expect(w, SECOND, "");
    tap_check(sink_table_idle(w->shard));
}

TAP_MAIN()
