/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes send only figures, which keeps a survey small. The asked node words
 * them. */
#include "src/node/monitor/health/health_capacity.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "src/node/common/metrics.h"
#include "src/node/monitor/health/capacity_table.h"

static const struct capacity_row unknown_row = {
    .resource = "unknown",
    .subject = "A resource",
    .remedy = "That node runs a newer release; ask it for details"};

static void measure_gauges(const struct health_capacity_node *n,
                           struct capacity_list *ret)
{
    AUTO_FREE struct metrics *m = alloc_zero(sizeof(*m));
    const struct capacity_inputs in = {
        .now_ms = n->now_ms,
        .metrics = &m,
        .metrics_count = 1,
        .values.bytes = json_value_number_at(n->gauges, "log_value_bytes"),
        .values.memory =
            json_value_number_at(n->gauges, "log_value_index_bytes"),
        .window_bytes = json_value_number_at(n->gauges, "log_window_bytes")};

#define READ(name) metrics_set(m, name, json_value_number_at(n->gauges, #name))
    READ(resume_open_bytes);
    READ(resume_bytes_max);
    READ(disk_size_bytes);
    READ(disk_free_bytes);
    READ(log_window_bytes_max);
    READ(log_window_bytes_fit);
    READ(log_index_bytes_max);
    READ(certificate_expiry_timestamp_seconds);
#undef READ
    capacity_table_measure(&in, ret);
}

static void read_warnings(struct bytes array, struct capacity_list *ret)
{
    struct bytes item;
    struct json j;

    for (json_value_items(&j, array); json_value_item(&j, &item);) {
        struct capacity_entry e = capacity_read_json(item);
        const struct capacity_row *row = capacity_table_find(
            json_value_inside(json_value_find(item, "resource")));

        if (capacity_warns(&e)) {
            ret->row = row != NULL ? row : &unknown_row;
            capacity_add(ret, &e);
        }
    }
}

static void add_problem(struct health_list *list,
                        const struct capacity_entry *e,
                        const struct health_capacity_node *n)
{
    const struct capacity_row *row = e->row;
    char text[CAPACITY_TEXT_BYTES];

    capacity_describe(e, n->name, text);
    health_list_add(
        list,
        row->fatal && e->used >= e->limit ? HEALTH_ERROR : HEALTH_WARNING,
        row->code != NULL ? row->code : "capacity_low",
        (struct health_about){
            .node = n->node, .resource = row->resource, .name = e->name},
        "%s. %s.",
        text,
        row->remedy);
}

void health_capacity_check(struct health_list *list,
                           const struct health_capacity_node *n,
                           struct capacity_list *shared)
{
    CLEANUP(capacity_list_done) struct capacity_list own = {0};
    bool unprotected =
        json_value_number_at(n->gauges, "resume_unprotected") > 0;

    if (n->capacity.len > 0) {
        read_warnings(n->capacity, &own);
    } else {
        measure_gauges(n, &own);
    }
    for (size_t i = 0; i < own.count; i++) {
        const struct capacity_entry *e = &own.entries[i];

        /* What has run out is not also running out. */
        if (!capacity_warns(e) ||
            (n->disk_failed && strcmp(e->row->resource, "volume") == 0) ||
            (unprotected && strcmp(e->row->resource, "resume") == 0)) {
            continue;
        }
        if (e->row->shared) {
            shared->row = e->row;
            capacity_add(shared, e);
        } else {
            add_problem(list, e, n);
        }
    }
}

void health_capacity_end(struct health_list *list, struct capacity_list *shared)
{
    for (size_t i = 0; i < shared->count; i++) {
        add_problem(
            list, &shared->entries[i], &(struct health_capacity_node){0});
    }
    capacity_list_done(shared);
}
