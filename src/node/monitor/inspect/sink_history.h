/* SPDX-License-Identifier: Apache-2.0 */
/* GET /sinks/attempts: the latest requests of one sink, from every node that
 * has run it, the newest first (doc/reference/sinks.md). */
#ifndef NODE_MONITOR_INSPECT_SINK_HISTORY_H
#define NODE_MONITOR_INSPECT_SINK_HISTORY_H

#include "base/moment.h"
#include "proto/appsync/problem.h"
#include "src/node/survey/survey.h"

struct client;
struct grant;

/* A list (survey_list.h) whose question also has "name", and "admin" if the
 * caller may see response bodies. */
extern const struct survey_topic sink_history_topic;

enum problem sink_history_get(struct client *client,
                              struct moment now,
                              const struct grant *grant);

#endif
