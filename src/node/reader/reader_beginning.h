/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a channel's stream has lost its beginning. Readers with until=end,
 * and those that ask for `complete`, get a gap then (doc/reference/streams.md).
 *
 * The log cannot know the channels of events that it never saw. A stream counts
 * as incomplete if it begins, or is read while empty, within `abandon_after` of
 * such events. For `complete`, that time is `age_max`. A reader of a reused
 * channel that comes before the new stream gets a gap and the earlier end, even
 * if that has left the log. */
#ifndef NODE_READER_READER_BEGINNING_H
#define NODE_READER_READER_BEGINNING_H

#include "src/node/replay/replay_find.h"

/* If `request` reaches back to events that are or may be missing, replace
 * `start` by the start after the empty cursor. The reader then gets the gaps
 * that any cursor would get, also if it reconnects before the first of them.
 * The errors are those of replay_find_scoped(). */
enum problem reader_beginning_check(struct shard *shard,
                                    const struct channel_name *patterns,
                                    size_t pattern_count,
                                    const struct replay_request *request,
                                    struct replay_start *start);

#endif
