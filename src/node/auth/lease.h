/* SPDX-License-Identifier: Apache-2.0 */
/* What a credential allowed, for as long as it does: every open connection and
 * every subscription holds the lease of the grant that it was begun with. When
 * that ends, so does all that holds it. A shard has one lease for all grants of
 * the same terms. */
#ifndef NODE_AUTH_LEASE_H
#define NODE_AUTH_LEASE_H

#include "base/bytes.h"
#include "base/container/heap.h"
#include "base/container/list.h"
#include "base/container/map.h"
#include "base/moment.h"
#include "proto/appsync/problem.h"
#include "src/node/auth/grant.h"

struct lease;
struct subscription;

/* One that holds a lease, or none; part of a client or a subscription. */
struct lease_holder {
    union {
        struct list node;    /* with a lease */
        struct lease *ended; /* without: see lease_user(); may be NULL */
    };
    struct lease *lease; /* NULL: none */
};

/* One more that a subscription needs, for another of its channels. */
struct lease_further {
    struct lease_holder holder;
    struct subscription *subscription;
};

enum lease_kind {
    LEASE_CLIENT,       /* the holder is client.lease */
    LEASE_SUBSCRIPTION, /* the holder is subscription.lease */
    LEASE_FURTHER,      /* the holder is that of a lease_further */
    LEASE_PRESENCE,     /* the holder is part of a seat (presence.h) */
    LEASE_KIND_COUNT,
};

struct lease_table {
    struct map leases;      /* by their terms */
    struct heap ends;       /* of those that end */
    struct heap doubts;     /* of those that are asked about again */
    struct lease_row *rows; /* one for each lease, in no order */
    size_t row_capacity;
};

void lease_table_init(struct lease_table *t, uint64_t seed);
void lease_table_done(struct lease_table *t); /* nobody holds any more */

void lease_holder_init(struct lease_holder *h);

/* Hold the lease of `grant`, and no other any more. What is needed of it is
 * copied. `kind` says where the holder is, and is the same each time. */
void lease_hold(struct lease_table *t,
                struct lease_holder *h,
                enum lease_kind kind,
                const struct grant *grant);

/* Hold none any more, before the holder's memory goes. One that holds none may
 * be given. */
void lease_release(struct lease_table *t, struct lease_holder *h);

/* Whether anything holds a lease with these terms. */
bool lease_exists(const struct lease_table *t, const struct grant_terms *terms);

/* While it holds them; NULL: it holds none. */
const struct grant_terms *lease_terms(const struct lease_holder *h);

/* Whether the lease that it holds has the terms of `grant`. */
bool lease_is_of(const struct lease_holder *h, const struct grant *grant);

/* The question of its lease's grant; empty if there is none. */
struct bytes lease_question(const struct lease_holder *h);

/* The user (grant_user.h) and mode of its lease; empty if it has none. A client
 * or subscription keeps them after lease_take_ended(), until lease_release().
 */
struct bytes lease_user(const struct lease_holder *h, uint8_t *ret_mode);

/* When the next ends, or is in doubt, in wall time; MOMENT_NEVER. */
uint64_t lease_next_ms(const struct lease_table *t);
uint64_t lease_next_doubt_ms(const struct lease_table *t);

/* All to whose terms there is an objection end now, with that. Unless `name` is
 * 0, leases without that name (enum grant_name) may be left out. */
void lease_review(struct lease_table *t,
                  uint64_t name,
                  enum problem (*objection)(void *context,
                                            const struct grant_terms *terms),
                  void *context);

/* The terms of one whose grant's question is due, both borrowed; NULL: none is.
 * It goes on until lease_settle() says what has come of that: a problem, with
 * which it ends, or when it is in doubt again. */
const struct grant_terms *lease_take_doubt(struct lease_table *t,
                                           struct moment now,
                                           struct bytes *ret_question);
void lease_settle(struct lease_table *t,
                  const struct grant_terms *terms,
                  enum problem problem,
                  uint64_t doubt_ms);

/* One that holds what has ended, by the wall clock, clients before
 * subscriptions, and holds it no more; NULL: nobody does. What was allowed is
 * the caller's to end, with that problem. */
struct lease_holder *lease_take_ended(struct lease_table *t,
                                      struct moment now,
                                      enum lease_kind *ret_kind,
                                      enum problem *ret_problem);

#endif
