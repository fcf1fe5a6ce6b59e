/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes to a namespace with a source, in a shard whose engine is played by
 * the test. */
#include "base/cleanup.h"
#include "base/text.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish_engine.h"
#include "src/node/common/engine_call.h"
#include "src/node/config/source_rules.h"
#include "src/node/delivery/fanout_state.h"
#include "tests/lib/shard_talk.h"

#include <stdio.h>

#define STORED(n)              \
    {                          \
        ENGINE_WRITE_STORED, n \
    }
#define REPEATED(n)              \
    {                            \
        ENGINE_WRITE_REPEATED, n \
    }
#define TOO_LARGE                 \
    {                             \
        ENGINE_WRITE_TOO_LARGE, 0 \
    }
#define REFUSED                 \
    {                           \
        ENGINE_WRITE_REFUSED, 0 \
    }
#define UNKNOWN                 \
    {                           \
        ENGINE_WRITE_UNKNOWN, 0 \
    }
#define CHANNEL "/chat/room/a"

struct cell {
    struct shard_world *w;
    struct shard_peer *p;
    struct source_rules *chat; /* with source.publish */
    struct source_rules *feed; /* without */
    struct list calls;
};

static struct source_rules *add_source(struct shard_world *w,
                                       const char *name,
                                       bool publish)
{
    const struct source_options options = {.engine = "main",
                                           .topic = "t",
                                           .publish = publish,
                                           .partitions = 8,
                                           .segments = 2,
                                           .retention_ms = 1234};
    struct source_rules *s;

    tap_equal(source_rules_new(bytes_text(name), &options, &s, NULL), 0);
    shard_world_namespace(
        w, &w->namespaces, name, &(struct namespace_rules){.source = s});
    return s;
}

#define CELL_CASE(name)                               \
    static void name##_in(struct cell *c);            \
    TAP_CASE(name)                                    \
    {                                                 \
        struct cell c = {.w = shard_world_new(NULL)}; \
                                                      \
        c.chat = add_source(c.w, "chat", true);       \
        c.feed = add_source(c.w, "feed", false);      \
        c.p = shard_world_websocket(c.w);             \
        list_init(&c.calls);                          \
        name##_in(&c);                                \
        shard_world_free(c.w);                        \
        source_rules_free(c.chat);                    \
        source_rules_free(c.feed);                    \
    }                                                 \
    static void name##_in(struct cell *c)

/* The next write; NULL: none has begun. */
static struct call *next_write(struct cell *c)
{
    struct list *node;

    shard_world_settle(c->w);
    shard_take_calls(c->w->shard, &c->calls);
    node = list_pop_front(&c->calls);
    return node != NULL ? list_entry(node, struct call, node) : NULL;
}

static void end_write(struct cell *c,
                      struct call *call,
                      const struct engine_write_result *results,
                      size_t count)
{
    CLEANUP(buffer_done) struct buffer body = {.cap = 4096};

    tap_check(call != NULL);
    tap_equal(call->record_count, count);
    engine_write_put_results(&body, bytes_text("db.internal"), results, count);
    tap_check(engine_call_written(call, buffer_view(&body)));
    shard_world_step(
        c->w, &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = call});
    shard_world_settle(c->w);
}

#define RESULTS(...) ((const struct engine_write_result[]){__VA_ARGS__})
#define respond(c, call, ...)                \
    end_write(c,                             \
              call,                          \
              RESULTS(__VA_ARGS__),          \
              sizeof(RESULTS(__VA_ARGS__)) / \
                  sizeof(struct engine_write_result))

static void publish(struct cell *c, const char *id, const char *members)
{
    shard_peer_say(c->p,
                   "{\"type\":\"publish\",\"id\":\"%s\",\"channel\":\"" CHANNEL
                   "\",%s,\"authorization\":{\"x-api-key\":\"%s\"}}",
                   id,
                   members,
                   c->w->key);
}

static uint64_t origin_of(const struct cell *c)
{
    return c->chat
        ->partitions[engine_record_partition(bytes_text("/chat/room"), 8)]
        .origin;
}

