/* SPDX-License-Identifier: Apache-2.0 */
/* Logs that trim events before a peer has them, are damaged or are restored. */
#include "proto/appsync/cursor.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_fold.h"
#include "tests/sim/cluster_store.h"
#include "tests/sim/scenario.h"

#define REPAIRS_MS 15000 /* in which a node looks for holes several times */

/* Node 2 gets no events from now on, not even those in a socket's buffer. */
static void unlink_node_2(struct sim *sim)
{
    scenario_fault(sim, "isolate", 2);
    AWAIT(world_links(&sim->world, 2) == 0);
}

SCENARIO(an_event_that_its_origin_has_trimmed_comes_from_another_node,
         .nodes = 3)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 2);
    const struct check_event *e;

    unlink_node_2(sim);
    e = scenario_commit(sim, c, ON_QUORUM);
    scenario_trim(sim, c, ON_QUORUM, 0, e);
    EXPECT(scenario_holds(sim, 1, e) && !scenario_holds(sim, 2, e));
    scenario_fault(sim, "mend", 2);
    AWAIT(scenario_got(reader, e));
}

SCENARIO(an_event_that_all_peers_have_trimmed_is_a_gap, .nodes = 3)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *live = scenario_client(sim, 1, 2);
    struct sim_client *absent = scenario_client(sim, 2, 2);
    const struct check_event *e;

    scenario_drop(absent);
    unlink_node_2(sim);
    e = scenario_commit(sim, c, ON_QUORUM);
    scenario_trim(sim, c, ON_QUORUM, 0, e);
    scenario_trim(sim, c, ON_QUORUM, 1, e);
    scenario_fault(sim, "mend", 2);
    AWAIT(scenario_got_gap(live, e));
    (void)scenario_client(sim, 2, 2);
    AWAIT(scenario_got_gap(absent, e));
}

SCENARIO(a_damaged_last_event_is_a_gap_after_it_was_trimmed, .nodes = 2)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 0);
    const struct check_event *e;

    scenario_drop(reader);
    e = scenario_commit(sim, c, ON_DISK);
    AWAIT(scenario_holds(sim, 1, e));
    scenario_damage(sim, 0, e);
    scenario_damage(sim, 1, e);
    scenario_trim(sim, c, ON_QUORUM, 0, e);
    (void)scenario_client(sim, 1, 0);
    AWAIT(scenario_got_gap(reader, e));
}

/* In every other seed, it is the log's first event and bypasses the journal. */
SCENARIO(a_damaged_last_event_without_a_copy_is_a_gap_after_a_crash, .nodes = 2)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 0);
    const struct check_event *e;

    if (sim->seed % 2 == 0) {
        e = scenario_commit(sim, c, ON_DISK);
        AWAIT(scenario_got(reader, e));
    }
    scenario_drop(reader);
    scenario_fault(sim, "crash", 1);
    e = scenario_commit(sim, c, ON_DISK);
    scenario_fault(sim, "crash", 0);
    scenario_damage(sim, 0, e);
    scenario_fault(sim, "start", 0);
    scenario_fault(sim, "start", 1);
    (void)scenario_commit(sim, scenario_client(sim, 0, 0), ON_DISK);
    (void)scenario_client(sim, 1, 0);
    AWAIT(scenario_got_gap(reader, e));
}

/* No node has saved that the event is visible. In every other seed, it is the
 * log's first event and bypasses the journal. */
SCENARIO(a_last_event_whose_copies_are_damaged_is_a_gap_after_a_crash,
         .nodes = 2)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 1);
    const struct check_event *e;

    if (sim->seed % 2 == 0) {
        e = scenario_commit(sim, c, ON_QUORUM);
        AWAIT(scenario_got(reader, e));
    }
    scenario_drop(reader);
    e = scenario_commit(sim, c, ON_QUORUM);
    for (size_t node = 0; node < 2; node++) {
        scenario_fault(sim, "crash", node);
        scenario_damage(sim, node, e);
    }
    scenario_fault(sim, "start", 0);
    scenario_fault(sim, "start", 1);
    (void)scenario_client(sim, 1, 1);
    (void)scenario_commit(sim, scenario_client(sim, 0, 0), ON_QUORUM);
    AWAIT(scenario_got_gap(reader, e));
}

