/* SPDX-License-Identifier: Apache-2.0 */
/* The last events of wildcards: the log is scanned backwards (log_page.h), a
 * page a turn, until so many were met; there the replay begins. */
#ifndef NODE_FANOUT_REPLAY_BACK_H
#define NODE_FANOUT_REPLAY_BACK_H

#include "src/node/fanout/log_page.h"

struct replay_page;
struct shard;

/* `read` is the next page back: `page` says afterwards how many events are
 * still to be found, and from where on; or, with none, the place and the cursor
 * where the replay begins. False: that cursor cannot be had, as the log cannot
 * be read. */
bool replay_back_take(struct shard *shard,
                      struct replay_page *page,
                      const struct log_page *read);

#endif
