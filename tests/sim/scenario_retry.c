/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes that are repeated with their idempotency keys. */
#include "tests/sim/scenario.h"

SCENARIO(a_live_reader_gets_one_of_two_copies, .nodes = 2)
{
    struct sim_client *reader = scenario_client(sim, 1, 0);
    const struct check_event *retry;
    const struct check_event *original = scenario_store_twice(sim, 0, &retry);
    const struct check_event *next =
        scenario_commit(sim, &sim->clients.clients[0], ON_DISK);

    scenario_fault(sim, "mend", 0);
    AWAIT(scenario_got(reader, next));
    EXPECT(scenario_got(reader, original) && scenario_holds(sim, 0, retry));
}

/* Its frames do not name the copy, so this tests the checker's choice. */
SCENARIO(a_reader_without_cursors_gets_the_first_copy_of_its_node, .nodes = 2)
{
    static const struct sim_begin plain = {.view = VIEW_PLAIN, .member = ""};
    struct sim_client *reader = &sim->clients.clients[1];
    struct sim_subscription *s = &reader->subscriptions[1];
    const struct check_event *original;
    const struct check_event *retry;

    view_new(s->view, "/disk/*", VIEW_PLAIN);
    s->begin = &plain;
    (void)scenario_client(sim, 1, 1);
    reader->stalled = true;
    original = scenario_store_twice(sim, 0, &retry);
    scenario_fault(sim, "mend", 0);
    AWAIT(vector_get(&sim->world.nodes[1].walked, original->origin) >=
          original->sequence);
    EXPECT(!scenario_got(reader, retry));
    reader->stalled = false;
    AWAIT(scenario_got(reader, original) || scenario_got(reader, retry));
    EXPECT(scenario_got(reader, retry));
}

SCENARIO(a_reader_that_moves_gets_one_of_two_copies, .nodes = 2)
{
    struct sim_client *reader = scenario_client(sim, 1, 0);
    const struct check_event *retry;
    const struct check_event *original = scenario_store_twice(sim, 0, &retry);
    const struct check_event *next =
        scenario_commit(sim, &sim->clients.clients[0], ON_DISK);

    AWAIT(scenario_got(reader, original));
    scenario_drop(reader);
    scenario_fault(sim, "mend", 0);
    AWAIT(scenario_holds(sim, 1, original));
    (void)scenario_client(sim, 1, 1);
    AWAIT(scenario_got(reader, next));
}

SCENARIO(a_retry_is_not_acknowledged_while_its_event_lacks_copies, .nodes = 2)
{
    struct sim_client *c = scenario_client(sim, 0, 0);
    const struct check_fact *fact;
    uint64_t number;

    scenario_fault(sim, "full-disk", 1);
    number = scenario_publish(sim, c, ON_QUORUM);
    fact = &sim->check.facts[number];
    (void)scenario_stored(sim, number);
    (void)scenario_client(sim, 0, 0);
    EXPECT(fact->attempts == 2 && fact->doubts == 1);
    AWAIT(fact->doubts == 2); /* the retry has timed out */
}

SCENARIO(the_last_room_in_the_queue_goes_to_another_user, .nodes = 1)
{
    struct sim_client *heavy = scenario_client(sim, 0, 0);
    struct sim_client *light = scenario_client(sim, 1, 0);
    struct intake *intake = &sim->world.nodes[0].intake;
    const struct check_fact *fact;
    uint64_t sync_max_ms = sim->world.faults.sync_max_ms;

    sim->world.faults.sync_max_ms = 1000; /* so that publishes stay queued */
    AWAIT(intake->bytes == 0);
    (void)sim_client_publish(heavy, ON_DISK, 1, false);
    AWAIT(intake->bytes > 0);
    intake->bytes_max = 2 * intake->bytes; /* room for one more */
    fact = &sim->check.facts[sim_client_publish(heavy, ON_DISK, 1, false)];
    AWAIT(intake->refused > 0 || intake->bytes == intake->bytes_max ||
          fact->name_count > 0);
    EXPECT(intake->bytes < intake->bytes_max);
    (void)scenario_stored(sim, sim_client_publish(light, ON_DISK, 1, false));
    intake->bytes_max = WORLD_INTAKE_BYTES_MAX;
    sim->world.faults.sync_max_ms = sync_max_ms;
}