SCENARIO(readers_continue_past_a_damaged_event_that_was_never_safe, .nodes = 2)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 1);
    const struct check_event *lost;
    const struct check_event *e;

    (void)scenario_commit(sim, c, ON_QUORUM);
    scenario_fault(sim, "full-disk", 1);
    lost = scenario_stored(sim, scenario_publish(sim, c, ON_QUORUM));
    scenario_drop(c);
    scenario_fault(sim, "crash", 0);
    scenario_damage(sim, 0, lost);
    scenario_fault(sim, "start", 0);
    AWAIT(sim->world.nodes[0].ready && sim->world.nodes[0].told.reach == 2);
    scenario_fault(sim, "full-disk", 1); /* it has room again */
    AWAIT(scenario_got_gap(reader, lost));
    e = scenario_commit(sim, scenario_client(sim, 2, 0), ON_QUORUM);
    EXPECT(!lost->safe && e->predecessor == lost->sequence);
    AWAIT(scenario_got(reader, e));
}

SCENARIO(a_damaged_event_is_repaired_from_a_peer, .nodes = 2)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 1);
    const struct check_event *e;

    scenario_drop(reader);
    e = scenario_commit(sim, c, ON_QUORUM);
    (void)scenario_commit(sim, c, ON_QUORUM);
    scenario_damage(sim, 1, e);
    AWAIT(scenario_holds(sim, 1, e));
    (void)scenario_client(sim, 1, 1);
    AWAIT(scenario_got(reader, e));
}

/* A start passes over a damaged last event, which makes its sequence visible.
 * The log knows that sequence only if a trim has saved it. */
SCENARIO(a_damaged_event_is_not_repaired_before_it_has_three_copies, .nodes = 3)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e;
    const struct check_event *next;

    sim->world.nodes[1].disk.window_max = 2;
    (void)scenario_commit(sim, c, ON_SHORT);
    (void)scenario_commit(sim, c, ON_SHORT);
    scenario_fault(sim, "full-disk", 2);
    e = scenario_stored(sim, scenario_publish(sim, c, ON_SHORT));
    AWAIT(scenario_holds(sim, 1, e));
    scenario_fault(sim, "crash", 1);
    sim->world.nodes[1].disk.window_max = UINT16_MAX;
    scenario_damage(sim, 1, e);
    scenario_fault(sim, "start", 1);
    AWAIT(world_links(&sim->world, 1) == 2 &&
          sim->world.nodes[0].told.reach == 3);
    /* Only the next event of its origin shows which one is missing. */
    next = scenario_stored(sim, scenario_publish(sim, c, ON_SHORT));
    AWAIT(scenario_holds(sim, 1, next));
    scenario_idle(sim, REPAIRS_MS);
    EXPECT(!scenario_holds(sim, 1, e));
    scenario_fault(sim, "full-disk", 2); /* it has room again */
    AWAIT(scenario_holds(sim, 1, e));
}

/* Client 1, which reads that channel instead of its namespace's wildcard. */
static struct sim_client *channel_reader(struct sim *sim,
                                         size_t channel,
                                         size_t node)
{
    struct sim_client *c = &sim->clients.clients[1];

    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        struct check_view *view = c->subscriptions[i].view;

        if (view->matches[channel]) {
            view_new(view, world_channels[channel], VIEW_CURSORS);
        }
    }
    return scenario_client(sim, 1, node);
}

SCENARIO(a_skip_beside_a_damaged_record_stays_a_gap, .nodes = 3)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader;
    const struct check_event *damaged;
    const struct check_event *e;

    e = scenario_commit(sim, c, ON_QUORUM);
    AWAIT(scenario_holds(sim, 2, e));
    damaged = scenario_commit(sim, c, ON_DISK);
    AWAIT(scenario_holds(sim, 2, damaged));
    reader = channel_reader(sim, ON_QUORUM, 2);
    for (size_t i = 0; i < 4; i++) { /* a seek may begin some places early */
        e = scenario_commit(sim, c, ON_DISK);
        AWAIT(scenario_got(reader, e));
    }
    scenario_drop(reader);
    unlink_node_2(sim);
    e = scenario_commit(sim, c, ON_QUORUM);
    scenario_trim(sim, c, ON_QUORUM, 0, e);
    scenario_trim(sim, c, ON_QUORUM, 1, e);
    scenario_fault(sim, "mend", 2);
    AWAIT(vector_get(&sim->world.nodes[2].disk.have, e->origin) > e->sequence);
    scenario_fault(sim, "crash", 2);
    scenario_damage(sim, 2, damaged);
    scenario_fault(sim, "start", 2);
    EXPECT(disk_counts_lost(&sim->world.nodes[2].disk, e->origin, e->sequence));
    (void)scenario_client(sim, 1, 2);
    AWAIT(scenario_got_gap(reader, e));
}

