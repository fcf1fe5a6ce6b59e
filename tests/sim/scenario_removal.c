/* SPDX-License-Identifier: Apache-2.0 */
/* Erased events and removed values must not return, and no reader of values may
 * keep an older one. */
#include "base/event/ended.h"
#include "storage/index/index.h"
#include "tests/sim/scenario.h"

#define CLOCK_AHEAD_MS 10000
#define FULL_MS 30000 /* longer than a wipe waits for a reader */
#define FLUSH_MS 3000 /* then a log has saved its state with its last event */
#define BEYOND_LAG_MS (ENDED_LAG_MS + 4000)
#define LARGE_RECORD_BYTES 500
#define UPKEEP_EVENTS \
    50 /* a simulated log does its upkeep after some commits */

static void erase(struct sim *sim, struct gone_request request)
{
    size_t before = gone_erasure_count(&sim->check);

    if (request.pattern == NULL) {
        request.pattern = world_channels[ON_DISK];
    }
    sim_erase_request(&sim->erase, &request);
    AWAIT(sim->erase.client.state == SIM_CLIENT_AWAY);
    EXPECT(gone_erasure_count(&sim->check) > before);
}

static bool is_blank(const struct disk *d, const struct check_event *e)
{
    size_t at = disk_find_place(d, disk_place(d, e->origin, e->sequence));

    return d->records[at].blank != EVENT_NOT_BLANK;
}

SCENARIO(an_erasure_covers_an_event_that_arrives_after_a_partition,
         .nodes = 2,
         .with = FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 1);
    struct sim_client *reader = scenario_client(sim, 1, 0);
    const struct check_event *e;

    scenario_fault(sim, "isolate", 1);
    e = scenario_commit(sim, c, ON_DISK);
    AWAIT(world_links(&sim->world, 0) == 0);
    erase(sim, (struct gone_request){.node = 0});
    EXPECT(!scenario_holds(sim, 0, e));
    scenario_fault(sim, "mend", 1);
    AWAIT(scenario_holds(sim, 0, e));
    e = scenario_commit(sim, c, ON_DISK);
    AWAIT(scenario_got(reader, e));
}

/* The seed chooses the wipe's step, each of which takes a millisecond. A
 * simulated volume has no room for the file that detaches readers. */
SCENARIO(a_wipe_continues_after_a_full_disk,
         .nodes = 1,
         .with = FAULTS_BIT(ERASE))
{
    struct world *w = &sim->world;
    struct world_node *n = &w->nodes[0];
    const struct check_event *e =
        scenario_commit(sim, scenario_client(sim, 0, 0), ON_DISK);

    erase(sim, (struct gone_request){.node = 0});
    world_node_keep(n);
    for (int ms = 0; ms < FULL_MS && !is_blank(&n->disk, e); ms++) {
        world_run(w, w->now_ms + 1);
    }
    EXPECT(is_blank(&n->disk, e));
    world_run(w, w->now_ms + sim->seed % 5);
    scenario_fault(sim, "full-disk", 0);
    scenario_idle(sim, FULL_MS);
    scenario_fault(sim, "full-disk", 0);
    AWAIT(n->scrub.progress.wiped >= n->scrub.progress.blanked);
}

SCENARIO(an_erasure_of_an_event_covers_its_retry_at_another_node,
         .nodes = 2,
         .with = FAULTS_BIT(ERASE))
{
    const struct check_event *retry;
    const struct check_event *original = scenario_store_twice(sim, 0, &retry);

    scenario_fault(sim, "mend", 0);
    AWAIT(scenario_holds(sim, 1, original) && scenario_holds(sim, 0, retry));
    erase(sim,
          (struct gone_request){
              .node = 1, .named = {retry->number}, .named_count = 1});
}

