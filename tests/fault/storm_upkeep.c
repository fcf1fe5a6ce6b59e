/* SPDX-License-Identifier: Apache-2.0 */
/* Each step runs a mechanism of the log, and then the model's. If the model has
 * none, the step checks the log's result and copies it. */
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/peer/peer.h"
#include "storage/index/index_channel.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_partition.h"
#include "storage/upkeep/log_scrub.h"
#include "tests/fault/storm_pair.h"
#include "tests/lib/log_fixture.h"
#include "tests/sim/cluster_base.h"
#include "tests/sim/cluster_blank.h"
#include "tests/sim/cluster_mend.h"

#define HOLES_MAX 256
#define FETCHED_MAX 64
#define FILLER_ORIGIN UINT64_C(0x100000)

static uint64_t place_or_none(struct pair *p)
{
    return pair_below(p, 2) == 0 ? 0
                                 : 1 + pair_below(p, p->disk.last_place + 1);
}

static uint64_t removals_from(const struct pair *p)
{
    return p->owed.removals_from > 0 ? p->owed.removals_from : UINT64_MAX;
}

void pair_owe(struct pair *p)
{
    p->owed.linked_from = place_or_none(p);
    p->owed.any_from = place_or_none(p);
    p->owed.removals_from = place_or_none(p);
    log_window_owe(p->log, &p->owed);
    p->disk.base.removals_from = removals_from(p);
}

static bool is_visible(const struct pair *p, const struct disk_record *r)
{
    return r->sequence <= vector_get(&p->visible, r->origin);
}

static bool is_unchanged(const struct pair *p, const struct disk_record *r)
{
    return bytes_equal(p->records[r->place], bytes_of(r->bytes, r->len));
}

/* The place of the log's stand-in that covers `r`; 0: it has none. */
static uint64_t find_stand_in(const struct pair *p,
                              const struct disk_record *r,
                              uint64_t head,
                              struct record *ret)
{
    for (uint64_t place = larger(r->place, head);
         !r->damaged && place <= p->disk.last_place;
         place++) {
        if (p->records[place].len > 0 &&
            record_decode(p->records[place], ret) == 0 &&
            ret->origin == r->origin) {
            return ret->gone && ret->predecessor < r->sequence ? place : 0;
        }
    }
    return 0;
}

static void check_evicted(struct pair *p,
                          const struct disk_record *r,
                          const struct record *stand_in)
{
    struct disk *d = &p->disk;
    struct bytes channel = pair_channel(r);

    pair_expect(p, is_visible(p, r), "a pending event is evicted");
    pair_expect(p,
                base_need(d, r) <= LOG_LATEST_FORGET,
                "a value or a needed removal is evicted");
    pair_expect(p,
                event_gone_of(stand_in->channel, channel),
                "a stand-in does not name its event's namespace");
    pair_expect(p,
                stand_in->blank == EVENT_NOT_BLANK ||
                    index_state(d->index, channel, r->place, 0) !=
                        EVENT_RETAINED,
                "a retained event is dropped as expired");
}

/* Keep the chain whole until the stand-in's place is reached. */
static void join_next(struct disk *d, struct disk_record *r)
{
    for (struct disk_record *next = r + 1; next < d->records + d->count;
         next++) {
        if (next->origin == r->origin) {
            next->predecessor = r->predecessor;
            return;
        }
    }
}

/* `last`: the stand-in has the place of `r`. */
static void follow_eviction(struct pair *p,
                            struct disk_record *r,
                            const struct record *stand_in,
                            bool last)
{
    struct disk *d = &p->disk;
    bool drops = stand_in->blank != EVENT_NOT_BLANK;

    if (!r->gone) {
        check_evicted(p, r, stand_in);
        if (base_need(d, r) == LOG_LATEST_FORGET) {
            base_forget(d, r);
        }
        if (!drops && !p->log->thinning.passed_damaged) {
            index_drop_first(d->index, pair_channel(r), r->place, r->weight);
        }
    }
    if (!last) {
        join_next(d, r);
        disk_delete(d, r);
        return;
    }
    pair_ran(p, drops ? PAIR_DROP : PAIR_EVICT);
    if (drops && !r->gone &&
        stand_in->predecessor ==
            pair_event(p, r->sequence)->event->predecessor) {
        base_drop(d, r);
    } else {
        disk_replace(d, r, stand_in);
    }
}

