/* SPDX-License-Identifier: Apache-2.0 */
/* A table of faults. */
#include "tests/sim/cluster_faults.h"

#include "base/check.h"
#include "base/splitmix.h"
#include "tests/sim/cluster_excuse.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define REPLACE_MS_MAX 5000 /* between two nodes that are replaced */
#define QUIET_MS 12000 /* for a node that was set back to find the others */

static uint64_t below(struct faults *f, uint64_t bound)
{
    return splitmix_below(&f->random, bound);
}

static void tell(struct faults *f, size_t node, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void tell(struct faults *f, size_t node, const char *format, ...)
{
    char text[96 + FAULTS_NAME_BYTES];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (f->name[0] != '\0') { /* tests/sim/swarm reads the name */
        size_t len = strlen(text);

        snprintf(text + len, sizeof(text) - len, " [%s]", f->name);
    }
    f->tell(f->context, node, text);
}

static void strike_crash(struct faults *f, size_t node)
{
    bool power = below(f, 2) == 0;

    if (world_runs(f->world, node)) {
        tell(f, node, power ? "loses its power" : "is killed");
        world_crash(f->world, node, power);
    }
}

static void strike_start(struct faults *f, size_t node)
{
    bool move = below(f, 4) == 0;

    if (!world_runs(f->world, node)) {
        tell(f, node, move ? "starts at another address" : "starts");
        world_start(f->world, node, true, move);
    }
}

static void strike_pause(struct faults *f, size_t node)
{
    uint64_t ms = 100 + below(f, 12000);

    if (world_runs(f->world, node)) {
        tell(f, node, "is stopped for %" PRIu64 " ms", ms);
        world_pause(f->world, node, ms);
    }
}

static void strike_cut(struct faults *f, size_t node)
{
    size_t other = (size_t)below(f, f->world->count);
    bool both = below(f, 2) == 0;

    tell(f, node, "%s cut to %zu", both ? "is" : "is one way", other);
    f->world->cut[node][other] = node != other;
    if (both) {
        f->world->cut[other][node] = node != other;
    }
}

static void strike_isolate(struct faults *f, size_t node)
{
    tell(f, node, "is cut off");
    for (size_t i = 0; i < f->world->count; i++) {
        f->world->cut[node][i] = i != node;
        f->world->cut[i][node] = i != node;
    }
}

static void strike_mend(struct faults *f, size_t node)
{
    tell(f, node, "reaches all again, all cuts are mended");
    memset(f->world->cut, 0, sizeof(f->world->cut));
}

static void strike_reset(struct faults *f, size_t node)
{
    if (world_runs(f->world, node)) {
        tell(f, node, "has its connections reset");
        excuse_note(FAULT_CUT, 1u << node);
        world_reset_sockets(f->world, node);
    }
}

static void strike_network(struct faults *f, size_t node)
{
    struct world_faults *n = &f->world->faults;

    n->loss_permille = (unsigned)below(f, 2) * (unsigned)below(f, 300);
    n->double_permille = (unsigned)below(f, 2) * (unsigned)below(f, 200);
    n->delay_max_ms = 1 + below(f, below(f, 2) == 0 ? 5 : 300);
    n->socket_bytes_max = 64u << below(f, 11);
    tell(f,
         node,
         "network: loss %u, doubles %u, delay %" PRIu64 " ms, buffers %zu",
         n->loss_permille,
         n->double_permille,
         n->delay_max_ms,
         n->socket_bytes_max);
}

static void strike_slow_disk(struct faults *f, size_t node)
{
    f->world->faults.sync_max_ms = 1 + below(f, below(f, 2) == 0 ? 5 : 700);
    tell(f,
         node,
         "disks take up to %" PRIu64 " ms",
         f->world->faults.sync_max_ms);
}

static void strike_full_disk(struct faults *f, size_t node)
{
    struct disk *d = &f->world->nodes[node].disk;

    if (world_runs(f->world, node)) {
        d->fault = d->fault == DISK_FULL ? DISK_GOOD : DISK_FULL;
        tell(f, node, d->fault == DISK_FULL ? "disk full" : "disk has room");
    }
}

static void strike_sync(struct faults *f, size_t node)
{
    struct disk *d = &f->world->nodes[node].disk;

    if (world_runs(f->world, node)) {
        d->fault = below(f, 2) == 0 ? DISK_FAILS_BEFORE : DISK_FAILS_AFTER;
        tell(f,
             node,
             "its next sync fails, %s",
             d->fault == DISK_FAILS_AFTER ? "with all there" : "nothing there");
    }
}

static void flip(struct faults *f, size_t node, uint64_t random)
{
    const struct disk_record *r =
        disk_flip(&f->world->nodes[node].disk, random);

    if (r != NULL) {
        excuse_note_damage(node, r->origin);
        check_damaged(f->check, node);
        /* A stand-in is all that the disk had of its events. */
        for (size_t i = 0; r->gone && i < f->check->event_count; i++) {
            struct check_event *e = &f->check->events[i];

            if (e->origin == r->origin && e->sequence > r->predecessor &&
                e->sequence <= r->sequence) {
                e->damaged |= 1u << node;
            }
        }
        tell(f,
             node,
             "a bit flips in %" PRIx64 "/%" PRIx64,
             r->origin,
             r->sequence);
    }
}

static void strike_flip(struct faults *f, size_t node)
{
    if (f->world->nodes[node].has_disk) {
        flip(f, node, splitmix_next(&f->random));
    }
}

void faults_damage(struct faults *f, size_t node, size_t index)
{
    flip(f, node, index);
}

static void strike_copy(struct faults *f, size_t node)
{
    if (f->world->nodes[node].has_disk) {
        if (f->has_copy[node]) {
            disk_done(&f->copies[node]);
        }
        disk_copy(&f->copies[node], &f->world->nodes[node].disk);
        f->has_copy[node] = true;
        tell(f, node, "its disk is copied");
    }
}

static bool start_others(struct world *w, size_t node)
{
    bool any = false;

    for (size_t i = 0; i < w->count; i++) {
        if (i != node && !world_runs(w, i)) {
            world_start(w, i, true, false);
            any = true;
        }
    }
    return any;
}

/* Whoever restores a copy does it while the others are in reach. What was on
 * its way from the node is judged by the disk that it had. */
static void strike_set_back(struct faults *f, size_t node)
{
    struct world *w = f->world;

    if (!f->has_copy[node]) {
        return;
    }
    tell(f, node, "is set back to the copy of its disk; all others run");
    world_heal(w);
    if (world_runs(w, node)) {
        world_crash(w, node, false);
    }
    (void)start_others(w, node);
    do { /* one that was leaving has left then */
        world_run(w, w->now_ms + QUIET_MS);
    } while (start_others(w, node));
    disk_done(&w->nodes[node].disk);
    disk_copy(&w->nodes[node].disk, &f->copies[node]);
    w->nodes[node].lost_ms = w->now_ms;
    excuse_note(FAULT_SET_BACK, 1u << node);
    check_damaged(f->check, node);
    if (!world_runs(w, node)) {
        world_start(w, node, true, false);
    }
    f->next_ms = w->now_ms + QUIET_MS;
}

static void strike_leave(struct faults *f, size_t node)
{
    if (world_runs(f->world, node)) {
        tell(f, node, "leaves");
        world_leave(f->world, node);
    }
}

static void abandon_eager(struct faults *f, size_t holder)
{
    const struct world *w = f->world;

    for (size_t i = 0; i < f->check->event_count; i++) {
        struct check_event *e = &f->check->events[i];

        for (size_t k = 0; e->offered && k < w->count; k++) {
            if (event_same_node(e->origin, w->nodes[k].identity) &&
                vector_get(&w->nodes[k].disk.have, e->origin) < e->sequence &&
                vector_get(&w->nodes[holder].disk.have, e->origin) >=
                    e->sequence) {
                e->abandoned |= 1u << holder;
            }
        }
    }
}

/* As by `weir cluster forget`: one that is down, as far as this node knows. It
 * may come back all the same. */
static void strike_forget(struct faults *f, size_t node)
{
    struct world *w = f->world;
    uint64_t first = below(f, w->count);

    if (w->nodes[node].paused_until_ms > w->now_ms) {
        return; /* a stopped process takes no command */
    }
    for (size_t i = 0; world_runs(w, node) && i < w->count; i++) {
        uint64_t other = (first + i) % w->count;

        if (world_forget(w, node, w->nodes[other].identity)) {
            tell(f, node, "is told to forget %" PRIu64, other);
            excuse_note(FAULT_FORGOTTEN, 1u << other);
            abandon_eager(f, other);
            return;
        }
    }
}

static void strike_clock(struct faults *f, size_t node)
{
    int64_t ms = (int64_t)below(f, 240000) - 120000;

    world_set_clock(f->world, node, f->world->nodes[node].wall_offset_ms + ms);
    tell(f, node, "its clock jumps by %" PRId64 " ms", ms);
}

/* Its machine is gone, with its disk, at any time. */
static void strike_replace(struct faults *f, size_t node)
{
    struct world *w = f->world;

    tell(f, node, "is replaced by a new machine");
    excuse_note(FAULT_REPLACED, 1u << node);
    if (world_runs(w, node)) {
        world_crash(w, node, true);
    }
    world_replace(w, node);
    check_replaced(f->check, node);
    if (f->has_copy[node]) {
        disk_done(&f->copies[node]);
        f->has_copy[node] = false;
    }
    world_start(w, node, true, splitmix_below(&f->replace_random, 2) == 0);
}

static const struct {
    const char *name;
    void (*strike)(struct faults *f, size_t node);
    unsigned weight;
    unsigned storm_weight;
    bool always; /* in each seed */
} kinds[] = {
    {"start", strike_start, 8, 8, true},
    {"mend", strike_mend, 4, 4, true},
    {"crash", strike_crash, 4, 4, false},
    {"pause", strike_pause, 2, 2, false},
    {"cut", strike_cut, 3, 3, false},
    {"isolate", strike_isolate, 2, 2, false},
    {"reset", strike_reset, 2, 2, false},
    {"network", strike_network, 3, 3, false},
    {"slow-disk", strike_slow_disk, 1, 2, false},
    {"full-disk", strike_full_disk, 2, 2, false},
    {"sync", strike_sync, 2, 2, false},
    {"flip", strike_flip, 1, 10, false},
    {"copy", strike_copy, 2, 2, false},
    {"set-back", strike_set_back, 1, 3, false},
    {"leave", strike_leave, 1, 3, false},
    {"clock", strike_clock, 1, 2, false},
    {"forget", strike_forget, 4, 4, false},
};

#define KIND_COUNT (sizeof(kinds) / sizeof(kinds[0]))
#define KIND_FLIP 11
#define KIND_SET_BACK 13
#define KIND_CLOCK 15

_Static_assert(KIND_COUNT == FAULTS_REPLACE, "a bit each");

static const struct {
    const char *name;
    unsigned one_in; /* seeds */
} features[FAULTS_COUNT] = {
    [FAULTS_REPLACE] = {"replace", 4},
    [FAULTS_HTTP] = {"http", 1},
    [FAULTS_COMPRESSION] = {"compression", 1},
    [FAULTS_NAMESPACES] = {"namespaces", 4},
    [FAULTS_STORM] = {"storm", 8},
    [FAULTS_SINK] = {"sink", 4},
    [FAULTS_CATALOG] = {"catalog", 6},
    [FAULTS_RESUME] = {"resume", 4},
    [FAULTS_SOURCE] = {"source", 6},
    [FAULTS_FAILOVER] = {"failover", 8},
    [FAULTS_ERASE] = {"erase", 4},
    [FAULTS_READERS] = {"readers", 8},
    [FAULTS_VALUES] = {"values", 6},
    [FAULTS_DISTANCE] = {"distance", 3},
    [FAULTS_PACED] = {"paced", 1},
    [FAULTS_ONE_CHANNEL] = {"one-channel", 6},
    [FAULTS_FOLD] = {"fold", 2},
    [FAULTS_UNCONFIRMED] = {"unconfirmed", 8},
    [FAULTS_RECHECK] = {"recheck", 8},
    [FAULTS_EVICT] = {"evict", 4},
    [FAULTS_AGES] = {"ages", 4},
    [FAULTS_FILTERS] = {"filters", 2},
};

const char *faults_name(size_t kind)
{
    if (kind < KIND_COUNT) {
        return kinds[kind].name;
    }
    return kind < FAULTS_COUNT ? features[kind].name : NULL;
}

/* Of two kinds that cannot meet, `second` stays only if it was asked for. */
static uint64_t keep_one(uint64_t drawn,
                         uint64_t with,
                         size_t first,
                         size_t second)
{
    if ((drawn >> first & drawn >> second & 1) == 0) {
        return drawn;
    }
    return drawn & ~(UINT64_C(1) << ((with >> second & 1) ? first : second));
}

uint64_t faults_draw(uint64_t random, uint64_t with)
{
    uint64_t drawn = with;

    for (size_t i = 0; i < FAULTS_COUNT; i++) {
        unsigned one_in =
            i < KIND_COUNT ? 2U - kinds[i].always : features[i].one_in;

        drawn |= (uint64_t)(splitmix_below(&random, one_in) == 0) << i;
    }
    /* A node that is set back and has its clock set back as well can know
     * neither what it has named nor when. */
    drawn = keep_one(drawn, with, KIND_SET_BACK, KIND_CLOCK);
    drawn |= (drawn & FAULTS_BIT(FAILOVER)) != 0 ? FAULTS_BIT(SOURCE) : 0;
    drawn |= (drawn & FAULTS_BIT(VALUES)) != 0 ? FAULTS_BIT(RESUME) : 0;
    return drawn;
}

bool faults_has(const struct faults *f, size_t kind)
{
    return ((f->kinds & ~f->without) >> kind & 1) != 0;
}

void faults_init(struct faults *f,
                 struct check *c,
                 uint64_t random,
                 uint64_t with,
                 uint64_t without)
{
    *f = (struct faults){
        .world = c->world, .check = c, .random = random, .without = without};
    f->kinds = faults_draw(splitmix_next(&f->random), with);
    f->every_ms = 300 + below(f, 4000);
    f->replace_random = f->random ^ 1;
    f->replace_ms = faults_has(f, FAULTS_REPLACE)
                        ? splitmix_below(&f->replace_random, REPLACE_MS_MAX)
                        : MOMENT_NEVER;
}

void faults_done(struct faults *f)
{
    for (size_t i = 0; i < WORLD_NODES_MAX; i++) {
        if (f->has_copy[i]) {
            disk_done(&f->copies[i]);
        }
    }
}

bool faults_are_names(const char *only)
{
    while (*only != '\0') {
        struct bytes name = bytes_of(only, strcspn(only, ":"));
        size_t kind = 0;
        size_t digits;

        while (kind <= FAULTS_REPLACE &&
               !bytes_equal(bytes_text(faults_name(kind)), name)) {
            kind++;
        }
        only += name.len;
        if (kind > FAULTS_REPLACE || *only++ != ':' || *only == '0') {
            return false;
        }
        digits = strspn(only, "0123456789");
        only += digits;
        if (digits == 0 || (*only != '\0' && *only++ != ',')) {
            return false;
        }
    }
    return true;
}

/* Names the next fault of a kind, and returns whether it is to happen. */
static bool name_next(struct faults *f, size_t kind)
{
    const char *at = f->only;

    snprintf(
        f->name, sizeof(f->name), "%s:%u", faults_name(kind), ++f->drawn[kind]);
    while (at != NULL && *at != '\0') {
        size_t len = strcspn(at, ",");

        if (bytes_equal(bytes_text(f->name), bytes_of(at, len))) {
            return true;
        }
        at += len + (at[len] == ',');
    }
    return at == NULL;
}

/* What comes later is the same, whether this happens or not. */
static void strike(struct faults *f, size_t kind)
{
    size_t node = (size_t)below(f, f->world->count);
    uint64_t later = splitmix_next(&f->random);

    if (name_next(f, kind) && (f->without >> kind & 1) == 0) {
        kinds[kind].strike(f, node);
        excuses_look();
    }
    f->random = later;
}

static void replace(struct faults *f)
{
    size_t node = (size_t)splitmix_below(&f->replace_random, f->world->count);

    f->replace_ms = f->world->now_ms + 1 +
                    splitmix_below(&f->replace_random, REPLACE_MS_MAX);
    if (name_next(f, FAULTS_REPLACE)) {
        strike_replace(f, node);
    } else {
        (void)splitmix_below(&f->replace_random, 2); /* as it would draw */
    }
}

static unsigned weight_of(const struct faults *f, size_t kind)
{
    bool storm = faults_has(f, FAULTS_STORM);

    if ((f->kinds >> kind & 1) != 0 || (storm && kind == KIND_FLIP)) {
        return storm ? kinds[kind].storm_weight : kinds[kind].weight;
    }
    return 0;
}

void faults_strike(struct faults *f)
{
    unsigned sum = 0;
    uint64_t pick;

    if (f->world->now_ms >= f->replace_ms) {
        replace(f);
    }

    if (f->world->now_ms < f->next_ms) {
        return;
    }
    f->next_ms = f->world->now_ms + 1 +
                 below(f, f->every_ms / (faults_has(f, FAULTS_STORM) ? 3 : 1));
    for (size_t i = 0; i < KIND_COUNT; i++) {
        sum += weight_of(f, i);
    }
    pick = below(f, sum);
    for (size_t i = 0; i < KIND_COUNT; i++) {
        if (pick < weight_of(f, i)) {
            strike(f, i);
            return;
        }
        pick -= weight_of(f, i);
    }
    check_unreachable();
}

void faults_inject(struct faults *f, const char *name, size_t node)
{
    size_t i = 0;

    if (strcmp(name, features[FAULTS_REPLACE].name) == 0) {
        strike_replace(f, node);
        return;
    }
    while (strcmp(kinds[i].name, name) != 0) {
        check(++i < KIND_COUNT);
    }
    kinds[i].strike(f, node);
    excuses_look();
}
