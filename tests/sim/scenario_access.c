/* SPDX-License-Identifier: Apache-2.0 */
/* Rechecks and notBefore. cluster_access.h lists what the checker finds. */
#include "tests/sim/scenario.h"

#define CHANCE_MS 300 /* for a node to deliver what it must not */
#define OUTAGE_MS 2000
#define BAN_MS 2000
#define SET_BACK_MS 20000
#define AHEAD_MS 60000

static struct sim_ban *ban_from(struct sim *sim,
                                const struct sim_client *c,
                                size_t channel)
{
    struct sim_ban *ban = sim_access_ban(&sim->access, c, channel, 0);

    AWAIT(sim->access.open == NULL);
    return ban;
}

static void keep_resuming_clients_away(struct sim *sim)
{
    for (size_t i = 0; i < SIM_RESUME_CLIENTS; i++) {
        scenario_drop(&sim->resume.list[i].client);
    }
    scenario_idle(sim, CHANCE_MS);
}

SCENARIO(readers_wait_for_the_handler_after_a_recheck,
         .nodes = 2,
         .with = FAULTS_BIT(RECHECK))
{
    struct sim_client *allowed = scenario_client(sim, 0, 0);
    struct sim_client *banned = scenario_client(sim, 1, 1);
    const struct check_event *e;

    sim->access.down_ms = MOMENT_NEVER;
    (void)ban_from(sim, banned, ON_QUORUM);
    e = scenario_commit(sim, allowed, ON_QUORUM);
    scenario_idle(sim, OUTAGE_MS);
    sim->access.down_ms = 0;
    AWAIT(scenario_got(allowed, e) && sim->access.denials > 0);
}

SCENARIO(a_recheck_voids_a_decision_in_flight,
         .nodes = 2,
         .with = FAULTS_BIT(RECHECK))
{
    struct sim_client *publisher = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 1);

    keep_resuming_clients_away(sim);
    sim->access.holds = true;
    sim_client_disconnect(reader, false);
    AWAIT(!list_empty(&sim->world.nodes[1].handler_calls));
    (void)ban_from(sim, reader, ON_QUORUM);
    sim->access.holds = false;
    scenario_idle(sim, CHANCE_MS);
    (void)scenario_commit(sim, publisher, ON_QUORUM);
    AWAIT(sim->access.denials > 0);
}

SCENARIO(a_node_applies_a_recheck_after_a_partition,
         .nodes = 3,
         .with = FAULTS_BIT(RECHECK))
{
    struct sim_client *publisher = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 2);
    const struct sim_ban *ban;

    scenario_fault(sim, "isolate", 2);
    AWAIT(world_links(&sim->world, 2) == 0);
    ban = ban_from(sim, reader, ON_DISK);
    EXPECT(ban->after[1] != UINT64_MAX && ban->after[2] == UINT64_MAX);
    scenario_fault(sim, "mend", 2);
    AWAIT(ban->after[2] != UINT64_MAX);
    (void)scenario_commit(sim, publisher, ON_DISK);
    scenario_idle(sim, CHANCE_MS);
    EXPECT(sim->access.denials > 0);
}

static size_t channel_of(const struct sim_resume_client *r)
{
    size_t channel = 0;

    while (world_rules_of(world_channels[channel]) !=
           world_rules_of(r->pattern)) {
        channel++;
    }
    return channel;
}

static void ban_and_readmit(struct sim *sim, size_t client, int64_t jump_ms)
{
    struct sim_client *publisher = scenario_client(sim, 0, 0);
    struct sim_resume_client *r = &sim->resume.list[client];
    struct sim_resume_client *other = &sim->resume.list[3]; /* may be a tab */
    size_t channel = channel_of(r);
    struct sim_ban *ban;
    uint64_t during;
    uint64_t after;

    /* A tab that leaves in its first subscribe makes both another user. */
    AWAIT(r->subscribed && other->subscribed);
    sim_client_disconnect(&other->client, false); /* so that its record ends */
    other->client.held = true;
    scenario_idle(sim, CHANCE_MS);
    r->client.held = true;
    for (size_t i = 0; i < sim->world.count; i++) {
        sim->world.nodes[i].wall_offset_ms += jump_ms;
    }
    ban = ban_from(sim, &r->client, channel);
    AWAIT(sim->access.denials > 0);
    during = scenario_commit(sim, publisher, channel)->number;
    scenario_idle(sim, BAN_MS);
    sim_access_admit(&sim->access, ban);
    r->client.held = false;
    AWAIT(r->subscribed);
    scenario_drop(&r->client);
    after = scenario_commit(sim, publisher, channel)->number;
    r->client.held = false;
    AWAIT(r->seen[after] != 0);
    EXPECT(r->seen[during] == 0);
    if (r->tab != NULL) {
        r->tab->client.held = false;
        AWAIT(r->tab->subscribed);
        scenario_idle(sim, CHANCE_MS);
        EXPECT(r->tab->seen[during] == 0);
    }
}

