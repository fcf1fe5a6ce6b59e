/* SPDX-License-Identifier: Apache-2.0 */
/* Whole clusters under faults: first everything rages, then it stops, and soon
 * all nodes have the same, nothing is lost, and every subscriber has seen all.
 *
 *     weir_sim                 the seeds of `make check`, in TAP; with
 *                              WEIR_TEST_BRIEF set, only the first few
 *     weir_sim --seed N        one seed, with its story
 *     weir_sim --seeds A-B     from A to B, or to the first that fails
 *     weir_sim --kinds         what kinds of faults there are
 * and with either:
 *     --nodes N    so many nodes, in place of what the seed says
 *     --steps N    so many simulated milliseconds of faults
 *     --without KIND[,KIND...]
 *                  faults that do not happen; all others do as before
 *     --trace      what happens, as it happens */
#include "base/check.h"
#include "base/splitmix.h"
#include "tests/sim/cluster_bridge.h"
#include "tests/sim/cluster_catalog.h"
#include "tests/sim/cluster_client.h"
#include "tests/sim/cluster_copies.h"
#include "tests/sim/cluster_distance.h"
#include "tests/sim/cluster_erase.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_faults.h"
#include "tests/sim/cluster_gone.h"
#include "tests/sim/cluster_map.h"
#include "tests/sim/cluster_reader.h"
#include "tests/sim/cluster_resume.h"
#include "tests/sim/cluster_source.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define SIM_SEEDS 300
#define SIM_SEEDS_SANITIZED 40 /* each takes ten times as long */
#define SIM_SEEDS_PER_LINE 20
#define SIM_VALUES_FIRST UINT64_C(1000000000000000000)
#define SIM_VALUES_SEEDS 40
#define SIM_FAILOVER_FIRST UINT64_C(500000000000000000)
#define SIM_FAILOVER_SEEDS 20
#define SIM_DISTANT_FIRST UINT64_C(250000000000000000)
#define SIM_DISTANT_SEEDS 40
#define SIM_RAGE_MS 40000
#define SIM_SETTLE_MS 120000
#define SIM_OVERHEAD_MS 25 /* of an acknowledgement between near nodes */
#define SIM_STEP_MS 10
#define SIM_FACTS_MAX 4000
#define SIM_STORY_LINES 4000
#define SIM_LINE_BYTES 160
#define SIM_LINES_SHOWN 60

struct options {
    size_t nodes; /* 0: as the seed says */
    uint64_t rage_ms;
    uint64_t without; /* as struct faults has it */
    bool trace;
    bool hashed; /* what happens, to compare it with another run */

    /* As distance_set() has them, and the load; 0: as the seed says. */
    uint64_t far_ms;
    uint64_t near_ms;
    uint64_t publish_permille;
};

struct sim {
    struct options options;
    uint64_t seed;
    uint64_t random;
    struct world world;
    struct check check;
    struct sim_clients clients;
    struct faults faults;
    struct sim_bridge bridge;
    struct sim_catalog catalog;
    struct sim_copies copies;
    struct sim_erase erase;
    struct sim_maps maps;
    struct sim_readers readers;
    struct sim_resume resume;
    struct sim_source source;
    struct distance_times times;
    uint64_t publish_permille;     /* a step and node */
    char (*story)[SIM_LINE_BYTES]; /* a ring */
    size_t story_count;
};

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

static void on_started(void *context, size_t node)
{
    struct sim *sim = context;

    check_started(&sim->check, node);
}

