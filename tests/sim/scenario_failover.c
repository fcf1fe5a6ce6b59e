/* SPDX-License-Identifier: Apache-2.0 */
/* An engine fails over and loses records that readers have got. It then gives
 * their numbers to new records, which every reader must get after a gap. */
#include "tests/sim/scenario.h"

#define WITH_FAILOVER (FAULTS_BIT(SOURCE) | FAULTS_BIT(FAILOVER))
#define RECORDS 8 /* before the first failover */

/* The partition that these scenarios use. */
static struct model_partition *partition(struct sim *sim)
{
    return &sim->source.topic[0];
}

static void write_records(struct sim *sim, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        sim_source_write(&sim->source, partition(sim));
    }
}

static void lose_records(struct sim *sim, uint64_t count)
{
    struct model_partition *p = partition(sim);

    sim_source_fail_over(&sim->source, p, p->last - count);
}

/* Whether each reader got the records from that number on; no gap will do. */
static bool readers_have_from(struct sim *sim, uint64_t number)
{
    const struct model_partition *p = partition(sim);

    for (size_t i = 0; i < SIM_SOURCE_CLIENTS; i++) {
        for (uint64_t n = number; n <= p->last; n++) {
            if (sim->source.list[i].got[0][p->writes[n]] == 0) {
                return false;
            }
        }
    }
    return true;
}

static bool readers_have_all(struct sim *sim)
{
    return readers_have_from(sim, 1);
}

static bool readers_have_gaps(const struct sim *sim, size_t count)
{
    return sim->source.gaps >= count * SIM_SOURCE_CLIENTS;
}

static void read_first_records(struct sim *sim)
{
    write_records(sim, RECORDS);
    AWAIT(readers_have_all(sim));
    EXPECT(sim->source.gaps == 0);
    scenario_idle(sim, 1); /* later records have a later time */
}

SCENARIO(records_that_replace_lost_ones_arrive_after_a_gap,
         .nodes = 3,
         .with = WITH_FAILOVER)
{
    read_first_records(sim);
    lose_records(sim, 3);
    write_records(sim, 5);
    AWAIT(readers_have_all(sim));
    EXPECT(readers_have_gaps(sim, 1) && sim->source.repeats == 0);
}

SCENARIO(a_partition_that_ends_early_is_a_gap_before_it_has_new_records,
         .nodes = 3,
         .with = WITH_FAILOVER)
{
    read_first_records(sim);
    lose_records(sim, 3);
    AWAIT(readers_have_gaps(sim, 1));
    write_records(sim, 2);
    AWAIT(readers_have_all(sim));
}

SCENARIO(a_second_failover_before_any_new_record_is_another_gap,
         .nodes = 3,
         .with = WITH_FAILOVER)
{
    read_first_records(sim);
    lose_records(sim, 3);
    AWAIT(readers_have_gaps(sim, 1));
    lose_records(sim, 2);
    write_records(sim, RECORDS);
    /* Before the start of an epoch, weir has only times to compare. */
    AWAIT(readers_have_from(sim, RECORDS - 3));
    EXPECT(readers_have_gaps(sim, 2));
}

SCENARIO(a_node_notices_a_failover_that_happened_while_it_was_down,
         .nodes = 1,
         .with = WITH_FAILOVER)
{
    read_first_records(sim);
    scenario_fault(sim, "crash", 0);
    lose_records(sim, 3);
    write_records(sim, 5);
    scenario_fault(sim, "start", 0);
    AWAIT(readers_have_all(sim));
    EXPECT(readers_have_gaps(sim, 1));
}

/* The new node never had the lost records, so only the cursor knows of them. */
SCENARIO(a_cursor_of_a_lost_record_gets_a_gap_at_a_new_node,
         .nodes = 1,
         .with = WITH_FAILOVER)
{
    read_first_records(sim);
    lose_records(sim, 3);
    write_records(sim, 5);
    scenario_fault(sim, "replace", 0);
    AWAIT(readers_have_all(sim));
    EXPECT(readers_have_gaps(sim, 1));
}

