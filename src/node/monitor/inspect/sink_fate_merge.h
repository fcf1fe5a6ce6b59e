/* SPDX-License-Identifier: Apache-2.0 */
/* Combines what several nodes say about an event's sinks (sink_fate.h). */
#ifndef NODE_MONITOR_INSPECT_SINK_FATE_MERGE_H
#define NODE_MONITOR_INSPECT_SINK_FATE_MERGE_H

#include "base/buffer.h"

/* Append one array for the arrays of several shards or nodes. Other values are
 * skipped. The result can be merged again. */
void sink_fate_merge(const struct bytes *arrays,
                     size_t count,
                     struct buffer *out);

#endif
