/* SPDX-License-Identifier: Apache-2.0 */
/* Node 0 sends an event before its write, and then fails to store it
 * (base/event/order.h). These runs fail if an origin forks, unless the holder
 * was forgotten. */
#include "tests/sim/cluster_store.h"
#include "tests/sim/scenario.h"

#define SLOW_SYNC_MS 60
#define BUSY_EVENTS 9

static bool is_spare(const struct sim *sim, const struct check_event *e)
{
    return e->origin == event_origin_spare(sim->world.nodes[0].identity);
}

/* Returns when the event has left. Node 2 is down, and nobody retries.
 * The write of node 0 is next, and that of node 1 has ended unless it `stalls`.
 */
static const struct check_event *send_to_node_1(struct sim *sim, bool stalls)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e = scenario_commit(sim, c, ON_QUORUM);
    const struct check_fact *fact;

    AWAIT(scenario_holds(sim, 1, e) && scenario_holds(sim, 2, e));
    scenario_fault(sim, "crash", 2);
    (void)scenario_commit(sim, c, ON_QUORUM);
    sim->world.nodes[0].write_stalls = true;
    sim->world.nodes[1].write_stalls = stalls;
    fact = &sim->check.facts[scenario_publish(sim, c, ON_QUORUM)];
    AWAIT(fact->name_count > 0);
    e = &sim->check.events[fact->names[0]];
    AWAIT(stalls || scenario_holds(sim, 1, e));
    EXPECT(e->offered && !scenario_holds(sim, 0, e));
    sim->world.nodes[0].write_stalls = false;
    scenario_drop(c);
    return e;
}

static void lose_write(struct sim *sim, const struct check_event *e)
{
    sim->world.nodes[0].disk.fault = DISK_FAILS_BEFORE;
    AWAIT(!world_runs(&sim->world, 0));
    EXPECT(!scenario_holds(sim, 0, e));
}

static void expect_recovery(struct sim *sim,
                            struct sim_client *c,
                            const struct check_event *lost)
{
    const struct check_event *e;

    AWAIT(scenario_got(c, lost) && scenario_holds(sim, 2, lost));
    AWAIT(!sim->world.nodes[0].metrics.cluster_spare_origin);
    e = scenario_commit(sim, c, ON_QUORUM);
    EXPECT(e->offered && e->predecessor == lost->sequence);
    EXPECT(sim->check.gaps == 0);
}

/* In every other seed, a clean restart follows the crash. */
SCENARIO(a_node_crashes_before_its_write_and_the_holder_is_away, .nodes = 3)
{
    const struct check_event *lost = send_to_node_1(sim, false);
    struct sim_client *c;

    lose_write(sim, lost);
    scenario_fault(sim, "crash", 1);
    scenario_fault(sim, "start", 0);
    scenario_fault(sim, "start", 2);
    c = scenario_client(sim, 1, 0);
    if (sim->seed % 2 == 0) {
        scenario_fault(sim, "leave", 0);
        AWAIT(!world_runs(&sim->world, 0));
        scenario_fault(sim, "start", 0);
    }
    (void)scenario_commit(sim, c, ON_QUORUM);
    scenario_fault(sim, "start", 1);
    expect_recovery(sim, c, lost);
}

SCENARIO(a_forgotten_holder_gives_up_an_event_that_its_origin_lost, .nodes = 3)
{
    struct sim_client *reader = scenario_client(sim, 2, 1);
    const struct check_event *lost;
    const struct check_event *next;
    struct sim_client *c;

    scenario_drop(reader);
    lost = send_to_node_1(sim, false);
    lose_write(sim, lost);
    scenario_fault(sim, "crash", 1);
    scenario_fault(sim, "start", 0);
    scenario_fault(sim, "start", 2);
    c = scenario_client(sim, 1, 0);
    while (!lost->abandoned) {
        scenario_idle(sim, WORLD_QUORUM_TIMEOUT_MS);
        scenario_fault(sim, "forget", 0);
    }
    AWAIT(!sim->world.nodes[0].metrics.cluster_spare_origin);
    next = scenario_commit(sim, c, ON_QUORUM);
    EXPECT(next->predecessor == lost->predecessor);
    scenario_fault(sim, "start", 1);
    (void)scenario_client(sim, 2, 1);
    AWAIT(scenario_got(reader, next));
    EXPECT(scenario_got_gap(reader, lost) && !scenario_holds(sim, 1, lost));
}

