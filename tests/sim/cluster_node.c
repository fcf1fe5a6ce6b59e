/* SPDX-License-Identifier: Apache-2.0 */
/* A node: a hub and a committer, between which, and the shards, the world
 * carries what they have for each other, as threads do. */
#include "base/alloc.h"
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
#include "src/io/log/peer_batch.h"
#include "storage/upkeep/log_stale.h"
#include "tests/lib/hub_check.h"
#include "tests/lib/resume_disk.h"
#include "tests/sim/cluster_base.h"
#include "tests/sim/cluster_mend.h"
#include "tests/sim/cluster_survey.h"
#include "tests/sim/cluster_world.h"

#include <stdio.h>
#include <stdlib.h>

#define REPAIR_MS 1500 /* between two looks for holes */
#define RECENT_MS 1000 /* for which a removed value is still sent whole */
#define IDLE_MS 1000   /* then the log thread steps although nothing has come */

static void have(void *context, struct vector *ret)
{
    const struct world_node *n = context;

    vector_copy(ret, &n->disk.have);
}

static void low_water(void *context, struct vector *ret)
{
    const struct world_node *n = context;

    *ret = (struct vector){0};
    for (size_t i = 0; i < n->disk.low.count; i++) {
        const struct vector_entry *e = &n->disk.low.entries[i];

        if (e->sequence > 0) {
            (void)vector_raise(ret, e->origin, e->sequence);
        }
    }
}

static void visible_now(void *context, struct vector *ret)
{
    const struct world_node *n = context;
    struct log_visible now;

    disk_show_now(&n->disk, &now);
    vector_copy(ret, &now.vector);
}

static uint64_t seek(void *context, const struct vector *after)
{
    struct world_node *n = context;

    return disk_seek(&n->disk, after);
}

struct peer_visit {
    bool (*visit)(void *visitor, const struct replication_record *r);
    void *visitor;
    struct disk *disk;
    uint64_t old_place;
};

/* As src/io/cluster/cluster_log. */
static bool give(void *context, const struct replication_record *r)
{
    const struct peer_visit *v = context;
    struct replication_record given = *r;
    uint8_t blank[RECORD_BLANK_BYTES_MAX];
    struct record record;

    if (r->place <= v->old_place) {
        check(record_decode(r->bytes, &record) == 0);
        if (base_is_removed(v->disk, r->place, &record)) {
            given.bytes =
                record_encode_blank(&record, EVENT_BLANK_EXPIRED, blank);
        }
    }
    return v->visit(v->visitor, &given);
}

static int read(void *context,
                uint64_t from,
                size_t bytes_max,
                bool (*visit)(void *visitor,
                              const struct replication_record *r),
                void *visitor)
{
    struct world_node *n = context;
    struct peer_visit v = {visit, visitor, &n->disk, 0};

    if (n->world->keeps_values) {
        v.old_place = log_taken_before(
            &n->disk.taken,
            world_moment(n->world, n->index).wall_ms - RECENT_MS);
    }
    disk_read(&n->disk, from, bytes_max, give, &v);
    return 0;
}

static struct bytes stand_in(void *context,
                             struct replication_record *hole,
                             uint8_t room[REPLICATION_STAND_IN_BYTES_MAX])
{
    const struct world_node *n = context;

    return base_stand_in(&n->disk, hole, room);
}

static void base(void *context, struct vector *ret)
{
    base_vector(&((const struct world_node *)context)->disk, ret);
}

static void forgotten(void *context,
                      const struct vector *heard,
                      struct vector *ret)
{
    base_forgotten(&((struct world_node *)context)->disk, heard, ret);
}

static bool describe(void *context,
                     const struct replication_record *r,
                     bool pending,
                     struct buffer *question)
{
    const struct world_node *n = context;

    log_stale_describe(n->disk.index, r->place, r->bytes, pending, question);
    return true;
}

