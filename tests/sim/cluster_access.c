/* SPDX-License-Identifier: Apache-2.0 */
/* The application knows users and channels only from the handler's requests. */
#include "tests/sim/cluster_access.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "proto/json/json_value.h"
#include "src/node/common/call.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define USER_COUNT (CLIENT_COUNT + SIM_RESUME_CLIENTS)
#define BAN_MS_MAX 15000
#define JOIN_MS_MAX 15000
#define AHEAD_MS_MAX 300000 /* a node refuses a later notBefore */
#define DOWN_MS_MAX 3000
#define NEWS_STEPS 150 /* in which news must cross a working link */

/* One in so many calls of the handler. */
#define LATE_ONE_IN 3
#define FAIL_ONE_IN 25
#define DOWN_ONE_IN 200

static uint64_t below(struct sim_access *a, uint64_t bound)
{
    return splitmix_below(&a->random, bound);
}

static struct sim_client *client_at(struct sim_access *a, size_t i)
{
    return i < CLIENT_COUNT ? &a->client.all->clients[i]
                            : &a->resume->list[i - CLIENT_COUNT].client;
}

static bool matches(const char *pattern, size_t channel)
{
    return strncmp(world_channels[channel], pattern, strcspn(pattern, "*")) ==
           0;
}

static bool covers(const struct sim_ban *ban,
                   const char *user,
                   const char *pattern)
{
    return strcmp(ban->user, user) == 0 && matches(pattern, ban->channel);
}

static bool is_barred(const struct check *c,
                      const struct sim_ban *ban,
                      uint64_t number)
{
    const struct check_fact *fact = &c->facts[number];

    for (size_t i = 0; i < fact->name_count; i++) {
        const struct check_event *e = &c->events[fact->names[i]];

        if (e->sequence > vector_get(&ban->barred, e->origin)) {
            return false;
        }
    }
    return true;
}

void sim_access_delivered(const struct sim_client *c,
                          const char *pattern,
                          uint64_t number)
{
    const struct sim_access *a = c->all->access;

    for (size_t i = 0; i < a->ban_count; i++) {
        const struct sim_ban *ban = &a->bans[i];

        if (number > ban->after[c->node] && covers(ban, c->user, pattern) &&
            (ban->active || is_barred(c->all->check, ban, number))) {
            check_wrong(c->all->check,
                        "client %zu (%s) at node %zu gets event %" PRIu64
                        ", %s",
                        c->index,
                        pattern,
                        c->node,
                        number,
                        ban->active ? "although it is banned"
                                    : "from the time of its ban");
        }
    }
}

bool sim_access_is_denial(const struct sim_client *c, struct bytes text)
{
    if (!c->denied || !(bytes_contain_text(text, "Unauthorized") ||
                        bytes_contain_text(text, "not authorized"))) {
        return false;
    }
    check_tell(c->all->check, c->node, "client %zu is denied", c->index);
    c->all->access->denials++;
    if (c->ban != NULL && c->ban->denial.run == 0) {
        c->ban->denial =
            (struct sim_news){.node = c->node, .run = c->socket->other->run};
    }
    return true;
}

bool sim_access_is_outage(const struct sim_client *c, struct bytes text)
{
    return c->failed && (bytes_contain_text(text, "HandlerExecutionError") ||
                         bytes_contain_text(text, "handler is unavailable"));
}

/* The ban that forbids what the handler is asked; or NULL. */
static struct sim_ban *find_ban(struct sim_access *a, struct bytes request)
{
    AUTO_FREE char *user =
        json_value_string(json_value_at(request, "identity.sub"));
    AUTO_FREE char *pattern =
        json_value_string(json_value_at(request, "info.channel.path"));

    for (size_t i = 0; user != NULL && i < a->ban_count; i++) {
        if (a->bans[i].active && covers(&a->bans[i], user, pattern)) {
            return &a->bans[i];
        }
    }
    return NULL;
}

