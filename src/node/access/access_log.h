/* SPDX-License-Identifier: Apache-2.0 */
/* Connects a shard to the log of rechecks (src/node/auth/recheck_log.h). */
#ifndef NODE_ACCESS_ACCESS_LOG_H
#define NODE_ACCESS_ACCESS_LOG_H

#include "src/node/auth/recheck_log.h"

struct shard;

/* Apply the new rechecks. A peer sends its rechecks before later events, so a
 * shard that calls this before it takes events delivers none too early.
 * While shard_is_reviewing(), it does nothing: call it again at the end. */
void access_log_follow(struct shard *shard);

/* Record a recheck for all nodes, and write its registry key to `ret_key`. */
void access_log_put(struct shard *shard,
                    const struct recheck *recheck,
                    char ret_key[REGISTRY_KEY_BYTES_MAX]);

#endif
