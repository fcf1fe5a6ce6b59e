/* SPDX-License-Identifier: Apache-2.0 */
/* Whole clusters in simulated time (cluster_run.h).
 *
 *     weir_sim                  all scenarios and profiles, in TAP; with
 *                               WEIR_TEST_BRIEF set, only their first seeds
 *     weir_sim --scenario NAME  one script (scenario.h), with its regular seeds
 *     weir_sim --profile NAME   the regular seeds of one row of `profiles`
 *     weir_sim --list           all of those, as options
 *     weir_sim --kinds          the kinds of faults and features
 *
 * These choose other seeds, also for a scenario or profile:
 *
 *     --seed N                  one seed, with its story
 *     --seeds A-B               from A to B, or to the first that fails
 *
 * and these change the runs:
 *
 *     --with KIND[,KIND...]     kinds that every run has; a seed draws the rest
 *     --without KIND[,KIND...]  kinds that no run has; the rest is unchanged
 *     --only FAULT[,FAULT...]   no faults but these, which the story names, as
 *                               in crash:2; "none" for none
 *     --timing N                the same faults with other small delays
 *     --nodes N                 so many nodes, in place of what the seed says
 *     --steps N                 so many simulated milliseconds of faults
 *     --trace                   print what happens, as it happens */
#include "base/check.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/scenario.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define SIM_RAGE_MS 40000
#define SIM_OVERHEAD_MS 25 /* of an acknowledgement between near nodes */
#define SIM_LINES_SHOWN 60
#define SIM_SCENARIO_SEEDS 20
#define SIM_DRAWS 5000

/* Under a sanitizer a seed takes ten times as long, so fewer of them run. */
#define SIM_SANITIZED_ONE_IN 6
#define SIM_BRIEF_ONE_IN 5

/* No two profiles share a seed, which would give them the same faults. */
#define SIM_PROFILE_SEEDS_MAX 1000

/* These replace the ordinary sink, events and subscribes, which other profiles
 * test. */
#define SIM_REPLACING                                                      \
    (FAULTS_BIT(UNCONFIRMED) | FAULTS_BIT(RECHECK) | FAULTS_BIT(FILTERS) | \
     FAULTS_BIT(PACED))

static const struct profile {
    const char *name;
    uint64_t with;
    uint64_t seeds;
    const char *sentence;
} profiles[] = {
    {"any", 0, 80, "no event is lost, repeated or hidden"},
    {"sink", FAULTS_BIT(SINK), 20, "a sink gets every event in order"},
    {"catalog", FAULTS_BIT(CATALOG), 20, "all nodes apply each change whole"},
    {"resume", FAULTS_BIT(RESUME), 20, "clients resume without cursors"},
    {"source", FAULTS_BIT(SOURCE), 20, "a source's records arrive once"},
    {"failover",
     FAULTS_BIT(FAILOVER),
     20,
     "sources continue after failovers that lose records"},
    {"erase", FAULTS_BIT(ERASE), 20, "erased and expired events stay gone"},
    {"readers", FAULTS_BIT(READERS), 20, "pages and batches are complete"},
    {"values",
     FAULTS_BIT(VALUES),
     20,
     "all readers of values end with the same map"},
    {"distance",
     FAULTS_BIT(DISTANCE) | FAULTS_BIT(ONE_CHANNEL),
     20,
     "distant nodes keep the order"},
    {"paced",
     FAULTS_BIT(PACED) | FAULTS_BIT(VALUES),
     12,
     "paced readers keep their intervals, and end with the same map"},
    {"unconfirmed",
     FAULTS_BIT(UNCONFIRMED),
     8,
     "each event is received or posted"},
    {"recheck",
     FAULTS_BIT(RECHECK),
     8,
     "a recheck stops denied readers, and others miss nothing"},
    {"evict", FAULTS_BIT(EVICT), 10, "a full log reports what it evicts"},
    {"ages",
     FAULTS_BIT(AGES) | FAULTS_BIT(VALUES),
     10,
     "values expire for all readers, and not early"},
    {"filters",
     FAULTS_BIT(FILTERS) | FAULTS_BIT(READERS) | FAULTS_BIT(RESUME),
     12,
     "filtered readers get exactly the events that match"},
};