/* `deadline_ms` becomes the time of the response. */
static void decide(struct sim_access *a, struct call *call)
{
    struct bytes request = buffer_view(&call->body);
    uint64_t now_ms = a->client.all->world->now_ms;
    bool calm = a->client.all->calm;

    if (!calm && below(a, DOWN_ONE_IN) == 0) {
        a->down_ms = now_ms + below(a, DOWN_MS_MAX);
    }
    if (!calm && below(a, LATE_ONE_IN) == 0) {
        call->deadline_ms += below(a, a->delay_max_ms);
    }
    call->status = 200;
    if (json_value_at(request, "identity.sub").len > 0 &&
        (now_ms < a->down_ms || (!calm && below(a, FAIL_ONE_IN) == 0))) {
        call->status = 503;
    } else if (find_ban(a, request) != NULL) {
        buffer_text(&call->answer, "{\"errorType\":\"UnauthorizedException\"}");
    }
}

void sim_access_join(struct sim_client *c, uint64_t wall_ms)
{
    for (size_t i = 0; i < CLIENT_SUBSCRIPTIONS; i++) {
        c->subscriptions[i].view->not_before_ms = wall_ms;
    }
}

static void add_not_before(const struct sim_client *c,
                           const struct world_node *n,
                           struct call *call)
{
    uint64_t ms = c->subscriptions[0].view->not_before_ms;

    if (ms > world_moment(n->world, n->index).wall_ms + AHEAD_MS_MAX) {
        call->status = 503;
    } else if (ms > 0) {
        buffer_printf(&call->answer, "{\"notBefore\":%" PRIu64 "}", ms);
    }
}

/* After a crash, a node hides again the events that it cannot confirm. When it
 * shows them, they are live for every reader that it has admitted meanwhile. */
static void admit_at(struct sim_access *a,
                     const struct sim_client *c,
                     const struct world_node *n)
{
    for (size_t i = 0; i < a->ban_count; i++) {
        if (strcmp(a->bans[i].user, c->user) == 0) {
            vector_intersect(&a->bans[i].barred, &n->walked);
        }
    }
}

static void respond(struct sim_access *a,
                    struct world_node *n,
                    struct call *call)
{
    struct bytes request = buffer_view(&call->body);
    struct bytes user = json_value_at(request, "identity.sub");
    bool denies = call->answer.len > 0;
    struct sim_ban *ban = denies ? find_ban(a, request) : NULL;

    for (size_t i = 0; i < USER_COUNT; i++) {
        struct sim_client *c = client_at(a, i);
        bool here = c->state != SIM_CLIENT_AWAY && c->node == n->index;

        if (!json_value_is(user, c->user)) {
            continue;
        }
        if (i < CLIENT_COUNT && !denies) {
            add_not_before(c, n, call);
        }
        if (here && !denies && call->status == 200) {
            admit_at(a, c, n);
        }
        check_tell(c->all->check,
                   n->index,
                   "the handler responds with %d for client %zu",
                   denies ? 401 : call->status,
                   i);
        if (here && !c->denied && i >= CLIENT_COUNT && ban != NULL &&
            ban->after[n->index] != UINT64_MAX) {
            c->ban = ban;
        }
        c->failed |= here && call->status != 200;
        c->denied |= here && denies;
        c->ever_denied |= denies;
    }
    if (call->status != 200 && below(a, 2) == 0) {
        call_fail(call, "the response is lost");
    }
    list_remove(&call->node);
    world_shard_step(
        n->world,
        n,
        call->shard,
        &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = call});
}

static void run_handler(struct sim_access *a, struct world_node *n)
{
    uint64_t now_ms = n->world->now_ms;

    list_each_safe(node, &n->handler_calls)
    {
        struct call *call = list_entry(node, struct call, node);

        if (call->status == 0) {
            decide(a, call);
        }
        if (!a->holds &&
            now_ms >= larger(call->deadline_ms, n->paused_until_ms)) {
            respond(a, n, call);
        }
    }
}

static void enforce(struct check *c, struct sim_ban *ban, unsigned nodes)
{
    for (size_t i = 0; i < c->world->count; i++) {
        if ((nodes >> i & 1) != 0 && ban->after[i] == UINT64_MAX) {
            ban->after[i] = c->fact_count;
            check_tell(c,
                       i,
                       "must enforce the ban of %s after event %" PRIu64,
                       ban->user,
                       c->fact_count);
        }
    }
}

