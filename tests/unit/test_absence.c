/* SPDX-License-Identifier: Apache-2.0 */
/* A dead member's time, across restarts of the node that counts it. */
#include "cluster/hub/absence.h"
#include "tests/lib/membership_bench.h"

#define HOUR_MS UINT64_C(3600000)
#define DAY_MS (24 * HOUR_MS)

/* One process, which finds member 1 dead in its table and forgets members after
 * seven hours. Returns that member's time as dead; MOMENT_NEVER: forgotten. */
static uint64_t run(struct registry *r,
                    uint64_t incarnation,
                    uint64_t wall_ms,
                    uint64_t duration_ms)
{
    struct membership_settings settings = settings_of_test();
    struct gossip_member dead = record_of(1, GOSSIP_DEAD);
    struct buffer table = {.cap = GOSSIP_TABLE_BYTES_MAX};
    uint64_t gone_ms;
    struct bench *b;

    settings.forget_after_ms = 7 * HOUR_MS;
    b = bench_with(&settings);
    dead.incarnation = incarnation;
    gossip_table_append(&dead, &table);
    tap_equal(membership_table_merge(b->m, b->now_ms, buffer_view(&table)), 0);
    absence_sync(b->m, r, wall_ms, true);
    for (uint64_t ms = 60000; ms <= duration_ms; ms += 60000) {
        pass(b, 60000);
        absence_sync(b->m, r, wall_ms + ms, false);
        absence_prune(b->m, r);
    }
    gone_ms = membership_find(b->m, 1)->state == GOSSIP_FORGOTTEN
                  ? MOMENT_NEVER
                  : b->now_ms - membership_since_ms(b->m, 0);
    membership_free(b->m);
    buffer_done(&table);
    return gone_ms;
}

TAP_CASE(a_member_is_forgotten_on_time_although_the_node_restarts)
{
    struct registry *r = registry_new(8, (struct guard){0});
    const uint64_t run_ms = 300000; /* less than ABSENCE_SAVE_MS */
    uint64_t ms = 0;

    for (; ms + run_ms < 7 * HOUR_MS; ms += run_ms) {
        tap_equal(run(r, 5, BENCH_WALL_MS + ms, run_ms), ms + run_ms);
    }
    tap_equal(run(r, 5, BENCH_WALL_MS + ms, 2 * run_ms), MOMENT_NEVER);
    tap_equal(registry_count(r, ABSENCE_PREFIX), 0);
    registry_free(r);
}

TAP_CASE(a_long_shutdown_or_a_wrong_clock_adds_ten_minutes_at_most)
{
    struct registry *r = registry_new(8, (struct guard){0});

    tap_equal(run(r, 5, BENCH_WALL_MS, HOUR_MS), HOUR_MS);
    tap_equal(run(r, 5, BENCH_WALL_MS - 400 * DAY_MS, 0), HOUR_MS);
    for (int i = 0; i < 3; i++) {
        tap_equal(run(r, 5, BENCH_WALL_MS + 400 * DAY_MS, 0),
                  HOUR_MS + ABSENCE_SAVE_MS);
    }
    registry_free(r);
}

TAP_CASE(a_member_that_has_been_back_starts_from_zero)
{
    struct registry *r = registry_new(8, (struct guard){0});

    tap_equal(run(r, 5, BENCH_WALL_MS, HOUR_MS), HOUR_MS);
    tap_equal(run(r, 6, BENCH_WALL_MS + HOUR_MS, 0), 0);
    tap_equal(run(r, 5, BENCH_WALL_MS + HOUR_MS, 0), 0);
    tap_equal(run(r, 6, BENCH_WALL_MS + HOUR_MS + 9, 0), 9);
    registry_free(r);
}

TAP_CASE(a_node_that_has_missed_a_return_does_not_spread_the_old_time)
{
    struct registry *r = registry_new(8, (struct guard){0});
    struct membership_settings settings = settings_of_test();
    struct gossip_member dead = record_of(1, GOSSIP_DEAD);
    struct buffer table = {.cap = GOSSIP_TABLE_BYTES_MAX};
    struct bench *b;

    tap_equal(run(r, 5, BENCH_WALL_MS, HOUR_MS), HOUR_MS);
    b = bench_with(&settings);

    /* It reads its own file, and then a peer's table. */
    for (dead.incarnation = 5; dead.incarnation <= 6; dead.incarnation++) {
        buffer_clear(&table);
        gossip_table_append(&dead, &table);
        tap_equal(membership_table_merge(b->m, b->now_ms, buffer_view(&table)),
                  0);
        absence_sync(b->m, r, BENCH_WALL_MS + HOUR_MS, dead.incarnation == 5);
    }
    membership_free(b->m);
    tap_equal(run(r, 6, BENCH_WALL_MS + HOUR_MS, 0), 0);
    buffer_done(&table);
    registry_free(r);
}

TAP_MAIN()
