/* SPDX-License-Identifier: Apache-2.0 */
/* A failed check leaves the script by longjmp, so scripts allocate nothing. */
#include "tests/sim/scenario.h"

#include "base/check.h"
#include "tests/sim/cluster_view.h"

#include <setjmp.h>

#define AWAIT_MS_MAX 60000
#define SMALL_LOG_RECORDS 12

static struct scenario *first;
static struct scenario **last = &first;
static jmp_buf leave_script;

void scenario_register(struct scenario *s)
{
    *last = s;
    last = &s->next;
}

const struct scenario *scenario_first(void)
{
    return first;
}

_Noreturn void scenario_fail(struct sim *sim,
                             const char *verdict,
                             const char *condition)
{
    check_wrong(&sim->check, "%s: %s", verdict, condition);
    longjmp(leave_script, 1);
}

void scenario_wait(struct sim *sim, uint64_t since_ms, const char *condition)
{
    sim_step(sim);
    if (!sim_good(sim) || sim->world.now_ms - since_ms >= AWAIT_MS_MAX) {
        scenario_fail(sim, "never true", condition); /* an earlier one stays */
    }
}

void scenario_idle(struct sim *sim, uint64_t ms)
{
    uint64_t end_ms = sim->world.now_ms + ms;

    AWAIT(sim->world.now_ms >= end_ms);
}

void scenario_fault(struct sim *sim, const char *name, size_t node)
{
    faults_inject(&sim->faults, name, node);
}

void scenario_damage(struct sim *sim, size_t node, const struct check_event *e)
{
    const struct disk *d = &sim->world.nodes[node].disk;

    EXPECT(scenario_holds(sim, node, e));
    faults_damage(&sim->faults,
                  node,
                  disk_find_place(d, disk_place(d, e->origin, e->sequence)));
    EXPECT(!scenario_holds(sim, node, e));
}

static bool is_subscribed(const struct sim_client *c)
{
    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        if (!c->subscriptions[i].view->on) {
            return false;
        }
    }
    return true;
}

struct sim_client *scenario_client(struct sim *sim, size_t index, size_t node)
{
    struct sim_client *c = &sim->clients.clients[index];

    scenario_drop(c);
    c->held = false;
    c->pinned = true;
    c->node = node;
    c->next_ms = 0;
    AWAIT(is_subscribed(c));
    return c;
}

void scenario_drop(struct sim_client *c)
{
    if (c->state != SIM_CLIENT_AWAY) {
        sim_client_disconnect(c, true);
    }
    c->held = true;
}

uint64_t scenario_publish(struct sim *sim, struct sim_client *c, size_t channel)
{
    uint64_t number;

    AWAIT(c->state == SIM_CLIENT_OPEN);
    number = sim_client_publish(c, channel, 1, true);
    EXPECT(number > 0);
    return number;
}

const struct check_event *scenario_stored(struct sim *sim, uint64_t number)
{
    const struct check_fact *fact = &sim->check.facts[number];
    const struct check_event *e;

    AWAIT(fact->name_count > 0);
    e = &sim->check.events[fact->names[0]];
    AWAIT(e->stored || !e->offered);
    return e;
}

const struct check_event *scenario_acknowledged(struct sim *sim,
                                                uint64_t number)
{
    const struct check_fact *fact = &sim->check.facts[number];

    AWAIT(fact->fate == CHECK_SAFE);
    return &sim->check.events[fact->acknowledged_as];
}

const struct check_event *scenario_commit(struct sim *sim,
                                          struct sim_client *c,
                                          size_t channel)
{
    return scenario_acknowledged(sim, scenario_publish(sim, c, channel));
}

const struct check_event *scenario_store_twice(struct sim *sim,
                                               size_t node,
                                               const struct check_event **ret)
{
    struct sim_client *c = scenario_client(sim, 0, node);
    const struct check_event *original;
    uint64_t number;

    scenario_fault(sim, "isolate", node);
    number = scenario_publish(sim, c, ON_DISK);
    scenario_drop(c);
    original = scenario_stored(sim, number);
    (void)scenario_client(sim, 0, 1 - node);
    *ret = scenario_acknowledged(sim, number);
    EXPECT(*ret != original);
    return original;
}

void scenario_trim(struct sim *sim,
                   struct sim_client *c,
                   size_t channel,
                   size_t node,
                   const struct check_event *e)
{
    struct disk *d = &sim->world.nodes[node].disk;

    AWAIT(vector_get(&d->have, e->origin) >= e->sequence);
    d->window_max = SMALL_LOG_RECORDS;
    while (disk_place(d, e->origin, e->sequence) != 0) {
        (void)scenario_commit(sim, c, channel);
    }
}

bool scenario_holds(const struct sim *sim,
                    size_t node,
                    const struct check_event *e)
{
    return disk_holds(&sim->world.nodes[node].disk, e->origin, e->sequence);
}

static bool has_marked(const struct sim_client *c,
                       const struct check_event *e,
                       uint8_t mark)
{
    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        if (c->subscriptions[i].view->seen[e - c->all->check->events] == mark) {
            return true;
        }
    }
    return false;
}

bool scenario_got(const struct sim_client *c, const struct check_event *e)
{
    return has_marked(c, e, SEEN);
}

bool scenario_got_gap(const struct sim_client *c, const struct check_event *e)
{
    return has_marked(c, e, TOLD);
}

static void prepare_client(struct sim_client *c)
{
    static const struct sim_begin begin = {
        .view = VIEW_CURSORS, .member = "\"cursor\":true", .query = "&last=0"};
    static const char *const patterns[CLIENT_SUBSCRIPTIONS] = {
        "/quorum/*", "/disk/*", "/short/*"};

    c->held = true;
    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        view_new(c->subscriptions[i].view, patterns[i], begin.view);
        c->subscriptions[i].begin = &begin;
    }
}

static bool is_formed(const struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        if (!w->nodes[i].ready || w->nodes[i].told.reach != w->count) {
            return false;
        }
    }
    return true;
}

static void begin(struct sim *sim, const struct scenario *s)
{
    struct world *w = &sim->world;

    sim->publish_permille = 0;
    sim->access.scripted = true;
    sim->clients.calm = sim->bridge.calm = sim->catalog.calm = true;
    for (size_t i = 0; i < CLIENT_COUNT; i++) {
        prepare_client(&sim->clients.clients[i]);
        sim_access_join(&sim->clients.clients[i], 0);
    }
    if (s->far_ms > 0) {
        distance_set(w, s->far_ms, s->near_ms);
    }
    for (size_t i = 0; i < w->count; i++) {
        world_start(w, i, i > 0, false);
    }
    AWAIT(is_formed(w));
}

void scenario_play(struct sim *sim)
{
    if (setjmp(leave_script) == 0) {
        begin(sim, sim->options.scenario);
        sim->options.scenario->script(sim);
    }
    for (size_t i = 0; i < CLIENT_COUNT; i++) {
        sim->clients.clients[i].held = false;
    }
    for (size_t i = 0; i < SIM_RESUME_CLIENTS; i++) {
        sim->resume.list[i].client.held = false;
    }
    sim->access.scripted = false;
    memset(sim->world.distance.one_way_ms,
           0,
           sizeof(sim->world.distance.one_way_ms));
}