static void follow_trim(struct pair *p)
{
    struct disk *d = &p->disk;
    size_t count = d->count;

    if (p->records[d->records[0].place].len > 0) {
        d->base.removals_from = 1; /* the log may forget a removal later */
    }
    disk_trim_head(d, 1);
    d->base.removals_from = removals_from(p);
    pair_expect(p, d->count < count, "a pending value is trimmed");
}

/* When damaged records leave, an origin's first events that are damaged count
 * as gone too. The log decides that at the end of each transaction, and the
 * model has done it after each record. */
static void follow_losses(struct pair *p)
{
    struct disk *d = &p->disk;

    for (size_t n = 0; n < d->have.count; n++) {
        uint64_t origin = d->have.entries[n].origin;
        uint64_t low = log_origin_low(p->log, origin);

        if (low < vector_get(&d->low, origin) &&
            log_corrupt_next(p->log, log_latest_base_end(p->log), false) !=
                UINT64_MAX) {
            /* The origin's last event may be a damaged record that is left. */
            tap_check(vector_set(&d->low, origin, low) &&
                      vector_set(&d->nameless,
                                 origin,
                                 log_origin_find(p->log, origin)->nameless));
        }
        if (low <= vector_get(&d->low, origin)) {
            continue;
        }
        for (const struct disk_record *r = d->records;
             r < d->records + d->count;
             r++) {
            pair_expect(p,
                        r->damaged || r->origin != origin ||
                            r->sequence > low ||
                            r->sequence <= vector_get(&d->low, origin),
                        "an intact event counts as gone");
        }
        tap_check(vector_raise(&d->low, origin, low) &&
                  vector_raise(&d->nameless, origin, low));
    }
}

/* One call of log_trim() may take turns at the head and in the middle. */
static void follow(struct pair *p)
{
    struct disk *d = &p->disk;
    uint64_t head = fixture_stat(p->log).head_place;
    bool trimmed = false;
    bool lost = false;

    for (size_t at = 0; at < d->count;) {
        struct disk_record *r = &d->records[at];
        struct record stand_in;
        uint64_t place =
            is_unchanged(p, r) ? 0 : find_stand_in(p, r, head, &stand_in);

        if (place > 0) {
            at += place == r->place;
            follow_eviction(p, r, &stand_in, place == r->place);
        } else if (r->place < head) {
            trimmed |= p->records[r->place].len == 0;
            lost |= r->damaged;
            follow_trim(p);
        } else {
            at++;
        }
    }
    if (lost) {
        follow_losses(p);
    }
    if (trimmed) {
        pair_ran(p, PAIR_TRIM);
    }
}

void pair_trim(struct pair *p)
{
    size_t count =
        1 + pair_below(p, 1 + p->disk.count / (1 + pair_below(p, 8)));

    tap_check(log_trim(p->log, UINT64_MAX, count, NULL) >= 0);
    pair_read(p);
    follow(p);
}

/* A log that lacks room deletes a pending value at its head, where the model
 * waits. So such values are shown first. */
static void show_candidates(struct pair *p)
{
    for (size_t n = 0; n < p->event_count; n++) {
        const struct event *event = p->events[n].event;

        if (p->events[n].pending &&
            bytes_equal_text(event_namespace(event->channel), "v")) {
            pair_show(p,
                      event->origin == p->origins[PAIR_FAST] ? PAIR_FAST
                                                             : PAIR_SLOW);
        }
    }
}

/* The log may evict a loser first, and then find that an earlier removal is its
 * channel's last record. */
