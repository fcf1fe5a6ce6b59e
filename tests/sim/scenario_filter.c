/* SPDX-License-Identifier: Apache-2.0 */
/* Readers with filters (cluster_filter.h). */
#include "tests/sim/scenario.h"

#define EVENTS 30
#define REPLAYS 5

static bool has_all(const struct sim_client *c)
{
    const struct check_view *view = c->subscriptions[0].view;

    return view->on && view_lacks(view) == 0;
}

/* Readers share a read if they ask in the same turn of a shard. Random runs
 * seldom have that, so all readers here replay at once. With `last`, each must
 * first search for its own start. */
SCENARIO(readers_with_different_filters_get_their_own_events,
         .nodes = 1,
         .with = FAULTS_BIT(FILTERS))
{
    static const struct sim_begin all = {.view = VIEW_PAST,
                                         .member = "\"replay\":{\"all\":true}"};
    static const struct sim_begin last = {.view = VIEW_PAST,
                                          .member = "\"replay\":{\"last\":99}"};
    struct sim_client *clients = sim->clients.clients;
    struct sim_client *publisher = scenario_client(sim, 0, 0);

    for (size_t i = 0; i < EVENTS; i++) {
        (void)scenario_commit(sim, publisher, ON_QUORUM);
    }
    for (size_t round = 0; round < REPLAYS; round++) {
        for (size_t i = 1; i < CLIENT_COUNT; i++) {
            struct sim_subscription *s = &clients[i].subscriptions[0];

            view_new(s->view, "/quorum/*", VIEW_PAST);
            s->view->filter = (struct sim_filter){
                .conditions[0] = {.values = (uint8_t)i, .negated = i % 2 == 0}};
            s->begin = round % 2 == 0 ? &all : &last;
            s->cursor_len = 0;
            clients[i].next_ms = 0;
            clients[i].held = false;
        }
        for (size_t i = 1; i < CLIENT_COUNT; i++) {
            AWAIT(has_all(&clients[i]));
        }
        for (size_t i = 1; i < CLIENT_COUNT; i++) {
            scenario_drop(&clients[i]);
        }
    }
    EXPECT(sim->check.matched > 0);
}
