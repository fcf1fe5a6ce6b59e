/* SPDX-License-Identifier: Apache-2.0 */
/* The log's responses are checked against the appended events and the stored
 * records, for a few random readers after each step. */
#include "base/larger.h"
#include "src/io/log/log_page_read.h"
#include "src/node/delivery/subscription.h"
#include "storage/index/index_window.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_repair.h"
#include "tests/fault/storm.h"
#include "tests/lib/log_fixture.h"

#define READERS 2
#define JUMP_MIN 2

static void check_records(struct storm *p)
{
    storm_read(p, STORM_NONE);
    storm_expect(p,
                 vector_covers(&p->disk.base.removed, &p->forgotten),
                 "peers are not told of a forgotten removal");
    for (size_t n = 0; n < storm_record_count(p); n++) {
        const struct disk_record *r = storm_record_at(p, n);

        if (!r->gone && r->blank == EVENT_NOT_BLANK) {
            storm_event(p, r->sequence)->held_step = p->step;
        }
        storm_expect(
            p,
            index_window_is_latest(log_index(p->log), storm_channel(r)) ||
                r->damaged ||
                r->sequence > vector_get(&p->disk.low, r->origin) ||
                r->sequence <= vector_get(&p->skipped, r->origin) || p->damaged,
            "an intact event counts as gone");
    }
}

static bool beats(const struct event *a, const struct event *b)
{
    return event_version(a) != event_version(b)
               ? event_version(a) > event_version(b)
               : a->origin > b->origin;
}

static void check_values(struct storm *p)
{
    const struct storm_event *winners[STORM_CHANNELS_MAX] = {0};
    struct index *index = log_index(p->log);
    uint64_t version = p->version;

    for (size_t n = 0; n < p->event_count; n++) {
        const struct storm_event *e = &p->events[n];
        const struct storm_event **winner = &winners[e->channel];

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
        const struct storm_event *e = winners[n];

        storm_expect(
            p,
            e == NULL || e->erased || e->was_damaged ||
                event_removes(e->event->content, e->event->end) ||
                (e->held_step == p->step &&
                 index_latest_role(index, e->event->channel, e->event->place) ==
                     INDEX_VALUE),
            "a channel has lost its value");
    }
    storm_expect(p,
                 index_latest_version(index, 0) >= version,
                 "a new value could lose against an earlier event");
}

static void check_cursor(struct storm *p)
{
    uint64_t place = storm_below(p, p->disk.last_place + 1);
    struct vector passed;

    tap_equal(log_seek_passed(p->log, place, &passed, NULL), 0);
    for (size_t n = 0; n < storm_record_count(p); n++) {
        const struct disk_record *r = storm_record_at(p, n);

        storm_expect(p,
                     r->damaged ||
                         (r->place <= place) ==
                             (r->sequence <= vector_get(&passed, r->origin)),
                     "a cursor covers other events than it has passed");
    }
}

/* A peer gets a stand-in for the events between two records of the base, unless
 * one of them is only damaged. */
static void check_base(struct storm *p)
{
    const struct disk_base *b = &p->disk.base;
    struct vector damaged = {0};
    struct vector intact = {0};
    struct vector told;

    for (size_t n = 0; n < b->count; n++) {
        const struct disk_record *r = &b->records[n];
        uint64_t after = vector_get(&intact, r->origin);

        storm_expect(p,
                     r->damaged || vector_get(&damaged, r->origin) <= after ||
                         log_hole_in_base(p->log, r->origin, after, r->place),
                     "a peer gets a stand-in for a damaged value");
        tap_check(storm_event(p, r->sequence)->pending ||
                  vector_raise(
                      r->damaged ? &damaged : &intact, r->origin, r->sequence));
    }
    log_seek_base(p->log, &told);
    storm_expect(
        p, vector_covers(&p->visible, &told), "a pending value counts as safe");
    storm_expect(p,
                 p->damaged || vector_covers(&told, &intact),
                 "peers are not told of the whole base");
}

static void check_key(struct storm *p)
{
    const struct event *e = p->events[storm_below(p, p->event_count)].event;
    struct vector_entry found = {.sequence = UINT64_MAX};
    uint64_t oldest = UINT64_MAX;
    uint64_t digest;

    if (e->key.len == 0) {
        return;
    }
    digest = event_key_digest(e->channel, e->key);
    for (size_t n = 0; n < p->disk.count; n++) {
        const struct disk_record *r = &p->disk.records[n];

        if (!r->damaged && r->key_digest == digest) {
            oldest = smaller(oldest, r->sequence);
        }
    }
    (void)log_find_key(
        p->log, e->channel, e->key, &found.origin, &found.sequence, NULL);
    storm_expect(p,
                 found.sequence == oldest,
                 "an idempotency key does not find its oldest event");
}

struct reader {
    struct channel_name pattern;
    bool values;
    struct vector at;
    uint64_t from;
};

