/* SPDX-License-Identifier: Apache-2.0 */
/* Where a node would exit after a failed write, the turn ends by longjmp. */
#include "tests/sim/cluster_store.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "src/node/commit/commit_state.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_edit.h"
#include "tests/lib/log_edit_check.h"
#include "tests/lib/log_loss_check.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_world.h"

#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>

#define MEASURE_MS 250
#define FULL_MS 50 /* between two turns on a full disk */
#define STALL_POLL_MS 50
#define SCRUB_AFTER_MS 18000
#define TRIM_SLACK_PART                                   \
    16 /* of the window, so that the journal gets to fill \
        */
#define INTERRUPT_SYNCS_MAX 4
#define DRIFT_MS (WORLD_LOG_AGE_MS / 100) /* of the fastest monotonic clock */
#define TEXT_BYTES 200
#define FLOOD_FACTOR 2
#define FLOOD_BYTES_MIN 1024

static struct world_node *current;
static jmp_buf process_exit;

/* Only their addresses are used. */
static struct mailbox mailboxes[WORLD_SHARDS];
static struct mailbox *const shards[WORLD_SHARDS] = {&mailboxes[0],
                                                     &mailboxes[1]};

void store_enter(struct world_node *n)
{
    current = n;
    n->disk.wall_ms = clock_now().wall_ms;
    volume_mount(&n->disk.volume, &n->disk.fault);
}

struct moment clock_now(void)
{
    return world_moment(current->world, current->index);
}

struct moment clock_since_boot(void)
{
    return clock_now();
}

bool clock_has_jumped(void)
{
    return false;
}

/* The network damages no event. */
void logger_line(enum logger_event event, const char *format, ...)
{
    static const char *const names[] = {
#define X(id, level, name, text) name,
        LOGGER_EVENT_MAP(X)
#undef X
    };
    const struct world_watcher *w = &current->world->watcher;
    char text[TEXT_BYTES];
    size_t len = (size_t)snprintf(text, sizeof(text), "%s ", names[event]);
    bool wrong =
        event == LOGGER_CLUSTER_EVENTS ||
        (event == LOGGER_LOG_FAILED && current->disk.fault == DISK_GOOD);
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text + len, sizeof(text) - len, format, arguments);
    va_end(arguments);
    if (event == LOGGER_CLUSTER_FORKED) {
        w->forked(w->context, current->index, text);
    } else {
        (wrong ? w->wrong : w->told)(w->context, current->index, text);
    }
    if (event == LOGGER_LOG_FAILED) {
        longjmp(process_exit, 1);
    }
}

bool logger_writes_json(void)
{
    return false;
}

void logger_flood(enum logger_flood_kind kind,
                  uint64_t count,
                  const char *format,
                  ...)
{
    (void)count;
    (void)format;
    check(kind != LOGGER_FLOOD_LOG_READ);
}

static bool is_value(const struct disk_record *r)
{
    return !event_is_engine(r->sequence) &&
           world_rules_of(r->channel) >= world_namespaces + WORLD_NAMESPACES;
}

static bool has_channel(const struct disk *d, const char *channel)
{
    for (size_t i = 0; i < d->base.count + d->count; i++) {
        const struct disk_record *r = &d->base.records[i];

        if (!r->damaged && strcmp(r->channel, channel) == 0) {
            return true;
        }
    }
    return false;
}

/* The checker accepts a gap for whatever has left a log, so the log must have
 * had a reason to delete it. This is any reason but its budget. */
static bool may_delete(const struct world_node *n, const struct disk_record *r)
{
    const struct world *w = n->world;
    uint64_t since_ms =
        event_is_engine(r->sequence)
            ? r->stored_ms
            : smaller(r->stored_ms, event_sequence_ms(r->sequence));

    return n->store->trims || n->store->was_full ||
           disk_holds(&n->disk, r->origin, r->sequence) ||
           (w->ages &&
            (since_ms + WORLD_LOG_AGE_MS <= n->disk.wall_ms + DRIFT_MS ||
             excuse_harm(
                 excuse_since(FAULT_CLOCK, 1u << n->index, r->stored_at_ms),
                 world_seems_aged(
                     w, n->index, r->stored_at_ms, since_ms, WORLD_LOG_AGE_MS),
                 "events expire by the clocks")));
}

