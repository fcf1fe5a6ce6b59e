/* SPDX-License-Identifier: Apache-2.0 */
/* Sinks with an engine: their definitions, their records and their loops. */
#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/engine_call.h"
#include "src/node/config/sink_loop.h"
#include "src/node/config/source_rules.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/sink/sink_call.h"
#include "tests/lib/shard_world.h"

#define SINK(name, channel, members)                                           \
    bytes_text("{\"name\":\"" name "\",\"channels\":[\"" channel "\"],"        \
               "\"concurrency_max\":1,\"batch_events_max\":1,"                 \
               "\"batch_bytes_max\":1,\"batch_wait_ms\":0,\"retry_min_ms\":1"  \
               ",\"retry_max_ms\":1,\"tries_max\":1,\"parked_max\":0," members \
               "}")
#define TO(topic) "\"engine\":\"main\",\"topic\":\"" topic "\""

static bool refused(struct bytes definition, const char *reason)
{
    CLEANUP(sink_options_done) struct sink_options o = {0};
    struct why why;

    return sink_options_parse(definition, &o, &why) != 0 &&
           strstr(why.text, reason) != NULL;
}

TAP_CASE(a_definition_with_an_engine_has_no_url_for_older_nodes_to_use)
{
    CLEANUP(sink_options_done) struct sink_options first = {0};
    CLEANUP(sink_options_done) struct sink_options second = {0};
    CLEANUP(buffer_done) struct buffer stored = {.cap = 4096};

    tap_equal(sink_options_parse(SINK("s", "/a/*", TO("t")), &first, NULL), 0);
    sink_options_print(&first, false, &stored);
    tap_equal(json_value_find(buffer_view(&stored), "url").len, 0);
    tap_equal(sink_options_parse(buffer_view(&stored), &second, NULL), 0);
    tap_equal_text(bytes_text(second.backend.engine), "main");
    tap_equal_text(bytes_text(second.backend.topic), "t");
}

TAP_CASE(the_settings_of_webhooks_are_refused_with_an_engine)
{
#define WITH(member) SINK("s", "/a/*", TO("t") "," member)
    tap_check(refused(WITH("\"url\":\"http://a\""), "have url"));
    tap_check(refused(WITH("\"format\":\"ndjson\""), "have format"));
    tap_check(refused(WITH("\"headers\":[\"A: 1\"]"), "have headers"));
    tap_check(refused(WITH("\"secrets\":[\"s\"]"), "have secrets"));
    tap_check(refused(WITH("\"timeout_ms\":5"), "have timeout"));
    tap_check(refused(WITH("\"oauth.client_id\":\"c\""), "have oauth"));
    tap_check(refused(SINK("s", "/a/*", "\"engine\":\"main\""), "both"));
    tap_check(refused(SINK("s", "/a/*", TO("a b")), "letters"));
}

static struct engine_record produced(struct shard_world *w,
                                     const char *channel,
                                     uint64_t sequence,
                                     char ret_id[TEXT_UUID_LEN + 1])
{
    const struct sink_record r = {.shard = w->shard, .name = "s"};
    struct backend *backend = backend_new(
        "s", "sink", &(struct backend_options){.engine = "e", .topic = "t"});
    struct call *call = call_new(&w->shard->calls, backend, NULL, NULL);
    struct event *event = event_new(bytes_text(channel), bytes_text("[1]"));
    struct engine_record record;
    struct bytes rest;

    event->origin = w->sequencer.origin;
    event->sequence = sequence;
    sink_record_id(event, ret_id);
    sink_call_fill(&r, WEBHOOK_JSON, &(const struct event *){event}, 1, call);
    rest = buffer_view(&call->body);
    tap_check(engine_record_take(&rest, &record));
    event_unref(event);
    backend_unref(backend);
    return record;
}

static bool has_header(const struct engine_record *record,
                       const char *name,
                       const char *wanted)
{
    struct bytes value;

    return engine_record_header(record, name, &value) &&
           bytes_equal_text(value, wanted);
}

SHARD_CASE(a_record_has_the_channel_without_the_api_and_the_identifier)
{
    char id[TEXT_UUID_LEN + 1];
    struct engine_record record =
        produced(w, "/weirbo7nku73kslt6u7buvqd2g.a/b", 7, id);

    tap_equal_text(record.key, "/a/b");
    tap_equal_text(record.value, "[1]");
    tap_equal_text(record.unique, id);
    tap_check(has_header(&record, ENGINE_RECORD_CHANNEL, "/a/b"));
    tap_check(has_header(&record, ENGINE_RECORD_IDENTIFIER, id));
}

SHARD_CASE(a_gap_is_a_record_without_a_channel)
{
    char id[TEXT_UUID_LEN + 1];
    struct engine_record record = produced(w, "", 7, id);
    struct bytes value;

    tap_check(has_header(&record, SINK_CALL_GAP, "true"));
    tap_check(!engine_record_header(&record, ENGINE_RECORD_CHANNEL, &value));
}

