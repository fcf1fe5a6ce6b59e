/* SPDX-License-Identifier: Apache-2.0 */
/* A starting shard applies all stored rechecks too. */
#include "src/node/access/access_log.h"

#include "src/node/access/access.h"
#include "src/node/client/shard_state.h"

static void apply(void *shard, const struct recheck *recheck)
{
    access_recheck(shard, recheck);
}

void access_log_follow(struct shard *shard)
{
    struct registry *r = shard->options.registry;
    struct recheck_log *log = &shard->recheck_log;

    if (log->edition != registry_edition(r) && !shard_is_reviewing(shard) &&
        !recheck_log_follow(log, r, apply, shard) &&
        client_table_count(&shard->clients) > 0) {
        shard_count(shard, recheck_overflows, 1);
    }
}

void access_log_put(struct shard *shard,
                    const struct recheck *recheck,
                    char ret_key[REGISTRY_KEY_BYTES_MAX])
{
    const struct shard_options *o = &shard->options;

    recheck_log_put(&shard->recheck_log,
                    o->registry,
                    o->node,
                    shard->now.wall_ms,
                    recheck,
                    ret_key);
    shard_count(shard, rechecks, 1);
    access_log_follow(shard);
}
