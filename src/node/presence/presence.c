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
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"
#include "src/node/presence/presence_text.h"
#include "src/node/replay/replay.h"

#include <stdlib.h>
#include <string.h>

/* Two counts are a millisecond apart for each member, within these bounds. */
#define COUNT_MS_MIN 1000
#define COUNT_MS_MAX 10000

struct presence_watch {
    struct map_node node; /* by channel */
    struct roster_watch changes;
    struct list in_pending;
    struct roster_view view;
    uint64_t sent_ms;     /* when the watchers were last brought up to date */
    struct list watchers; /* who receive changes */
    struct list behind;   /* who need the whole view first */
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
    uint32_t count; /* the last that it received */
    bool by_token;  /* its namespace's presence_by_token when it joined */
};

struct presences {
    struct map watches;
    struct heap graces;
    uint64_t look_ms;
    struct list changed; /* see roster_watch() */
    struct list pending; /* watches that the next look visits */
    struct list due;     /* those that the current look has yet to visit */
    size_t visits;       /* in this tick: watches, and messages to watchers */
    struct buffer text;
};

struct presences *presence_table_new(uint64_t seed)
{
    struct presences *all = alloc_zero(sizeof(*all));

    map_init(&all->watches, seed);
    heap_init(&all->graces);
    list_init(&all->changed);
    list_init(&all->pending);
    list_init(&all->due);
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

static void end_graces(struct shard *shard, uint64_t now_ms, size_t left)
{
    struct heap_node *first;

    while ((first = heap_first(&shard->presences->graces)) != NULL &&
           first->due <= now_ms && left-- > 0) {
        give_up(shard, list_entry(first, struct presence, grace));
    }
}

void presence_table_free(struct shard *shard)
{
    struct presences *all = shard->presences;

    end_graces(shard, MOMENT_NEVER, SIZE_MAX);
    heap_done(&all->graces);
    map_done(&all->watches);
    buffer_done(&all->text);
    free(all);
}

static void schedule(struct presences *all, struct presence_watch *w)
{
    if (list_empty(&w->in_pending)) {
        list_push_back(&all->pending, &w->in_pending);
    }
}

static void fall_behind(struct presences *all, struct presence *p)
{
    list_remove(&p->watcher);
    list_push_back(&p->watch->behind, &p->watcher);
    schedule(all, p->watch);
}

/* Returns the whole view, which the caller must send to the watcher. */
static struct bytes catch_up(struct presences *all, struct presence *p)
{
    struct presence_watch *w = p->watch;

