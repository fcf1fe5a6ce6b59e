/* SPDX-License-Identifier: Apache-2.0 */
/* The low 16 bits of a sequence are the event's number. */
#include "tests/fault/storm_pair.h"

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

static unsigned run_counts[PAIR_MECHANISMS];

uint64_t pair_below(struct pair *p, uint64_t bound)
{
    return splitmix_below(&p->random, bound);
}

void pair_expect(const struct pair *p, bool holds, const char *fault)
{
    if (!holds) {
        printf("# step %u, %s: %s\n", p->step, p->step_name, fault);
        tap_check(holds);
    }
}

void pair_ran(struct pair *p, enum pair_mechanism mechanism)
{
    run_counts[mechanism]++;
    p->rewritten = true;
    vector_copy(&p->durable, &p->visible);
}

bool pair_report(void)
{
    static const char *const names[PAIR_MECHANISMS] = {
        [PAIR_TRIM] = "trim",
        [PAIR_EVICT] = "evict",
        [PAIR_DROP] = "drop",
        [PAIR_SWEEP] = "sweep",
        [PAIR_GIVE_UP] = "give-up",
        [PAIR_RETIRE] = "retire",
        [PAIR_REPAIR] = "repair",
        [PAIR_SCRUB] = "scrub",
        [PAIR_PACK] = "pack",
        [PAIR_MOVE] = "move",
    };
    bool all = true;

    for (size_t n = 0; n < PAIR_MECHANISMS; n++) {
        printf("# %s: %u times\n", names[n], run_counts[n]);
        all &= run_counts[n] > 0;
    }
    return all;
}

struct pair_event *pair_event(struct pair *p, uint64_t sequence)
{
    return &p->events[sequence & UINT16_MAX];
}

size_t pair_model_count(const struct pair *p)
{
    return p->disk.base.count + p->disk.count;
}

struct disk_record *pair_model_at(struct pair *p, size_t index)
{
    struct disk *d = &p->disk;

    return index < d->base.count ? &d->base.records[index]
                                 : &d->records[index - d->base.count];
}

static void set_visible(struct pair *p)
{
    struct log_visible visible = {.place = p->disk.last_place};

    vector_copy(&visible.vector, &p->visible);
    log_visible_set(p->log, &visible);
    disk_commit_log(&p->disk).show(&p->disk, false, visible.place, &p->visible);
}

void pair_configure(struct pair *p)
{
    log_partition_set(p->log, &p->origins[PAIR_PARTITION], 1);
}

static uint64_t next_sequence(const struct pair *p, enum pair_origin origin)
{
    uint64_t ms = FIRST_MS + p->event_count +
                  (origin == PAIR_FAST   ? 2 * SKEW_MS
                   : origin == PAIR_SLOW ? 0
                                         : SKEW_MS);

    return (origin == PAIR_PARTITION ? EVENT_ENGINE_BIT : ms << 16) |
           p->event_count;
}

/* Only namespaces without values get keys, of which a few are repeated. */
static struct event *new_event(struct pair *p, enum pair_origin origin)
{
    bool value = pair_below(p, 100) < p->mix.values_percent;
    const char *spaces = origin == PAIR_PARTITION ? (value ? "s" : "e")
                                                  : (value ? "v" : "aabccn");
    char space = spaces[pair_below(p, strlen(spaces))];
    unsigned number = (unsigned)pair_below(p, value ? p->mix.channels : 3);
    size_t len = PAIR_TEXT_BYTES + 1 + pair_below(p, p->mix.content_bytes_max);
    char content[PAIR_TEXT_BYTES + CONTENT_BYTES_MAX];
    char channel[DISK_CHANNEL_BYTES_MAX];
    char key[24] = "";
    struct event *event;

