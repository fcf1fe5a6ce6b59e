/* SPDX-License-Identifier: Apache-2.0 */
/* GET /cluster/stats: each node's counters, gauges and view of its peers, the
 * sinks, and the verdict of health.h. Counters are cumulative, so a node keeps
 * nothing for its callers: they compute rates from two responses. */
#ifndef NODE_MONITOR_HEALTH_STATS_H
#define NODE_MONITOR_HEALTH_STATS_H

#include "base/moment.h"
#include "src/node/survey/survey_ask.h"

#define STATS_BEHIND_MS_DEFAULT 30000
#define STATS_BEHIND_MS_MAX UINT64_C(86400000000)

extern const struct survey_topic stats_topic;

enum problem stats_route(struct client *client, struct moment now);

struct stats_inputs {
    struct bytes cluster; /* the asked node's GET /cluster */
    struct bytes result;  /* of the survey */
    struct bytes sinks;   /* its GET /sinks; may be empty */
    uint64_t now_ms;      /* Unix time */
    uint64_t behind_ms_max;
};

/* Write the route's response to an empty buffer. */
void stats_write(const struct stats_inputs *in, struct buffer *out);

#endif
