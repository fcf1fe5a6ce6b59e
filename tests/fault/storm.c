/* SPDX-License-Identifier: Apache-2.0 */
/* The low 16 bits of a sequence are the event's number. */
#include "tests/fault/storm.h"

#include "base/larger.h"
#include "base/splitmix.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_partition.h"
#include "tests/lib/log_fixture.h"

#include <inttypes.h>

#define STEPS 120
#define BATCH_MAX 256
#define CONTENT_BYTES_MAX 3000
#define FIRST_MS 1000000
#define SKEW_MS 20
#define PACK_RECORDS_MIN 20

#define WINDOW(name, ...)                                            \
    {                                                                \
        {(const uint8_t *)(name), 1}, {__VA_ARGS__}, INDEX_UNLIMITED \
    }

/* "a" and "e" keep all events. "e" and "s" belong to the partition. */
static const struct log_window windows[] = {
    WINDOW("b", .events_max = INDEX_UNLIMITED, .bytes_max = 1000),
    WINDOW("c", .events_max = 2, .bytes_max = INDEX_UNLIMITED),
    WINDOW("n", .events_max = 0, .bytes_max = INDEX_UNLIMITED),
    WINDOW("v", .events_max = 1, .bytes_max = INDEX_UNLIMITED, .latest = true),
    WINDOW("s",
           .events_max = 1,
           .bytes_max = INDEX_UNLIMITED,
           .latest = true,
           .source = 1),
};

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

static unsigned run_counts[STORM_MECHANISMS];

uint64_t storm_below(struct storm *p, uint64_t bound)
{
    return splitmix_below(&p->random, bound);
}

void storm_expect(const struct storm *p, bool holds, const char *fault)
{
    if (!holds) {
        printf("# step %u, %s: %s\n", p->step, p->step_name, fault);
        tap_check(holds);
    }
}

void storm_ran(struct storm *p, enum storm_mechanism mechanism)
{
    run_counts[mechanism]++;
    p->rewritten = true;
    vector_copy(&p->durable, &p->visible);
}

bool storm_report(void)
{
    static const char *const names[STORM_MECHANISMS] = {
        [STORM_TRIM] = "trim",
        [STORM_EVICT] = "evict",
        [STORM_DROP] = "drop",
        [STORM_SWEEP] = "sweep",
        [STORM_GIVE_UP] = "give-up",
        [STORM_RETIRE] = "retire",
        [STORM_REPAIR] = "repair",
        [STORM_SCRUB] = "scrub",
        [STORM_PACK] = "pack",
        [STORM_MOVE] = "move",
    };
    bool all = true;

    for (size_t n = 0; n < STORM_MECHANISMS; n++) {
        printf("# %s: %u times\n", names[n], run_counts[n]);
        all &= run_counts[n] > 0;
    }
    return all;
}

struct storm_event *storm_event(struct storm *p, uint64_t sequence)
{
    return &p->events[sequence & UINT16_MAX];
}

size_t storm_record_count(const struct storm *p)
{
    return p->disk.base.count + p->disk.count;
}

struct disk_record *storm_record_at(struct storm *p, size_t index)
{
    struct disk *d = &p->disk;

    return index < d->base.count ? &d->base.records[index]
                                 : &d->records[index - d->base.count];
}

static void set_visible(struct storm *p)
{
    struct log_visible visible = {.place = p->disk.last_place};

    vector_copy(&visible.vector, &p->visible);
    log_visible_set(p->log, &visible);
    storm_read(p, STORM_NONE);
}

void storm_configure(struct storm *p)
{
    log_partition_set(p->log, &p->origins[STORM_PARTITION], 1);
}

static uint64_t next_sequence(const struct storm *p, enum storm_origin origin)
{
    uint64_t ms = FIRST_MS + p->event_count +
                  (origin == STORM_FAST   ? 2 * SKEW_MS
                   : origin == STORM_SLOW ? 0
                                          : SKEW_MS);

    return (origin == STORM_PARTITION ? EVENT_ENGINE_BIT : ms << 16) |
           p->event_count;
}

