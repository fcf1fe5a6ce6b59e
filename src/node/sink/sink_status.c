/* SPDX-License-Identifier: Apache-2.0 */
/* What a worker says in its lease is a second old at most. */
#include "src/node/sink/sink_status.h"

#include "base/cleanup.h"
#include "proto/appsync/cursor.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/call.h"
#include "src/node/common/metrics.h"
#include "src/node/config/sink_loop.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/sink/sink_record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static void print_state(const struct sink_record *r,
                        const struct config_sink *config,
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
                  ",\"state\":\"%s\",\"reason\":",
                  paused.len > 0             ? "paused"
                  : lease.node == 0          ? "waiting"
                  : lease.failure[0] != '\0' ? "failing"
                                             : "running");
    json_value_quote(
        paused.len > 0 ? buffer_view(&paused) : bytes_text(lease.failure), out);
    if (lease.node != 0) {
        buffer_printf(out, ",\"node\":\"%016" PRIx64 "\"", lease.node);
    }
    buffer_printf(out, ",\"lag_ms\":%" PRIu64, lease.lag_ms);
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
    json_edit_number(out, "blocked", lease.blocked_count);
    buffer_text(out, ",\"blocking\":[");
    for (size_t i = 0; i < lease.blocker_count; i++) {
        const struct sink_blocker *b = &lease.blockers[i];

        buffer_text(out, i > 0 ? ",{" : "{");
        json_edit_text(out, "identifier", b->id);
        json_edit_text(out, "channel", b->channel);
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

static void print_one(const struct sink_record *r,
                      const struct config_sink *config,
                      bool detailed,
                      struct buffer *out)
{
    struct sink_cursor cursor;
    bool placed = sink_record_cursor(r, &cursor);

    json_edit_next(out);
    buffer_printf(out, "{\"name\":\"%s\"", r->name);
    print_state(r, config, out);
    if (detailed) {
        print_waits(r, out);
    }
    json_edit_number(out, "delivered", cursor.delivered);
    json_edit_number(out, "gaps", cursor.gaps);
    json_edit_number(out, "parked", sink_record_count(r, SINK_RECORD_PARKED));
    json_edit_text(out, "from", config->added ? "command" : "file");
    if (detailed && placed) {
        buffer_text(out, ",\"cursor\":\"");
        print_cursor(r->shard, config, &cursor.at, out);
        buffer_u8(out, '"');
    }
    if (detailed && config->error == NULL) {
        buffer_text(out, ",\"definition\":");
        sink_options_print(&config->options, true, out);
    }
    buffer_u8(out, '}');
}

void sink_status_print(struct shard *shard,
                       const char *name,
                       struct buffer *out)
{
    const struct config_sink *config;
    struct sink_record r;

    buffer_text(out, "{\"sinks\":[");
    for (size_t i = 0; (config = sink_record_each(shard, &i, &r)) != NULL;) {
        if (name == NULL || strcmp(name, r.name) == 0) {
            print_one(&r, config, name != NULL, out);
        }
    }
    buffer_text(out, "]}");
}

static uint64_t sample(const struct sink_record *r, enum metrics_told metric)
{
    struct sink_lease lease;

    if (metric == METRICS_TOLD_sink_lag_ms) {
        (void)sink_record_lease(r, &lease);
        return lease.lag_ms;
    }
    return sink_record_count(r,
                             metric == METRICS_TOLD_sink_parked
                                 ? SINK_RECORD_PARKED
                                 : SINK_RECORD_PAUSED);
}

void sink_status_metrics(struct shard *shard, struct buffer *out)
{
    static const enum metrics_told all[] = {METRICS_TOLD_sink_lag_ms,
                                            METRICS_TOLD_sink_parked,
                                            METRICS_TOLD_sink_paused};

    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        struct sink_record r;

        for (size_t k = 0, count = 0;
             sink_record_each(shard, &k, &r) != NULL;) {
            if (count++ == 0) {
                metrics_family(out, all[i]);
            }
            metrics_sample(out, all[i], "sink", r.name, sample(&r, all[i]));
        }
    }
}
