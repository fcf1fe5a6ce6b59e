/* SPDX-License-Identifier: Apache-2.0 */
/* Ends a connection or a subscription in a way that the client library notices
 * and, where it can, recovers from.
 *
 * AWS sends connection_error only in response to the handshake, and
 * subscribe_error only in response to a subscribe. Public clients throw on a
 * later one, or drop the subscription in silence. So a client that has used
 * none of weir's extensions (client.extended) gets a close instead, and the
 * error when it tries again.
 *
 * aws-amplify treats a subscribe_error as final. When its socket closes, it
 * fetches a fresh token and subscribes again with the same ids. So a problem
 * that a later attempt can solve always closes the connection of a
 * subscription without cursors. */
#ifndef NODE_WS_WS_END_H
#define NODE_WS_WS_END_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

#include <stdbool.h>

struct client;
struct client_msg;
struct subscription;

/* Report the problem and close. Deliveries stop at once, but the close waits
 * for the responses to accepted publishes: the client is then `leaving`, and
 * its protocol calls this again. The first problem is the one reported. */
void ws_end_connection(struct client *client,
                       struct moment now,
                       enum problem problem);

/* End a subscription that is no longer permitted, alone or with its
 * connection. */
void ws_end_subscription(struct subscription *s,
                         struct moment now,
                         enum problem problem);

/* Whether this is a subscribe in the style of aws-amplify: a UUID as its id,
 * and no request for cursors. */
bool ws_end_is_amplify_subscribe(const struct client_msg *msg);

/* Whether the client would repeat this subscribe only after a close. */
bool ws_end_needs_close(const struct client *c, const struct client_msg *msg);

/* Whether a subscribe may continue an earlier one, whose id still `exists` or
 * whose connection was lost. A new subscription on an established connection
 * does not, and must not cost the others their connection. */
bool ws_end_is_returning(const struct client *client,
                         const struct client_msg *msg,
                         bool exists);

/* Returns true if the message gets no error, because its client would never try
 * again. The client's timer then closes the connection. That takes a few
 * seconds, in which its other subscriptions catch up, and which limit the rate
 * of a client that reconnects at once. */
bool ws_end_defer_refusal(struct client *client,
                          const struct client_msg *msg,
                          enum problem problem);

/* The client's timer has fired. Returns whether that ended the connection. */
bool ws_end_after_outage(struct client *client, struct moment now);

#endif
