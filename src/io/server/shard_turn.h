/* SPDX-License-Identifier: Apache-2.0 */
/* The end of a turn of a shard's loop: all that the shard wants done is pulled
 * out of it, and done. */
#ifndef IO_SERVER_SHARD_TURN_H
#define IO_SERVER_SHARD_TURN_H

#include "base/moment.h"
#include "src/io/server/shard_loop.h"
#include "src/node/replay/log_page.h"

struct shard_turn {
    const struct shard_loop_options *options;
    struct shard *shard;
    struct log_page *page; /* memory that is used again */
    struct moment now;
    uint64_t gap_ms; /* since the end of the previous turn */
};

/* True: a fan-out is unfinished, or pages of the log were read and more may be
 * wanted, so the loop is not to sleep. */
bool shard_turn_end(const struct shard_turn *turn);

#endif