/* In every other seed, the reader has a channel instead of a wildcard. */
SCENARIO(a_skip_hides_no_earlier_event_of_its_origin, .nodes = 3)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = sim->seed % 2 == 0
                                    ? channel_reader(sim, ON_QUORUM, 2)
                                    : scenario_client(sim, 1, 2);
    const struct check_event *earlier;
    const struct check_event *missing;

    scenario_drop(reader);
    sim->world.nodes[2].disk.window_max = UINT16_MAX;
    earlier = scenario_commit(sim, c, ON_QUORUM);
    AWAIT(scenario_holds(sim, 2, earlier));
    unlink_node_2(sim);
    missing = scenario_commit(sim, c, ON_QUORUM);
    scenario_trim(sim, c, ON_QUORUM, 0, missing);
    scenario_trim(sim, c, ON_QUORUM, 1, missing);
    scenario_fault(sim, "mend", 2);
    AWAIT(vector_get(&sim->world.nodes[2].disk.have, missing->origin) >
          missing->sequence);
    (void)scenario_client(sim, 1, 2);
    AWAIT(scenario_got_gap(reader, missing));
    EXPECT(scenario_got(reader, earlier));
}

/* Node 2 skips an event of /quorum/b/c, and a reader then asks it for all that
 * it retains of /quorum/b. The skip is a gap only after one of those events. */
SCENARIO(a_skip_is_no_gap_before_the_first_retained_event, .nodes = 3)
{
    static const struct sim_begin all = {.view = VIEW_PAST,
                                         .member = "\"replay\":{\"all\":true}"};
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = &sim->clients.clients[1];
    bool has_earlier = sim->seed % 2 == 0;
    const struct check_event *e;
    const struct check_event *missing;

    sim->world.nodes[2].disk.window_max = UINT16_MAX;
    e = scenario_commit(sim, c, has_earlier ? ON_QUORUM_NESTED : ON_QUORUM);
    AWAIT(scenario_holds(sim, 2, e));
    unlink_node_2(sim);
    missing = scenario_commit(sim, c, ON_QUORUM_NESTED);
    scenario_trim(sim, c, ON_QUORUM, 0, missing);
    scenario_trim(sim, c, ON_QUORUM, 1, missing);
    scenario_fault(sim, "mend", 2);
    e = scenario_commit(sim, c, ON_QUORUM_NESTED);
    AWAIT(scenario_holds(sim, 2, e));
    view_new(reader->subscriptions[0].view, "/quorum/b/*", VIEW_PAST);
    reader->subscriptions[0].begin = &all;
    (void)scenario_client(sim, 1, 2);
    AWAIT(scenario_got(reader, e));
    EXPECT(scenario_got_gap(reader, missing) == has_earlier);
}

/* Node 1 restarts with three pending events, of which one is damaged. A reader
 * begins there before they have their copies. */
static void damage_pending_event(struct sim *sim, size_t index)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e[3];
    struct sim_client *reader;

    (void)scenario_commit(sim, c, ON_SHORT);
    scenario_fault(sim, "full-disk", 2);
    for (size_t i = 0; i < 3; i++) {
        e[i] = scenario_stored(sim, scenario_publish(sim, c, ON_SHORT));
        AWAIT(scenario_holds(sim, 1, e[i]));
    }
    scenario_fault(sim, "crash", 1);
    scenario_damage(sim, 1, e[index]);
    scenario_fault(sim, "start", 1);
    reader = channel_reader(sim, ON_SHORT, 1);
    scenario_fault(sim, "full-disk", 2); /* it has room again */
    AWAIT(scenario_got_gap(reader, e[index]) || scenario_got(reader, e[index]));
    AWAIT(scenario_holds(sim, 1, e[index]));
    EXPECT(
        disk_place(&sim->world.nodes[1].disk, e[2]->origin, e[2]->sequence) <=
        sim->world.nodes[1].disk.visible.place);
}

