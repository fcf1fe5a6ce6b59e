/* SPDX-License-Identifier: Apache-2.0 */
/* A part is {"nodes":[...]}. The asked node adds the members that did not
 * respond, so the dead take no room in the survey. */
#include "src/node/monitor/health/stats.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/monitor/health/backend_report.h"
#include "src/node/monitor/health/health.h"
#include "src/node/monitor/health/readiness.h"
#include "src/node/sink/sink_status.h"
#include "src/node/survey/survey_query.h"

#include <inttypes.h>

#define JSON_BYTES_MAX ((size_t)2 << 20)
#define NODES_MAX 32

/* Of a result, for "responded" and "missing". */
#define TALLY_BYTES ((size_t)10 << 10)

/* What follows the last source of a node. */
#define TAIL_BYTES 48

struct stats_metric {
    const char *name;
    size_t offset; /* in struct metrics */
};

#define METRIC(m)                                         \
    {                                                     \
        .name = #m, .offset = offsetof(struct metrics, m) \
    }

static const struct stats_metric gauges[] = {
    METRIC(connections_open),
    METRIC(connections_max),
    METRIC(websockets_open),
    METRIC(subscriptions_open),
    METRIC(rechecks_failing),
    METRIC(resume_unprotected),
    METRIC(resume_open_bytes),
    METRIC(resume_bytes_max),
    METRIC(copies_needed),
    METRIC(copies_in_reach),
    METRIC(queue_bytes),
    METRIC(queue_bytes_max),
    METRIC(unsent_bytes),
    METRIC(log_events),
    METRIC(log_window_bytes),
    METRIC(log_window_bytes_max),
    METRIC(log_window_bytes_fit),
    METRIC(log_index_bytes),
    METRIC(log_index_bytes_max),
    METRIC(log_values),
    METRIC(log_value_bytes),
    METRIC(log_value_index_bytes),
    METRIC(log_write_failing),
    METRIC(log_corrupt_records),
    METRIC(log_forks),
    METRIC(log_clock_step_ms),
    METRIC(log_clock_downtime_ms),
    METRIC(log_clock_grace_ms),
    METRIC(disk_slow),
    METRIC(disk_free_bytes),
    METRIC(disk_size_bytes),
    METRIC(repairs_wanted),
    METRIC(catalog_faults),
    METRIC(retention_held),
    METRIC(cluster_clock_wrong),
    METRIC(certificate_expiry_timestamp_seconds),
    METRIC(process_resident_memory_bytes),
    METRIC(process_open_fds),
    METRIC(process_max_fds),
    {NULL, 0},
};

static const struct stats_metric counters[] = {
    METRIC(connections_opened),
    METRIC(connections_refused),
    METRIC(publishes),
    METRIC(publishes_refused),
    METRIC(publishes_delayed),
    METRIC(events),
    METRIC(peer_events),
    METRIC(deliveries),
    METRIC(gaps),
    METRIC(keys_refused),
    METRIC(received_bytes),
    METRIC(sent_bytes),
    METRIC(sink_events),
    METRIC(sink_failures),
    METRIC(handler_invocations),
    METRIC(handler_failures),
    METRIC(log_failures),
    METRIC(process_cpu_ms),
    {NULL, 0},
};

static const struct stats_metric latencies[] = {
    {"publish", offsetof(struct metrics, publish_ms)},
    {"copy", offsetof(struct metrics, copy_ms)},
    {"deliver", offsetof(struct metrics, deliver_ms)},
    {"replay", offsetof(struct metrics, replay_ms)},
    {NULL, 0},
};

static uint64_t sum(const struct shard_options *o, size_t offset)
{
    return metrics_sum(o->all_metrics, o->all_metrics_count, offset);
}

static void write_values(const struct shard_options *o,
                         const char *name,
                         const struct stats_metric *list,
                         struct buffer *out)
{
    json_edit_open(out, name, '{');
    for (; list->name != NULL; list++) {
        json_edit_number(out, list->name, sum(o, list->offset));
    }
    buffer_u8(out, '}');
}

static void write_latencies(const struct shard_options *o, struct buffer *out)
{
    json_edit_open(out, "latency", '{');
    for (const struct stats_metric *l = latencies; l->name != NULL; l++) {
        size_t total = l->offset + offsetof(struct metrics_times, sum_ms);
        size_t counts = l->offset + offsetof(struct metrics_times, counts);

        json_edit_open(out, l->name, '{');
        json_edit_number(out, "sum_ms", sum(o, total));
        json_edit_open(out, "counts", '[');
        for (size_t i = 0; i <= METRICS_TIMES_COUNT; i++) {
            json_edit_next(out);
            buffer_decimal(out,
                           sum(o, counts + i * sizeof(atomic_uint_least64_t)));
        }
        buffer_text(out, "]}");
    }
    buffer_u8(out, '}');
}