static bool judge(void *context, struct bytes question, struct buffer *verdicts)
{
    base_judge(&((struct world_node *)context)->disk, question, verdicts);
    return true;
}

static void drop(void *context, const uint64_t *places, size_t count)
{
    struct world_node *n = context;

    n->world->watcher.told(
        n->world->watcher.context, n->index, "drops removed values");
    for (size_t i = 0; i < count; i++) {
        base_drop_stale(&n->disk, places[i]);
    }
}

static void take_batch(struct world_node *n, struct batch *batch)
{
    list_push_back(&n->batches, &batch->node);
    world_node_plan_turn(n->world, n->index, n->world->now_ms);
}

static void store(void *context, const struct peer_events *events)
{
    struct world_node *n = context;
    struct batch *batch = peer_batch_new(&n->intake, WORLD_SHARDS, events);

    if (batch == NULL) {
        n->world->watcher.wrong(n->world->watcher.context,
                                n->index,
                                "a peer sent events that are not whole");
        return;
    }
    take_batch(n, batch);
}

static struct order_request request(void *context)
{
    const struct world_node *n = context;

    return commit_request(n->commit);
}

/* No node that is set back names events before it has met the others. */
static void forked(void *context, uint64_t origin, uint64_t from, uint64_t to)
{
    struct world_node *n = context;
    char text[96];

    snprintf(text,
             sizeof(text),
             "misses of %llx what is between %llx and %llx",
             (unsigned long long)origin,
             (unsigned long long)from,
             (unsigned long long)to);
    n->world->watcher.wrong(n->world->watcher.context, n->index, text);
}

static void find_damaged(void *context, struct peer_gap *gap)
{
    struct world_node *n = context;
    const struct hole range = {
        .origin = gap->origin, .after = gap->from, .until = gap->to};

    base_find_damaged(&n->disk, &range, &gap->damaged);
    names_describe(&n->disk, &range, &gap->spaces);
}

static void note_damaged(void *context, const struct peer_gap *gap)
{
    struct world_node *n = context;

    log_placeholder_names_add(&n->disk.awaited, gap->origin, &gap->damaged);
    names_expect(&n->disk, gap);
}

static void skip(void *context, uint64_t origin, uint64_t from, uint64_t to)
{
    struct world_node *n = context;
    char text[96];

    snprintf(text,
             sizeof(text),
             "hears that %llx has gone from %llx to %llx",
             (unsigned long long)origin,
             (unsigned long long)from,
             (unsigned long long)to);
    n->world->watcher.told(n->world->watcher.context, n->index, text);
    n->world->watcher.skipped(
        n->world->watcher.context, n->index, origin, from, to);
    take_batch(n, batch_new_skip(&n->intake, WORLD_SHARDS, origin, from, to));
}

/* What is being put back is not looked for. */
static size_t holes(void *context, struct hole *ret, size_t max)
{
    struct world_node *n = context;

    if (!list_empty(&n->mends) || n->world->now_ms < n->repair_ms) {
        return 0;
    }
    n->repair_ms = n->world->now_ms + REPAIR_MS;
    return mend_holes(&n->disk, ret, max);
}

static void repair(void *context,
                   const struct hole *hole,
                   const struct peer_events *events)
{
    struct world_node *n = context;

    list_push_back(&n->mends, &log_mend_new(hole, events)->node);
    world_node_plan_turn(n->world, n->index, n->world->now_ms);
}

