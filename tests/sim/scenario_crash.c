/* SPDX-License-Identifier: Apache-2.0 */
/* Whom node 0 waits for after it has failed to write an eager event, and whom
 * that event delays (base/event/order.h). */
#include "tests/sim/scenario.h"

static bool is_spare(const struct sim *sim, const struct check_event *e)
{
    return e->origin == event_origin_spare(sim->world.nodes[0].identity);
}

/* Node 0 notices, and sends an event to its remaining peers. */
static void stop_peer(struct sim *sim, size_t node)
{
    size_t takers = sim->world.nodes[0].order.takers.count;

    scenario_fault(sim, "crash", node);
    AWAIT(sim->world.nodes[0].order.takers.count < takers);
    (void)scenario_commit(sim, scenario_client(sim, 0, 0), ON_QUORUM);
}

/* Returns an event that the holder has stored while the write of node 0 hangs.
 * Nobody retries it. */
static const struct check_event *hang_write(struct sim *sim, size_t holder)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e = scenario_commit(sim, c, ON_QUORUM);
    const struct check_fact *fact;

    AWAIT(scenario_holds(sim, holder, e));
    sim->world.nodes[0].write_stalls = true;
    fact = &sim->check.facts[scenario_publish(sim, c, ON_QUORUM)];
    AWAIT(fact->name_count > 0);
    e = &sim->check.events[fact->names[0]];
    AWAIT(scenario_holds(sim, holder, e));
    scenario_drop(c);
    return e;
}

static const struct check_event *crash_in_write(struct sim *sim, size_t holder)
{
    const struct check_event *e = hang_write(sim, holder);

    sim->world.nodes[0].write_stalls = false;
    sim->world.nodes[0].disk.fault = DISK_FAILS_BEFORE;
    AWAIT(!world_runs(&sim->world, 0));
    EXPECT(!scenario_holds(sim, 0, e));
    return e;
}

static void expect_waits_for(struct sim *sim, size_t node)
{
    const struct world_node *n = &sim->world.nodes[0];
    struct sim_client *c = scenario_client(sim, 1, 0);

    AWAIT(hub_awaited(n->hub, 0) == sim->world.nodes[node].identity &&
          hub_awaited(n->hub, 1) == 0);
    scenario_idle(sim, WORLD_QUORUM_TIMEOUT_MS);
    EXPECT(is_spare(sim, scenario_commit(sim, c, ON_QUORUM)));
}

static void expect_recovery(struct sim *sim, const struct check_event *lost)
{
    struct sim_client *c = scenario_client(sim, 1, 0);
    const struct check_event *e;

    AWAIT(scenario_holds(sim, 0, lost));
    AWAIT(!sim->world.nodes[0].metrics.cluster_spare_origin);
    e = scenario_commit(sim, c, ON_QUORUM);
    EXPECT(e->offered && e->predecessor == lost->sequence);
}

SCENARIO(a_crashed_node_does_not_wait_for_a_peer_that_was_away, .nodes = 3)
{
    const struct check_event *lost;

    (void)scenario_commit(sim, scenario_client(sim, 0, 0), ON_QUORUM);
    stop_peer(sim, 2);
    lost = crash_in_write(sim, 1);
    scenario_fault(sim, "start", 0);
    expect_recovery(sim, lost);
}

SCENARIO(a_crashed_node_waits_for_a_peer_that_linked_late, .nodes = 3)
{
    const struct check_event *lost;

    stop_peer(sim, 2);
    scenario_fault(sim, "start", 2);
    AWAIT(sim->world.nodes[2].ready);
    AWAIT(sim->world.nodes[0].order.takers.count == 2);
    stop_peer(sim, 1);
    lost = crash_in_write(sim, 2);
    scenario_fault(sim, "crash", 2);
    scenario_fault(sim, "start", 0);
    scenario_fault(sim, "start", 1);
    expect_waits_for(sim, 2);
    scenario_fault(sim, "start", 2);
    expect_recovery(sim, lost);
}

SCENARIO(a_third_node_has_copied_from_a_holder_that_is_forgotten, .nodes = 4)
{
    const struct check_event *lost;

    stop_peer(sim, 2);
    stop_peer(sim, 3);
    lost = crash_in_write(sim, 1);
    scenario_fault(sim, "start", 2);
    AWAIT(scenario_holds(sim, 2, lost));
    scenario_fault(sim, "crash", 1);
    scenario_fault(sim, "crash", 2);
    scenario_fault(sim, "start", 0);
    scenario_fault(sim, "start", 3);
    expect_waits_for(sim, 1);
    AWAIT(world_forget(&sim->world, 0, sim->world.nodes[1].identity));
    expect_waits_for(sim, 2);
    scenario_fault(sim, "start", 2);
    expect_recovery(sim, lost);
}

SCENARIO(a_peers_unwritten_event_delays_no_publish_that_needs_no_peer,
         .nodes = 2)
{
    struct sim_client *c = scenario_client(sim, 1, 1);
    const struct check_event *e = hang_write(sim, 1);
    uint64_t began_ms = sim->world.now_ms;

    (void)scenario_commit(sim, c, ON_DISK);
    EXPECT(sim->world.now_ms - began_ms < WORLD_QUORUM_TIMEOUT_MS / 2);
    EXPECT(!scenario_got(c, e));
    sim->world.nodes[0].write_stalls = false;
    AWAIT(scenario_got(c, e));
}

SCENARIO(a_node_whose_eager_write_has_failed_still_reaches_its_peer, .nodes = 2)
{
    const struct check_event *lost = hang_write(sim, 1);

    scenario_fault(sim, "full-disk", 0);
    sim->world.nodes[0].write_stalls = false;
    scenario_idle(sim, WORLD_QUORUM_TIMEOUT_MS);
    EXPECT(!scenario_holds(sim, 0, lost));
    EXPECT(sim->world.nodes[0].state.reach == 2);
    scenario_fault(sim, "full-disk", 0);
    expect_recovery(sim, lost);
}

/* This tests the checker: a fault excuses only its kind, node and time. */
SCENARIO(a_crash_is_on_record_only_for_its_node_and_until_that_is_back,
         .nodes = 3)
{
    const struct world *w = &sim->world;
    uint64_t before_ms;
    uint64_t down_ms;

    scenario_idle(sim, 5000);
    before_ms = w->now_ms;
    scenario_idle(sim, 100);
    scenario_fault(sim, "crash", 1);
    scenario_idle(sim, 5000);
    down_ms = w->now_ms;
    scenario_fault(sim, "start", 1);
    AWAIT(excuse_struck(excuse_since(FAULT_DOWN, 1u << 1, w->now_ms)) == 0);
    EXPECT(excuse_struck(excuse_since(FAULT_DOWN, EXCUSE_ANY_NODE, down_ms)) ==
           1u << 1);
    EXPECT(excuse_struck(excuse_since(
               ~(unsigned)FAULT_DOWN, EXCUSE_ANY_NODE, before_ms)) == 0);
    EXPECT(excuse_struck((struct excuse_fault){
               FAULT_DOWN, EXCUSE_ANY_NODE, before_ms, before_ms}) == 0);
}
