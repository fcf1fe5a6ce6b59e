/* SPDX-License-Identifier: Apache-2.0 */
/* Upkeep of what the log knows of each origin, as events come and go. */
#include "storage/log/log_origin.h"

#include "base/alloc.h"
#include "base/container/array.h"
#include "base/event/rank.h"
#include "base/inlining.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

#include <stdlib.h>
#include <string.h>

/* A mark for every so many places, where the origin has events. */
#define MARK_PLACES (LOG_SEEK_SLACK / 2)

/* Inlined, this would slow down every event. */
__attribute__((noinline)) static struct log_origin *add(struct log *log,
                                                        uint64_t origin)
{
    size_t at = RANK_OF(log->origins, log->origin_count, origin, origin);
    struct log_origin *o;

    log->origins =
        alloc_array_resize(log->origins, log->origin_count + 1, sizeof(*o));
    o = &log->origins[at];
    memmove(o + 1, o, (log->origin_count++ - at) * sizeof(*o));
    *o = (struct log_origin){.origin = origin};
    return o;
}

struct log_origin *log_origin_get(struct log *log, uint64_t origin)
{
    struct log_origin *o = log_origin_find(log, origin);

    return o != NULL ? o : add(log, origin);
}

void log_origin_free(struct log_origin *o)
{
    for (struct log_loss_holes *h; (h = o->loss.holes) != NULL; free(h)) {
        o->loss.holes = h->next;
        free(h->entries);
    }
    free(o->breaks);
    free(o->marks);
    log_base_done(&o->base);
}

void log_origin_remove(struct log *log, struct log_origin *o)
{
    struct log_origin *end = log->origins + --log->origin_count;

    while (o->break_count > 0) {
        log_break_remove(log, o, o->breaks[0].until);
    }
    loss_table_forget(&log->losses.table, o->origin);
    log_origin_free(o);
    memmove(o, o + 1, (size_t)(end - o) * sizeof(*o));
}

bool log_origin_is_configured(const struct log *log, uint64_t origin)
{
    size_t at = rank_find(
        log->configured, log->configured_count, sizeof(origin), 0, origin);

    return at < log->configured_count && log->configured[at] == origin;
}

uint64_t log_origin_partition_bytes(struct log *log)
{
    HOLD(&log->known_lock);
    uint64_t count = 0;

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        count += log_origin_is_partition(o) ? o->mark_end - o->mark_begin : 0;
    }
    return count * sizeof(struct log_mark);
}

const struct log_mark *log_origin_mark(const struct log_origin *o,
                                       uint64_t limit,
                                       bool by_place)
{
    const struct log_mark *first = o->marks + o->mark_begin;
    size_t count = o->mark_end - o->mark_begin;
    uint64_t above = smaller(limit, UINT64_MAX - 1) + 1;
    size_t rank = by_place ? RANK_OF(first, count, place, above)
                           : RANK_OF(first, count, sequence, above);

    return rank > 0 ? first + rank - 1 : NULL;
}

/* Make room for one more at the end: of what has left at the begin, or of a
 * larger array. */
static void make_room(struct log_origin *o)
{
    size_t count = o->mark_end - o->mark_begin;
    struct log_mark *marks = o->marks;

    if (o->mark_end < o->mark_capacity) {
        return;
    }
    if (o->mark_begin <= count) {
        o->mark_capacity = 2 * count + 16;
        marks = alloc_array(o->mark_capacity, sizeof(marks[0]));
    }
    if (count > 0) {
        memmove(marks, o->marks + o->mark_begin, count * sizeof(marks[0]));
    }
    if (marks != o->marks) {
        free(o->marks);
        o->marks = marks;
    }
    o->mark_begin = 0;
    o->mark_end = count;
}

static void add_mark(struct log_origin *o, struct log_mark mark)
{
    make_room(o);
    mark.latest_ms = o->latest_ms & INT64_MAX;
    o->marks[o->mark_end++] = mark;
}

