/* SPDX-License-Identifier: Apache-2.0 */
/* Rates to the millisecond, all or nothing, and with more who owe than fit. */
#include "base/guard.h"
#include "base/moment.h"
#include "src/node/common/limiter.h"
#include "tests/lib/tap.h"

static struct moment at(uint64_t ms)
{
    return (struct moment){.mono_ms = 5000 + ms};
}

TAP_CASE(a_second_passes_at_once_and_then_the_rate)
{
    const struct limiter_cost one = {.amount = 1, .per_s = 25};
    uint64_t paid_ns = 0;
    int count = 0;

    while (limiter_spend_own(&paid_ns, at(0), &one)) {
        count++;
    }
    tap_equal(count, 25);
    for (uint64_t ms = 1; ms <= 2000; ms++) {
        tap_equal(limiter_spend_own(&paid_ns, at(ms), &one), ms % 40 == 0);
    }
}

TAP_CASE(what_one_limit_refuses_costs_nothing_of_another)
{
    const struct limiter_cost costs[] = {{1, 1, 2, 0, false, 0},
                                         {2, 50, 10, 0, false, 0}};
    struct limiter *l = limiter_new(1, (struct guard){0});

    tap_equal(limiter_spend(l, at(0), costs, 2, LIMITER_LOOK), 2);
    tap_equal(limiter_spend(l, at(0), costs, 2, LIMITER_TRY), 2);
    tap_equal(limiter_spend(l, at(0), costs, 2, LIMITER_TRY), 1);
    tap_equal(limiter_spend(l, at(0), costs, 1, LIMITER_TRY), 1);
    tap_equal(limiter_spend(l, at(0), costs, 1, LIMITER_TRY), 0);
    tap_equal(limiter_spend(l, at(4999), costs, 2, LIMITER_TRY), 1);
    tap_equal(limiter_spend(l, at(5000), costs, 2, LIMITER_TRY), 2);
    limiter_free(l);
}

TAP_CASE(a_crowd_does_not_have_one_forgiven_who_owes_more)
{
    const struct limiter_cost much = {1, 100, 100, 0, false, 0};
    struct limiter *l = limiter_new(1, (struct guard){0});

    tap_equal(limiter_spend(l, at(0), &much, 1, LIMITER_TRY), 1);
    for (uint64_t i = 2; i < 4 * LIMITER_SLOTS; i++) {
        const struct limiter_cost little = {i, 1, 100, 0, false, 0};

        tap_equal(limiter_spend(l, at(0), &little, 1, LIMITER_TRY), 1);
    }
    tap_equal(limiter_spend(l, at(0), &much, 1, LIMITER_TRY), 0);
    limiter_free(l);
}

#define HOUR_MS UINT64_C(3600000)

static bool spend_daily(struct limiter *l,
                        uint64_t ms,
                        uint64_t whose,
                        uint64_t amount,
                        uint64_t max)
{
    const struct limiter_cost cost = {whose, amount, max, 0, true, 0};

    return limiter_spend(l, at(ms), &cost, 1, LIMITER_TRY) == 1;
}

TAP_CASE(a_daily_quota_passes_at_once_and_refills_evenly)
{
    const uint64_t sizes[] = {2400, 24 << 20, UINT64_C(8) << 30};

    for (size_t i = 0; i < 3; i++) {
        struct limiter *l = limiter_new(1, (struct guard){0});
        uint64_t max = sizes[i];

        tap_check(spend_daily(l, 0, 1, max / 2, max));
        tap_check(spend_daily(l, 0, 1, max / 2, max));
        tap_check(!spend_daily(l, 0, 1, 40, max));
        tap_check(!spend_daily(l, 6 * HOUR_MS - 1, 1, max / 4, max));
        tap_check(spend_daily(l, 6 * HOUR_MS, 1, max / 4, max));
        limiter_free(l);
    }
}

TAP_CASE(a_million_light_users_do_not_renew_the_quotas_of_heavy_ones)
{
    struct limiter *l = limiter_new(1, (struct guard){0});
    const uint64_t max = 20 << 20;

    for (uint64_t user = 1; user <= 1001000; user++) {
        tap_check(spend_daily(l, 0, user, user <= 1000 ? max : 100000, max));
    }
    for (uint64_t user = 1; user <= 1000; user++) {
        tap_check(!spend_daily(l, 0, user, 1000, max));
    }
    limiter_free(l);
}

TAP_CASE(the_connections_of_100000_users_are_counted_exactly_and_freed)
{
    struct limiter *l = limiter_new(1, (struct guard){0});

    for (size_t round = 1; round <= 3; round++) {
        for (uint64_t user = 1; user <= 100000; user++) {
            tap_equal(limiter_enter(l, user, 2), round % 3);
        }
    }
    for (uint64_t user = 1; user <= 100000; user++) {
        limiter_leave(l, user);
        limiter_leave(l, user);
    }
    limiter_free(l); /* checks that no entry is left */
}

TAP_MAIN()
