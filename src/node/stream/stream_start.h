/* SPDX-License-Identifier: Apache-2.0 */
/* Readers that must learn of a missing beginning: those with until=end, and
 * those that ask for `complete` (doc/reference/streams.md).
 *
 * If the log says that the beginning is or may be missing, such a reader starts
 * after the empty cursor. It then gets the gaps that any cursor would get, also
 * if it reconnects before the first of them. */
#ifndef NODE_STREAM_STREAM_START_H
#define NODE_STREAM_STREAM_START_H

#include "src/node/fanout/replay_find.h"

/* As replay_find_scoped(), with its errors. */
enum problem stream_start_find(struct shard *shard,
                               const struct channel_name *patterns,
                               size_t pattern_count,
                               const struct replay_request *request,
                               bool until_end,
                               struct replay_start *ret);

#endif