static void take_success(struct sim_access *a, struct bytes body)
{
    struct check *c = a->client.all->check;
    struct bytes responded = json_value_find(body, "responded");
    struct sim_ban *ban = a->open;
    unsigned nodes = 1u << a->client.node;

    a->rechecks++;
    if (ban == NULL) {
        return;
    }
    for (size_t i = 0; i < c->world->count; i++) {
        char id[17];

        snprintf(id, sizeof(id), "%016" PRIx64, c->world->nodes[i].identity);
        nodes |= (unsigned)bytes_contain_text(responded, id) << i;
    }
    enforce(c, ban, nodes);
    ban->end_ms = c->world->now_ms + below(a, BAN_MS_MAX);
    ban->recheck = (struct sim_news){.node = a->client.node, .run = a->run};
    a->open = NULL;
}

static bool take(struct sim_client *c, struct bytes *in)
{
    struct bytes body;
    bool good;

    if (!sim_way_http_response(in, &good, &body)) {
        return false;
    }
    if (good) {
        take_success((struct sim_access *)c, body);
    } else {
        sim_client_wrong(c, "a recheck is refused", body);
    }
    sim_client_disconnect(c, false);
    return true;
}

static const struct sim_way way = {.name = "a recheck", .take = take};

/* Name the user, the channel or its namespace, or both. */
static void print_ban(struct sim_access *a, struct buffer *out)
{
    const char *channel = world_channels[a->open->channel];
    uint64_t members = below(a, 3);

    if (members != 0) {
        buffer_printf(out, "\"user\":\"%s\",", a->open->user);
    }
    if (members == 1) {
        out->len--;
    } else if (below(a, 2) == 0) {
        buffer_printf(out, "\"channel\":\"%s\"", channel);
    } else {
        buffer_printf(
            out, "\"channel\":\"/%s/*\"", world_rules_of(channel)->name);
    }
}

static void print_any(struct sim_access *a, struct buffer *out)
{
    if (below(a, 2) == 0) {
        buffer_text(out, "\"user\":\"sim\""); /* the API key */
    } else {
        buffer_printf(out,
                      "\"channel\":\"/%s/*\"",
                      world_namespaces[below(a, WORLD_NAMESPACES)].name);
    }
}

static void send_recheck(struct sim_access *a, size_t node)
{
    CLEANUP(buffer_done) struct buffer members = {.cap = 256};
    struct sim_client *c = &a->client;
    struct world *w = c->all->world;

    c->socket = world_connect(w, node, below(a, WORLD_SHARDS), c);
    if (c->socket == NULL) {
        return;
    }
    c->node = node;
    c->state = SIM_CLIENT_BEGINS;
    a->run = w->nodes[node].run;
    (a->open != NULL ? print_ban : print_any)(a, &members);
    check_tell(c->all->check,
               node,
               "is asked to recheck %.*s",
               (int)members.len,
               (const char *)members.data);
    buffer_printf(&c->all->out,
                  "POST /event/recheck HTTP/1.1\r\nHost: h\r\n"
                  "x-api-key: %s\r\nContent-Length: %zu\r\n\r\n{%.*s}",
                  w->recheck_key,
                  members.len + 2,
                  (int)members.len,
                  (const char *)members.data);
    sim_client_write(c);
}

struct sim_ban *sim_access_ban(struct sim_access *a,
                               const struct sim_client *c,
                               size_t channel,
                               size_t node)
{
    struct sim_ban *ban = &a->bans[a->ban_count++];

    check(a->ban_count <= SIM_BANS_MAX && a->client.socket == NULL);
    *ban = (struct sim_ban){
        .channel = channel, .active = true, .end_ms = MOMENT_NEVER};
    memset(ban->after, 0xff, sizeof(ban->after));
    snprintf(ban->user, sizeof(ban->user), "%s", c->user);
    check_tell(c->all->check,
               node,
               "client %zu (%s) is banned from %s",
               c->index,
               c->user,
               world_channels[channel]);
    a->open = ban;
    send_recheck(a, node);
    return ban;
}

void sim_access_admit(struct sim_access *a, struct sim_ban *ban)
{
    ban->active = false;
    check_tell(a->client.all->check, 0, "%s is admitted again", ban->user);
}