SCENARIO(an_erasure_of_an_event_spares_the_others_of_its_channel,
         .nodes = 1,
         .with = FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 0);
    const struct check_event *spared;
    const struct check_event *erased;

    scenario_drop(reader);
    spared = scenario_commit(sim, c, ON_DISK);
    erased = scenario_commit(sim, c, ON_DISK);
    /* Patterns are looked up only while some erasure has no identifiers. */
    erase(sim, (struct gone_request){.pattern = world_channels[ON_LIVE]});
    erase(sim,
          (struct gone_request){.named = {erased->number}, .named_count = 1});
    AWAIT(is_blank(&sim->world.nodes[0].disk, erased));
    (void)scenario_client(sim, 1, 0);
    AWAIT(scenario_got(reader, spared) && scenario_got_gap(reader, erased));
}

SCENARIO(an_erasure_spares_later_events_of_a_node_whose_clock_is_behind,
         .nodes = 2,
         .with = FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 1);
    struct sim_client *reader = scenario_client(sim, 1, 0);
    const struct check_event *e;

    sim->world.nodes[0].wall_offset_ms = CLOCK_AHEAD_MS;
    (void)scenario_commit(sim, c, ON_DISK);
    erase(sim, (struct gone_request){.node = 0});
    e = scenario_commit(sim, c, ON_DISK);
    EXPECT(event_sequence_ms(e->sequence) < sim->check.gone->open->time_ms);
    AWAIT(scenario_got(reader, e));
}

SCENARIO(an_erased_event_is_a_gap_before_its_record_is_blank,
         .nodes = 1,
         .with = FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_client *reader = scenario_client(sim, 1, 0);
    const struct disk *d = &sim->world.nodes[0].disk;
    const struct check_event *e;

    scenario_drop(reader);
    do {
        e = scenario_commit(sim, c, ON_DISK);
        erase(sim, (struct gone_request){.node = 0});
    } while (is_blank(d, e));
    scenario_fault(sim, "full-disk", 0); /* which prevents scrubbing */
    (void)scenario_client(sim, 1, 0);
    AWAIT(scenario_got_gap(reader, e));
    EXPECT(!is_blank(d, e));
}

/* Publish `null` on ON_STATE, and wait until node 0 has trimmed it. Returns its
 * place there. */
static uint64_t remove_value(struct sim *sim, struct sim_client *c)
{
    uint64_t place;
    const struct check_event *e;

    while (!latest_is_null(ON_STATE, sim->check.fact_count + 1)) {
        (void)scenario_commit(sim, c, ON_LIVE);
    }
    e = scenario_commit(sim, c, ON_STATE);
    place = disk_place(&sim->world.nodes[0].disk, e->origin, e->sequence);
    scenario_trim(sim, c, ON_LIVE, 0, e);
    return place;
}

static void await_forgotten(struct sim *sim,
                            struct sim_client *c,
                            uint64_t place)
{
    scenario_idle(sim, 3 * sim->world.settings.settle_ms);
    while (base_find(&sim->world.nodes[0].disk, place) != NULL) {
        (void)scenario_commit(sim, c, ON_LIVE);
    }
}

SCENARIO(a_removal_is_kept_until_a_member_that_was_down_has_it,
         .nodes = 3,
         .with = FAULTS_BIT(VALUES))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct disk *d = &sim->world.nodes[0].disk;
    const struct check_event *e = scenario_commit(sim, c, ON_STATE);
    uint64_t place;

    AWAIT(scenario_holds(sim, 2, e));
    scenario_fault(sim, "crash", 2);
    AWAIT(membership_reachable(hub_membership(sim->world.nodes[0].hub)) == 2);
    place = remove_value(sim, c);
    scenario_idle(sim, 3 * sim->world.settings.settle_ms);
    for (int i = 0; i < UPKEEP_EVENTS; i++) {
        (void)scenario_commit(sim, c, ON_LIVE);
    }
    EXPECT(base_find(d, place) != NULL);
    scenario_fault(sim, "start", 2);
    AWAIT(sim->world.nodes[2].ready);
    await_forgotten(sim, c, place);
}

/* Node 1 hears of the second removal only through the empty node 2. Once node 0
 * is lost, node 2 announces the first one, which node 1 alone has. */
