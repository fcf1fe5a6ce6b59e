/* SPDX-License-Identifier: Apache-2.0 */
/* How sinks are, as any shard of any node can tell from their records. */
#ifndef NODE_SINK_SINK_STATUS_H
#define NODE_SINK_SINK_STATUS_H

#include "base/buffer.h"

struct shard;

/* Append {"sinks":[..]}: of all, or of the one of that name with its
 * definition. */
void sink_status_print(struct shard *shard,
                       const char *name,
                       struct buffer *out);

/* Append those of METRICS_TOLD_MAP that are of sinks. */
void sink_status_metrics(struct shard *shard, struct buffer *out);

#endif
