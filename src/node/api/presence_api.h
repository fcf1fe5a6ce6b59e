/* SPDX-License-Identifier: Apache-2.0 */
/* GET /event/presence?channel=: who is there, for whoever may subscribe. */
#ifndef NODE_API_PRESENCE_API_H
#define NODE_API_PRESENCE_API_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;

enum problem presence_api(struct client *client, struct moment now);

#endif
