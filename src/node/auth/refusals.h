/* SPDX-License-Identifier: Apache-2.0 */
/* What bad credentials cost whoever sends them: counted by address (ip_site()),
 * as those who send many have many connections; each shard counts what comes to
 * it. After many failures their answers are held back; and after many that each
 * cost a signature or a call, no more of those are checked.
 *
 * Many clients may have one address, so the limits are wide, and a credential
 * that was found good once is never asked about here. */
#ifndef NODE_AUTH_REFUSALS_H
#define NODE_AUTH_REFUSALS_H

#include "base/container/lru.h"
#include "base/moment.h"
#include "proto/proxy/ip.h"

#define REFUSALS_ADDRESSES_MAX 4096 /* the one seen least lately makes room */
#define REFUSALS_MAX 1000           /* at once: then no more are checked, */
#define REFUSALS_PER_S 100          /* but so many a second */

struct refusals {
    uint64_t per_minute; /* of failures, before they are slow; 0: any */
    struct lru addresses;
};

void refusals_init(struct refusals *r, uint64_t seed);
void refusals_done(struct refusals *r);

/* One more from there; `checked`: it has cost much to find that out. */
void refusals_add(struct refusals *r,
                  const struct ip *address,
                  struct moment now,
                  bool checked);

/* Whether another key from there may be checked: REFUSALS_MAX and
 * REFUSALS_PER_S. */
bool refusals_allow(const struct refusals *r,
                    const struct ip *address,
                    struct moment now);

/* Whether there were so many that answers are held back (client_hold()):
 * `per_minute`. */
bool refusals_slow(const struct refusals *r,
                   const struct ip *address,
                   struct moment now);

#endif