static void on_stopped(void *context, size_t node)
{
    struct sim *sim = context;

    tell(sim, "%zu: does not run any more", node);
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

static void on_stored(void *context, size_t node, int rc)
{
    struct sim *sim = context;

    (void)rc;
    check_stored(&sim->check, node);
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

static void on_page(void *context, size_t node, const struct log_page *page)
{
    gone_page(&((struct sim *)context)->check, node, page);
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

static bool good(const struct sim *sim)
{
    return sim->check.wrong[0] == '\0';
}

static void step(struct sim *sim)
{
    for (size_t i = 0; i < sim->world.count; i++) {
        if (splitmix_below(&sim->random, 1000) < sim->publish_permille) {
            clients_publish(&sim->clients, i);
        }
    }
    sim_source_step(&sim->source);
    world_run(&sim->world, sim->world.now_ms + SIM_STEP_MS);
    clients_step(&sim->clients);
    sim_catalog_step(&sim->catalog);
    if (sim->catalog.on) {
        sim_copies_step(&sim->copies, sim->catalog.calm);
    }
    bridge_step(&sim->bridge);
    sim_resume_step(&sim->resume);
    sim_erase_step(&sim->erase);
    sim_readers_step(&sim->readers);
    sim_maps_step(&sim->maps);
}

static void rage(struct sim *sim)
{
    uint64_t end_ms = sim->options.rage_ms;

    while (sim->world.now_ms < end_ms && good(sim)) {
        faults_strike(&sim->faults);
        step(sim);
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
    while (good(sim)) {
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
                   sim_source_settled(&sim->source, text) &&
                   sim_maps_settled(&sim->maps, text)) {
            tell(sim, "all is settled");
            return;
        }
        if (sim->world.now_ms >= end_ms) {
            check_wrong(&sim->check, "not settled: %s", text);
        }
        step(sim);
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
    for (size_t i = 0; good(sim) && i < 4 * sim->world.count; i++) {
        clients_publish(&sim->clients, i % sim->world.count);
    }
    settle(sim);
    for (uint64_t n = first; n <= sim->check.fact_count; n++) {
        if (sim->check.facts[n].fate != CHECK_SAFE &&
            !sim->check.facts[n].given_up) {
            check_wrong(&sim->check, "event %" PRIu64 " is not taken", n);
        }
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

static bool erases(uint64_t seed)
{
    return seed % 7 < 2;
}

static bool has_readers(uint64_t seed)
{
    return seed % 11 == 7;
}

/* All seeds from SIM_VALUES_FIRST on, and some of those of a swarm. Lower ones
 * stay as they are, because tests/sim/faults names them. */
static bool keeps_values(uint64_t seed)
{
    return seed >= SIM_VALUES_FIRST || (seed > UINT32_MAX && seed % 13 < 2);
}

/* The seeds from SIM_FAILOVER_FIRST up to those. */
static bool fails_over(uint64_t seed)
{
    return seed >= SIM_FAILOVER_FIRST && seed < SIM_VALUES_FIRST;
}

/* The seeds from SIM_DISTANT_FIRST up to those. */
static bool is_distant(uint64_t seed)
{
    return seed >= SIM_DISTANT_FIRST && seed < SIM_FAILOVER_FIRST;
}

static void leave_out(struct sim *sim, uint64_t kinds)
{
    bool values = keeps_values(sim->seed) && (kinds >> FAULTS_LATEST & 1) == 0;
    bool resumes =
        (sim->seed % 3 == 2 || values) && (kinds >> FAULTS_RESUME & 1) == 0;

    if (values) {
        kinds |= 1 << FAULTS_BRIDGE; /* its checks expect every event */
        world_rules_add_values(&sim->world);
    }
    sim_maps_init(&sim->maps, &sim->clients, sim->seed, resumes);
    sim->faults.without = kinds;
    sim->faults.storm &= (kinds >> FAULTS_STORM & 1) == 0;
    sim->clients.http = (kinds >> FAULTS_HTTP & 1) == 0;
    sim->clients.compression = (kinds >> FAULTS_COMPRESSION & 1) == 0;
    sim->world.rules_change &= (kinds >> FAULTS_NAMESPACES & 1) == 0;
    bridge_init(&sim->bridge,
                &sim->check,
                sim->seed,
                sim->seed % 4 == 3 && (kinds >> FAULTS_BRIDGE & 1) == 0);
    sim_catalog_init(&sim->catalog,
                     &sim->check,
                     sim->seed,
                     sim->seed % 5 == 1 && (kinds >> FAULTS_CATALOG & 1) == 0);
    sim->copies =
        (struct sim_copies){.check = &sim->check, .random = sim->seed};
    sim_resume_init(&sim->resume, &sim->clients, sim->seed, resumes);
    sim_source_init(&sim->source,
                    &sim->clients,
                    sim->seed,
                    (sim->seed % 4 == 0 || fails_over(sim->seed)) &&
                        (kinds >> FAULTS_SOURCE & 1) == 0,
                    fails_over(sim->seed));
    sim_erase_init(&sim->erase,
                   &sim->clients,
                   sim->seed,
                   erases(sim->seed) && (kinds >> FAULTS_ERASE & 1) == 0);
    sim_readers_init(&sim->readers,
                     &sim->clients,
                     sim->seed,
                     has_readers(sim->seed) &&
                         (kinds >> FAULTS_READERS & 1) == 0);
}

static struct sim *sim_run(uint64_t seed, const struct options *options)
{
    static const size_t sizes[] = {1, 2, 3, 3, 3, 4, 5, 5};
    struct sim *sim = calloc(1, sizeof(*sim));
    struct world_watcher watcher = {.context = sim,
                                    .started = on_started,
                                    .stopped = on_stopped,
                                    .state = on_state,
                                    .taken = on_taken,
                                    .stored = on_stored,
                                    .batch = on_batch,
                                    .skipped = on_skipped,
                                    .page = on_page,
                                    .scrubbed = on_scrubbed,
                                    .forgot = on_forgot,
                                    .surveyed = on_surveyed,
                                    .told = on_told,
                                    .wrong = on_wrong};
    size_t count;

    check(sim != NULL);
    excuses_begin_run();
    sim->options = *options;
    sim->seed = seed;
    sim->random = seed;
    sim->story = calloc(SIM_STORY_LINES, sizeof(sim->story[0]));
    check(sim->story != NULL);
    count = sizes[splitmix_below(&sim->random, 8)];
    count = options->nodes > 0 ? options->nodes : count;
    world_init(&sim->world, splitmix_next(&sim->random), count, &watcher);
    sim->world.traced = options->hashed;
    check_init(&sim->check, &sim->world, SIM_FACTS_MAX);
    sim->check.trace = options->trace;
    clients_init(&sim->clients, &sim->world, &sim->check);
    faults_init(
        &sim->faults, &sim->world, &sim->check, splitmix_next(&sim->random));
    leave_out(sim, options->without);
    sim->faults.tell = on_told;
    sim->faults.context = sim;
    sim->publish_permille = 5 + splitmix_below(&sim->random, 200);
    if (options->far_ms > 0) {
        distance_set(&sim->world, options->far_ms, options->near_ms);
        sim->publish_permille = options->publish_permille;
        sim->clients.one_channel = true;
    } else if (is_distant(seed)) {
        distance_choose(&sim->world);
        sim->clients.one_channel = seed % 2 == 0; /* more events to order */
    }
    begin(sim);
    rage(sim);
    if (good(sim)) {
        heal(sim);
    }
    if (good(sim)) {
        go_on(sim);
    }
    if (good(sim)) {
        check_nothing_lost(&sim->check);
    }
    return sim;
}

static void sim_free(struct sim *sim)
{
    world_done(&sim->world);
    bridge_done(&sim->bridge);
    sim_catalog_done(&sim->catalog);
    sim_resume_done(&sim->resume);
    sim_source_done(&sim->source);
    sim_erase_done(&sim->erase);
    sim_readers_done(&sim->readers);
    sim_maps_done(&sim->maps);
    clients_done(&sim->clients);
    check_done(&sim->check);
    faults_done(&sim->faults);
    free(sim->story);
    free(sim);
}

static void print_story(const struct sim *sim, size_t lines)
{
    size_t first = sim->story_count > lines ? sim->story_count - lines : 0;

    for (size_t i = first; i < sim->story_count; i++) {
        printf("# %s\n", sim->story[i % SIM_STORY_LINES]);
    }
}

/* Whether the seed holds; else says how to see it again, and what happened. */
static bool seed_holds(uint64_t seed, const struct options *options)
{
    struct sim *sim = sim_run(seed, options);
    bool holds = good(sim);

    if (!holds) {
        printf("# tests/sim/weir_sim --seed %" PRIu64 "\n", seed);
        print_story(sim, SIM_LINES_SHOWN);
        printf("# %s\n", sim->check.wrong);
    }
    sim_free(sim);
    return holds;
}

static int run_one(uint64_t seed, const struct options *options)
{
    struct sim *sim = sim_run(seed, options);
    bool holds = good(sim);

    if (!options->trace) {
        print_story(sim, SIM_STORY_LINES);
    }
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
    printf("# %zu erasures\n", gone_erasure_count(&sim->check));
    printf("# %s, trace %016" PRIx64 "\n",
           holds ? "all is well" : sim->check.wrong,
           sim->world.trace);
    sim_free(sim);
    return holds ? EXIT_SUCCESS : EXIT_FAILURE;
}

static bool range_holds(uint64_t first,
                        uint64_t last,
                        const struct options *options)
{
    while (first <= last && seed_holds(first, options)) {
        first++;
    }
    return first > last;
}

static bool repeats(uint64_t seed)
{
    const struct options options = {.rage_ms = SIM_RAGE_MS, .hashed = true};
    struct sim *first = sim_run(seed, &options);
    struct sim *second = sim_run(seed, &options);
    struct sim *other = sim_run(seed + 1, &options);
    bool same = first->world.trace == second->world.trace &&
                first->world.trace != other->world.trace;

    sim_free(first);
    sim_free(second);
    sim_free(other);
    return same;
}

/* Without faults, whether a node's median acknowledgement takes at most so many
 * tenths of `far_ms`, besides the syncs and the random delays. */
static bool acknowledges_within(struct options options,
                                size_t node,
                                uint64_t tenths)
{
    static const uint64_t loads[] = {40, 300};
    bool holds = true;

    options.rage_ms = SIM_RAGE_MS / 2;
    options.without = UINT64_MAX;
    for (size_t i = 0; i < sizeof(loads) / sizeof(loads[0]); i++) {
        struct sim *sim;
        uint64_t median_ms;

        options.publish_permille = loads[i];
        sim = sim_run(1, &options);
        median_ms = distance_median_ms(&sim->times, node);
        printf("# node %zu of %zu, %" PRIu64 " and %" PRIu64
               " ms apart: %" PRIu64 " ms %s\n",
               node,
               options.nodes,
               options.far_ms,
               options.near_ms,
               median_ms,
               sim->check.wrong);
        holds = holds && good(sim) &&
                median_ms <= options.far_ms * tenths / 10 + SIM_OVERHEAD_MS;
        sim_free(sim);
    }
    return holds;
}

static int number;
static bool failed;

static void report(bool holds, const char *name)
{
    printf("%s %d - %s\n", holds ? "ok" : "not ok", ++number, name);
    fflush(stdout);
    failed = failed || !holds;
}

/* The seeds that once failed: a number a line, then why. Each also runs
 * without the kinds of faults that may have come after it, and with erasures,
 * readers and values if it has those. One from SIM_DISTANT_FIRST on runs only
 * as it is. */
static bool kept_hold(const struct options *options)
{
    const char *top = getenv("top_srcdir");
    struct options before = *options;
    char path[4096];
    char line[256];
    bool holds = true;
    FILE *file;

    snprintf(path, sizeof(path), "%s/tests/sim/seeds", top ? top : ".");
    file = fopen(path, "r");
    if (file == NULL) {
        printf("# cannot read '%s'\n", path);
        return false;
    }
    while (fgets(line, sizeof(line), file) != NULL) {
        if (line[0] >= '0' && line[0] <= '9') {
            uint64_t seed = strtoull(line, NULL, 10);

            if (seed >= SIM_DISTANT_FIRST) {
                holds = seed_holds(seed, options) && holds;
                continue;
            }
            before.without = UINT64_MAX << FAULTS_REPLACE;
            holds = seed_holds(seed, &before) && holds;
            before.without = UINT64_MAX << FAULTS_HTTP;
            holds = seed_holds(seed, &before) && holds;
            before.without = UINT64_MAX << FAULTS_BRIDGE;
            holds = seed_holds(seed, &before) && holds;
            before.without = UINT64_MAX << FAULTS_READERS;
            holds = (!erases(seed) || seed_holds(seed, &before)) && holds;
            before.without = UINT64_MAX << FAULTS_LATEST;
            holds = (!has_readers(seed) || seed_holds(seed, &before)) && holds;
            holds = (!keeps_values(seed) || seed_holds(seed, options)) && holds;
        }
    }
    fclose(file);
    return holds;
}

static void report_distance(const struct options *options, uint64_t seeds)
{
    const struct options two = {.nodes = 2, .far_ms = 80, .near_ms = 80};
    const struct options three = {.nodes = 3, .far_ms = 150, .near_ms = 150};
    const struct options uneven = {.nodes = 3, .far_ms = 150};

    report(
        range_holds(SIM_DISTANT_FIRST + 1, SIM_DISTANT_FIRST + seeds, options),
        "distant nodes keep the order, also beside an earlier release");
    report(acknowledges_within(two, 0, 10) && acknowledges_within(three, 0, 10),
           "equally distant nodes acknowledge in one round trip");
    report(acknowledges_within(uneven, 0, 21) &&
               acknowledges_within(uneven, 1, 0),
           "a lone distant node needs two, and does not delay the others");
}

static int run_all(const struct options *options)
{
    const char *sanitizers = getenv("sanitizers");
    bool sanitized = sanitizers != NULL && sanitizers[0] != '\0';
    uint64_t seeds = sanitized ? SIM_SEEDS_SANITIZED : SIM_SEEDS;
    bool brief = getenv("WEIR_TEST_BRIEF") != NULL;
    char name[SIM_LINE_BYTES];

    seeds = brief ? SIM_SEEDS_PER_LINE : seeds;
    printf("1..%" PRIu64 "\n", seeds / SIM_SEEDS_PER_LINE + (brief ? 6 : 7));
    report(repeats(1), "the same seed gives the same trace");
    if (!brief) {
        report(kept_hold(options), "seeds that once failed");
    }
    for (uint64_t seed = 1; seed <= seeds; seed += SIM_SEEDS_PER_LINE) {
        uint64_t last = seed + SIM_SEEDS_PER_LINE - 1;

        snprintf(name,
                 sizeof(name),
                 "nothing is lost, twice or hidden: seeds %" PRIu64
                 " to %" PRIu64,
                 seed,
                 last);
        report(range_holds(seed, last, options), name);
    }
    seeds = brief || sanitized ? SIM_VALUES_SEEDS / 8 : SIM_VALUES_SEEDS;
    report(range_holds(SIM_VALUES_FIRST + 1, SIM_VALUES_FIRST + seeds, options),
           "all readers of values end with the same map");
    seeds = brief || sanitized ? SIM_FAILOVER_SEEDS / 5 : SIM_FAILOVER_SEEDS;
    report(range_holds(
               SIM_FAILOVER_FIRST + 1, SIM_FAILOVER_FIRST + seeds, options),
           "sources continue after failovers that lose records");
    report_distance(options,
                    brief || sanitized ? SIM_DISTANT_SEEDS / 8
                                       : SIM_DISTANT_SEEDS);
    return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

static int usage(void)
{
    fputs("usage: weir_sim [--seed N | --seeds A-B] [--nodes N] [--steps N] "
          "[--without KIND[,KIND...]] [--trace]\n"
          "       weir_sim --kinds\n",
          stderr);
    return 2;
}

static int print_kinds(void)
{
    for (size_t i = 0; faults_name(i) != NULL; i++) {
        puts(faults_name(i));
    }
    return EXIT_SUCCESS;
}

/* Names of kinds, with commas between them. */
static bool parse_kinds(const char *names, uint64_t *ret)
{
    *ret = 0;
    while (*names != '\0') {
        size_t len = strcspn(names, ",");
        size_t kind = 0;

        while (
            faults_name(kind) != NULL &&
            !bytes_equal(bytes_text(faults_name(kind)), bytes_of(names, len))) {
            kind++;
        }
        if (faults_name(kind) == NULL) {
            return false;
        }
        *ret |= UINT64_C(1) << kind;
        names += len + (names[len] == ',');
    }
    return true;
}

int main(int argc, char **argv)
{
    struct options options = {.rage_ms = SIM_RAGE_MS};
    const char *seed = NULL;
    const char *seeds = NULL;
    char *end;

    check(sodium_init() >= 0 && atexit(excuses_print) == 0);
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--trace") == 0) {
            options.trace = true;
        } else if (strcmp(argv[i], "--kinds") == 0) {
            return print_kinds();
        } else if (i + 1 == argc) {
            return usage();
        } else if (strcmp(argv[i], "--seed") == 0) {
            seed = argv[++i];
        } else if (strcmp(argv[i], "--seeds") == 0) {
            seeds = argv[++i];
        } else if (strcmp(argv[i], "--nodes") == 0) {
            options.nodes = strtoull(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--steps") == 0) {
            options.rage_ms = strtoull(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--without") == 0) {
            if (!parse_kinds(argv[++i], &options.without)) {
                return usage();
            }
        } else {
            return usage();
        }
    }
    if (options.nodes > WORLD_NODES_MAX) {
        return usage();
    }
    if (seed != NULL) {
        options.hashed = true;
        return run_one(strtoull(seed, NULL, 10), &options);
    }
    if (seeds != NULL) {
        uint64_t first = strtoull(seeds, &end, 10);
        uint64_t last = *end == '-' ? strtoull(end + 1, NULL, 10) : first;

        return range_holds(first, last, &options) ? EXIT_SUCCESS : EXIT_FAILURE;
    }
    return run_all(&options);
}
