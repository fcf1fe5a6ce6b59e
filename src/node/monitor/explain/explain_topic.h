/* SPDX-License-Identifier: Apache-2.0 */
/* The survey about one event; explain_event.h has its question. A part has
 * these members, each of which may be absent:
 *
 *     nodes        a verdict of each node's log
 *     records      the event's channel, size and time, from a node that has it
 *     handled      what a handler did, from the shard that took the publish
 *     sinks        see sink_fate.h; only if the question has the channel
 *     connections  see explain_user.h; only with the channel and a user
 *     restarted    how many nodes had the event before their last start
 *
 * A merge joins the arrays, adds the counts, and keeps the latest times.
 * explain_search.h describes the question that finds events. */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_TOPIC_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_TOPIC_H

#include "src/node/survey/survey.h"

extern const struct survey_topic explain_topic;

#endif