static void follow_superseded(struct pair *p)
{
    struct disk *d = &p->disk;

    for (struct disk_record *r = d->records; r < d->records + d->count; r++) {
        if (!r->damaged && !r->gone && !is_unchanged(p, r) &&
            index_latest_role(d->index, pair_channel(r), r->place) ==
                INDEX_OUTDATED) {
            index_remove(d->index, pair_channel(r), r->place, r->weight);
        }
    }
}

/* An event that is repaired behind an eviction's walk has expired. */
static void follow_expiry(struct pair *p)
{
    for (const char *name = "abcen"; *name != '\0'; name++) {
        struct bytes space = bytes_of(name, 1);

        index_expire_before(
            p->disk.index,
            space,
            index_channel_space(log_index(p->log), space)->expired_before);
    }
}

/* The budgets are lowered for one call, as a full log would be slow. */
void pair_evict(struct pair *p)
{
    const struct log_budget budget = p->log->budget;
    struct log_stat stat;
    uint64_t percent = 60 + pair_below(p, 40);

    if (!p->mix.evicts) {
        return;
    }
    show_candidates(p);
    stat = fixture_stat(p->log);
    if (pair_below(p, 4) == 0) {
        p->log->budget.index_bytes_max = stat.index_bytes * percent / 100;
    } else {
        p->log->budget.bytes_max = stat.window_bytes * percent / 100;
    }
    tap_check(
        log_trim(p->log, 0, 1 + pair_below(p, 1 + p->disk.count / 2), NULL) >=
        0);
    p->log->budget = budget;
    p->evicted |= fixture_stat(p->log).evicted_count > 0;
    pair_read(p);
    follow_superseded(p);
    follow(p);
    follow_expiry(p);
}

/* Both run until nothing changes, because a deletion can make a removal its
 * channel's last record. */
void pair_sweep(struct pair *p)
{
    size_t before = p->disk.base.count;
    size_t left;
    bool deleted;

    do {
        deleted = false;
        do {
            int count = log_latest_sweep(p->log, NULL);

            tap_check(count >= 0);
            deleted |= count > 0;
        } while (p->log->sweep.next != 0);
    } while (deleted);
    do {
        left = p->disk.base.count;
        base_sweep(&p->disk);
    } while (p->disk.base.count < left);
    if (left < before) {
        pair_ran(p, PAIR_SWEEP);
    }
}

void pair_pack(struct pair *p)
{
    uint64_t before;

    if (log_append_waits(p->log)) {
        tap_equal(log_flush_journal(p->log), 0);
    }
    p->packed_count = p->disk.base.count;
    before = fixture_stat(p->log).window_bytes;
    tap_equal(log_pack(p->log, 0, log_latest_base_end(p->log), NULL), 0);
    if (fixture_stat(p->log).window_bytes != before) {
        pair_ran(p, PAIR_PACK);
    }
}

void pair_give_up(struct pair *p)
{
    struct disk *d = &p->disk;
    bool overdue = pair_below(p, 2) == 0;
    int count;

    do {
        count =
            log_latest_give_up(p->log, p->step, overdue ? 0 : UINT64_MAX, NULL);
        tap_check(count >= 0);
    } while (count > 0);
    pair_read(p);
    for (size_t n = d->base.count; n-- > 0;) {
        struct disk_record *r = &d->base.records[n];

        if (r->damaged &&
            (overdue || (!r->nameless && base_need(d, r) == LOG_LATEST_NONE))) {
            disk_delete(d, r);
            pair_ran(p, PAIR_GIVE_UP);
        }
    }
}

static bool is_retired(const struct pair *p, uint64_t origin, uint64_t sequence)
{
    return event_is_engine(sequence) && origin != p->origins[PAIR_PARTITION];
}