/* Whether `lines` acknowledge the event `index` as the record `number`. */
static bool names(const struct cell *c,
                  const char *lines,
                  uint64_t number,
                  int index)
{
    char text[TEXT_UUID_LEN + 1] = "";
    char wanted[128];
    uint8_t id[16];

    event_uuid(origin_of(c), EVENT_ENGINE_BIT | number, id);
    text_uuid(id, text);
    (void)snprintf(wanted,
                   sizeof(wanted),
                   "{\"identifier\":\"%s\",\"index\":%d}",
                   text,
                   index);
    return strstr(lines, wanted) != NULL;
}

static struct engine_record record_at(const struct call *call, size_t index)
{
    struct bytes rest = buffer_view(&call->body);
    struct engine_record record;

    for (size_t i = 0; i <= index; i++) {
        tap_check(engine_record_take(&rest, &record));
    }
    return record;
}

CELL_CASE(a_source_without_publish_refuses_publishes)
{
    shard_peer_publish(c->p, "1", "/feed/a", "1");
    answered_with(c->p, "set source.publish = true");
    tap_check(next_write(c) == NULL);
    tap_equal(shard_world_last_place(c->w), 0);
}

CELL_CASE(a_publish_goes_only_to_the_engine_and_is_named_by_it)
{
    CLEANUP(buffer_done) struct buffer body = {.cap = 4096};
    struct engine_record record;
    struct engine_write write;
    struct bytes channel;
    struct call *call;

    shard_peer_publish(c->p, "1", CHANNEL, "7");
    call = next_write(c);
    record = record_at(call, 0);
    tap_equal_text(record.key, "/chat/room");
    tap_equal_text(record.value, "7");
    tap_check(engine_record_header(&record, ENGINE_RECORD_CHANNEL, &channel));
    tap_equal_text(channel, CHANNEL);
    engine_call_put_write(call, 10, true, &body);
    tap_check(engine_write_parse(buffer_view(&body), &write));
    tap_check(write.create);
    tap_equal(write.partition_count, 8);
    tap_equal(write.retention_ms, 1234);
    heard(c->p, "");
    respond(c, call, STORED(41));
    tap_check(names(c, shard_peer_lines(c->p), 41, 0));
    tap_equal(shard_world_last_place(c->w), 0);
    tap_equal(c->w->intake.bytes, 0);
    tap_equal(c->w->metrics.events, 1);
    tap_equal(c->w->metrics.publishes, 1);
}

TAP_CASE(a_publish_does_not_create_the_table_of_an_application)
{
    CLEANUP(buffer_done) struct buffer body = {.cap = 4096};
    char *columns[] = {(char[]){"payload=body"}};
    const struct source_options options = {
        .engine = "main",
        .topic = "t",
        .publish = true,
        .partitions = 1,
        .columns = {.items = columns, .count = 1}};
    struct engine_write write;
    struct source_rules *s;

    tap_equal(source_rules_new(bytes_text("chat"), &options, &s, NULL), 0);
    engine_call_put_write(
        &(struct call){.backend = s->backend}, 10, true, &body);
    tap_check(engine_write_parse(buffer_view(&body), &write));
    tap_check(!write.create);
    source_rules_free(s);
}

CELL_CASE(publishes_behind_a_write_form_the_next_one)
{
    struct call *first;
    struct call *call;

    shard_peer_publish(c->p, "1", CHANNEL, "1");
    first = next_write(c);
    shard_peer_publish(c->p, "2", CHANNEL, "2");
    shard_peer_publish(c->p, "3", CHANNEL, "3");
    tap_check(next_write(c) == NULL);
    shard_peer_publish(c->p, "4", "/chat/room/b", "4");
    respond(c, next_write(c), STORED(1));
    respond(c, first, STORED(2));
    call = next_write(c);
    tap_equal_text(record_at(call, 0).value, "2");
    tap_equal_text(record_at(call, 1).value, "3");
    tap_check(
        !bytes_equal(record_at(call, 0).unique, record_at(call, 1).unique));
    respond(c, call, REPEATED(3), STORED(4));
    tap_equal(c->w->metrics.events_repeated, 0);
    tap_equal(times_heard(c->p, "publish_success"), 4);
}