/* One hole a turn. */
static void mend(struct world *w, struct world_node *n)
{
    struct list *entry = list_pop_front(&n->mends);
    struct log_mend *m;
    size_t count;

    if (entry != NULL) {
        m = list_entry(entry, struct log_mend, node);
        scrub_repairing(n);
        count = mend_fill(&n->disk, m);
        w->mended += count;
        n->repair_ms = count > 0 ? 0 : n->repair_ms;
        free(m);
    }
}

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
        .replication = {.context = n,
                        .have = have,
                        .low_water = low_water,
                        .visible = visible_now,
                        .seek = seek,
                        .read = read,
                        .stand_in = stand_in,
                        .base = base,
                        .store = store,
                        .request = request,
                        .skip = skip,
                        .find_damaged = find_damaged,
                        .note_damaged = note_damaged,
                        .forked = forked,
                        .forgotten = forgotten,
                        .describe = describe,
                        .judge = judge,
                        .drop = drop,
                        .holes = holes,
                        .repair = repair},
        .context = n,
        .entropy = entropy,
        .on_survey = w->surveys ? survey_receive : NULL,
        .registry = n->registry,
        .roster = n->roster,
        .resumes = n->resumes,
        .issuers = &n->disk.issuers,
    };

    if (w->old_peers) {
        n->old_peer = world_below(w, 3) == 0;
    }
    options.settings.fixed_leases = n->old_peer;
    n->hub = hub_new(&options, world_moment(w, n->index));
}

static bool defer_pending(void *context, const struct replication_record *r)
{
    struct world_node *n = context;
    struct log_visible visible;
    struct record record;
    struct event *event;
    struct batch *batch;

    disk_show_now(&n->disk, &visible);
    if (log_visible_covers(&visible, r->place, r->origin, r->sequence) ||
        event_origin_copies(r->origin) == 1) {
        return true;
    }
    check(record_decode(r->bytes, &record) == 0);
    event = record_event_new(&record);
    event->place = r->place;
    batch = batch_new(&n->intake, WORLD_SHARDS);
    batch->origin = r->origin;
    batch_add_event(batch, event);
    commit_defer(n->commit, batch);
    return true;
}

static void post_batch(struct world_node *n, struct batch *batch, bool all)
{
    for (size_t i = 0; i < WORLD_SHARDS; i++) {
        if (all || !list_empty(&batch->answers[i])) {
            world_shard_mail(n->world, n, i, batch);
        }
    }
    batch_unref(batch);
}

static void answer_early(void *context, struct batch *batch)
{
    struct world_node *n = context;

    n->world->watcher.batch(n->world->watcher.context, n->index, batch);
    post_batch(n, batch, false);
}

/* As src/io/log/log_commit does. */
static void begin_commit(struct world *w, struct world_node *n)
{
    const struct vector none = {0};
    struct log_visible visible;
    struct commit_options options = {
        .log = disk_commit_log(&n->disk),
        .identity = n->identity,
        .quorum_timeout_ms = WORLD_QUORUM_TIMEOUT_MS,
        .seed = splitmix_next(&w->random),
        .shard_count = WORLD_SHARDS,
        .intake = &n->intake,
        .metrics = &n->metrics,
        .erasures = n->scrub.erasures,
        .copies = n->scrub.erasures != NULL ? &n->scrub.copies : NULL,
        .progress = &n->scrub.progress,
        .answer = answer_early,
        .answer_context = n,
    };

    disk_show_now(&n->disk, &visible);
    for (size_t i = 0; i < n->disk.have.count; i++) {
        const struct vector_entry *e = &n->disk.have.entries[i];

        if (event_origin_copies(e->origin) == 1) {
            (void)vector_raise(&visible.vector, e->origin, e->sequence);
        }
    }
    options.visible = visible.vector;
    options.visible_place = visible.place;
    n->commit = commit_new(&options);
    if (!visible.all) {
        disk_read(&n->disk, 1, SIZE_MAX, defer_pending, n);
        commit_deferred(n->commit, &n->disk.have);
    }
    commit_cluster(n->commit, &none, 1);
    disk_show_now(&n->disk, &visible);
    n->walked = visible.vector;
    n->walked_place = visible.place;
    world_shards_begin(w, n);
}

static void note_news(void *context, bool changed)
{
    ((struct world_node *)context)->has_news |= changed;
}

