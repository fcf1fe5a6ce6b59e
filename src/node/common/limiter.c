/* SPDX-License-Identifier: Apache-2.0 */
/* Rates stand in sets of four, as large as a line of the processor's cache. */
#include "src/node/common/limiter.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/map.h"
#include "base/hash.h"
#include "base/splitmix.h"

#include <stdatomic.h>
#include <stdlib.h>

#define WAYS 4
#define WISHES 1021
#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S (1000 * NS_PER_MS)

struct limiter_slot {
    uint64_t whose;
    uint64_t paid_ns;
};

struct limiter_site {
    struct map_node node;
    size_t connections;
};

struct limiter_wish {
    _Atomic uint64_t whose;
    _Atomic uint64_t until_ms;
};

struct limiter {
    struct guard guard;
    uint64_t seed;
    struct map sites;
    struct limiter_slot *slots;       /* NULL until something is spent */
    _Atomic uint64_t wanted_until_ms; /* of the latest wish */
    struct limiter_wish wishes[WISHES];
};

struct limiter *limiter_new(uint64_t seed, struct guard guard)
{
    struct limiter *l = alloc_zero(sizeof(*l));

    l->guard = guard;
    l->seed = seed;
    map_init(&l->sites, seed);
    return l;
}

void limiter_free(struct limiter *l)
{
    if (l != NULL) {
        check(l->sites.count == 0);
        map_done(&l->sites);
        free(l->slots);
        free(l);
    }
}

static uint64_t began_ns(uint64_t now_ns, const struct limiter_cost *cost)
{
    return now_ns - smaller(now_ns, cost->late_ms * NS_PER_MS);
}

/* Owe it, and say whether that was allowed. */
static bool owe(uint64_t *paid_ns,
                uint64_t now_ns,
                const struct limiter_cost *cost)
{
    uint64_t period_s = cost->daily ? 24 * 3600 : 1;
    uint64_t cost_ns = cost->amount * NS_PER_S / cost->per_s;
    uint64_t burst_ns =
        cost->burst > 0 ? cost->burst * NS_PER_S / cost->per_s : NS_PER_S;
    bool paid = *paid_ns <= now_ns;

    *paid_ns = larger(*paid_ns, began_ns(now_ns, cost)) + cost_ns * period_s;
    return paid || *paid_ns <= now_ns + burst_ns * period_s;
}

bool limiter_spend_own(uint64_t *paid_ns,
                       struct moment now,
                       const struct limiter_cost *cost)
{
    uint64_t after_ns = *paid_ns;
    bool allowed = owe(&after_ns, now.mono_ms * NS_PER_MS, cost);

    *paid_ns = allowed ? after_ns : *paid_ns;
    return allowed;
}

/* A new one has paid just now, so that it is not the next to make room. */
static struct limiter_slot *slot_of(struct limiter *l,
                                    uint64_t whose,
                                    uint64_t now_ns)
{
    uint64_t state = whose ^ l->seed;
    struct limiter_slot *set =
        l->slots + splitmix_next(&state) % (LIMITER_SLOTS / WAYS) * WAYS;
    struct limiter_slot *least = set;

    for (size_t i = 0; i < WAYS; i++) {
        if (set[i].whose == whose) {
            return &set[i];
        }
        least = set[i].paid_ns < least->paid_ns ? &set[i] : least;
    }
    *least = (struct limiter_slot){whose, now_ns};
    return least;
}

size_t limiter_spend(struct limiter *l,
                     struct moment now,
                     const struct limiter_cost *costs,
                     size_t count,
                     enum limiter_use use)
{
    uint64_t now_ns = now.mono_ms * NS_PER_MS;
    struct limiter_slot *slots[LIMITER_COSTS_MAX];
    struct limiter_slot after[LIMITER_COSTS_MAX];
    size_t n = 0;

    check(count <= LIMITER_COSTS_MAX);
    guard_lock(&l->guard);
    if (l->slots == NULL) {
        l->slots = alloc_array_zero(LIMITER_SLOTS, sizeof(l->slots[0]));
    }
    for (; n < count; n++) {
        slots[n] = slot_of(l, costs[n].whose, began_ns(now_ns, &costs[n]));
        after[n] = *slots[n];
        if (!owe(&after[n].paid_ns, now_ns, &costs[n]) && use != LIMITER_OWE) {
            break;
        }
    }
    for (size_t i = 0; n == count && use != LIMITER_LOOK && i < count; i++) {
        *slots[i] = after[i];
    }
    guard_unlock(&l->guard, false);
    return n;
}

uint64_t limiter_whose(const struct limiter *l, const struct ip *address)
{
    struct ip site = ip_site(address);

    return hash_seeded(bytes_of(&site, sizeof(site)), l->seed);
}

size_t limiter_enter(struct limiter *l, uint64_t whose, size_t max)
{
    struct bytes key = bytes_of(&whose, sizeof(whose));
    struct limiter_site *site;
    size_t count;

    guard_lock(&l->guard);
    site = (void *)map_find(&l->sites, key);
    if (site == NULL) {
        site = map_add(&l->sites, sizeof(*site), key);
    }
    count = site->connections < max ? ++site->connections : 0;
    guard_unlock(&l->guard, false);
    return count;
}

void limiter_leave(struct limiter *l, uint64_t whose)
{
    struct bytes key = bytes_of(&whose, sizeof(whose));
    struct limiter_site *site;

    guard_lock(&l->guard);
    site = (void *)map_find(&l->sites, key);
    check(site != NULL);
    if (--site->connections == 0) {
        map_delete(&l->sites, &site->node);
    }
    guard_unlock(&l->guard, false);
}

bool limiter_want(struct limiter *l,
                  struct moment now,
                  uint64_t whose,
                  size_t max)
{
    struct limiter_wish *wish = &l->wishes[whose % WISHES];
    bool room = limiter_enter(l, whose, max) > 0;

    if (room) {
        limiter_leave(l, whose);
    } else {
        l->wanted_until_ms = now.mono_ms + LIMITER_WANTED_MS;
    }
    wish->whose = whose;
    wish->until_ms = room ? 0 : now.mono_ms + LIMITER_WANTED_MS;
    return room;
}

bool limiter_is_wanted(const struct limiter *l,
                       struct moment now,
                       uint64_t whose)
{
    const struct limiter_wish *wish = &l->wishes[whose % WISHES];

    return whose == 0 ? now.mono_ms < l->wanted_until_ms
                      : wish->whose == whose && now.mono_ms < wish->until_ms;
}