    list_remove(&p->watcher);
    list_push_back(&w->watchers, &p->watcher);
    p->count = (uint32_t)w->view.count;
    presence_text_whole(w->node.key, &w->view, &all->text);
    return buffer_view(&all->text);
}

/* A reader that still searches for its start is not yet confirmed. */
static bool can_receive(const struct subscription *s)
{
    const struct client *c = s->client;

    return client_subscribes(c) && !(s->suspended & SUSPEND_RECHECK) &&
           !replay_is_searching(s->replay) &&
           c->out.len <= c->shard->options.rules.limits->send_buffer_max;
}

/* Sends the table's text. A mere count skips the watchers that have it. */
static void tell(struct presences *all,
                 struct presence_watch *w,
                 bool mere_count)
{
    list_each_safe(node, &w->watchers)
    {
        struct presence *p = list_entry(node, struct presence, watcher);
        struct subscription *s = p->subscription;

        if (mere_count && p->count == w->view.count) {
            continue;
        }
        if (can_receive(s)) {
            p->count = (uint32_t)w->view.count;
            s->format->presence(s, buffer_view(&all->text));
            all->visits++;
        } else {
            fall_behind(all, p);
        }
    }
}

/* Any message that follows a count waits, so a room that hovers around the
 * list's limit is paced too. Meanwhile, new watchers get the current count. */
static void refresh(struct shard *shard, struct presence_watch *w)
{
    struct presences *all = shard->presences;
    bool counted = !presence_text_listed(&w->view);
    struct roster_view view;
    bool mere_count;
    bool changed;

    if (!presence_text_look(
            &shard->options, w->node.key, w->view.edition, &view)) {
        return;
    }
    if (counted && view.count > 0 &&
        shard->now.mono_ms - w->sent_ms <
            smaller(larger(view.count, COUNT_MS_MIN), COUNT_MS_MAX)) {
        w->view.count = view.count;
        buffer_done(&view.members);
        schedule(all, w);
        return;
    }
    mere_count = counted && !presence_text_listed(&view);
    changed = presence_text_change(w->node.key, &w->view, &view, &all->text);
    buffer_done(&w->view.members);
    w->view = view;
    w->sent_ms = shard->now.mono_ms;
    if (changed || mere_count) {
        tell(all, w, mere_count);
    }
}

static void watch(struct shard *shard, struct presence *p, struct bytes channel)
{
    struct presences *all = shard->presences;
    struct presence_watch *w = (void *)map_find(&all->watches, channel);

    if (w == NULL) {
        w = map_add(&all->watches, sizeof(*w), channel);
        list_init(&w->in_pending);
        list_init(&w->watchers);
        list_init(&w->behind);
        roster_watch(
            shard->options.roster, channel, &all->changed, &w->changes);
    }
    p->watch = w;
    fall_behind(all, p);
    refresh(shard, w); /* the watcher's first view includes itself */
}

static void unwatch(struct shard *shard, struct presence *p)
{
    struct presence_watch *w = p->watch;

    list_remove(&p->watcher);
    if (w != NULL && list_empty(&w->watchers) && list_empty(&w->behind)) {
        roster_unwatch(shard->options.roster, &w->changes);
        list_remove(&w->in_pending);
        map_remove(&shard->presences->watches, &w->node);
        buffer_done(&w->view.members);
        free(w);
    }
}

static void leave(struct shard *shard, struct presence *p, bool with_grace)
{
    for (struct presence *next; p != NULL; p = next) {
        next = p->next;
        unwatch(shard, p);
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

    claim.user = client->user;
    claim.listed_max = rules->presence_members_max;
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
    struct presence *p = s->presence;

    if (p == NULL || p->watch == NULL || (s->suspended & SUSPEND_RECHECK)) {
        return bytes_of(NULL, 0);
    }
    return catch_up(s->client->shard->presences, p);
}

/* The new seat comes first, so that the member or the channel is never empty in
 * between. Without an `update` of the info, nothing is refused. */
static enum problem change_seat(struct shard *shard,
                                struct presence *p,
                                const struct grant *grant,
                                const struct presence_wish *update)
{
    size_t bytes_max = SIZE_MAX;
    CLEANUP(buffer_done) struct buffer kept;
    struct buffer *text = &shard->presences->text;
    struct presence_wish wish;
    struct roster_claim old;
    struct roster_claim claim;
    uint64_t seat;

    buffer_init(&kept, 3 * (size_t)ROSTER_TEXT_BYTES_MAX);
    roster_read(shard->options.roster, p->seat, &kept, &old);
    check(presence_text_wish(old.text, &wish));
    if (update != NULL) {
        if (strlen(update->info) > strlen(wish.info)) {
            bytes_max = shard->options.rules.limits->presence_bytes_max;
        }
        memcpy(wish.info, update->info, sizeof(wish.info));
    }
    claim = (struct roster_claim){.channel = old.channel,
                                  .user = p->subscription->client->user,
                                  .since_ms = shard->now.wall_ms};
    if (!presence_text_member(&wish, grant, p->by_token, NULL, text, &claim)) {
        if (update != NULL) {
            return PROBLEM_PRESENCE_MALFORMED;
        }
        wish.info[0] = '\0';
        check(presence_text_member(
            &wish, grant, p->by_token, NULL, text, &claim));
    }
    if (!bytes_equal(claim.text, old.text)) {
        seat = roster_enter(shard->options.roster, &claim, bytes_max);
        if (seat == 0) {
            return PROBLEM_BUSY;
        }
        roster_leave(shard->options.roster, p->seat);
        p->seat = seat;
    }
    return PROBLEM_NONE;
}

enum problem presence_update(struct subscription *s,
                             const struct grant *grant,
                             struct bytes wish)
{
    struct presence *p = s->presence;
    struct presence_wish update;

    if (!presence_text_wish(wish, &update)) {
        return PROBLEM_PRESENCE_MALFORMED;
    }
    return p == NULL || p->seat == 0
               ? PROBLEM_PRESENCE_OFF
               : change_seat(s->client->shard, p, grant, &update);
}

void presence_renew(struct subscription *s, const struct grant *grant)
{
    struct shard *shard = s->client->shard;

    for (struct presence *p = s->presence; p != NULL; p = p->next) {
        if (p->seat != 0) {
            lease_hold(&shard->leases, &p->lease, LEASE_PRESENCE, grant);
            (void)change_seat(shard, p, grant, NULL);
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

static void on_changed(struct roster_watch *changes, void *all)
{
    schedule(all, list_entry(changes, struct presence_watch, changes));
}

static void look(struct shard *shard, struct presence_watch *w)
{
    refresh(shard, w);
    list_each_safe(node, &w->behind)
    {
        struct presence *p = list_entry(node, struct presence, watcher);
        struct subscription *s = p->subscription;

        if (can_receive(s)) {
            s->format->presence(s, catch_up(shard->presences, p));
        } else {
            schedule(shard->presences, w);
        }
    }
}

/* A message costs far more than other visits, so a tick exceeds the minimum
 * only by one for each millisecond of its delay, as during a fan-out. */
void presence_tick(struct shard *shard)
{
    struct presences *all = shard->presences;
    uint64_t now_ms = shard->now.mono_ms;
    size_t max = shard_visits_max(shard);
    struct list *node;

    end_graces(shard, now_ms, max);
    if (all->watches.count == 0 || now_ms < all->look_ms) {
        return;
    }
    if (list_empty(&all->due)) {
        roster_take_changed(
            shard->options.roster, &all->changed, on_changed, all);
        list_splice_back(&all->due, &all->pending);
    }
    max = smaller(max, STEP_VISITS_MIN + (now_ms - all->look_ms));
    all->visits = 0;
    while (all->visits++ < max && (node = list_pop_front(&all->due)) != NULL) {
        look(shard, list_entry(node, struct presence_watch, in_pending));
    }
    all->look_ms = now_ms + (list_empty(&all->due) ? PRESENCE_LOOK_MS : 0);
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
