/* SPDX-License-Identifier: Apache-2.0 */
/* What operators see of backend_watch.h: a node's metrics, its part of GET
 * /cluster/stats, and the cluster's problems. The reason for a failure is only
 * in the log, because a monitor may not see it. */
#ifndef NODE_MONITOR_HEALTH_BACKEND_REPORT_H
#define NODE_MONITOR_HEALTH_BACKEND_REPORT_H

#include "base/buffer.h"
#include "src/node/common/backend_watch.h"
#include "src/node/common/call.h"

#define BACKEND_REPORT_PROBLEMS_MAX 32 /* of a cluster */

/* Count and time a returned call if it `is_write`. Such a backend is never
 * reported as failing or slow. */
void backend_report_call(struct backend_watch *w,
                         const struct call *call,
                         uint64_t now_ms);

void backend_report_metrics(struct backend_watch *w,
                            uint64_t now_ms,
                            struct buffer *out);

/* Append the member "backends", which lists those with a problem, the failing
 * ones first. It begins no item beyond `bytes_max`. */
void backend_report_stats(struct backend_watch *w,
                          uint64_t now_ms,
                          size_t bytes_max,
                          struct buffer *out);

struct backend_report_problem {
    struct bytes kind; /* a borrowed JSON string */
    char name[BACKEND_NAME_BYTES_MAX];
    size_t node_count; /* that report this state */
    bool failing;      /* otherwise slow */
};

struct backend_report {
    struct backend_report_problem problems[BACKEND_REPORT_PROBLEMS_MAX];
    size_t count;
};

/* Fill a zeroed report with one problem for each backend, the failing ones
 * first. `arrays` has the "backends" of each node that responded. */
void backend_report_merge(const struct bytes *arrays,
                          size_t node_count,
                          struct backend_report *ret);

#endif