static void write_peers(struct bytes cluster, struct buffer *out)
{
    static const char *const names[] = {
        "node", "link", "late", "lag_ms", "behind_ms", "behind_events", NULL};
    struct bytes member;
    struct json j;

    json_edit_open(out, "peers", '[');
    for (json_value_items(&j, json_value_find(cluster, "members"));
         json_value_item(&j, &member);) {
        struct bytes state = json_value_find(member, "state");

        if (json_value_given(json_value_find(member, "link")) &&
            (json_value_is(state, "alive") ||
             json_value_is(state, "suspect"))) {
            json_edit_item_object(out);
            json_edit_members(out, member, names);
            buffer_u8(out, '}');
        }
    }
    buffer_u8(out, ']');
}

/* The sources that are up, or the others. Returns how many did not fit. */
static uint64_t write_sources(struct bytes sources,
                              bool up,
                              size_t bytes_max,
                              struct buffer *out)
{
    uint64_t omitted = 0;
    struct bytes source;
    struct json j;

    json_value_items(&j, sources);
    while (json_value_item(&j, &source)) {
        if (json_value_is(json_value_find(source, "state"), "up") != up) {
            continue;
        }
        if (out->len + source.len + TAIL_BYTES > bytes_max) {
            omitted++;
        } else {
            json_edit_item(out, source);
        }
    }
    return omitted;
}

/* It leaves half of the room to the sources. The warnings come first. */
static void write_capacity(struct bytes array, size_t max, struct buffer *out)
{
    size_t end = (out->len + max) / 2;
    uint64_t omitted = 0;
    struct bytes entry;
    struct json j;

    json_edit_open(out, "capacity", '[');
    for (json_value_items(&j, array); json_value_item(&j, &entry);) {
        if (omitted > 0 || out->len + entry.len > end) {
            omitted++;
        } else {
            json_edit_item(out, entry);
        }
    }
    buffer_u8(out, ']');
    if (omitted > 0) {
        json_edit_number(out, "capacity_omitted", omitted);
    }
}

/* Append what a node's part takes from its GET /cluster to the open object that
 * starts `out`. Sources and capacity entries are left out to keep `out` within
 * `bytes_max`. */
static void write_view(struct bytes cluster,
                       size_t bytes_max,
                       struct buffer *out)
{
    static const char *const names[] = {"node",
                                        "host",
                                        "version",
                                        "started_ms",
                                        "uptime_ms",
                                        "topic_warning",
                                        NULL};
    struct bytes sources = json_value_find(cluster, "sources");
    uint64_t omitted;

    json_edit_members(out, cluster, names);
    write_peers(cluster, out);
    write_capacity(json_value_find(cluster, "capacity"), bytes_max, out);
    json_edit_open(out, "sources", '[');
    omitted = write_sources(sources, false, bytes_max, out);
    omitted += write_sources(sources, true, bytes_max, out);
    buffer_u8(out, ']');
    if (omitted > 0) {
        json_edit_number(out, "sources_omitted", omitted);
    }
}

static void read_cluster(const struct shard *shard, struct buffer *ret)
{
    const struct shard_cluster *cluster = &shard->options.cluster;

    buffer_init(ret, JSON_BYTES_MAX);
    cluster->show(cluster->context, SHARD_CLUSTER_JSON, ret);
}

/* The nodes that are asked share the room equally. One share is spare for a
 * node that has joined since the question was written. */
static size_t share_bytes(struct bytes question)
{
    uint64_t asked = json_value_number_at(question, "nodes");

    return (SURVEY_PART_BYTES_MAX - TALLY_BYTES) /
           (asked > 0 && asked < NODES_MAX ? asked + 1 : NODES_MAX);
}

static bool step(struct shard *shard, struct survey_part *part)
{
    const struct shard_options *o = &shard->options;
    CLEANUP(buffer_done) struct buffer cluster;
    struct buffer *out = &part->out;

    read_cluster(shard, &cluster);
    buffer_text(out, "{\"nodes\":[{");
    json_edit_number(out, "time_ms", shard->now.wall_ms);
    json_edit_text(out, "readiness", readiness_of(shard, false).status);
    json_edit_text(out, "publish_readiness", readiness_of(shard, true).status);
    json_edit_flag(out, "disk_stalled", shard_fitness(shard).stalled);
    write_values(o, "gauges", gauges, out);
    write_values(o, "counters", counters, out);
    write_latencies(o, out);
    backend_report_stats(
        o->backends, shard->now.mono_ms, share_bytes(part->question) / 32, out);
    write_view(buffer_view(&cluster), share_bytes(part->question), out);
    buffer_text(out, "}]}");
    return true;
}

static void merge(struct bytes question,
                  const struct bytes *parts,
                  size_t count,
                  struct buffer *out)
{
    (void)question;
    buffer_text(out, "{\"nodes\":[");
    for (size_t i = 0; i < count; i++) {
        (void)json_edit_items(out, json_value_find(parts[i], "nodes"));
    }
    buffer_text(out, "]}");
}

const struct survey_topic stats_topic = {
    .name = "stats", .per_node = true, .step = step, .merge = merge};

struct stats_responses {
    struct {
        struct bytes node;
        struct bytes json;
    } list[2 * NODES_MAX];
    size_t count;
};