/* Damage can begin an epoch too, so the engine need not have failed over. */
SCENARIO(a_new_log_adopts_an_epoch_and_skips_no_record,
         .nodes = 1,
         .with = WITH_FAILOVER)
{
    const struct world_node *n = &sim->world.nodes[0];
    uint64_t origin = sim->source.origins[0];

    registry_put_u64(n->registry,
                     world_moment(&sim->world, 0).wall_ms,
                     REGISTRY_KEY("source-loss/", origin),
                     1);
    AWAIT(event_epoch(vector_get(&n->walked, origin)) == 1);
    write_records(sim, RECORDS);
    AWAIT(readers_have_all(sim));
}

static uint64_t last_at(const struct sim *sim, size_t node)
{
    return vector_get(&sim->world.nodes[node].walked, sim->source.origins[0]);
}

static void move_readers(struct sim *sim, size_t node)
{
    for (size_t i = 0; i < SIM_SOURCE_CLIENTS; i++) {
        struct sim_client *c = &sim->source.list[i].client;

        scenario_drop(c);
        c->held = false;
        c->pinned = true;
        c->node = node;
    }
}

/* All nodes but 1 read three records that are then lost. Node 0 cannot reach
 * the engine, and copies the end of the new history from node 1. Its readers
 * thus pass the three new records that have the same numbers. Afterwards no
 * node reaches the engine. */
static void append_to_lost_records(struct sim *sim)
{
    move_readers(sim, 0);
    read_first_records(sim);
    AWAIT(last_at(sim, 1) == last_at(sim, 0));
    scenario_fault(sim, "isolate", 1);
    sim->source.nodes[1].cut_until_ms = MOMENT_NEVER;
    AWAIT(world_links(&sim->world, 1) == 0);
    write_records(sim, 3);
    AWAIT(readers_have_all(sim) && last_at(sim, 2) == last_at(sim, 0));
    scenario_fault(sim, "isolate", 2);
    lose_records(sim, 3);
    sim->source.nodes[0].cut_until_ms = MOMENT_NEVER;
    sim->source.nodes[2].cut_until_ms = MOMENT_NEVER;
    write_records(sim, 5);
    AWAIT(event_number(last_at(sim, 1)) == RECORDS + 5);
    sim->source.nodes[1].cut_until_ms = MOMENT_NEVER;
    sim->world.cut[0][1] = sim->world.cut[1][0] = false;
    AWAIT(readers_have_from(sim, RECORDS + 4));
    EXPECT(!readers_have_all(sim) && sim->source.gaps == 0);
}

static void reconnect_engine(struct sim *sim)
{
    for (size_t i = 0; i < sim->world.count; i++) {
        sim->source.nodes[i].cut_until_ms = 0;
    }
}

SCENARIO(records_that_a_peer_has_appended_hide_no_new_ones,
         .nodes = 3,
         .with = WITH_FAILOVER)
{
    append_to_lost_records(sim);
    sim->source.nodes[0].cut_until_ms = 0;
    AWAIT(readers_have_gaps(sim, 1));
    AWAIT(sim_source_client_lacks(sim->source.list, 0, RECORDS + 5) == 0);
    reconnect_engine(sim);
}

SCENARIO(a_peer_finds_the_loss_for_a_node_that_cannot_reach_the_engine,
         .nodes = 3,
         .with = WITH_FAILOVER)
{
    append_to_lost_records(sim);
    scenario_idle(sim, 2000);
    scenario_fault(sim, "replace", 0);
    scenario_fault(sim, "replace", 2);
    move_readers(sim, 1);
    reconnect_engine(sim);
    AWAIT(readers_have_gaps(sim, 1));
    AWAIT(readers_have_all(sim));
}

/* Node 2 has the lost records too, and finds the loss while it is cut off. It
 * has the last record of the cursors only in the new epoch. */
