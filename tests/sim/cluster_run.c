/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the world, the clients of each feature and the checker. */
#include "tests/sim/cluster_run.h"

#include "base/check.h"
#include "base/splitmix.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_fold.h"
#include "tests/sim/cluster_gone.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define SIM_SETTLE_MS 120000
#define SIM_STEP_MS 10
#define SIM_FACTS_MAX 4000

static void tell(struct sim *sim, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void tell(struct sim *sim, const char *format, ...)
{
    char *line = sim->story[sim->story_count++ % SIM_STORY_LINES];
    int len =
        snprintf(line, SIM_LINE_BYTES, "%8" PRIu64 " ms  ", sim->world.now_ms);
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(line + len, SIM_LINE_BYTES - (size_t)len, format, arguments);
    va_end(arguments);
    if (sim->options.trace) {
        printf("# %s\n", line);
    }
}

static void on_told(void *context, size_t node, const char *text)
{
    tell(context, "%zu: %s", node, text);
}

static void on_wrong(void *context, size_t node, const char *text)
{
    struct sim *sim = context;

    check_wrong(&sim->check, "node %zu: %s", node, text);
}

static uint64_t hex_after(const char *text, const char *name)
{
    const char *at = strstr(text, name);

    check(at != NULL);
    return strtoull(at + strlen(name), NULL, 16);
}

/* No node that is set back publishes before it has met the others. So an origin
 * may fork only if a forgotten member returns with an eager event. */
static void on_forked(void *context, size_t node, const char *text)
{
    struct sim *sim = context;
    const struct check_event *e = check_find(
        &sim->check, hex_after(text, " origin="), hex_after(text, " to="));

    if (check_is_abandoned(&sim->check, e)) {
        on_told(context, node, text);
    } else {
        on_wrong(context, node, text);
    }
}

static void on_started(void *context, size_t node)
{
    struct sim *sim = context;

    check_started(&sim->check, node);
}

static void on_stopped(void *context, size_t node)
{
    struct sim *sim = context;

    tell(sim, "%zu: does not run any more", node);
    excuse_note(FAULT_DOWN, 1u << node);
    check_stopped(&sim->check, node);
}

static void on_state(void *context, size_t node)
{
    struct sim *sim = context;
    const struct hub_state *state = &sim->world.nodes[node].state;

    if (sim->options.trace) {
        tell(sim, "%zu: %zu nodes are in reach", node, state->reach);
    }
    check_state(&sim->check, node);
}

static void on_taken(void *context, const struct list *publishes)
{
    struct sim *sim = context;

    check_requests(&sim->check, publishes);
}

static void on_offered(void *context,
                       size_t node,
                       const struct order_eager *eager)
{
    struct sim *sim = context;

    check_offered(&sim->check, node, eager);
}

static void on_stored(void *context, size_t node)
{
    struct sim *sim = context;

    check_stored(&sim->check, node);
}

static void on_trimmed(void *context, size_t node)
{
    check_trimmed(&((struct sim *)context)->check, node);
}

static void on_batch(void *context, size_t node, struct batch *batch)
{
    struct sim *sim = context;

    if (sim->options.trace && batch->event_count > 0) {
        tell(sim,
             "%zu: shows %" PRIx64 " from %" PRIx64 " to %" PRIx64,
             node,
             batch->origin,
             batch->events[0]->sequence,
             batch->events[batch->event_count - 1]->sequence);
    } else if (sim->options.trace && batch->skip_to > 0) {
        tell(sim,
             "%zu: skips %" PRIx64 " to %" PRIx64,
             node,
             batch->origin,
             batch->skip_to);
    }
    if (sim->options.far_ms > 0) {
        distance_count(&sim->times, &sim->world, node, batch);
    }
    check_batch(&sim->check, node, batch);
}

static void on_skipped(
    void *context, size_t node, uint64_t origin, uint64_t from, uint64_t to)
{
    struct sim *sim = context;

    check_skipped(&sim->check, node, origin, from, to);
}

static void on_page(void *context,
                    size_t node,
                    const struct log_page_request *request,
                    const struct log_page *page)
{
    struct sim *sim = context;

    gone_page(&sim->check, node, request, page);
    sim_maps_page(&sim->maps, node, request, page);
}

static void on_scrubbed(void *context, size_t node, const struct disk_record *r)
{
    gone_scrubbed(&((struct sim *)context)->check, node, r);
}

static void on_forgot(void *context, size_t node, const struct disk_record *r)
{
    latest_forgot(&((struct sim *)context)->check, node, r);
}

static void on_surveyed(void *context,
                        size_t node,
                        const struct survey_tally *t)
{
    gone_surveyed(&((struct sim *)context)->check, node, t);
}

bool sim_good(const struct sim *sim)
{
    return sim->check.wrong[0] == '\0';
}

void sim_step(struct sim *sim)
{
    for (size_t i = 0; i < sim->world.count; i++) {
        if (splitmix_below(&sim->random, 1000) < sim->publish_permille) {
            clients_publish(&sim->clients, i);
        }
    }
    excuses_look();
    sim_source_step(&sim->source);
    world_run(&sim->world, sim->world.now_ms + SIM_STEP_MS);
    for (size_t i = 0; i < sim->world.count; i++) {
        if (sim->world.nodes[i].disk.fault == DISK_FULL) {
            check_cannot_store(&sim->check, i);
        }
    }
    clients_step(&sim->clients);
    sim_catalog_step(&sim->catalog);
    if (sim->catalog.on) {
        sim_copies_step(&sim->copies, sim->catalog.calm);
    }
    bridge_step(&sim->bridge);
    sim_resume_step(&sim->resume);
    sim_erase_step(&sim->erase);
    sim_access_step(&sim->access);
    sim_readers_step(&sim->readers);
    sim_maps_step(&sim->maps);
    if (faults_has(&sim->faults, FAULTS_FOLD) &&
        faults_has(&sim->faults, FAULTS_REPLACE)) {
        fold_step(&sim->check);
    }
}

/* Also those that were about to leave when the faults ended. */
static void start_all(struct sim *sim)
{
    for (size_t i = 0; i < sim->world.count; i++) {
        if (!world_runs(&sim->world, i)) {
            world_start(&sim->world, i, true, false);
        }
    }
}

/* Lost machines are found one with each probe, and a node whose probes fail one
 * after the other takes longest over them (cluster/membership/health.h). */
static uint64_t burials_ms(const struct world *w)
{
    const struct membership_settings *s = &w->settings.membership;

    return w->lost_count * s->probe_interval_ms * (s->health_max + 1);
}

static void settle(struct sim *sim)
{
    uint64_t end_ms =
        sim->world.now_ms + SIM_SETTLE_MS + burials_ms(&sim->world);
    char text[CHECK_TEXT_BYTES] = "";
    unsigned steps = 0;

    sim->publish_permille = 0;
    sim->clients.calm = sim->bridge.calm = sim->catalog.calm = true;
    while (sim_good(sim)) {
        start_all(sim);
        if (steps % 100 == 0) {
            world_forget_lost(&sim->world);
        }
        if (++steps % 20 == 0 && clients_wait(&sim->clients)) {
            snprintf(text, sizeof(text), "a publish has no answer");
        } else if (steps % 20 == 0 && check_settled(&sim->check, text) &&
                   bridge_settled(&sim->bridge, text) &&
                   sim_catalog_settled(&sim->catalog, text) &&
                   sim_resume_settled(&sim->resume, text) &&
                   sim_erase_settled(&sim->erase, text) &&
                   sim_access_settled(&sim->access, text) &&
                   sim_source_settled(&sim->source, text) &&
                   sim_maps_settled(&sim->maps, text)) {
            tell(sim, "all is settled");
            return;
        }
        if (sim->world.now_ms >= end_ms) {
            check_wrong(&sim->check, "not settled: %s", text);
        }
        sim_step(sim);
    }
}

static void heal(struct sim *sim)
{
    tell(sim, "all faults end");
    world_heal(&sim->world);
    settle(sim);
}

/* Every node takes events of both kinds again. */
static void go_on(struct sim *sim)
{
    uint64_t first = sim->check.fact_count + 1;

    sim->bridge.once_from = first;
    for (size_t i = 0; sim_good(sim) && i < 4 * sim->world.count; i++) {
        clients_publish(&sim->clients, i % sim->world.count);
    }
    /* The sink gets the time to post what it must not. */
    for (size_t ms = 0; sim->bridge.unconfirmed && ms < BRIDGE_POSTED_MS;
         ms += SIM_STEP_MS) {
        sim_step(sim);
    }
    settle(sim);
    for (uint64_t n = first; n <= sim->check.fact_count; n++) {
        if (sim->check.facts[n].fate != CHECK_SAFE &&
            !sim->check.facts[n].given_up) {
            check_wrong(&sim->check, "event %" PRIu64 " is not taken", n);
        }
    }
}

void sim_finish(struct sim *sim)
{
    if (sim_good(sim)) {
        heal(sim);
    }
    if (sim_good(sim)) {
        go_on(sim);
    }
    if (sim_good(sim)) {
        check_nothing_lost(&sim->check);
    }
}

static void begin(struct sim *sim)
{
    struct world *w = &sim->world;
    size_t first = splitmix_below(&sim->random, 2) == 0 ? 1 : w->count;

    for (size_t i = 0; i < w->count; i++) {
        w->nodes[i].drift_permille =
            (int64_t)splitmix_below(&sim->random, 21) - 10;
    }
    world_start(w, 0, w->count == first, false);
    for (size_t i = 1; i < first; i++) {
        world_start(w, i, true, false);
    }
}

void sim_rage(struct sim *sim)
{
    uint64_t end_ms = sim->options.rage_ms;

    begin(sim);
    while (sim->world.now_ms < end_ms && sim_good(sim)) {
        faults_strike(&sim->faults);
        sim_step(sim);
    }
}

static void add_features(struct sim *sim)
{
    const struct faults *f = &sim->faults;
    struct sim_clients *clients = &sim->clients;
    uint64_t seed = sim->seed;
    bool unconfirmed = faults_has(f, FAULTS_UNCONFIRMED);

    sim->world.rechecks = faults_has(f, FAULTS_RECHECK);
    sim->world.evicts = faults_has(f, FAULTS_EVICT);
    sim->world.ages = faults_has(f, FAULTS_AGES);
    sim->world.surveys = sim->world.rechecks || unconfirmed;
    if (faults_has(f, FAULTS_VALUES)) {
        if (faults_has(f, FAULTS_PACED)) {
            sim_maps_pace(&sim->maps, &sim->world, seed);
        }
        world_rules_add_values(&sim->world);
    }
    sim_maps_init(&sim->maps, clients, seed, faults_has(f, FAULTS_RESUME));
    clients->http = faults_has(f, FAULTS_HTTP);
    clients->compression = faults_has(f, FAULTS_COMPRESSION);
    clients->one_channel = faults_has(f, FAULTS_ONE_CHANNEL);
    sim->world.rules_change = faults_has(f, FAULTS_NAMESPACES);
    bridge_init(&sim->bridge,
                &sim->check,
                seed,
                faults_has(f, FAULTS_SINK) || unconfirmed,
                unconfirmed);
    sim_catalog_init(
        &sim->catalog, &sim->check, seed, faults_has(f, FAULTS_CATALOG));
    sim->copies = (struct sim_copies){.check = &sim->check, .random = seed};
    sim_resume_init(&sim->resume,
                    clients,
                    seed,
                    faults_has(f, FAULTS_RESUME) || sim->world.rechecks);
    sim_access_init(&sim->access, clients, &sim->resume, seed);
    sim_source_init(&sim->source,
                    clients,
                    seed,
                    faults_has(f, FAULTS_SOURCE),
                    faults_has(f, FAULTS_FAILOVER));
    sim_erase_init(&sim->erase, clients, seed, faults_has(f, FAULTS_ERASE));
    sim_readers_init(
        &sim->readers, clients, seed, faults_has(f, FAULTS_READERS));
    if (faults_has(f, FAULTS_DISTANCE)) {
        distance_choose(&sim->world);
    }
}

struct sim *sim_new(uint64_t seed, const struct sim_options *options)
{
    static const size_t sizes[] = {1, 2, 3, 3, 3, 4, 5, 5};
    struct sim *sim = calloc(1, sizeof(*sim));
    struct world_watcher watcher = {.context = sim,
                                    .started = on_started,
                                    .stopped = on_stopped,
                                    .state = on_state,
                                    .taken = on_taken,
                                    .offered = on_offered,
                                    .stored = on_stored,
                                    .trimmed = on_trimmed,
                                    .batch = on_batch,
                                    .skipped = on_skipped,
                                    .page = on_page,
                                    .scrubbed = on_scrubbed,
                                    .forgot = on_forgot,
                                    .surveyed = on_surveyed,
                                    .told = on_told,
                                    .forked = on_forked,
                                    .wrong = on_wrong};
    size_t count;
    uint64_t world_seed;
    uint64_t faults_seed;

    check(sim != NULL);
    excuses_begin_run(&sim->world);
    sim->options = *options;
    sim->seed = seed;
    sim->random = seed;
    sim->story = calloc(SIM_STORY_LINES, sizeof(sim->story[0]));
    check(sim->story != NULL);
    count = sizes[splitmix_below(&sim->random, 8)];
    world_seed = splitmix_next(&sim->random);
    faults_seed = splitmix_next(&sim->random);
    if (count > 3 &&
        (faults_draw(splitmix_next(&(uint64_t){faults_seed}), options->with) &
         FAULTS_BIT(RESUME)) != 0) {
        count += seed % 3; /* most nodes are then no home of a record */
    }
    count = options->nodes > 0 ? options->nodes : count;
    world_init(&sim->world, world_seed, count, &watcher);
    sim->world.traced = options->hashed;
    check_init(&sim->check, &sim->world, SIM_FACTS_MAX);
    sim->check.trace = options->trace;
    faults_init(&sim->faults,
                &sim->check,
                faults_seed,
                options->with,
                options->without);
    sim->faults.only = options->only;
    sim->faults.tell = on_told;
    sim->faults.context = sim;
    if (faults_has(&sim->faults, FAULTS_FILTERS)) {
        sim_filters_begin(&sim->check, seed);
    }
    clients_init(&sim->clients, &sim->world, &sim->check);
    add_features(sim);
    sim->publish_permille = 5 + splitmix_below(&sim->random, 200);
    if (options->far_ms > 0) {
        distance_set(&sim->world, options->far_ms, options->near_ms);
        sim->publish_permille = options->publish_permille;
    }
    sim->world.random ^= options->timing;
    return sim;
}

void sim_free(struct sim *sim)
{
    world_done(&sim->world);
    bridge_done(&sim->bridge);
    sim_catalog_done(&sim->catalog);
    sim_resume_done(&sim->resume);
    sim_source_done(&sim->source);
    sim_erase_done(&sim->erase);
    sim_access_done(&sim->access);
    sim_readers_done(&sim->readers);
    sim_maps_done(&sim->maps);
    clients_done(&sim->clients);
    check_done(&sim->check);
    faults_done(&sim->faults);
    free(sim->story);
    free(sim);
}

void sim_print_story(const struct sim *sim, size_t lines)
{
    size_t first = sim->story_count > lines ? sim->story_count - lines : 0;

    for (size_t i = first; i < sim->story_count; i++) {
        printf("# %s\n", sim->story[i % SIM_STORY_LINES]);
    }
}

void sim_print_counts(const struct sim *sim)
{
    printf("# %zu nodes, %" PRIu64 " events, %zu safe, %zu seen, %zu gaps, "
           "%zu links, %zu blocked, %" PRIu64 " ms\n",
           sim->world.count,
           sim->check.fact_count,
           sim->check.acknowledged,
           sim->check.seen,
           sim->check.gaps,
           sim->world.connections,
           sim->world.blocked,
           sim->world.now_ms);
    printf("# %" PRIu64 " connections of clients, %zu cursors taken on, %zu of "
           "them ahead of the node, %zu publishes repeated, %zu doubled, %zu "
           "records mended\n",
           sim->clients.connections,
           sim->clients.moved,
           sim->clients.behind,
           sim->check.repeated,
           sim->check.doubled,
           sim->world.mended);
    printf("# %zu events to the sink, %zu of them again, %zu gaps\n",
           sim->bridge.delivered,
           sim->bridge.repeated,
           sim->bridge.gap_count / 2);
    printf("# %zu changes of stacks\n", sim->catalog.change_count);
    printf("# %zu changes waited for copies, %zu got them\n",
           sim->copies.made_count,
           sim->copies.full_count);
    printf("# %zu resumes without cursors, %zu events again\n",
           sim->resume.resumed,
           sim->resume.repeated);
    printf("# %zu records of the source seen, %zu again, %zu gaps\n",
           sim->source.seen,
           sim->source.repeats,
           sim->source.gaps);
    printf("# %zu pages backwards, %zu batches, %zu ends\n",
           sim->readers.pages,
           sim->readers.batches,
           sim->readers.ends);
    printf("# %zu events in maps, %zu resets, %zu moves within a snapshot, %zu "
           "versions given, %zu removals forgotten\n",
           sim->check.folded,
           sim->maps.resets,
           sim->maps.moved,
           sim->check.versions_given,
           sim->check.forgotten);
    printf("# %zu events through filters, %zu paced updates, %zu exempt\n",
           sim->check.matched,
           sim->check.paced,
           sim->check.unpaced);
    printf("# %zu erasures\n", gone_erasure_count(&sim->check));
    printf("# %zu rechecks, %zu bans, %zu denials\n",
           sim->access.rechecks,
           sim->access.ban_count,
           sim->access.denials);
}
