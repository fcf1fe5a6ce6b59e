/* SPDX-License-Identifier: Apache-2.0 */
/* What `weir status` adds to the asked node's view from GET /cluster/stats. */
#ifndef CLI_MONITOR_STATUS_NODES_H
#define CLI_MONITOR_STATUS_NODES_H

#include "base/buffer.h"
#include "src/cli/args/options.h"

/* After an endpoint_ask() that took `request_ms`. `ret` is a new buffer; it
 * stays empty if the statistics do not come soon, and a warning says why.
 * False: the response is not from a node. */
bool status_nodes_fetch(const struct options *o,
                        uint64_t request_ms,
                        struct buffer *ret);

/* Append GET /cluster with "health", and with "host", "version", "uptime_ms",
 * "clients" and "subscriptions" for each member that responded. */
void status_nodes_join(struct bytes cluster,
                       struct bytes stats,
                       struct buffer *out);

/* Print the members of `joined`, and then the notes that follow the table in
 * the `text` of /cluster.txt. */
void status_nodes_print(struct bytes joined, struct bytes text);

/* The connections of an entry of "nodes", without the one that asked. */
uint64_t status_nodes_clients(struct bytes node);

/* The item of `array` whose member `name` has this value; len 0: none. */
struct bytes status_nodes_find(struct bytes array,
                               const char *name,
                               struct bytes value);

#endif