/* Its cursor covers the visible events up to a random one. */
static void choose_reader(struct storm *p, struct reader *ret)
{
    const struct event *event = p->events[storm_below(p, p->event_count)].event;
    size_t count = storm_below(p, p->event_count + 1);
    struct bytes channel = event->gone ? bytes_text("/a/0") : event->channel;
    char wildcard[] = {'/', (char)channel.data[1], '/', '*', '\0'};

    tap_equal(channel_name_parse_pattern(
                  storm_below(p, 2) == 0 ? channel : bytes_text(wildcard),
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

static bool wants(const struct reader *reader, const struct event *e)
{
    return !e->gone && e->sequence > vector_get(&reader->at, e->origin) &&
           channel_name_covers(channel_name_view(&reader->pattern), e->channel);
}

/* What all pages of a reader come to. */
struct reading {
    bool got[STORM_EVENTS_MAX];
    bool gap;
};

static void add_page(struct storm *p,
                     const struct log_page *page,
                     struct reading *r)
{
    tap_check(!page->failed);
    r->gap |= page->missed.count > 0 && !page->missed.erased;
    for (size_t n = 0; n < page->count; n++) {
        const struct log_page_record *record = &page->records[n];
        const struct storm_event *e = storm_event(p, record->sequence);

        r->gap |= record->state == EVENT_GONE;
        if (record->state == EVENT_RETAINED &&
            !bytes_equal_text(record->content, "null")) {
            storm_expect(p,
                         e->retained && !e->pending && !r->got[e - p->events] &&
                             record->end == e->event->end &&
                             bytes_equal(record->content, e->event->content),
                         "a reader gets a wrong event");
            r->got[e - p->events] = true;
        }
    }
}

static void read_pages(struct storm *p,
                       const struct reader *reader,

                       struct reading *ret)
{
    struct subscription_table table;
    struct subscription *s;
    struct log_page page;
    struct vector at = reader->at;
    struct log_page_request q = {
        .position = {.mode = reader->values ? REPLAY_MODE_VALUES
                                            : REPLAY_MODE_FORWARD,
                     .place = reader->from,
                     .since_place = p->disk.visible.place},
        .until = p->disk.visible.place,
        .until_at = &p->visible,
        .at = &at,
        .known = &reader->at,
        .count_max = UINT64_MAX,
        .bytes_max = SIZE_MAX};

    subscription_table_init(&table, 1);
    q.subscription = s = subscription_new(
        &table, NULL, bytes_of(NULL, 0), &reader->pattern, 1, 0);
    log_page_init(&page);
    do {
        const struct log_page_break *b = &page.next_break;

        log_page_read(p->log, LOG_PAGE_LIMITS(JUMP_MIN), &q, &page);
        add_page(p, &page, ret);
        if (b->to.sequence > 0 && page.covered_place >= b->place) {
            ret->gap |= b->is_gap;
            tap_check(vector_raise(&at, b->to.origin, b->to.sequence));
        } else {
            storm_expect(p,
                         page.covered_place >=
                             smaller(q.position.place, q.until),
                         "a reader gets stuck");
        }
        q.position.place = larger(q.position.place, page.covered_place + 1);
    } while (q.position.place <= q.until || page.next_break.to.sequence > 0);
    log_page_done(&page);
    subscription_end(&table, s);
    subscription_free(s);
    subscription_table_done(&table);
}

static bool is_told_gone(struct storm *p, const struct reader *reader)
{
    struct bytes name = channel_name_prefix(&reader->pattern);
    struct loss_report lost = log_loss_report(p->log, name, &reader->at);

    return lost.trimmed || (lost.evicted && !reader->pattern.wildcard);
}

static void check_pages(struct storm *p, const struct reader *reader)
{
    bool gone = is_told_gone(p, reader);
    bool damage = log_corrupt_next(p->log, reader->from, false) != UINT64_MAX;
    bool overtaken = false;
    struct reading r = {0};

    read_pages(p, reader, &r);
    for (size_t n = 0; n < p->event_count; n++) {
        const struct storm_event *e = &p->events[n];

        if (r.got[n] || !wants(reader, e->event)) {
            continue;
        }
        overtaken |=
            e->event->sequence <= vector_get(&p->disk.low, e->event->origin);
        if (e->event->sequence > vector_get(&p->visible, e->event->origin)) {
            continue;
        }
        storm_expect(
            p,
            e->held_step < p->step || e->was_damaged ||
                !(reader->values ? e->role == INDEX_VALUE : e->retained) ||
                log_find_is_duplicate(p->log, e->event->place, &reader->at),
            "a reader does not get a retained event");
        storm_expect(p,
                     e->stored || reader->values || r.gap || gone || damage,
                     "a reader is not told of a gap");
    }
    storm_expect(p,
                 reader->values || !overtaken ||
                     log_loss_report(p->log,
                                     channel_name_prefix(&reader->pattern),
                                     &reader->at)
                         .trimmed,
                 "a reader passes its own events without a gap");
    storm_expect(p,
                 reader->values || overtaken || !gone || p->evicted ||
                     p->damaged || p->mix.channels == STORM_CHANNELS_MAX ||
                     !vector_covers(&reader->at, &p->skipped),
                 "a reader gets a needless gap");
}

static void check_forgotten(struct storm *p, const struct reader *reader)
{
    struct bytes pattern = channel_name_view(&reader->pattern);

    storm_expect(p,
                 pattern.data[1] != 'v' ||
                     log_loss_report(p->log, pattern, &reader->at).removal ||
                     vector_covers(&reader->at, &p->forgotten) ||
                     log_corrupt_next(p->log, reader->from, true) !=
                         UINT64_MAX ||
                     index_latest_has_winner(log_index(p->log), pattern),
                 "a reader is not told of a forgotten removal");
}

static void check_reader(struct storm *p)
{
    struct reader reader;

    choose_reader(p, &reader);
    for (size_t n = 0; n < storm_record_count(p); n++) {
        const struct disk_record *r = storm_record_at(p, n);

        storm_expect(p,
                     r->place >= reader.from || r->damaged ||
                         r->sequence <= vector_get(&reader.at, r->origin),
                     "a seek passes an event");
    }
    check_forgotten(p, &reader);
    check_pages(p, &reader);
}

void storm_check(struct storm *p)
{
    check_records(p);
    log_check(p->log);
    check_values(p);
    check_cursor(p);
    check_base(p);
    for (size_t n = 0; n < READERS && p->event_count > 0; n++) {
        check_reader(p);
        check_key(p);
    }
}
