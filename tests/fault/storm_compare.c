/* SPDX-License-Identifier: Apache-2.0 */
/* All records and vectors are compared after each step. Pages and the lookups
 * of a shard are compared for a few random readers. */
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/io/log/log_view.h"
#include "src/node/fanout/subscription.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_gone.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_repair.h"
#include "tests/fault/storm_pair.h"
#include "tests/lib/log_fixture.h"
#include "tests/sim/cluster_base.h"
#include "tests/sim/cluster_pages.h"

#include <inttypes.h>

#define READERS 2

static int copy_records(struct log *log, MDB_cursor *cursor, void *pair)
{
    struct pair *p = pair;
    struct log_walker w = {.log = log, .cursor = cursor};
    int error;

    for (error = log_read_first(&w); error == 0; error = log_read_next(&w)) {
        pair_expect(p, w.place <= p->disk.last_place, "a place is not in use");
        p->records[w.place].len = w.value.mv_size;
        buffer_append(&p->record_bytes,
                      bytes_of(w.value.mv_data, w.value.mv_size));
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

void pair_read(struct pair *p)
{
    size_t offset = 0;

    tap_check(p->disk.last_place < PAIR_PLACES_MAX);
    memset(p->records, 0, (p->disk.last_place + 1) * sizeof(p->records[0]));
    buffer_clear(&p->record_bytes);
    tap_equal(log_read_events(p->log, copy_records, p), 0);
    for (uint64_t place = 1; place <= p->disk.last_place; place++) {
        if (p->records[place].len > 0) {
            p->records[place].data =
                buffer_view(&p->record_bytes).data + offset;
            offset += p->records[place].len;
        }
    }
}

static void compare_records(struct pair *p)
{
    uint64_t base_end = log_latest_base_end(p->log);
    size_t bytes = 0;

    pair_read(p);
    for (size_t n = 0; n < p->event_count; n++) {
        p->events[n].stored = false;
    }
    for (size_t n = 0; n < pair_model_count(p); n++) {
        const struct disk_record *r = pair_model_at(p, n);
        struct pair_event *e = pair_event(p, r->sequence);

        if (!bytes_equal(p->records[r->place], bytes_of(r->bytes, r->len))) {
            printf("# place %" PRIu64 "\n", r->place);
        }
        pair_expect(p, p->records[r->place].len > 0, "the log lacks a record");
        pair_expect(
            p,
            bytes_equal(p->records[r->place], bytes_of(r->bytes, r->len)),
            "a record differs from the model's");
        pair_expect(p,
                    (r->place < base_end) == (n < p->disk.base.count),
                    "the base ends at another place");
        bytes += r->len;
        e->stored = r->gone == e->event->gone;
        if (!r->gone && r->blank == EVENT_NOT_BLANK) {
            e->held_step = p->step;
        }
    }
    pair_expect(p,
                bytes == p->record_bytes.len,
                "the log keeps a record that should be gone");
}

static bool beats(const struct event *a, const struct event *b)
{
    return event_version(a) != event_version(b)
               ? event_version(a) > event_version(b)
               : a->origin > b->origin;
}

static void check_values(struct pair *p)
{
    const struct pair_event *winners[PAIR_CHANNELS_MAX] = {0};
    struct index *index = log_index(p->log);
    uint64_t version = p->version;

    for (size_t n = 0; n < p->event_count; n++) {
        const struct pair_event *e = &p->events[n];
        const struct pair_event **winner = &winners[e->channel];

        if (e->event->gone || e->event->channel.data[1] != 'v' || e->pending) {
            continue;
        }
        version =
            e->was_damaged ? version : larger(version, event_version(e->event));
        if (*winner == NULL || beats(e->event, (*winner)->event)) {
            *winner = e;
        }
    }
    for (size_t n = 0; n < p->mix.channels; n++) {
        const struct pair_event *e = winners[n];

        pair_expect(
            p,
            e == NULL || e->erased || e->was_damaged ||
                event_removes(e->event->content, e->event->end) ||
                (e->held_step == p->step &&
                 index_latest_role(index, e->event->channel, e->event->place) ==
                     INDEX_VALUE),
            "a channel has lost its value");
    }
    pair_expect(p,
                index_latest_version(index, 0) >= version,
                "a new value could lose against an earlier event");
}

static void dump(const char *name, const struct vector *v)
{
    printf("# %s:", name);
    for (size_t n = 0; n < v->count; n++) {
        printf(" %" PRIx64 ".%" PRIu64,
               v->entries[n].origin,
               v->entries[n].sequence & UINT16_MAX);
    }
    printf("\n");
}

static void expect_same(const struct pair *p,
                        const struct vector v[2],
                        const char *fault)
{
    if (!vector_equal(&v[0], &v[1])) {
        dump("log", &v[0]);
        dump("model", &v[1]);
        pair_expect(p, false, fault);
    }
}

static void compare_vectors(struct pair *p, const struct shard_lookup l[2])
{
    uint64_t place = pair_below(p, p->disk.last_place + 1);
    struct vector v[2];

    for (size_t n = 0; n < 2; n++) {
        l[n].stored(l[n].context, &v[n]);
    }
    expect_same(p, v, "the stored vectors differ");
    for (size_t n = 0; n < 2; n++) {
        l[n].low_water(l[n].context, bytes_of(NULL, 0), &v[n]);
    }
    expect_same(p, v, "the low-water marks differ");
    for (size_t n = 0; n < 2; n++) {
        tap_equal(l[n].vector_at(l[n].context, place, &v[n]), 0);
    }
    /* The log may remember the name of a record that is damaged. */
    for (size_t n = 0; n < p->disk.count; n++) {
        const struct disk_record *r = &p->disk.records[n];

        if (r->damaged && r->place <= place &&
            r->sequence == vector_get(&v[0], r->origin)) {
            tap_check(vector_raise(&v[1], r->origin, r->sequence));
        }
    }
    expect_same(p, v, "the vectors at a place differ");
    for (size_t n = 0; n < 2; n++) {
        tap_equal(l[n].passed(l[n].context, place, &v[n]), 0);
    }
    pair_expect(
        p, vector_covers(&v[0], &v[1]), "a cursor lacks a passed event");
    for (size_t n = 0; n < pair_model_count(p); n++) {
        const struct disk_record *r = pair_model_at(p, n);

        pair_expect(p,
                    r->place <= place || r->damaged ||
                        r->sequence > vector_get(&v[0], r->origin),
                    "a cursor covers an event that it has not passed");
    }
    pair_expect(p,
                p->damaged || index_bytes(log_index(p->log)) ==
                                  index_bytes(p->disk.index),
                "the indexes count different bytes");
}

/* A peer gets a stand-in for the events between two records of the base, unless
 * one of them is only damaged. */
static void compare_base(struct pair *p)
{
    const struct disk_base *b = &p->disk.base;
    struct vector damaged = {0};
    struct vector v[2];

    log_seek_base(p->log, &v[0]);
    base_vector(&p->disk, &v[1]);
    pair_expect(p,
                p->damaged || vector_covers(&v[0], &v[1]),
                "peers are not told of the whole base");
    v[1].count = 0;
    for (size_t n = 0; n < b->count; n++) {
        const struct disk_record *r = &b->records[n];
        uint64_t after = vector_get(&v[1], r->origin);

        pair_expect(p,
                    r->damaged || vector_get(&damaged, r->origin) <= after ||
                        log_hole_in_base(p->log, r->origin, after, r->place),
                    "a peer gets a stand-in for a damaged value");
        tap_check(vector_raise(
            r->damaged ? &damaged : &v[1], r->origin, r->sequence));
    }
}

static void compare_key(struct pair *p)
{
    const struct event *e = p->events[pair_below(p, p->event_count)].event;
    struct vector_entry found[2] = {{0}};

    if (e->key.len == 0) {
        return;
    }
    (void)log_find_key(
        p->log, e->channel, e->key, &found[0].origin, &found[0].sequence, NULL);
    (void)disk_commit_log(&p->disk).find_key(
        &p->disk, e->channel, e->key, &found[1].origin, &found[1].sequence);
    pair_expect(p,
                found[0].sequence == found[1].sequence,
                "an idempotency key finds different events");
}

struct reader {
    struct channel_name pattern;
    bool values;
    struct vector at;
    uint64_t from;
};

/* Its cursor covers the visible events up to a random one. */
static void choose_reader(struct pair *p, struct reader *ret)
{
    const struct event *event = p->events[pair_below(p, p->event_count)].event;
    size_t count = pair_below(p, p->event_count + 1);
    struct bytes channel = event->gone ? bytes_text("/a/0") : event->channel;
    char wildcard[] = {'/', (char)channel.data[1], '/', '*', '\0'};

    tap_equal(channel_name_parse_pattern(
                  pair_below(p, 2) == 0 ? channel : bytes_text(wildcard),
                  &ret->pattern),
              0);
    ret->values = wildcard[1] == 'v' || wildcard[1] == 's';
    ret->at.count = 0;
    for (size_t n = 0; n < count; n++) {
        event = p->events[n].event;
        if (event->sequence <= vector_get(&p->visible, event->origin)) {
            tap_check(vector_raise(&ret->at, event->origin, event->sequence));
        }
    }
    ret->from = log_seek(p->log, &ret->at);
}

/* What all pages of a reader come to. The model's pages are shorter, and its
 * scans jump elsewhere, so records of other channels are left out. */
struct reading {
    struct buffer records;
    uint64_t missed;
    uint64_t forgotten; /* as in struct latest_marks */
    bool at_most;       /* `missed` is not exact */
    bool stand_in;
    bool corrupt;
};

static void reading_done(struct reading *r)
{
    buffer_done(&r->records);
}

/* The records that a skipped run of erased events stands for. */
static void add_run(struct pair *p,
                    const struct log_page_request *q,
                    const struct log_page_missed *run,
                    struct reading *r)
{
    const struct bytes channel = subscription_channel(q->subscription);
    uint64_t first = channel.len > 0 ? run->place : q->position.place;
    /* The page of a single channel has the last one. */
    const uint64_t last = run->place - (channel.len > 0);

    for (uint64_t n = 1; channel.len > 0 && n < run->count; n++) {
        first = index_before(p->disk.index, channel, first);
    }
    for (size_t n = 0; n < pair_model_count(p); n++) {
        const struct disk_record *m = pair_model_at(p, n);

        if (m->place >= first && m->place <= last &&
            subscription_matches(q->subscription, pair_channel(m)) &&
            index_has(p->disk.index, pair_channel(m), m->place)) {
            buffer_u64(&r->records, m->place);
            buffer_u8(&r->records, EVENT_ERASED);
            buffer_u8(&r->records, m->end);
            buffer_blob(&r->records, bytes_of(NULL, 0));
        }
    }
}

static void add_page(const struct pair *p,
                     const struct log_page *page,
                     struct reading *r)
{
    tap_check(!page->failed);
    r->missed += page->missed.erased ? 0 : page->missed.count;
    r->at_most |= page->missed.count > 0 && !page->missed.exact;
    r->forgotten = larger(r->forgotten, page->marks.forgotten);
    r->corrupt |= page->corrupt;
    for (size_t n = 0; n < page->count; n++) {
        const struct log_page_record *record = &page->records[n];
        enum event_state state = record->state;
        bool gone = state == EVENT_GONE || state == EVENT_GONE_BEFORE;

        r->corrupt |= record->after_corrupt;
        r->stand_in |= record->state == EVENT_GONE;
        if (state != EVENT_OTHER && !(gone && p->evicted)) {
            buffer_u64(&r->records, record->place);
            buffer_u8(&r->records, (uint8_t)state);
            buffer_u8(&r->records, record->end);
            buffer_blob(&r->records, record->content);
        }
    }
}

static void read_pages(struct pair *p,
                       const struct reader *reader,
                       bool model,
                       struct reading *ret)
{
    struct subscription_table table;
    struct subscription *s;
    struct log_page page;
    struct log_page_request q = {
        .position = {.mode = reader->values ? REPLAY_MODE_VALUES
                                            : REPLAY_MODE_FORWARD,
                     .place = reader->from,
                     .since_place = p->disk.visible.place},
        .until = p->disk.visible.place,
        .until_at = &p->visible,
        .at = &reader->at,
        .known = &reader->at,
        .count_max = UINT64_MAX,
        .bytes_max = SIZE_MAX};

    subscription_table_init(&table, 1);
    q.subscription = s = subscription_new(
        &table, NULL, bytes_of(NULL, 0), &reader->pattern, 1, 0);
    log_page_init(&page);
    for (; q.position.place <= q.until;
         q.position.place = page.covered_place + 1) {
        if (model) {
            pages_read(&p->disk, &q, &page);
        } else {
            log_view_read_jumping(p->log, PAGES_JUMP_MIN, &q, &page);
        }
        pair_expect(
            p, page.covered_place >= q.position.place, "a reader gets stuck");
        if (page.missed.erased) {
            add_run(p, &q, &page.missed, ret);
        }
        add_page(p, &page, ret);
    }
    log_page_done(&page);
    subscription_end(&table, s);
    subscription_free(s);
    subscription_table_done(&table);
}

/* Whether an event of the reader has left the log. */
static bool misses_event(const struct pair *p, const struct reader *reader)
{
    for (size_t n = 0; n < p->event_count; n++) {
        const struct event *event = p->events[n].event;

        if (!p->events[n].stored && !event->gone &&
            event->sequence > vector_get(&reader->at, event->origin) &&
            event->sequence <= vector_get(&p->visible, event->origin) &&
            channel_name_covers(channel_name_view(&reader->pattern),
                                event->channel)) {
            return true;
        }
    }
    return false;
}

static struct bytes channel_of(const struct reader *reader)
{
    return reader->pattern.wildcard ? bytes_of(NULL, 0)
                                    : channel_name_view(&reader->pattern);
}

static void compare_pages(struct pair *p, const struct reader *reader)
{
    CLEANUP(reading_done) struct reading real = {.records.cap = SIZE_MAX / 4};
    CLEANUP(reading_done) struct reading model = {.records.cap = SIZE_MAX / 4};
    bool scans = reader->pattern.wildcard && !reader->values;

    read_pages(p, reader, false, &real);
    read_pages(p, reader, true, &model);
    pair_expect(
        p,
        bytes_equal(buffer_view(&real.records), buffer_view(&model.records)),
        "a reader gets different events");
    pair_expect(p,
                p->evicted || real.forgotten == model.forgotten,
                "a reader is told of different forgotten removals");
    pair_expect(p,
                scans || real.corrupt == model.corrupt,
                "a reader is told of different damage");
    pair_expect(p,
                p->evicted || real.missed == model.missed ||
                    (real.at_most && real.missed > model.missed),
                "a reader is told of different expired events");
    pair_expect(
        p,
        reader->values || real.missed > 0 || real.stand_in ||
            (scans
                 ? log_gone_at_head(p->log,
                                    channel_name_prefix(&reader->pattern),
                                    &reader->at)
                 : log_window_gone(p->log, channel_of(reader), &reader->at)) ||
            log_corrupt_next(p->log, reader->from, false) != UINT64_MAX ||
            !misses_event(p, reader),
        "a reader is not told of a gap");
}

static void compare_channel(struct pair *p,
                            const struct shard_lookup l[2],
                            const struct reader *reader)
{
    struct bytes channel = channel_of(reader);
    uint64_t count = 1 + pair_below(p, 4);
    uint64_t places[2];
    bool ends[2];

    for (size_t n = 0; n < 2; n++) {
        tap_equal(l[n].newest(l[n].context, channel, &places[n], &ends[n]), 0);
    }
    /* Only the real log remembers the mark of a deleted event (log_start.h). */
    pair_expect(p,
                places[0] == places[1] &&
                    (places[0] == 0 || ends[0] == ends[1]),
                "a channel's newest event differs");
    pair_expect(p,
                reader->values || l[0].last(l[0].context, channel, count) ==
                                      l[1].last(l[1].context, channel, count),
                "a channel's last events differ");
}

static void compare_forgotten(struct pair *p,
                              const struct shard_lookup l[2],
                              const struct reader *reader)
{
    struct bytes pattern = channel_name_view(&reader->pattern);
    bool told = l[0].forgot(l[0].context, pattern, &reader->at);

    pair_expect(p,
                told || pattern.data[1] != 'v' ||
                    vector_covers(&reader->at, &p->forgotten) ||
                    log_corrupt_next(p->log, reader->from, true) !=
                        UINT64_MAX ||
                    index_latest_has_winner(p->disk.index, pattern),
                "a reader is not told of a forgotten removal");
    pair_expect(p,
                !told || p->evicted ||
                    l[1].forgot(l[1].context, pattern, &reader->at),
                "a reader must start again without a reason");
}

/* Whether the low-water marks have passed an event that the reader lacks. */
static bool is_overtaken(const struct pair *p, const struct reader *reader)
{
    bool any = !vector_covers(&reader->at, &p->disk.skipped);

    for (size_t n = 0; !any && n < p->event_count; n++) {
        const struct event *e = p->events[n].event;

        any = !e->gone && e->sequence > vector_get(&reader->at, e->origin) &&
              e->sequence <= log_origin_low(p->log, e->origin) &&
              channel_name_covers(channel_name_view(&reader->pattern),
                                  e->channel);
    }
    return any;
}

/* The model is asked without its table of deleted channels. So the events
 * themselves decide whether the log may leave out one of the model's gaps. */
static void compare_gaps(struct pair *p,
                         const struct shard_lookup l[2],
                         const struct reader *reader)
{
    bool real = l[0].gone(l[0].context, channel_of(reader), &reader->at);
    bool model = pages_may_be_gone(&p->disk, channel_of(reader), &reader->at);

    pair_expect(
        p,
        p->evicted || real == model ||
            (model && !reader->pattern.wildcard && !is_overtaken(p, reader)),
        "a reader is told of different gaps");
    pair_expect(p,
                l[0].gone_at_head(l[0].context,
                                  channel_name_prefix(&reader->pattern),
                                  &reader->at) ||
                    !is_overtaken(p, reader),
                "a scan passes its own events without a gap");
}

static void compare_reader(struct pair *p, const struct shard_lookup l[2])
{
    struct reader reader;

    choose_reader(p, &reader);
    for (size_t n = 0; n < pair_model_count(p); n++) {
        const struct disk_record *r = pair_model_at(p, n);

        pair_expect(p,
                    r->place >= reader.from || r->damaged ||
                        r->sequence <= vector_get(&reader.at, r->origin),
                    "a seek passes an event");
    }
    if (reader.values) {
        compare_forgotten(p, l, &reader);
    } else {
        compare_gaps(p, l, &reader);
    }
    if (!reader.pattern.wildcard && !(p->evicted && p->damaged)) {
        compare_channel(p, l, &reader);
    }
    compare_pages(p, &reader);
}

void pair_compare(struct pair *p)
{
    const struct shard_lookup lookups[2] = {log_view_lookup(p->log),
                                            pages_lookup(&p->disk)};

    compare_records(p);
    log_check(p->log);
    check_values(p);
    compare_vectors(p, lookups);
    compare_base(p);
    for (size_t n = 0; n < READERS && p->event_count > 0; n++) {
        compare_reader(p, lookups);
        compare_key(p);
    }
}
