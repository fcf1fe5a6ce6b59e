/* SPDX-License-Identifier: Apache-2.0 */
/* Two leaky buckets an address: one leaks in seconds, one in minutes. */
#include "src/node/auth/refusals.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UNIT 1000 /* what one refusal is, so that a millisecond leaks some */
#define SLOW_MINUTES_MAX 3 /* that the slow one takes to leak */

struct refusals_entry {
    struct map_node node;
    struct list recency;
    struct ip address;
    uint64_t at_ms; /* when both were so full */
    uint64_t checks;
    uint64_t slow;
};

void refusals_init(struct refusals *r, uint64_t seed)
{
    map_init(&r->map, seed);
    list_init(&r->recency);
}

static void forget_oldest(struct refusals *r)
{
    struct list *oldest = list_pop_front(&r->recency);
    struct refusals_entry *entry;

    check(oldest != NULL);
    entry = list_entry(oldest, struct refusals_entry, recency);
    map_remove(&r->map, &entry->node);
    free(entry);
}

void refusals_done(struct refusals *r)
{
    while (!list_empty(&r->recency)) {
        forget_oldest(r);
    }
    map_done(&r->map);
}

static struct refusals_entry *find(const struct refusals *r,
                                   const struct ip *address)
{
    struct ip site = ip_site(address);

    return (void *)map_find(&r->map, bytes_of(&site, sizeof(site)));
}

static uint64_t leaked(uint64_t level, uint64_t leak)
{
    return level > leak ? level - leak : 0;
}

static uint64_t checks_now(const struct refusals_entry *e, struct moment now)
{
    return leaked(e->checks, (now.mono_ms - e->at_ms) * REFUSALS_PER_S);
}

static uint64_t slow_now(const struct refusals *r,
                         const struct refusals_entry *e,
                         struct moment now)
{
    return leaked(e->slow,
                  (now.mono_ms - e->at_ms) * r->per_minute / (60000 / UNIT));
}

static struct refusals_entry *make(struct refusals *r, const struct ip *address)
{
    struct refusals_entry *e;

    if (r->map.count == REFUSALS_ADDRESSES_MAX) {
        forget_oldest(r);
    }
    e = alloc_zero(sizeof(*e));
    e->address = ip_site(address);
    map_insert(&r->map,
               &e->node,
               bytes_of(e->address.bytes, sizeof(e->address.bytes)));
    list_push_back(&r->recency, &e->recency);
    return e;
}

void refusals_add(struct refusals *r,
                  const struct ip *address,
                  struct moment now,
                  bool checked)
{
    struct refusals_entry *e = find(r, address);

    if (e == NULL) {
        e = make(r, address);
    }
    e->checks = checks_now(e, now) + (checked ? UNIT : 0);
    e->slow = smaller(slow_now(r, e, now) + UNIT,
                      SLOW_MINUTES_MAX * r->per_minute * UNIT);
    e->at_ms = now.mono_ms;
    list_remove(&e->recency);
    list_push_back(&r->recency, &e->recency);
}

bool refusals_allow(const struct refusals *r,
                    const struct ip *address,
                    struct moment now)
{
    const struct refusals_entry *e = find(r, address);

    return e == NULL || checks_now(e, now) + UNIT <= REFUSALS_MAX * UNIT;
}

bool refusals_slow(const struct refusals *r,
                   const struct ip *address,
                   struct moment now)
{
    const struct refusals_entry *e = find(r, address);

    return e != NULL && slow_now(r, e, now) > r->per_minute * UNIT;
}
