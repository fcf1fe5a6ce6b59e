/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions of sinks as they are stored, which other releases read too. */
#include "base/cleanup.h"
#include "cluster/shared/registry.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/config_sink.h"
#include "src/node/sink/sink_admin.h"
#include "src/node/sink/sink_status.h"
#include "src/node/sink/sink_table.h"
#include "tests/lib/shard_world.h"
#include "tests/lib/tap.h"

#define DEFINITION(members)                                          \
    bytes_text(                                                      \
        "{\"name\":\"s\",\"format\":\"json\",\"secrets\":[],"        \
        "\"channels\":[\"/a/*\"],\"timeout_ms\":10,\"tries_max\":1," \
        "\"concurrency_max\":1,\"batch_events_max\":1,"              \
        "\"batch_bytes_max\":1,\"batch_wait_ms\":0,"                 \
        "\"retry_min_ms\":1,\"retry_max_ms\":1,\"parked_max\":0," members "}")
#define OAUTH                                                        \
    "\"headers\":[],\"oauth.token_url\":\"http://u:hush@b/t?hush\"," \
    "\"oauth.client_id\":\"c\",\"oauth.client_secret\":\"hush\","    \
    "\"oauth.client_auth\":\"post\","

TAP_CASE(a_definition_with_credentials_has_no_url_for_older_nodes_to_use)
{
    CLEANUP(sink_options_done) struct sink_options first = {0};
    CLEANUP(sink_options_done) struct sink_options second = {0};
    CLEANUP(buffer_done) struct buffer stored = {.cap = 4096};
    CLEANUP(buffer_done) struct buffer shown = {.cap = 4096};

    tap_equal(sink_options_parse(
                  DEFINITION(OAUTH "\"authenticated_url\":\"http://a\""),
                  &first,
                  NULL),
              0);
    sink_options_print(&first, false, &stored);
    tap_equal(json_value_find(buffer_view(&stored), "url").len, 0);
    tap_equal(sink_options_parse(buffer_view(&stored), &second, NULL), 0);
    tap_equal_text(bytes_text(second.backend.auth.oauth.secret), "hush");
    tap_equal(second.backend.auth.oauth.method, OAUTH_POST);
    sink_options_print(&second, true, &shown);
    tap_equal_text(json_value_find(buffer_view(&shown), "url"), "\"http://a\"");
    tap_check(!bytes_contain_text(buffer_view(&shown), "hush"));
}

TAP_CASE(credentials_that_an_older_node_would_skip_are_refused)
{
    CLEANUP(sink_options_done) struct sink_options o = {0};

    tap_check(sink_options_parse(
                  DEFINITION(OAUTH "\"url\":\"http://a\""), &o, NULL) != 0);
}

TAP_CASE(a_stored_definition_with_a_reserved_header_still_loads)
{
    CLEANUP(sink_options_done) struct sink_options o = {0};

    tap_equal(
        sink_options_parse(
            DEFINITION("\"url\":\"http://a\",\"headers\":[\"Webhook-Id: 1\"]"),
            &o,
            NULL),
        0);
    tap_check(backend_check_reserved(&o.backend, NULL) != 0);
}

TAP_CASE(a_definition_is_printed_as_earlier_releases_stored_it)
{
    static const char stored[] =
        "{\"name\":\"s\",\"url\":\"http://a\",\"format\":\"ndjson\","
        "\"channels\":[\"/a/*\",\"/b\"],\"headers\":[\"A: 1\"],\"secrets\":[],"
        "\"api\":\"weirbo7nku73kslt6u7buvqd2g\","
        "\"since\":\"2026-01-31T12:00:00Z\",\"timeout_ms\":1,"
        "\"concurrency_max\":2,\"batch_events_max\":3,\"batch_bytes_max\":4,"
        "\"batch_wait_ms\":5,\"retry_min_ms\":6,\"retry_max_ms\":7,"
        "\"tries_max\":8,\"parked_max\":9,\"requests_per_second\":10}";
    CLEANUP(sink_options_done) struct sink_options o = {0};
    CLEANUP(buffer_done) struct buffer printed = {.cap = 4096};

    tap_equal(sink_options_parse(bytes_text(stored), &o, NULL), 0);
    sink_options_print(&o, false, &printed);
    tap_equal_text(buffer_view(&printed), stored);
}