SCENARIO(a_stale_node_becomes_ready_after_its_only_witness_is_lost,
         .nodes = 3,
         .with = FAULTS_BIT(VALUES))
{
    struct world *w = &sim->world;
    struct sim_client *c = scenario_client(sim, 0, 0);

    (void)scenario_commit(sim, c, ON_STATE + 2);
    await_forgotten(sim, c, remove_value(sim, c));
    AWAIT(w->nodes[1].disk.base.removed.count > 0);
    (void)scenario_commit(sim, c, ON_LIVE);
    scenario_idle(sim, FLUSH_MS);
    scenario_fault(sim, "copy", 1);
    await_forgotten(sim, c, remove_value(sim, c));
    scenario_drop(c);
    scenario_fault(sim, "set-back", 1);
    scenario_fault(sim, "replace", 2);
    scenario_fault(sim, "full-disk", 2);
    w->cut[0][1] = w->cut[1][0] = true;
    AWAIT(hub_values_stale(w->nodes[1].hub));
    scenario_fault(sim, "replace", 0);
    scenario_fault(sim, "mend", 0);
    AWAIT(w->nodes[1].ready);
}

static void drop_reader(struct sim_map *r)
{
    scenario_drop(&r->client);
    r->client.next_ms = MOMENT_NEVER;
}

/* It chooses a node at random, and subscribes only in a later step. */
static void connect_reader(struct sim *sim, struct sim_map *r, size_t node)
{
    do {
        drop_reader(r);
        r->client.next_ms = 0;
        AWAIT(r->client.state != SIM_CLIENT_AWAY);
    } while (r->client.node != node);
}

static void move_reader(struct sim *sim, struct sim_map *r, size_t node)
{
    connect_reader(sim, r, node);
    AWAIT(r->live);
}

static void start_over(struct sim_map *r)
{
    drop_reader(r);
    latest_clear(&r->map);
    r->map.pattern = "/states/*";
    r->cursor_len = 0;
}

/* A reader with cursors that has got a snapshot with ON_STATE at node 0. */
static struct sim_map *reader_of_states(struct sim *sim)
{
    struct sim_map *r = sim->maps.list;

    while (r->kind != MAP_CURSORS) {
        r++;
    }
    start_over(r);
    move_reader(sim, r, 0);
    return r;
}

static struct sim_map *reader_with(struct sim *sim, const struct check_event *e)
{
    struct sim_map *r = reader_of_states(sim);

    EXPECT(r->map.entries[ON_STATE].event == e);
    return r;
}

SCENARIO(a_reader_is_live_only_after_the_last_page_of_its_snapshot,
         .nodes = 1,
         .with = FAULTS_BIT(VALUES))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e = scenario_commit(sim, c, ON_STATE);
    const struct disk *d = &sim->world.nodes[0].disk;
    size_t bytes = 0;

    /* Every second channel is of its namespace, and some events are padded. */
    for (size_t i = ON_STATE + 2; i < WORLD_ALL_CHANNELS; i += 2) {
        do {
            (void)scenario_commit(sim, c, i);
        } while (d->records[d->count - 1].len < LARGE_RECORD_BYTES);
        bytes += d->records[d->count - 1].len;
    }
    EXPECT(bytes > sim->world.config_node.limits.send_buffer_max);
    (void)reader_with(sim, e);
}

SCENARIO(a_reader_that_has_missed_a_forgotten_removal_is_reset,
         .nodes = 1,
         .with = FAULTS_BIT(VALUES))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_map *r = reader_with(sim, scenario_commit(sim, c, ON_STATE));

    drop_reader(r);
    await_forgotten(sim, c, remove_value(sim, c));
    EXPECT(r->map.entries[ON_STATE].has_value);
    move_reader(sim, r, 0);
    EXPECT(!r->map.entries[ON_STATE].has_value);
}