/* The log counts a blank record with its former length. */
static size_t weight_of(const struct disk_record *r)
{
    struct record record;

    check(record_decode(bytes_of(r->bytes, r->len), &record) == 0);
    return record_weight(&record);
}

static bool is_pending(const struct disk *d, const struct disk_record *r)
{
    return !log_visible_covers(&d->visible, r->place, r->origin, r->sequence);
}

/* An eviction cannot delete a damaged record, but it expires the record's event
 * by passing it. The deletion after a repair is no second eviction. */
static bool was_evicted(const struct world_node *n, const struct disk_record *r)
{
    return r->mended_after != 0 && r->place < n->disk.evicted_until;
}

/* Whether a later record of its origin has an earlier predecessor. */
static bool is_forked(const struct disk *d, const struct disk_record *r)
{
    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *later = &d->records[i];

        if (later->origin == r->origin && !later->gone &&
            !event_is_engine(r->sequence) && later->predecessor < r->sequence &&
            r->sequence < later->sequence) {
            return true;
        }
    }
    return false;
}

static void on_change(void *context,
                      const struct disk_record *before,
                      const struct disk_record *now)
{
    struct world_node *n = context;
    const struct world_watcher *w = &n->world->watcher;

    n->store->edited = true;
    if (now != NULL && now->gone && now->blank == EVENT_NOT_BLANK &&
        event_gone_of(bytes_text(now->channel),
                      bytes_text(world_channels[1]))) {
        n->disk.evicted_until = larger(n->disk.evicted_until, now->place);
    }
    if (before->damaged || before->gone) {
        n->store->flood_shielded |= before->damaged;
        n->world->mended += before->damaged && now != NULL;
    } else if (now != NULL && !now->gone) {
        check(now->blank != EVENT_NOT_BLANK);
        if (n->world->erases &&
            (now->blank == EVENT_BLANK_ERASED || !is_value(now))) {
            w->scrubbed(w->context, n->index, now);
        }
    } else if (now == NULL && is_forked(&n->disk, before)) {
        return; /* the watcher judges the fork when the node logs it */
    } else if (!is_value(before)) {
        if (n->world->evicts) {
            if (strcmp(before->channel, world_channels[1]) == 0) {
                n->store->quiet_bytes += weight_of(before);
                n->store->quiet_evicted |= before->blank == EVENT_NOT_BLANK &&
                                           !was_evicted(n, before) &&
                                           !may_delete(n, before);
            } else { /* any namespace can be the heaviest */
                n->store->flood_shielded |= is_pending(&n->disk, before);
            }
        } else if (!may_delete(n, before)) {
            w->wrong(
                w->context, n->index, "deletes an event within its limits");
        }
    } else if (before->sequence <=
                   vector_get(&n->disk.base.removed, before->origin) &&
               !has_channel(&n->disk, before->channel)) {
        w->forgot(w->context, n->index, before);
    }
}

/* The watcher must see a commit before its batches, and before any upkeep. */
static void watch_commit(struct world_node *n)
{
    const struct world_watcher *w = &n->world->watcher;
    uint64_t last_place = n->disk.last_place;

    disk_refresh(&n->disk, on_change, n);
    if (!n->store->watched || n->disk.last_place != last_place) {
        w->stored(w->context, n->index);
    }
    n->store->watched = true;
}

static void watch_batch(struct world_node *n, struct batch *b)
{
    const struct world_watcher *w = &n->world->watcher;

    watch_commit(n);
    w->batch(w->context, n->index, b);
    for (size_t i = 0; i < b->event_count; i++) {
        (void)vector_raise(&n->walked, b->origin, b->events[i]->sequence);
        n->walked_place = b->events[i]->place;
    }
    if (b->skip_to > 0) {
        (void)vector_raise(&n->walked, b->origin, b->skip_to);
    }
}

void mailbox_post(struct mailbox *m, const struct mail *mail, size_t count)
{
    struct world_node *n = current;

    check(count == 1);
    if (mail->kind == MAIL_SHOWN) {
        n->store->shown = n->store->wakes_hub = true;
        return;
    }
    if (mail->content != n->store->posted) {
        n->store->posted = mail->content;
        watch_batch(n, mail->content);
    }
    world_shard_mail(n->world, n, (size_t)(m - mailboxes), mail->content);
}

bool mailbox_offer(struct mailbox *m, const struct mail *mail)
{
    (void)m;
    (void)mail;
    return false;
}

