/* SPDX-License-Identifier: Apache-2.0 */
/* One sample of `weir top`, as --json prints it: what happened between two
 * responses of GET /cluster/stats.
 *
 * A node's rates use its own monotonic clock. After a restart they count from
 * its start, and a node that is missing from either response has none. A
 * percentile is the upper bound of its bucket, or null above the last bound. */
#ifndef CLI_MONITOR_TOP_SAMPLE_H
#define CLI_MONITOR_TOP_SAMPLE_H

#include "base/buffer.h"

/* Each input is valid JSON or empty. `channels` is from GET /channels. */
void top_sample_write(struct bytes before,
                      struct bytes now,
                      struct bytes channels,
                      struct buffer *out);

#endif
