/* SPDX-License-Identifier: Apache-2.0 */
/* One item of GET /connections, as JSON. */
#ifndef NODE_MONITOR_INSPECT_CONNECTION_ROW_H
#define NODE_MONITOR_INSPECT_CONNECTION_ROW_H

#include "src/node/monitor/inspect/connection_walk.h"

#define CONNECTION_ROW_ORDER_LEN 32

/* The item's key in the list: hex digits, lowest for the newest. */
void connection_row_order(const struct shard *shard,
                          const struct client_record *record,
                          char ret[CONNECTION_ROW_ORDER_LEN]);

/* Print the item into an empty buffer. Subscriptions that would make it exceed
 * SURVEY_LIST_BYTES_MAX count as omitted. Only an admin gets filters' texts. */
void connection_row_print(const struct shard *shard,
                          const struct connection_item *item,
                          const char order[CONNECTION_ROW_ORDER_LEN],
                          bool admin,
                          struct buffer *out);

#endif
