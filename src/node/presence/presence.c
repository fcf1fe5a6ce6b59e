/* SPDX-License-Identifier: Apache-2.0 */
/* Those who watch one channel share what was last seen of it. */
#include "src/node/presence/presence.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/heap.h"
#include "base/container/map.h"
#include "base/larger.h"
#include "cluster/shared/roster.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/format.h"
#include "src/node/fanout/subscription.h"
#include "src/node/presence/presence_text.h"

#include <stdlib.h>

struct presence_watch {
    struct map_node node; /* by channel */
    struct roster_view view;
    struct list watchers;
    bool behind; /* one of them is */
};

/* One seat. */
struct presence {
    struct presence *next;             /* of the same subscription */
    struct subscription *subscription; /* NULL: not yet, or no more */
    uint64_t seat;                     /* 0: its credential has ended */
    struct lease_holder lease;
    uint64_t grace_ms;
    struct heap_node grace;
    struct presence_watch *watch; /* NULL: it does not */
    struct list watcher;
    bool behind;   /* is to be told the whole */
    bool by_token; /* its namespace's presence_by_token when it joined */
};

struct presences {
    struct map watches;
    struct heap graces;
    uint64_t look_ms;
    uint64_t edition; /* of the roster, at the last look */
    bool behind;
    struct buffer text;
};

struct presences *presence_table_new(uint64_t seed)
{
    struct presences *all = alloc_zero(sizeof(*all));

    map_init(&all->watches, seed);
    heap_init(&all->graces);
    buffer_init(&all->text, PRESENCE_TEXT_BYTES_MAX);
    return all;
}

static void unseat(struct shard *shard, struct presence *p)
{
    lease_release(&shard->leases, &p->lease);
    if (p->seat != 0) {
        roster_leave(shard->options.roster, p->seat);
        shard_count(shard, presence_seats, -1);
        p->seat = 0;
    }
}

static void give_up(struct shard *shard, struct presence *p)
{
    heap_remove(&shard->presences->graces, &p->grace);
    unseat(shard, p);
    free(p);
}

static void end_graces(struct shard *shard, uint64_t now_ms)
{
    struct heap_node *first;

    while ((first = heap_first(&shard->presences->graces)) != NULL &&
           first->due <= now_ms) {
        give_up(shard, list_entry(first, struct presence, grace));
    }
}

void presence_table_free(struct shard *shard)
{
    struct presences *all = shard->presences;

    end_graces(shard, MOMENT_NEVER);
    heap_done(&all->graces);
    map_done(&all->watches);
    buffer_done(&all->text);
    free(all);
}

static void fall_behind(struct presences *all, struct presence *p)
{
    p->behind = p->watch->behind = all->behind = true;
}

/* Tell the table's text to those who are behind, or to the others. */
static void tell(struct shard *shard, struct presence_watch *w, bool behind)
{
    list_each(node, &w->watchers)
    {
        struct presence *p = list_entry(node, struct presence, watcher);
        struct subscription *s = p->subscription;

        if (p->behind != behind || !client_subscribes(s->client)) {
            continue;
        }
        p->behind = false;
        if (s->client->out.len > shard->options.rules.limits->send_buffer_max) {
            fall_behind(shard->presences, p);
        } else {
            s->format->presence(s, buffer_view(&shard->presences->text));
        }
    }
}

static void refresh(struct shard *shard, struct presence_watch *w)
{
    struct roster_view view;

    if (!presence_text_look(
            &shard->options, w->node.key, w->view.edition, &view)) {
        return;
    }
    if (presence_text_change(
            w->node.key, &w->view, &view, &shard->presences->text)) {
        tell(shard, w, false);
    }
    buffer_done(&w->view.members);
    w->view = view;
}