SCENARIO(a_damaged_first_pending_event_is_a_gap_in_its_channel, .nodes = 3)
{
    damage_pending_event(sim, 0);
}

SCENARIO(a_damaged_event_between_pending_ones_is_a_gap_in_its_channel,
         .nodes = 3)
{
    damage_pending_event(sim, 1);
}

SCENARIO(a_damaged_last_pending_event_is_a_gap_in_its_channel, .nodes = 3)
{
    damage_pending_event(sim, 2);
}

/* Node 2 catches up from node 0 while node 1 has the only intact copies. */
static void skip_damaged_values(struct sim *sim, bool restarts)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e[2];

    e[0] = scenario_commit(sim, c, ON_STATE);
    AWAIT(scenario_holds(sim, 2, e[0]));
    scenario_fault(sim, "crash", 2);
    e[0] = scenario_commit(sim, c, ON_STATE);
    e[1] = scenario_commit(sim, c, ON_STATE + 2);
    AWAIT(scenario_holds(sim, 1, e[1]));
    scenario_fault(sim, "crash", 1);
    scenario_damage(sim, 0, e[0]);
    scenario_damage(sim, 0, e[1]);
    scenario_fault(sim, "start", 2);
    AWAIT(vector_get(&sim->world.nodes[2].walked, e[1]->origin) ==
          e[1]->sequence);
    if (restarts) {
        (void)scenario_commit(sim, c, ON_QUORUM);
        scenario_fault(sim, "crash", 2);
        scenario_fault(sim, "start", 2);
    }
    scenario_fault(sim, "start", 1);
    AWAIT(scenario_holds(sim, 2, e[0]) && scenario_holds(sim, 2, e[1]));
}

SCENARIO(skipped_values_are_fetched_when_a_copy_returns,
         .nodes = 3,
         .with = FAULTS_BIT(VALUES))
{
    skip_damaged_values(sim, false);
}

SCENARIO(skipped_values_are_fetched_after_a_restart,
         .nodes = 3,
         .with = FAULTS_BIT(VALUES))
{
    skip_damaged_values(sim, true);
}

/* The skip raises node 1's low-water mark above the value. In every other seed,
 * the origin has no record after the skip. */
SCENARIO(a_damaged_value_before_a_skip_is_repaired,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *value;
    const struct check_event *e;

    (void)scenario_commit(sim, c, ON_STATE + 2);
    value = scenario_commit(sim, c, ON_STATE);
    AWAIT(scenario_holds(sim, 1, value));
    scenario_fault(sim, "isolate", 1);
    AWAIT(world_links(&sim->world, 0) == 0);
    e = scenario_commit(sim, c, ON_DISK);
    scenario_damage(sim, 0, e);
    if (sim->seed % 2 == 0) {
        e = scenario_commit(sim, c, ON_DISK);
    }
    scenario_fault(sim, "mend", 1);
    AWAIT(vector_get(&sim->world.nodes[1].walked, e->origin) == e->sequence);
    scenario_damage(sim, 1, value);
    AWAIT(scenario_holds(sim, 1, value));
}

/* The seed chooses the damaged byte of the origin or the sequence. */
SCENARIO(the_only_value_of_an_origin_is_repaired_despite_a_damaged_name,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES))
{
    struct disk *d = &sim->world.nodes[1].disk;
    uint64_t offset = RECORD_NAME_OFFSET + sim->seed % RECORD_NAME_BYTES;
    const struct check_event *e =
        scenario_commit(sim, scenario_client(sim, 0, 0), ON_STATE);

    AWAIT(scenario_holds(sim, 1, e));
    scenario_fault(sim, "leave", 1);
    AWAIT(!world_runs(&sim->world, 1));
    disk_damage(d, &d->records[0], offset << 20);
    excuse_note(FAULT_DAMAGE, 1u << 1);
    check_damaged(&sim->check, 1);
    scenario_fault(sim, "start", 1);
    EXPECT(!scenario_holds(sim, 1, e));
    AWAIT(scenario_holds(sim, 1, e));
}

/* Node 1 takes the superseded event for the value, and trims past both before
 * it reaches its peer. The seed chooses the damaged byte, as above. */