SCENARIO(a_readmitted_user_resumes_only_after_its_ban,
         .nodes = 3,
         .with = FAULTS_BIT(RECHECK))
{
    ban_and_readmit(sim, sim->seed % 3, 0);
}

SCENARIO(a_ban_covers_another_tab_after_the_clock_is_set_back,
         .nodes = 1,
         .with = FAULTS_BIT(RECHECK))
{
    ban_and_readmit(sim, 2, -SET_BACK_MS);
}

/* The client draws its node, so it leaves any other before it subscribes. */
static void connect_once(struct sim *sim, struct sim_client *c, size_t node)
{
    c->held = false;
    AWAIT(c->state != SIM_CLIENT_AWAY);
    while (c->node != node) {
        sim_client_disconnect(c, false);
        AWAIT(c->state != SIM_CLIENT_AWAY);
    }
    c->held = true;
}

static struct sim_ban *deny_at(struct sim *sim,
                               struct sim_resume_client *r,
                               size_t node)
{
    size_t denials = sim->access.denials;
    struct sim_ban *ban =
        sim_access_ban(&sim->access, &r->client, channel_of(r), node);

    AWAIT(sim->access.open == NULL);
    connect_once(sim, &r->client, node);
    AWAIT(sim->access.denials > denials);
    scenario_idle(sim, CHANCE_MS);
    return ban;
}

/* Node 2 dates the user's record ahead. Node 0 knows that, and node 1 does not.
 */
SCENARIO(a_second_denial_does_not_weaken_the_first,
         .nodes = 3,
         .with = FAULTS_BIT(RECHECK))
{
    struct sim_client *publisher = scenario_client(sim, 0, 0);
    struct sim_resume_client *r = &sim->resume.list[SIM_RESUME_BY_ID];
    struct sim_ban *bans[2];
    uint64_t during;
    uint64_t after;

    AWAIT(r->subscribed && r->news.copies == sim->world.count);
    keep_resuming_clients_away(sim);
    scenario_fault(sim, "isolate", 1);
    AWAIT(world_links(&sim->world, 1) == 0);
    sim->world.nodes[2].wall_offset_ms += AHEAD_MS;
    connect_once(sim, &r->client, 2);
    AWAIT(r->subscribed);
    sim_client_disconnect(&r->client, false);
    scenario_idle(sim, BAN_MS);
    bans[0] = deny_at(sim, r, 0);
    bans[1] = deny_at(sim, r, 1);
    scenario_fault(sim, "mend", 1);
    AWAIT(world_links(&sim->world, 1) == 2);
    during = scenario_commit(sim, publisher, channel_of(r))->number;
    scenario_idle(sim, BAN_MS);
    sim_access_admit(&sim->access, bans[0]);
    sim_access_admit(&sim->access, bans[1]);
    connect_once(sim, &r->client, 0);
    AWAIT(r->subscribed);
    after = scenario_commit(sim, publisher, channel_of(r))->number;
    AWAIT(r->seen[after] != 0);
    EXPECT(r->seen[during] == 0);
}

SCENARIO(a_member_gets_nothing_from_before_it_joined,
         .nodes = 2,
         .with = FAULTS_BIT(RECHECK))
{
    struct sim_client *publisher = scenario_client(sim, 0, 0);
    struct sim_client *member = scenario_client(sim, 1, 1);
    const struct check_event *e;

    scenario_drop(member);
    scenario_trim(
        sim, publisher, ON_DISK, 1, scenario_commit(sim, publisher, ON_DISK));
    scenario_fault(sim, "isolate", 1);
    AWAIT(world_links(&sim->world, 1) == 0);
    e = scenario_commit(sim, publisher, ON_DISK); /* it will arrive live */
    sim_access_join(member, event_sequence_ms(e->sequence) + 1);
    (void)scenario_client(sim, 1, 1);
    scenario_idle(sim, CHANCE_MS);
    scenario_fault(sim, "mend", 1);
    e = scenario_commit(sim, publisher, ON_DISK);
    AWAIT(scenario_got(member, e));
}
