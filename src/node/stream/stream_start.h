/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a reader's options, and finds where it begins with them. This is the
 * same for subscriptions, event streams and history.
 *
 * Some readers must learn of a missing beginning: those with until=end, and
 * those that ask for `complete` (doc/reference/streams.md).
 *
 * If the log says that the beginning is or may be missing, such a reader starts
 * after the empty cursor. It then gets the gaps that any cursor would get, also
 * if it reconnects before the first of them.
 *
 * The log cannot know the channels of events that it never saw. A stream counts
 * as incomplete if it begins, or is read while empty, within `abandon_after` of
 * such events. For `complete`, that time is `age_max`. A reader of a reused
 * channel that comes before the new stream gets a gap and the earlier end, even
 * if that has left the log. */
#ifndef NODE_STREAM_STREAM_START_H
#define NODE_STREAM_STREAM_START_H

#include "src/node/replay/replay_find.h"

/* Whether the reader's filter and interval are valid for these patterns. If
 * not, that is PROBLEM_READER_MALFORMED, and `ret_words` names the cause. */
bool stream_start_check(const struct shard *shard,
                        const struct channel_name *patterns,
                        size_t pattern_count,
                        const struct stream_options *options,
                        struct problem_words *ret_words);

/* As replay_find_scoped(), with its errors. */
enum problem stream_start_find(struct shard *shard,
                               const struct channel_name *patterns,
                               size_t pattern_count,
                               const struct replay_request *request,
                               const struct stream_options *options,
                               struct replay_start *ret);

#endif
