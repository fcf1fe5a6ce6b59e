/* SPDX-License-Identifier: Apache-2.0 */
/* The totals add the nodes' rates and buckets, never their percentiles. */
#include "src/cli/monitor/top_sample.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/monitor/status_nodes.h"
#include "src/node/config/source_rules.h"

#define BUCKETS_MAX 32

static const char *const rate_names[] = {"publishes",
                                         "publishes_refused",
                                         "events",
                                         "deliveries",
                                         "received_bytes",
                                         "sent_bytes",
                                         "connections_opened",
                                         "keys_refused",
                                         "gaps",
                                         NULL};
#define RATES (sizeof(rate_names) / sizeof(rate_names[0]) - 1)

static const char *const latency_names[] = {"publish", "copy", "deliver", NULL};
#define LATENCIES (sizeof(latency_names) / sizeof(latency_names[0]) - 1)

/* Of one node, or of all. */
struct top_load {
    bool responded;
    uint64_t clients;
    uint64_t subscriptions;
    uint64_t span_ms; /* 0: the rest is unknown */
    double rates[RATES];
    uint64_t buckets[LATENCIES][BUCKETS_MAX];
};

struct top_source {
    struct bytes name_space;
    struct bytes worst; /* a node's entry */
    uint64_t lag_records;
    uint64_t lag_ms;
    bool measured;
    double rate;
};

struct top_sample {
    uint64_t bounds_ms[BUCKETS_MAX];
    size_t bound_count;
    struct top_load total;
    struct top_source sources[SOURCE_RULES_TAKEN_MAX];
    size_t source_count;
};

static size_t read_numbers(struct bytes array, uint64_t ret[BUCKETS_MAX])
{
    size_t count = 0;
    struct bytes item;
    struct json j;

    memset(ret, 0, BUCKETS_MAX * sizeof(ret[0]));
    for (json_value_items(&j, array);
         count < BUCKETS_MAX && json_value_item(&j, &item);) {
        ret[count++] = json_value_number(item);
    }
    return count;
}

static uint64_t growth(uint64_t before, uint64_t now)
{
    return now - smaller(before, now);
}

static double rate_of(struct bytes before,
                      struct bytes now,
                      const char *name,
                      uint64_t span_ms)
{
    return (double)growth(json_value_number_at(before, name),
                          json_value_number_at(now, name)) *
           1000 / (double)span_ms;
}

/* `before` becomes empty after a restart: all counters began at zero. */
static uint64_t find_span_ms(struct bytes *before, struct bytes now)
{
    struct bytes started = json_value_find(*before, "started_ms");

    if (started.len == 0) {
        return 0;
    }
    if (!bytes_equal(started, json_value_find(now, "started_ms"))) {
        *before = bytes_of(NULL, 0);
    }
    return growth(json_value_number_at(*before, "uptime_ms"),
                  json_value_number_at(now, "uptime_ms"));
}

static size_t read_buckets(struct bytes node,
                           const char *name,
                           uint64_t ret[BUCKETS_MAX])
{
    struct bytes one = json_value_find(json_value_find(node, "latency"), name);

    return read_numbers(json_value_find(one, "counts"), ret);
}

static void measure(struct bytes before,
                    struct bytes now,
                    struct top_load *load,
                    struct top_load *total)
{
    struct bytes counters_before = json_value_find(before, "counters");
    struct bytes counters = json_value_find(now, "counters");

    total->span_ms = load->span_ms;
    for (size_t i = 0; i < RATES; i++) {
        load->rates[i] =
            rate_of(counters_before, counters, rate_names[i], load->span_ms);
        total->rates[i] += load->rates[i];
    }
    for (size_t i = 0; i < LATENCIES; i++) {
        uint64_t *counts = load->buckets[i];
        uint64_t earlier[BUCKETS_MAX];
        size_t count = read_buckets(now, latency_names[i], counts);

        (void)read_buckets(before, latency_names[i], earlier);
        for (size_t k = 0; k < count; k++) {
            counts[k] = growth(earlier[k], counts[k]);
            total->buckets[i][k] += counts[k];
        }
    }
}

