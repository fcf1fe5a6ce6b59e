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
    const struct limiter_cost costs[] = {{1, 1, 2, 0}, {2, 50, 10, 0}};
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
    const struct limiter_cost much = {1, 100, 100, 0};
    struct limiter *l = limiter_new(1, (struct guard){0});

    tap_equal(limiter_spend(l, at(0), &much, 1, LIMITER_TRY), 1);
    for (uint64_t i = 2; i < 4 * LIMITER_SLOTS; i++) {
        const struct limiter_cost little = {i, 1, 100, 0};

        tap_equal(limiter_spend(l, at(0), &little, 1, LIMITER_TRY), 1);
    }
    tap_equal(limiter_spend(l, at(0), &much, 1, LIMITER_TRY), 0);
    limiter_free(l);
}

#define HOUR_MS UINT64_C(3600000)

TAP_CASE(a_quota_passes_at_once_and_refills_in_a_day)
{
    const uint64_t sizes[] = {2400, 24 << 20, UINT64_C(8) << 30};

    for (size_t i = 0; i < 3; i++) {
        const struct limiter_quota q = {1, sizes[i]};
        struct limiter *l = limiter_new(1, (struct guard){0});
        uint64_t all = q.per_day;

        tap_check(!limiter_spend_quota(l, 0, q, all + 1, LIMITER_TRY));
        tap_check(limiter_spend_quota(l, 0, q, all, LIMITER_TRY));
        tap_check(!limiter_spend_quota(l, 0, q, 1, LIMITER_TRY));
        tap_check(
            !limiter_spend_quota(l, 6 * HOUR_MS - 1, q, all / 4, LIMITER_TRY));
        tap_check(limiter_spend_quota(l, 6 * HOUR_MS, q, all / 4, LIMITER_TRY));
        tap_check(
            limiter_spend_quota(l, 30 * HOUR_MS, q, 9 * all, LIMITER_OWE));
        tap_check(
            !limiter_spend_quota(l, 54 * HOUR_MS - 1, q, 0, LIMITER_LOOK));
        tap_check(limiter_spend_quota(l, 54 * HOUR_MS, q, 0, LIMITER_LOOK));
        limiter_free(l);
    }
}

TAP_CASE(a_million_light_users_do_not_renew_the_quotas_of_heavy_ones)
{
    struct limiter *l = limiter_new(1, (struct guard){0});
    struct limiter_quota q = {.per_day = 20 << 20};

    for (q.whose = 1; q.whose <= 1001000; q.whose++) {
        uint64_t amount = q.whose <= 1000 ? q.per_day : 100000;

        tap_check(limiter_spend_quota(l, 0, q, amount, LIMITER_TRY));
    }
    for (q.whose = 1; q.whose <= 1000; q.whose++) {
        tap_check(!limiter_spend_quota(l, 0, q, 1000, LIMITER_TRY));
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
