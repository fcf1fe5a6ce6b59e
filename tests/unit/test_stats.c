/* SPDX-License-Identifier: Apache-2.0 */
/* GET /cluster/stats: its size, and its verdict. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/monitor/health/health.h"
#include "src/node/monitor/health/stats.h"
#include "src/node/survey/survey_tally.h"
#include "tests/lib/tap.h"

#define ROOM ((size_t)2 << 20)
/* Byte counters get longer, but most of the figures stay far shorter. */
#define LARGE UINT64_C(9999999999999)

/* Tests write JSON with single quotes. */
static void quote(struct buffer *text)
{
    for (size_t i = 0; i < text->len; i++) {
        text->data[i] = text->data[i] == '\'' ? '"' : text->data[i];
    }
    tap_check(json_valid(buffer_view(text)));
}

/* `wanted` is the status and then the codes. The lag may be 1000 ms. */
static void expect(const char *members, const char *wanted)
{
    CLEANUP(buffer_done) struct buffer stats = {.cap = ROOM};
    CLEANUP(buffer_done) struct buffer health = {.cap = ROOM};
    CLEANUP(buffer_done) struct buffer got = {.cap = ROOM};
    struct bytes problem;
    struct json j;

    buffer_printf(&stats, "{'time_ms':2000000000000,%s}", members);
    quote(&stats);
    health_write(buffer_view(&stats), 1000, &health);
    tap_check(json_valid(buffer_view(&health)));
    (void)json_value_text(json_value_find(buffer_view(&health), "status"),
                          &got);
    (void)json_value_open(&j,
                          json_value_find(buffer_view(&health), "problems"),
                          JSON_ARRAY_BEGIN);
    while (json_value_item(&j, &problem)) {
        buffer_text(&got, " ");
        (void)json_value_text(json_value_find(problem, "code"), &got);
    }
    buffer_u8(&got, 0);
    if (strcmp((const char *)got.data, wanted) != 0) {
        tap_fail(members, 0, (const char *)got.data);
    }
}

#define ONE(more) \
    "'nodes':[{'node':'a','state':'alive','version':'1','peers':[]," more "}]"
#define GAUGES(list) ONE("'gauges':{" list "}")
#define PEER(node, link, ms) \
    "{'node':'" node "','link':'" link "','behind_ms':" #ms "}"
#define NODE(node, peers, more) \
    "{'node':'" node "','state':'alive','peers':[" peers "]" more "}"
#define TWO(a, b)                                            \
    "'nodes':[" NODE("a", PEER("b", "open", 0), a) "," NODE( \
        "b", PEER("a", "open", 0), b) "]"
#define SILENT(state, peer, reason)                   \
    "'nodes':[" NODE(                                 \
        "a", peer, "") ",{'node':'b','state':'" state \
                       "'}],'missing':[{'node':'b','reason':'" reason "'}]"
#define SOURCE(state, ms) \
    ",'sources':[{'namespace':'n','state':'" state "','lag_ms':" #ms "}]"
#define SINK(state, ms, parked)                              \
    "'sinks':[{'name':'s','state':'" state "','lag_ms':" #ms \
    ",'parked':" #parked "}]"

TAP_CASE(a_late_report_is_blamed_on_the_disk_only_if_the_pings_say_so)
{
    expect(SILENT("alive','unfit':true,'address':'",
                  PEER("b", "open", 0),
                  "timeout"),
           "unhealthy not_ready");
    expect(SILENT("alive','unfit':true,'disk_slow':true,'address':'",
                  PEER("b", "open", 0),
                  "timeout"),
           "unhealthy disk_slow");
}

TAP_CASE(a_node_that_fails_a_probe_has_one_error)
{
#define PROBES(all, publish) \
    "'readiness':'" all "','publish_readiness':'" publish "'"
    expect(ONE(PROBES("ok", "ok")), "healthy");
    expect(ONE(PROBES("behind", "behind")), "unhealthy not_ready");
    expect(ONE(PROBES("ok", "disk")), "unhealthy not_ready");
    expect(ONE(PROBES("ok", "copies")), "unhealthy too_few_copies");
    expect(ONE(PROBES("disk", "disk") ",'disk_stalled':true"),
           "unhealthy disk_stalled");
}

TAP_CASE(a_lag_over_a_late_link_does_not_count_against_a_fit_node)
{
#define ACCUSED(late, more)                                             \
    "'nodes':[" NODE(                                                   \
        "a",                                                            \
        "{'node':'b','link':'open','behind_ms':5000,'late':" #late "}", \
        "") "," NODE("b", PEER("a", "open", 0), more) "]"
    expect(ACCUSED(true, ",'publish_readiness':'ok'"), "healthy");
    expect(ACCUSED(false, ",'publish_readiness':'ok'"),
           "unhealthy node_behind");
    expect(ACCUSED(true, ""), "unhealthy node_behind");
}

