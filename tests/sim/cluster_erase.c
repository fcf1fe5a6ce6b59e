/* SPDX-License-Identifier: Apache-2.0 */
/* The operator uses a connection of cluster_client, without its views. */
#include "tests/sim/cluster_erase.h"

#include "base/cleanup.h"
#include "base/splitmix.h"
#include "base/text.h"
#include "storage/upkeep/log_floor.h"
#include "tests/sim/cluster_gone.h"
#include "tests/sim/cluster_latest.h"
#include "tests/sim/cluster_store.h"
#include "tests/sim/cluster_survey.h"

#include <stdio.h>

/* One in so many steps. */
#define CHANGE_ONE_IN 400
#define KEEP_ONE_IN 10

#define RECENT 40 /* events, of which some are erased by their identifiers */

static uint64_t below(struct sim_erase *e, uint64_t bound)
{
    return splitmix_below(&e->random, bound);
}

static bool take(struct sim_client *c, struct bytes *in)
{
    struct bytes body;
    bool good;

    if (!sim_way_http_response(in, &good, &body)) {
        return false;
    }
    if (good) {
        gone_answered(c->all->check, body);
    } else if (!c->all->world->nodes[c->node].drains) {
        sim_client_wrong(c, "an erasure is refused", body);
    }
    sim_client_disconnect(c, false);
    return true;
}

static const struct sim_way way = {.name = "an erasure", .take = take};

void sim_erase_init(struct sim_erase *e,
                    struct sim_clients *clients,
                    uint64_t seed,
                    bool used)
{
    *e = (struct sim_erase){.client = {.all = clients,
                                       .index = CHECK_VIEWS,
                                       .way = &way,
                                       .in.cap = CLIENT_IN_BYTES_MAX},
                            .random = seed ^ UINT64_MAX / 3};
    e->every = 20 + below(e, 400);
    clients->world->erases = used;
    clients->world->surveys |= used;
    if (used) {
        gone_init(clients->check);
    }
}

void sim_erase_done(struct sim_erase *e)
{
    buffer_done(&e->client.in);
    gone_done(e->client.all->check);
}

/* The channel of the last event that was stored twice, or any. */
static size_t choose_channel(struct sim_erase *e)
{
    const struct check *c = e->client.all->check;
    uint64_t n = below(e, 3) == 0 ? c->fact_count : 0;

    if (n == 0 && c->world->keeps_values && below(e, 4) > 0) {
        return latest_choose_channel(&e->random);
    }
    while (n > 0 && c->facts[n].name_count < 2) {
        n--;
    }
    return n > 0 ? c->facts[n].channel : below(e, WORLD_CHANNELS);
}

/* Name acknowledged events: some recent ones, and those stored twice. */
static void choose_events(struct sim_erase *e,
                          size_t channel,
                          struct gone_request *r)
{
    const struct check *c = e->client.all->check;

    for (uint64_t n = c->fact_count; n > 0 && r->named_count < GONE_NAMED_MAX;
         n--) {
        if (c->facts[n].channel == channel &&
            c->facts[n].acknowledged_at != 0 &&
            (c->facts[n].name_count > 1 ||
             (n + RECENT > c->fact_count && below(e, 3) == 0))) {
            r->named[r->named_count++] = n;
        }
    }
}

static void send_request(struct sim_erase *e, const struct gone_request *r)
{
    const struct check *c = e->client.all->check;
    struct buffer *out = &e->client.all->out;

    buffer_printf(out, "DELETE /event?channel=%s", r->pattern);
    for (size_t i = 0; i < r->named_count; i++) {
        const struct check_event *event =
            &c->events[c->facts[r->named[i]].acknowledged_as];
        char text[TEXT_UUID_LEN];
        uint8_t id[16];

        event_uuid(event->origin, event->sequence, id);
        text_uuid(id, text);
        buffer_printf(out, "&identifier=%.*s", TEXT_UUID_LEN, text);
    }
    buffer_printf(out,
                  " HTTP/1.1\r\nHost: h\r\nx-api-key: %s\r\n\r\n",
                  c->world->erase_key);
    sim_client_write(&e->client);
}

void sim_erase_request(struct sim_erase *e, const struct gone_request *r)
{
    struct sim_client *c = &e->client;
    struct world *w = c->all->world;

    c->socket = world_connect(w, r->node, below(e, WORLD_SHARDS), c);
    if (c->socket != NULL) {
        c->node = r->node;
        c->state = SIM_CLIENT_BEGINS;
        e->run = w->nodes[r->node].run;
        gone_sent(c->all->check, r);
        send_request(e, r);
    }
}

