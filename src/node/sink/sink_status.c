/* SPDX-License-Identifier: Apache-2.0 */
/* What a worker says in its lease is a second old at most. */
#include "src/node/sink/sink_status.h"
#include "src/node/sink/sink_start.h"

#include "base/cleanup.h"
#include "proto/appsync/cursor.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/call.h"
#include "src/node/common/metrics.h"
#include "src/node/config/sink_loop.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/sink/sink_record.h"
#include "src/node/sink/sink_redact.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PARKED_PAGE_BYTES ((size_t)256 << 10)

static void print_state(const struct sink_record *r,
                        const struct config_sink *config,
                        bool admin,
                        struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer paused;
    struct sink_lease lease;
    struct why why;

    buffer_init(&paused, CALL_FAILURE_BYTES_MAX);
    (void)sink_record_get(r, SINK_RECORD_PAUSED, "", &paused);
    (void)sink_record_lease(r, &lease);
    if (config->error == NULL &&
        sink_loop_check(r->shard->options.config, &config->options, &why) !=
            0) {
        (void)snprintf(
            lease.failure, sizeof(lease.failure), "%.255s", why.text);
    }
    buffer_printf(out,
                  ",\"state\":\"%s\"",
                  paused.len > 0             ? "paused"
                  : lease.node == 0          ? "waiting"
                  : lease.failure[0] != '\0' ? "failing"
                                             : "running");
    sink_redact_reason(paused.len > 0 ? buffer_view(&paused)
                                      : bytes_text(lease.failure),
                       admin,
                       out);
    if (lease.node != 0) {
        json_edit_hex(out, "node", lease.node);
    }
    buffer_printf(out, ",\"lag_ms\":%" PRIu64, lease.lag_ms);
}

/* As the clients of the sink's API know it; "" stands for a gap. */
static void print_channel(struct bytes channel, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer name = {.cap = CHANNEL_NAME_BYTES_MAX};

    channel_name_print(channel, &name);
    json_edit_string(out, "channel", buffer_view(&name));
}

/* Why the sink waits, and the events that `weir sink skip` can park. */
static void print_waits(const struct sink_record *r, struct buffer *out)
{
    struct sink_lease lease;

    (void)sink_record_lease(r, &lease);
    if (lease.retry_after_ms > 0) {
        json_edit_number(out, "retry_after_ms", lease.retry_after_ms);
    }
    if (lease.failure[0] != '\0') {
        json_edit_number(out, "next_try_ms", lease.next_try_ms);
    }
    if (lease.failure[0] != '\0' && lease.next_try_at_ms != 0) {
        json_edit_number(out, "next_try_at_ms", lease.next_try_at_ms);
    }
    json_edit_number(out, "blocked", lease.blocked_count);
    buffer_text(out, ",\"blocking\":[");
    for (size_t i = 0; i < lease.blocker_count; i++) {
        const struct sink_blocker *b = &lease.blockers[i];

        buffer_text(out, i > 0 ? ",{" : "{");
        json_edit_text(out, "identifier", b->id);
        print_channel(bytes_text(b->channel), out);
        json_edit_number(out, "status", b->status);
        json_edit_number(out, "failures", b->failures);
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
}

/* As a client of the sink's channels would get it. */
static void print_cursor(const struct shard *shard,
                         const struct config_sink *config,
                         struct vector *at,
                         struct buffer *out)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    struct scope *scope = NULL;

    if (config->error == NULL) {
        sink_options_patterns(&config->options, patterns);
        scope = scope_get(&shard->fanout->scopes,
                          shard->options.config,
                          patterns,
                          config->options.channels.count);
    }
    scope_narrow(scope, &shard->fanout->vector, at, at);
    scope_unref(scope);
    cursor_print(at, out);
}

static void print_totals(const struct sink_record *r,
                         const struct sink_options *o,
                         struct buffer *out)
{
    uint64_t totals[SINK_TOTALS];