static void mark_last(struct log_origin *o)
{
    if (o->mark_begin < o->mark_end &&
        o->last.sequence > o->marks[o->mark_end - 1].sequence) {
        add_mark(o, o->last);
    }
}

static void mark(struct log_origin *o, struct log_mark event)
{
    bool marked = true;

    if (o->mark_begin < o->mark_end) {
        event.adjacent = event.predecessor > o->last.sequence;
        if (event.adjacent || event.place - o->last.place >= MARK_PLACES) {
            mark_last(o);
        } else {
            marked =
                event.place - o->marks[o->mark_end - 1].place >= MARK_PLACES;
        }
    }
    o->latest_ms = larger(o->latest_ms, event.latest_ms);
    if (marked) {
        add_mark(o, event);
    }
}

void log_origin_miss(struct log *log, struct log_origin *o, uint64_t sequence)
{
    if (sequence > o->loss.noted) {
        log_loss_unread(log, o, sequence > o->low ? sequence : 0);
        log_loss_unknown(log, 0, (struct vector_entry){o->origin, sequence});
    }
    o->low = larger(o->low, sequence);
    o->low_known = true;
}

void log_origin_raise(struct log *log, uint64_t origin, uint64_t sequence)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, origin);

    o->sequence = larger(o->sequence, sequence);
}

static INLINE_NEVER void note_break(struct log *log,
                                    struct log_origin *o,
                                    const struct log_mark *before,
                                    const struct log_mark *behind)
{
    uint64_t gone = behind->predecessor;

    /* A damaged record does not explain events that were already gone. */
    if (o->low_known &&
        log_corrupt_between(log, before->place, behind->place)) {
        gone = smaller(gone, o->loss.noted);
    }
    if (o->low_known && (gone <= before->sequence || log_break_find(o, gone))) {
        return;
    }
    /* The scan cannot tell values from other events. Stand-ins suggest that a
     * skip has passed only those and values, as on a new node. */
    if (!o->low_known || before->sequence <= o->low ||
        (!log->scanned && gone <= o->loss.noted && o->loss.has_evicted)) {
        log_origin_miss(log, o, gone);
        return;
    }
    (void)log_break_add(log,
                        o,
                        &(struct log_break){.origin = o->origin,
                                            .after = before->sequence,
                                            .until = gone,
                                            .place = before->place});
    log_loss_break(log, o, gone, gone <= o->loss.noted);
}

static void settle_break(struct log *log,
                         struct log_origin *o,
                         const struct log_mark *before,
                         const struct log_mark *behind)
{
    if (!o->low_known || behind->predecessor > before->sequence) {
        note_break(log, o, before, behind);
    }
}

void log_origin_add(struct log *log,
                    uint64_t origin,
                    const struct log_mark *event,
                    bool ordinary)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, origin);

    settle_break(log, o, &o->last, event);
    if (o->break_count > 0) {
        log_break_follow(o, event->sequence, event->place);
    }
    if (ordinary) {
        o->ordinary = event->sequence;
    }
    if (event->latest_ms > 0 && event->predecessor == o->loss.unread) {
        o->loss.unread_ms = smaller(o->loss.unread_ms, event->latest_ms);
    }
    o->set_back |= event->predecessor < o->last.sequence;
    mark(o, *event);
    o->last = *event;
    o->sequence = larger(o->sequence, event->sequence);
}

void log_origin_settle(struct log *log)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        struct log_origin *o = &log->origins[n];
        const struct log_mark next = {.predecessor = o->sequence,
                                      .place = UINT64_MAX};

        for (size_t at = o->mark_begin + 1; at < o->mark_end; at++) {
            if (o->marks[at].adjacent) {
                settle_break(log, o, &o->marks[at - 1], &o->marks[at]);
            }
        }
        settle_break(log, o, &o->last, &next);
        log_break_tidy(log, o);
    }
}

