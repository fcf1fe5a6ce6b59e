/* SPDX-License-Identifier: Apache-2.0 */
/* The survey behind GET /connections: a paged list, newest first. The question
 * has the route's parameters, all as strings but "limit" and "skip". */
#ifndef NODE_MONITOR_INSPECT_CONNECTION_LIST_H
#define NODE_MONITOR_INSPECT_CONNECTION_LIST_H

#include "src/node/survey/survey_ask.h"

/* The subscriptions that an item shows, unless its ID was asked for. */
#define CONNECTION_LIST_SUBSCRIPTIONS_MAX 20

extern const struct survey_topic connection_list_topic;

/* For a value of "state": connection_filter.kinds, or 0 if it is unknown. */
unsigned connection_list_kinds(struct bytes state);

survey_ask_done connection_list_show;

#endif