SCENARIO(a_value_with_a_damaged_name_is_repaired_in_the_base,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES))
{
    struct disk *d = &sim->world.nodes[1].disk;
    uint64_t offset = RECORD_NAME_OFFSET + sim->seed % RECORD_NAME_BYTES;
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e;
    const struct check_event *last;

    (void)scenario_commit(sim, c, ON_STATE);
    e = scenario_commit(sim, c, ON_STATE);
    last = scenario_commit(sim, c, ON_DISK);
    AWAIT(scenario_holds(sim, 1, last));
    scenario_fault(sim, "isolate", 1);
    scenario_fault(sim, "crash", 1);
    disk_damage(d, &d->records[1], offset << 20);
    excuse_note(FAULT_DAMAGE, 1u << 1);
    check_damaged(&sim->check, 1);
    scenario_fault(sim, "start", 1);
    scenario_trim(sim, scenario_client(sim, 1, 1), ON_LIVE, 1, last);
    EXPECT(base_has_damaged(d, e->origin, e->sequence));
    scenario_fault(sim, "mend", 1);
    AWAIT(base_intact(d, e->origin, e->sequence) != NULL);
}

/* In every other seed, node 0 restarts while the value is in its base. */
SCENARIO(a_full_log_keeps_a_value_that_waits_for_its_copy,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES))
{
    const struct world_node *nodes = sim->world.nodes;
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *writer = scenario_client(sim, 1, 0);
    const struct check_event *e;

    scenario_fault(sim, "full-disk", 1);
    e = scenario_stored(sim, scenario_publish(sim, writer, WORLD_CHANNELS));
    scenario_drop(writer);
    scenario_fault(sim, "crash", 1);
    scenario_fault(sim, "full-disk", 0);
    (void)scenario_publish(sim, c, ON_DISK);
    scenario_drop(c);
    scenario_idle(sim, WORLD_QUORUM_TIMEOUT_MS);
    scenario_fault(sim, "full-disk", 0); /* now the trim succeeds */
    AWAIT(!scenario_holds(sim, 0, e));
    if (sim->seed % 2 == 0) {
        scenario_fault(sim, "crash", 0);
        scenario_fault(sim, "start", 0);
    }
    scenario_fault(sim, "start", 1);
    AWAIT(base_intact(&nodes[1].disk, e->origin, e->sequence) != NULL);
}

SCENARIO(a_restored_node_gets_its_own_events_back_before_it_serves, .nodes = 3)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e;

    (void)scenario_commit(sim, c, ON_QUORUM);
    scenario_fault(sim, "copy", 0);
    e = scenario_commit(sim, c, ON_QUORUM);
    scenario_fault(sim, "set-back", 0);
    EXPECT(!scenario_holds(sim, 0, e));
    scenario_fault(sim, "full-disk", 0);
    AWAIT(world_links(&sim->world, 0) == 2);
    scenario_idle(sim, sim->world.settings.join_timeout_ms / 2);
    EXPECT(!hub_ready(sim->world.nodes[0].hub, world_moment(&sim->world, 0)));
    scenario_fault(sim, "full-disk", 0); /* it has room again */
    AWAIT(sim->world.nodes[0].ready);
    EXPECT(scenario_holds(sim, 0, e));
    EXPECT(scenario_commit(sim, c, ON_QUORUM)->predecessor == e->sequence);
}

/* Client 1 is away from node 1, and misses only events of another namespace. */
static void leave_quiet_reader(struct sim *sim, struct sim_client *c)
{
    struct sim_client *reader = channel_reader(sim, ON_QUORUM, 1);
    const struct check_event *e = scenario_commit(sim, c, ON_DISK);

    AWAIT(scenario_got(reader, e));
    scenario_drop(reader);
    e = scenario_commit(sim, c, ON_LIVE);
    AWAIT(scenario_holds(sim, 1, e));
}

static void expect_no_gap(struct sim *sim, struct sim_client *c)
{
    const struct check_event *e = scenario_commit(sim, c, ON_DISK);
    struct sim_client *reader;

    AWAIT(scenario_holds(sim, 1, e));
    reader = scenario_client(sim, 1, 1);
    AWAIT(scenario_got(reader, e));
    EXPECT(sim->check.gaps == 0);
}

SCENARIO(a_node_that_missed_a_busy_namespace_gives_others_no_gap, .nodes = 2)
{
    struct sim_client *c = scenario_client(sim, 0, 0);

    leave_quiet_reader(sim, c);
    scenario_fault(sim, "crash", 1);
    scenario_trim(sim, c, ON_LIVE, 0, scenario_commit(sim, c, ON_LIVE));
    scenario_fault(sim, "start", 1);
    expect_no_gap(sim, c);
}