/* Only namespaces without values get keys, of which a few are repeated. */
static struct event *new_event(struct storm *p, enum storm_origin origin)
{
    bool value = storm_below(p, 100) < p->mix.values_percent;
    const char *spaces = origin == STORM_PARTITION ? (value ? "s" : "e")
                                                   : (value ? "v" : "aabccn");
    char space = spaces[storm_below(p, strlen(spaces))];
    unsigned number = (unsigned)storm_below(p, value ? p->mix.channels : 3);
    size_t len =
        STORM_TEXT_BYTES + 1 + storm_below(p, p->mix.content_bytes_max);
    char content[STORM_TEXT_BYTES + CONTENT_BYTES_MAX];
    char channel[DISK_CHANNEL_BYTES_MAX];
    char key[24] = "";
    struct event *event;

    snprintf(channel, sizeof(channel), "/%c/%u", space, number);
    snprintf(content,
             sizeof(content),
             STORM_TEXT_FORMAT,
             p->event_count,
             p->event_count);
    memset(content + STORM_TEXT_BYTES, 'x', len - STORM_TEXT_BYTES);
    content[len - 1] = '"';
    if (!value && origin != STORM_PARTITION && storm_below(p, 4) == 0) {
        snprintf(key, sizeof(key), "k%zu", p->event_count / 32);
    }
    event = event_new_keyed(bytes_text(channel),
                            value && storm_below(p, 5) == 0
                                ? bytes_text("null")
                                : bytes_of(content, len),
                            bytes_text(key));
    event->end = storm_below(p, 32) == 0;
    event->time_ms = origin == STORM_PARTITION ? FIRST_MS + p->event_count : 0;
    p->events[p->event_count].channel = number;
    return event;
}

/* As a peer sends it for events that it no longer has. */
static struct event *new_stand_in(void)
{
    struct event *event =
        event_new(bytes_text(EVENT_GONE_ANY), bytes_of(NULL, 0));

    event->gone = true;
    return event;
}

static void store(struct storm *p, struct event **events, size_t count)
{
    log_window_now(p->log,
                   (struct moment){.wall_ms = FIRST_MS + p->event_count,
                                   .mono_ms = 1 + p->event_count});
    tap_equal(log_append(p->log, events, count, NULL), 0);
    storm_expect(p,
                 events[0]->place == p->disk.last_place + 1,
                 "an event gets the wrong place");
    storm_read(p, STORM_NONE);
    vector_copy(&p->durable, &p->visible);
}

static void append(struct storm *p)
{
    enum storm_origin origin = (enum storm_origin)storm_below(p, STORM_ORIGINS);
    uint64_t last = vector_get(&p->disk.have, p->origins[origin]);
    size_t count = 1 + storm_below(p, p->mix.batch_max);
    struct event *events[BATCH_MAX];

    if (p->event_count + count + STEPS > STORM_EVENTS_MAX) {
        return;
    }
    for (size_t n = 0; n < count; n++) {
        events[n] = origin == STORM_SLOW && storm_below(p, 20 * count) == 0
                        ? new_stand_in()
                        : new_event(p, origin);
        events[n]->origin = p->origins[origin];
        events[n]->predecessor = last;
        events[n]->sequence = last = next_sequence(p, origin);
        tap_check(!events[n]->gone ||
                  vector_raise(&p->skipped, events[n]->origin, last));
        p->events[p->event_count].event = events[n];
        p->events[p->event_count++].pending = origin >= STORM_FAST;
    }
    if (origin == STORM_OWN) {
        index_latest_stamp(log_index(p->log), events, count, count);
    }
    store(p, events, count);
    if (origin < STORM_FAST || storm_below(p, 3) > 0) {
        storm_show(p, origin);
    }
}

/* The event as its record has it now, because it may have become blank. */
static struct event *to_move(struct storm *p, const struct storm_event *e)
{
    const struct disk *d = &p->disk;
    size_t at = disk_find_place(d, e->event->place);
    struct record record = record_of(e->event);
    struct event *event;

    if (at < d->count && d->records[at].place == e->event->place) {
        const struct disk_record *r = &d->records[at];

        tap_equal(record_decode(bytes_of(r->bytes, r->len), &record), 0);
    }
    event = record_event_new(&record);
    event->place = e->event->place;
    if (e->erased) {
        event_make_blank(event, EVENT_BLANK_ERASED);
    }
    return event;
}

