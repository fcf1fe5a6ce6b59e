/* SPDX-License-Identifier: Apache-2.0 */
/* Each step runs a mechanism of the log, and checks what it has changed. */
#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_edit.h"
#include "storage/upkeep/log_latest.h"
#include "storage/upkeep/log_partition.h"
#include "storage/upkeep/log_repair.h"
#include "storage/upkeep/log_scrub.h"
#include "tests/fault/storm.h"
#include "tests/lib/log_edit_check.h"
#include "tests/lib/log_fixture.h"

#define HOLES_MAX 256
#define FETCHED_MAX 64
#define FILLER_ORIGIN UINT64_C(0x100000)

static uint64_t place_or_none(struct storm *p)
{
    return storm_below(p, 2) == 0 ? 0
                                  : 1 + storm_below(p, p->disk.last_place + 1);
}

void storm_owe(struct storm *p)
{
    p->owed.linked_from = place_or_none(p);
    p->owed.any_from = place_or_none(p);
    p->owed.removals_from = place_or_none(p);
    log_window_owe(p->log, &p->owed);
}

static bool is_visible(const struct storm *p, const struct disk_record *r)
{
    return r->sequence <= vector_get(&p->visible, r->origin);
}

static bool is_retired(const struct storm *p,
                       uint64_t origin,
                       uint64_t sequence)
{
    return event_is_engine(sequence) && origin != p->origins[STORM_PARTITION];
}

static bool may_expire(struct storm *p, const struct disk_record *r)
{
    return !storm_event(p, r->sequence)->retained && is_visible(p, r) &&
           (p->owed.any_from == 0 || r->place < p->owed.any_from);
}

static void check_deleted(struct storm *p, const struct disk_record *r)
{
    enum index_role role = storm_event(p, r->sequence)->role;

    storm_expect(p,
                 role != INDEX_VALUE && role != INDEX_CANDIDATE,
                 "a value is deleted");
    if (role == INDEX_REMOVAL || role == INDEX_LAST_REMOVAL) {
        storm_expect(p,
                     p->owed.removals_from == 0 ||
                         r->place < p->owed.removals_from,
                     "a needed removal is deleted");
        tap_check(event_is_engine(r->sequence) ||
                  vector_raise(&p->forgotten, r->origin, r->sequence));
    }
}

/* One call of log_trim() may take turns at the head and in the middle. Returns
 * the mechanism that took the record. */
static enum storm_mechanism check_trimmed(struct storm *p,
                                          const struct disk_record *r)
{
    const struct disk *d = &p->disk;
    const struct disk_record *s = d->records + disk_find_place(d, r->place);

    if (d->count == 0 || r->place < d->records[0].place) {
        return STORM_TRIM;
    }
    while (s < d->records + d->count && s->origin != r->origin) {
        s++;
    }
    storm_expect(p,
                 s < d->records + d->count && s->gone &&
                     s->predecessor < r->sequence,
                 "an eviction leaves no stand-in");
    storm_expect(p, is_visible(p, r), "a pending event is evicted");
    storm_expect(p,
                 r->gone || event_gone_of(storm_channel(s), storm_channel(r)),
                 "a stand-in does not name its event's namespace");
    /* The loss of a retained event counts for every reader so far. */
    storm_expect(
        p,
        r->gone || s->blank == EVENT_NOT_BLANK ||
            !storm_event(p, r->sequence)->retained ||
            log_loss_report(p->log, storm_channel(r), &(struct vector){0})
                    .dropped_since > p->log->last_place,
        "a retained event is dropped as expired");
    return s->blank != EVENT_NOT_BLANK ? STORM_DROP : STORM_EVICT;
}

static bool may_change(struct storm *p,
                       const struct disk_record *r,
                       const struct disk_record *now)
{
    bool leaves_base = now == NULL && r->place < log_latest_base_end(p->log);
    bool stays =
        now != NULL && now->origin == r->origin && now->sequence == r->sequence;

    switch (p->running) {
    case STORM_TRIM:
        return now == NULL || (stays && now->gone);
    case STORM_SWEEP:
        return leaves_base && !r->damaged;
    case STORM_GIVE_UP:
        return leaves_base && r->damaged;
    case STORM_RETIRE:
        return now == NULL && is_retired(p, r->origin, r->sequence);
    case STORM_REPAIR:
        return r->damaged &&
               (stays ||
                (leaves_base &&
                 !index_window_is_latest(log_index(p->log), storm_channel(r))));
    case STORM_SCRUB:
        return stays && !r->damaged && now->blank != EVENT_NOT_BLANK;
    case STORM_MOVE:
        return now == NULL && !is_visible(p, r) &&
               (r->gone || disk_holds(&p->disk, r->origin, r->sequence));
    case STORM_EVICT:
    case STORM_DROP:
    case STORM_PACK:
    case STORM_MECHANISMS:
    case STORM_NONE:
        break;
    }
    return false;
}

