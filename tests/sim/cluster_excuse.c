/* SPDX-License-Identifier: Apache-2.0 */
/* A check may be repeated until a run settles, so runs are counted too. */
#include "tests/sim/cluster_excuse.h"

#include "base/check.h"
#include "tests/sim/cluster_check.h"
#include "tests/sim/cluster_order.h"

#include <stdio.h>
#include <string.h>

#define EXCUSES_MAX 64
#define KINDS 11
#define PERIODS_MAX 4096 /* of one kind at one node */
#define STALL_MS 50      /* a slower sync can outlast an ordering lease */
#define CATCH_UP_MS 3000

_Static_assert(FAULT_FAILOVER == 1 << (KINDS - 1), "a bit each");

struct period {
    uint64_t from_ms;
    uint64_t until_ms; /* MOMENT_NEVER: it lasts */
};

/* When one kind of fault was at one node in this run. */
static struct history {
    size_t count;
    struct period periods[PERIODS_MAX];
} histories[KINDS][WORLD_NODES_MAX];
static struct vector damaged[WORLD_NODES_MAX]; /* their origins, as a set */
static const struct world *world;

static struct excuse {
    const char *sentence;
    size_t times;
    size_t runs;
    size_t last_run;
} excuses[EXCUSES_MAX];
static size_t run;

static bool count(bool applies, const char *sentence)
{
    struct excuse *e = excuses;

    if (!applies) {
        return false;
    }
    while (e->sentence != NULL && strcmp(e->sentence, sentence) != 0) {
        check(++e < excuses + EXCUSES_MAX - 1);
    }
    e->sentence = sentence;
    e->times++;
    e->runs += e->last_run != run;
    e->last_run = run;
    return true;
}

void excuses_begin_run(const struct world *w)
{
    run++;
    world = w;
    memset(damaged, 0, sizeof(damaged));
    for (size_t kind = 0; kind < KINDS; kind++) {
        for (size_t node = 0; node < WORLD_NODES_MAX; node++) {
            histories[kind][node].count = 0;
        }
    }
}

static bool lasts(const struct history *h)
{
    return h->count > 0 && h->periods[h->count - 1].until_ms == MOMENT_NEVER;
}

void excuse_note(unsigned kind, unsigned nodes)
{
    check(__builtin_popcount(kind) == 1 && kind < 1u << KINDS);
    for (size_t node = 0; node < WORLD_NODES_MAX; node++) {
        struct history *h = &histories[__builtin_ctz(kind)][node];

        if ((nodes >> node & 1) != 0 && !lasts(h)) {
            check(h->count < PERIODS_MAX);
            h->periods[h->count++] =
                (struct period){world->now_ms, MOMENT_NEVER};
        }
    }
}

/* The kinds that the world's state shows at the node. */
static unsigned present_faults(const struct world_node *n)
{
    const struct world_faults *f = &world->faults;
    unsigned kinds = 0;

    for (size_t peer = 0; peer < world->count; peer++) {
        if (world->cut[n->index][peer] || world->cut[peer][n->index]) {
            kinds |= FAULT_CUT;
        }
    }
    if (n->run == 0 || n->drains) {
        kinds |= FAULT_DOWN;
    }
    if (n->paused_until_ms > world->now_ms) {
        kinds |= FAULT_PAUSED;
    }
    if (f->loss_permille > 0 || order_network_is_slow(world)) {
        kinds |= FAULT_NETWORK;
    }
    if (f->sync_max_ms > STALL_MS || n->disk.fault != DISK_GOOD ||
        n->write_stalls || n->registry_stalls) {
        kinds |= FAULT_STALLED;
    }
    return kinds | (n->wall_offset_ms != 0 ? FAULT_CLOCK : 0);
}

/* A peer that is down still has to learn that a forgotten node, or one with
 * another disk, is a member. */
static bool has_rejoined(size_t node, unsigned kind)
{
    bool needs_all = (kind & (FAULT_FORGOTTEN | FAULT_LOST_DISK)) != 0;

    for (size_t peer = 0; peer < world->count; peer++) {
        if (peer != node && (needs_all || world_runs(world, peer)) &&
            !order_is_linked(world, node, peer)) {
            return false;
        }
    }
    return true;
}