void world_node_keep(struct world_node *n)
{
    CLEANUP(buffer_done) struct buffer news;

    buffer_init(&news, REGISTRY_NEWS_BYTES_MAX);
    while (n->disk.fault == DISK_GOOD &&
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

static void forgets(void *context, const struct disk_record *removal)
{
    const struct world_node *n = context;

    n->world->watcher.forgot(n->world->watcher.context, n->index, removal);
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
    n->state_changed = false;
    n->order_changed = false;
    n->ready = false;
    n->gone = false;
    n->left = false;
    n->drains = false;
    n->told = (struct hub_state){0};
    list_init(&n->publishes);
    list_init(&n->batches);
    list_init(&n->mends);
    n->repair_ms = 0;
    world_rules_begin(w, n);
    disk_open(&n->disk);
    n->disk.base.forgets = forgets;
    n->disk.base.context = n;
    begin_shared(w, n);
    scrub_begin(n);
    begin_commit(w, n);
    world_issuers_begin(n);
    begin_hub(w, n, joins);
    n->table_digest = 0;
}

static void drop_batches(struct list *batches)
{
    struct list *entry;

    while ((entry = list_pop_front(batches)) != NULL) {
        batch_unref(list_entry(entry, struct batch, node));
    }
}

void world_node_end(struct world *w, size_t node)
{
    struct world_node *n = &w->nodes[node];
    struct list *entry;

    check(n->run != 0);
    n->run = 0;
    survey_end(n);
    world_shards_end(n);
    hub_free(n->hub);
    registry_free(n->registry);
    roster_free(n->roster);
    resume_store_free(n->resumes);
    commit_free(n->commit);
    scrub_end(n);
    n->hub = NULL;
    n->commit = NULL;
    drop_batches(&n->batches);
    while ((entry = list_pop_front(&n->mends)) != NULL) {
        free(list_entry(entry, struct log_mend, node));
    }
    publish_free_all(&n->publishes, &n->intake);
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
            if (event.node != 0) {
                disk_expect(&n->disk, event.node);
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
        case HUB_NO_LINK:
        case HUB_READY:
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
        hub_link_sent(n->hub, link, take);
    }
}

/* As assignment, without the room that its vector does not use. */
static void copy_state(struct hub_state *to, const struct hub_state *from)
{
    vector_copy(&to->safe, &from->safe);
    to->reach = from->reach;
    to->clock_is_wrong = from->clock_is_wrong;
}

static void take_state(struct world *w, struct world_node *n)
{
    struct hub_state state;

    n->order_changed |= hub_next_order(n->hub, &n->order);
    if (n->order_changed && commit_awaits_order(n->commit)) {
        world_node_plan_turn(w, n->index, w->now_ms);
    }
    if (hub_next_state(n->hub, &state)) {
        copy_state(&n->state, &state);
        n->state_changed = true;
        w->watcher.state(w->watcher.context, n->index);
        world_node_plan_turn(w, n->index, w->now_ms);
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
    n->ready_ms = n->ready ? n->ready_ms : w->now_ms;
    n->ready = hub_ready(n->hub, world_moment(w, node));
    hub_check(n->hub);
    save_table(n);
    world_issuers_save(w, n);
    plan_tick(w, n);
}

void world_node_step(struct world *w, size_t node, struct hub_input *in)
{
    hub_step(w->nodes[node].hub, world_moment(w, node), in);
    world_node_settle(w, node);
}

void world_node_plan_turn(struct world *w, size_t node, uint64_t at_ms)
{
    struct world_node *n = &w->nodes[node];

    if (!n->storing && at_ms < n->turn_ms) {
        n->turn_ms = at_ms;
        net_push(
            &w->queue,
            (struct net_event){
                .at_ms = at_ms, .kind = NET_LOG, .node = node, .run = n->run});
    }
}

static void tell_batch(struct world *w, struct world_node *n, struct batch *b)
{
    w->watcher.batch(w->watcher.context, n->index, b);
    for (size_t i = 0; i < b->event_count; i++) {
        (void)vector_raise(&n->walked, b->origin, b->events[i]->sequence);
        n->walked_place = b->events[i]->place;
    }
    if (b->skip_to > 0) {
        (void)vector_raise(&n->walked, b->origin, b->skip_to);
    }
    post_batch(n, b, true);
}

/* The log thread takes what waits; it is on the disk once that is done. */
void world_node_turn(struct world *w, size_t node)
{
    struct world_node *n = &w->nodes[node];
    struct list *entry;

    commit_publish(n->commit, &n->publishes);
    while ((entry = list_pop_front(&n->batches)) != NULL) {
        commit_store(n->commit, list_entry(entry, struct batch, node));
    }
    if (n->order_changed) {
        commit_order(n->commit, &n->order);
        n->order_changed = false;
    }
    if (n->state_changed) {
        copy_state(&n->told, &n->state);
        commit_cluster(n->commit, &n->told.safe, n->told.reach);
        commit_clock(n->commit, n->told.clock_is_wrong);
        n->state_changed = false;
    }
    n->storing = true;
    net_push(&w->queue,
             (struct net_event){
                 .at_ms = w->now_ms +
                          (commit_waiting(n->commit)
                               ? 1 + world_below(w, w->faults.sync_max_ms)
                               : 0),
                 .kind = NET_STORED,
                 .node = node,
                 .run = n->run});
}

static void plan_next_turn(struct world *w, struct world_node *n)
{
    uint64_t due;

    if (commit_waiting(n->commit) || !list_empty(&n->batches) ||
        !list_empty(&n->publishes) || !list_empty(&n->mends) ||
        n->state_changed) {
        world_node_plan_turn(
            w, n->index, w->now_ms + (n->disk.fault == DISK_FULL ? 50 : 0));
    }
    due = world_due(w, n->index, commit_deadline_ms(n->commit));
    if (due > w->now_ms + IDLE_MS) {
        due = w->now_ms + IDLE_MS;
    }
    world_node_plan_turn(w, n->index, due);
}

static int step_commit(struct world *w, size_t node, struct why *why)
{
    struct world_node *n = &w->nodes[node];
    struct moment now = world_moment(w, node);

    (void)log_taken_now(&n->disk.taken, now, n->disk.last_place);
    scrub_follow(n);
    return commit_step(n->commit, now, why);
}

void world_node_stored(struct world *w, size_t node)
{
    struct hub_input in = {.kind = HUB_INPUT_COMMITTED};
    struct world_node *n = &w->nodes[node];
    struct why why = {{0}};
    struct batch *batch;
    int rc = step_commit(w, node, &why);

    n->storing = false;
    if (rc == RC_IO) {
        w->watcher.told(w->watcher.context, node, "the disk failed");
        world_crash(w, node, false);
        return;
    }
    mend(w, n);
    w->watcher.stored(w->watcher.context, node, rc);
    while ((batch = commit_take(n->commit)) != NULL) {
        tell_batch(w, n, batch);
    }
    scrub_values(n);
    disk_trim(&n->disk);
    w->watcher.trimmed(w->watcher.context, node);
    scrub_step(n);
    (void)commit_take_appended(n->commit);
    world_node_step(w, node, &in);
    plan_next_turn(w, n);
}

/* A process ends while it stores: all of it was synced, or nothing was, and who
 * need not wait for that may have been answered. */
void world_node_interrupt(struct world *w, size_t node)
{
    struct world_node *n = &w->nodes[node];
    uint64_t pick = world_below(w, 3);
    struct why why;

    if (n->storing && pick > 0) {
        n->disk.fault = pick == 1 ? n->disk.fault : DISK_FAILS_BEFORE;
        (void)step_commit(w, node, &why);
    }
}
