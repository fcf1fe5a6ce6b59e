/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard keeps of an authorizer's decisions, and how a recheck voids it.
 * The structures are shared with mode_lambda. */
#ifndef NODE_MODE_LAMBDA_VOID_H
#define NODE_MODE_LAMBDA_VOID_H

#include "src/node/auth/access_scope.h"
#include "src/node/mode/mode.h"

struct lambda_verdict {
    struct grant_cache_entry cached;
    enum problem problem;
    uint32_t number;
    uint32_t asked; /* modes.verdicts when it was requested */
    uint32_t user;  /* access_scope_user() */
    uint64_t stale_ms;
    bool used;
    bool named; /* its context names the user */
    bool voided;
};

struct lambda_inquiry {
    struct map_node node; /* by its subject */
    struct modes *modes;
    struct buffer question;
    struct list waiters;
    uint32_t user; /* who caused it; see share_user() */
    bool doubt;    /* a lease waits for it */
    uint32_t asked;
    struct backend_watch_use use;

    /* Only the verdict says who the user is. So an inquiry collects the users
     * of the rechecks that it meets, and the number of the first. */
    struct buffer rechecked;
    uint32_t first_recheck;

    bool keeps_lease; /* see mode_lambda_ask_again() */
};

/* Void the cached and the awaited verdicts of a scope. One still serves an
 * earlier request that has asked twice, so repeated rechecks starve none. */
void lambda_void_scope(struct modes *m, const struct access_scope *scope);

/* Whether a grant of modes_check() comes from such a verdict. */
bool lambda_void_includes(const struct grant *grant);

/* The inquiry has brought this verdict: apply the rechecks that it has met. */
void lambda_void_arrived(const struct lambda_inquiry *i,
                         struct lambda_verdict *v);

#endif
