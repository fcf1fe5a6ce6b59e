/* SPDX-License-Identifier: Apache-2.0 */
/* The decisions that one recheck voids, in the form that a shard compares. A
 * collision of two users' hashes only causes a needless question. */
#ifndef NODE_AUTH_ACCESS_SCOPE_H
#define NODE_AUTH_ACCESS_SCOPE_H

#include "base/hash.h"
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

/* A reader has two users: that of its credential, and its connection's. */
static inline bool access_scope_has_user(const struct access_scope *scope,
                                         uint32_t user,
                                         uint32_t other)
{
    return scope->user == 0 || scope->user == user || scope->user == other;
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

#endif