static bool fits_base(const struct log_origin *o,
                      uint64_t sequence,
                      uint64_t place)
{
    struct log_base_entry around[2];

    log_base_around(&o->base, place, around);
    return around[0].place == place
               ? around[0].sequence == sequence
               : around[0].sequence < sequence &&
                     (around[1].place == 0 || around[1].sequence > sequence);
}

bool log_origin_fits(struct log *log,
                     uint64_t origin,
                     uint64_t sequence,
                     uint64_t place)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, origin);
    const struct log_mark *older;
    const struct log_mark *before;

    if (o == NULL) {
        return false;
    }
    if (place < log->base_end) {
        return fits_base(o, sequence, place);
    }
    older = o->last.sequence < sequence
                ? &o->last
                : log_origin_mark(o, sequence - 1, false);
    before =
        o->last.place <= place ? &o->last : log_origin_mark(o, place, true);
    return (older == NULL || older->place < place) &&
           (before == NULL || before->sequence <= sequence);
}

static void insert_mark(struct log_origin *o, struct log_mark event)
{
    size_t at;

    make_room(o);
    at = o->mark_end;
    while (at > o->mark_begin && o->marks[at - 1].sequence >= event.sequence) {
        at--;
    }
    event.adjacent = at < o->mark_end && o->marks[at].adjacent;
    event.latest_ms =
        (at < o->mark_end ? o->marks[at].latest_ms : o->latest_ms) & INT64_MAX;
    if (at == o->mark_end || o->marks[at].sequence != event.sequence) {
        ARRAY_OPEN(o->marks, o->mark_end++, at);
    }
    o->marks[at] = event;
}

/* The low-water mark has passed damaged records that precede the origin's first
 * intact one. What is still missing after `event` then counts as a break. */
static void lower_low(struct log_origin *o, const struct log_mark *event)
{
    for (size_t at = o->mark_begin; at < o->mark_end; at++) {
        o->marks[at].adjacent |= o->marks[at].predecessor == o->low;
    }
    o->low = event->predecessor;
}

/* Where the oldest event of an origin was missing, it is no longer gone. A mark
 * of its own keeps the way from one mark to the next as short as it was. */
void log_origin_insert(struct log *log,
                       uint64_t origin,
                       const struct log_mark *event)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, origin);

    /* If it is a value, a skip becomes a needless but harmless break. */
    o->ordinary = larger(o->ordinary, event->sequence);
    if (event->sequence <= o->low) {
        lower_low(o, event);
    }
    log_break_follow(o, event->sequence, event->place);
    if (event->sequence > o->last.sequence) {
        mark(o, *event);
    } else {
        insert_mark(o, *event);
    }
    if (event->sequence >= o->last.sequence) {
        o->last = *event;
    }
}

/* The marks of what was joined become one; the older ones, which are few, move
 * up to it. Where there was none, the marks around it still tell the way. */
void log_origin_join(struct log *log,
                     uint64_t origin,
                     const struct log_mark *joined)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, origin);
    const struct log_mark *older =
        log_origin_mark(o, joined->predecessor, false);
    size_t begin =
        older != NULL ? (size_t)(older - o->marks) + 1 : o->mark_begin;
    size_t end = begin;

    while (end < o->mark_end && o->marks[end].sequence <= joined->sequence) {
        end++;
    }
    if (end > begin) {
        size_t shift = end - begin - 1;
        struct log_mark mark = *joined;

        mark.adjacent = o->marks[begin].adjacent;
        mark.latest_ms = o->marks[end - 1].latest_ms;

        memmove(o->marks + o->mark_begin + shift,
                o->marks + o->mark_begin,
                shift > 0 ? (begin - o->mark_begin) * sizeof(o->marks[0]) : 0);
        o->mark_begin += shift;
        o->marks[end - 1] = mark;
    }
    if (o->last.sequence == joined->sequence) {
        o->last = *joined;
    }
}

