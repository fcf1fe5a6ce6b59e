/* SPDX-License-Identifier: Apache-2.0 */
/* A mode is one way to say who one is: a const row in a file of its own, named
 * in AUTH_MODE_MAP. It makes a grant of what a client shows. Times, rights and
 * revocations are looked at for all modes alike, behind it. */
#ifndef NODE_MODE_MODE_H
#define NODE_MODE_MODE_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/container/map.h"
#include "base/container/share.h"
#include "base/moment.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/credentials.h"
#include "proto/appsync/problem.h"
#include "proto/key/rights.h"
#include "proto/proxy/ip.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_cache.h"
#include "src/node/auth/lease.h"
#include "src/node/auth/revocation.h"
#include "src/node/common/call.h"
#include "src/node/config/apis.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/shard_options.h"

struct client_msg;
struct http_request;
struct sigv4;

struct mode_ask {
    /* What for. */
    uint16_t api; /* its number */
    enum right right;
    unsigned more_rights;               /* a bit each */
    const struct channel_name *channel; /* NULL: none, or not known yet */

    /* With what. */
    struct credentials shown;
    const struct client_msg *msg; /* NULL: it is the request that asks */
    const struct http_request *request;
    uint64_t proven_source; /* an access key's that a token stands for */
    void *socket;
    const struct ip *address;
    uint32_t user; /* of the connection so far; see share_user() */

    /* How. */
    unsigned modes;     /* that are tried */
    bool early;         /* by a head alone: no body is there */
    bool streamed;      /* its body never is, as a whole */
    bool in_url;        /* the credential is there, unsealed */
    bool limited;       /* what costs much is not checked (refusals.h) */
    uint8_t waited;     /* so often: the verdicts after that one are for it, */
    uint32_t verdicts;  /* however short their lives */
    uint32_t key_fetch; /* from the request's first answer, if it waited */
};

/* Zeroed before. With neither a grant nor a problem, it is too early to say. */
struct mode_answer {
    struct grant *grant; /* borrowed from the cache */
    enum problem problem;
    const char *reason;     /* for people */
    const char *log_reason; /* more than a stranger may learn, or NULL */
    struct list *waiters;   /* PROBLEM_PENDING: where to wait */
    uint32_t key_fetch;     /* with `waiters`: see key_store_miss() */
    bool checked;           /* finding out has cost a signature, or a call */
    bool known;             /* it was remembered as bad */
};

/* What a shard holds for its modes. */
struct modes {
    const struct shard_options *options;
    const struct moment *now;
    struct call_table *calls;
    struct lease_table *leases;
    struct grant_cache grants;
    struct revocation_table revocations;
    uint64_t edition;    /* another whenever a grant may have fallen */
    uint64_t reviewed;   /* the one for which the leases were looked at */
    uint64_t key_end_ms; /* mode_key_next_end_ms(); 0: not looked for yet */
    struct list woken;   /* waiters whose answers have come */
    struct buffer text;
    uint64_t in_use_due_ms; /* of keys_in_use_review(); monotonic */

    struct list key_sets;  /* key_set.c */
    uint64_t keys_edition; /* of the key store, when the sets followed it */
    struct sigv4 *sigv4;   /* mode_iam.c; NULL until it is needed */
    struct grant_cache denials; /* mode_lambda.c, as the rest */
    struct map inquiries;
    size_t inquiry_bytes;
    struct shares inquiry_shares;
    size_t doubts;
    uint32_t verdicts; /* that have come, and rechecks */
    bool has_asked;
    bool names_users;  /* a verdict has named its user */
    bool voids_shared; /* for its next call */
    uint64_t random;
};

struct mode {
    /* False: what is shown is not of this mode. */
    bool (*check)(struct modes *m,
                  const struct mode_ask *ask,
                  struct mode_answer *ret);

    /* Whether the source and the signer of a grant are still believed. */
    bool (*vouches)(struct modes *m, const struct grant_terms *terms);
};

/* For `check`: return this. */
static inline bool mode_refuse(struct mode_answer *ret,
                               enum problem problem,
                               const char *reason)
{
    ret->problem = problem;
    ret->reason = reason;
    return true;
}

static inline bool mode_refuse_limited(struct mode_answer *ret)
{
    return mode_refuse(
        ret, PROBLEM_BUSY, "too many invalid credentials from this address");
}

static inline const struct shard_rules *mode_api(const struct modes *m,
                                                 const struct mode_ask *ask)
{
    return apis_at(m->options->config, ask->api);
}

/* The kind of a mode's entries in the cache, which goes with the rules. */
static inline uint64_t mode_kind(enum auth_mode mode,
                                 uint16_t api,
                                 unsigned variant)
{
    return (uint64_t)mode << 48 | (uint64_t)api << 32 | variant;
}

extern const struct mode mode_key;
extern const struct mode mode_iam;
extern const struct mode mode_jwt;
extern const struct mode mode_lambda;
extern const struct mode mode_certificate;

#endif