static void find_responses(struct bytes result, struct stats_responses *ret)
{
    struct bytes json;
    struct json j;

    ret->count = 0;
    json_value_items(&j, json_value_find(result, "nodes"));
    while (ret->count < sizeof(ret->list) / sizeof(ret->list[0]) &&
           json_value_item(&j, &json)) {
        ret->list[ret->count].node = json_value_find(json, "node");
        ret->list[ret->count++].json = json;
    }
}

static void write_node(struct bytes member,
                       const struct stats_responses *responses,
                       struct buffer *out)
{
    static const char *const repeated[] = {"node", NULL};
    struct bytes node = json_value_find(member, "node");
    struct bytes own = bytes_of(NULL, 0);

    for (size_t i = 0; i < responses->count; i++) {
        if (bytes_equal(responses->list[i].node, node)) {
            own = responses->list[i].json;
        }
    }
    json_edit_item_object(out);
    json_edit_others(out, member, NULL);
    json_edit_flag(out, "responded", own.len > 0);
    json_edit_others(out, own, repeated);
    buffer_u8(out, '}');
}

static void write_nodes(const struct stats_inputs *in, struct buffer *out)
{
    struct stats_responses responses;
    struct bytes member;
    struct json j;

    find_responses(in->result, &responses);
    json_edit_open(out, "nodes", '[');
    for (json_value_items(&j, json_value_find(in->cluster, "members"));
         json_value_item(&j, &member);) {
        if (!json_value_is(json_value_find(member, "state"), "forgotten")) {
            write_node(member, &responses, out);
        }
    }
    buffer_u8(out, ']');
}

/* Without their reasons, which a monitor may not see in full. */
static void write_sinks(struct bytes sinks, struct buffer *out)
{
    static const char *const names[] = {
        "name", "state", "node", "lag_ms", "delivered", "parked", NULL};
    struct bytes sink;
    struct json j;

    json_edit_open(out, "sinks", '[');
    for (json_value_items(&j, json_value_find(sinks, "sinks"));
         json_value_item(&j, &sink);) {
        json_edit_item_object(out);
        json_edit_members(out, sink, names);
        json_edit_flag(out,
                       "has_reason",
                       json_value_find(sink, "reason").len > strlen("\"\""));
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
}

void stats_write(const struct stats_inputs *in, struct buffer *out)
{
    static const unsigned bounds_ms[] = {METRICS_TIMES_MS};
    static const char *const tally[] = {"responded", "missing", NULL};
    static const char *const shared[] = {"upgrade", "undeclared", NULL};
    CLEANUP(buffer_done) struct buffer health = {.cap = JSON_BYTES_MAX};

    buffer_u8(out, '{');
    json_edit_value(out, "node", json_value_find(in->cluster, "node"));
    json_edit_number(out, "time_ms", in->now_ms);
    json_edit_open(out, "latency_bounds_ms", '[');
    for (size_t i = 0; i < METRICS_TIMES_COUNT; i++) {
        json_edit_next(out);
        buffer_decimal(out, bounds_ms[i]);
    }
    buffer_u8(out, ']');
    write_nodes(in, out);
    write_sinks(in->sinks, out);
    json_edit_members(out, in->cluster, shared);
    json_edit_members(out, in->result, tally);
    buffer_u8(out, '}');
    if (out->overflowed) {
        return;
    }
    health_write(buffer_view(out), in->behind_ms_max, &health);
    out->len--;
    json_edit_value(out, "health", buffer_view(&health));
    buffer_u8(out, '}');
}

static enum problem respond(struct client *client,
                            struct bytes question,
                            struct bytes result,
                            struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer cluster;
    CLEANUP(buffer_done) struct buffer sinks;

    read_cluster(client->shard, &cluster);
    buffer_init(&sinks, JSON_BYTES_MAX);
    sink_status_print(client->shard, NULL, false, &sinks);
    stats_write(&(struct stats_inputs){.cluster = buffer_view(&cluster),
                                       .result = result,
                                       .sinks = buffer_view(&sinks),
                                       .now_ms = client->shard->now.wall_ms,
                                       .behind_ms_max = json_value_number_at(
                                           question, "behind_ms_max")},
                out);
    return PROBLEM_NONE;
}

static const struct survey_query_parameter parameters[] = {
    {"behind_ms_max",
     SURVEY_QUERY_NUMBER,
     .min = 1,
     .max = STATS_BEHIND_MS_MAX},
    {0},
};

enum problem stats_route(struct client *client, struct moment now)
{
    CLEANUP(buffer_done) struct buffer question = {0};
    CLEANUP(buffer_done) struct buffer cluster = {0};

    (void)now;
    if (!survey_query_read(client, parameters, &question)) {
        return PROBLEM_NONE;
    }
    read_cluster(client->shard, &cluster);
    survey_query_add(&question, "behind_ms_max", "%d", STATS_BEHIND_MS_DEFAULT);
    survey_query_add(&question,
                     "nodes",
                     "%" PRIu64,
                     json_value_number_at(buffer_view(&cluster), "size"));
    return survey_ask(client, &stats_topic, buffer_view(&question), respond);
}