static void on_append(void *context)
{
    struct world_node *n = context;

    watch_commit(n);
    n->store->wakes_hub = true;
}

static void skip(void *context, uint64_t origin, uint64_t from, uint64_t to)
{
    const struct world_watcher *w = &current->world->watcher;

    check(context == &current->store->peers);
    w->skipped(w->context, current->index, origin, from, to);
    cluster_log_functions(context).skip(context, origin, from, to);
}

struct replication_options store_replication(struct world_node *n)
{
    struct replication_options options =
        cluster_log_functions(&n->store->peers);

    options.skip = skip;
    return options;
}

/* As src/io/server/server_common.c opens a log. */
static struct log_scrubber *open_log(struct world_node *n)
{
    struct world *w = n->world;
    struct config_snapshot *config;
    struct log_scrubber *scrubber;
    struct log *log;

    n->scrub = (struct scrub){.floors_edition = registry_edition(n->registry)};
    config = world_rules_for_log(n);
    disk_open(&n->disk, splitmix_next(&w->random));
    log = n->disk.log;
    if (w->evicts) {
        disk_lower_budget(&n->disk);
    }
    log_sources_configure(log, config);
    log_window_now(log, clock_now());
    scrubber = log_scrubber_new(&(struct log_scrubber_options){
        .log = log,
        .registry = n->registry,
        .progress = &n->scrub.progress,
        .metrics = &n->metrics,
        .scrub_after_ms = w->erases || w->keeps_values ? SCRUB_AFTER_MS : 0,
        .seed = n->run});
    check(log_scrubber_configure(scrubber, config, NULL) == 0);
    check(log_window_expire(log, clock_now().wall_ms, NULL) == 0);
    config_snapshot_unref(config);
    return scrubber;
}

void store_begin(struct world_node *n)
{
    struct log_thread_options options = {
        .progress = &n->scrub.progress,
        .intake = &n->intake,
        .shard_count = WORLD_SHARDS,
        .metrics = &n->metrics,
        .seed = splitmix_next(&n->world->random),
        .quorum_timeout_ms = WORLD_QUORUM_TIMEOUT_MS,
        .clustered = true};
    struct log_thread *t;
    struct log *log;

    store_enter(n);
    n->disk.turn_ms = n->disk.wall_ms;
    n->disk.turn_at_ms = n->world->now_ms;
    /* A source compares its records after a failover, so they must last. */
    if (n->world->ages && !n->world->fails_over) {
        options.age_max_ms = WORLD_LOG_AGE_MS;
    }
    options.scrubber = open_log(n);
    options.log = log = n->disk.log;
    t = log_thread_new(&options);
    t->shards = shards;
    log_thread_on_append(t, on_append, n);
    log_trimmer_start(&t->trimmer);
    n->store = alloc_raw(sizeof(*n->store));
    *n->store = (struct store){
        .thread = t,
        .peers = {.log = log,
                  .inbox = &t->inbox,
                  .metrics = &n->metrics,
                  .intake = &n->intake,
                  .shard_count = WORLD_SHARDS,
                  .repair = {.log = log,
                             .inbox = &t->inbox,
                             .metrics = &n->metrics}},
        .members = {.log = log, .inbox = &t->inbox, .metrics = &n->metrics}};
    cluster_members_begin(&n->store->members);
    check(vector_raise(&n->store->known, n->identity, 0));
    disk_refresh(&n->disk, on_change, n);
    vector_copy(&n->walked, &n->disk.visible.vector);
    n->walked_place = n->disk.visible.place;
}

/* Only a recovery shows what a failed sync has left. It runs on a copy, so that
 * the node's next start has to recover too. */
static void view_recovered(struct world_node *n)
{
    struct disk *d = &n->disk;
    struct volume original = d->volume;

    volume_copy(&d->volume, &original);
    disk_open(d, 0);
    disk_refresh(d, on_change, n);
    disk_close(d);
    volume_done(&d->volume);
    d->volume = original;
}

void store_end(struct world_node *n)
{
    struct log_thread *t = n->store->thread;
    struct log_scrubber *scrubber = t->options.scrubber;

    store_enter(n);
    publish_free_all(&t->inbox.work.publishes, &n->intake);
    log_thread_stop(t);
    log_scrubber_free(scrubber);
    cluster_members_done(&n->store->members);
    disk_close(&n->disk);
    if (n->disk.fault == DISK_FAILS_BEFORE) {
        view_recovered(n);
    }
    free(n->store);
}

