/* SPDX-License-Identifier: Apache-2.0 */
/* The real log under random operations, in an order that a seed chooses.
 *
 * The first case damages and repairs events, also while they wait for copies,
 * and looks for silent gaps. The second runs every mechanism that removes or
 * changes a record (storm.h).
 *
 * STORMS=N runs N seeds of each case. STORM=N runs one and prints its steps;
 * with both, the seeds begin at STORM. */
#include "base/event/event.h"
#include "base/event/hole.h"
#include "base/event/vector.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "storage/log/log.h"
#include "storage/log/log_origin.h"
#include "storage/log/log_seek.h"
#include "storage/log/log_state.h"
#include "storage/log/log_visible.h"
#include "storage/log/log_window.h"
#include "storage/log/record.h"
#include "storage/upkeep/log_repair.h"
#include "tests/fault/storm.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_check.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/tap.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STORMS 100
#define UPKEEP_STORMS 25
#define STEPS 60
#define ORIGINS 2
#define HOLES_MAX 8
#define CONTENT_BYTES 100

/* What the node knows of an origin, and what was found of it in the log. */
struct run_origin {
    uint64_t origin;
    uint64_t base; /* its sequences follow this one, and are no other's */
    uint64_t shown;
    struct event *pending[STEPS];
    size_t pending_count;
    bool deferred;              /* they are moved before they are shown */
    uint64_t places[STEPS + 1]; /* from `base` on; 0: it is not whole */
};

struct run {
    const char *dir;
    struct log *log;
    uint64_t random;

    struct run_origin origins[ORIGINS];
    struct hole holes[HOLES_MAX]; /* that peers are asked for */
    size_t hole_count;
};

static uint64_t below(struct run *s, uint64_t bound)
{
    return splitmix_below(&s->random, bound);
}

static struct event *event_of(uint64_t origin, uint64_t sequence)
{
    struct event *event = fixture_event(sequence, CONTENT_BYTES);

    event->origin = origin;
    return event;
}

static bool note_place(uint64_t place,
                       const struct record *record,
                       void *context)
{
    struct run_origin *o = context;

    if (record->origin == o->origin) {
        tap_check(fixture_whole(record));
        o->places[record->sequence - o->base] = place;
    }
    return true;
}

static void look(struct run *s, struct run_origin *o)
{
    memset(o->places, 0, sizeof(o->places));
    tap_equal(log_read(s->log, 1, LOG_PAGE_BYTES_MAX, note_place, o, NULL), 0);
}

static void set_visible(struct run *s)
{
    struct log_visible visible = {.place = s->log->last_place};

    for (struct run_origin *o = s->origins; o < s->origins + ORIGINS; o++) {
        tap_check(vector_raise(&visible.vector, o->origin, o->shown));
    }
    tap_check(vector_raise(&visible.vector,
                           FIXTURE_ORIGIN,
                           log_seek_last(s->log, FIXTURE_ORIGIN)));
    log_visible_set(s->log, &visible);
}

static void let_go(struct run_origin *o)
{
    while (o->pending_count > 0) {
        event_unref(o->pending[--o->pending_count]);
    }
}

/* The next one that the log does not know to have had. */
static uint64_t next_of(struct run *s, const struct run_origin *o)
{
    return larger(log_seek_last(s->log, o->origin), o->base) + 1;
}

static void append(struct run *s, struct run_origin *o)
{
    struct event *event = event_of(o->origin, next_of(s, o));

    tap_equal(log_append(s->log, &event, 1, NULL), 0);
    o->pending[o->pending_count++] = event;
}

static void skip(struct run *s, struct run_origin *o)
{
    tap_equal(log_append_skip(s->log, o->origin, next_of(s, o), NULL), 0);
}

