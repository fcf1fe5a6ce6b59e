/* SPDX-License-Identifier: Apache-2.0 */
/* What WebSockets and event streams do, as events of /weir/connections, where
 * there is that namespace (doc/reference/presence.md). Nobody waits for them:
 * those that the log does not take are counted, and the next one says how many
 * they were.
 */
#ifndef NODE_PRESENCE_CONNECTION_EVENT_H
#define NODE_PRESENCE_CONNECTION_EVENT_H

#include "base/bytes.h"

struct client;
struct grant;
struct subscription;

/* The other events are published only for a client that had this one. */
void connection_event_connected(struct client *client,
                                const struct grant *grant);

/* `type`: "subscribed", "unsubscribed"; one event for each of its channels. */
void connection_event_subscription(const struct subscription *s,
                                   const char *type);

/* Why it ends, with a code of RFC 6455, 7.4; the first that is said holds. */
void connection_event_goodbye(struct client *client,
                              uint16_t code,
                              struct bytes reason);

void connection_event_disconnected(struct client *client);

#endif
