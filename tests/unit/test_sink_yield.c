/* SPDX-License-Identifier: Apache-2.0 */
/* Three nodes that share one lease, and see it change at once. */
#include "src/node/sink/sink_yield.h"
#include "tests/lib/tap.h"

#define NODES 3
#define NOBODY NODES
#define MINUTE UINT64_C(60000)

struct trio {
    struct sink_yield nodes[NODES];
    bool unreachable[NODES];
    bool gives_way[NODES];
    size_t holder;
    unsigned claims;
    uint64_t now_ms;
};

static void tend(struct trio *t, size_t node)
{
    const struct sink_yield_view view = {
        .now_ms = t->now_ms,
        .holds = t->holder == node,
        .vacant = t->holder == NOBODY,
        .failing = t->holder != NOBODY && t->unreachable[t->holder],
        .unreachable = t->holder == node && t->unreachable[node],
        .gives_way = t->gives_way[node],
    };
    bool wants = sink_yield_wants(&t->nodes[node], &view);

    if (view.holds && !wants) {
        t->holder = NOBODY;
    } else if (view.vacant && wants) {
        t->holder = node;
        t->claims++;
    }
}

static void run(struct trio *t, uint64_t ms)
{
    for (uint64_t end_ms = t->now_ms + ms; t->now_ms < end_ms;) {
        t->now_ms += 200;
        for (size_t node = 0; node < NODES; node++) {
            tend(t, node);
        }
    }
}

TAP_CASE(the_lease_ends_up_at_the_only_node_without_trouble)
{
    struct trio t = {.unreachable = {true, true}};

    run(&t, SINK_YIELD_PATIENCE_MS);
    tap_equal(t.holder, 0);
    run(&t, 10 * MINUTE);
    tap_check(t.holder == 2 && t.claims == 2);
}

TAP_CASE(an_unfit_node_leaves_the_lease_to_the_others_at_once)
{
    struct trio t = {.gives_way = {true, true}};

    run(&t, 200);
    tap_equal(t.holder, 2);
    run(&t, 10 * MINUTE);
    tap_check(t.holder == 2 && t.claims == 1);
}

TAP_CASE(the_lease_moves_rarely_while_the_receiver_is_down_for_all)
{
    struct trio t = {.nodes = {{.random = 1}, {.random = 2}, {.random = 3}},
                     .unreachable = {true, true, true}};

    run(&t, 60 * MINUTE);
    t.claims = 0;
    run(&t, 60 * MINUTE);
    tap_check(t.claims >= 1 && t.claims <= 12);
    t.unreachable[1] = false;
    run(&t, 60 * MINUTE);
    tap_equal(t.holder, 1);

    t.unreachable[1] = true;
    t.unreachable[0] = t.unreachable[2] = false;
    run(&t, SINK_YIELD_PATIENCE_MS + 1000);
    tap_check(t.holder == 0 || t.holder == 2);
}

TAP_CASE(a_node_takes_the_lease_back_if_no_other_does)
{
    struct sink_yield y = {0};
    struct sink_yield_view view = {
        .now_ms = 1, .holds = true, .unreachable = true};

    tap_check(sink_yield_wants(&y, &view));
    view.now_ms += SINK_YIELD_PATIENCE_MS;
    tap_check(!sink_yield_wants(&y, &view));
    view = (struct sink_yield_view){.now_ms = view.now_ms, .vacant = true};
    tap_check(!sink_yield_wants(&y, &view));
    view.now_ms += SINK_YIELD_LAST_RESORT_MS;
    tap_check(sink_yield_wants(&y, &view));
}

TAP_MAIN()
