/* SPDX-License-Identifier: Apache-2.0 */
/* Giving a page of the log to the replays that want it. With the page, each
 * goes live, or waits for its next one, or has ended. */
#ifndef NODE_REPLAY_REPLAY_GIVE_H
#define NODE_REPLAY_REPLAY_GIVE_H

#include "base/moment.h"
#include "src/node/replay/log_page.h"

struct shard;

/* What one page may add to the outputs of all clients, but for the first: it is
 * read again for the others of their group, in its next turn. */
#define REPLAY_GIVE_BYTES_MAX ((size_t)2 << 20)

/* Here is the page that replay_page_next() asked for; borrowed. Returns how
 * many bytes of output it led to, about. When the log could not be read, all
 * who wanted the page are told, and end. */
size_t replay_give(struct shard *shard,
                   struct moment now,
                   const struct log_page *read);

#endif