/* The node's clock is ahead for a while, so it deletes the value too soon. */
SCENARIO(a_reader_loses_an_erased_value_that_was_deleted_before_a_restart,
         .nodes = 1,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    struct world_node *n = &sim->world.nodes[0];
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e = scenario_commit(sim, c, ON_STATE);
    const struct check_event *other = scenario_commit(sim, c, ON_STATE + 2);
    uint64_t place = disk_place(&n->disk, e->origin, e->sequence);
    struct sim_map *r;

    /* Cursors have stamps once a value has ended. */
    erase(sim, (struct gone_request){.pattern = world_channels[ON_STATE + 2]});
    AWAIT(is_blank(&n->disk, other));
    r = reader_with(sim, e);
    drop_reader(r);
    erase(sim, (struct gone_request){.pattern = world_channels[ON_STATE]});
    AWAIT(is_blank(&n->disk, e));
    scenario_trim(sim, c, ON_LIVE, 0, e);
    scenario_idle(sim, FLUSH_MS);
    n->wall_offset_ms = ENDED_KEEP_MS;
    await_forgotten(sim, c, place);
    scenario_fault(sim, "crash", 0);
    n->wall_offset_ms = 0;
    scenario_fault(sim, "start", 0);
    EXPECT(r->map.entries[ON_STATE].has_value);
    move_reader(sim, r, 0);
    EXPECT(!r->map.entries[ON_STATE].has_value);
}

SCENARIO(a_reader_does_not_keep_the_value_before_an_erased_one,
         .nodes = 1,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_map *r = reader_with(sim, scenario_commit(sim, c, ON_STATE));
    uint64_t number;

    drop_reader(r);
    number = scenario_commit(sim, c, ON_STATE)->number;
    erase(sim,
          (struct gone_request){.pattern = world_channels[ON_STATE],
                                .named = {number},
                                .named_count = 1});
    EXPECT(r->map.entries[ON_STATE].has_value);
    move_reader(sim, r, 0);
    EXPECT(!r->map.entries[ON_STATE].has_value);
}

SCENARIO(a_reader_that_moves_to_a_node_with_an_older_value_is_reset,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES))
{
    struct sim_client *at_0 = scenario_client(sim, 0, 0);
    struct sim_client *at_1 = scenario_client(sim, 1, 1);
    const struct check_event *older = scenario_commit(sim, at_0, ON_STATE);
    struct sim_map *r;

    AWAIT(scenario_holds(sim, 1, older));
    scenario_fault(sim, "isolate", 1);
    older = scenario_commit(sim, at_1, ON_STATE);
    r = reader_with(sim, scenario_commit(sim, at_0, ON_STATE));
    move_reader(sim, r, 1);
    EXPECT(r->map.entries[ON_STATE].event == older);
}

SCENARIO(a_live_reader_gets_null_for_an_erased_value,
         .nodes = 1,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_map *r = reader_with(sim, scenario_commit(sim, c, ON_STATE));

    erase(sim, (struct gone_request){.pattern = world_channels[ON_STATE]});
    AWAIT(!r->map.entries[ON_STATE].has_value);
    EXPECT(sim->maps.resets == 0);
}

SCENARIO(a_reader_gets_null_for_an_erased_value_at_another_node,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e = scenario_commit(sim, c, ON_STATE);
    struct sim_map *r = reader_with(sim, e);

    AWAIT(scenario_holds(sim, 1, e));
    drop_reader(r);
    erase(sim, (struct gone_request){.pattern = world_channels[ON_STATE]});
    AWAIT(is_blank(&sim->world.nodes[1].disk, e));
    move_reader(sim, r, 1);
    AWAIT(!r->map.entries[ON_STATE].has_value);
}

/* Node 1 erases a reader's value, which `fault` keeps node 0 from doing. Much
 * later, the reader gets a new cursor at node 0 and takes it to node 1. */
static void leave_lagging_node(struct sim *sim, const char *fault)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *e = scenario_commit(sim, c, ON_STATE);
    const struct check_event *other = scenario_commit(sim, c, ON_STATE + 2);
    struct sim_map *r = reader_with(sim, e);

    /* Cursors have marks once a value has ended. */
    erase(sim, (struct gone_request){.pattern = world_channels[ON_STATE + 2]});
    AWAIT(is_blank(&sim->world.nodes[0].disk, other));
    AWAIT(scenario_holds(sim, 1, e));
    scenario_fault(sim, fault, 0);
    erase(sim,
          (struct gone_request){.node = 1,
                                .pattern = world_channels[ON_STATE],
                                .named = {e->number},
                                .named_count = 1});
    AWAIT(is_blank(&sim->world.nodes[1].disk, e));
    drop_reader(r);
    scenario_idle(sim, BEYOND_LAG_MS / 2);
    scenario_idle(sim, BEYOND_LAG_MS / 2);
    move_reader(sim, r, 0);
    EXPECT(r->map.entries[ON_STATE].has_value);
    move_reader(sim, r, 1);
    EXPECT(!r->map.entries[ON_STATE].has_value);
}

