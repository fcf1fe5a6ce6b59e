/* SPDX-License-Identifier: Apache-2.0 */
/* Holes: whole records tell by their predecessors what is missing before. */
#include "tests/sim/cluster_mend.h"

#include "base/check.h"
#include "storage/log/record.h"

static bool is_damaged_in(const struct disk *d,
                          uint64_t after_place,
                          uint64_t until_place)
{
    for (size_t i = disk_find_place(d, after_place + 1);
         i < d->count && d->records[i].place < until_place;
         i++) {
        if (d->records[i].damaged) {
            return true;
        }
    }
    return false;
}

/* What is pending may yet be moved. */
static bool is_pending(const struct disk *d, const struct hole *hole)
{
    return !d->visible.all &&
           hole->until > vector_get(&d->visible.vector, hole->origin);
}

/* The oldest event of an origin is missed by nobody but the mark: there what
 * its head says is believed. Where older ones stand behind it, it was damaged
 * while it was pending, and they have been moved; the log remembers that, also
 * when they are damaged since. */
static bool is_first(const struct disk *d, size_t at)
{
    const struct disk_record *r = &d->records[at];

    if (!r->damaged || !r->named ||
        vector_get(&d->low, r->origin) != r->sequence) {
        return false;
    }
    for (size_t i = at + 1; i < d->count; i++) {
        const struct disk_record *next = &d->records[i];

        if (!next->nameless && next->origin == r->origin) {
            return next->predecessor == r->sequence;
        }
    }
    return true;
}

static bool is_placeholder(const struct disk *d, size_t at)
{
    return at < d->count && record_is_placeholder(bytes_of(d->records[at].bytes,
                                                           d->records[at].len));
}

size_t mend_holes(const struct disk *d, struct hole *ret, size_t max)
{
    struct vector last = d->low;
    struct vector place = {0};
    size_t count = 0;

    if (!is_damaged_in(d, 0, UINT64_MAX)) {
        return 0;
    }
    for (size_t i = 0; i < d->count && count < max; i++) {
        const struct disk_record *r = &d->records[i];
        struct hole hole = {.origin = r->origin,
                            .after = vector_get(&last, r->origin),
                            .until = r->predecessor,
                            .after_place = vector_get(&place, r->origin),
                            .until_place = r->place};

        if (is_first(d, i) || is_placeholder(d, i)) {
            hole.after = r->sequence - 1;
            hole.until = r->sequence;
            hole.after_place = r->place - 1;
            hole.until_place = r->place + 1;
            ret[count] = hole;
            count += !is_pending(d, &hole);
        }
        if (r->damaged) {
            continue;
        }
        if (hole.until > hole.after && count < max && !is_pending(d, &hole) &&
            is_damaged_in(d, hole.after_place, hole.until_place)) {
            ret[count++] = hole;
        }
        (void)vector_raise(&last, r->origin, r->sequence);
        (void)vector_raise(&place, r->origin, r->place);
    }
    for (size_t i = 0; i < d->have.count && count < max; i++) {
        struct vector_entry e = d->have.entries[i];
        const struct hole end = {.origin = e.origin,
                                 .after = vector_get(&last, e.origin),
                                 .until = e.sequence,
                                 .after_place = vector_get(&place, e.origin),
                                 .until_place = UINT64_MAX};

        if (end.until > end.after && !is_pending(d, &end) &&
            is_damaged_in(d, end.after_place, end.until_place)) {
            ret[count++] = end;
        }
    }
    return count;
}

/* Whether the disk still is as it was when the hole was found. */
static bool is_there(const struct disk *d, const struct hole *hole)
{
    size_t at = disk_find_place(d, hole->until_place);
    const struct disk_record *r = &d->records[at];

    if (hole->until_place == UINT64_MAX) {
        return vector_get(&d->have, hole->origin) == hole->until;
    }
    if (at < d->count && r->place == hole->until_place && !r->damaged &&
        r->origin == hole->origin && r->predecessor == hole->until) {
        return true;
    }
    return hole->until_place - hole->after_place == 2 &&
           (vector_get(&d->low, hole->origin) == hole->until ||
            is_placeholder(d, disk_find_place(d, hole->after_place + 1)));
}