SCENARIO(a_cursor_that_has_passed_a_loss_gets_a_gap_at_the_node_that_found_it,
         .nodes = 3,
         .with = WITH_FAILOVER)
{
    append_to_lost_records(sim);
    if (sim->seed % 2 == 0) { /* they arrive ahead of that node */
        move_readers(sim, 2);
        scenario_idle(sim, 3000);
    }
    sim->source.nodes[2].cut_until_ms = 0;
    AWAIT(last_at(sim, 2) == event_engine_sequence(1, RECORDS + 5));
    move_readers(sim, 2);
    AWAIT(readers_have_gaps(sim, 1));
    reconnect_engine(sim);
}

/* As append_to_lost_records(), but node 0 has only copies, so it cannot tell
 * its peers where the histories meet. */
static void append_to_lost_copies(struct sim *sim)
{
    move_readers(sim, 0);
    read_first_records(sim);
    sim->source.nodes[0].cut_until_ms = MOMENT_NEVER;
    sim->source.nodes[1].cut_until_ms = MOMENT_NEVER;
    scenario_fault(sim, "isolate", 1);
    scenario_idle(sim, 5000);
    write_records(sim, 3);
    if (sim->seed % 2 == 0) {
        partition(sim)->records[RECORDS + 1] = MODEL_HOLE;
    }
    AWAIT(readers_have_from(sim, RECORDS + 2));
    scenario_fault(sim, "crash", 2);
    lose_records(sim, 3);
    sim->source.nodes[0].cut_until_ms = MOMENT_NEVER;
    write_records(sim, 7);
    AWAIT(event_number(last_at(sim, 1)) == RECORDS + 7);
    sim->world.cut[0][1] = sim->world.cut[1][0] = false;
    AWAIT(readers_have_from(sim, RECORDS + 4));
}

/* Node 1 never had the lost records, and begins an epoch after a later loss. */
SCENARIO(a_peers_epoch_hides_no_earlier_loss, .nodes = 3, .with = WITH_FAILOVER)
{
    append_to_lost_copies(sim);
    lose_records(sim, 1);
    sim->source.nodes[0].cut_until_ms = MOMENT_NEVER;
    AWAIT(last_at(sim, 0) == event_engine_sequence(1, RECORDS + 6));
    scenario_idle(sim, 1000);
    if (sim->seed % 3 == 0) {
        scenario_fault(sim, "crash", 0);
        scenario_fault(sim, "start", 0);
    }
    EXPECT(sim_source_client_lacks(sim->source.list, 0, RECORDS + 6) != 0);
    reconnect_engine(sim);
    AWAIT(sim_source_client_lacks(sim->source.list, 0, RECORDS + 6) == 0);
}

/* The readers move to node 1. Node 0 is cut off, and begins epoch 1 at the loss
 * that they have passed. Node 1 begins it after a later loss. */
static void begin_one_epoch_twice(struct sim *sim, size_t first_node)
{
    scenario_fault(sim, "isolate", 0);
    scenario_fault(sim, "replace", 2);
    move_readers(sim, 1);
    lose_records(sim, 1);
    sim->source.nodes[1 - first_node].cut_until_ms = MOMENT_NEVER;
    sim->source.nodes[2].cut_until_ms = MOMENT_NEVER;
    AWAIT(event_epoch(last_at(sim, first_node)) > 0);
    scenario_idle(sim, 1000);
    reconnect_engine(sim);
    AWAIT(event_epoch(last_at(sim, 1 - first_node)) > 0);
    AWAIT(readers_have_gaps(sim, 1));
    for (size_t i = 0; i < sim->world.count; i++) {
        scenario_fault(sim, "mend", i);
    }
    AWAIT(sim_source_client_lacks(sim->source.list, 0, RECORDS + 4) == 0);
}

SCENARIO(two_starts_of_one_epoch_hide_no_loss,
         .nodes = 3,
         .with = WITH_FAILOVER)
{
    if (sim->seed / 4 % 2 == 0) {
        append_to_lost_copies(sim);
    } else {
        append_to_lost_records(sim);
    }
    begin_one_epoch_twice(sim, sim->seed / 2 % 2);
}
