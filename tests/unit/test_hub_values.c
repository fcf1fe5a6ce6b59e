/* SPDX-License-Identifier: Apache-2.0 */
/* When removals may be forgotten. The nodes have only vectors. */
#include "tests/lib/hub_world.h"

/* Two rounds and the ticks between them. */
#define SETTLE_MS 22000

static uint64_t settled(const struct world *w, size_t node, size_t of)
{
    struct vector v;

    hub_values_settled(w->nodes[node].hub, &v);
    return vector_get(&v, id(of));
}

static void store(struct world *w, size_t node, size_t of, uint64_t sequence)
{
    (void)vector_raise(&w->nodes[node].have, id(of), sequence);
    step(w, node, &(struct hub_input){.kind = HUB_INPUT_COMMITTED});
    run(w);
}

static void store_everywhere(struct world *w, uint64_t sequence)
{
    for (size_t node = 0; node < w->count; node++) {
        store(w, node, 0, sequence);
    }
}

TAP_CASE(events_settle_a_round_after_every_member_has_announced_them)
{
    static struct world w;

    begin(&w, 3);
    tap_check(!hub_values_complete(w.nodes[1].hub));
    join(&w);
    tap_check(hub_values_complete(w.nodes[1].hub));
    store_everywhere(&w, 5);
    pass(&w, 9900);
    tap_equal(settled(&w, 0, 0), 0);
    pass(&w, SETTLE_MS - 9900);
    tap_equal(settled(&w, 0, 0), 5);
    end(&w);
}

TAP_CASE(a_dead_member_counts_until_it_is_forgotten)
{
    static struct world w;

    begin(&w, 2);
    join(&w);
    store_everywhere(&w, 5);
    w.nodes[1].deaf = true;
    store(&w, 0, 0, 9);
    pass(&w, 2 * SETTLE_MS);
    tap_equal(settled(&w, 0, 0), 5);
    tap_check(!hub_values_complete(w.nodes[0].hub));
    tap_equal(membership_forget(
                  hub_membership_mutable(w.nodes[0].hub), w.now.mono_ms, id(1)),
              0);
    pass(&w, SETTLE_MS);
    tap_equal(settled(&w, 0, 0), 9);
    end(&w);
}

TAP_CASE(nothing_settles_while_a_members_own_events_are_missing)
{
    static struct world w;

    begin(&w, 2);
    join(&w);

    /* One HAVE announces both, and the member dies before it sends more. */
    (void)vector_raise(&w.nodes[0].have, id(0), 5);
    (void)vector_raise(&w.nodes[1].have, id(0), 5);
    store(&w, 1, 1, 7);
    w.nodes[1].deaf = true;
    vector_remove(&w.nodes[0].have, id(1));
    pass(&w, 2 * SETTLE_MS);
    tap_equal(settled(&w, 0, 0), 0);
    store(&w, 0, 1, 7);
    pass(&w, SETTLE_MS);
    tap_equal(settled(&w, 0, 0), 5);
    end(&w);
}

TAP_CASE(a_new_member_begins_a_new_round_unless_its_floor_covers_the_events)
{
    for (uint64_t floor = 0; floor <= 5; floor += 5) {
        static struct world w;

        begin(&w, 1);
        store(&w, 0, 0, 5);
        pass(&w, SETTLE_MS);
        tap_equal(settled(&w, 0, 0), 5);
        start(&w, 1, id(1), secret, true);
        (void)vector_raise(&w.nodes[1].have, VECTOR_FLOOR, floor);
        join(&w);
        pass(&w, floor > 0 ? SETTLE_MS : 0);
        tap_equal(vector_knows(&w.nodes[1].have, id(0)), floor == 0);
        tap_equal(settled(&w, 0, 0), floor);
        end(&w);
    }
}

TAP_MAIN()
