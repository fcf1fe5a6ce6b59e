/* SPDX-License-Identifier: Apache-2.0 */
/* Clients without cursors stay away while the nodes with their records change.
 * They return to any node, and must get what they have missed. */
#include "tests/sim/scenario.h"

#define ON_MEMORY 4

static bool all_are_subscribed(const struct sim *sim)
{
    bool all = true;

    for (size_t i = 0; i < SIM_RESUME_CLIENTS; i++) {
        all &= sim->resume.list[i].subscribed;
    }
    return all;
}

static bool all_have_copies(const struct sim *sim)
{
    bool all = sim->resume.contact == (1u << sim->world.count) - 1;

    for (size_t i = 0; i < SIM_RESUME_CLIENTS; i++) {
        all &= sim->resume.list[i].news.copies == 2 &&
               sim->resume.list[i].news.sharing > 0;
    }
    return all;
}

static void send_away(struct sim *sim)
{
    AWAIT(all_are_subscribed(sim) && all_have_copies(sim));
    for (size_t i = 0; i < SIM_RESUME_CLIENTS; i++) {
        scenario_drop(&sim->resume.list[i].client);
    }
}

static void replace(struct sim *sim, size_t node)
{
    scenario_fault(sim, "replace", node);
    AWAIT(!all_have_copies(sim));
    AWAIT(all_have_copies(sim));
}

static void publish_and_return(struct sim *sim)
{
    struct sim_client *publisher = scenario_client(sim, 0, 0);

    (void)scenario_commit(sim, publisher, ON_MEMORY);
    (void)scenario_commit(sim, publisher, ON_DISK);
    (void)scenario_commit(sim, publisher, ON_QUORUM);
    scenario_idle(sim, 500);
    for (size_t i = 0; i < SIM_RESUME_CLIENTS; i++) {
        sim->resume.list[i].client.held = false;
    }
    AWAIT(all_are_subscribed(sim));
    EXPECT(sim->resume.resumed >= SIM_RESUME_CLIENTS);
}

SCENARIO(clients_resume_after_the_loss_of_their_node,
         .nodes = 7,
         .with = FAULTS_BIT(RESUME))
{
    send_away(sim);
    replace(sim, sim->resume.list[0].client.node);
    publish_and_return(sim);
}

SCENARIO(clients_resume_after_every_node_was_replaced,
         .nodes = 4,
         .with = FAULTS_BIT(RESUME))
{
    send_away(sim);
    for (size_t i = 0; i < sim->world.count; i++) {
        replace(sim, i);
    }
    publish_and_return(sim);
}

SCENARIO(clients_resume_after_all_nodes_crashed,
         .nodes = 5,
         .with = FAULTS_BIT(RESUME))
{
    send_away(sim);
    for (size_t i = 0; i < 2 * sim->world.count; i++) {
        scenario_fault(sim,
                       i < sim->world.count ? "crash" : "start",
                       i % sim->world.count);
    }
    AWAIT(!all_have_copies(sim));
    AWAIT(all_have_copies(sim));
    publish_and_return(sim);
}
