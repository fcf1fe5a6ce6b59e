/* SPDX-License-Identifier: Apache-2.0 */
/* A feed sends one peer the registry entries that it lacks, in the order of
 * their editions. It lasts as long as its link.
 *
 * The feed sends this node's new changes, and skips what its peer has sent. The
 * other entries are *unverified*: they are older than the feed or came from a
 * third node, so the peer probably has them. The feed stops at such an entry
 * until the peer has compared the digest of its bucket, and skips it if the
 * digests are equal. The peer thus has every entry that the feed has passed.
 *
 *     question   u16 bucket, u64 digest    for each unverified bucket
 *     response   u16 bucket                for each of those that differs */
#ifndef CLUSTER_SHARED_REGISTRY_FEED_H
#define CLUSTER_SHARED_REGISTRY_FEED_H

#include "cluster/shared/registry.h"

/* Only a piece with a single entry is larger. */
#define REGISTRY_FEED_PIECE_BYTES ((size_t)64 << 10)

enum registry_feed_state {
    REGISTRY_FEED_SENDING,
    REGISTRY_FEED_UNVERIFIED, /* it has stopped at an unverified entry */
    REGISTRY_FEED_CURRENT,    /* it has reached the newest entry */
};

struct registry_feed {
    struct registry *registry;
    uint32_t id;                    /* for registry_hear_from() */
    enum registry_feed_state state; /* after registry_feed_next() */
    uint64_t opened;                /* the edition at which it began */
    uint64_t passed;                /* the edition that it has reached */
    uint64_t asked;       /* the edition of the open question; 0: none */
    uint64_t compared;    /* the edition for which `differs` holds */
    size_t unasked_bytes; /* sent unverified since it was last current */
    bool held;   /* the peer holds pieces until the whole keys are complete */
    bool missed; /* an entry was archived before the feed had passed it */
    uint8_t differs[REGISTRY_BUCKETS / 8];
};

/* Keep digests from now on. Call it before the first feed begins. */
void registry_feed_prepare(struct registry *r);

void registry_feed_begin(struct registry_feed *f, struct registry *r);

/* Replace `out` with the next piece for registry_hear_from(), which may be
 * empty. False: there is none now. Unverified entries are sent without a
 * question while `unasked_bytes` stays within `unasked_max`. */
bool registry_feed_next(struct registry_feed *f,
                        size_t unasked_max,
                        struct buffer *out);

/* Whether the feed has yet to pass a change that this node made. */
bool registry_feed_owes_own(const struct registry_feed *f);

/* Whether it has yet to pass a *rule*: a key that may decide what happens to an
 * event, such as a resource, a floor, an erasure, a revocation or an epoch. */
bool registry_feed_owes_rule(const struct registry_feed *f);

/* Replace `out` with the question for an unverified feed that has none open. */
void registry_feed_ask(struct registry_feed *f, struct buffer *out);

/* Replace `out` with the response to a peer's question. RC_MALFORMED. */
int registry_feed_respond(struct registry *r,
                          struct bytes question,
                          struct buffer *out);

/* RC_MALFORMED, also if no question is open. */
int registry_feed_take_response(struct registry_feed *f, struct bytes response);

#endif