CELL_CASE(nothing_overtakes_a_write_whose_outcome_is_unknown)
{
    struct call *call;
    const char *lines;

    shard_peer_publish(c->p, "1", CHANNEL, "1");
    call = next_write(c);
    shard_peer_publish(c->p, "2", CHANNEL, "2");
    tap_check(next_write(c) == NULL);
    respond(c, call, UNKNOWN);
    lines = shard_peer_lines(c->p);
    tap_check(strstr(lines, "Engine main") != NULL);
    tap_check(strstr(lines, "db.internal") == NULL);
    tap_check(strstr(lines, "publish_success") == NULL);
    lines = strstr(lines, "may or may not");
    tap_check(lines != NULL && strstr(lines, "nothing was published") != NULL);
    tap_check(next_write(c) == NULL);
    tap_equal(c->w->intake.bytes, 0);
}

CELL_CASE(events_of_one_publish_have_their_own_outcomes)
{
    const char *lines;

    publish(c, "1", "\"events\":[\"1\",\"2\",\"3\"]");
    respond(c, next_write(c), STORED(1), UNKNOWN, REFUSED);
    lines = shard_peer_lines(c->p);
    tap_check(names(c, lines, 1, 0));
    lines = strstr(lines, "may or may not");
    tap_check(lines != NULL && strstr(lines, "nothing was published") != NULL);
    tap_equal(c->w->metrics.events, 1);
}

CELL_CASE(a_publish_of_which_nothing_is_stored_fails_as_a_whole)
{
    publish(c, "1", "\"events\":[\"1\",\"2\"]");
    respond(c, next_write(c), UNKNOWN, REFUSED);
    heard_of(c->p, "may or may not be published\"}]}");
    tap_equal(c->w->metrics.publishes_refused, 1);
}

CELL_CASE(events_behind_one_that_is_too_large_are_written_again)
{
    struct call *call;
    const char *lines;

    publish(c, "1", "\"events\":[\"1\",\"2\"]");
    shard_peer_publish(c->p, "2", CHANNEL, "3");
    respond(c, next_write(c), TOO_LARGE, REFUSED, REFUSED);
    heard(c->p, "");
    call = next_write(c);
    tap_equal_text(record_at(call, 0).value, "2");
    respond(c, call, STORED(1), STORED(2));
    lines = shard_peer_lines(c->p);
    tap_check(strstr(lines, "EventTooLargeException") != NULL);
    tap_check(names(c, lines, 1, 1) && names(c, lines, 2, 0));
}

CELL_CASE(a_reused_number_is_of_the_next_epoch_or_not_acknowledged)
{
    struct vector *log = &c->w->shard->fanout->vector;
    struct call *call;

    (void)vector_raise(log, origin_of(c), EVENT_ENGINE_BIT | 5);
    shard_peer_publish(c->p, "0", CHANNEL, "0");
    respond(c, next_write(c), STORED(5));
    tap_check(names(c, shard_peer_lines(c->p), event_engine_sequence(1, 5), 0));

    c->chat->options.on_divergence = SOURCE_DIVERGENCE_STOP;
    shard_peer_publish(c->p, "1", CHANNEL, "1");
    respond(c, next_write(c), STORED(5));
    heard_of(c->p, "source.generation");

    /* The event may come back before the engine's response does. */
    shard_peer_publish(c->p, "2", CHANNEL, "2");
    call = next_write(c);
    (void)vector_raise(log, origin_of(c), EVENT_ENGINE_BIT | 6);
    respond(c, call, STORED(6));
    tap_check(names(c, shard_peer_lines(c->p), 6, 0));

    shard_peer_publish(c->p, "3", CHANNEL, "3");
    respond(c, next_write(c), STORED(0));
    heard_of(c->p, "may or may not");
}

static bool all_stopped(void *context, uint64_t origin)
{
    (void)context;
    (void)origin;
    return true;
}

CELL_CASE(a_partition_that_the_source_has_stopped_acknowledges_nothing)
{
    struct call *call;

    c->chat->options.on_divergence = SOURCE_DIVERGENCE_STOP;
    shard_peer_publish(c->p, "1", CHANNEL, "1");
    call = next_write(c);
    c->w->shard->options.cluster.stopped = all_stopped;
    respond(c, call, STORED(1));
    heard_of(c->p, "must be raised: the event may or may not");
    shard_peer_publish(c->p, "2", CHANNEL, "2");
    end_write(c, next_write(c), NULL, 0);
    heard_of(c->p, "must be raised: nothing was published");

    c->chat->options.on_divergence = SOURCE_DIVERGENCE_CONTINUE;
    shard_peer_publish(c->p, "3", CHANNEL, "3");
    end_write(c, next_write(c), NULL, 0);
    heard_of(c->p, "which weir is checking: nothing was published");
}