static void move(struct storm *p, struct storm_event **pending, size_t count)
{
    static struct event *events[STORM_EVENTS_MAX];

    for (size_t n = 0; n < count; n++) {
        events[n] = to_move(p, pending[n]);
    }
    tap_equal(log_move(p->log, events, count, NULL), 0);
    for (size_t n = 0; n < count; n++) {
        pending[n]->event->place = events[n]->place;
        event_unref(events[n]);
    }
    storm_read(p, STORM_MOVE);
}

/* As the committer does, it first moves events that others have passed. */
void storm_show(struct storm *p, enum storm_origin origin)
{
    static struct storm_event *pending[STORM_EVENTS_MAX];
    uint64_t name = p->origins[origin];
    uint64_t last = vector_get(&p->disk.have, name);
    size_t count = 0;

    for (size_t n = 0; n < p->event_count; n++) {
        struct storm_event *e = &p->events[n];

        if (e->pending && e->event->origin == name) {
            e->pending = false;
            pending[count++] = e;
        }
    }
    if (count > 0 && pending[0]->event->place + count <= p->disk.last_place) {
        move(p, pending, count);
    }
    tap_check(last == 0 || vector_raise(&p->visible, name, last));
    set_visible(p);
}

static void show(struct storm *p)
{
    storm_show(p, storm_below(p, 2) == 0 ? STORM_FAST : STORM_SLOW);
}

static void skip(struct storm *p)
{
    uint64_t origin = p->origins[STORM_FAST];
    uint64_t until = next_sequence(p, STORM_FAST) - 1;

    if (storm_below(p, 4) > 0) {
        return;
    }
    storm_show(p, STORM_FAST);
    tap_equal(log_append_skip(p->log, origin, until, NULL), 0);
    tap_check(vector_raise(&p->skipped, origin, until));
    storm_read(p, STORM_NONE);
    p->version = larger(p->version, until);
    storm_show(p, STORM_FAST);
}

static void open_log(struct storm *p)
{
    struct log_options options = fixture_options(VOLUME_DIR);

    options.bytes_max = LOG_BYTES_MIN;
    options.index_seed = FIXTURE_ORIGIN;
    options.windows = windows;
    options.window_count = COUNT_OF(windows);
    p->disk.transaction = 0;
    p->disk.log = p->log = fixture_open_with(&options);
    p->wipe = (struct log_wipe){0};
    p->rewritten = p->event_count > 0;
    storm_configure(p);
}

/* The marks of erasures are lost, so a node sets them again. */
static void mark_erased(struct storm *p)
{
    for (size_t n = 0; n < p->event_count; n++) {
        const struct storm_event *e = &p->events[n];

        if (e->erased) {
            index_window_mark(p->log->index, INDEX_TO_SCRUB, e->event->place);
        }
    }
}

static void restart(struct storm *p)
{
    struct log_visible visible;

    log_close(p->log);
    open_log(p);
    log_visible_now(p->log, &visible);
    for (size_t n = STORM_FAST; n < STORM_ORIGINS; n++) {
        uint64_t shown = vector_get(&visible.vector, p->origins[n]);

        storm_expect(p,
                     shown <= vector_get(&p->visible, p->origins[n]),
                     "a pending event becomes visible");
        storm_expect(p,
                     shown >= vector_get(&p->durable, p->origins[n]),
                     "an event is hidden that an earlier write relied on");
        tap_check(shown == vector_get(&p->visible, p->origins[n]) ||
                  vector_set(&p->visible, p->origins[n], shown));
    }
    for (size_t n = 0; n < p->event_count; n++) {
        struct storm_event *e = &p->events[n];

        e->pending = e->stored && e->event->sequence >
                                      vector_get(&p->visible, e->event->origin);
    }
    set_visible(p);
    mark_erased(p);
    storm_owe(p);
}

/* A failed log writes nothing when it closes, so its journal stays. */
static void crash(struct storm *p)
{
    p->log->failed = true;
    restart(p);
}

