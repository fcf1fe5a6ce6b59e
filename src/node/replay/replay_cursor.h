/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the cursor from which a reader's client can later begin a replay. It is
 * the reader's position, narrowed to the origins that its channels can meet,
 * with what a node needs to check it (proto/appsync/cursor.h). */
#ifndef NODE_REPLAY_REPLAY_CURSOR_H
#define NODE_REPLAY_REPLAY_CURSOR_H

struct cursor;
struct subscription;
struct vector;

/* The subscription's cursor for the position `at`. `snapshot` is the vector
 * of the snapshot that it is within there, or cursor_no_snapshot. Returns
 * `ret`. */
struct cursor *replay_cursor(const struct subscription *subscription,
                             const struct vector *at,
                             const struct vector *snapshot,
                             struct cursor *ret);

/* The same for where it is now: where its replay is, or else its shard. */
struct cursor *replay_cursor_now(const struct subscription *s,
                                 struct cursor *ret);

#endif