static void write_rate(struct buffer *out, const char *name, double rate)
{
    json_edit_name(out, bytes_text(name));
    buffer_printf(out, "%.1f", rate);
}

static void write_percentile(const struct top_sample *s,
                             const uint64_t *counts,
                             const char *name,
                             unsigned percent,
                             struct buffer *out)
{
    double all = 0;
    double seen = 0;

    for (size_t i = 0; i < BUCKETS_MAX; i++) {
        all += (double)counts[i];
    }
    for (size_t i = 0; all > 0 && i < s->bound_count; i++) {
        seen += (double)counts[i];
        if (seen * 100 >= all * percent) {
            json_edit_number(out, name, s->bounds_ms[i]);
            return;
        }
    }
    json_edit_value(out, name, bytes_text(all > 0 ? "null" : ""));
}

static void write_load(const struct top_sample *s,
                       const struct top_load *load,
                       struct buffer *out)
{
    if (load->responded) {
        json_edit_number(out, "clients", load->clients);
        json_edit_number(out, "subscriptions", load->subscriptions);
    }
    if (load->span_ms == 0) {
        return;
    }
    json_edit_open(out, "per_second", '{');
    for (size_t i = 0; i < RATES; i++) {
        write_rate(out, rate_names[i], load->rates[i]);
    }
    buffer_u8(out, '}');
    json_edit_open(out, "latency", '{');
    for (size_t i = 0; i < LATENCIES; i++) {
        json_edit_open(out, latency_names[i], '{');
        write_percentile(s, load->buckets[i], "p50_ms", 50, out);
        write_percentile(s, load->buckets[i], "p99_ms", 99, out);
        buffer_u8(out, '}');
    }
    buffer_u8(out, '}');
}

static int badness(struct bytes source)
{
    struct bytes state = json_value_find(source, "state");

    return json_value_is(state, "stopped") ? 2 : json_value_is(state, "down");
}

static void add_source(struct top_sample *s,
                       struct bytes before,
                       struct bytes now,
                       uint64_t span_ms)
{
    struct bytes name = json_value_find(now, "namespace");
    struct top_source *at = s->sources;

    while (at < s->sources + s->source_count &&
           !bytes_equal(at->name_space, name)) {
        at++;
    }
    if (at == s->sources + SOURCE_RULES_TAKEN_MAX) {
        return;
    }
    if (at == s->sources + s->source_count) {
        *at = (struct top_source){.name_space = name, .worst = now};
        s->source_count++;
    }
    at->worst = badness(now) > badness(at->worst) ? now : at->worst;
    at->lag_records =
        larger(at->lag_records, json_value_number_at(now, "lag_records"));
    at->lag_ms = larger(at->lag_ms, json_value_number_at(now, "lag_ms"));
    before = status_nodes_find(before, "namespace", name);
    if (span_ms > 0 && before.len > 0) {
        at->measured = true;
        at->rate += rate_of(before, now, "records", span_ms);
    }
}

/* The most that the asked node or a linked one says of it. */
static void write_behind(struct bytes node,
                         struct bytes nodes,
                         struct buffer *out)
{
    static const char *const copied[] = {"behind_ms", "behind_events", NULL};
    struct bytes id = json_value_find(node, "node");
    struct bytes worst = node;
    struct bytes other;
    struct json j;

    for (json_value_items(&j, nodes); json_value_item(&j, &other);) {
        struct bytes view =
            status_nodes_find(json_value_find(other, "peers"), "node", id);

        if (json_value_is(json_value_find(view, "link"), "open") &&
            json_value_given(json_value_find(view, "behind_ms")) &&
            json_value_number_at(view, "behind_ms") >=
                json_value_number_at(worst, "behind_ms")) {
            worst = view;
        }
    }
    json_edit_members(out, worst, copied);
}