static void forget_partition(struct pair *p, uint64_t origin)
{
    struct disk *d = &p->disk;
    struct vector *vectors[] = {&p->visible,
                                &d->have,
                                &d->low,
                                &d->nameless,
                                &d->base.forgotten,
                                &d->base.evicted};

    for (size_t n = 0; n < sizeof(vectors) / sizeof(vectors[0]); n++) {
        vector_remove(vectors[n], origin);
    }
}

/* Records are deleted early only when no room is left for partitions. Fillers
 * take that room, and are forgotten with the retired one. */
void pair_retire(struct pair *p)
{
    struct log_retired retired = {.more = true};
    uint64_t filler = FILLER_ORIGIN;
    bool deleted = false;

    p->origins[PAIR_PARTITION] += EVENT_COPIES_MAX;
    pair_configure(p);
    while (log_partition_admit(p->log, filler)) {
        filler += EVENT_COPIES_MAX;
    }
    while (retired.more) {
        tap_equal(log_partition_retire(p->log, &retired, NULL), 0);
    }
    for (size_t n = pair_model_count(p); n-- > 0;) {
        struct disk_record *r = pair_model_at(p, n);

        if (is_retired(p, r->origin, r->sequence) && !r->damaged) {
            disk_delete(&p->disk, r);
            deleted = true;
        }
    }
    forget_partition(p, p->origins[PAIR_PARTITION] - EVENT_COPIES_MAX);
    pair_show(p, PAIR_PARTITION);
    if (deleted) {
        pair_ran(p, PAIR_RETIRE);
    }
}

static bool is_erased_in_log(void *pair, const struct record *record)
{
    return pair_event(pair, record->sequence)->erased;
}

static bool is_erased_in_model(void *pair, const struct disk_record *r)
{
    return pair_event(pair, r->sequence)->erased;
}

static bool is_due(void *pair, const struct disk_record *r)
{
    const struct pair *p = pair;

    return is_visible(p, r) &&
           (p->owed.any_from == 0 || r->place < p->owed.any_from);
}

static void blanked(void *pair, const struct disk_record *r)
{
    (void)r;
    pair_ran(pair, PAIR_SCRUB);
}

/* One event, or all that its channel has had so far. */
static void erase(struct pair *p)
{
    struct pair_event *chosen = &p->events[pair_below(p, p->event_count)];
    struct bytes channel = chosen->event->channel;
    bool all = pair_below(p, 2) == 0;

    if (chosen->event->gone) {
        return;
    }
    for (struct pair_event *e = p->events; e < p->events + p->event_count;
         e++) {
        e->erased |=
            all ? bytes_equal(e->event->channel, channel) : e == chosen;
    }
    index_window_mark_pattern(log_index(p->log), INDEX_TO_SCRUB, channel, 1);
    index_window_mark_pattern(p->disk.index, INDEX_TO_SCRUB, channel, 1);
}

void pair_scrub(struct pair *p)
{
    struct log_scrub pass = {.is_erased = is_erased_in_log,
                             .context = p,
                             .expired_before_ms = UINT64_MAX,
                             .until = UINT64_MAX};

    for (uint64_t n = pair_below(p, 3); n > 0 && p->event_count > 0; n--) {
        erase(p);
    }
    while (pass.from != UINT64_MAX) {
        tap_equal(log_scrub_step(p->log, &pass, NULL), 0);
    }
    blank_marked(&p->disk,
                 &(struct blank_rules){.is_erased = is_erased_in_model,
                                       .is_due = is_due,
                                       .blanked = blanked,
                                       .context = p,
                                       .superseded = true});
    for (size_t n = 0; n < pair_model_count(p); n++) {
        const struct disk_record *r = pair_model_at(p, n);

        pair_expect(p,
                    r->damaged || r->gone || r->blank != EVENT_NOT_BLANK ||
                        !is_erased_in_model(p, r),
                    "an erased event keeps its content");
    }
}

