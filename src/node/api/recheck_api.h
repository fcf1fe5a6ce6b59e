/* SPDX-License-Identifier: Apache-2.0 */
/* POST /event/recheck (doc/reference/recheck.md). The route records the
 * recheck, waits in a survey until every shard has applied it, and responds
 * when the registry has its copies. */
#ifndef NODE_API_RECHECK_API_H
#define NODE_API_RECHECK_API_H

#include "base/moment.h"
#include "src/node/survey/survey_ask.h"

extern const struct survey_topic recheck_api_topic;

enum problem recheck_api_post(struct client *client, struct moment now);

#endif