SCENARIO(a_reader_gets_null_after_a_node_that_could_not_apply_the_erasure,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    leave_lagging_node(sim, "full-disk");
}

SCENARIO(a_reader_gets_null_after_a_node_that_never_got_the_erasure,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    leave_lagging_node(sim, "isolate");
}

/* A reader leaves node 0, and its value is then erased. Much later it comes to
 * node 1, where the stamp in its cursor is still in the future. */
SCENARIO(a_reader_gets_null_after_a_node_whose_clock_is_ahead,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 1);
    const struct check_event *e;
    const struct check_event *other;
    struct sim_map *r;

    world_set_clock(&sim->world, 0, ENDED_KEEP_MS);
    e = scenario_commit(sim, c, ON_STATE);
    other = scenario_commit(sim, c, ON_STATE + 2);
    AWAIT(scenario_holds(sim, 0, other));
    r = reader_with(sim, e);
    AWAIT(r->map.entries[ON_STATE + 2].has_value);

    /* The cursor of this `null` has a stamp of node 0. */
    erase(sim, (struct gone_request){.pattern = world_channels[ON_STATE + 2]});
    AWAIT(!r->map.entries[ON_STATE + 2].has_value);
    drop_reader(r);
    erase(sim,
          (struct gone_request){.node = 1,
                                .pattern = world_channels[ON_STATE],
                                .named = {e->number},
                                .named_count = 1});
    AWAIT(is_blank(&sim->world.nodes[1].disk, e));
    scenario_idle(sim, BEYOND_LAG_MS / 2);
    scenario_idle(sim, BEYOND_LAG_MS / 2);
    EXPECT(r->map.entries[ON_STATE].has_value);
    move_reader(sim, r, 1);
    EXPECT(!r->map.entries[ON_STATE].has_value);
}

/* Node 0 runs alone with a damaged value, and has a reader that lacks it. */
static struct sim_map *reader_beside_damage(struct sim *sim,
                                            const struct check_event **ret)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_event *last;
    struct sim_map *r;

    (void)scenario_commit(sim, c, ON_STATE);
    *ret = scenario_commit(sim, c, ON_STATE);
    last = scenario_commit(sim, c, ON_DISK);
    AWAIT(scenario_holds(sim, 1, last));
    scenario_fault(sim, "isolate", 1);
    scenario_fault(sim, "crash", 0);
    scenario_damage(sim, 0, *ret);
    scenario_fault(sim, "start", 0);
    AWAIT(sim->world.nodes[0].ready);
    r = reader_of_states(sim);
    EXPECT(r->map.entries[ON_STATE].event != *ret);
    return r;
}

SCENARIO(a_repaired_value_reaches_a_live_reader,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES))
{
    const struct check_event *e;
    struct sim_map *r = reader_beside_damage(sim, &e);

    scenario_fault(sim, "mend", 1);
    AWAIT(r->map.entries[ON_STATE].event == e);
}

SCENARIO(a_reader_that_leaves_a_damaged_node_gets_the_value,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES))
{
    const struct check_event *e;
    struct sim_map *r = reader_beside_damage(sim, &e);

    move_reader(sim, r, 1);
    EXPECT(r->map.entries[ON_STATE].event == e);
}