static void on_change(void *context,
                      const struct disk_record *r,
                      const struct disk_record *now)
{
    struct storm *p = context;

    storm_expect(p, may_change(p, r, now), "a record changes or leaves");
    storm_ran(p, p->running == STORM_TRIM ? check_trimmed(p, r) : p->running);
    if (p->running == STORM_SCRUB) {
        storm_expect(p,
                     now->blank == EVENT_BLANK_ERASED
                         ? storm_event(p, r->sequence)->erased
                         : may_expire(p, r),
                     "a needed event loses its content");
    } else if ((p->running == STORM_TRIM || p->running == STORM_SWEEP) &&
               !r->gone && !r->damaged) {
        check_deleted(p, r);
    }
}

void storm_read(struct storm *p, enum storm_mechanism mechanism)
{
    struct index *index = log_index(p->log);

    p->running = mechanism;
    disk_refresh(&p->disk, on_change, p);
    log_edit_check(p->log);
    for (size_t n = 0; n < p->event_count; n++) {
        p->events[n].stored = false;
    }
    for (size_t n = 0; n < storm_record_count(p); n++) {
        const struct disk_record *r = storm_record_at(p, n);
        struct storm_event *e = storm_event(p, r->sequence);

        e->stored = r->gone == e->event->gone;
        if (!r->gone) {
            e->role = index_latest_role(index, storm_channel(r), r->place);
            e->retained = index_state(index, storm_channel(r), r->place, 0) ==
                          EVENT_RETAINED;
        }
    }
}

void storm_trim(struct storm *p)
{
    size_t count =
        1 + storm_below(p, 1 + p->disk.count / (1 + storm_below(p, 8)));

    tap_check(log_trim(p->log, UINT64_MAX, count, NULL) >= 0);
    storm_read(p, STORM_TRIM);
}

/* The budgets are lowered for one call, as a full log would be slow. */
void storm_evict(struct storm *p)
{
    const struct log_budget budget = p->log->budget;
    struct log_stat stat;
    uint64_t percent = 60 + storm_below(p, 40);

    if (!p->mix.evicts) {
        return;
    }
    stat = fixture_stat(p->log);
    if (storm_below(p, 4) == 0) {
        p->log->budget.index_bytes_max = stat.index_bytes * percent / 100;
    } else {
        p->log->budget.bytes_max = stat.window_bytes * percent / 100;
    }
    tap_check(
        log_trim(p->log, 0, 1 + storm_below(p, 1 + p->disk.count / 2), NULL) >=
        0);
    p->log->budget = budget;
    p->evicted |= fixture_stat(p->log).evicted_count > 0;
    storm_read(p, STORM_TRIM);
}

/* It runs until nothing changes, because a deletion can make a removal its
 * channel's last record. */
void storm_sweep(struct storm *p)
{
    bool deleted;

    do {
        deleted = false;
        do {
            int count = log_latest_sweep(p->log, NULL);

            tap_check(count >= 0);
            deleted |= count > 0;
        } while (p->log->sweep.next != 0);
    } while (deleted);
    storm_read(p, STORM_SWEEP);
    for (size_t n = 0; n < p->disk.base.count; n++) {
        const struct disk_record *r = storm_record_at(p, n);

        storm_expect(p,
                     r->damaged ||
                         storm_event(p, r->sequence)->role != INDEX_OUTDATED,
                     "a superseded value stays");
    }
}

void storm_pack(struct storm *p)
{
    uint64_t before;

    if (log_append_waits(p->log)) {
        tap_equal(log_flush_journal(p->log), 0);
    }
    p->packed_count = p->disk.base.count;
    before = fixture_stat(p->log).window_bytes;
    tap_equal(log_latest_pack(p->log, 0, log_latest_base_end(p->log), NULL), 0);
    if (fixture_stat(p->log).window_bytes != before) {
        storm_ran(p, STORM_PACK);
    }
}

/* The damaged records of the base; with `values`, only possible values. */
static size_t count_damaged(struct storm *p, bool values)
{
    size_t count = 0;

    for (size_t n = 0; n < p->disk.base.count; n++) {
        const struct disk_record *r = storm_record_at(p, n);

        count += r->damaged &&
                 (!values || index_latest_has(log_index(p->log), r->place) ||
                  log_corrupt_next(p->log, r->place, true) == r->place);
    }
    return count;
}

