/* SPDX-License-Identifier: Apache-2.0 */
/* What each sink did with one event. Every node tells what it can prove: all
 * have the cursor, the ledger and the parked events, but only the node that
 * runs a sink has its queue, and each has its own attempts.
 *
 *     {"name": "billing", "state": "retrying", "message": "...", "rank": 4,
 *      "time_ms": ..., "reason": "...", "next_try_at_ms": ...,
 *      "attempt_count": 6, "attempts": [...]}
 *
 * Of several nodes' statements, the one with the highest "rank" holds.
 *
 * Without a successful attempt, the state is unknown for an event that is older
 * than the ledger's lists (sink_ledger.h), that existed when a sink of a file
 * or template first started, or that the sink passed while it had other
 * channels. */
#ifndef NODE_MONITOR_INSPECT_SINK_FATE_H
#define NODE_MONITOR_INSPECT_SINK_FATE_H

#include "base/buffer.h"

/* The newest attempts that are listed for a sink. */
#define SINK_FATE_ATTEMPTS_MAX 5

/* Beyond this much output, sinks are listed without attempts and reasons. So
 * SINK_COUNT_MAX of them fit the part of a survey. */
#define SINK_FATE_DETAIL_BYTES_MAX ((size_t)96 << 10)

struct shard;

/* An event that subscribers get: not a duplicate. */
struct sink_fate_event {
    uint64_t origin;
    uint64_t sequence;
    struct bytes channel; /* as the log has it, with the API's prefix */
    bool admin;           /* who asks */
    uint64_t key_digest;  /* 0: it has no key, or the log lacks it */
    uint64_t time_ms;     /* 0: the log lacks it */
    bool erased;          /* by its record */
    bool superseded;
};

/* In a node's first shard; in any other it appends nothing. Append to an open
 * JSON array the object of the next sink that matches the channel; `*index`
 * begins at 0. False: no sink is left. One call is one short step. */
bool sink_fate_next(struct shard *shard,
                    const struct sink_fate_event *event,
                    size_t *index,
                    struct buffer *out);

#endif
