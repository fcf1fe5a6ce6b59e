/* SPDX-License-Identifier: Apache-2.0 */
/* Where a sink begins to read when a node takes it up. */
#ifndef NODE_SINK_SINK_START_H
#define NODE_SINK_SINK_START_H

#include "src/node/config/config_snapshot.h"
#include "src/node/sink/sink_record.h"

struct replay_start;
struct sink_options;

/* Without a cursor, a sink of the catalog begins at the second in which it was
 * created, which is the same on every node that may run it. A sink of values,
 * or one with `since`, begins within what the windows hold, and only such a
 * first start is `only_retained`. RC_IO. */
int sink_start_find(const struct sink_record *record,
                    const struct config_sink *config,
                    struct sink_cursor *ret_cursor,
                    struct replay_start *ret);

/* The next run of a sink of values begins no further than `at`, on any node.
 * Each node has its own record for that, and operators share one, so the
 * minimum of concurrent rewinds holds. A run's start removes the others. */
void sink_start_limit(const struct sink_record *record,
                      bool by_operator,
                      const struct vector *at);

/* Whether there is such a record besides this node's. */
bool sink_start_has_others(const struct sink_record *record);

/* The fewest copies with which a sink of values can get a new event. It is 1
 * for any other sink. */
unsigned sink_start_copies(const struct shard *shard,
                           const struct sink_options *options);

/* Whether its channels can be in partitions that this cell does not take. */
bool sink_start_is_partial(const struct config_snapshot *config,
                           const struct sink_options *options);

#endif
