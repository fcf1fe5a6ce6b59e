/* SPDX-License-Identifier: Apache-2.0 */
/* POST /connections/close. A survey looks for one connection or for all of a
 * user's, and the shards that have them close them as in a shutdown. */
#ifndef NODE_MONITOR_INSPECT_CONNECTION_CLOSE_H
#define NODE_MONITOR_INSPECT_CONNECTION_CLOSE_H

#include "base/moment.h"
#include "src/node/survey/survey_ask.h"

struct grant;

extern const struct survey_topic connection_close_topic;

enum problem connection_close_post(struct client *client,
                                   struct moment now,
                                   const struct grant *grant);

#endif
