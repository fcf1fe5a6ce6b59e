/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes on their way past a namespace's onPublish. Those of one connection
 * are with the handler at the same time, and go on to the log in the order in
 * which they came, each channel's by themselves. */
#ifndef NODE_HANDLER_HANDLER_PUBLISH_H
#define NODE_HANDLER_HANDLER_PUBLISH_H

#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/problem.h"

struct authorization;
struct client;

/* Make and queue an authorized publish (publish_accept.h). The client's
 * protocol answers it later, whatever the handler says. */
enum problem handler_publish(struct client *client,
                             const struct authorization *auth,
                             const struct channel_name *name,
                             const struct client_msg *msg);

/* The same without the handler, for the null that ends a stream after the
 * handler has passed an event of the request. The publisher did not write that
 * event, and only timing decides whether there is one. */
enum problem handler_publish_closing(struct client *client,
                                     const struct authorization *auth,
                                     const struct channel_name *name,
                                     const struct client_msg *msg);

#endif
