/* SPDX-License-Identifier: Apache-2.0 */
/* Memberships under faults: first everything rages, then it stops, and soon all
 * that live must believe the same, and the truth.
 *
 *     membership_sim               the seeds of `make check`, in TAP
 *     membership_sim --seed N      one seed, with its story
 *     membership_sim --seeds N M   from N to M */
#include "base/check.h"
#include "tests/lib/tap.h"
#include "tests/sim/membership_world.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define SIM_SEEDS 1000
#define SIM_SEEDS_PER_LINE 100
#define SIM_NODES_MIN 2
#define SIM_NODES_MAX 12
#define SIM_RAGE_MS 60000
#define SIM_HEAL_MS 120000 /* by then they must agree */
#define SIM_CHECK_MS 500
#define SIM_STORY_LINES 400
#define SIM_LINE_BYTES 128
#define SIM_LINES_SHOWN 60

/* Seeds that once failed: a goodbye that was told but not reported. */
static const uint64_t failed_once[] = {5, 54};

struct sim {
    struct world world;
    enum gossip_state told[SIM_NODES_MAX][SIM_NODES_MAX]; /* by events */
    bool must_have_left[SIM_NODES_MAX];
    char story[SIM_STORY_LINES][SIM_LINE_BYTES]; /* a ring */
    size_t story_count;
    char wrong[SIM_LINE_BYTES]; /* what is; empty: nothing */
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
}

#define WRONG(sim, ...)                                                    \
    ((sim)->wrong[0] == '\0'                                               \
         ? (void)snprintf((sim)->wrong, sizeof((sim)->wrong), __VA_ARGS__) \
         : (void)0)

static size_t node_of(const struct world *w, uint64_t id)
{
    size_t i = 0;

    while (w->nodes[i].id != id) {
        i++;
        check(i < w->count);
    }
    return i;
}

/* Events tell a story that holds together. */
static void check_event(struct sim *sim,
                        size_t observer,
                        size_t node,
                        enum membership_event_kind kind)
{
    enum gossip_state *told = &sim->told[observer][node];
    enum gossip_state was = *told;
    bool was_live = was == GOSSIP_ALIVE || was == GOSSIP_SUSPECT;
    bool good = false;

    switch (kind) {
    case MEMBERSHIP_JOINED:
        good = was == 0 || was == GOSSIP_FORGOTTEN;
        *told = GOSSIP_ALIVE;
        break;
    case MEMBERSHIP_RETURNED:
        good = was == GOSSIP_DEAD || was == GOSSIP_LEFT;
        *told = GOSSIP_ALIVE;
        break;
    case MEMBERSHIP_SUSPECTED:
        good = was == GOSSIP_ALIVE;
        *told = GOSSIP_SUSPECT;
        break;
    case MEMBERSHIP_CLEARED:
        good = was == GOSSIP_SUSPECT;
        *told = GOSSIP_ALIVE;
        break;
    case MEMBERSHIP_MOVED:
        good = was_live;
        *told = GOSSIP_ALIVE;
        break;
    case MEMBERSHIP_DIED:
        good = was != GOSSIP_DEAD;
        *told = GOSSIP_DEAD;
        break;
    case MEMBERSHIP_LEFT:
        good = was != GOSSIP_LEFT;
        *told = GOSSIP_LEFT;
        break;
    case MEMBERSHIP_FORGOTTEN:
    case MEMBERSHIP_RIVAL:
    case MEMBERSHIP_FULL:
    case MEMBERSHIP_REFUSED:
    case MEMBERSHIP_SEEDS_WANTED:
    case MEMBERSHIP_GONE:
        break;
    }
    if (!good) {
        WRONG(sim,
              "node %zu was told that %zu %s, which was %d",
              observer,
              node,
              membership_event_name(kind),
              (int)was);
    }
}

static void notice(void *context,
                   size_t observer,
                   const struct membership_event *event)
{
    struct sim *sim = context;
    size_t node;

    if (event->member == NULL) {
        return;
    }
    node = node_of(&sim->world, event->member->id);
    tell(sim,
         "%zu: %zu %s (incarnation +%" PRIu64 ")",
         observer,
         node,
         membership_event_name(event->kind),
         event->member->incarnation - event->member->started_ms);
    check_event(sim, observer, node, event->kind);
}

static void start(struct sim *sim, size_t node, bool keep, bool move)
{
    memset(sim->told[node], 0, sizeof(sim->told[node]));
    sim->must_have_left[node] = false;
    world_start(&sim->world, node, keep, move);
    tell(sim,
         "node %zu starts%s%s",
         node,
         keep ? ", with its table" : "",
         move ? ", elsewhere" : "");
}