SCENARIO(a_flood_leaves_a_quiet_channel_its_events,
         .nodes = 2,
         .with = FAULTS_BIT(EVICT))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *quiet = scenario_commit(sim, c, ON_QUORUM + 1);
    const struct check_event *loud = scenario_commit(sim, c, ON_QUORUM);

    sim->world.nodes[0].disk.window_max = 1;
    store_enter(&sim->world.nodes[0]);
    disk_lower_budget(&sim->world.nodes[0].disk);
    while (scenario_holds(sim, 0, loud)) {
        (void)scenario_commit(sim, c, ON_QUORUM);
    }
    EXPECT(scenario_holds(sim, 0, quiet));
    scenario_fault(sim, "replace", 1);
    AWAIT(scenario_holds(sim, 1, quiet));
}

/* In every other seed, the record is repaired before the reader returns. */
SCENARIO(events_that_are_evicted_after_a_damaged_one_are_a_gap,
         .nodes = 2,
         .with = FAULTS_BIT(EVICT))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = channel_reader(sim, ON_DISK, 0);
    const struct check_event *damaged;
    const struct check_event *evicted;
    const struct check_event *last;

    scenario_drop(reader);
    (void)scenario_commit(sim, c, ON_QUORUM);
    (void)scenario_commit(sim, c, ON_DISK + 1);
    damaged = scenario_commit(sim, c, ON_DISK);
    evicted = scenario_commit(sim, scenario_client(sim, 2, 1), ON_DISK);
    AWAIT(scenario_holds(sim, 0, evicted) && scenario_holds(sim, 1, damaged));
    scenario_fault(sim, "crash", 1);
    scenario_damage(sim, 0, damaged);
    sim->world.nodes[0].disk.window_max = 1;
    store_enter(&sim->world.nodes[0]);
    disk_lower_budget(&sim->world.nodes[0].disk);
    do {
        last = scenario_commit(sim, c, ON_DISK);
    } while (scenario_holds(sim, 0, evicted));
    if (sim->seed % 2 == 0) {
        scenario_fault(sim, "start", 1);
        scenario_idle(sim, REPAIRS_MS);
    }
    (void)scenario_client(sim, 1, 0);
    AWAIT(scenario_got(reader, last) || scenario_got_gap(reader, last));
    EXPECT(scenario_got_gap(reader, evicted));
}

SCENARIO(a_new_node_gives_no_gap_for_other_events_before_a_value,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES))
{
    struct sim_client *c = scenario_client(sim, 0, 0);

    leave_quiet_reader(sim, c);
    scenario_trim(sim, c, ON_LIVE, 0, scenario_commit(sim, c, ON_STATE));
    scenario_fault(sim, "replace", 1);
    expect_no_gap(sim, c);
}

static bool has_folded_cursor(const struct sim_client *c)
{
    const struct sim_subscription *s = &c->subscriptions[0];
    struct cursor cursor;

    return cursor_decode(bytes_of(s->cursor, s->cursor_len), &cursor) == 0 &&
           cursor.folded;
}

/* Each new node adds two origins. */
SCENARIO(readers_with_folded_cursors_miss_nothing_at_new_nodes, .nodes = 2)
{
    struct sim_client *late = channel_reader(sim, ON_QUORUM, 0);
    const struct check_event *e = NULL;

    scenario_drop(late);
    for (size_t i = 0; i < CURSOR_FOLD_ENTRIES; i++) {
        struct sim_client *c;

        scenario_fault(sim, "replace", 1);
        AWAIT(sim->world.nodes[1].ready && sim->world.nodes[1].told.reach == 2);
        c = scenario_client(sim, 0, 1);
        e = scenario_commit(sim, c, ON_DISK);
        AWAIT(scenario_holds(sim, 0, e));
        e = scenario_commit(sim, c, ON_QUORUM);
        fold_renew(&sim->check, 0);
    }
    EXPECT(has_folded_cursor(&sim->clients.clients[0]));
    (void)scenario_client(sim, 1, 1);
    AWAIT(scenario_got(late, e));
    EXPECT(has_folded_cursor(late) && sim->check.gaps == 0);
}