static const struct storm_step {
    void (*take)(struct storm *p);
    const char *name;
    unsigned weight;
} steps[] = {
    {append, "append", 24},
    {show, "show", 4},
    {skip, "skip", 1},
    {restart, "restart", 1},
    {crash, "crash", 3},
    {storm_owe, "owe", 2},
    {storm_trim, "trim", 5},
    {storm_evict, "evict", 4},
    {storm_sweep, "sweep", 5},
    {storm_pack, "pack", 1},
    {storm_give_up, "give-up", 4},
    {storm_retire, "retire", 1},
    {storm_scrub, "scrub", 3},
    {storm_damage, "damage", 6},
    {storm_repair, "repair", 4},
    {storm_wipe, "wipe", 2},
};

static const struct storm_step *choose_step(struct storm *p)
{
    static const struct storm_step wipe = {storm_wipe, "wipe", 0};
    static const struct storm_step pack = {storm_pack, "pack", 0};
    const struct storm_step *step = steps;
    uint64_t rest = 0;

    if (p->mix.wipes_often && p->rewritten && storm_below(p, 4) > 0) {
        return &wipe;
    }
    /* Before a sweep does it. */
    if (p->disk.base.count > p->packed_count + PACK_RECORDS_MIN) {
        return &pack;
    }
    for (size_t n = 0; n < COUNT_OF(steps); n++) {
        rest += steps[n].weight;
    }
    for (rest = storm_below(p, rest); rest >= step->weight; step++) {
        rest -= step->weight;
    }
    return step;
}

/* A wipe skips pages only in a log of thousands of records, and a pack needs
 * hundreds of values. */
static void choose_mix(struct storm *p)
{
    static const unsigned channels[] = {2, 8, 64, STORM_CHANNELS_MAX};
    static const unsigned bytes[] = {20, 400, 1200, CONTENT_BYTES_MAX};
    static const unsigned batches[] = {2, 4, 8, 8, 32, 32, 64, BATCH_MAX};
    struct storm_mix *m = &p->mix;

    m->channels = channels[storm_below(p, COUNT_OF(channels))];
    m->batch_max = batches[storm_below(p, COUNT_OF(batches))];
    m->content_bytes_max =
        bytes[storm_below(p, m->batch_max > 32 ? 2 : COUNT_OF(bytes))];
    m->values_percent = 10 + (unsigned)storm_below(p, 60);
    m->damages = storm_below(p, 2) == 0;
    m->evicts = storm_below(p, 2) == 0;
    m->wipes_often = storm_below(p, 2) == 0;
}

static void tell(struct storm *p)
{
    printf("# step %u, %s:", p->step, p->step_name);
    for (size_t n = 0; n < storm_record_count(p); n++) {
        const struct disk_record *r = storm_record_at(p, n);

        printf("%s %" PRIu64 "=%" PRIx64 ".%" PRIu64 "%s%s%s%s",
               n == p->disk.base.count ? " |" : "",
               r->place,
               r->origin,
               r->sequence & UINT16_MAX,
               r->channel,
               r->gone ? ",gone" : "",
               r->blank != EVENT_NOT_BLANK ? ",blank" : "",
               r->damaged ? ",damaged" : "");
    }
    printf("\n");
    fflush(stdout);
}

static struct storm *begin(uint64_t seed)
{
    static struct storm storm;
    struct storm *p = memset(&storm, 0, sizeof(storm));

    p->random = seed;
    p->origins[STORM_OWN] = FIXTURE_ORIGIN;
    p->origins[STORM_PARTITION] = 0xe000;
    p->origins[STORM_FAST] = event_origin_of(0xf0, 2);
    p->origins[STORM_SLOW] = event_origin_of(0x50, 2);
    choose_mix(p);
    disk_init(&p->disk, FIXTURE_ORIGIN, 0);
    volume_mount(&p->disk.volume, &p->disk.fault);
    open_log(p);
    set_visible(p);
    tap_equal(log_visible_save(p->log, NULL), 0);
    storm_owe(p);
    return p;
}

static void end(struct storm *p)
{
    disk_close(&p->disk);
    disk_done(&p->disk);
    for (size_t n = 0; n < p->event_count; n++) {
        event_unref(p->events[n].event);
    }
}

void storm_run(uint64_t seed, bool tells)
{
    struct storm *p = begin(seed);

    for (p->step = 1; p->step <= STEPS; p->step++) {
        const struct storm_step *step = choose_step(p);

        p->step_name = step->name;
        step->take(p);
        if (tells) {
            tell(p);
        }
        storm_check(p);
    }
    end(p);
}