static void partition(struct sim *sim)
{
    struct world *w = &sim->world;
    uint64_t side = world_below(w, UINT64_C(1) << w->count);
    bool one_way = world_below(w, 3) == 0;

    tell(sim, "partition %" PRIx64 "%s", side, one_way ? ", one way" : "");
    for (size_t from = 0; from < w->count; from++) {
        for (size_t to = 0; to < w->count; to++) {
            bool from_in = side >> from & 1;
            bool to_in = side >> to & 1;

            world_cut(w, from, to, from_in != to_in && (!one_way || from_in));
        }
    }
}

static void disturb(struct sim *sim)
{
    struct world *w = &sim->world;
    size_t node = world_below(w, w->count);
    bool runs = world_runs(w, node);

    switch (world_below(w, 8)) {
    case 0:
    case 1:
        if (runs) {
            tell(sim, "node %zu crashes", node);
            world_crash(w, node);
        }
        break;
    case 2:
    case 3:
        if (!runs) {
            start(sim, node, world_below(w, 2) != 0, world_below(w, 3) == 0);
        }
        break;
    case 4:
        if (runs && world_below(w, 2) == 0) {
            tell(sim, "node %zu leaves", node);
            world_leave(w, node);
        }
        break;
    case 5:
        partition(sim);
        break;
    case 6:
        tell(sim, "the network heals");
        world_heal(w);
        w->faults.loss_permille = (unsigned)world_below(w, 200);
        w->faults.double_permille = (unsigned)world_below(w, 100);
        w->faults.delay_max_ms = 1 + world_below(w, 400);
        break;
    default:
        if (runs) {
            uint64_t ms = world_below(w, 20000);

            tell(sim, "node %zu stops for %" PRIu64 " ms", node, ms);
            world_pause(w, node, ms);
        }
        break;
    }
}

static void rage(struct sim *sim)
{
    struct world *w = &sim->world;

    for (size_t i = 0; i < w->count; i++) {
        start(sim, i, false, false);
        if (world_below(w, 2) == 0) {
            world_run(w, w->now_ms + world_below(w, 2000));
        }
    }
    while (w->now_ms < SIM_RAGE_MS && sim->wrong[0] == '\0') {
        disturb(sim);
        world_run(w, w->now_ms + 1 + world_below(w, 4000));
    }
}

/* Who left, and somebody knows it: nobody may end up thinking that it died. */
static void note_goodbyes(struct sim *sim)
{
    const struct world *w = &sim->world;

    for (size_t observer = 0; observer < w->count; observer++) {
        for (size_t node = 0; node < w->count; node++) {
            const struct gossip_member *member =
                world_runs(w, observer)
                    ? membership_find(w->nodes[observer].membership,
                                      w->nodes[node].id)
                    : NULL;

            if (!world_runs(w, node) && member != NULL &&
                member->state == GOSSIP_LEFT &&
                member->run == w->nodes[node].run) {
                sim->must_have_left[node] = true;
            }
        }
    }
}

static bool is_right(const struct sim *sim, size_t observer, size_t node)
{
    const struct world *w = &sim->world;
    enum gossip_state belief = world_belief(w, observer, node);

    if (sim->told[observer][node] != belief && observer != node) {
        return false;
    }
    if (world_runs(w, node)) {
        const struct gossip_member *member =
            membership_find(w->nodes[observer].membership, w->nodes[node].id);

        return belief == GOSSIP_ALIVE && member->run == w->nodes[node].run &&
               gossip_address_equal(&member->address, &w->nodes[node].address);
    }
    return belief == GOSSIP_LEFT ||
           (belief == GOSSIP_DEAD && !sim->must_have_left[node]) ||
           /* Never met by any that live: its table was lost with it. */
           belief == 0;
}

/* What is not as it should be in `wrong`; empty: all agree. */
static bool all_agree(const struct sim *sim, char wrong[SIM_LINE_BYTES])
{
    const struct world *w = &sim->world;
    uint64_t digest = 0;

    for (size_t observer = 0; observer < w->count; observer++) {
        const struct membership *m = w->nodes[observer].membership;

        if (m == NULL) {
            continue;
        }
        for (size_t node = 0; node < w->count; node++) {
            if (!is_right(sim, observer, node)) {
                snprintf(wrong,
                         SIM_LINE_BYTES,
                         "node %zu believes %d of %zu, which %s",
                         observer,
                         (int)world_belief(w, observer, node),
                         node,
                         world_runs(w, node) ? "lives" : "does not run");
                return false;
            }
        }
        if (digest != 0 && membership_digest(m) != digest) {
            snprintf(wrong, SIM_LINE_BYTES, "digests differ");
            return false;
        }
        digest = membership_digest(m);
    }
    return true;
}

static void heal(struct sim *sim)
{
    struct world *w = &sim->world;
    uint64_t end_ms = w->now_ms + SIM_HEAL_MS;
    char wrong[SIM_LINE_BYTES];

    tell(sim, "all faults end");
    world_heal(w);
    w->faults.delay_max_ms = 3;
    /* One of the seeds has to be there, or those that moved are not found. */
    if (!world_runs(w, 0)) {
        start(sim, 0, false, false);
    }
    note_goodbyes(sim);
    while (!all_agree(sim, wrong)) {
        if (w->now_ms >= end_ms) {
            WRONG(sim, "%s", wrong);
            return;
        }
        world_run(w, w->now_ms + SIM_CHECK_MS);
    }
    tell(sim, "all agree");
    /* It stays so. */
    world_run(w, w->now_ms + 20000);
    if (!all_agree(sim, wrong)) {
        tell(sim, "agreement is lost");
        WRONG(sim, "%s", wrong);
    }
}

