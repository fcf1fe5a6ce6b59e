/* SPDX-License-Identifier: Apache-2.0 */
/* The messages "subscribe" and "unsubscribe". */
#ifndef NODE_WS_WS_SUBSCRIBE_H
#define NODE_WS_WS_SUBSCRIBE_H

#include "base/moment.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/problem.h"

struct client;

/* PROBLEM_NONE: it is answered, or will be; else nothing was said. */
enum problem ws_subscribe(struct client *c, const struct client_msg *msg);

/* Answers, either way. */
void ws_subscribe_end(struct client *c, const struct client_msg *msg);

#endif
