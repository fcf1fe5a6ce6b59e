/* SPDX-License-Identifier: Apache-2.0 */
/* From an engine's record to an event. The result depends on the record and the
 * source alone, never on a node's limits, so all clusters agree on it. */
#ifndef NODE_SOURCE_SOURCE_RECORD_H
#define NODE_SOURCE_SOURCE_RECORD_H

#include "base/event/event.h"
#include "src/node/config/source_rules.h"

/* The event in the body of a RECORD frame, with one reference and without a
 * name. NULL: the record is bad, and `ret_reason` is a constant sentence. */
struct event *source_record_event(const struct source_rules *rules,
                                  struct bytes body,
                                  const char **ret_reason);

/* Whether that reason is only one of weir's limits. The producer then meant the
 * record as an event, so readers must learn that they miss it. */
bool source_record_is_loss(const char *reason);

/* With `publish`, a channel has one partition, and its cursors list no other.
 * Whether the event was read from another one. */
bool source_record_misplaced(const struct source_rules *rules,
                             const struct event *event,
                             uint32_t partition);

/* With `publish`, whether the record's key is only a part of the channel. */
bool source_record_shares_key(const struct source_rules *rules,
                              const struct event *event);

/* A hash of all that an event takes from its record, except the end mark. An
 * older release stores the event without it, and the partition must not stop
 * when a newer one compares that event with the record. */
uint64_t source_record_digest(const struct event *event);

#endif
