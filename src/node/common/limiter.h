/* SPDX-License-Identifier: Apache-2.0 */
/* Rates and counts of a whole node, whichever shard a client has come to. For
 * any thread, by its guard.
 *
 * A rate is one number: the time at which all that was spent is paid for (the
 * generic cell rate algorithm, ITU-T I.371). Whoever has paid needs no memory,
 * so there is room for LIMITER_SLOTS who owe something; beyond that, who owes
 * least is forgiven. */
#ifndef NODE_COMMON_LIMITER_H
#define NODE_COMMON_LIMITER_H

#include "base/guard.h"
#include "base/larger.h"
#include "base/moment.h"
#include "proto/proxy/ip.h"

#define LIMITER_SLOTS 131072
#define LIMITER_COSTS_MAX 8
#define LIMITER_WANTED_MS 750

/* Of publishes; 0: no limit. */
struct limiter_rates {
    uint64_t events_per_s;
    uint64_t bytes_per_s;
};

struct limiter_cost {
    uint64_t whose; /* a hash, of the limit as well */
    uint64_t amount;
    uint64_t per_s;   /* not 0 */
    uint64_t burst;   /* may be spent at once; 0: `per_s` */
    bool daily;       /* `per_s` is what a day allows, instead of a second */
    uint16_t late_ms; /* the amount may be spread over so much of the past */
};

enum limiter_use {
    LIMITER_TRY,  /* spend all, or nothing */
    LIMITER_LOOK, /* spend nothing */
    LIMITER_OWE,  /* spend all, whatever is left */
};

/* Of two limits, of which 0 is none. */
static inline uint64_t limiter_stricter(uint64_t a, uint64_t b)
{
    return a == 0 || b == 0 ? a + b : smaller(a, b);
}

struct limiter;

struct limiter *limiter_new(uint64_t seed, struct guard guard);
void limiter_free(struct limiter *l); /* accepts NULL */

/* A rate that its owner keeps, beginning with 0. Who owes nothing may spend any
 * amount once, or what is larger than the burst would never pass. */
bool limiter_spend_own(uint64_t *paid_ns,
                       struct moment now,
                       const struct limiter_cost *cost);

/* Returns the index of the first that is too much; `count`: none is. */
size_t limiter_spend(struct limiter *l,
                     struct moment now,
                     const struct limiter_cost *costs,
                     size_t count,
                     enum limiter_use use);

/* What an address is counted as: see ip_site(). */
uint64_t limiter_whose(const struct limiter *l, const struct ip *address);

/* Count a connection of an address or user until limiter_leave(). Returns the
 * new count, or 0 if there are `max` already. `max` is not 0. */
size_t limiter_enter(struct limiter *l, uint64_t whose, size_t max);
void limiter_leave(struct limiter *l, uint64_t whose);

/* Whether limiter_enter() would succeed. If not, room for `whose` is *wanted*
 * for the next LIMITER_WANTED_MS, or until a call finds room. */
bool limiter_want(struct limiter *l,
                  struct moment now,
                  uint64_t whose,
                  size_t max);

/* `whose` 0 asks for anybody. This takes no lock. One wish can displace
 * another, until that is repeated. */
bool limiter_is_wanted(const struct limiter *l,
                       struct moment now,
                       uint64_t whose);

#endif
