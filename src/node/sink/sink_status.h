/* SPDX-License-Identifier: Apache-2.0 */
/* How sinks are, as any shard of any node can tell from their records. */
#ifndef NODE_SINK_SINK_STATUS_H
#define NODE_SINK_SINK_STATUS_H

#include "base/buffer.h"

struct shard;
struct sink_options;
struct sink_record;

/* Append {"sinks":[..]}: of all, or of the one of that name with its
 * definition. Only an `admin` sees what sink_redact.h hides. */
void sink_status_print(struct shard *shard,
                       const char *name,
                       bool admin,
                       struct buffer *out);

/* Append {"parked":[..]} with up to `limit` events behind the identifier
 * `after`. Only an `admin` gets their content. */
void sink_status_parked(const struct sink_record *r,
                        const char *after,
                        uint64_t limit,
                        bool admin,
                        struct buffer *out);

/* Append the members that say whether the log reaches back to a time for the
 * sink's channels: "reaches" and "oldest_ms", as far as they are known. */
void sink_status_reach(const struct shard *shard,
                       const struct sink_options *o,
                       uint64_t time_ms,
                       struct buffer *out);

/* Append those of METRICS_TOLD_MAP that are of sinks. */
void sink_status_metrics(struct shard *shard, struct buffer *out);

#endif