CELL_CASE(a_repeat_is_acknowledged_with_the_first_identifier)
{
    struct engine_record record;
    struct call *call;
    const char *lines;
    struct bytes key;

    (void)vector_raise(
        &c->w->shard->fanout->vector, origin_of(c), EVENT_ENGINE_BIT | 5);
    publish(c,
            "1",
            "\"events\":[\"1\",\"2\",\"3\"],"
            "\"idempotencyKeys\":[\"old\",\"new\",\"new\"]");
    call = next_write(c);
    record = record_at(call, 0);
    tap_equal_text(record.unique, CHANNEL " old");
    tap_check(engine_record_header(&record, ENGINE_RECORD_IDEMPOTENCY, &key));
    tap_equal_text(key, "old");
    respond(c, call, REPEATED(3), STORED(6));
    lines = shard_peer_lines(c->p);
    tap_check(names(c, lines, 3, 0));
    tap_check(names(c, lines, 6, 1) && names(c, lines, 6, 2));
    tap_equal(c->w->metrics.events, 1);
    tap_equal(c->w->metrics.events_repeated, 2);
}

CELL_CASE(an_engine_that_hangs_leaves_room_for_other_namespaces)
{
    const size_t all = 8 * PUBLISH_BYTES_MAX;

    c->w->intake.bytes_max = all;
    intake_add(&c->w->intake, all - all / 4);
    shard_peer_publish(c->p, "1", CHANNEL, "1");
    answered_with(c->p, "LimitExceededError");
    shard_peer_publish(c->p, "2", "/default/a", "1");
    shard_world_settle(c->w);
    heard_of(c->p, "publish_success");
    intake_release(&c->w->intake, all - all / 4);
}

CELL_CASE(a_shard_is_not_idle_until_the_writes_of_a_closed_client_end)
{
    struct call *call;

    shard_peer_publish(c->p, "1", CHANNEL, "1");
    call = next_write(c);
    shard_peer_publish(c->p, "2", CHANNEL, "2");
    shard_world_settle(c->w);
    shard_peer_end(c->p, true);
    respond(c, call, STORED(1));
    tap_equal(shard_client_count(c->w->shard), 0);
    tap_check(!shard_idle(c->w->shard));
    respond(c, next_write(c), STORED(2));
    tap_check(shard_idle(c->w->shard));
}

CELL_CASE(publishes_that_wait_are_refused_once_publishing_is_turned_off)
{
    struct call *call;

    shard_peer_publish(c->p, "1", CHANNEL, "1");
    call = next_write(c);
    shard_peer_publish(c->p, "2", CHANNEL, "2");
    shard_world_settle(c->w);
    c->chat->options.publish = false;
    respond(c, call, STORED(1));
    heard_of(c->p, "publish_success");
    end_write(c, next_write(c), NULL, 0);
    heard_of(c->p, "no longer publishes");
}

CELL_CASE(a_shard_can_end_with_writes_under_way)
{
    shard_peer_publish(c->p, "1", CHANNEL, "1");
    tap_check(next_write(c) != NULL);
    shard_peer_publish(c->p, "2", CHANNEL, "2");
    shard_peer_publish(c->p, "3", "/chat/b", "3");
    shard_world_settle(c->w);
    tap_check(c->w->intake.bytes >
              0); /* the world checks that it is released */
}

CELL_CASE(a_failed_write_breaks_the_chain)
{
    shard_peer_say(
        c->p, "{\"type\":\"connection_init\",\"pace\":true,\"window\":true}");
    publish(c, "a", "\"chain\":1,\"events\":[\"1\"]");
    respond(c, next_write(c), UNKNOWN);
    publish(c, "b", "\"chain\":1,\"events\":[\"2\"]");
    tap_check(next_write(c) == NULL);
    heard_of(c->p, "ChainBrokenError");
}

TAP_MAIN()
