/* SPDX-License-Identifier: Apache-2.0 */
/* The table of everything that fills or expires. A row there is all that the
 * status, the console, the metrics and the node's log need. A row's limit is
 * the point at which the first request is refused or the first event is lost.
 * tests/e2e/capacity.test fails for a row that no test takes to that point. */
#ifndef NODE_MONITOR_HEALTH_CAPACITY_TABLE_H
#define NODE_MONITOR_HEALTH_CAPACITY_TABLE_H

#include "base/event/usage.h"
#include "src/node/monitor/health/capacity.h"

struct capacity_certificate {
    char name[CAPACITY_NAME_BYTES];
    uint64_t start_s; /* Unix time */
    uint64_t expiry_s;
};

struct capacity_inputs {
    uint64_t now_ms; /* Unix time */
    struct metrics *const *metrics;
    size_t metrics_count;

    /* Of the log, whose gauges lag by a second. */
    struct usage_values values;
    uint64_t window_bytes;
    uint64_t record_bytes;

    const struct config_snapshot *config;
    struct registry *registry;
    struct roster *roster;
    struct resume_store *resumes;
    struct keys_in_use *keys;
    const struct intake *queue;
    const struct intake *unfinished;
    const struct intake *responses;
    const struct vector *have;                /* the log's version vector */
    const struct usage_namespace *namespaces; /* in the log */
    size_t namespace_count;
    const struct capacity_certificate *certificates; /* but the node's own */
    size_t certificate_count;

    /* Figures from layers that a core cannot include. */
    uint64_t connections;
    uint64_t erasure_bytes;
    uint64_t issuers;
    uint64_t members;
    uint64_t members_max;
    uint64_t origins;
    uint64_t origins_max;
};

/* Add the entries of every row to an empty list. */
void capacity_table_measure(const struct capacity_inputs *in,
                            struct capacity_list *list);

/* NULL: this release has no such row. */
const struct capacity_row *capacity_table_find(struct bytes resource);

#endif