/* As log_origin_fits(). */
static bool is_in_order(const struct disk *d,
                        uint64_t place,
                        const struct record *record)
{
    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (!r->nameless && r->origin == record->origin &&
            (r->place < place ? r->sequence > record->sequence
                              : r->sequence < record->sequence)) {
            return false;
        }
    }
    return true;
}

bool mend_overlooks(const struct disk *d, const struct disk_record *r)
{
    const struct record name = {.origin = r->origin, .sequence = r->sequence};
    struct hole holes[64];
    size_t count;

    if (!r->damaged || r->gone ||
        r->sequence > vector_get(&d->have, r->origin) ||
        is_pending(d,
                   &(struct hole){.origin = r->origin, .until = r->sequence}) ||
        disk_holds(d, r->origin, r->sequence) ||
        !is_in_order(d, r->place, &name)) {
        return false;
    }
    count = mend_holes(d, holes, sizeof(holes) / sizeof(holes[0]));
    for (size_t i = 0; i < count; i++) {
        if (holes[i].origin == r->origin && holes[i].after < r->sequence &&
            r->sequence <= holes[i].until) {
            return false;
        }
    }
    return true;
}

static size_t distance(const struct disk_record *r, const struct record *record)
{
    size_t len = r->len == record->whole.len ? r->len : RECORD_HEAD_BYTES;

    return bytes_apart(bytes_of(r->bytes, len),
                       bytes_of(record->whole.data, len));
}

/* Where one as long is damaged that is most like it. */
static struct disk_record *find_room(struct disk *d,
                                     const struct hole *hole,
                                     uint64_t after_place,
                                     const struct record *record)
{
    struct disk_record *best = NULL;
    size_t best_apart = SIZE_MAX;

    for (size_t i = disk_find_place(d, after_place + 1);
         i < d->count && d->records[i].place < hole->until_place;
         i++) {
        struct disk_record *r = &d->records[i];
        size_t apart;

        if (!r->damaged ||
            !record_may_replace(bytes_of(r->bytes, r->len), record)) {
            continue;
        }
        apart = distance(r, record);
        if (apart < best_apart) {
            best = r;
            best_apart = apart;
        }
    }
    return best != NULL && is_in_order(d, best->place, record) ? best : NULL;
}

bool mend_fits(struct disk *d,
               const struct hole *hole,
               const struct disk_record *r)
{
    const struct hole there = {.until_place = hole->until_place};
    struct record record;

    return r->origin == hole->origin && r->sequence > hole->after &&
           r->sequence <= hole->until && !r->damaged && !r->gone &&
           record_decode(bytes_of(r->bytes, r->len), &record) == 0 &&
           find_room(d, &there, hole->after_place, &record) != NULL;
}

static bool is_missed(const struct hole *hole,
                      struct bytes bytes,
                      uint64_t sequence,
                      struct record *ret)
{
    return record_decode(bytes, ret) == 0 && !ret->gone &&
           ret->origin == hole->origin && ret->sequence > sequence &&
           ret->sequence <= hole->until;
}

/* Whether one that comes later is more like what is damaged there. */
static bool is_anothers(const struct hole *hole,
                        const struct disk_record *r,
                        const struct record *record,
                        struct peer_events later)
{
    size_t apart = distance(r, record);
    struct bytes bytes;
    struct record other;

    while (peer_events_next(&later, &bytes)) {
        if (is_missed(hole, bytes, record->sequence, &other) &&
            other.whole.len == r->len && distance(r, &other) < apart) {
            return true;
        }
    }
    return false;
}

size_t mend_fill(struct disk *d, const struct log_mend *m)
{
    struct peer_events rest = m->events;
    uint64_t place = m->hole.after_place;
    uint64_t sequence = m->hole.after;
    struct bytes bytes;
    size_t count = 0;

    if (!is_there(d, &m->hole)) {
        return 0;
    }
    while (peer_events_next(&rest, &bytes)) {
        struct record record;
        struct disk_record *r;

        if (!is_missed(&m->hole, bytes, sequence, &record)) {
            continue;
        }
        r = find_room(d, &m->hole, place, &record);
        if (r != NULL && !is_anothers(&m->hole, r, &record, rest)) {
            disk_mend(d, r, &record);
            place = r->place;
            sequence = record.sequence;
            count++;
        }
    }
    return count;
}
