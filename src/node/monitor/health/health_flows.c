/* SPDX-License-Identifier: Apache-2.0 */
/* Every node reports each source, and the worst report counts. */
#include "src/node/monitor/health/health_flows.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/json/json_value.h"
#include "src/node/config/source_rules.h"

#include <inttypes.h>

struct health_source {
    struct bytes name;
    struct bytes stopped; /* the entry of a node that says so */
    struct bytes down;
    size_t down_count;
    uint64_t lag_ms;
    struct bytes publish_failure;
    size_t failing_count;
};

struct health_sources {
    struct health_source list[SOURCE_RULES_TAKEN_MAX];
    size_t count;
};

static void read_source(struct health_sources *all, struct bytes json)
{
    static const char *const names[] = {
        "namespace", "state", "lag_ms", "publish_failure", NULL};
    struct health_source *s = all->list;
    struct bytes is[4];

    (void)json_value_pick(json, names, is);
    while (s < all->list + all->count && !bytes_equal(s->name, is[0])) {
        s++;
    }
    if (s == all->list + SOURCE_RULES_TAKEN_MAX) {
        return;
    }
    all->count += s == all->list + all->count;
    s->name = is[0];
    s->lag_ms = larger(s->lag_ms, json_value_number(is[2]));
    if (json_value_given(is[3])) {
        s->publish_failure = is[3];
        s->failing_count++;
    }
    if (json_value_is(is[1], "stopped")) {
        s->stopped = json;
    } else if (json_value_is(is[1], "down")) {
        s->down = json;
        s->down_count++;
    }
}

static void check_source(struct health_list *list,
                         const struct health_source *s,
                         size_t node_count,
                         uint64_t behind_ms_max)
{
    const struct health_about about = {.source = s->name};
    AUTO_FREE char *given = json_value_string(
        json_value_find(s->stopped.len > 0 ? s->stopped : s->down, "reason"));
    const char *reason = given != NULL ? given : "unknown reason";
    bool everywhere = s->down_count >= node_count;

    if (s->stopped.len > 0) {
        health_list_add(list,
                        HEALTH_ERROR,
                        "source_stopped",
                        about,
                        "The source of %.*s has a stopped partition: %s.",
                        HEALTH_NAME(s->name),
                        reason);
        return;
    }
    if (s->down_count > 0) {
        health_list_add(list,
                        everywhere ? HEALTH_ERROR : HEALTH_WARNING,
                        "source_down",
                        about,
                        "The source of %.*s is down on %zu of %zu nodes: %s.",
                        HEALTH_NAME(s->name),
                        s->down_count,
                        node_count,
                        reason);
    }
    if (!everywhere && s->lag_ms > behind_ms_max) {
        health_list_add(list,
                        HEALTH_ERROR,
                        "source_behind",
                        about,
                        "A node has been behind the source of %.*s for %.1f s.",
                        HEALTH_NAME(s->name),
                        (double)s->lag_ms / 1000);
    }
}

/* One node is enough, because the others may have had no publish to fail. */
static void check_publishes(struct health_list *list,
                            const struct health_source *s,
                            size_t node_count)
{
    AUTO_FREE char *reason = json_value_string(s->publish_failure);

    if (s->failing_count > 0) {
        health_list_add(list,
                        HEALTH_ERROR,
                        "publish_failing",
                        (struct health_about){.source = s->name},
                        "Publishes to %.*s failed on %zu of %zu nodes: %s.",
                        HEALTH_NAME(s->name),
                        s->failing_count,
                        node_count,
                        reason != NULL ? reason : "unknown reason");
    }
}

void health_flows_sources(struct health_list *list,
                          const struct bytes *arrays,
                          size_t node_count,
                          uint64_t behind_ms_max)
{
    AUTO_FREE struct health_sources *all = alloc_zero(sizeof(*all));
    struct bytes item;
    struct json j;

    for (size_t i = 0; i < node_count; i++) {
        json_value_items(&j, arrays[i]);
        while (json_value_item(&j, &item)) {
            read_source(all, item);
        }
    }
    for (size_t i = 0; i < all->count; i++) {
        check_source(list, &all->list[i], node_count, behind_ms_max);
        check_publishes(list, &all->list[i], node_count);
    }
}

void health_flows_topics(struct health_list *list, struct bytes nodes)
{
    struct bytes node;
    struct json j;

    for (json_value_items(&j, nodes); json_value_item(&j, &node);) {
        struct bytes warning = json_value_find(node, "topic_warning");

        if (json_value_given(warning)) {
            health_list_add(list,
                            HEALTH_WARNING,
                            "topic_compacted",
                            (struct health_about){0},
                            "In an engine, %.*s.",
                            HEALTH_NAME(warning));
            return;
        }
    }
}

static void check_sink(struct health_list *list,
                       struct bytes json,
                       uint64_t behind_ms_max)
{
    const struct health_about about = {.sink = json_value_find(json, "name")};
    struct bytes state = json_value_find(json, "state");
    uint64_t lag_ms = json_value_number_at(json, "lag_ms");
    uint64_t parked = json_value_number_at(json, "parked");

    if (json_value_is(state, "failing")) {
        health_list_add(list,
                        HEALTH_WARNING,
                        "sink_failing",
                        about,
                        "Sink %.*s is failing. Its latest attempts show why.",
                        HEALTH_NAME(about.sink));
    } else if (json_value_is(state, "waiting") &&
               json_value_true(json_value_find(json, "has_reason"))) {
        health_list_add(list,
                        HEALTH_WARNING,
                        "sink_failing",
                        about,
                        "Sink %.*s cannot run. Its status shows why.",
                        HEALTH_NAME(about.sink));
    } else if (json_value_is(state, "paused")) {
        health_list_add(list,
                        HEALTH_WARNING,
                        "sink_paused",
                        about,
                        "Sink %.*s is paused.",
                        HEALTH_NAME(about.sink));
    } else if (lag_ms > behind_ms_max) {
        health_list_add(list,
                        HEALTH_WARNING,
                        "sink_behind",
                        about,
                        "Sink %.*s is %.1f s behind.",
                        HEALTH_NAME(about.sink),
                        (double)lag_ms / 1000);
    }
    if (parked > 0) {
        health_list_add(list,
                        HEALTH_WARNING,
                        "sink_parked",
                        about,
                        "Sink %.*s has parked events (%" PRIu64 ").",
                        HEALTH_NAME(about.sink),
                        parked);
    }
}

void health_flows_sinks(struct health_list *list,
                        struct bytes sinks,
                        uint64_t behind_ms_max)
{
    struct bytes item;
    struct json j;

    json_value_items(&j, sinks);
    while (json_value_item(&j, &item)) {
        check_sink(list, item, behind_ms_max);
    }
}

void health_flows_readers(struct health_list *list,
                          struct bytes node,
                          const char *name,
                          struct bytes gauges)
{
    uint64_t unprotected = json_value_number_at(gauges, "resume_unprotected");
    uint64_t failing = json_value_number_at(gauges, "rechecks_failing");

    if (failing > 0) {
        health_list_add(
            list,
            HEALTH_WARNING,
            "recheck_failing",
            (struct health_about){.node = node},
            "Node %s has readers that wait for a recheck (%" PRIu64
            "), because onSubscribe or the authorizer is unavailable.",
            name,
            failing);
    }
    if (unprotected > 0) {
        health_list_add(
            list,
            HEALTH_WARNING,
            "resume_unprotected",
            (struct health_about){.node = node},
            "Node %s has subscriptions that cannot be resumed (%" PRIu64
            "). See resume.refused in its log for the limit.",
            name,
            unprotected);
    }
}