static void look_at(size_t node, unsigned kind, bool present)
{
    struct history *h = &histories[__builtin_ctz(kind)][node];
    bool recovers = kind < FAULT_DAMAGE;

    if (present) {
        excuse_note(kind, 1u << node);
    } else if (lasts(h) && (!recovers || has_rejoined(node, kind))) {
        h->periods[h->count - 1].until_ms =
            world->now_ms + (recovers ? CATCH_UP_MS : 0);
    }
}

void excuses_look(void)
{
    for (size_t node = 0; node < world->count; node++) {
        unsigned present = present_faults(&world->nodes[node]);

        for (unsigned kind = 1; kind < FAULT_FAILOVER; kind <<= 1) {
            look_at(node, kind, (present & kind) != 0);
        }
    }
}

struct excuse_fault excuse_since(unsigned kinds,
                                 unsigned nodes,
                                 uint64_t from_ms)
{
    return (struct excuse_fault){kinds, nodes, from_ms, world->now_ms};
}

static bool overlaps(const struct history *h, struct excuse_fault fault)
{
    for (size_t i = 0; i < h->count; i++) {
        if (h->periods[i].from_ms <= fault.until_ms &&
            h->periods[i].until_ms >= fault.from_ms) {
            return true;
        }
    }
    return false;
}

unsigned excuse_struck(struct excuse_fault fault)
{
    unsigned struck = 0;

    for (size_t kind = 0; kind < KINDS; kind++) {
        for (size_t node = 0;
             (fault.kinds >> kind & 1) != 0 && node < WORLD_NODES_MAX;
             node++) {
            if ((fault.nodes >> node & 1) != 0 &&
                overlaps(&histories[kind][node], fault)) {
                struck |= 1u << node;
            }
        }
    }
    return struck;
}

bool excuse_harm(struct excuse_fault fault, bool applies, const char *why)
{
    return count(applies && excuse_struck(fault) != 0, why);
}

bool excuse_caution(unsigned kinds, unsigned nodes)
{
    return count(excuse_struck(excuse_since(kinds, nodes, 0)) != 0,
                 "caution after damage, a lost disk or a failover");
}

void excuse_note_damage(size_t node, uint64_t origin)
{
    excuse_note(FAULT_DAMAGE, 1u << node);
    (void)vector_raise(&damaged[node], origin, 1);
}

static unsigned damagers_of(uint64_t origin)
{
    unsigned nodes = 0;

    for (size_t node = 0; node < world->count; node++) {
        nodes |= (unsigned)vector_knows(&damaged[node], origin) << node;
    }
    return nodes;
}

bool excuse_caution_about(uint64_t origin)
{
    return excuse_caution(FAULT_DAMAGE, damagers_of(origin)) ||
           excuse_caution(FAULT_LOST_DISK, EXCUSE_ANY_NODE);
}

bool excuse_caution_at(const struct check *c, unsigned nodes)
{
    unsigned concerned = nodes;

    for (size_t i = 0; i < c->event_count; i++) {
        if ((c->events[i].skipped & nodes) != 0) {
            concerned |= damagers_of(c->events[i].origin);
        }
    }
    for (size_t i = 0; i < world->count; i++) {
        const struct disk *d = &world->nodes[i].disk;
        const struct vector *low = &d->low;

        /* A source's records are not among the check's events. */
        for (size_t k = 0; (nodes >> i & 1) != 0 && k < d->break_count; k++) {
            if (event_is_engine(d->breaks[k].until)) {
                concerned |= damagers_of(d->breaks[k].origin);
            }
        }
        for (size_t k = 0; (nodes >> i & 1) != 0 && k < low->count; k++) {
            if (event_is_engine(low->entries[k].sequence)) {
                concerned |= damagers_of(low->entries[k].origin);
            }
        }
    }
    return excuse_caution(FAULT_DAMAGE, concerned) ||
           excuse_caution(FAULT_LOST_DISK, EXCUSE_ANY_NODE);
}

void excuses_print(void)
{
    for (const struct excuse *e = excuses; e->sentence != NULL; e++) {
        printf("# excused %zu times in %zu of %zu runs: %s\n",
               e->times,
               e->runs,
               run,
               e->sentence);
    }
}
