/* SPDX-License-Identifier: Apache-2.0 */
/* The decisions that one recheck voids, in the form that a shard compares. A
 * collision of two users' hashes only causes a needless question. */
#ifndef NODE_AUTH_ACCESS_SCOPE_H
#define NODE_AUTH_ACCESS_SCOPE_H

#include "base/hash.h"
#include "base/larger.h"
#include "proto/appsync/channel_name.h"

struct access_scope {
    bool every_api;
    uint16_t api;
    uint32_t user;        /* access_scope_user(); 0: all */
    struct bytes pattern; /* as clients write it; empty: all */
};

/* The hash of a grant_user(); 0 only for an empty one. */
static inline uint32_t access_scope_user(struct bytes user)
{
    return user.len > 0 ? (uint32_t)hash_name(user) | 1 : 0;
}

/* Whether the scope shares a channel with `name`, a channel or a pattern. */
static inline bool access_scope_overlaps(const struct access_scope *scope,
                                         const struct channel_name *name)
{
    struct channel_name room;
    struct bytes text = channel_name_view(channel_name_unscoped(name, &room));

    return scope->pattern.len == 0 ||
           channel_name_covers(scope->pattern, text) ||
           channel_name_covers(text, scope->pattern);
}

#define ACCESS_SCOPE_SLOTS 4096

/* The wall times of a shard's last rechecks; 0: none. Only `any_ms` includes
 * the implied ones, so that a close or a revocation changes no later error. */
struct access_scope_times {
    uint64_t any_ms;
    uint32_t all_users_s;
    uint32_t user_s[ACCESS_SCOPE_SLOTS]; /* by the user's hash */
};

static inline void access_scope_note(struct access_scope_times *t,
                                     const struct access_scope *scope,
                                     uint64_t wall_ms)
{
    uint32_t *slot = scope->user != 0
                         ? &t->user_s[scope->user / 2 % ACCESS_SCOPE_SLOTS]
                         : &t->all_users_s;

    *slot = (uint32_t)(wall_ms / 1000);
}

/* Whether a recheck of the last week may have covered that user. */
static inline bool access_scope_is_recent(const struct access_scope_times *t,
                                          uint32_t user,
                                          uint64_t wall_ms)
{
    const uint64_t week_s = UINT64_C(7) * 24 * 3600;
    uint64_t last_s =
        larger(t->all_users_s, t->user_s[user / 2 % ACCESS_SCOPE_SLOTS]);

    return last_s != 0 && wall_ms / 1000 < last_s + week_s;
}

#endif
