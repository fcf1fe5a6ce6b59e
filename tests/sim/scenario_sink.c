/* SPDX-License-Identifier: Apache-2.0 */
/* A sink, and the presence that the simulator enables with it. */
#include "cluster/shared/roster.h"
#include "src/node/sink/sink_table.h"
#include "tests/sim/scenario.h"

#define PONG_MS 100
#define OUTAGE_MS 5000 /* in which a sink saves its cursor several times */

static bool runs_sink(const struct sim *sim, size_t node)
{
    return !sink_table_idle(sim->world.nodes[node].shards[0].shard);
}

SCENARIO(the_cursor_of_a_sink_stays_before_a_late_copy_that_was_trimmed,
         .nodes = 2,
         .with = FAULTS_BIT(SINK))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *retry;
    size_t node;

    (void)scenario_commit(sim, c, ON_DISK);
    AWAIT(sim->bridge.delivered > 0 && runs_sink(sim, 0) != runs_sink(sim, 1));
    node = runs_sink(sim, 0) ? 0 : 1;
    sim->bridge.refuses = true;
    (void)scenario_store_twice(sim, node, &retry);
    scenario_fault(sim, "mend", 0);
    scenario_trim(sim, c, ON_DISK, node, retry);
    scenario_idle(sim, OUTAGE_MS);
    EXPECT(runs_sink(sim, node) && sim->bridge.repeated == 0);
    sim->bridge.refuses = false;
}

SCENARIO(a_sink_gets_a_gap_for_events_that_were_trimmed_in_an_outage,
         .nodes = 1,
         .with = FAULTS_BIT(SINK))
{
    struct sim_client *c = scenario_client(sim, 0, 0);

    sim->bridge.refuses = true;
    scenario_trim(sim, c, ON_DISK, 0, scenario_commit(sim, c, ON_DISK));
    scenario_fault(sim, "crash", 0); /* its queue still had the event */
    scenario_fault(sim, "start", 0);
    sim->bridge.refuses = false;
    AWAIT(sim->bridge.gap_count > 0);
}

SCENARIO(one_node_runs_a_sink_after_both_did_in_a_partition,
         .nodes = 2,
         .with = FAULTS_BIT(SINK))
{
    AWAIT(runs_sink(sim, 0) != runs_sink(sim, 1));
    scenario_fault(sim, "isolate", 0);
    AWAIT(runs_sink(sim, 0) && runs_sink(sim, 1));
    scenario_fault(sim, "mend", 0);
    AWAIT(runs_sink(sim, 0) != runs_sink(sim, 1));
}

static struct sim_client *exact_reader(struct sim *sim, size_t node)
{
    view_new(sim->clients.clients[1].subscriptions[1].view,
             world_channels[ON_DISK],
             VIEW_CURSORS);
    return scenario_client(sim, 1, node);
}

/* The publisher has a wildcard subscription, which gets every event. */
SCENARIO(a_sink_posts_only_what_a_frozen_reader_has_not_received,
         .nodes = 3,
         .with = FAULTS_BIT(UNCONFIRMED))
{
    struct sim_client *publisher = scenario_client(sim, 0, 0);
    struct sim_client *reader = exact_reader(sim, sim->seed % 3);
    const struct check_event *e;

    (void)scenario_commit(sim, publisher, ON_QUORUM);
    AWAIT(sim->bridge.delivered == 1);
    sim->bridge.once_from = 1;
    e = scenario_commit(sim, publisher, ON_DISK);
    AWAIT(scenario_got(reader, e));
    scenario_idle(sim, PONG_MS);

    scenario_drop(reader);
    e = scenario_commit(sim, publisher, ON_DISK);
    (void)scenario_client(sim, 1, (sim->seed + 1) % 3);
    AWAIT(scenario_got(reader, e)); /* in a replay */
    scenario_idle(sim, PONG_MS);

    reader->stalled = true;
    (void)scenario_commit(sim, publisher, ON_DISK);
    scenario_idle(sim, BRIDGE_POSTED_MS);
    EXPECT(sim->bridge.delivered == 2);
    reader->stalled = false;
}

static void restart_each(struct sim *sim, const char *how)
{
    for (size_t i = 0; i < sim->world.count; i++) {
        scenario_fault(sim, how, i);
        AWAIT(!world_runs(&sim->world, i));
        scenario_fault(sim, "start", i);
        scenario_idle(sim, OUTAGE_MS);
    }
}

/* The sink must post the first of these events, and not the second. */
static void publish_and_confirm(struct sim *sim)
{
    struct sim_client *publisher = scenario_client(sim, 0, 0);
    struct sim_client *reader;
    const struct check_event *e;

    (void)scenario_commit(sim, publisher, ON_DISK);
    reader = exact_reader(sim, 0);
    e = scenario_commit(sim, publisher, ON_DISK);
    AWAIT(scenario_got(reader, e));
    scenario_idle(sim, PONG_MS);
    scenario_drop(reader);
    scenario_drop(publisher);
}

SCENARIO(a_rolling_restart_loses_no_confirmation,
         .nodes = 3,
         .with = FAULTS_BIT(UNCONFIRMED))
{
    publish_and_confirm(sim);
    restart_each(sim, "leave");
    EXPECT(sim->bridge.delivered == 1);
}

SCENARIO(a_takeover_skips_what_was_confirmed_behind_a_failing_event,
         .nodes = 3,
         .with = FAULTS_BIT(UNCONFIRMED))
{
    sim->bridge.refuses = true;
    publish_and_confirm(sim);
    scenario_idle(sim, BRIDGE_POSTED_MS);
    restart_each(sim, "crash");
    sim->bridge.refuses = false;
    scenario_idle(sim, 2 * OUTAGE_MS);
    EXPECT(sim->bridge.delivered == 1);
}

static size_t members(const struct sim *sim, size_t node)
{
    struct roster_view view = {0};

    (void)roster_look(sim->world.nodes[node].roster,
                      bytes_text(world_channels[ON_DISK]),
                      0,
                      0,
                      &view);
    return view.count;
}

SCENARIO(the_members_of_a_node_leave_when_it_starts_again,
         .nodes = 2,
         .with = FAULTS_BIT(SINK))
{
    struct sim_client *c = &sim->clients.clients[0];

    view_new(c->subscriptions[1].view, world_channels[ON_DISK], VIEW_CURSORS);
    (void)scenario_client(sim, 0, 1);
    AWAIT(members(sim, 0) == 1);
    scenario_fault(sim, "crash", 1);
    scenario_drop(c);
    scenario_fault(sim, "start", 1);
    AWAIT(members(sim, 0) == 0);
}