static void watch(struct shard *shard, struct presence *p, struct bytes channel)
{
    struct map *watches = &shard->presences->watches;

    p->watch = (void *)map_find(watches, channel);
    if (p->watch == NULL) {
        p->watch = map_add(watches, sizeof(*p->watch), channel);
        list_init(&p->watch->watchers);
    }
    list_push_back(&p->watch->watchers, &p->watcher);
    fall_behind(shard->presences, p);
    /* It is to find itself; in a crowd that would be a frame to all for each.
     */
    if (presence_text_listed(&p->watch->view)) {
        refresh(shard, p->watch);
    }
}

static void leave(struct shard *shard, struct presence *p, bool with_grace)
{
    for (struct presence *next; p != NULL; p = next) {
        next = p->next;
        list_remove(&p->watcher);
        if (p->watch != NULL && list_empty(&p->watch->watchers)) {
            map_remove(&shard->presences->watches, &p->watch->node);
            buffer_done(&p->watch->view.members);
            free(p->watch);
        }
        p->subscription = NULL;
        if (with_grace && p->grace_ms > 0 && p->seat != 0) {
            heap_insert(&shard->presences->graces,
                        &p->grace,
                        shard->now.mono_ms + p->grace_ms);
        } else {
            give_up(shard, p);
        }
    }
}

/* Put one in front of `*list`. Who has no name cannot be known again. */
static enum problem take_seat(struct client *client,
                              const struct grant *grant,
                              const struct channel_name *channel,
                              const struct presence_wish *wish,
                              struct presence **list)
{
    struct shard *shard = client->shard;
    struct roster_claim claim = {.channel = channel_name_view(channel),
                                 .since_ms = shard->now.wall_ms};
    const struct namespace_rules *rules = shard_rules_of(shard, channel);
    uint8_t connection_id[16];
    struct presence *p;
    uint64_t seat;

    client_uuid(client, connection_id);
    if (!presence_text_member(wish,
                              grant,
                              rules->presence_by_token,
                              connection_id,
                              &shard->presences->text,
                              &claim)) {
        return PROBLEM_PRESENCE_MALFORMED;
    }
    seat = roster_enter(shard->options.roster,
                        &claim,
                        shard->options.rules.limits->presence_bytes_max);
    if (seat == 0) {
        return PROBLEM_BUSY;
    }
    shard_count(shard, presence_seats, 1);
    p = alloc_zero(sizeof(*p));
    p->next = *list;
    p->seat = seat;
    p->by_token = rules->presence_by_token;
    lease_holder_init(&p->lease);
    lease_hold(&shard->leases, &p->lease, LEASE_PRESENCE, grant);
    if (wish->id[0] != '\0') {
        p->grace_ms = rules->presence_grace_ms;
    }
    heap_node_init(&p->grace);
    list_init(&p->watcher);
    if (wish->watch) {
        watch(shard, p, claim.channel);
    }
    *list = p;
    return PROBLEM_NONE;
}

enum problem presence_enter(struct client *client,
                            const struct grant *grant,
                            const struct channel_name *patterns,
                            size_t pattern_count,
                            struct bytes wish,
                            struct presence **ret)
{
    enum problem problem = PROBLEM_NONE;
    struct presence_wish read;

    *ret = NULL;
    if (!presence_text_wish(wish, &read)) {
        return PROBLEM_PRESENCE_MALFORMED;
    }
    for (size_t i = 0; problem == PROBLEM_NONE && i < pattern_count; i++) {
        if (!patterns[i].wildcard &&
            shard_rules_of(client->shard, &patterns[i])->presence) {
            problem = take_seat(client, grant, &patterns[i], &read, ret);
        }
    }
    if (problem != PROBLEM_NONE) {
        leave(client->shard, *ret, false);
    } else if (*ret == NULL && read.given) {
        problem = patterns[0].wildcard ? PROBLEM_PRESENCE_MALFORMED
                                       : PROBLEM_PRESENCE_OFF;
    }
    return problem;
}

void presence_attach(struct subscription *s, struct presence *p)
{
    for (s->presence = p; p != NULL; p = p->next) {
        p->subscription = s;
    }
}

