/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions with until=end (doc/reference/streams.md). Such a reader has
 * one channel, and its format's `finish` is called when its stream is over:
 *
 * - It gets the last event of the stream, live or at the end of a page.
 * - It has caught up, and the channel's newest event ends a stream.
 * - This node stored the channel's last event more than the namespace's
 *   `abandon_after` ago.
 *
 * The log answers the last two, so a delivery costs nothing more, and the
 * answer is the same after a reconnect. */
#ifndef NODE_STREAM_STREAM_END_H
#define NODE_STREAM_STREAM_END_H

#include "proto/appsync/answer.h"

struct replay_page;
struct shard;
struct subscription;

/* Have a new subscription stop at the end. A replay must follow, also an empty
 * one. */
void stream_end_begin(struct subscription *s);

/* For a format's `page_end` and `dropped`. Both accept any subscription. */
bool stream_end_page(struct subscription *s,
                     const struct replay_page *page,
                     bool present,
                     enum answer_stream *ret_outcome);
void stream_end_drop(struct subscription *s);

uint64_t stream_end_due_ms(const struct shard *shard);
void stream_end_tick(struct shard *shard);

/* No subscription may be left. */
void stream_end_free(struct shard *shard);

#endif