/* Moved events that were trimmed are in the log again. The losses up to `noted`
 * stay, because a skip among the events becomes a break. */
static void rewind_low(struct log *log,
                       struct log_origin *o,
                       const struct event *first)
{
    if (o->low >= first->sequence && o->low <= o->last.sequence) {
        uint64_t from = larger(first->sequence, o->loss.noted + 1);

        o->low = first->predecessor;
        loss_table_rewind(&log->losses.table,
                          (struct vector_entry){o->origin, from});
    }
}

/* What the first came after stood somewhere before it. */
void log_origin_rewind(struct log *log, const struct event *first)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, first->origin);
    bool behind_break = false;

    while (o->mark_end > o->mark_begin &&
           o->marks[o->mark_end - 1].sequence >= first->sequence) {
        const struct log_mark *gone = &o->marks[--o->mark_end];

        behind_break = gone->adjacent && gone->sequence == first->sequence;
    }
    rewind_low(log, o, first);
    log_base_rewind(&o->base, first->sequence);
    o->last = (struct log_mark){.sequence = first->predecessor,
                                .predecessor = first->predecessor,
                                .place = first->place - 1};
    if (behind_break && o->mark_begin < o->mark_end) {
        o->last = o->marks[o->mark_end - 1];
    }
}

static void lose(struct log *log, struct log_origin *o, uint64_t sequence)
{
    if (!o->low_known || o->low < sequence) {
        log_origin_miss(log, o, sequence);
        log_break_settle(log, o);
    }
}

void log_origin_lose(struct log *log, uint64_t origin, uint64_t sequence)
{
    HOLD(&log->known_lock);

    lose(log, log_origin_get(log, origin), sequence);
}

/* What came last may have been damaged when the log opened: then it is known by
 * its sequence alone, and may be any damaged record that is left. */
void log_origin_lose_before(struct log *log, uint64_t place)
{
    HOLD(&log->known_lock);
    bool all = !log_corrupt_between(log, place - 1, UINT64_MAX);

    for (size_t n = 0; n < log->origin_count; n++) {
        struct log_origin *o = &log->origins[n];

        if (o->last.place < place) {
            lose(log, o, all ? o->sequence : o->last.sequence);
        }
    }
}

void log_origin_lose_unmet(struct log *log,
                           const struct vector *met,
                           uint64_t place)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        struct log_origin *o = &log->origins[n];
        size_t at = o->mark_begin;

        while (at < o->mark_end && o->marks[at].place < place) {
            at++;
        }
        if (at < o->mark_end && !vector_knows(met, o->origin)) {
            lose(log, o, o->marks[at].predecessor);
        }
    }
}

void log_origin_leave(struct log *log, const struct record *record)
{
    struct log_origin *o = log_origin_get(log, record->origin);

    lose(log, o, record->predecessor);
    o->low = larger(o->low, record->sequence);
    log_break_settle(log, o);
}

/* One mark stays before the first event that is left. */
void log_origin_forget(struct log *log, uint64_t origin, uint64_t place)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, origin);

    while (o->mark_end - o->mark_begin > 1 &&
           o->marks[o->mark_begin + 1].place <= place) {
        o->mark_begin++;
    }
}

void log_origin_base(struct log *log,
                     uint64_t origin,
                     uint64_t sequence,
                     uint64_t place)
{
    HOLD(&log->known_lock);
    struct log_origin *o = log_origin_get(log, origin);

    if (place == 0) {
        log_base_remove(&o->base, sequence);
    } else if (log_base_sequence(&o->base, place) != sequence) {
        log_base_add(&o->base, sequence, place);
        o->sequence = larger(o->sequence, sequence);
    }
}

uint64_t log_origin_low(struct log *log, uint64_t origin)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, origin);

    return o == NULL ? 0 : o->low;
}