static void show(struct run *s, struct run_origin *o)
{
    if (o->pending_count > 0 && (o->deferred || below(s, 2) == 0)) {
        tap_equal(log_move(s->log, o->pending, o->pending_count, NULL), 0);
    }
    let_go(o);
    o->deferred = false;
    o->shown = larger(o->shown, log_seek_last(s->log, o->origin));
}

/* In the content of a recent event or in its name. All of the content is looked
 * for: a part of it may be left over beside LMDB's own bytes. */
static void damage(struct run *s, struct run_origin *o)
{
    uint64_t sequence = next_of(s, o) - 1 - below(s, 4);
    char content[CONTENT_BYTES + 1] = "";

    (void)fixture_content(sequence, CONTENT_BYTES, content);
    if (below(s, 4) == 0) {
        (void)damage_flip(
            s->dir, content, -(int)fixture_channel(sequence).len - 16);
    }
    (void)damage_flip(s->dir, content, 8);
}

/* Seldom, so many of a third origin that the next of the others have marks. */
static void fill(struct run *s, struct run_origin *o)
{
    (void)o;
    if (below(s, 4) == 0) {
        fixture_append(s->log,
                       log_seek_last(s->log, FIXTURE_ORIGIN) + 1,
                       LOG_SEEK_SLACK / 2,
                       10);
    }
}

static void find_holes(struct run *s, struct run_origin *o)
{
    struct log_hole_walk walk = {0};

    (void)o;
    tap_check(log_hole_find(
                  s->log, &walk, s->holes, HOLES_MAX, &s->hole_count, NULL) >=
              0);
}

/* Of a hole that may be stale by now, from a peer that lacks some. */
static void repair(struct run *s, struct run_origin *o)
{
    static uint8_t room[STEPS][2 * CONTENT_BYTES];
    struct bytes records[STEPS];
    const struct hole *hole;
    size_t count = 0;

    if (s->hole_count == 0) {
        find_holes(s, o);
    }
    if (s->hole_count == 0) {
        return;
    }
    hole = &s->holes[--s->hole_count];
    for (uint64_t n = hole->after + 1;
         hole->whole_place == 0 && n <= hole->until;
         n++) {
        struct event *event = event_of(hole->origin, n);

        record_encode(event, room[count]);
        records[count] = bytes_of(room[count], record_len(event));
        count += below(s, 4) > 0;
        event_unref(event);
    }
    tap_check(log_repair(s->log, hole, records, count, NULL) >= 0);
}

static void trim(struct run *s, struct run_origin *o)
{
    (void)o;
    tap_check(
        log_trim(s->log, 1, below(s, 16) == 0 ? LOG_SEEK_SLACK / 2 : 1, NULL) >=
        0);
}

/* What was shown and not saved as that is pending again. */
static void restart(struct run *s, struct run_origin *o)
{
    struct log_visible visible;

    fixture_close(s->log);
    s->log = fixture_open_small(s->dir);
    s->hole_count = 0;
    log_visible_now(s->log, &visible);
    for (o = s->origins; o < s->origins + ORIGINS; o++) {
        let_go(o);
        look(s, o);
        o->shown = vector_get(&visible.vector, o->origin);
        for (uint64_t n = 1; n <= STEPS; n++) {
            if (o->places[n] != 0 && o->base + n > o->shown) {
                o->pending[o->pending_count] = event_of(o->origin, o->base + n);
                o->pending[o->pending_count++]->place = o->places[n];
            }
        }
        o->deferred = o->pending_count > 0;
    }
}

/* Who has all but one event and those behind it comes to that, or is told that
 * it is gone, or comes by damage. */
static void expect_no_silent_gap(struct run *s, struct run_origin *o)
{
    struct log_visible visible;
    struct vector *has = &visible.vector;

    log_visible_now(s->log, &visible);
    for (size_t i = 0; i < has->count; i++) {
        has->entries[i].sequence = UINT32_MAX;
    }
    look(s, o);
    for (uint64_t n = o->base + 1; n <= o->shown; n++) {
        uint64_t from;

        (void)vector_set(has, o->origin, n - 1);
        from = log_seek(s->log, has);
        tap_check(from <= o->places[n - o->base] ||
                  log_check_lacks(s->log, fixture_channel(n), has) ||
                  (o->places[n - o->base] == 0 &&
                   log_corrupt_next(s->log, from, false) != UINT64_MAX));
    }
}

