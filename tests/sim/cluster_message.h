/* SPDX-License-Identifier: Apache-2.0 */
/* What a node says to a client, as the members of its JSON: at whatever depth,
 * without their quotes, of len 0 where there is none. An event that is an
 * object (cluster_filter.h) counts as one value. No other string of a simulated
 * cluster has a quote in it. */
#ifndef TESTS_SIM_CLUSTER_MESSAGE_H
#define TESTS_SIM_CLUSTER_MESSAGE_H

#include "proto/appsync/client_msg.h"
#include "tests/sim/cluster_view.h"

struct message {
    struct bytes text; /* all of it */
    struct bytes type;
    struct bytes id;
    struct bytes event;
    struct bytes channel;
    struct bytes cursor;
    struct bytes next;
    struct bytes previous;
    struct bytes error_type;
    struct bytes sentence;
    struct view_gap gap;
    struct bytes identifiers[CLIENT_MSG_EVENTS_MAX];
    size_t identifier_count;
};

void message_read(struct bytes text, struct message *ret);

/* What stands before the first `end`, and `rest` is what follows that; false:
 * there is none. */
bool message_split(struct bytes *rest, const char *end, struct bytes *ret);

/* The same for a list of events: an `end` within an event does not count. */
bool message_split_item(struct bytes *rest, char end, struct bytes *ret);

#endif