void store_measure(struct world_node *n)
{
    n->store->measure_ms = n->world->now_ms + MEASURE_MS;
    cluster_members_measure(&n->store->members, n->hub);
    cluster_members_settle(&n->store->members, n->hub);
    vector_copy(&n->disk.base.members, &n->store->known);
}

static void plan_turn(struct world_node *n, uint64_t at_ms)
{
    if (!n->storing && at_ms < n->turn_ms) {
        n->turn_ms = at_ms;
        net_push(&n->world->queue,
                 (struct net_event){.at_ms = at_ms,
                                    .kind = NET_LOG,
                                    .node = n->index,
                                    .run = n->run});
    }
}

void store_wake(struct world_node *n)
{
    const struct log_thread *t = n->store->thread;
    uint64_t due_ms;

    store_enter(n);
    due_ms = log_inbox_due_ms(&t->inbox, commit_under_way(t->commit));
    plan_turn(n,
              due_ms == 0 ? n->world->now_ms
                          : world_due(n->world, n->index, due_ms));
}

/* The least budget of a real log is more than most runs publish. So the records
 * beyond the disk's window leave as if they were too old. */
static void trim(struct disk *d)
{
    struct why why;

    if (log_trim(d->log, UINT64_MAX, d->count - d->window_max, &why) == RC_IO) {
        logger_line(LOGGER_LOG_FAILED, "reason=\"%s\"", why.text);
    }
}

/* Whether the oldest event of the heaviest namespace is pending. */
static bool heaviest_is_pending(const struct disk *d)
{
    struct bytes name = index_share_heaviest(d->log->index, false).name_space;

    for (const struct disk_record *r = d->records; r < d->records + d->count;
         r++) {
        if (!r->gone &&
            bytes_equal(event_namespace(bytes_text(r->channel)), name)) {
            return is_pending(d, r);
        }
    }
    return false;
}

/* The first two channels share a namespace, and clients flood the first. It
 * must give way alone if it holds clearly more than half. A pending or damaged
 * record cannot be evicted, so the head of the log goes. */
static void check_fair(struct world_node *n)
{
    const struct world_watcher *w = &n->world->watcher;
    const struct disk *d = &n->disk;
    size_t quiet = n->store->quiet_evicted && !n->store->flood_shielded
                       ? n->store->quiet_bytes
                       : 0;
    size_t flood = 0;

    for (size_t i = 0; quiet > 0 && i < d->base.count; i++) {
        const struct disk_record *r = &d->base.records[i];

        quiet = r->damaged && r->place >= n->store->base_end ? 0 : quiet;
    }
    n->store->base_end = d->log->base_end;
    n->store->quiet_bytes = 0;
    n->store->quiet_evicted = n->store->flood_shielded = false;
    for (size_t i = 0; quiet > 0 && i < d->count; i++) {
        const struct disk_record *r = &d->records[i];
        bool is_quiet = strcmp(r->channel, world_channels[1]) == 0;
        bool is_flood = strcmp(r->channel, world_channels[0]) == 0;

        if (r->damaged || (is_flood && flood == 0 && is_pending(d, r))) {
            return;
        }
        quiet += is_quiet ? weight_of(r) : 0;
        flood += is_flood ? r->len : 0;
    }
    if (flood > FLOOD_FACTOR * quiet + FLOOD_BYTES_MIN &&
        !heaviest_is_pending(d)) {
        w->wrong(w->context, n->index, "evicts a quiet channel before a flood");
    }
}

static void begin_turn(struct log_thread *t)
{
    struct world_node *n = current;
    const struct world_watcher *w = &n->world->watcher;

    n->disk.turn_ms = n->disk.wall_ms;
    n->disk.turn_at_ms = n->world->now_ms;
    log_turn_begin(t);
    if (t->commit->appended > 0) { /* a skip is on disk already */
        n->store->watched = false;
        watch_commit(n);
    }
    disk_refresh(&n->disk, on_change, n);
    if (t->inbox.eager != NULL) {
        w->offered(w->context, n->index, t->inbox.eager);
    }
}