#define PROFILE_COUNT (sizeof(profiles) / sizeof(profiles[0]))

/* Runs that differ only in their seeds. */
struct series {
    struct sim_options options;
    uint64_t first;
    uint64_t count;
};

static struct series series_of_scenario(const struct scenario *s)
{
    return (struct series){.options = {.nodes = s->nodes,
                                       .with = s->with,
                                       .without = ~s->with,
                                       .scenario = s},
                           .first = 1,
                           .count = SIM_SCENARIO_SEEDS};
}

static struct series series_of_profile(size_t i)
{
    return (struct series){
        .options = {.rage_ms = SIM_RAGE_MS,
                    .with = profiles[i].with,
                    .without = SIM_REPLACING & ~profiles[i].with},
        .first = 1 + i * SIM_PROFILE_SEEDS_MAX,
        .count = profiles[i].seeds};
}

static struct sim *sim_run(uint64_t seed, const struct sim_options *options)
{
    struct sim *sim = sim_new(seed, options);

    if (options->scenario != NULL) {
        scenario_play(sim);
    } else {
        sim_rage(sim);
    }
    sim_finish(sim);
    return sim;
}

static void print_kinds(const char *before, uint64_t kinds)
{
    for (size_t i = 0; faults_name(i) != NULL; i++) {
        if ((kinds >> i & 1) != 0) {
            printf("%s%s", before, faults_name(i));
            before = ",";
        }
    }
}

static void print_command(uint64_t seed, const struct sim_options *o)
{
    printf("# tests/sim/weir_sim --seed %" PRIu64, seed);
    if (o->timing > 0) {
        printf(" --timing %" PRIu64, o->timing);
    }
    if (o->scenario != NULL) {
        printf(" --scenario %s\n", o->scenario->name);
        return;
    }
    print_kinds(" --with ", o->with);
    print_kinds(" --without ", o->without);
    if (o->only != NULL) {
        printf(" --only %s", o->only[0] != '\0' ? o->only : "none");
    }
    if (o->nodes > 0 || o->rage_ms != SIM_RAGE_MS) {
        printf(" --nodes %zu --steps %" PRIu64, o->nodes, o->rage_ms);
    }
    putchar('\n');
}

/* tests/sim/planted and tests/sim/swarm read this line. */
static void print_failure(const struct sim *sim)
{
    printf("# failed: %s\n", sim->check.wrong);
}

/* Stops at the first seed that fails, and says how to see it again. */
static bool series_holds(const struct series *s)
{
    bool holds = true;

    for (uint64_t i = 0; holds && i < s->count; i++) {
        struct sim *sim = sim_run(s->first + i, &s->options);

        holds = sim_good(sim);
        if (!holds) {
            print_command(sim->seed, &s->options);
            sim_print_story(sim, SIM_LINES_SHOWN);
            print_failure(sim);
        }
        sim_free(sim);
    }
    return holds;
}

static bool tell_one(uint64_t seed, const struct sim_options *options)
{
    struct sim *sim = sim_run(seed, options);
    bool holds = sim_good(sim);

    if (!options->trace) {
        sim_print_story(sim, SIM_STORY_LINES);
    }
    sim_print_counts(sim);
    printf("# trace %016" PRIx64, sim->world.trace);
    print_kinds(", with ", sim->faults.kinds & ~sim->faults.without);
    putchar('\n');
    if (!holds) {
        print_failure(sim);
    }
    sim_free(sim);
    return holds;
}

