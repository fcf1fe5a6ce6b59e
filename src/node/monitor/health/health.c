/* SPDX-License-Identifier: Apache-2.0 */
/* One cause gives one problem: a dead node is not also unlinked and behind, and
 * what many nodes report of a peer or a source is listed once. A node with an
 * error of its own cannot judge its sources and backends. */
#include "src/node/monitor/health/health.h"
#include "src/node/config/config_snapshot.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/common/metrics.h"
#include "src/node/config/source_rules.h"
#include "src/node/monitor/health/backend_report.h"
#include "src/node/monitor/health/capacity.h"
#include "src/node/monitor/health/capacity_table.h"
#include "src/node/monitor/health/health_list.h"

#include <inttypes.h>
#include <stdio.h>

#define NODES_MAX 64
#define DISK_FULL_BYTES ((uint64_t)1 << 20)

/* The count is a sample, and connections come and go at the limit. */
#define DESCRIPTORS_SPARE 8

#define NOT_READY "Node %s is not ready: %s."
#define BEHIND "it is behind its peers; check its network and its CPU"
#define STALLED "has stopped responding, so the node cannot store events"

enum field {
    NODE,
    STATE,
    SINCE,
    ADDRESS,
    HOST,
    VERSION,
    PUBLISH_READINESS,
    DISK_STALLED,
    DISK_FAILED,
    DISK_SLOW,
    UNFIT,
    LINK,
    GAUGES,
    PEERS,
    SOURCES,
    CAPACITY,
    BACKENDS,
    FIELDS
};

static const char *const field_names[] = {"node",
                                          "state",
                                          "since_ms",
                                          "address",
                                          "host",
                                          "version",
                                          "publish_readiness",
                                          "disk_stalled",
                                          "disk_failed",
                                          "disk_slow",
                                          "unfit",
                                          "link",
                                          "gauges",
                                          "peers",
                                          "sources",
                                          "capacity",
                                          "backends",
                                          NULL};

struct health_node {
    struct health_list *list; /* of the whole cluster */
    struct bytes is[FIELDS];
    char name[128]; /* for messages */
    bool alive;
    bool responded;
    bool linked;        /* to any node, by its own report or another's */
    bool sick;          /* it has an error of its own */
    uint64_t links;     /* a bit for each node to which it has a link */
    uint64_t behind_ms; /* the most that a linked node reports */
};

struct health {
    uint64_t behind_ms_max;
    uint64_t now_ms;
    struct health_node nodes[NODES_MAX];
    size_t node_count;
    size_t member_count; /* without those that have left */
    struct health_list list;
    struct capacity_list shared;
};

static uint64_t gauge(const struct health_node *n, const char *name)
{
    return json_value_number_at(n->is[GAUGES], name);
}

/* List a problem of one node. The other arguments are those of printf(). */
#define ADD(n, severity, code, ...)                               \
    health_list_add((n)->list,                                    \
                    severity,                                     \
                    code,                                         \
                    (struct health_about){.node = (n)->is[NODE]}, \
                    __VA_ARGS__)
#define ADD_ERROR(n, ...) ADD(n, HEALTH_ERROR, __VA_ARGS__)
#define ADD_WARNING(n, ...) ADD(n, HEALTH_WARNING, __VA_ARGS__)

/* A survey can learn of an orderly stop before the membership does. */
static bool is_stopping(const struct health_node *n, struct bytes missing)
{
    struct bytes entry;
    struct json j;

    for (json_value_items(&j, missing); json_value_item(&j, &entry);) {
        struct bytes reason = json_value_find(entry, "reason");

        if (bytes_equal(json_value_find(entry, "node"), n->is[NODE])) {
            return json_value_is(reason, "stopping") ||
                   json_value_is(reason, "left");
        }
    }
    return false;
}

static void read_nodes(struct health *h,
                       struct bytes nodes,
                       struct bytes missing)
{
    struct bytes json;
    struct json j;

