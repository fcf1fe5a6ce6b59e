/* SPDX-License-Identifier: Apache-2.0 */
/* The event that a question is about, as far as its identifier and this node's
 * configuration describe it.
 *
 *     {"identifier": UUID, "user": U, "admin": true, "channel": SCOPED}
 *
 * Only the second survey has the channel, which the first has found. */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_EVENT_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_EVENT_H

#include "base/bytes.h"
#include "base/event/vector.h"
#include "proto/appsync/channel_name.h"

struct config_snapshot;
struct shard_options;
struct source_rules;

struct explain_event {
    uint8_t identifier[16];
    bool named; /* it has an origin and a sequence, so a log can have it */
    struct vector_entry name;
};

/* False: the question has no valid identifier. */
bool explain_event_read(struct bytes question, struct explain_event *ret);

/* The member "channel" of a question or a part. False: it has no valid one. */
bool explain_event_channel(struct bytes object, struct channel_name *ret);

/* Whether this node's log had come as far as the event when the node started.
 */
bool explain_event_inherited(const struct explain_event *event,
                             const struct shard_options *options);

/* The source whose partition is the event's origin; NULL: none is configured.
 */
const struct source_rules *explain_event_source(
    const struct explain_event *event,
    const struct config_snapshot *config,
    size_t *ret_partition);

#endif