    sink_record_totals(r, totals);
    if (o->unconfirmed_after_ms > 0) {
        json_edit_number(out, "confirmed", totals[SINK_TOTAL_CONFIRMED]);
    }
    buffer_text(out, ",\"requests\":{");
    for (enum sink_result i = 0; i < SINK_RESULTS; i++) {
        json_edit_number(out, sink_attempts_result_name(i), totals[i]);
    }
    buffer_u8(out, '}');
}

static void print_route(const struct sink_options *o, struct buffer *out)
{
    json_edit_text(out, "api", o->api);
    json_edit_list(out, "channels", &o->channels);
    sink_redact_target(o, out);
}

static void print_one(const struct sink_record *r,
                      const struct config_sink *config,
                      bool detailed,
                      bool admin,
                      struct buffer *out)
{
    struct sink_cursor cursor;
    bool placed = sink_record_cursor(r, &cursor);

    json_edit_next(out);
    buffer_printf(out, "{\"name\":\"%s\"", r->name);
    print_state(r, config, admin, out);
    if (detailed) {
        print_waits(r, out);
    }
    json_edit_number(out, "delivered", cursor.delivered);
    json_edit_number(out, "gaps", cursor.gaps);
    json_edit_number(out, "parked", sink_record_count(r, SINK_RECORD_PARKED));
    json_edit_text(out, "from", config->added ? "command" : "file");
    if (cursor.success_ms != 0) {
        json_edit_number(out, "last_success_ms", cursor.success_ms);
    }
    print_totals(r, &config->options, out);
    if (config->error == NULL) {
        print_route(&config->options, out);
        if (sink_start_is_partial(r->shard->options.config, &config->options)) {
            json_edit_flag(out, "partial", true);
        }
    }
    if (detailed && placed) {
        buffer_text(out, ",\"cursor\":\"");
        print_cursor(r->shard, config, &cursor.at, out);
        buffer_u8(out, '"');
    }
    if (detailed && config->error == NULL) {
        sink_redact_definition(&config->options, admin, out);
    }
    buffer_u8(out, '}');
}

void sink_status_print(struct shard *shard,
                       const char *name,
                       bool admin,
                       struct buffer *out)
{
    const struct config_sink *config;
    struct sink_record r;

    buffer_text(out, "{\"sinks\":[");
    for (size_t i = 0; (config = sink_record_each(shard, &i, &r)) != NULL;) {
        if (name == NULL || strcmp(name, r.name) == 0) {
            print_one(&r, config, name != NULL, admin, out);
        }
    }
    buffer_text(out, "]}");
}

static void print_parked(const struct sink_record *r,
                         const char *id,
                         bool admin,
                         struct buffer *out)
{
    struct sink_parking parking;
    struct event *event = sink_record_parked(r, id, &parking);
    bool retrying = sink_record_has(r, SINK_RECORD_RETRY, id);

    if (event == NULL) {
        return;
    }
    json_edit_next(out);
    buffer_printf(
        out, "{\"identifier\":\"%s\",\"status\":%u", id, parking.status);
    print_channel(event->channel, out);
    if (parking.time_ms != 0) {
        json_edit_number(out, "time_ms", parking.time_ms);
        sink_redact_reason(bytes_text(parking.reason), admin, out);
        json_edit_flag(out, "skipped", parking.skipped);
    }
    if (event->end) {
        json_edit_flag(out, "end", true);
    }
    json_edit_flag(out, "retrying", retrying);
    json_edit_number(out, "bytes", event->content.len);
    if (admin || event->channel.len == 0) {
        json_edit_string(
            out, event->channel.len > 0 ? "event" : "gap", event->content);
    }
    buffer_u8(out, '}');
    event_unref(event);
}

void sink_status_parked(const struct sink_record *r,
                        const char *after,
                        uint64_t limit,
                        bool admin,
                        struct buffer *out)
{
    char id[REGISTRY_KEY_BYTES_MAX];

    (void)snprintf(id, sizeof(id), "%s", after);
    buffer_text(out, "{\"parked\":[");
    while (out->len < PARKED_PAGE_BYTES && limit > 0 &&
           sink_record_next(r, SINK_RECORD_PARKED, id)) {
        size_t before = out->len;

        print_parked(r, id, admin, out);
        limit -= out->len > before;
    }
    buffer_text(out, "]}");
}

