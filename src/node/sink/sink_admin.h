/* SPDX-License-Identifier: Apache-2.0 */
/* What operators ask of sinks, {"action":..,"name":..,..}
 * (doc/reference/sinks.md). It is done to the records, at any node; whoever
 * works the sink follows those. */
#ifndef NODE_SINK_SINK_ADMIN_H
#define NODE_SINK_SINK_ADMIN_H

#include "base/buffer.h"
#include "proto/appsync/problem.h"

struct shard;

/* Whether the request changes nothing, so that a monitor may make it. */
bool sink_admin_reads(struct bytes request);

/* Do it, and append the answer. Without `admin` the request must only read, and
 * the answer has no payloads or secrets. With PROBLEM_SINK_MALFORMED and its
 * like, `ret_words` may say more. */
enum problem sink_admin(struct shard *shard,
                        struct bytes request,
                        bool admin,
                        struct buffer *out,
                        struct problem_words *ret_words);

#endif
