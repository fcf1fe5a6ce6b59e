/* SPDX-License-Identifier: Apache-2.0 */
/* Where a sink begins to read when a node takes it up. */
#ifndef NODE_SINK_SINK_START_H
#define NODE_SINK_SINK_START_H

#include "src/node/config/config_snapshot.h"
#include "src/node/sink/sink_record.h"

struct replay_start;
struct sink_options;

/* Without a cursor it begins with what the windows hold: that is the same on
 * every node that may come to begin it, which "now" would not be. Only such a
 * first start is `only_retained`. RC_IO. */
int sink_start_find(const struct sink_record *record,
                    const struct sink_options *options,
                    struct sink_cursor *ret_cursor,
                    struct replay_start *ret);

/* Rewind the sink, and `cursor`, to what `at` covers too. A sink of values then
 * sends the winner of each channel again that has changed since. */
void sink_start_go_back(const struct sink_record *record,
                        const struct sink_options *options,
                        const struct vector *at,
                        struct sink_cursor *cursor);

/* Whether its channels can be in partitions that this cell does not take. */
bool sink_start_is_partial(const struct config_snapshot *config,
                           const struct sink_options *options);

#endif