void storm_give_up(struct storm *p)
{
    size_t values = count_damaged(p, true);
    bool overdue = storm_below(p, 2) == 0;
    int count;

    do {
        count =
            log_latest_give_up(p->log, p->step, overdue ? 0 : UINT64_MAX, NULL);
        tap_check(count >= 0);
    } while (count > 0);
    storm_read(p, STORM_GIVE_UP);
    storm_expect(p,
                 count_damaged(p, false) == (overdue ? 0 : values),
                 "a damaged value leaves early or late");
}

/* Records are deleted early only when no room is left for partitions. Fillers
 * take that room, and are forgotten with the retired one. */
void storm_retire(struct storm *p)
{
    struct log_retired retired = {.more = true};
    uint64_t filler = FILLER_ORIGIN;

    p->origins[STORM_PARTITION] += EVENT_COPIES_MAX;
    storm_configure(p);
    while (log_partition_admit(p->log, filler)) {
        filler += EVENT_COPIES_MAX;
    }
    while (retired.more) {
        tap_equal(log_partition_retire(p->log, &retired, NULL), 0);
    }
    storm_read(p, STORM_RETIRE);
    for (size_t n = 0; n < storm_record_count(p); n++) {
        const struct disk_record *r = storm_record_at(p, n);

        storm_expect(p,
                     r->damaged || !is_retired(p, r->origin, r->sequence),
                     "a record of a retired partition stays");
    }
    vector_remove(&p->visible, p->origins[STORM_PARTITION] - EVENT_COPIES_MAX);
    storm_show(p, STORM_PARTITION);
}

static bool is_erased(void *storm, const struct record *record)
{
    return storm_event(storm, record->sequence)->erased;
}

/* One event, or all that its channel has had so far. */
static void erase(struct storm *p)
{
    struct storm_event *chosen = &p->events[storm_below(p, p->event_count)];
    struct bytes channel = chosen->event->channel;
    bool all = storm_below(p, 2) == 0;

    if (chosen->event->gone) {
        return;
    }
    for (struct storm_event *e = p->events; e < p->events + p->event_count;
         e++) {
        e->erased |=
            all ? bytes_equal(e->event->channel, channel) : e == chosen;
    }
    index_window_mark_pattern(log_index(p->log), INDEX_TO_SCRUB, channel, 1);
}

void storm_scrub(struct storm *p)
{
    struct log_scrub pass = {.is_erased = is_erased,
                             .context = p,
                             .expired_before_ms = UINT64_MAX,
                             .until = UINT64_MAX};

    for (uint64_t n = storm_below(p, 3); n > 0 && p->event_count > 0; n--) {
        erase(p);
    }
    while (pass.from != UINT64_MAX) {
        tap_equal(log_scrub_step(p->log, &pass, NULL), 0);
    }
    storm_read(p, STORM_SCRUB);
    for (size_t n = 0; n < storm_record_count(p); n++) {
        const struct disk_record *r = storm_record_at(p, n);

        storm_expect(
            p,
            r->damaged || r->gone || r->blank != EVENT_NOT_BLANK ||
                !(storm_event(p, r->sequence)->erased || may_expire(p, r)),
            "an erased or expired event keeps its content");
    }
}

static size_t find_holes(struct storm *p, struct hole holes[HOLES_MAX])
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

/* From a peer that lacks some events, and has erased ones blank or not. */
static void fill(struct storm *p, const struct hole *hole)
{
    struct bytes records[FETCHED_MAX];
    uint8_t *encoded[FETCHED_MAX];
    size_t count = 0;

    for (size_t n = 0; n < p->event_count && count < FETCHED_MAX; n++) {
        struct record record = record_of(p->events[n].event);
        struct event *event;

        if (record.origin != hole->origin || record.sequence <= hole->after ||
            record.sequence > hole->until || storm_below(p, 8) == 0) {
            continue;
        }
        event = record_event_new(&record);
        if (p->events[n].erased && storm_below(p, 2) == 0) {
            event_make_blank(event, EVENT_BLANK_ERASED);
        }
        encoded[count] = alloc_raw(record_len(event));
        record_encode(event, encoded[count]);
        records[count] = bytes_of(encoded[count], record_len(event));
        count++;
        event_unref(event);
    }
    tap_check(count == 0 ||
              log_repair(p->log, hole, records, count, NULL) >= 0);
    while (count > 0) {
        free(encoded[--count]);
    }
    storm_read(p, STORM_REPAIR);
}

void storm_repair(struct storm *p)
{
    struct hole holes[HOLES_MAX];
    size_t count = find_holes(p, holes);

    for (size_t n = 0; n < 2 && count > 0; n++) {
        fill(p, &holes[storm_below(p, count)]);
    }
}