/* From a channel that it reads. */
static void ban_somebody(struct sim_access *a, size_t node)
{
    size_t i = below(a, USER_COUNT);
    const struct sim_client *c = client_at(a, i);
    const char *pattern =
        i < CLIENT_COUNT
            ? c->subscriptions[below(a, CLIENT_SUBSCRIPTIONS)].view->pattern
            : a->resume->list[i - CLIENT_COUNT].pattern;
    size_t channel;

    do {
        channel = below(a, WORLD_CHANNELS);
    } while (!matches(pattern, channel));
    (void)sim_access_ban(a, c, channel, node);
}

/* The nodes that must have the news by this step, a bit each. */
static unsigned spread(const struct sim_access *a, struct sim_news *news)
{
    bool spreads = a->resume->contact == a->contact &&
                   (a->contact >> news->node & 1) != 0 &&
                   a->client.all->world->nodes[news->node].run == news->run;

    news->steps = spreads ? news->steps + 1 : 0;
    return news->steps >= NEWS_STEPS ? a->contact : 0;
}

static void follow_ban(struct sim_access *a, struct sim_ban *ban)
{
    const struct sim_clients *all = a->client.all;

    enforce(all->check, ban, spread(a, &ban->recheck));
    if (spread(a, &ban->denial) == (1u << all->world->count) - 1) {
        vector_copy(&ban->barred, &all->world->nodes[0].walked);
        for (size_t i = 1; i < all->world->count; i++) {
            vector_intersect(&ban->barred, &all->world->nodes[i].walked);
        }
    }
    if (!a->scripted && (all->calm || all->world->now_ms >= ban->end_ms)) {
        sim_access_admit(a, ban);
    }
}

static void step_application(struct sim_access *a)
{
    struct sim_client *c = &a->client;
    const struct world *w = c->all->world;
    size_t node = below(a, w->count);

    if (c->state != SIM_CLIENT_AWAY) {
        if (w->nodes[c->node].run != a->run) {
            sim_client_disconnect(c, true);
        }
    } else if (a->open != NULL) {
        send_recheck(a, node);
    } else if (!c->all->calm && below(a, a->every) == 0) {
        if (below(a, 2) == 0 && a->ban_count < SIM_BANS_MAX) {
            ban_somebody(a, node);
        } else {
            send_recheck(a, node);
        }
    }
}

void sim_access_step(struct sim_access *a)
{
    struct world *w = a->client.all->world;

    if (!w->rechecks) {
        return;
    }
    for (size_t i = 0; i < w->count; i++) {
        if (world_runs(w, i)) {
            run_handler(a, &w->nodes[i]);
        }
    }
    for (size_t i = 0; i < a->ban_count; i++) {
        if (a->bans[i].active) {
            follow_ban(a, &a->bans[i]);
        }
    }
    a->contact = a->resume->contact;
    step_application(a);
}

void sim_access_init(struct sim_access *a,
                     struct sim_clients *clients,
                     struct sim_resume *resume,
                     uint64_t seed)
{
    static const char *const users[CLIENT_COUNT] = {
        "u0", "u1", "u2", "u3", "u4", "u5"};

    *a = (struct sim_access){.client = {.all = clients,
                                        .index = CHECK_VIEWS,
                                        .way = &way,
                                        .in.cap = CLIENT_IN_BYTES_MAX},
                             .resume = resume,
                             .random = seed ^ UINT64_MAX / 5};
    a->every = 20 + below(a, 200);
    a->delay_max_ms = 20 + below(a, 1500);
    clients->access = a;
    for (size_t i = 0; clients->world->rechecks && i < USER_COUNT; i++) {
        client_at(a, i)->user =
            i < CLIENT_COUNT ? users[i] : resume->list[i - CLIENT_COUNT].id;
        if (i < CLIENT_COUNT && i % 2 == 1) {
            sim_access_join(client_at(a, i),
                            WORLD_WALL_MS + below(a, JOIN_MS_MAX));
        }
    }
}

void sim_access_done(struct sim_access *a)
{
    buffer_done(&a->client.in);
}

bool sim_access_settled(const struct sim_access *a, char ret[CHECK_TEXT_BYTES])
{
    if (a->client.state != SIM_CLIENT_AWAY || a->open != NULL) {
        snprintf(ret, CHECK_TEXT_BYTES, "a recheck has no response");
        return false;
    }
    return true;
}