struct bytes presence_greeting(struct subscription *s)
{
    struct buffer *text = &s->client->shard->presences->text;
    struct presence *p = s->presence;

    if (p == NULL || p->watch == NULL) {
        return bytes_of(NULL, 0);
    }
    p->behind = false;
    presence_text_whole(p->watch->node.key, &p->watch->view, text);
    return buffer_view(text);
}

/* The new seat comes first, so that the channel is never empty in between. It
 * replaces the old one, and is therefore not refused for lack of memory. */
static void change_user(struct shard *shard,
                        struct presence *p,
                        const struct grant *grant)
{
    CLEANUP(buffer_done) struct buffer kept;
    struct buffer *text = &shard->presences->text;
    struct presence_wish wish;
    struct roster_claim old;
    struct roster_claim claim;
    uint64_t seat;

    buffer_init(&kept, 3 * (size_t)ROSTER_TEXT_BYTES_MAX);
    roster_read(shard->options.roster, p->seat, &kept, &old);
    check(presence_text_wish(old.text, &wish));
    claim = (struct roster_claim){.channel = old.channel,
                                  .since_ms = shard->now.wall_ms};
    if (!presence_text_member(&wish, grant, p->by_token, NULL, text, &claim)) {
        wish.info[0] = '\0';
        check(presence_text_member(
            &wish, grant, p->by_token, NULL, text, &claim));
    }
    if (!bytes_equal(claim.member, old.member)) {
        seat = roster_enter(shard->options.roster, &claim, SIZE_MAX);
        roster_leave(shard->options.roster, p->seat);
        p->seat = seat;
    }
}

void presence_renew(struct subscription *s, const struct grant *grant)
{
    struct shard *shard = s->client->shard;

    for (struct presence *p = s->presence; p != NULL; p = p->next) {
        if (p->seat != 0) {
            lease_hold(&shard->leases, &p->lease, LEASE_PRESENCE, grant);
            change_user(shard, p, grant);
        }
    }
}

void presence_revoke(struct subscription *s)
{
    for (struct presence *p = s->presence; p != NULL; p = p->next) {
        unseat(s->client->shard, p);
    }
}

void presence_expire(struct shard *shard, struct lease_holder *holder)
{
    struct presence *p = list_entry(holder, struct presence, lease);

    if (p->subscription != NULL) {
        unseat(shard, p);
    } else {
        give_up(shard, p);
    }
}

void presence_leave(struct subscription *s)
{
    leave(s->client->shard, s->presence, s->client->state == CLIENT_CLOSING);
    s->presence = NULL;
}

static void look(struct map_node *node, void *context)
{
    struct presence_watch *w = map_entry(node, struct presence_watch, node);
    struct shard *shard = context;

    refresh(shard, w);
    if (w->behind) {
        w->behind = false;
        presence_text_whole(node->key, &w->view, &shard->presences->text);
        tell(shard, w, true);
    }
}

void presence_tick(struct shard *shard)
{
    struct presences *all = shard->presences;
    uint64_t edition;

    end_graces(shard, shard->now.mono_ms);
    if (all->watches.count == 0 || shard->now.mono_ms < all->look_ms) {
        return;
    }
    all->look_ms = shard->now.mono_ms + PRESENCE_LOOK_MS;
    edition = roster_edition(shard->options.roster);
    if (edition != all->edition || all->behind) {
        all->edition = edition;
        all->behind = false;
        map_each(&all->watches, look, shard);
    }
}

uint64_t presence_due_ms(const struct shard *shard)
{
    const struct presences *all = shard->presences;
    const struct heap_node *first = heap_first(&all->graces);

    return smaller(first != NULL ? first->due : MOMENT_NEVER,
                   all->watches.count > 0
                       ? larger(all->look_ms, shard->now.mono_ms)
                       : MOMENT_NEVER);
}