static size_t find_holes(struct pair *p, struct hole holes[HOLES_MAX])
{
    struct log_hole_walk walk = {0};
    size_t count = 0;
    int rc = 1;

    while (rc == 1 && count < HOLES_MAX) {
        size_t found;

        rc = log_hole_find(
            p->log, &walk, holes + count, HOLES_MAX - count, &found, NULL);
        tap_check(rc >= 0);
        count += found;
    }
    return count;
}

/* A peer's response, which lacks some events and has erased ones blank or not.
 */
static void fetch(struct pair *p, const struct hole *hole, struct buffer *out)
{
    struct peer_events_writer w;

    peer_events_begin(&w, hole->origin, out);
    for (size_t n = 0; n < p->event_count && w.count < FETCHED_MAX; n++) {
        const struct event *original = p->events[n].event;
        struct record record = record_of(original);
        struct event *event;

        if (record.origin != hole->origin || record.sequence <= hole->after ||
            record.sequence > hole->until || pair_below(p, 8) == 0) {
            continue;
        }
        event = record_event_new(&record);
        if (p->events[n].erased && pair_below(p, 2) == 0) {
            event_make_blank(event, EVENT_BLANK_ERASED);
        }
        record_encode(event, peer_events_add(&w, record_len(event)));
        event_unref(event);
    }
    peer_events_end(&w);
}

static void follow_deletion(struct pair *p, struct disk_record *r)
{
    struct bytes channel = bytes_of(r->channel, r->channel_len);

    pair_expect(p,
                !index_window_is_latest(p->disk.index, channel),
                "a repair deletes a value");
    if (r->nameless) {
        index_add(p->disk.index, channel, r->place, r->weight);
        r->nameless = false;
    }
    index_leave(p->disk.index, channel, r->origin, r->sequence);
    disk_delete(&p->disk, r);
}

/* The model repairs neither the base nor the end of an origin. */
static void follow_repair(struct pair *p, const struct hole *hole)
{
    pair_read(p);
    for (size_t n = p->disk.base.count; n-- > 0;) {
        struct disk_record *r = pair_model_at(p, n);

        if (r->damaged && p->records[r->place].len == 0) {
            follow_deletion(p, r);
        }
    }
    for (size_t n = 0; n < pair_model_count(p); n++) {
        struct disk_record *r = pair_model_at(p, n);
        struct record record;

        if (r->damaged &&
            (n < p->disk.base.count || hole->until_place == UINT64_MAX) &&
            record_decode(p->records[r->place], &record) == 0) {
            pair_expect(p,
                        record.origin == r->origin &&
                            record.sequence == r->sequence,
                        "a repair restores another event");
            disk_mend(&p->disk, r, &record);
        }
    }
}

static void fill(struct pair *p, const struct hole *hole)
{
    CLEANUP(buffer_done) struct buffer frame = {.cap = SIZE_MAX / 4};
    struct bytes records[FETCHED_MAX + 1];
    struct log_mend mend = {.hole = *hole};
    struct peer_events rest;
    size_t count = 0;
    int repaired;

    fetch(p, hole, &frame);
    if (frame.len == 0) {
        return;
    }
    tap_check(peer_events_read(bytes_from(buffer_view(&frame), PEER_HEAD_BYTES),
                               &mend.events));
    for (rest = mend.events; peer_events_next(&rest, &records[count]);) {
        count++;
    }
    repaired = log_repair(p->log, hole, records, count, NULL);
    tap_check(repaired >= 0);
    (void)mend_fill(&p->disk, &mend);
    follow_repair(p, hole);
    if (repaired > 0) {
        pair_ran(p, PAIR_REPAIR);
    }
}

/* Either of the two may have found the hole. */
void pair_repair(struct pair *p)
{
    struct hole holes[HOLES_MAX];
    size_t count = pair_below(p, 4) == 0
                       ? mend_holes(&p->disk, holes, HOLES_MAX)
                       : find_holes(p, holes);

    for (size_t n = 0; n < 2 && count > 0; n++) {
        fill(p, &holes[pair_below(p, count)]);
    }
}
