/* SPDX-License-Identifier: Apache-2.0 */
/* The verdicts on the event itself and on its handler, from what all nodes have
 * responded (explain_topic.h). */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_ORIGIN_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_ORIGIN_H

#include "src/node/monitor/explain/explain_event.h"
#include "src/node/monitor/explain/explain_words.h"

/* The clocks of two nodes are taken to differ by no more than this. */
#define EXPLAIN_ORIGIN_CLOCKS_MS 2000

struct explain_origin {
    struct explain_event event;
    struct bytes result;
    const struct config_snapshot *config;
    struct bytes facts; /* its record, or else its handler's; may be empty */
    struct channel_name channel; /* len 0: not known */
    uint64_t time_ms;            /* 0: not known */
    bool recorded;               /* a log has it */
    bool incomplete;             /* a node has not responded */
    struct explain_verdict verdict;
};

/* `event`, `result` and `config` are set; this fills in the rest. */
void explain_origin_judge(struct explain_origin *o);

/* Append the members "event", "nodes" and "handler" to the response. */
void explain_origin_write(const struct explain_origin *o, struct buffer *out);

#endif
