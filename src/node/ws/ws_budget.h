/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's budget for compressed messages that cause much more work than their
 * size on the wire (proto/ws/ws_inflate.h). All clients share it, so more
 * connections get no more. A message that exceeds what is left is postponed,
 * and its client is not read (CLIENT_WAIT_INFLATE). Postponed messages are
 * served in the order of their arrival, each once the shard has paid off the
 * one before. Meanwhile, small messages may spend an eighth of the budget from
 * a reserve. Messages that need no credit never wait. */
#ifndef NODE_WS_WS_BUDGET_H
#define NODE_WS_WS_BUDGET_H

#include <stdbool.h>

/* Even JSON that is slow to parse takes less than half a core at this rate. */
#define WS_BUDGET_BYTES_PER_MS (8 * 1024)
#define WS_BUDGET_BURST_BYTES (256 * 1024)

struct shard;

/* Call these around ws_stream_receive() for a stream with compression. With
 * `unlimited`, a postponed message has its turn and is inflated at any cost. */
void ws_budget_grant(struct shard *shard, bool unlimited);
void ws_budget_charge(struct shard *shard);

#endif
