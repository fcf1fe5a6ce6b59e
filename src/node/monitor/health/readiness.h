/* SPDX-License-Identifier: Apache-2.0 */
/* Whether clients should be sent to this node. GET /readyz, /readyz/publish,
 * the metrics and the node's report for the status all take it from here.
 *
 * An unfit node (fitness.h) always fails the check for publishers. It fails the
 * one for all clients only if its disk or its lag is the cause and a peer is
 * fit, because the last node alive must keep serving readers. For a lag, it
 * must also be isolated: if all links are congested, each node takes its peers
 * for fit until their pings arrive. */
#ifndef NODE_MONITOR_HEALTH_READINESS_H
#define NODE_MONITOR_HEALTH_READINESS_H

#include <stdbool.h>

struct shard;

/* Both texts are static, and need no escaping in JSON. */
struct readiness {
    const char *status;  /* one word; "ok" if the node is ready */
    const char *message; /* NULL if the node is ready */
};

struct readiness readiness_of(const struct shard *shard, bool publishes);

#endif