SCENARIO(an_eager_event_is_hidden_until_it_has_two_copies, .nodes = 3)
{
    struct sim_client *reader = scenario_client(sim, 2, 1);
    const struct check_event *lost = send_to_node_1(sim, false);

    lose_write(sim, lost);
    scenario_idle(sim, 2 * WORLD_QUORUM_TIMEOUT_MS);
    EXPECT(!scenario_got(reader, lost));
    scenario_fault(sim, "start", 2);
    AWAIT(scenario_got(reader, lost));
}

SCENARIO(a_node_restarts_while_the_holder_is_still_writing, .nodes = 3)
{
    const struct check_event *lost = send_to_node_1(sim, true);
    struct sim_client *c;

    lose_write(sim, lost);
    scenario_fault(sim, "start", 0);
    scenario_fault(sim, "start", 2);
    c = scenario_client(sim, 1, 0);
    AWAIT(world_links(&sim->world, 0) == 2);
    scenario_idle(sim, WORLD_QUORUM_TIMEOUT_MS);
    EXPECT(is_spare(sim, scenario_commit(sim, c, ON_QUORUM)));
    EXPECT(!lost->stored);
    sim->world.nodes[1].write_stalls = false;
    expect_recovery(sim, c, lost);
}

SCENARIO(a_write_fails_after_its_event_has_left, .nodes = 3)
{
    struct sim_client *c = scenario_client(sim, 1, 0);
    const struct check_event *lost = send_to_node_1(sim, false);
    const struct disk *d = &sim->world.nodes[0].disk;
    const struct check_event *next;

    scenario_fault(sim, "full-disk", 0);
    scenario_fault(sim, "crash", 1);
    scenario_fault(sim, "start", 2);
    AWAIT(sim->world.nodes[2].ready);
    scenario_fault(sim, "full-disk", 0);
    EXPECT(!scenario_holds(sim, 0, lost));
    next = scenario_commit(sim, c, ON_QUORUM);
    EXPECT(is_spare(sim, next));
    EXPECT(scenario_holds(sim, 0, lost));
    EXPECT(disk_place(d, lost->origin, lost->sequence) <
           disk_place(d, next->origin, next->sequence));
    scenario_fault(sim, "start", 1);
    expect_recovery(sim, c, lost);
}

SCENARIO(a_clean_restart_needs_no_spare_origin, .nodes = 3)
{
    const struct check_event *e = send_to_node_1(sim, false);

    AWAIT(scenario_holds(sim, 0, e));
    scenario_fault(sim, "leave", 0);
    AWAIT(!world_runs(&sim->world, 0));
    scenario_fault(sim, "start", 0);
    EXPECT(
        scenario_commit(sim, scenario_client(sim, 1, 0), ON_QUORUM)->offered);
}

static bool has_unwritten(const struct sim *sim)
{
    for (size_t i = 0; i < sim->world.count; i++) {
        if (world_runs(&sim->world, i) &&
            sim->world.nodes[i].store->thread->inbox.request.writing != 0) {
            return true;
        }
    }
    return false;
}

/* Publish on the running nodes until that has given some acknowledgements and,
 * with all nodes up, an eager write is in progress. */
static void keep_busy(struct sim *sim, size_t away)
{
    size_t enough = sim->check.acknowledged + BUSY_EVENTS;
    uint64_t last[WORLD_NODES_MAX] = {0};

    for (uint64_t since_ms = sim->world.now_ms;
         sim->check.acknowledged < enough ||
         (away == SIZE_MAX && !has_unwritten(sim));) {
        for (size_t i = 0; i < sim->world.count; i++) {
            if (i != away && (last[i] == 0 || sim->check.facts[last[i]].fate !=
                                                  CHECK_PENDING)) {
                last[i] =
                    scenario_publish(sim, &sim->clients.clients[i], ON_QUORUM);
            }
        }
        scenario_wait(sim, since_ms, "the nodes are busy");
    }
}

/* Each write in progress is lost or kept by chance. The checker then demands
 * every acknowledged event on every node. */
SCENARIO(all_nodes_lose_power_during_writes_and_one_returns_late, .nodes = 3)
{
    const size_t count = sim->world.count;

    sim->world.faults.sync_max_ms = SLOW_SYNC_MS;
    for (size_t i = 0; i < count; i++) {
        sim->world.nodes[i].disk.window_max = UINT16_MAX;
        (void)scenario_client(sim, i, i);
    }
    for (size_t late = 0; late < count; late++) {
        keep_busy(sim, SIZE_MAX);
        for (size_t i = 0; i < count; i++) {
            scenario_fault(sim, "crash", i);
        }
        scenario_fault(sim, "start", (late + 1) % count);
        scenario_fault(sim, "start", (late + 2) % count);
        keep_busy(sim, late);
        scenario_fault(sim, "start", late);
    }
    EXPECT(sim->check.gaps == 0);
}
