/* SPDX-License-Identifier: Apache-2.0 */
/* Two leaky buckets an address: one leaks in seconds, one in minutes. */
#include "src/node/auth/refusals.h"

#include "base/larger.h"

#define UNIT 1000 /* what one refusal is, so that a millisecond leaks some */
#define SLOW_MINUTES_MAX 3 /* that the slow one takes to leak */

struct refusals_entry {
    struct lru_node node;
    uint64_t at_ms; /* when both were so full */
    uint64_t checks;
    uint64_t slow;
};

void refusals_init(struct refusals *r, uint64_t seed)
{
    lru_init(&r->addresses, seed, REFUSALS_ADDRESSES_MAX, NULL);
}

void refusals_done(struct refusals *r)
{
    lru_clear(&r->addresses);
}

static struct refusals_entry *find(const struct refusals *r,
                                   const struct ip *address)
{
    struct ip site;

    if (r->addresses.map.count == 0) {
        return NULL;
    }
    site = ip_site(address);
    return lru_peek(&r->addresses, bytes_of(&site, sizeof(site)));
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

void refusals_add(struct refusals *r,
                  const struct ip *address,
                  struct moment now,
                  bool checked)
{
    struct ip site = ip_site(address);
    struct bytes key = bytes_of(&site, sizeof(site));
    struct refusals_entry *e = lru_get(&r->addresses, key);

    if (e == NULL) {
        e = lru_add(&r->addresses, key, sizeof(*e), 1);
    }
    e->checks = checks_now(e, now) + (checked ? UNIT : 0);
    e->slow = smaller(slow_now(r, e, now) + UNIT,
                      SLOW_MINUTES_MAX * r->per_minute * UNIT);
    e->at_ms = now.mono_ms;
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
