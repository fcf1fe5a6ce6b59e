/* SPDX-License-Identifier: Apache-2.0 */
/* An event that is published after another was acknowledged follows it at every
 * node. These scenarios delay links instead of cutting them, so that no node is
 * cut off. */
#include "tests/sim/scenario.h"

#define CLOCK_AHEAD_MS 10000
#define FAR_MS 120   /* a round trip */
#define STALL_MS 400 /* too short for a peer to seem cut off */

/* Delay what is sent from now on. A negative value undoes that. */
static void delay(struct sim *sim, size_t from, size_t to, int ms)
{
    sim->world.distance.one_way_ms[from][to] += (uint64_t)ms;
}

static void delay_all_to(struct sim *sim, size_t node, int ms)
{
    for (size_t i = 0; i < sim->world.count; i++) {
        delay(sim, i, node, i != node ? ms : 0);
    }
}

static bool has_lease_for(const struct sim *sim, size_t node, uint64_t ms)
{
    return sim->world.nodes[node].order.lease_until_ms >
           world_moment(&sim->world, node).mono_ms + ms;
}

/* Publish at node 0 while node 1 hears nothing, and at node 1 as soon as that
 * is acknowledged. Returns whether node 1 lacked the first event then. */
static bool publish_across_a_stall(struct sim *sim,
                                   struct sim_client *at_0,
                                   struct sim_client *at_1)
{
    const struct check_event *first;
    uint64_t second;
    bool lacked;

    delay_all_to(sim, 1, STALL_MS);
    first = scenario_commit(sim, at_0, ON_QUORUM);
    lacked = !scenario_holds(sim, 1, first);
    second = scenario_publish(sim, at_1, ON_QUORUM);
    delay_all_to(sim, 1, -STALL_MS);
    (void)scenario_acknowledged(sim, second);
    return lacked;
}

SCENARIO(a_publish_waits_for_an_acknowledged_event_that_its_node_lacks,
         .nodes = 3)
{
    struct sim_client *at_0 = scenario_client(sim, 0, 0);
    struct sim_client *at_1 = scenario_client(sim, 1, 1);

    (void)scenario_commit(sim, at_0, ON_QUORUM);
    (void)scenario_commit(sim, at_1, ON_QUORUM);
    EXPECT(publish_across_a_stall(sim, at_0, at_1));
}

SCENARIO(an_event_that_overtakes_an_earlier_one_waits_for_it, .nodes = 3)
{
    struct sim_client *at_0 = scenario_client(sim, 0, 0);
    struct sim_client *at_1 = scenario_client(sim, 1, 1);
    struct sim_client *reader = scenario_client(sim, 2, 2);
    const struct check_event *first;
    const struct check_event *second;

    (void)scenario_commit(sim, at_0, ON_QUORUM);
    first = scenario_commit(sim, at_1, ON_QUORUM);
    AWAIT(scenario_got(reader, first));
    delay(sim, 0, 2, STALL_MS);
    first = scenario_commit(sim, at_0, ON_QUORUM);
    EXPECT(!scenario_holds(sim, 2, first));
    second = scenario_commit(sim, at_1, ON_QUORUM);
    delay(sim, 0, 2, -STALL_MS);
    AWAIT(scenario_got(reader, first) && scenario_got(reader, second));
}

SCENARIO(an_acknowledgement_waits_for_the_holder_of_a_long_lease,
         .nodes = 3,
         .far_ms = FAR_MS,
         .near_ms = FAR_MS)
{
    struct sim_client *at_0 = scenario_client(sim, 0, 0);
    struct sim_client *at_1 = scenario_client(sim, 1, 1);

    while (!has_lease_for(sim, 0, FAR_MS) || !has_lease_for(sim, 1, FAR_MS)) {
        (void)scenario_commit(sim, at_0, ON_QUORUM);
        (void)scenario_commit(sim, at_1, ON_QUORUM);
    }
    AWAIT(!has_lease_for(sim, 1, 2 * FAR_MS));
    AWAIT(has_lease_for(sim, 1, 2 * FAR_MS)); /* it has just been renewed */
    (void)publish_across_a_stall(sim, at_0, at_1);
}

SCENARIO(a_later_write_wins_although_its_node_has_an_earlier_clock,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES))
{
    struct sim_client *at_0 = scenario_client(sim, 0, 0);
    struct sim_client *at_1 = scenario_client(sim, 1, 1);
    const struct check_event *first;
    const struct check_event *second;

    sim->world.nodes[0].wall_offset_ms = CLOCK_AHEAD_MS;
    first = scenario_commit(sim, at_0, WORLD_CHANNELS);
    second = scenario_commit(sim, at_1, WORLD_CHANNELS);
    EXPECT(second->sequence < first->sequence);
    EXPECT(second->version > first->version);
}

/* Node 0 is far from the others, so it has no lease and its rounds overlap. */
SCENARIO(a_publish_that_arrives_during_a_round_waits_for_its_own,
         .nodes = 3,
         .far_ms = STALL_MS)
{
    struct sim_client *far = scenario_client(sim, 0, 0);
    struct sim_client *near = scenario_client(sim, 1, 1);
    const struct check_event *e;
    uint64_t early;

    while (!sim->world.nodes[0].order.distant) {
        (void)scenario_commit(sim, far, ON_QUORUM);
    }
    (void)scenario_commit(sim, near, ON_QUORUM);
    (void)scenario_commit(sim, far, ON_QUORUM);
    early = scenario_publish(sim, far, ON_QUORUM);
    scenario_idle(sim, STALL_MS / 2 + STALL_MS / 10); /* the peers respond */
    e = scenario_commit(sim, near, ON_QUORUM);
    EXPECT(sim->check.facts[early].name_count == 0);
    EXPECT(!scenario_holds(sim, 0, e));
    (void)scenario_commit(sim, far, ON_QUORUM);
}

SCENARIO(a_node_that_is_cut_off_stores_no_publish, .nodes = 3)
{
    struct sim_client *alone = scenario_client(sim, 0, 0);
    struct sim_client *other = scenario_client(sim, 1, 1);
    uint64_t number;

    scenario_fault(sim, "isolate", 0);
    (void)scenario_commit(sim, other, ON_QUORUM);
    number = scenario_publish(sim, alone, ON_QUORUM);
    scenario_idle(sim, 3 * WORLD_QUORUM_TIMEOUT_MS);
    EXPECT(sim->check.facts[number].name_count == 0);
}
