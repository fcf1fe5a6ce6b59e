/* SPDX-License-Identifier: Apache-2.0 */
/* A node's process, and what src/io/cluster/cluster_loop does for its hub. */
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/list.h"
#include "base/event/vector.h"
#include "base/guard.h"
#include "base/splitmix.h"
#include "cluster/hub/hub.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "proto/appsync/cursor.h"
#include "tests/lib/hub_check.h"
#include "tests/lib/resume_disk.h"
#include "tests/sim/cluster_store.h"
#include "tests/sim/cluster_survey.h"
#include "tests/sim/cluster_world.h"

#include <stdio.h>
#include <stdlib.h>

static void entropy(void *context, void *ret, size_t len)
{
    struct world_node *n = context;
    uint8_t *out = ret;

    for (size_t i = 0; i < len; i++) {
        out[i] = (uint8_t)splitmix_next(&n->world->random);
    }
}

static void begin_hub(struct world *w, struct world_node *n, bool joins)
{
    struct hub_options options = {
        .identity = n->identity,
        .run = n->run,
        .address = n->address,
        .urls = "https://events.example:8443",
        .secret = w->secret,
        .table = buffer_view(&n->table),
        .joins = joins,
        .random_seed = splitmix_next(&w->random),
        .settings = w->settings,
        .replication = store_replication(n),
        .context = n,
        .entropy = entropy,
        .on_survey = w->surveys ? survey_receive : NULL,
        .registry = n->registry,
        .roster = n->roster,
        .resumes = n->resumes,
        .issuers = &n->disk.issuers,
    };

    n->hub = hub_new(&options, world_moment(w, n->index));
}

static void note_news(void *context, bool changed)
{
    ((struct world_node *)context)->has_news |= changed;
}

void world_node_keep(struct world_node *n)
{
    CLEANUP(buffer_done) struct buffer news;

    buffer_init(&news, REGISTRY_NEWS_BYTES_MAX);
    while (n->disk.fault == DISK_GOOD && !n->registry_stalls &&
           registry_news(n->registry, &n->kept_edition, false, &news)) {
        buffer_append(&n->disk.registry, buffer_view(&news));
    }
    n->has_news |= !registry_is_kept(n->registry, n->kept_edition);
    registry_kept(n->registry, n->kept_edition);
}

/* A new disk knows that the sink is due all events that there ever were. */
static void begin_shared(struct world *w, struct world_node *n)
{
    const struct guard guard = {.context = n, .unlock = note_news};
    struct buffer *kept = &n->disk.registry;

    if (kept->cap == 0) {
        buffer_init(kept, SIZE_MAX / 4);
    }
    if (w->sink != NULL && kept->len == 0) {
        CLEANUP(buffer_done) struct buffer first;

        buffer_init(&first, CURSOR_TEXT_MAX);
        cursor_print(&(struct vector){0}, &first);
        buffer_u64(kept, 1);
        buffer_u64(kept, 1);
        buffer_blob(kept, bytes_text("begin/s/"));
        buffer_blob(kept, buffer_view(&first));
    }
    n->registry = registry_new(n->identity, guard);
    n->roster = roster_new(1, n->run, guard);
    n->resumes = resume_store_new(n->identity, n->run, guard);
    if (n->resumes_identity != n->identity) {
        buffer_done(&n->resumes_file);
        n->resumes_identity = n->identity;
    }
    resume_disk_load(n->resumes, &n->resumes_file);
    check(registry_merge(n->registry, buffer_view(kept)) == 0);
    n->kept_edition = registry_edition(n->registry);
    registry_kept(n->registry, n->kept_edition);
    n->works_sinks = false;
    list_init(&n->calls);
    list_init(&n->handler_calls);
    list_init(&n->jobs);
}

void world_node_begin(struct world *w, size_t node, bool joins)
{
    struct world_node *n = &w->nodes[node];

    check(n->run == 0);
    n->run = splitmix_next(&w->random) | 1;
    n->started_ms = w->now_ms;
    n->paused_until_ms = 0;
    n->intake = (struct intake){.bytes_max = WORLD_INTAKE_BYTES_MAX};
    n->unfinished = (struct intake){.bytes_max = WORLD_INTAKE_BYTES_MAX};
    n->metrics = (struct metrics){0};
    n->tick_ms = MOMENT_NEVER;
    n->turn_ms = MOMENT_NEVER;
    n->storing = false;
    n->ready = false;
    n->gone = false;
    n->left = false;
    n->drains = false;
    n->told = (struct hub_state){0};
    world_rules_begin(w, n);
    begin_shared(w, n);
    store_begin(n);
    world_shards_begin(w, n);
    world_issuers_begin(n);
    begin_hub(w, n, joins);
    n->table_digest = 0;
}

void world_node_end(struct world *w, size_t node)
{
    struct world_node *n = &w->nodes[node];

    check(n->run != 0);
    n->run = 0;
    survey_end(n);
    world_shards_end(n);
    hub_free(n->hub);
    store_end(n);
    registry_free(n->registry);
    roster_free(n->roster);
    resume_store_free(n->resumes);
    n->hub = NULL;
}

static void note_link(const struct world *w,
                      struct world_node *n,
                      uint64_t peer)
{
    for (size_t i = 0; i < w->count; i++) {
        if (w->nodes[i].identity == peer) {
            n->linked_ms[i] = w->now_ms;
        }
    }
}

