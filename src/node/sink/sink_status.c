/* SPDX-License-Identifier: Apache-2.0 */
/* What a worker says in its lease is a second old at most. */
#include "src/node/sink/sink_status.h"

#include "base/cleanup.h"
#include "proto/appsync/cursor.h"
#include "proto/json/json_value.h"
#include "src/node/common/call.h"
#include "src/node/common/metrics.h"
#include "src/node/config/sink_options.h"
#include "src/node/sink/sink_record.h"

#include <inttypes.h>
#include <string.h>

struct sink_listing {
    const char *name;
    enum metrics_told metric;
    struct buffer *out;
    size_t count;
};

static void print_state(const struct sink_record *r, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer paused;
    struct sink_lease lease;

    buffer_init(&paused, CALL_FAILURE_BYTES_MAX);
    (void)sink_record_get(r, SINK_RECORD_PAUSED, "", &paused);
    (void)sink_record_lease(r, &lease);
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
        buffer_printf(
            out, ",\"retry_after_ms\":%" PRIu64, lease.retry_after_ms);
    }
    if (lease.failure[0] != '\0') {
        buffer_printf(out, ",\"next_try_ms\":%" PRIu64, lease.next_try_ms);
    }
    buffer_printf(
        out, ",\"blocked\":%" PRIu64 ",\"blocking\":[", lease.blocked_count);
    for (size_t i = 0; i < lease.blocker_count; i++) {
        const struct sink_blocker *b = &lease.blockers[i];

        buffer_text(out, i > 0 ? ",{\"identifier\":" : "{\"identifier\":");
        json_value_quote(bytes_text(b->id), out);
        buffer_text(out, ",\"channel\":");
        json_value_quote(bytes_text(b->channel), out);
        buffer_printf(out,
                      ",\"status\":%u,\"failures\":%" PRIu64 "}",
                      b->status,
                      b->failures);
    }
    buffer_u8(out, ']');
}

static void print_one(void *context,
                      const struct sink_record *r,
                      struct bytes definition)
{
    CLEANUP(sink_options_done) struct sink_options options = {0};
    struct sink_listing *l = context;
    struct sink_cursor cursor;
    bool placed;

    if (l->name != NULL && strcmp(l->name, r->name) != 0) {
        return;
    }
    placed = sink_record_cursor(r, &cursor);
    buffer_printf(
        l->out, "%s{\"name\":\"%s\"", l->count++ > 0 ? "," : "", r->name);
    print_state(r, l->out);
    if (l->name != NULL) {
        print_waits(r, l->out);
    }
    buffer_printf(l->out,
                  ",\"delivered\":%" PRIu64 ",\"gaps\":%" PRIu64
                  ",\"parked\":%zu,\"from\":\"%s\"",
                  cursor.delivered,
                  cursor.gaps,
                  sink_record_count(r, SINK_RECORD_PARKED),
                  sink_record_filed(r).len > 0 ? "file" : "command");
    if (l->name != NULL && placed) {
        buffer_text(l->out, ",\"cursor\":\"");
        cursor_print(&cursor.at, l->out);
        buffer_u8(l->out, '"');
    }
    if (l->name != NULL &&
        sink_options_parse(definition, &options, NULL) == 0) {
        buffer_text(l->out, ",\"definition\":");
        sink_options_print(&options, true, l->out);
    }
    buffer_u8(l->out, '}');
}

void sink_status_print(struct shard *shard,
                       const char *name,
                       struct buffer *out)
{
    buffer_text(out, "{\"sinks\":[");
    sink_record_each(
        shard, print_one, &(struct sink_listing){.name = name, .out = out});
    buffer_text(out, "]}");
}

static void print_sample(void *context,
                         const struct sink_record *r,
                         struct bytes definition)
{
    struct sink_listing *l = context;
    struct sink_lease lease;
    uint64_t value;

    (void)definition;
    if (l->metric == METRICS_TOLD_sink_lag_ms) {
        (void)sink_record_lease(r, &lease);
        value = lease.lag_ms;
    } else {
        value = sink_record_count(r,
                                  l->metric == METRICS_TOLD_sink_parked
                                      ? SINK_RECORD_PARKED
                                      : SINK_RECORD_PAUSED);
    }
    if (l->count++ == 0) {
        metrics_family(l->out, l->metric);
    }
    metrics_sample(l->out, l->metric, "sink", r->name, value);
}

void sink_status_metrics(struct shard *shard, struct buffer *out)
{
    static const enum metrics_told all[] = {METRICS_TOLD_sink_lag_ms,
                                            METRICS_TOLD_sink_parked,
                                            METRICS_TOLD_sink_paused};

    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        sink_record_each(shard,
                         print_sample,
                         &(struct sink_listing){.metric = all[i], .out = out});
    }
}