    json_value_items(&j, nodes);
    while (h->node_count < NODES_MAX && json_value_item(&j, &json)) {
        struct health_node *n = &h->nodes[h->node_count++];
        struct bytes place;

        n->list = &h->list;
        (void)json_value_pick(json, field_names, n->is);
        if (json_value_is(n->is[STATE], "alive") && is_stopping(n, missing)) {
            n->is[STATE] = bytes_text("\"left\"");
            n->is[SINCE] = bytes_text("0");
        }
        n->alive = json_value_is(n->is[STATE], "alive");
        n->responded = n->is[PEERS].len > 0;
        h->member_count += !json_value_is(n->is[STATE], "left");
        place = json_value_inside(n->is[ADDRESS]).len > 0 ? n->is[ADDRESS]
                                                          : n->is[HOST];
        (void)snprintf(n->name,
                       sizeof(n->name),
                       "%.*s (%.*s)",
                       HEALTH_NAME(n->is[NODE]),
                       HEALTH_NAME(place));
    }
}

/* A late link also delays what the peer announces, so its lag then seems to
 * grow. That does not count against a peer that reports its own fitness. */
static void read_peers(struct health *h, struct health_node *n)
{
    struct bytes peer;
    struct json j;

    json_value_items(&j, n->is[PEERS]);
    while (json_value_item(&j, &peer)) {
        struct bytes id = json_value_find(peer, "node");
        uint64_t behind_ms = json_value_number_at(peer, "behind_ms");
        bool late = json_value_true(json_value_find(peer, "late"));
        bool open = json_value_is(json_value_find(peer, "link"), "open");

        for (size_t i = 0; open && i < h->node_count; i++) {
            struct health_node *other = &h->nodes[i];

            if (bytes_equal(other->is[NODE], id)) {
                n->links |= UINT64_C(1) << i;
                n->linked = other->linked = true;
                if (!late || other->is[PUBLISH_READINESS].len == 0) {
                    other->behind_ms = larger(other->behind_ms, behind_ms);
                }
            }
        }
    }
}

static void check_state(struct health *h, const struct health_node *n)
{
    uint64_t seconds = json_value_number(n->is[SINCE]) / 1000;

    if (json_value_is(n->is[STATE], "dead")) {
        ADD_ERROR(n,
                  "node_dead",
                  "Node %s has been dead for %" PRIu64
                  " s: it has exited, is frozen or is cut off. Start it, "
                  "or remove it with 'weir cluster forget'.",
                  n->name,
                  seconds);
    } else if (json_value_is(n->is[STATE], "suspect") && !n->responded) {
        ADD_ERROR(
            n, "node_suspect", "Node %s does not respond to probes.", n->name);
    } else if (json_value_is(n->is[STATE], "left")) {
        ADD_WARNING(
            n,
            "node_left",
            "Node %s was stopped %" PRIu64
            " s ago. Start it, or remove it with 'weir cluster forget'.",
            n->name,
            seconds);
    } else if (n->alive && !n->linked && h->member_count > 2) {
        /* Of two nodes without a link, neither is the likelier cause. */
        ADD_ERROR(n,
                  "node_unlinked",
                  "Node %s has no link to any other node. Check the "
                  "network between them, and that all of them run.",
                  n->name);
    }
}

static void check_lag(struct health *h, const struct health_node *n)
{
    if (!n->sick && n->alive && n->behind_ms > h->behind_ms_max) {
        ADD_ERROR(n,
                  "node_behind",
                  "Node %s lacks an event that is %.1f s old.",
                  n->name,
                  (double)n->behind_ms / 1000);
    }
}

/* `state` continues "The disk of node N". */
static void add_disk(const struct health_node *n,
                     const char *code,
                     const char *state)
{
    ADD_ERROR(n, code, "The disk of node %s %s.", n->name, state);
}

/* A missing link is reported as such. If a report is late, the node's pings
 * still tell its fitness. */