static void take_events(struct world *w, struct world_node *n)
{
    struct hub_event event;
    char text[96];

    while (hub_events_next(n->hub, &event)) {
        switch (event.kind) {
        case HUB_MEMBER:
            if (event.node != 0 && event.member != MEMBERSHIP_FORGOTTEN) {
                log_seek_expect(n->disk.log, event.node);
                check(vector_raise(&n->store->known, event.node, 0));
            }
            snprintf(text,
                     sizeof(text),
                     "%s %llx",
                     membership_event_name(event.member),
                     (unsigned long long)event.node);
            break;
        case HUB_LINKED:
            note_link(w, n, event.node);
            snprintf(text,
                     sizeof(text),
                     "linked with %llx",
                     (unsigned long long)event.node);
            break;
        case HUB_UNLINKED:
        case HUB_STRANGER:
            n->links_ended += event.kind == HUB_UNLINKED;
            snprintf(text,
                     sizeof(text),
                     "%s %llx: %s",
                     event.kind == HUB_UNLINKED ? "unlinked from" : "stranger",
                     (unsigned long long)event.node,
                     link_end_text(event.end));
            break;
        case HUB_DUPLICATE:
        case HUB_FOREIGN:
            snprintf(text, sizeof(text), "the data directory was refused");
            w->watcher.wrong(w->watcher.context, n->index, text);
            break;
        case HUB_GONE:
            n->gone = true;
            snprintf(text, sizeof(text), "has said goodbye");
            break;
        case HUB_READY:
            n->ready_ms = w->now_ms;
            store_measure(n);
            log_inbox_flush(n->store->peers.inbox, n->store->thread->shards[0]);
            continue;
        case HUB_NO_LINK:
        case HUB_HANDED_ON:
        case HUB_SEEDS_WANTED:
            continue;
        }
        w->watcher.told(w->watcher.context, n->index, text);
    }
}

static void give_output(struct world *w, struct world_node *n)
{
    struct hub_link *link;
    void *socket;
    struct bytes bytes;

    while (hub_link_next_output(n->hub, &link, &socket, &bytes)) {
        struct net_socket *s = socket;
        size_t room = s->bytes < s->bytes_max ? s->bytes_max - s->bytes : 0;
        size_t take = bytes.len < room ? bytes.len : room;

        if (take > 1 && !w->distance.whole_writes && world_below(w, 8) == 0) {
            take = 1 + world_below(w, take);
        }
        if (take > 0) {
            world_write(w, s, bytes_of(bytes.data, take));
        }
        s->wants_room = take < bytes.len;
        w->blocked += s->wants_room;
        hub_link_sent(link, take);
    }
}

static void take_state(struct world *w, struct world_node *n)
{
    struct log_cluster cluster;
    struct hub_state state;

    if (hub_next_order(n->hub, &n->order)) {
        log_inbox_order(n->store->peers.inbox, &n->order);
    }
    if (hub_next_state(n->hub, &state)) {
        vector_copy(&n->state.safe, &state.safe);
        vector_copy(&cluster.safe, &state.safe);
        cluster.reach = n->state.reach = state.reach;
        cluster.clock_is_wrong = n->state.clock_is_wrong = state.clock_is_wrong;
        log_inbox_cluster(n->store->peers.inbox, &cluster);
        w->watcher.state(w->watcher.context, n->index);
    }
}

static void save_table(struct world_node *n)
{
    uint64_t digest = hub_table_digest(n->hub);

    if (digest != n->table_digest) {
        n->table_digest = digest;
        buffer_clear(&n->table);
        hub_table(n->hub, &n->table);
    }
}

static void plan_tick(struct world *w, struct world_node *n)
{
    uint64_t at = world_due(w, n->index, hub_deadline_ms(n->hub));

    if (at != n->tick_ms) {
        n->tick_ms = at;
        if (at != MOMENT_NEVER) {
            net_push(&w->queue,
                     (struct net_event){.at_ms = at,
                                        .kind = NET_TICK,
                                        .node = n->index,
                                        .run = n->run});
        }
    }
}

/* A change is the place for its number of copies (cluster_copies.h). */
static void take_changes(struct world *w, struct world_node *n)
{
    unsigned *change;
    unsigned copies;

    while ((change = hub_copies_next(
                n->hub, world_moment(w, n->index), &copies)) != NULL) {
        *change = copies;
    }
}

void world_node_settle(struct world *w, size_t node)
{
    struct world_node *n = &w->nodes[node];
    struct buffer datagram;
    struct gossip_address to;
    void *socket;
    struct net_event connect = {
        .kind = NET_CONNECT, .node = node, .run = n->run};

    store_enter(n);
    take_events(w, n);
    buffer_init(&datagram, GOSSIP_DATAGRAM_BYTES_MAX);
    while (hub_next_datagram(n->hub, &to, &datagram)) {
        world_post(w, node, &to, buffer_view(&datagram));
        buffer_clear(&datagram);
    }
    buffer_done(&datagram);
    while (hub_connect_next(n->hub, &connect.peer, &connect.address)) {
        connect.at_ms = w->now_ms + 1 + world_below(w, w->faults.delay_max_ms);
        net_push(&w->queue, connect);
    }
    give_output(w, n);
    while (hub_link_next_close(n->hub, &socket)) {
        struct net_socket *s = socket;

        s->open = false;
        world_write(w, s, (struct bytes){0});
    }
    take_events(w, n);
    take_state(w, n);
    take_changes(w, n);
    n->ready = hub_ready(n->hub, world_moment(w, node)) && n->store->shown;
    hub_check(n->hub);
    save_table(n);
    world_issuers_save(w, n);
    plan_tick(w, n);
    store_wake(n);
}

void world_node_step(struct world *w, size_t node, struct hub_input *in)
{
    store_enter(&w->nodes[node]);
    hub_step(w->nodes[node].hub, world_moment(w, node), in);
    world_node_settle(w, node);
}
