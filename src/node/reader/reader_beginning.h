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

#include "proto/appsync/channel_name.h"
#include "proto/appsync/replay_request.h"

struct shard;

/* Whether `request` reaches back to events that are or may be missing, in the
 * log up to `last_place`. PROBLEM_STORAGE_READ: the log cannot be read. */
enum problem reader_beginning_is_missing(struct shard *shard,
                                         const struct channel_name *channel,
                                         const struct replay_request *request,
                                         uint64_t last_place,
                                         bool *ret);

#endif