TAP_CASE(the_failed_disk_of_a_dead_member_is_named_too)
{
    expect(SILENT("dead','disk_failed':true,'address':'", "", "dead"),
           "unhealthy node_dead disk_failed");
}

TAP_CASE(a_member_that_does_not_respond_is_one_problem)
{
    expect(SILENT("dead", "", "dead"), "unhealthy node_dead");
    expect(SILENT("suspect", PEER("b", "open", 5000), "timeout"),
           "unhealthy node_suspect");
    expect(SILENT("alive", PEER("b", "open", 0), "timeout"),
           "unhealthy node_unresponsive");
    expect(SILENT("alive", PEER("b", "none", 5000), "unlinked"),
           "unhealthy link_missing");
    expect(SILENT("left", "", "left"), "degraded node_left");
    expect(SILENT("alive", PEER("b", "open", 0), "stopping"),
           "degraded node_left");
    expect(SILENT("alive", PEER("b", "none", 0), "left"), "degraded node_left");
}

TAP_CASE(lag_is_a_problem_above_the_threshold)
{
#define LAGS(ms)                                               \
    "'nodes':[" NODE("a", PEER("b", "open", ms), "") "," NODE( \
        "b", PEER("a", "open", 0), "") "]"
    expect(LAGS(1000), "healthy");
    expect(LAGS(1001), "unhealthy node_behind");
}

TAP_CASE(a_link_that_is_missing_between_two_other_nodes_is_listed_once)
{
    expect("'nodes':[" NODE(
               "a",
               PEER("b", "open", 0) "," PEER("c", "open", 0),
               "") "," NODE("b",
                            PEER("a", "open", 0) "," PEER("c", "none", 0),
                            "") "," NODE("c", PEER("a", "open", 0), "") "]",
           "unhealthy link_missing");
}

TAP_CASE(a_node_without_any_link_is_named)
{
#define COPIES ",'gauges':{'copies_needed':2,'copies_in_reach':1}"
#define OTHER(node, state) ",{'node':'" node "','state':'" state "'}"
    expect("'nodes':[" NODE("a", PEER("b", "open", 0), "") "," NODE(
               "b", PEER("a", "open", 0), "") OTHER("c", "alive") "]",
           "unhealthy link_missing link_missing node_unlinked");
    expect("'nodes':[" NODE("a", "", COPIES) OTHER("b", "dead")
               OTHER("c", "suspect") "]",
           "unhealthy node_unlinked too_few_copies node_dead node_suspect");
    expect("'nodes':[" NODE("a", "", COPIES) OTHER("b", "dead")
               OTHER("c", "left") "]",
           "unhealthy too_few_copies node_dead node_left");
}

TAP_CASE(a_rumor_about_a_node_that_responds_is_no_problem)
{
    expect("'nodes':[{'node':'a','state':'suspect','peers':[]}]", "healthy");
}

TAP_CASE(a_node_with_an_error_is_not_also_behind_and_blames_no_source)
{
#define LAGGING(more)                                                         \
    "'nodes':[" NODE("a", PEER("b", "open", 5000), SOURCE("up", 0)) "," NODE( \
        "b", PEER("a", "open", 0), SOURCE("down", 5000) "" more) "]"
    expect(LAGGING(""), "unhealthy node_behind source_behind source_down");
    expect(LAGGING(",'disk_stalled':true"), "unhealthy disk_stalled");
    expect(LAGGING(",'gauges':{'log_write_failing':1}"), "unhealthy disk_full");
    expect(ONE("'disk_stalled':true" SOURCE("down", 0)),
           "unhealthy disk_stalled source_down");
}

TAP_CASE(a_node_with_fewer_than_eight_free_descriptors_is_out_of_them)
{
    expect(GAUGES("'process_max_fds':100,'process_open_fds':92"), "healthy");
    expect(GAUGES("'process_max_fds':100,'process_open_fds':93"),
           "unhealthy descriptors_exhausted");
}

#define BACKEND(kind, name, failing) \
    ",'backends':[{'kind':'" kind "','name':'" name "','failing':" #failing "}]"
#define RECHECKS ",'gauges':{'rechecks_failing':1}"

TAP_CASE(a_backend_is_one_problem_in_its_worst_state)
{
    expect(TWO(BACKEND("provider", "p", false), ""), "degraded backend_slow");
    expect(TWO(BACKEND("provider", "p", false), BACKEND("provider", "p", true)),
           "unhealthy backend_failing");
    expect(
        TWO(BACKEND("provider", "p", true), BACKEND("authorizer", "p", true)),
        "unhealthy backend_failing backend_failing");
}

