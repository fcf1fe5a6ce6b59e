/* SPDX-License-Identifier: Apache-2.0 */
/* The recent rechecks, in the registry. Each node numbers those that it writes,
 * and reuses a ring of keys for them, so nothing expires by a clock:
 *
 *   "recheck/" node "/" slot   u64 node, u64 number, u64 wall_ms, u8 flags,
 *                              blob api, blob user, blob pattern
 *
 * Flag 1 is `every_api`, and flag 2 is `implied`.
 *
 * Each shard follows the entries, and remembers each writer's highest number.
 * If a number is missing or an entry is unreadable, it rechecks everything.
 *
 * Beyond RECHECK_LOG_ENTRIES_MAX, the ring that has been unused for longest is
 * removed. Its last entry stays, so that an absent node still finds the gap. */
#ifndef NODE_AUTH_RECHECK_LOG_H
#define NODE_AUTH_RECHECK_LOG_H

#include "base/container/map.h"
#include "cluster/shared/registry.h"

#define RECHECK_LOG_PREFIX "recheck/"
#define RECHECK_LOG_RING 1024
#define RECHECK_LOG_ENTRIES_MAX ((size_t)32 * RECHECK_LOG_RING)

/* Which access decisions are void. */
struct recheck {
    bool every_api;
    struct bytes api;     /* its ID; empty: the default API */
    struct bytes user;    /* as grant_user() has it; empty: all */
    struct bytes pattern; /* canonical and scoped; empty: all channels */
    bool implied;         /* by a close or a revocation */
};

/* Whether a peer's text can be the pattern of a recheck. */
bool recheck_log_is_pattern(struct bytes text);

/* One shard's position. Zeroed, it has seen nothing. */
struct recheck_log {
    uint64_t edition; /* of the registry */
    struct map writers;
};

void recheck_log_done(struct recheck_log *log);

/* Call `apply` for each new recheck. False: some were missed, so it was called
 * once, for everything. */
bool recheck_log_follow(struct recheck_log *log,
                        struct registry *r,
                        void (*apply)(void *context, const struct recheck *),
                        void *context);

/* Add one for `node`, from any of its shards, after recheck_log_follow().
 * Writes its key to `ret_key`. */
void recheck_log_put(const struct recheck_log *log,
                     struct registry *r,
                     uint64_t node,
                     uint64_t wall_ms,
                     const struct recheck *recheck,
                     char ret_key[REGISTRY_KEY_BYTES_MAX]);

#endif