static bool repeats(uint64_t seed)
{
    const struct sim_options options = {.rage_ms = SIM_RAGE_MS, .hashed = true};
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

/* Whether seeds draw every three features together. */
static bool features_meet(void)
{
    const uint64_t all = FAULTS_BIT(COUNT) - FAULTS_BIT(REPLACE);
    bool meet = true;

    for (size_t a = FAULTS_REPLACE; a < FAULTS_COUNT; a++) {
        for (size_t b = FAULTS_REPLACE; b <= a; b++) {
            uint64_t both = UINT64_C(1) << a | UINT64_C(1) << b;
            uint64_t met = 0;

            for (uint64_t i = 0; i < SIM_DRAWS && (met & all) != all; i++) {
                uint64_t drawn = faults_draw(i, 0);

                met |= (drawn & both) == both ? drawn : 0;
            }
            meet = meet && (met & all) == all;
        }
    }
    return meet;
}

/* Without faults, whether a node's median acknowledgement takes at most so many
 * tenths of `far_ms`, besides the syncs and the random delays. */
static bool acknowledges_within(struct sim_options options,
                                size_t node,
                                uint64_t tenths)
{
    static const uint64_t loads[] = {40, 300};
    bool holds = true;

    options.rage_ms = SIM_RAGE_MS / 2;
    options.with = FAULTS_BIT(ONE_CHANNEL);
    options.without = ~options.with;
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
        holds = holds && sim_good(sim) &&
                median_ms <= options.far_ms * tenths / 10 + SIM_OVERHEAD_MS;
        sim_free(sim);
    }
    return holds;
}

static int number;
static bool failed;

/* Underscores in `name` are printed as spaces. */
static void report(bool holds, const char *name)
{
    printf("%s %d - ", holds ? "ok" : "not ok", ++number);
    for (; *name != '\0'; name++) {
        putchar(*name == '_' ? ' ' : *name);
    }
    putchar('\n');
    fflush(stdout);
    failed = failed || !holds;
}

static void report_series(struct series s, const char *name)
{
    const char *sanitizers = getenv("sanitizers");
    uint64_t one_in = 1;

    if (getenv("WEIR_TEST_BRIEF") != NULL) {
        one_in = SIM_BRIEF_ONE_IN;
    }
    if (sanitizers != NULL && sanitizers[0] != '\0') {
        one_in *= SIM_SANITIZED_ONE_IN;
    }
    s.count = (s.count + one_in - 1) / one_in;
    report(series_holds(&s), name);
}

static bool report_all(void)
{
    const struct sim_options two = {.nodes = 2, .far_ms = 80, .near_ms = 80};
    const struct sim_options three = {
        .nodes = 3, .far_ms = 150, .near_ms = 150};
    const struct sim_options uneven = {.nodes = 3, .far_ms = 150};

    report(repeats(1), "the same seed gives the same trace");
    report(features_meet(), "seeds draw any three features together");
    for (const struct scenario *s = scenario_first(); s != NULL; s = s->next) {
        report_series(series_of_scenario(s), s->name);
    }
    for (size_t i = 0; i < PROFILE_COUNT; i++) {
        report_series(series_of_profile(i), profiles[i].sentence);
    }
    report(acknowledges_within(two, 0, 10) && acknowledges_within(three, 0, 10),
           "equally distant nodes acknowledge in one round trip");
    report(acknowledges_within(uneven, 0, 21) &&
               acknowledges_within(uneven, 1, 0),
           "a lone distant node needs two, and does not delay the others");
    printf("1..%d\n", number);
    return !failed;
}

static void print_series(const char *option, const char *name, struct series s)
{
    printf("%s %s --seeds %" PRIu64 "-%" PRIu64 "\n",
           option,
           name,
           s.first,
           s.first + s.count - 1);
}

static void print_list(void)
{
    for (const struct scenario *s = scenario_first(); s != NULL; s = s->next) {
        print_series("--scenario", s->name, series_of_scenario(s));
    }
    for (size_t i = 0; i < PROFILE_COUNT; i++) {
        print_series("--profile", profiles[i].name, series_of_profile(i));
    }
}