static void run_turn(struct log_thread *t)
{
    struct world_node *n = current;
    const struct world_watcher *w = &n->world->watcher;
    struct disk *d = &n->disk;

    t->work.edition = registry_edition(n->registry);
    if (t->work.edition != n->scrub.floors_edition && n->world->erases &&
        (scrub_window(n->registry, false).channel.events_max !=
             n->scrub.window_max ||
         scrub_window(n->registry, true).channel.events_max !=
             n->scrub.source_window_max)) {
        t->work.config = world_rules_for_log(n);
    }
    n->scrub.floors_edition = t->work.edition;
    log_turn_run(t);
    watch_commit(n);
    if (!n->world->evicts &&
        d->count > d->window_max + d->window_max / TRIM_SLACK_PART) {
        n->store->trims = true;
        trim(d);
        disk_refresh(d, on_change, n);
    }
    if (n->store->edited) {
        n->store->edited = false;
        log_edit_check(d->log);
    }
    log_loss_check(d->log);
    check_fair(n);
    w->trimmed(w->context, n->index);
}

/* False: the process exits. */
static bool survives(struct world_node *n, void (*run)(struct log_thread *t))
{
    store_enter(n);
    n->storing = false;
    n->store->posted = NULL;
    n->store->watched = n->store->wakes_hub = n->store->trims = false;
    n->store->was_full |= n->disk.fault == DISK_FULL;
    if (setjmp(process_exit) != 0) {
        return false;
    }
    run(n->store->thread);
    return true;
}

static void wake_hub(struct world_node *n)
{
    if (n->store->wakes_hub) {
        world_node_step(n->world,
                        n->index,
                        &(struct hub_input){.kind = HUB_INPUT_COMMITTED});
    }
}

static void plan_stored(struct world_node *n, uint64_t after_ms)
{
    net_push(&n->world->queue,
             (struct net_event){.at_ms = n->world->now_ms + after_ms,
                                .kind = NET_STORED,
                                .node = n->index,
                                .run = n->run});
}

void store_take(struct world_node *n)
{
    struct log_thread *t = n->store->thread;
    struct world *w = n->world;
    uint64_t sync_ms = 0;

    store_enter(n);
    if (w->now_ms >= n->store->measure_ms) {
        store_measure(n);
    }
    check(log_turn_take(t, 0));
    if (t->work.cluster_changed) {
        vector_copy(&n->told.safe, &n->state.safe);
        n->told.reach = n->state.reach;
        n->told.clock_is_wrong = n->state.clock_is_wrong;
    }
    if (commit_waiting(t->commit)) {
        sync_ms = 1 + world_below(w, w->faults.sync_max_ms);
    }
    if (!survives(n, begin_turn)) {
        world_crash(w, n->index, false);
        return;
    }
    n->storing = true;
    plan_stored(n, sync_ms);
    wake_hub(n);
}

void store_complete(struct world_node *n)
{
    struct world *w = n->world;
    uint64_t due_ms;

    if (n->write_stalls && n->store->thread->commit->turn.event_count > 0) {
        plan_stored(n, STALL_POLL_MS);
        return;
    }
    if (!survives(n, run_turn)) {
        world_crash(w, n->index, false);
        return;
    }
    wake_hub(n);
    store_wake(n);
    due_ms = larger(world_due(w, n->index, log_turn_due_ms(n->store->thread)),
                    w->now_ms + (n->disk.fault == DISK_FULL ? FULL_MS : 0));
    plan_turn(n, smaller(due_ms, w->now_ms + LOG_INBOX_WAIT_MS_MAX));
}

uint64_t store_acknowledging(const struct world_node *n)
{
    const struct commit *c =
        n->run != 0 && n->storing ? n->store->thread->commit : NULL;

    return c != NULL && c->turn.commit != NULL &&
                   c->options.progress->acknowledged ==
                       c->sequencers[LOCAL].last_given
               ? c->sequencers[LOCAL].last_given
               : 0;
}

void store_interrupt(struct world_node *n)
{
    uint64_t pick = world_below(n->world, 3);

    if (n->left) {
        if (!n->storing || survives(n, run_turn)) {
            (void)survives(n, log_turn_finish);
        }
    } else if (n->storing && pick > 0) {
        if (n->disk.fault == DISK_GOOD) {
            n->disk.fault = pick == 1 ? DISK_FAILS_AFTER : DISK_FAILS_BEFORE;
            n->disk.volume.good_syncs =
                (unsigned)world_below(n->world, INTERRUPT_SYNCS_MAX);
        }
        (void)survives(n, run_turn);
    }
}