TAP_CASE(waiting_rechecks_are_listed_beside_their_backend)
{
    expect(TWO(RECHECKS, BACKEND("authorizer", "lambda", true)),
           "unhealthy backend_failing recheck_failing");
}

TAP_CASE(a_node_that_refuses_work_is_an_error)
{
    expect(ONE("'publish_readiness':'ok'"), "healthy");
    expect(ONE("'publish_readiness':'alone'"), "unhealthy not_ready");
    expect(ONE("'publish_readiness':'of a later release'"),
           "unhealthy not_ready");
    expect(GAUGES("'cluster_clock_wrong':1"), "unhealthy clock_wrong");
    expect(GAUGES("'copies_needed':2,'copies_in_reach':2"), "healthy");
    expect(GAUGES("'copies_needed':2,'copies_in_reach':1"),
           "unhealthy too_few_copies");
}

TAP_CASE(a_stalled_disk_is_an_error)
{
    expect(ONE("'disk_stalled':false"), "healthy");
    expect(ONE("'disk_stalled':true"), "unhealthy disk_stalled");
}

TAP_CASE(a_disk_is_full_below_a_megabyte)
{
#define DISK(left) \
    GAUGES("'disk_size_bytes':100000000,'disk_free_bytes':" #left)
    expect(GAUGES("'disk_size_bytes':0,'disk_free_bytes':0"), "healthy");
    expect(DISK(1048576), "healthy");
    expect(DISK(1048575), "unhealthy disk_full");
    expect(GAUGES("'log_write_failing':1"), "unhealthy disk_full");
}

TAP_CASE(a_resource_of_the_cluster_is_one_problem)
{
#define LOW(resource, warning)            \
    ",'capacity':[{'resource':'" resource \
    "','used':9,'limit':10,'warning':" #warning "}]"
    expect(TWO(LOW("catalog", true), LOW("catalog", true)),
           "degraded capacity_low");
    expect(TWO(LOW("volume", true), LOW("volume", true)),
           "degraded disk_low disk_low");
    expect(TWO(LOW("volume", false), ""), "healthy");
    expect(TWO(LOW("of_a_later_release", true), ""), "degraded capacity_low");
}

TAP_CASE(what_needs_attention_is_a_warning)
{
    expect(GAUGES("'log_corrupt_records':1"), "degraded log_corrupt");
    expect(GAUGES("'disk_slow':1"), "degraded disk_slow");
    expect(TWO(SOURCE("up", 0), ",'sources':[{'namespace':'n','slow':true}]"),
           "degraded source_slow");
    expect(GAUGES("'log_forks':1"), "degraded forked");
    expect(GAUGES("'log_clock_step_ms':60000,'log_clock_grace_ms':1"),
           "degraded clock_step");
    expect(GAUGES("'catalog_faults':1"), "degraded catalog_fault");
    expect(TWO(",'version':'1'", ",'version':'1'"), "healthy");
    expect(TWO(",'version':'1'", ",'version':'2'"), "degraded versions_differ");
    expect(SINK("running", 1000, 0), "healthy");
    expect(SINK("running", 1001, 0), "degraded sink_behind");
    expect(SINK("waiting", 0, 0), "healthy");
    expect("'sinks':[{'name':'s','state':'waiting','has_reason':true}]",
           "degraded sink_failing");
    expect(SINK("paused", 1001, 0), "degraded sink_paused");
    expect(SINK("failing", 1001, 2), "degraded sink_failing sink_parked");
}

TAP_CASE(a_source_is_an_error_when_its_events_do_not_arrive)
{
    expect(TWO(SOURCE("up", 0), SOURCE("up", 1000)), "healthy");
    expect(TWO(SOURCE("up", 0), SOURCE("up", 1001)), "unhealthy source_behind");
    expect(TWO(SOURCE("down", 0), SOURCE("up", 0)), "degraded source_down");
    expect(TWO(SOURCE("down", 0), SOURCE("down", 9000)),
           "unhealthy source_down");
    expect(TWO(SOURCE("up", 0), SOURCE("stopped", 9000)),
           "unhealthy source_stopped");
    expect(TWO(SOURCE("up", 0), SOURCE("up','publish_failure':'no", 0)),
           "unhealthy publish_failing");
}

TAP_CASE(a_source_that_is_starting_is_no_problem)
{
    expect(TWO(SOURCE("down','reason':'" HEALTH_SOURCE_STARTING, 0),
               SOURCE("up", 0)),
           "healthy");
    expect(TWO(SOURCE("down','reason':'refused", 0), SOURCE("up", 0)),
           "degraded source_down");
}

TAP_CASE(members_of_unexpected_types_are_not_judged)
{
    expect("'nodes':[1,{'node':2,'state':[],'gauges':'x','peers':[null],'"
           "sources':[3]}],'sinks':7,'missing':{}",
           "healthy");
}

/* A node of the largest cluster, in which nothing is linked. Of its 256
 * sources the last has stopped. */
static void show(void *context,
                 enum shard_cluster_form form,
                 struct buffer *out)
{
    unsigned self = *(const unsigned *)context;

    tap_equal(form, SHARD_CLUSTER_JSON);
    buffer_printf(
        out,
        "{'node':'%016x','host':'%064d','version':'10.10.10','started_ms':"
        "2000000000000,'uptime_ms':99999999999,'members':[",
        self,
        0);
    for (unsigned i = 1; i <= 64; i++) {
        buffer_printf(out,
                      "%s{'node':'%016x','state':'%s'%s}",
                      i > 1 ? "," : "",
                      i,
                      i <= 32 ? "alive" : "dead",
                      i == self ? ""
                                : ",'link':'none','lag_ms':99999,'behind_ms':"
                                  "99999999999,'behind_events':99999999999");
    }
    buffer_text(out, "],'capacity':[");
    for (unsigned i = 0; i < 100; i++) {
        buffer_printf(
            out, "%s{'resource':'key','name':'%0140u'}", i > 0 ? "," : "", i);
    }
    buffer_text(out, "],'sources':[");
    for (unsigned i = 1; i <= 256; i++) {
        buffer_printf(out,
                      "%s{'namespace':'%050u','state':'%s','reason':'%0255d'}",
                      i > 1 ? "," : "",
                      i,
                      i == 256 ? "stopped" : "up",
                      0);
    }
    buffer_text(out, "]}");
    quote(out);
}

static enum shard_readiness ready(void *context)
{
    (void)context;
    return SHARD_READY;
}

static void ask(unsigned node,
                struct bytes question,
                struct survey_tally *tally)
{
    AUTO_FREE struct shard *shard = alloc_zero(sizeof(*shard));
    AUTO_FREE struct metrics *metrics = alloc_zero(sizeof(*metrics));
    atomic_uint_least64_t *values = (void *)metrics;
    struct survey_part part = {.question = question,
                               .out = {.cap = SURVEY_PART_BYTES_MAX}};

    for (size_t i = 0; i < sizeof(*metrics) / sizeof(*values); i++) {
        values[i] = LARGE;
    }
    shard->options.cluster = (struct shard_cluster){
        .context = &node, .show = show, .readiness = ready};
    shard->options.all_metrics = &metrics;
    shard->options.all_metrics_count = 1;
    tap_check(stats_topic.step(shard, &part));
    survey_tally_add(tally, node, PEER_OUTCOME_AWAITED);
    survey_tally_take(
        tally, node, PEER_OUTCOME_RESPONDED, buffer_view(&part.out));
    buffer_done(&part.out);
}

TAP_CASE(the_largest_cluster_fits_and_keeps_its_stopped_source)
{
    CLEANUP(buffer_done) struct buffer result = {.cap = SURVEY_PART_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer cluster = {.cap = ROOM};
    CLEANUP(buffer_done) struct buffer stats = {.cap = ROOM};
    CLEANUP(survey_tally_done) struct survey_tally tally = {0};
    struct bytes question = bytes_text("{\"nodes\":64}");
    unsigned self = 1;
    size_t stopped = 0;
    struct bytes node;
    struct json j;

    for (unsigned i = 1; i <= 32; i++) {
        ask(i, question, &tally);
        survey_tally_add(&tally, 32 + i, PEER_OUTCOME_DEAD);
    }
    tap_check(survey_tally_write(&tally, &stats_topic, question, &result));
    show(&self, SHARD_CLUSTER_JSON, &cluster);
    stats_write(&(struct stats_inputs){.cluster = buffer_view(&cluster),
                                       .result = buffer_view(&result)},
                &stats);
    tap_check(json_valid(buffer_view(&stats)));
    (void)json_value_open(
        &j, json_value_find(buffer_view(&stats), "nodes"), JSON_ARRAY_BEGIN);
    while (json_value_item(&j, &node)) {
        stopped +=
            json_value_given(json_value_find(node, "sources_omitted")) &&
            bytes_contain_text(json_value_find(node, "capacity"), "key") &&
            bytes_contain_text(json_value_find(node, "sources"), "stopped");
    }
    tap_equal(stopped, 32);
    tap_check(json_value_given(
        json_value_at(buffer_view(&stats), "health.problems_omitted")));
}

TAP_MAIN()