static int usage(void)
{
    fputs("usage: weir_sim [--scenario NAME | --profile NAME] "
          "[--seed N | --seeds A-B]\n"
          "                [--with KIND[,KIND...]] [--without KIND[,KIND...]]\n"
          "                [--only FAULT[,FAULT...]] [--timing N]\n"
          "                [--nodes N] [--steps N] [--trace]\n"
          "       weir_sim --list | --kinds\n",
          stderr);
    return 2;
}

/* Adds the kinds in `names`, which has commas between them. */
static bool parse_kinds(const char *names, uint64_t *ret)
{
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

/* The series that `option` names, if it names one. */
static bool find_series(const char *option,
                        const char *name,
                        struct series *ret)
{
    for (const struct scenario *s = scenario_first(); s != NULL; s = s->next) {
        if (strcmp(option, "--scenario") == 0 && strcmp(name, s->name) == 0) {
            *ret = series_of_scenario(s);
            return true;
        }
    }
    for (size_t i = 0; i < PROFILE_COUNT; i++) {
        if (strcmp(option, "--profile") == 0 &&
            strcmp(name, profiles[i].name) == 0) {
            *ret = series_of_profile(i);
            return true;
        }
    }
    return false;
}

static bool parse_option(const char *option,
                         const char *value,
                         struct series *s)
{
    struct series named;
    char *end;
    uint64_t n = strtoull(value, &end, 10);

    if (strcmp(option, "--with") == 0) {
        return parse_kinds(value, &s->options.with);
    }
    if (strcmp(option, "--without") == 0) {
        return parse_kinds(value, &s->options.without);
    }
    if (strcmp(option, "--only") == 0) {
        s->options.only = strcmp(value, "none") == 0 ? "" : value;
        return faults_are_names(s->options.only);
    }
    if (strcmp(option, "--seed") == 0) {
        s->options.hashed = true;
        s->first = n;
        s->count = 1;
    } else if (strcmp(option, "--seeds") == 0) {
        uint64_t last = *end == '-' ? strtoull(end + 1, &end, 10) : n;

        s->first = n;
        s->count = last >= n ? last - n + 1 : 0;
    } else if (strcmp(option, "--nodes") == 0 && n <= WORLD_NODES_MAX) {
        s->options.nodes = n;
    } else if (strcmp(option, "--steps") == 0) {
        s->options.rage_ms = n;
    } else if (strcmp(option, "--timing") == 0) {
        s->options.timing = n;
    } else {
        return find_series(option, value, &named);
    }
    return end != value && *end == '\0';
}

/* The other options change a scenario or profile, wherever they stand. */
static bool parse(int argc, char **argv, struct series *ret)
{
    *ret = (struct series){.options.rage_ms = SIM_RAGE_MS};
    for (int i = 1; i + 1 < argc; i++) {
        (void)find_series(argv[i], argv[i + 1], ret);
    }
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--trace") == 0) {
            ret->options.trace = true;
        } else if (++i == argc || !parse_option(argv[i - 1], argv[i], ret)) {
            return false;
        }
    }
    return ret->count > 0;
}

int main(int argc, char **argv)
{
    struct series s;
    bool holds = true;

    check(sodium_init() >= 0);
    setlinebuf(stdout); /* a crash must not take the end of the trace */
    if (argc == 1) {
        holds = report_all();
    } else if (argc == 2 && strcmp(argv[1], "--list") == 0) {
        print_list();
    } else if (argc == 2 && strcmp(argv[1], "--kinds") == 0) {
        for (size_t i = 0; faults_name(i) != NULL; i++) {
            puts(faults_name(i));
        }
    } else if (!parse(argc, argv, &s)) {
        return usage();
    } else if (s.options.hashed) {
        holds = tell_one(s.first, &s.options);
    } else {
        holds = series_holds(&s);
    }
    excuses_print();
    return holds ? EXIT_SUCCESS : EXIT_FAILURE;
}