    snprintf(channel, sizeof(channel), "/%c/%u", space, number);
    snprintf(content,
             sizeof(content),
             PAIR_TEXT_FORMAT,
             p->event_count,
             p->event_count);
    memset(content + PAIR_TEXT_BYTES, 'x', len - PAIR_TEXT_BYTES);
    content[len - 1] = '"';
    if (!value && origin != PAIR_PARTITION && pair_below(p, 4) == 0) {
        snprintf(key, sizeof(key), "k%zu", p->event_count / 32);
    }
    event =
        event_new_keyed(bytes_text(channel),
                        value && pair_below(p, 5) == 0 ? bytes_text("null")
                                                       : bytes_of(content, len),
                        bytes_text(key));
    event->end = pair_below(p, 32) == 0;
    event->time_ms = origin == PAIR_PARTITION ? FIRST_MS + p->event_count : 0;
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

static void store(struct pair *p, struct event **events, size_t count)
{
    log_window_now(p->log,
                   (struct moment){.wall_ms = FIRST_MS + p->event_count,
                                   .mono_ms = 1 + p->event_count});
    tap_equal(log_append(p->log, events, count, NULL), 0);
    pair_expect(p,
                events[0]->place == p->disk.last_place + 1,
                "an event gets the wrong place");
    tap_equal(disk_commit_log(&p->disk).append(&p->disk, events, count, NULL),
              0);
    vector_copy(&p->durable, &p->visible);
}

static void append(struct pair *p)
{
    enum pair_origin origin = (enum pair_origin)pair_below(p, PAIR_ORIGINS);
    uint64_t last = vector_get(&p->disk.have, p->origins[origin]);
    size_t count = 1 + pair_below(p, p->mix.batch_max);
    struct event *events[BATCH_MAX];

    if (p->event_count + count + STEPS > PAIR_EVENTS_MAX) {
        return;
    }
    for (size_t n = 0; n < count; n++) {
        events[n] = origin == PAIR_SLOW && pair_below(p, 20 * count) == 0
                        ? new_stand_in()
                        : new_event(p, origin);
        events[n]->origin = p->origins[origin];
        events[n]->predecessor = last;
        events[n]->sequence = last = next_sequence(p, origin);
        p->events[p->event_count].event = events[n];
        p->events[p->event_count++].pending = origin >= PAIR_FAST;
    }
    if (origin == PAIR_OWN) {
        index_latest_stamp(log_index(p->log), events, count, count);
    }
    store(p, events, count);
    if (origin < PAIR_FAST || pair_below(p, 3) > 0) {
        pair_show(p, origin);
    }
}

/* The event as its record has it now, because it may have become blank. */
static struct event *to_move(struct pair *p, const struct pair_event *e)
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

static void move(struct pair *p, struct pair_event **pending, size_t count)
{
    static struct event *events[PAIR_EVENTS_MAX];

    for (size_t n = 0; n < count; n++) {
        events[n] = to_move(p, pending[n]);
    }
    tap_equal(log_move(p->log, events, count, NULL), 0);
    for (size_t n = 0; n < count; n++) {
        events[n]->place = pending[n]->event->place;
    }
    tap_equal(disk_commit_log(&p->disk).move(&p->disk, events, count, NULL), 0);
    for (size_t n = 0; n < count; n++) {
        pending[n]->event->place = events[n]->place;
        event_unref(events[n]);
    }
    pair_ran(p, PAIR_MOVE);
}

/* As the committer does, it first moves events that others have passed. */
void pair_show(struct pair *p, enum pair_origin origin)
{
    static struct pair_event *pending[PAIR_EVENTS_MAX];
    uint64_t name = p->origins[origin];
    uint64_t last = vector_get(&p->disk.have, name);
    size_t count = 0;

    for (size_t n = 0; n < p->event_count; n++) {
        struct pair_event *e = &p->events[n];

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

static void show(struct pair *p)
{
    pair_show(p, pair_below(p, 2) == 0 ? PAIR_FAST : PAIR_SLOW);
}

static void skip(struct pair *p)
{
    struct batch batch = {.origin = p->origins[PAIR_FAST],
                          .skip_to = next_sequence(p, PAIR_FAST) - 1};

    if (pair_below(p, 4) > 0) {
        return;
    }
    pair_show(p, PAIR_FAST);
    tap_equal(log_append_skip(p->log, batch.origin, batch.skip_to, NULL), 0);
    tap_equal(disk_commit_log(&p->disk).skip(&p->disk, &batch, NULL), 0);
    p->version = larger(p->version, batch.skip_to);
    pair_show(p, PAIR_FAST);
}

static void open_log(struct pair *p)
{
    struct log_options options = fixture_options(p->dir);

    options.bytes_max = LOG_BYTES_MIN;
    options.index_seed = FIXTURE_ORIGIN; /* the model's, for the same hashes */
    options.windows = windows;
    options.window_count = COUNT_OF(windows);
    p->log = fixture_open_with(&options);
    p->wipe = (struct log_wipe){0};
    p->rewritten = p->event_count > 0;
    pair_configure(p);
}

/* The marks of erasures are lost, so a node sets them again. */
static void mark_erased(struct pair *p)
{
    for (size_t n = 0; n < p->event_count; n++) {
        const struct pair_event *e = &p->events[n];

        if (e->erased) {
            index_window_mark(p->log->index, INDEX_TO_SCRUB, e->event->place);
            index_window_mark(p->disk.index, INDEX_TO_SCRUB, e->event->place);
        }
    }
}

static void restart(struct pair *p)
{
    struct log_visible visible;

    log_close(p->log);
    open_log(p);
    log_visible_now(p->log, &visible);
    for (size_t n = PAIR_FAST; n < PAIR_ORIGINS; n++) {
        uint64_t shown = vector_get(&visible.vector, p->origins[n]);

        pair_expect(p,
                    shown <= vector_get(&p->visible, p->origins[n]),
                    "a pending event becomes visible");
        pair_expect(p,
                    shown >= vector_get(&p->durable, p->origins[n]),
                    "an event is hidden that an earlier write relied on");
        tap_check(shown == vector_get(&p->visible, p->origins[n]) ||
                  vector_set(&p->visible, p->origins[n], shown));
    }
    vector_copy(&p->disk.kept, &p->visible);
    disk_open(&p->disk);
    for (size_t n = 0; n < p->event_count; n++) {
        struct pair_event *e = &p->events[n];

        e->pending = e->stored && e->event->sequence >
                                      vector_get(&p->visible, e->event->origin);
    }
    set_visible(p);
    mark_erased(p);
    pair_owe(p);
}

/* A failed log writes nothing when it closes, so its journal stays. */
static void crash(struct pair *p)
{
    p->log->failed = true;
    restart(p);
}

static const struct pair_step {
    void (*take)(struct pair *p);
    const char *name;
    unsigned weight;
} steps[] = {
    {append, "append", 24},
    {show, "show", 4},
    {skip, "skip", 1},
    {restart, "restart", 1},
    {crash, "crash", 3},
    {pair_owe, "owe", 2},
    {pair_trim, "trim", 5},
    {pair_evict, "evict", 4},
    {pair_sweep, "sweep", 5},
    {pair_pack, "pack", 1},
    {pair_give_up, "give-up", 4},
    {pair_retire, "retire", 1},
    {pair_scrub, "scrub", 3},
    {pair_damage, "damage", 6},
    {pair_repair, "repair", 4},
    {pair_wipe, "wipe", 2},
};

static const struct pair_step *choose_step(struct pair *p)
{
    static const struct pair_step wipe = {pair_wipe, "wipe", 0};
    static const struct pair_step pack = {pair_pack, "pack", 0};
    const struct pair_step *step = steps;
    uint64_t rest = 0;

    if (p->mix.wipes_often && p->rewritten && pair_below(p, 4) > 0) {
        return &wipe;
    }
    /* Before a sweep does it. */
    if (p->disk.base.count > p->packed_count + PACK_RECORDS_MIN) {
        return &pack;
    }
    for (size_t n = 0; n < COUNT_OF(steps); n++) {
        rest += steps[n].weight;
    }
    for (rest = pair_below(p, rest); rest >= step->weight; step++) {
        rest -= step->weight;
    }
    return step;
}

/* A wipe skips pages only in a log of thousands of records, and a pack needs
 * hundreds of values. */
static void choose_mix(struct pair *p)
{
    static const unsigned channels[] = {2, 8, 64, PAIR_CHANNELS_MAX};
    static const unsigned bytes[] = {20, 400, 1200, CONTENT_BYTES_MAX};
    static const unsigned batches[] = {2, 4, 8, 8, 32, 32, 64, BATCH_MAX};
    struct pair_mix *m = &p->mix;

    m->channels = channels[pair_below(p, COUNT_OF(channels))];
    m->batch_max = batches[pair_below(p, COUNT_OF(batches))];
    m->content_bytes_max =
        bytes[pair_below(p, m->batch_max > 32 ? 2 : COUNT_OF(bytes))];
    m->values_percent = 10 + (unsigned)pair_below(p, 60);
    m->damages = pair_below(p, 2) == 0;
    m->evicts = pair_below(p, 2) == 0;
    m->wipes_often = pair_below(p, 2) == 0;
}

static void tell(struct pair *p)
{
    printf("# step %u, %s:", p->step, p->step_name);
    for (size_t n = 0; n < pair_model_count(p); n++) {
        const struct disk_record *r = pair_model_at(p, n);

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

static void note_forgotten(void *pair, const struct disk_record *removal)
{
    struct pair *p = pair;

    tap_check(event_is_engine(removal->sequence) ||
              vector_raise(&p->forgotten, removal->origin, removal->sequence));
}

static struct pair *begin(uint64_t seed)
{
    static struct pair pair;
    struct pair *p = memset(&pair, 0, sizeof(pair));

    p->dir = fixture_dir();
    p->random = seed;
    p->origins[PAIR_OWN] = FIXTURE_ORIGIN;
    p->origins[PAIR_PARTITION] = 0xe000;
    p->origins[PAIR_FAST] = event_origin_of(0xf0, 2);
    p->origins[PAIR_SLOW] = event_origin_of(0x50, 2);
    buffer_init(&p->record_bytes, SIZE_MAX / 4);
    choose_mix(p);
    open_log(p);
    disk_init(&p->disk, FIXTURE_ORIGIN, 0, windows, COUNT_OF(windows));
    p->disk.base.forgets = note_forgotten;
    p->disk.base.context = p;
    set_visible(p);
    tap_equal(log_visible_save(p->log, NULL), 0);
    p->disk.visible_saved = true;
    pair_owe(p);
    return p;
}

static void end(struct pair *p)
{
    char path[320];

    log_close(p->log);
    disk_done(&p->disk);
    buffer_done(&p->record_bytes);
    for (size_t n = 0; n < p->event_count; n++) {
        event_unref(p->events[n].event);
    }
    snprintf(path, sizeof(path), "%s/data.mdb", p->dir);
    tap_equal(unlink(path), 0);
}

void pair_storm(uint64_t seed, bool tells)
{
    struct pair *p = begin(seed);

    for (p->step = 1; p->step <= STEPS; p->step++) {
        const struct pair_step *step = choose_step(p);

        /* No power fails here. A wipe opens LMDB again, without the flag. */
        tap_equal(mdb_env_set_flags(p->log->env, MDB_NOSYNC, 1), 0);
        p->step_name = step->name;
        step->take(p);
        if (tells) {
            tell(p);
        }
        pair_compare(p);
    }
    end(p);
}