static void check_missing(const struct health_node *n, struct bytes missing)
{
    struct bytes entry;
    struct json j;

    json_value_items(&j, missing);
    while (n->alive && json_value_item(&j, &entry)) {
        struct bytes reason = json_value_find(entry, "reason");
        struct bytes message = json_value_find(entry, "message");
        /* The survey may have lost a link that has been replaced since. */
        bool unlinked = json_value_is(reason, "unlinked");
        bool late = json_value_is(reason, "timeout") ||
                    (unlinked && json_value_is(n->is[LINK], "open"));

        if (!bytes_equal(json_value_find(entry, "node"), n->is[NODE])) {
            continue;
        }
        if (json_value_is(reason, "disk_stalled")) {
            add_disk(n, "disk_stalled", STALLED);
        } else if (json_value_true(n->is[DISK_SLOW]) && late) {
            add_disk(n, "disk_slow", "is so slow that it delays the report");
        } else if (json_value_true(n->is[UNFIT]) && late) {
            ADD_ERROR(n, "not_ready", NOT_READY, n->name, BEHIND);
        } else if (late || !unlinked) {
            ADD_ERROR(n,
                      "node_unresponsive",
                      "Node %s did not report its state: %.*s.",
                      n->name,
                      HEALTH_NAME(message));
        }
    }
}

static bool lacks_link(const struct health_node *n, size_t other)
{
    return n->responded && (n->links >> other & 1) == 0;
}

static void check_links(struct health *h, size_t index)
{
    const struct health_node *a = &h->nodes[index];

    for (size_t i = index + 1; a->alive && i < h->node_count; i++) {
        const struct health_node *b = &h->nodes[i];

        if (b->alive && (lacks_link(a, i) || lacks_link(b, index))) {
            health_list_add(
                &h->list,
                HEALTH_ERROR,
                "link_missing",
                (struct health_about){.node = a->is[NODE], .peer = b->is[NODE]},
                "Nodes %s and %s have no link.",
                a->name,
                b->name);
        }
    }
}

static const char *unready_cause(struct bytes status)
{
    if (json_value_is(status, "alone")) {
        return "it has not reached any other node of its cluster";
    }
    if (json_value_is(status, "behind")) {
        return BEHIND;
    }
    if (json_value_is(status, "disk")) {
        return "its disk is slow, hung or was recently full";
    }
    if (json_value_is(status, "version")) {
        return "its peers run an incompatible release; see the manual's page "
               "on upgrading";
    }
    return json_value_is(status, "javascript")
               ? "a namespace has JavaScript handlers, and weir-js is missing"
               : "see its /readyz";
}

/* The causes that have a code of their own are listed only under that code. */
static void check_service(const struct health_node *n)
{
    struct bytes status = n->is[PUBLISH_READINESS];
    bool clock = json_value_is(status, "clock");
    bool copies = json_value_is(status, "copies");
    bool disk = json_value_is(status, "disk") &&
                (json_value_true(n->is[DISK_STALLED]) ||
                 gauge(n, "log_write_failing") > 0);

    if (status.len > 0 && !json_value_is(status, "ok") && !clock && !copies &&
        !disk) {
        ADD_ERROR(n, "not_ready", NOT_READY, n->name, unready_cause(status));
    }
    if (clock || gauge(n, "cluster_clock_wrong") > 0) {
        ADD_ERROR(n,
                  "clock_wrong",
                  "Node %s refuses publishes: its clock differs from the other "
                  "nodes.",
                  n->name);
    }
    if (copies || gauge(n, "copies_in_reach") < gauge(n, "copies_needed")) {
        ADD_ERROR(n,
                  "too_few_copies",
                  "Node %s refuses publishes: it reaches too few nodes for the "
                  "required copies.",
                  n->name);
    }
}