SCENARIO(a_poll_that_got_null_for_a_damaged_value_gets_it_after_the_repair,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct sim_map *r = &sim->maps.list[SIM_MAPS - 1];
    const struct check_event *e = scenario_commit(sim, c, ON_STATE);
    const struct check_event *last;

    erase(sim, (struct gone_request){.pattern = world_channels[ON_STATE]});
    AWAIT(is_blank(&sim->world.nodes[0].disk, e));
    e = scenario_commit(sim, c, ON_STATE);
    last = scenario_commit(sim, c, ON_STATE + 2);
    EXPECT(r->kind == MAP_PAGES);
    start_over(r);
    r->client.next_ms = 0;
    AWAIT(r->map.entries[ON_STATE + 2].event == last);
    scenario_idle(sim, 1000);
    scenario_fault(sim, "crash", 1);
    scenario_fault(sim, "crash", 0);
    scenario_damage(sim, 0, e);
    scenario_fault(sim, "start", 0);
    AWAIT(!r->map.entries[ON_STATE].has_value);
    scenario_fault(sim, "start", 1);
    AWAIT(r->map.entries[ON_STATE].has_value);
}

/* Node 0 hides a value for an erasure that it can neither sync nor share. */
static const struct check_event *erase_without_sync(struct sim *sim)
{
    const struct check_event *e =
        scenario_commit(sim, scenario_client(sim, 0, 0), ON_STATE);

    AWAIT(scenario_holds(sim, 1, e));
    scenario_fault(sim, "isolate", 0);
    sim->world.nodes[0].registry_stalls = true;
    sim_erase_request(
        &sim->erase,
        &(struct gone_request){.pattern = world_channels[ON_STATE],
                               .named = {e->number},
                               .named_count = 1});
    AWAIT(registry_count(sim->world.nodes[0].registry, ERASURE_PREFIX) > 0);
    return e;
}

SCENARIO(a_reader_gets_a_value_whose_erasure_a_crash_has_undone,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    const struct check_event *e = erase_without_sync(sim);
    struct sim_map *r = reader_of_states(sim);

    EXPECT(!r->map.entries[ON_STATE].has_value);
    scenario_idle(sim, 2000);
    scenario_fault(sim, "crash", 0);
    sim->world.nodes[0].registry_stalls = false;
    scenario_fault(sim, "start", 0);
    EXPECT(!is_blank(&sim->world.nodes[0].disk, e));
    move_reader(sim, r, sim->seed % 2);
    EXPECT(r->map.entries[ON_STATE].has_value);
}

SCENARIO(a_snapshot_waits_for_the_sync_of_an_erasure_and_needs_no_reset,
         .nodes = 2,
         .with = FAULTS_BIT(VALUES) | FAULTS_BIT(ERASE))
{
    struct sim_map *r = reader_of_states(sim);

    (void)erase_without_sync(sim);
    start_over(r);
    connect_reader(sim, r, 0);
    AWAIT(r->subscribed);
    scenario_idle(sim, 200);
    EXPECT(!r->live);
    sim->world.nodes[0].registry_stalls = false;
    AWAIT(r->live);
    scenario_idle(sim, 2000);
    EXPECT(!r->map.entries[ON_STATE].has_value && sim->maps.resets == 0);
}

/* No log ever has both copies, and the node that is asked has neither. */
SCENARIO(an_erasure_by_a_node_without_the_event_covers_its_retry,
         .nodes = 3,
         .with = FAULTS_BIT(ERASE))
{
    struct world *w = &sim->world;
    const struct check_event *retry;
    const struct check_event *original;

    scenario_fault(sim, "isolate", 2);
    original = scenario_store_twice(sim, 0, &retry);
    erase(sim,
          (struct gone_request){
              .node = 2, .named = {retry->number}, .named_count = 1});
    w->cut[1][2] = w->cut[2][1] = false;
    AWAIT(is_blank(&w->nodes[1].disk, retry));
    scenario_trim(sim, &sim->clients.clients[0], ON_LIVE, 1, retry);
    scenario_trim(sim, &sim->clients.clients[0], ON_LIVE, 2, retry);
    scenario_fault(sim, "mend", 0);
    AWAIT(is_blank(&w->nodes[0].disk, original));
}

static size_t retained_of_source(const struct world_node *n)
{
    uint64_t places[16];

    return index_after(
        log_index(n->disk.log), bytes_text("/engine/a"), 0, places, 16);
}