static void write_node(struct top_sample *s,
                       struct bytes before,
                       struct bytes now,
                       struct buffer *out)
{
    static const char *const copied[] = {
        "node", "state", "responded", "host", "version", "uptime_ms", NULL};
    struct top_load load = {
        .responded = json_value_given(json_value_find(now, "gauges")),
        .clients = status_nodes_clients(now),
        .subscriptions = json_value_number_at(now, "gauges.subscriptions_open"),
        .span_ms = find_span_ms(&before, now),
    };
    struct bytes sources = json_value_find(before, "sources");
    struct bytes source;
    struct json j;

    s->total.responded |= load.responded;
    s->total.clients += load.clients;
    s->total.subscriptions += load.subscriptions;
    if (load.span_ms > 0) {
        measure(before, now, &load, &s->total);
    }
    for (json_value_items(&j, json_value_find(now, "sources"));
         json_value_item(&j, &source);) {
        add_source(s, sources, source, load.span_ms);
    }
    json_edit_members(out, now, copied);
    json_edit_value(
        out, "log_bytes", json_value_at(now, "gauges.log_window_bytes"));
    json_edit_value(out,
                    "memory_bytes",
                    json_value_at(now, "gauges.process_resident_memory_bytes"));
    write_load(s, &load, out);
}

static void write_nodes(struct top_sample *s,
                        struct bytes before,
                        struct bytes now,
                        struct buffer *out)
{
    struct bytes node;
    struct json j;

    json_edit_open(out, "nodes", '[');
    for (json_value_items(&j, now); json_value_item(&j, &node);) {
        json_edit_item_object(out);
        write_node(
            s,
            status_nodes_find(before, "node", json_value_find(node, "node")),
            node,
            out);
        write_behind(node, now, out);
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
}

static void write_sources(const struct top_sample *s, struct buffer *out)
{
    static const char *const copied[] = {"api", "state", "reason", NULL};

    json_edit_open(out, "sources", '[');
    for (const struct top_source *at = s->sources;
         at < s->sources + s->source_count;
         at++) {
        struct bytes name = json_value_find(at->worst, "name");

        json_edit_item_object(out);
        json_edit_value(out, "namespace", name.len > 0 ? name : at->name_space);
        json_edit_members(out, at->worst, copied);
        json_edit_number(out, "lag_records", at->lag_records);
        json_edit_number(out, "lag_ms", at->lag_ms);
        if (at->measured) {
            write_rate(out, "records_per_second", at->rate);
        }
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
}

static void write_sinks(struct bytes before,
                        struct bytes now,
                        struct buffer *out)
{
    uint64_t span_ms = growth(json_value_number_at(before, "time_ms"),
                              json_value_number_at(now, "time_ms"));
    struct bytes sinks = json_value_find(before, "sinks");
    struct bytes sink;
    struct json j;

    json_edit_open(out, "sinks", '[');
    for (json_value_items(&j, json_value_find(now, "sinks"));
         json_value_item(&j, &sink);) {
        struct bytes earlier =
            status_nodes_find(sinks, "name", json_value_find(sink, "name"));

        json_edit_item_object(out);
        json_edit_others(out, sink, NULL);
        if (span_ms > 0 && earlier.len > 0) {
            write_rate(out,
                       "events_per_second",
                       rate_of(earlier, sink, "delivered", span_ms));
        }
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
}

void top_sample_write(struct bytes before,
                      struct bytes now,
                      struct bytes channels,
                      struct buffer *out)
{
    AUTO_FREE struct top_sample *s = alloc_zero(sizeof(*s));

    s->bound_count =
        read_numbers(json_value_find(now, "latency_bounds_ms"), s->bounds_ms);
    buffer_u8(out, '{');
    json_edit_value(out, "time_ms", json_value_find(now, "time_ms"));
    json_edit_value(out, "health", json_value_find(now, "health"));
    write_nodes(s,
                json_value_find(before, "nodes"),
                json_value_find(now, "nodes"),
                out);
    json_edit_open(out, "total", '{');
    write_load(s, &s->total, out);
    buffer_u8(out, '}');
    json_edit_value(out, "channels", json_value_find(channels, "items"));
    write_sinks(before, now, out);
    write_sources(s, out);
    json_edit_value(out, "missing", json_value_find(now, "missing"));
    buffer_u8(out, '}');
}
