/* SPDX-License-Identifier: Apache-2.0 */
/* What operators ask of sinks, {"action":..,"name":..,..} (doc/sinks.md). It is
 * done to the records, at any node; whoever works the sink follows those. */
#ifndef NODE_SINK_SINK_ADMIN_H
#define NODE_SINK_SINK_ADMIN_H

#include "base/buffer.h"
#include "proto/appsync/problem.h"

struct shard;

/* Do it, and append the answer. `ret_changed`: it was no mere question. With
 * PROBLEM_SINK_MALFORMED and its like, `ret_words` may say more. */
enum problem sink_admin(struct shard *shard,
                        struct bytes request,
                        struct buffer *out,
                        bool *ret_changed,
                        struct problem_words *ret_words);

#endif
