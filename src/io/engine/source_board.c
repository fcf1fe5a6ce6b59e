/* SPDX-License-Identifier: Apache-2.0 */
/* Metrics are labelled by namespace only, which bounds their number. */
#include "src/io/engine/source_board.h"

#include "base/check.h"
#include "proto/json/json_edit.h"

#include <inttypes.h>
#include <stdlib.h>

void source_board_init(struct source_board *b)
{
    *b = (struct source_board){.rows = NULL};
    check(pthread_mutex_init(&b->lock, NULL) == 0);
}

void source_board_done(struct source_board *b)
{
    free(b->rows);
    pthread_mutex_destroy(&b->lock);
}

void source_board_write(struct source_board *b,
                        struct source_board_row *rows,
                        size_t row_count,
                        const struct source_end *ends)
{
    size_t count = 0;
    size_t stopped = 0;

    for (size_t i = 0; i < row_count; i++) {
        count += rows[i].stat.partitions;
    }
    for (size_t i = 0; i < count; i++) {
        stopped += ends[i].stopped;
    }
    pthread_mutex_lock(&b->lock);
    free(b->rows);
    b->rows = rows;
    b->row_count = row_count;
    memcpy(b->ends, ends, count * sizeof(*ends));
    b->end_count = count;
    b->stopped_count = stopped;
    pthread_mutex_unlock(&b->lock);
}

/* Zeros for a partition that the node does not take. */
static struct source_end end_of(struct source_board *b, uint64_t origin)
{
    struct source_end end = {0};

    pthread_mutex_lock(&b->lock);
    for (size_t i = 0; i < b->end_count && end.origin == 0; i++) {
        if (b->ends[i].origin == origin) {
            end = b->ends[i];
        }
    }
    pthread_mutex_unlock(&b->lock);
    return end;
}

bool source_board_stopped(struct source_board *b, uint64_t origin)
{
    return b->stopped_count > 0 && end_of(b, origin).stopped;
}

bool source_board_ends_before(struct source_board *b,
                              struct vector_entry record,
                              uint64_t mono_ms)
{
    struct source_end end = end_of(b, record.origin);

    return end.asked_ms >= mono_ms && end.last < event_number(record.sequence);
}

static void show_metric(const struct source_board *b,
                        enum metrics_told metric,
                        size_t offset,
                        struct buffer *out)
{
    metrics_family(out, metric);
    for (size_t i = 0; i < b->row_count; i++) {
        uint64_t value;

        memcpy(&value, (const char *)&b->rows[i].stat + offset, sizeof(value));
        metrics_sample(out, metric, "namespace", b->rows[i].name_space, value);
    }
}

static void show_metrics(const struct source_board *b, struct buffer *out)
{
#define SHOW(metric, field) \
    show_metric(            \
        b, METRICS_TOLD_##metric, offsetof(struct source_stat, field), out)
    SHOW(source_records, records);
    SHOW(source_bad_records, bad);
    SHOW(source_skipped_records, skipped);
    SHOW(source_lag_records, lag_records);
    SHOW(source_lag_ms, lag_ms);
    SHOW(source_partitions, partitions);
    SHOW(source_partitions_reading, reading);
    SHOW(source_partitions_stopped, stopped);
    SHOW(source_up, up);
    SHOW(source_slow, slow);
    SHOW(source_publish_failing, publish_failing);
#undef SHOW
}

static const char *state_of(const struct source_stat *stat)
{
    if (stat->stopped > 0) {
        return "stopped";
    }
    return stat->up > 0 ? "up" : "down";
}

static void show_text(const struct source_board *b, struct buffer *out)
{
    for (size_t i = 0; i < b->row_count; i++) {
        const struct source_stat *stat = &b->rows[i].stat;

        buffer_printf(out,
                      "source  %s  %s  partitions: %" PRIu64 " (%" PRIu64
                      " read here, %" PRIu64 " stopped)  lag: %" PRIu64
                      " records, %" PRIu64 " ms\n",
                      b->rows[i].name_space,
                      state_of(stat),
                      stat->partitions,
                      stat->reading,
                      stat->stopped,
                      stat->lag_records,
                      stat->lag_ms);
        if (b->rows[i].reason[0] != '\0') {
            buffer_printf(out, "    reason: %s\n", b->rows[i].reason);
        }
        if (b->rows[i].publish_failure[0] != '\0') {
            buffer_printf(
                out, "    publishes fail: %s\n", b->rows[i].publish_failure);
        }
    }
}

static void show_names(const char *name_space, struct buffer *out)
{
    struct bytes api = channel_name_api(bytes_text(name_space));

    json_edit_text(out, "namespace", name_space);
    if (api.len > 0) {
        json_edit_string(out, "api", api);
        json_edit_string(
            out, "name", channel_name_without_api(bytes_text(name_space)));
    }
}

static void show_json(const struct source_board *b, struct buffer *out)
{
    if (!bytes_ends_with(buffer_view(out), bytes_text("}"))) {
        return;
    }
    out->len--;
    buffer_text(out, ",\"sources\":[");
    for (size_t i = 0; i < b->row_count; i++) {
        const struct source_stat *stat = &b->rows[i].stat;

        buffer_text(out, i > 0 ? ",{" : "{");
        show_names(b->rows[i].name_space, out);
        json_edit_text(out, "state", state_of(stat));
        json_edit_number(out, "partitions", stat->partitions);
        json_edit_number(out, "reading", stat->reading);
        json_edit_number(out, "stopped", stat->stopped);
        json_edit_number(out, "lag_records", stat->lag_records);
        json_edit_number(out, "lag_ms", stat->lag_ms);
        json_edit_number(out, "records", stat->records);
        json_edit_flag(out, "slow", stat->slow > 0);
        if (b->rows[i].reason[0] != '\0') {
            json_edit_text(out, "reason", b->rows[i].reason);
        }
        if (b->rows[i].publish_failure[0] != '\0') {
            json_edit_text(out, "publish_failure", b->rows[i].publish_failure);
        }
        buffer_text(out, "}");
    }
    buffer_text(out, "]}");
}

void source_board_show(struct source_board *b,
                       enum shard_cluster_form form,
                       struct buffer *out)
{
    pthread_mutex_lock(&b->lock);
    if (form == SHARD_CLUSTER_METRICS) {
        show_metrics(b, out);
    } else if (form == SHARD_CLUSTER_TEXT) {
        show_text(b, out);
    } else if (form == SHARD_CLUSTER_JSON && b->row_count > 0) {
        show_json(b, out);
    }
    pthread_mutex_unlock(&b->lock);
}