SCENARIO(a_longer_window_revives_no_record_of_a_source_at_a_restart,
         .nodes = 2,
         .with = FAULTS_BIT(ERASE) | FAULTS_BIT(SOURCE))
{
    struct world_node *nodes = sim->world.nodes;
    uint64_t origin = sim->source.origins[0];

    AWAIT(sim->world.source_is_read);
    sim_erase_set_window(&sim->erase, &nodes[0], true, 2);
    AWAIT(nodes[1].scrub.source_window_max == 2);
    for (size_t i = 0; i < 10; i++) {
        sim_source_write(&sim->source, &sim->source.topic[0]);
    }
    AWAIT(event_number(vector_get(&nodes[0].walked, origin)) == 10);
    sim_erase_set_window(&sim->erase, &nodes[0], true, INDEX_UNLIMITED);
    sim_source_write(&sim->source, &sim->source.topic[0]);
    for (size_t i = 0; i < 2; i++) {
        AWAIT(nodes[i].scrub.source_window_max == INDEX_UNLIMITED &&
              event_number(vector_get(&nodes[i].walked, origin)) == 11);
        EXPECT(retained_of_source(&nodes[i]) == 3);
        world_node_keep(&nodes[i]);
        scenario_fault(sim, "crash", i);
        scenario_fault(sim, "start", i);
        AWAIT(nodes[i].ready);
        EXPECT(retained_of_source(&nodes[i]) == 3);
    }
}

SCENARIO(a_window_from_a_node_that_is_behind_revives_nothing_at_its_peer,
         .nodes = 2,
         .with = FAULTS_BIT(ERASE) | FAULTS_BIT(SOURCE))
{
    struct world_node *nodes = sim->world.nodes;
    uint64_t origin = sim->source.origins[0];

    sim->source.blind = 1;
    AWAIT(sim->world.source_is_read);
    sim_erase_set_window(&sim->erase, &nodes[0], true, 2);
    AWAIT(nodes[1].scrub.source_window_max == 2);
    scenario_fault(sim, "isolate", 1);
    for (size_t i = 0; i < 10; i++) {
        sim_source_write(&sim->source, &sim->source.topic[0]);
    }
    AWAIT(event_number(vector_get(&nodes[0].walked, origin)) == 10);
    scenario_idle(sim, 3000);
    EXPECT(retained_of_source(&nodes[1]) == 0);
    sim_erase_set_window(&sim->erase, &nodes[1], true, INDEX_UNLIMITED);
    scenario_fault(sim, "mend", 1);
    AWAIT(nodes[0].scrub.source_window_max == INDEX_UNLIMITED);
    sim_source_write(&sim->source, &sim->source.topic[0]);
    AWAIT(event_number(vector_get(&nodes[0].walked, origin)) == 11);
    EXPECT(retained_of_source(&nodes[0]) == 3);
}

SCENARIO(a_longer_window_revives_nothing_at_a_node_that_catches_up,
         .nodes = 4,
         .with = FAULTS_BIT(ERASE))
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    struct world_node *late = &sim->world.nodes[3];
    const char *channel = world_channels[ON_SHORT];
    const struct check_event *first;
    const struct check_event *last;

    scenario_fault(sim, "isolate", 3);
    first = last = scenario_commit(sim, c, ON_SHORT);
    for (uint64_t i = 0; i < world_rules_of(channel)->window_max; i++) {
        last = scenario_commit(sim, c, ON_SHORT);
    }
    scenario_idle(sim, 2000);
    sim_erase_set_window(&sim->erase, late, false, INDEX_UNLIMITED);
    AWAIT(late->scrub.window_max == INDEX_UNLIMITED);
    scenario_fault(sim, "mend", 3);
    AWAIT(vector_get(&late->walked, last->origin) >= last->sequence);
    EXPECT(index_state(log_index(late->disk.log),
                       bytes_text(channel),
                       disk_place(&late->disk, first->origin, first->sequence),
                       0) != EVENT_RETAINED);
}