static void erase(struct sim_erase *e)
{
    static const char *const wildcards[WORLD_CHANNELS] = {"/quorum/*",
                                                          "/quorum/b/*",
                                                          "/disk/*",
                                                          "/disk/b/*",
                                                          "/memory/*",
                                                          "/short/*",
                                                          "/live/*"};
    const struct world *w = e->client.all->world;
    size_t channel = choose_channel(e);
    struct gone_request r = {.node = below(e, w->count),
                             .pattern = world_channels[channel]};

    if (below(e, 3) == 0) {
        r.pattern =
            channel < WORLD_CHANNELS ? wildcards[channel] : "/prices/b/*";
    }
    if (below(e, 2) == 0) {
        choose_events(e, channel, &r);
    }
    sim_erase_request(e, &r);
}

/* As the control plane does: the floor first, and then the change. */
void sim_erase_set_window(struct sim_erase *e,
                          struct world_node *n,
                          bool of_source,
                          uint64_t events_max)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = sizeof(uint64_t)};
    CLEANUP(buffer_done) struct buffer room = {.cap = SIZE_MAX / 4};
    const char *key = SCRUB_WINDOW_KEY(of_source);
    uint64_t wall_ms = world_moment(n->world, n->index).wall_ms;
    uint64_t version = registry_get(n->registry, key, NULL);
    const struct log_window before = scrub_window(n->registry, of_source);
    struct log_window after = before;

    after.channel.events_max = events_max;
    buffer_u64(&value, after.channel.events_max);
    store_enter(n);
    floor_put(
        n->registry,
        wall_ms,
        version,
        &before,
        log_floor_find_ends(n->disk.log, &before, of_source, wall_ms, &room),
        &after);
    registry_put(n->registry, wall_ms, key, buffer_view(&value));
    gone_changed(e->client.all->check,
                 &(struct gone_change){.node = n->index,
                                       .of_source = of_source,
                                       .version = version,
                                       .before = before.channel.events_max,
                                       .after = after.channel.events_max});
}

static void may_change(struct sim_erase *e,
                       struct world_node *n,
                       bool of_source)
{
    static const uint64_t windows[] = {1, 4, 12, 40, INDEX_UNLIMITED};

    if (n->world->erases && n->ready && !e->client.all->calm &&
        below(e, CHANGE_ONE_IN * n->world->count) == 0) {
        sim_erase_set_window(
            e,
            n,
            of_source,
            windows[below(e, sizeof(windows) / sizeof(windows[0]))]);
    }
}

static void step_node(struct sim_erase *e, struct world_node *n)
{
    survey_step(n);
    may_change(e, n, false);

    /* The checks of a source assume that a client's first replay has every
     * record, and that a log can compare its records after a failover. */
    if (n->world->source_is_read && !n->world->fails_over) {
        may_change(e, n, true);
    }
    if (below(e, KEEP_ONE_IN) == 0) {
        world_node_keep(n);
    }
    if (n->has_news) {
        n->has_news = false;
        world_node_settle(n->world, n->index);
    }
}

void sim_erase_step(struct sim_erase *e)
{
    struct sim_client *c = &e->client;
    struct world *w = c->all->world;

    if (!w->surveys) {
        return;
    }
    for (size_t i = 0; i < w->count; i++) {
        if (world_runs(w, i) && w->nodes[i].paused_until_ms <= w->now_ms) {
            step_node(e, &w->nodes[i]);
        }
    }
    if (!w->erases) {
        return;
    }
    gone_step(c->all->check);
    if (c->state != SIM_CLIENT_AWAY && w->nodes[c->node].run != e->run) {
        sim_client_disconnect(c, true);
    } else if (c->state == SIM_CLIENT_AWAY && !c->all->calm &&
               below(e, e->every) == 0) {
        erase(e);
    }
}

bool sim_erase_settled(struct sim_erase *e, char ret[CHECK_TEXT_BYTES])
{
    if (e->client.state != SIM_CLIENT_AWAY) {
        snprintf(ret, CHECK_TEXT_BYTES, "an erasure has no response");
        return false;
    }
    return gone_settled(e->client.all->check, ret);
}