static void check_disk(const struct health_node *n)
{
    uint64_t size = gauge(n, "disk_size_bytes");
    uint64_t left = gauge(n, "disk_free_bytes");
    uint64_t corrupt = gauge(n, "log_corrupt_records");

    if (json_value_true(n->is[DISK_FAILED])) {
        add_disk(n,
                 "disk_failed",
                 "has failed or lost its data files, so the node has exited. "
                 "See log.failed in its log");
    } else if (json_value_true(n->is[DISK_STALLED])) {
        add_disk(n, "disk_stalled", STALLED);
    } else if (gauge(n, "log_write_failing") > 0) {
        add_disk(n, "disk_full", "is full or failing, and refuses events");
    } else if (size > 0 && left < DISK_FULL_BYTES) {
        add_disk(n, "disk_full", "is full");
    } else if (gauge(n, "disk_slow") > 0) {
        ADD_WARNING(n,
                    "disk_slow",
                    "The disk of node %s is slow: its writes take more "
                    "than half a second.",
                    n->name);
    }
    if (corrupt > 0) {
        ADD_WARNING(n,
                    "log_corrupt",
                    "The log of node %s has corrupt records (%" PRIu64
                    "). List them with 'weir log --check'.",
                    n->name,
                    corrupt);
    }
    if (gauge(n, "log_forks") > 0) {
        ADD_WARNING(n,
                    "forked",
                    "Node %s reports a gap for events that their origin "
                    "lost and continued without. See cluster.forked in its "
                    "log.",
                    n->name);
    }
}

/* Nodes send only the figures of their capacity entries, which keeps a survey
 * small. The asked node words them. */
static const struct capacity_row unknown_row = {
    .resource = "unknown",
    .subject = "A resource",
    .remedy = "That node runs a newer release; ask it for details"};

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

/* `n` is NULL for an entry of the whole cluster. */
static void add_problem(struct health_list *list,
                        const struct capacity_entry *e,
                        const struct health_node *n)
{
    const struct capacity_row *row = e->row;
    struct health_about about = {.resource = row->resource, .name = e->name};
    char text[CAPACITY_TEXT_BYTES];

    if (n != NULL) {
        about.node = n->is[NODE];
    }
    capacity_describe(e, n != NULL ? n->name : NULL, text);
    health_list_add(list,
                    row->fatal && e->used >= e->limit ? HEALTH_ERROR
                                                      : HEALTH_WARNING,
                    row->code != NULL ? row->code : "capacity_low",
                    about,
                    "%s. %s.",
                    text,
                    row->remedy);
}

/* List the node's own problems, and collect those of the cluster in
 * `h->shared`. `disk_failed`: that is listed already. */
static void check_capacity(struct health *h,
                           const struct health_node *n,
                           bool disk_failed)
{
    CLEANUP(capacity_list_done) struct capacity_list own = {0};
    bool unprotected = gauge(n, "resume_unprotected") > 0;

    read_warnings(n->is[CAPACITY], &own);
    for (size_t i = 0; i < own.count; i++) {
        const struct capacity_entry *e = &own.entries[i];

        /* What has run out is not also running out. */
        if (!capacity_warns(e) ||
            (disk_failed && strcmp(e->row->resource, "volume") == 0) ||
            (unprotected && strcmp(e->row->resource, "resume") == 0)) {
            continue;
        }
        if (e->row->shared) {
            h->shared.row = e->row;
            capacity_add(&h->shared, e);
        } else {
            add_problem(&h->list, e, n);
        }
    }
}

/* Every node reports each source, and the worst report counts. */

struct health_source {
    struct bytes name;
    struct bytes stopped; /* the entry of a node that says so */
    struct bytes down;
    size_t down_count;
    bool slow;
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
    s->slow |= json_value_true(json_value_find(json, "slow"));
    s->lag_ms = larger(s->lag_ms, json_value_number(is[2]));
    if (json_value_given(is[3])) {
        s->publish_failure = is[3];
        s->failing_count++;
    }
    if (json_value_is(is[1], "stopped")) {
        s->stopped = json;
    } else if (json_value_is(is[1], "down") &&
               !json_value_is(json_value_find(json, "reason"),
                              HEALTH_SOURCE_STARTING)) {
        s->down = json;
        s->down_count++;
    }
}