static void tell(struct run *s, const char *step)
{
    printf("# %-10s", step);
    for (struct run_origin *o = s->origins; o < s->origins + ORIGINS; o++) {
        look(s, o);
        printf(" | had %" PRIu64 " shown %" PRIu64 " low %" PRIu64 ":",
               log_seek_last(s->log, o->origin),
               o->shown,
               log_origin_low(s->log, o->origin));
        for (uint64_t n = 1; n <= STEPS; n++) {
            if (o->places[n] != 0) {
                printf(" %" PRIu64 "@%" PRIu64, n, o->places[n]);
            }
        }
    }
    printf(" | damaged");
    for (size_t i = 0; i < s->log->damage.count; i++) {
        printf(" @%" PRIu64, s->log->damage.records[i].place);
    }
    printf("\n");
    fflush(stdout);
}

#define STEP(name)  \
    {               \
#name, name \
    }

static const struct run_step {
    const char *name;
    void (*take)(struct run *s, struct run_origin *o);
} steps[] = {
    STEP(append),
    STEP(append),
    STEP(append),
    STEP(append),
    STEP(show),
    STEP(show),
    STEP(damage),
    STEP(damage),
    STEP(find_holes),
    STEP(repair),
    STEP(repair),
    STEP(fill),
    STEP(skip),
    STEP(trim),
    STEP(restart),
    STEP(restart),
};

static void storm(uint64_t seed, bool tells)
{
    struct run s = {.dir = fixture_dir(),
                    .random = seed,
                    .origins = {{.origin = 0x2461, .base = 100},
                                {.origin = 0x3691, .base = 200}}};
    char path[320];

    s.log = fixture_open_small(s.dir);
    set_visible(&s);
    for (unsigned n = 0; n < STEPS; n++) {
        const struct run_step *step =
            &steps[below(&s, sizeof(steps) / sizeof(steps[0]))];

        step->take(&s, &s.origins[below(&s, 3) == 0]);
        set_visible(&s);
        if (tells) {
            tell(&s, step->name);
        }
        log_check(s.log);
        for (size_t i = 0; i < ORIGINS; i++) {
            expect_no_silent_gap(&s, &s.origins[i]);
        }
    }
    for (size_t i = 0; i < ORIGINS; i++) {
        let_go(&s.origins[i]);
    }
    fixture_close(s.log);
    snprintf(path, sizeof(path), "%s/data.mdb", s.dir);
    tap_equal(unlink(path), 0);
}

/* False: the environment has chosen the seeds. */
static bool run_seeds(void (*run)(uint64_t seed, bool tells), uint64_t count)
{
    const char *one = getenv("STORM");
    const char *many = getenv("STORMS");
    uint64_t first = one != NULL ? strtoul(one, NULL, 10) : 1;

    if (one != NULL && many == NULL) {
        run(first, true);
        return false;
    }
    count = many != NULL ? strtoul(many, NULL, 10) : count;
    for (uint64_t seed = first; seed < first + count; seed++) {
        printf("# STORM=%" PRIu64 "\n", seed);
        fflush(stdout);
        run(seed, false);
    }
    return many == NULL;
}

TAP_CASE(each_origin_stays_in_order_and_no_gap_is_silent)
{
    (void)run_seeds(storm, STORMS);
}

TAP_CASE(upkeep_takes_only_what_it_may_and_readers_are_told)
{
    bool regular = run_seeds(storm_run, UPKEEP_STORMS);
    bool all_ran = storm_report();

    tap_check(all_ran || !regular);
}

TAP_MAIN()