/* The time of the event at a place; 0: it is an engine's, or is not known. */
static uint64_t time_at(const struct shard_lookup *log, uint64_t place)
{
    struct vector before;
    struct vector after;

    if (log->vector_at(log->context, place - 1, &before) != 0 ||
        log->vector_at(log->context, place, &after) != 0) {
        return 0;
    }
    for (size_t i = 0; i < after.count; i++) {
        struct vector_entry e = after.entries[i];

        if (e.sequence > vector_get(&before, e.origin)) {
            return event_time_ms(e.sequence, 0);
        }
    }
    return 0;
}

void sink_status_reach(const struct shard *shard,
                       const struct sink_options *o,
                       uint64_t time_ms,
                       struct buffer *out)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    const struct shard_lookup *log = &shard->options.lookup;
    struct vector present;
    uint64_t oldest_ms;
    uint64_t place;

    sink_options_patterns(o, patterns);
    place = log->retained_from(log->context, patterns, o->channels.count);
    if (place > log->vector(log->context, &present)) {
        buffer_text(out, ",\"reaches\":false");
        return;
    }
    oldest_ms = time_at(log, place);
    if (oldest_ms != 0) {
        json_edit_flag(out, "reaches", oldest_ms <= time_ms);
        json_edit_number(out, "oldest_ms", oldest_ms);
    }
}

static uint64_t sample(const struct sink_record *r, enum metrics_told metric)
{
    struct sink_cursor cursor;
    struct sink_lease lease;

    if (metric == METRICS_TOLD_sink_parked) {
        return sink_record_count(r, SINK_RECORD_PARKED);
    }
    if (metric == METRICS_TOLD_sink_paused) {
        return sink_record_count(r, SINK_RECORD_PAUSED);
    }
    if (metric == METRICS_TOLD_sink_lag_ms ||
        metric == METRICS_TOLD_sink_failing) {
        (void)sink_record_lease(r, &lease);
        return metric == METRICS_TOLD_sink_lag_ms ? lease.lag_ms
                                                  : lease.failure[0] != '\0';
    }
    (void)sink_record_cursor(r, &cursor);
    return metric == METRICS_TOLD_sink_delivered ? cursor.delivered
                                                 : cursor.success_ms / 1000;
}

static void sample_attempts(const struct sink_record *r, struct buffer *out)
{
    char labels[SINK_NAME_BYTES_MAX + 32];
    uint64_t totals[SINK_TOTALS];

    sink_record_totals(r, totals);
    for (enum sink_result i = 0; i < SINK_RESULTS; i++) {
        (void)snprintf(labels,
                       sizeof(labels),
                       "sink=\"%s\",result=\"%s\"",
                       r->name,
                       sink_attempts_result_name(i));
        metrics_labeled(out, METRICS_TOLD_sink_attempts, labels, totals[i]);
    }
}

static void print_samples(const struct sink_record *r,
                          enum metrics_told metric,
                          struct buffer *out)
{
    uint64_t value;

    if (metric == METRICS_TOLD_sink_attempts) {
        sample_attempts(r, out);
        return;
    }
    value = sample(r, metric);
    if (value != 0 ||
        metric != METRICS_TOLD_sink_last_success_timestamp_seconds) {
        metrics_sample(out, metric, "sink", r->name, value);
    }
}

void sink_status_metrics(struct shard *shard, struct buffer *out)
{
    static const enum metrics_told all[] = {
        METRICS_TOLD_sink_lag_ms,
        METRICS_TOLD_sink_parked,
        METRICS_TOLD_sink_paused,
        METRICS_TOLD_sink_failing,
        METRICS_TOLD_sink_attempts,
        METRICS_TOLD_sink_delivered,
        METRICS_TOLD_sink_last_success_timestamp_seconds};

    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        struct sink_record r;

        for (size_t k = 0, count = 0;
             sink_record_each(shard, &k, &r) != NULL;) {
            if (count++ == 0) {
                metrics_family(out, all[i]);
            }
            print_samples(&r, all[i], out);
        }
    }
}