#define ADD(url)                                                             \
    "{\"action\":\"add\",\"name\":\"s\",\"definition\":{\"name\":\"s\","     \
    "\"url\":\"" url "\",\"format\":\"json\",\"channels\":[\"/default/*\"]," \
    "\"headers\":[],\"secrets\":[],\"timeout_ms\":1,\"tries_max\":1,"        \
    "\"concurrency_max\":1,\"batch_events_max\":1,\"batch_bytes_max\":1,"    \
    "\"batch_wait_ms\":0,\"retry_min_ms\":1,\"retry_max_ms\":1,"             \
    "\"parked_max\":0}}"
#define REMOVE "{\"action\":\"remove\",\"name\":\"s\"}"

static enum problem administer(struct shard_world *w, const char *request)
{
    struct problem_words words = {0};

    buffer_clear(&w->shard->text);
    return sink_admin(
        w->shard, bytes_text(request), true, &w->shard->text, &words);
}

static bool lists(struct shard_world *w, const char *text)
{
    buffer_clear(&w->shard->text);
    sink_status_print(w->shard, NULL, true, &w->shard->text);
    return bytes_contain_text(buffer_view(&w->shard->text), text);
}

TAP_CASE(a_name_is_taken_before_the_rules_have_the_sink)
{
    struct shard_world *w = shard_world_new(NULL);

    tap_equal(administer(w, ADD("http://a")), PROBLEM_NONE);
    tap_equal(administer(w, ADD("http://b")), PROBLEM_SINK_CONFLICT);
    tap_equal(administer(w, REMOVE), PROBLEM_NONE);
    shard_world_free(w);
}

TAP_CASE(a_removed_definition_does_not_run_in_place_of_its_successor)
{
    struct shard_world *w = shard_world_new(NULL);
    struct list calls;
    struct call *call;

    tap_equal(administer(w, ADD("http://a")), PROBLEM_NONE);
    shard_world_compile_sinks(w);
    tap_equal(administer(w, REMOVE), PROBLEM_NONE);
    tap_equal(administer(w, ADD("http://b")), PROBLEM_NONE);
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_SINKS});
    shard_world_publish(w, "/default/a", "1");
    shard_world_settle(w);
    shard_world_wait(w, 1000);
    list_init(&calls);
    shard_take_calls(w->shard, &calls);
    tap_check(!list_empty(&calls));
    call = list_entry(list_pop_front(&calls), struct call, node);
    tap_equal_text(bytes_text(call->backend->options.url), "http://b");
    call->status = 200;
    shard_world_step(
        w, &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = call});
    shard_world_free(w);
}

TAP_CASE(an_unreadable_definition_is_listed_once_it_has_a_start_and_removable)
{
    struct shard_world *w = shard_world_new(NULL);

    registry_put(w->registry,
                 1,
                 "sink/s/",
                 bytes_text("{\"channels\":[\"/weir/presence\"]}"));
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_SINKS});
    shard_world_wait(w, 1000);
    tap_check(lists(w, "{\"sinks\":[]}"));
    registry_put(w->registry, 1, "begin/s/", bytes_text("0"));
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
    tap_check(lists(w, "{\"name\":\"s\",\"state\":\"waiting\""));
    tap_check(sink_table_names_presence(w->shard));
    tap_equal(administer(w, REMOVE), PROBLEM_NONE);
    tap_check(lists(w, "{\"sinks\":[]}"));
    shard_world_free(w);
}

TAP_MAIN()