static void check_source(struct health *h,
                         const struct health_source *s,
                         size_t node_count)
{
    const struct health_about about = {.source = s->name};
    AUTO_FREE char *given = json_value_string(
        json_value_find(s->stopped.len > 0 ? s->stopped : s->down, "reason"));
    const char *reason = given != NULL ? given : "unknown reason";
    bool everywhere = s->down_count >= node_count;

    if (s->stopped.len > 0) {
        health_list_add(&h->list,
                        HEALTH_ERROR,
                        "source_stopped",
                        about,
                        "The source of %.*s has a stopped partition: %s.",
                        HEALTH_NAME(s->name),
                        reason);
        return;
    }
    if (s->down_count > 0) {
        health_list_add(&h->list,
                        everywhere ? HEALTH_ERROR : HEALTH_WARNING,
                        "source_down",
                        about,
                        "The source of %.*s is down on %zu of %zu nodes: %s.",
                        HEALTH_NAME(s->name),
                        s->down_count,
                        node_count,
                        reason);
    } else if (s->slow) {
        health_list_add(
            &h->list,
            HEALTH_WARNING,
            "source_slow",
            about,
            "The engine of %.*s takes more than a second to respond.",
            HEALTH_NAME(s->name));
    }
    if (!everywhere && s->lag_ms > h->behind_ms_max) {
        health_list_add(&h->list,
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

/* `arrays` has the "sources" of each node that responded. */
static void check_sources(struct health *h,
                          const struct bytes *arrays,
                          size_t node_count)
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
        check_source(h, &all->list[i], node_count);
        check_publishes(&h->list, &all->list[i], node_count);
    }
}

/* `nodes` is the array of all nodes' reports. */
static void health_flows_topics(struct health_list *list, struct bytes nodes)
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

static void check_sink(struct health *h, struct bytes json)
{
    const struct health_about about = {.sink = json_value_find(json, "name")};
    struct bytes state = json_value_find(json, "state");
    uint64_t lag_ms = json_value_number_at(json, "lag_ms");
    uint64_t parked = json_value_number_at(json, "parked");

    if (json_value_is(state, "failing")) {
        health_list_add(&h->list,
                        HEALTH_WARNING,
                        "sink_failing",
                        about,
                        "Sink %.*s is failing. Its latest attempts show why.",
                        HEALTH_NAME(about.sink));
    } else if (json_value_is(state, "waiting") &&
               json_value_true(json_value_find(json, "has_reason"))) {
        health_list_add(&h->list,
                        HEALTH_WARNING,
                        "sink_failing",
                        about,
                        "Sink %.*s cannot run. Its status shows why.",
                        HEALTH_NAME(about.sink));
    } else if (json_value_is(state, "paused")) {
        health_list_add(&h->list,
                        HEALTH_WARNING,
                        "sink_paused",
                        about,
                        "Sink %.*s is paused.",
                        HEALTH_NAME(about.sink));
    } else if (lag_ms > h->behind_ms_max) {
        health_list_add(&h->list,
                        HEALTH_WARNING,
                        "sink_behind",
                        about,
                        "Sink %.*s is %.1f s behind.",
                        HEALTH_NAME(about.sink),
                        (double)lag_ms / 1000);
    }
    if (parked > 0) {
        health_list_add(&h->list,
                        HEALTH_WARNING,
                        "sink_parked",
                        about,
                        "Sink %.*s has parked events (%" PRIu64 ").",
                        HEALTH_NAME(about.sink),
                        parked);
    }
}

/* A node that has neither stepped nor been down vouches for the time. */
static bool knows_time(const struct health *h)
{
    for (const struct health_node *n = h->nodes; n < h->nodes + h->node_count;
         n++) {
        if (n->responded && gauge(n, "log_clock_step_ms") == 0 &&
            gauge(n, "log_clock_downtime_ms") == 0) {
            return true;
        }
    }
    return false;
}

/* Both are warnings, because a pause or a downtime can be real. The deadline is
 * no time of day, which a wrong clock would give wrongly. */
static void check_clock(const struct health *h, const struct health_node *n)
{
    uint64_t step_ms = gauge(n, "log_clock_step_ms");
    uint64_t ms = step_ms > 0 ? step_ms : gauge(n, "log_clock_downtime_ms");
    uint64_t left_ms = gauge(n, "log_clock_grace_ms");
    uint64_t minutes = (ms + 30000) / 60000;

    if (left_ms > 0 && (step_ms > 0 || !knows_time(h))) {
        ADD_WARNING(n,
                    step_ms > 0 ? "clock_step" : "clock_downtime",
                    "The clock of node %s %s %" PRIu64 "h %" PRIu64
                    "min%s. If the clock is wrong, correct it within %" PRIu64
                    "h %" PRIu64 "min, "
                    "or events are deleted early. If it is right, do nothing.",
                    n->name,
                    step_ms > 0 ? "has stepped forward by"
                                : "shows a downtime of",
                    minutes / 60,
                    minutes % 60,
                    step_ms > 0 ? "" : ", so the node hides events as expired",
                    left_ms / 3600000,
                    left_ms / 60000 % 60);
    }
}

static void check_resources(struct health *h, const struct health_node *n)
{
    size_t errors = h->list.counts[HEALTH_ERROR];
    uint64_t unprotected = gauge(n, "resume_unprotected");
    uint64_t waiting = gauge(n, "rechecks_failing");
    uint64_t files_max = gauge(n, "process_max_fds");

    check_disk(n);
    check_clock(h, n);
    if (waiting > 0) {
        ADD_WARNING(n,
                    "recheck_failing",
                    "Node %s has readers that wait for a recheck (%" PRIu64
                    "), because onSubscribe or the authorizer is unavailable.",
                    n->name,
                    waiting);
    }
    if (unprotected > 0) {
        ADD_WARNING(n,
                    "resume_unprotected",
                    "Node %s has subscriptions that cannot be resumed (%" PRIu64
                    "). See resume.refused in its log for the limit.",
                    n->name,
                    unprotected);
    }
    check_capacity(h, n, h->list.counts[HEALTH_ERROR] > errors);
    if (files_max > 0 &&
        gauge(n, "process_open_fds") + DESCRIPTORS_SPARE > files_max) {
        ADD_ERROR(n,
                  "descriptors_exhausted",
                  "Node %s is out of file descriptors, and cannot accept "
                  "or open connections.",
                  n->name);
    }
}

static void check_node(struct health *h, size_t index, struct bytes missing)
{
    struct health_node *n = &h->nodes[index];
    size_t errors = h->list.counts[HEALTH_ERROR];

    check_state(h, n);
    check_missing(n, missing);
    check_service(n);
    check_resources(h, n);
    n->sick = h->list.counts[HEALTH_ERROR] > errors;
    check_lag(h, n);
    check_links(h, index);
}

static void check_backends(struct health *h,
                           const struct bytes *arrays,
                           size_t count)
{
    struct backend_report r = {0};

    backend_report_merge(arrays, count, &r);
    for (size_t i = 0; i < r.count; i++) {
        const struct backend_report_problem *p = &r.problems[i];
        const char *advice = json_value_is(p->kind, BACKEND_WATCH_HANDLER)
                                 ? " See handler.failed in the log."
                                 : " See auth.failed in the log.";

        health_list_add(&h->list,
                        p->failing ? HEALTH_ERROR : HEALTH_WARNING,
                        p->failing ? "backend_failing" : "backend_slow",
                        (struct health_about){.name = p->name},
                        "The %.*s %s %s on %zu of %zu nodes.%s",
                        HEALTH_NAME(p->kind),
                        p->name,
                        p->failing ? "fails" : "takes over a second",
                        p->node_count,
                        count,
                        p->failing ? advice : "");
    }
}

static void check_shared(struct health *h)
{
    const struct health_node *first = NULL;
    const struct health_node *different = NULL;
    const struct health_node *faulty = NULL;

    for (const struct health_node *n = h->nodes; n < h->nodes + h->node_count;
         n++) {
        if (n->is[VERSION].len == 0) {
            continue;
        }
        first = first != NULL ? first : n;
        different =
            bytes_equal(n->is[VERSION], first->is[VERSION]) ? different : n;
        faulty = gauge(n, "catalog_faults") > 0 ? n : faulty;
        if (gauge(n, "retention_held") > 0) {
            ADD_ERROR(n,
                      "retention_held",
                      "The file of node %s would delete stored events, so the "
                      "former retention still applies. Correct the file, "
                      "or " CONFIG_SNAPSHOT_CONFIRM ".",
                      n->name);
        }
    }
    if (different != NULL) {
        ADD_WARNING(different,
                    "versions_differ",
                    "Node %s runs version %.*s, and node %s runs %.*s.",
                    different->name,
                    HEALTH_NAME(different->is[VERSION]),
                    first->name,
                    HEALTH_NAME(first->is[VERSION]));
    }
    if (faulty != NULL) {
        ADD_WARNING(faulty,
                    "catalog_fault",
                    "Node %s cannot use some configured resources. See "
                    "catalog.fault in its log.",
                    faulty->name);
    }
}

static void check_config(struct health *h, struct bytes stats)
{
    struct bytes name;
    struct json j;

    for (json_value_items(&j, json_value_find(stats, "undeclared"));
         json_value_item(&j, &name);) {
        health_list_add(
            &h->list,
            HEALTH_WARNING,
            "namespace_undeclared",
            (struct health_about){0},
            "Namespace %.*s has events, but is no longer declared. "
            "Declare it again before they expire, if you need them.",
            HEALTH_NAME(name));
    }
    if (json_value_is(json_value_at(stats, "upgrade.state"), "held")) {
        health_list_add(&h->list,
                        HEALTH_WARNING,
                        "upgrade_held",
                        (struct health_about){0},
                        "The upgrade is not final. Remove upgrade.hold once "
                        "you no longer need to roll back.");
    }
}

void health_write(struct bytes stats,
                  uint64_t behind_ms_max,
                  struct buffer *out)
{
    static const char *const names[] = {
        "time_ms", "nodes", "missing", "sinks", NULL};
    AUTO_FREE struct health *h = alloc_zero(sizeof(*h));
    struct bytes sources[NODES_MAX] = {{0}};
    struct bytes backends[NODES_MAX] = {{0}};
    size_t responded = 0;
    bool all_sick = true;
    struct bytes is[4];
    struct bytes sink;
    struct json j;

    (void)json_value_pick(stats, names, is);
    health_list_init(&h->list);
    h->behind_ms_max = behind_ms_max;
    h->now_ms = json_value_number(is[0]);
    read_nodes(h, is[1], is[2]);
    for (size_t i = 0; i < h->node_count; i++) {
        read_peers(h, &h->nodes[i]);
    }
    for (size_t i = 0; i < h->node_count; i++) {
        check_node(h, i, is[2]);
        all_sick &= h->nodes[i].sick || !h->nodes[i].responded;
    }
    for (struct health_node *n = h->nodes; n < h->nodes + h->node_count; n++) {
        if (n->responded && (!n->sick || all_sick)) {
            backends[responded] = n->is[BACKENDS];
            sources[responded++] = n->is[SOURCES];
        }
    }
    for (size_t i = 0; i < h->shared.count; i++) {
        add_problem(&h->list, &h->shared.entries[i], NULL);
    }
    capacity_list_done(&h->shared);
    check_backends(h, backends, responded);
    check_shared(h);
    check_config(h, stats);
    check_sources(h, sources, responded);
    health_flows_topics(&h->list, is[1]);
    for (json_value_items(&j, is[3]); json_value_item(&j, &sink);) {
        check_sink(h, sink);
    }
    health_list_end(&h->list, out);
}