static struct sim *sim_new(uint64_t seed)
{
    struct sim *sim = calloc(1, sizeof(*sim));
    struct membership_settings settings = membership_settings_default;
    uint64_t random = seed;
    size_t count;

    check(sim != NULL);
    settings.reach_interval_ms = 5000;
    settings.sync_interval_ms = 10000;
    settings.join_retry_max_ms = 5000;
    world_init(&sim->world, seed, SIM_NODES_MAX, &settings);
    random = world_below(&sim->world, SIM_NODES_MAX - SIM_NODES_MIN + 1);
    count = SIM_NODES_MIN + random;
    world_done(&sim->world);
    world_init(&sim->world, seed, count, &settings);
    sim->world.notice = notice;
    sim->world.context = sim;
    return sim;
}

static void sim_free(struct sim *sim)
{
    world_done(&sim->world);
    free(sim);
}

static struct sim *sim_run(uint64_t seed)
{
    struct sim *sim = sim_new(seed);

    rage(sim);
    if (sim->wrong[0] == '\0') {
        heal(sim);
    }
    return sim;
}

static void print_story(const struct sim *sim, size_t lines)
{
    size_t first = sim->story_count > lines ? sim->story_count - lines : 0;

    for (size_t i = first; i < sim->story_count; i++) {
        printf("# %s\n", sim->story[i % SIM_STORY_LINES]);
    }
}

/* Whether the seed holds; else says how to see it again, and what happened. */
static bool seed_holds(uint64_t seed)
{
    struct sim *sim = sim_run(seed);
    bool good = sim->wrong[0] == '\0';

    if (!good) {
        printf("# tests/sim/membership_sim --seed %" PRIu64 "\n", seed);
        print_story(sim, SIM_LINES_SHOWN);
        printf("# %s\n", sim->wrong);
    }
    sim_free(sim);
    return good;
}

static int run_one(uint64_t seed)
{
    struct sim *sim = sim_run(seed);
    bool good = sim->wrong[0] == '\0';

    print_story(sim, SIM_STORY_LINES);
    printf("# %s, trace %016" PRIx64 "\n",
           good ? "all is well" : sim->wrong,
           sim->world.trace);
    sim_free(sim);
    return good ? EXIT_SUCCESS : EXIT_FAILURE;
}

static bool range_holds(uint64_t first, uint64_t last)
{
    bool good = true;

    for (uint64_t seed = first; seed <= last; seed++) {
        good = seed_holds(seed) && good;
    }
    return good;
}

static bool repeats(uint64_t seed)
{
    struct sim *first = sim_run(seed);
    struct sim *second = sim_run(seed);
    struct sim *other = sim_run(seed + 1);
    bool good = first->world.trace == second->world.trace &&
                first->world.trace != other->world.trace;

    sim_free(first);
    sim_free(second);
    sim_free(other);
    return good;
}

static int number;
static bool failed;

static void report(bool good, const char *name)
{
    printf("%s %d - %s\n", good ? "ok" : "not ok", ++number, name);
    fflush(stdout);
    failed = failed || !good;
}

int main(int argc, char **argv)
{
    unsigned seeds = tap_size(SIM_SEEDS_PER_LINE, SIM_SEEDS);
    char name[SIM_LINE_BYTES];

    if (argc == 3 && strcmp(argv[1], "--seed") == 0) {
        return run_one(strtoull(argv[2], NULL, 10));
    }
    if (argc == 4 && strcmp(argv[1], "--seeds") == 0) {
        return range_holds(strtoull(argv[2], NULL, 10),
                           strtoull(argv[3], NULL, 10))
                   ? EXIT_SUCCESS
                   : EXIT_FAILURE;
    }
    printf("1..%u\n", seeds / SIM_SEEDS_PER_LINE + 2);
    report(repeats(1), "the same seed gives the same trace");
    for (uint64_t seed = 1; seed <= seeds; seed += SIM_SEEDS_PER_LINE) {
        uint64_t last = seed + SIM_SEEDS_PER_LINE - 1;

        snprintf(name,
                 sizeof(name),
                 "all agree after the heal: seeds %" PRIu64 " to %" PRIu64,
                 seed,
                 last);
        report(range_holds(seed, last), name);
    }
    {
        bool good = true;

        for (size_t i = 0; i < sizeof(failed_once) / sizeof(uint64_t); i++) {
            good = seed_holds(failed_once[i]) && good;
        }
        report(good, "seeds that once failed");
    }
    return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
