/* SPDX-License-Identifier: Apache-2.0 */
/* The verdict on one subscription whose pattern covers the event's channel. */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_SUBSCRIPTION_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_SUBSCRIPTION_H

#include "base/event/event_location.h"
#include "src/node/monitor/explain/explain_event.h"
#include "src/node/monitor/explain/explain_words.h"

struct client_record;
struct connection_subscription;
struct filter_event;
struct shard;

/* The event, as the shard that judges knows it. */
struct explain_subject {
    struct shard *shard;
    const struct explain_event *event;
    const struct event_location *location;
    const struct channel_name *channel;
    uint64_t time_ms;

    /* For filters. NULL: the node does not have it. */
    struct filter_event *content;
    bool end; /* it ends a stream, and so passes every filter */
};

/* A user's verdict follows the finding of the highest weight; among equals, the
 * one that is nearest to the event in time. */
enum explain_weight {
    EXPLAIN_WEIGHT_UNRELATED,
    EXPLAIN_WEIGHT_NOT_SUBSCRIBED,
    EXPLAIN_WEIGHT_MISSED, /* although it was subscribed */
    EXPLAIN_WEIGHT_UNKNOWN,
    EXPLAIN_WEIGHT_PENDING,
    EXPLAIN_WEIGHT_SENT,
    EXPLAIN_WEIGHT_CONFIRMED,
};

struct explain_finding {
    struct explain_verdict verdict;
    enum explain_weight weight;
    uint64_t time_ms; /* of its cause */
};

void explain_subscription(const struct explain_subject *subject,
                          const struct client_record *record,
                          const struct connection_subscription *subscription,
                          struct explain_finding *ret);

#endif
