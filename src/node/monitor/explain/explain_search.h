/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the events of a time range, as a paged list (survey_list.h), oldest
 * first. It is the second form of the question of explain_topic.h:
 *
 *     {"since_ms": MS, "until_ms": MS, "channel": PATTERN, "user": U, "api": A}
 *
 * Without a channel, a shard searches the channels that its records of the user
 * name. An item is {"order", "identifier", "channel": SCOPED, "time_ms"}.
 * Erased events are left out. A part also counts patterns:
 *
 *     searched  those that the shard has searched
 *     omitted   those that it had no room for
 *     trimmed   those whose events of that time may have left the log
 *
 * The search can miss events of a source whose timestamps are far out of order.
 * The response warns if it may be incomplete. */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_SEARCH_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_SEARCH_H

#include "src/node/survey/survey_list.h"

/* Hexadecimal digits: 12 of the time, and 32 of the event's name. */
#define EXPLAIN_SEARCH_ORDER_LEN 44

struct explain_search;

extern const struct survey_list_kind explain_search_kind;

/* The time in an item's "order"; 0 for any other text. */
uint64_t explain_search_time(struct bytes order);

/* As survey_topic.step. The first step allocates `*state`. */
bool explain_search_step(struct explain_search **state,
                         struct shard *shard,
                         struct survey_part *part);
void explain_search_free(struct explain_search *search); /* accepts NULL */

#endif
