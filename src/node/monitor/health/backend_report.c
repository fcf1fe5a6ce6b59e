/* SPDX-License-Identifier: Apache-2.0 */
/* The size of a report is bounded, so that a survey of 32 nodes has room. */
#include "src/node/monitor/health/backend_report.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/common/metrics.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define LABELS_BYTES (BACKEND_NAME_BYTES_MAX + 48)

/* The kinds that are only counted and timed. They are public labels. */
#define SINK "sink"
#define ENGINE "engine"

/* The metrics are in the order of the values. */
static_assert(METRICS_TOLD_backend_call_ms - METRICS_TOLD_backend_failing ==
                  BACKEND_WATCH_VALUES - 1,
              "each value has a metric");

/* A publish that needs no write makes a call without a body. */
void backend_report_call(struct backend_watch *w,
                         const struct call *call,
                         uint64_t now_ms)
{
    const struct backend *b = call->backend;
    struct backend_watch_use use = {0};

    if (call->is_write && call->body.len > 0) {
        const char *kind = b->options.engine != NULL ? ENGINE : SINK;

        backend_watch_begin(w, &use, kind, b->name, now_ms);
        use.took_ms = call->took_ms;
        if (call->status / 100 != 2) {
            use.result = BACKEND_WATCH_FAILED;
        }
        backend_watch_end(w, &use, now_ms);
    }
}

/* Sinks and sources have problems and gauges of their own. */
static bool is_shown(const struct backend_watch_entry *e, unsigned value)
{
    return value > BACKEND_WATCH_SLOW ||
           (strcmp(e->kind, SINK) != 0 && strcmp(e->kind, ENGINE) != 0);
}

void backend_report_metrics(struct backend_watch *w,
                            uint64_t now_ms,
                            struct buffer *out)
{
    AUTO_FREE struct backend_watch *all = backend_watch_copy(w, now_ms);
    char labels[LABELS_BYTES];

    for (unsigned value = 0; value < BACKEND_WATCH_VALUES; value++) {
        enum metrics_told told = METRICS_TOLD_backend_failing + value;

        metrics_family(out, told);
        for (size_t i = 0; i < all->count; i++) {
            const struct backend_watch_entry *e = &all->entries[i];

            (void)snprintf(labels,
                           sizeof(labels),
                           "kind=\"%s\",backend=\"%s\"",
                           e->kind,
                           e->name);
            if (is_shown(e, value)) {
                metrics_labeled(out, told, labels, e->values[value]);
            }
        }
    }
}

void backend_report_stats(struct backend_watch *w,
                          uint64_t now_ms,
                          size_t bytes_max,
                          struct buffer *out)
{
    AUTO_FREE struct backend_watch *all = backend_watch_copy(w, now_ms);
    size_t end = out->len + bytes_max;

    json_edit_open(out, "backends", '[');
    for (unsigned v = BACKEND_WATCH_FAILING; v <= BACKEND_WATCH_SLOW; v++) {
        for (size_t i = 0; i < all->count; i++) {
            const struct backend_watch_entry *e = &all->entries[i];

            if (e->values[v] > 0 && is_shown(e, v) && out->len < end) {
                json_edit_item_object(out);
                json_edit_text(out, "kind", e->kind);
                json_edit_text(out, "name", e->name);
                json_edit_flag(out, "failing", v == BACKEND_WATCH_FAILING);
                buffer_u8(out, '}');
            }
        }
    }
    buffer_u8(out, ']');
}

static void add(struct backend_report *r, struct bytes item, bool failing)
{
    struct bytes kind = json_value_find(item, "kind");
    struct bytes name = json_value_inside(json_value_find(item, "name"));
    struct backend_report_problem *p = r->problems;

    while (p < r->problems + r->count &&
           !(bytes_equal(p->kind, kind) && bytes_equal_text(name, p->name))) {
        p++;
    }
    if (p == r->problems + BACKEND_REPORT_PROBLEMS_MAX ||
        name.len >= sizeof(p->name) || (p->failing && !failing)) {
        return;
    }
    r->count += p == r->problems + r->count;
    p->kind = kind;
    p->failing = failing;
    p->node_count++;
    text_copy(name, p->name, sizeof(p->name));
}

void backend_report_merge(const struct bytes *arrays,
                          size_t node_count,
                          struct backend_report *ret)
{
    struct bytes item;
    struct json j;

    for (int failing = 1; failing >= 0; failing--) {
        for (size_t i = 0; i < node_count; i++) {
            for (json_value_items(&j, arrays[i]); json_value_item(&j, &item);) {
                if (json_value_true(json_value_find(item, "failing")) ==
                    failing) {
                    add(ret, item, failing);
                }
            }
        }
    }
}