SHARD_CASE(after_a_rewind_the_engine_takes_old_events_for_new_ones)
{
    const struct sink_record r = {.shard = w->shard, .name = "s"};
    char id[TEXT_UUID_LEN + 1];
    struct engine_record first;
    uint64_t old;

    shard_world_publish(w, "/default/a", "1");
    shard_world_settle(w);
    old = w->log[0]->sequence;
    sink_call_rewind(&r);
    first = produced(w, "/a", old, id);
    tap_check(!bytes_equal_text(first.unique, id));
    tap_check(has_header(&first, ENGINE_RECORD_IDENTIFIER, id));
    tap_check(bytes_equal(produced(w, "/a", old, id).unique, first.unique));
    sink_call_rewind(&r);
    tap_check(!bytes_equal(produced(w, "/a", old, id).unique, first.unique));
    first = produced(w, "/a", old + 1, id);
    tap_equal_text(first.unique, id);
}

enum { OLDER = 1, NEWER = 2 }; /* origins, which both store every key */

static size_t two_copies(void *context,
                         uint64_t key_digest,
                         struct vector_entry name,
                         size_t max,
                         struct vector_entry *ret)
{
    (void)context, (void)key_digest, (void)max;
    ret[0] = (struct vector_entry){OLDER, name.sequence};
    ret[1] = (struct vector_entry){NEWER, name.sequence};
    return 2;
}

SHARD_CASE(a_sink_keeps_the_latest_identifiers_that_it_sent)
{
    const uint64_t count = SINK_CALL_SENT_MAX + 2;
    const struct sink_record r = {.shard = w->shard, .name = "s"};
    CLEANUP(sink_options_done) struct sink_options options = {0};
    struct sink_sender sender = {.record = &r, .options = &options};
    struct event *late = event_new(bytes_text("/a/b"), bytes_text("1"));
    struct vector *walked = &w->shard->fanout->vector;

    tap_equal(sink_options_parse(SINK("s", "/a/*", TO("t")), &options, NULL),
              0);
    w->shard->options.lookup.copies = two_copies;
    (void)vector_set(walked, NEWER, count);
    (void)vector_set(&sender.sent, NEWER, count);
    late->origin = OLDER;
    late->key_digest = 1;
    for (uint64_t n = 1; n <= count; n++) {
        late->sequence = n;
        sink_call_duplicate(&sender, late);
        (void)vector_set(walked, OLDER, n);
    }
    for (uint64_t n = 1; n <= count; n++) {
        tap_equal(
            sink_call_name_of(&r, 1, (struct vector_entry){OLDER, n}).origin,
            n <= 2 ? OLDER : NEWER);
    }
    event_unref(late);
}

static int status_after(struct shard_world *w, enum engine_write_outcome how)
{
    struct backend *backend = backend_new(
        "s", "sink", &(struct backend_options){.engine = "e", .topic = "t"});
    struct call *call = call_new(&w->shard->calls, backend, NULL, NULL);
    char failure[CALL_FAILURE_BYTES_MAX];

    backend_unref(backend);
    engine_call_add(call, &(struct engine_record){.value = bytes_text("1")});
    engine_call_fail(call, how, "\"why\"\n");
    if (!call_invoked(call, failure)) {
        tap_equal_text(bytes_text(failure), "engine e: 'why' ");
    }
    return call->status;
}

SHARD_CASE(outcomes_become_the_statuses_that_a_sink_knows)
{
    tap_equal(status_after(w, ENGINE_WRITE_STORED), 200);
    tap_equal(status_after(w, ENGINE_WRITE_REPEATED), 200);
    tap_equal(status_after(w, ENGINE_WRITE_TOO_LARGE), 413);
    tap_equal(status_after(w, ENGINE_WRITE_REFUSED), 503);
    tap_equal(status_after(w, ENGINE_WRITE_UNKNOWN), 503);
}

static bool loops(const struct shard_world *w, struct bytes definition)
{
    CLEANUP(sink_options_done) struct sink_options o = {0};

    tap_equal(sink_options_parse(definition, &o, NULL), 0);
    return sink_loop_check(&w->config, &o, NULL) != 0;
}

/* The namespaces a, b and c read the topics of those names. */
SHARD_CASE(a_sink_may_not_feed_its_own_source_even_through_another_sink)
{
    static const char *const names[] = {"a", "b", "c"};
    struct source_rules *sources[3];

    for (size_t i = 0; i < 3; i++) {
        const struct source_options o = {.engine = "main", .topic = names[i]};

        tap_equal(source_rules_new(bytes_text(names[i]), &o, &sources[i], NULL),
                  0);
        shard_world_namespace(w,
                              &w->namespaces,
                              names[i],
                              &(struct namespace_rules){.source = sources[i]});
    }
    tap_check(loops(w, SINK("s", "/a/*", TO("a"))));
    tap_check(!loops(w, SINK("s", "/a/*", TO("b"))));
    tap_check(
        !loops(w, SINK("s", "/a/*", "\"engine\":\"other\",\"topic\":\"a\"")));
    w->catalog_sink =
        config_sink_parse(bytes_text("back"), SINK("back", "/b/x", TO("a")));
    shard_world_compile_sinks(w);
    tap_check(loops(w, SINK("s", "/a/*", TO("b"))));
    tap_check(!loops(w, SINK("s", "/c/*", TO("b"))));
    tap_check(!loops(w, SINK("back", "/a/*", TO("b"))));
    for (size_t i = 0; i < 3; i++) {
        source_rules_free(sources[i]);
    }
}

TAP_MAIN()
