/* SPDX-License-Identifier: Apache-2.0 */
/* From vectors to places and back, by the marks of each origin. */
#include "base/check.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

/* Whether the mark is of the first event after `sequence`; where an origin was
 * set back, what an event came after does not tell. */
static bool is_next(const struct log_origin *o,
                    const struct log_mark *next,
                    uint64_t sequence)
{
    return !o->set_back && next < o->marks + o->mark_end &&
           next->predecessor <= sequence;
}

/* Whether events after `sequence` followed the origin's last whole record, and
 * were damaged when the log opened: a reader has to come by them to be told. */
static bool ends_damaged(const struct log *log,
                         const struct log_origin *o,
                         uint64_t sequence)
{
    return log_corrupt_between(log, o->last.place, UINT64_MAX) &&
           larger(sequence, o->low) < o->sequence;
}

static uint64_t seek(const struct log *log,
                     const struct log_origin *o,
                     uint64_t sequence)
{
    const struct log_mark *found;

    if (sequence >= o->last.sequence) {
        return 1 + (ends_damaged(log, o, sequence) ? o->last.place
                                                   : log->last_place);
    }
    found = log_origin_mark(o, sequence, false);
    if (found == NULL) {
        return o->marks[o->mark_begin].place;
    }
    return is_next(o, found + 1, sequence) ? found[1].place : found->place;
}

uint64_t log_seek(struct log *log, const struct vector *after)
{
    HOLD(&log->known_lock);
    uint64_t place = log->last_place + 1;

    for (size_t i = 0; i < log->origin_count; i++) {
        const struct log_origin *o = &log->origins[i];
        uint64_t sequence = vector_get(after, o->origin);

        place = smaller(place, seek(log, o, sequence));
        if (o->base.count > 0) {
            place = smaller(place, log_base_seek(&o->base, sequence));
        }
    }
    return place;
}

uint64_t log_seek_after(struct log *log, uint64_t origin, uint64_t sequence)
{
    struct vector after = {0};

    (void)vector_set(&after, VECTOR_FLOOR, UINT64_MAX);
    (void)vector_set(&after, origin, sequence);
    return log_seek(log, &after);
}

/* Where an origin's events are beyond `sequence`: at its next mark. */
static uint64_t uncovered(const struct log_origin *o, uint64_t sequence)
{
    const struct log_mark *found = log_origin_mark(o, sequence, false);
    const struct log_mark *next =
        found == NULL ? o->marks + o->mark_begin : found + 1;

    if (o->mark_begin < o->mark_end && next < o->marks + o->mark_end) {
        return next->place;
    }
    return o->last.place + (o->last.sequence <= sequence);
}

uint64_t log_seek_uncovered(struct log *log, const struct vector *after)
{
    HOLD(&log->known_lock);
    uint64_t place = 0;

    for (size_t i = 0; i < log->origin_count; i++) {
        const struct log_origin *o = &log->origins[i];
        uint64_t at = uncovered(o, vector_get(after, o->origin));

        place = larger(place, at);
    }
    return place;
}

static uint64_t covered(const struct log *log,
                        const struct log_origin *o,
                        uint64_t sequence)
{
    const struct log_mark *found = log_origin_mark(o, sequence, false);

    if (sequence > o->last.sequence && ends_damaged(log, o, o->last.sequence)) {
        return log->last_place;
    }
    if (found == NULL) {
        return 0;
    }
    return is_next(o, found + 1, found->sequence) ? found->place
                                                  : uncovered(o, sequence);
}

uint64_t log_seek_covered(struct log *log, const struct vector *before)
{
    HOLD(&log->known_lock);
    uint64_t place = 1;

    for (size_t i = 0; i < log->origin_count; i++) {
        const struct log_origin *o = &log->origins[i];

        place = larger(place, covered(log, o, vector_get(before, o->origin)));
    }
    return place;
}

uint64_t log_seek_last(struct log *log, uint64_t origin)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, origin);

    return o == NULL ? log->pruned.floor : o->sequence;
}

static uint64_t last_place_of(struct log *log, uint64_t origin)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, origin);

    return o == NULL ? 0 : o->last.place;
}

static bool copy_event(uint64_t place,
                       const struct record *record,
                       void *context)
{
    struct event **event = context;

    *event = record_event_new(record);
    (*event)->place = place;
    return false;
}

int log_seek_last_event(struct log *log,
                        uint64_t origin,
                        struct event **ret,
                        struct why *why)
{
    uint64_t place = last_place_of(log, origin);
    struct event *event = NULL;
    int rc = log_read_places(log, &place, 1, copy_event, &event, why);

    if (rc != 0 || event == NULL || event->gone ||
        event->blank != EVENT_NOT_BLANK || event->origin != origin) {
        event_unref(event);
        return rc != 0 ? rc : RC_NOT_FOUND;
    }
    *ret = event;
    return 0;
}

void log_seek_vector(struct log *log, struct vector *ret)
{
    HOLD(&log->known_lock);

    ret->count = 0;
    (void)vector_raise(ret, log->origin, 0);
    for (size_t i = 0; i < log->origin_count; i++) {
        if (log->origins[i].sequence > 0) {
            (void)vector_raise(
                ret, log->origins[i].origin, log->origins[i].sequence);
        }
    }
    log_pruned_floor(&log->pruned, ret);
}

void log_seek_base(struct log *log, struct vector *ret)
{
    HOLD(&log->known_lock);

    ret->count = 0;
    for (size_t i = 0; i < log->origin_count; i++) {
        const struct log_origin *o = &log->origins[i];
        uint64_t last = log_base_last(
            &o->base,
            log->visible.all ? o->sequence
                             : vector_get(&log->visible.vector, o->origin));

        if (last > 0) {
            (void)vector_raise(ret, o->origin, last);
        }
    }
}

/* With the lock held. */
static bool knows_node(const struct log *log, uint64_t node)
{
    for (size_t i = 0; i < log->origin_count; i++) {
        if (event_same_node(log->origins[i].origin, node)) {
            return true;
        }
    }
    return event_same_node(log->origin, node);
}

void log_seek_expect(struct log *log, uint64_t node)
{
    HOLD(&log->known_lock);

    if (!knows_node(log, node)) {
        (void)log_origin_get(log, node);
    }
}

bool log_seek_knows(struct log *log, uint64_t origin)
{
    HOLD(&log->known_lock);

    return knows_node(log, origin) || log_origin_is_configured(log, origin) ||
           log_pruned_knows(&log->pruned, origin);
}

void log_seek_alone(struct log *log)
{
    HOLD(&log->known_lock);
    uint64_t place = smaller(log->opened_node_place, log->last_place);

    if (place > 0 && log_corrupt_between(log, place - 1, place + 1)) {
        struct log_origin *o = log_origin_get(log, log->origin);

        o->sequence = larger(o->sequence, larger(o->last.sequence, o->low) + 1);
    }
}

void log_seek_low_water(struct log *log,
                        struct bytes channel,
                        struct vector *ret)
{
    HOLD(&log->known_lock);

    ret->count = 0;
    for (size_t i = 0; i < log->origin_count; i++) {
        const struct log_origin *o = &log->origins[i];
        uint64_t low = larger(
            o->low,
            o->loss.reach > o->low ? log_loss_of(log, o, channel).evicted : 0);

        if (low > 0) {
            (void)vector_raise(ret, o->origin, low);
        }
    }
    log_pruned_floor(&log->pruned, ret);
}

struct vector_visit {
    struct vector *vector;
    uint64_t first_place; /* that may count */
    uint64_t next;        /* the highest place that is yet to be read */
    size_t open;          /* origins whose marks do not tell their sequence */
};

/* Backwards, an origin's first record has its sequence. The records may have to
 * come from the disk, so the read ends as soon as it has met every origin. */
static bool raise(uint64_t place, const struct record *record, void *context)
{
    struct vector_visit *r = context;

    if (place >= r->first_place &&
        record->sequence > vector_get(r->vector, record->origin)) {
        (void)vector_raise(r->vector, record->origin, record->sequence);
        r->open--;
    }
    r->next = r->open > 0 ? place - 1 : 0;
    return r->next >= r->first_place;
}

/* What the marks of an origin tell of the vector at `place`; returns from where
 * on the log must be read for the rest. */
static uint64_t raise_by_marks_of(const struct log_origin *o,
                                  uint64_t place,
                                  struct vector *ret)
{
    const struct log_mark *found = log_origin_mark(o, place, true);

    if (o->last.place != 0 && o->last.place <= place) {
        (void)vector_raise(ret, o->origin, o->last.sequence);
        return place + 1;
    }
    if (found == NULL) { /* it begins later */
        return place + 1;
    }
    (void)vector_raise(ret, o->origin, found->sequence);
    return is_next(o, found + 1, found->sequence) ? place + 1 : found->place;
}

static void raise_by_marks(struct log *log,
                           bool with_gone,
                           struct vector_visit *r)
{
    HOLD(&log->known_lock);
    const uint64_t place = r->next;
    struct vector *ret = r->vector;

    (void)vector_raise(ret, log->origin, 0);
    for (size_t i = 0; i < log->origin_count; i++) {
        const struct log_origin *o = &log->origins[i];
        uint64_t from;

        (void)vector_raise(ret,
                           o->origin,
                           with_gone
                               ? larger(o->low, log_break_passed(o, place))
                               : log_base_sequence(&o->base, place));
        from = raise_by_marks_of(o, place, ret);
        r->first_place = smaller(r->first_place, from);
        /* An origin that was set back has higher sequences at lower places. */
        r->open += o->set_back ? UINT32_MAX : from <= place;
    }
    if (with_gone) {
        log_pruned_floor(&log->pruned, ret);
    }
}

static int vector_at(struct log *log,
                     uint64_t place,
                     bool with_gone,
                     struct vector *ret,
                     struct why *why)
{
    struct vector vector = {0};
    struct vector_visit r = {&vector, place + 1, place, 0};
    int rc = 0;

    raise_by_marks(log, with_gone, &r);
    while (rc == 0 && (place = r.next) >= larger(r.first_place, 1)) {
        r.next = 0; /* in case there is no record */
        rc = log_read_back(log, place, LOG_PAGE_BYTES_MAX, raise, &r, why);
    }
    if (rc == 0) {
        *ret = vector;
    }
    return rc;
}

int log_seek_vector_at(struct log *log,
                       uint64_t place,
                       struct vector *ret,
                       struct why *why)
{
    return vector_at(log, place, true, ret, why);
}

int log_seek_passed(struct log *log,
                    uint64_t place,
                    struct vector *ret,
                    struct why *why)
{
    return vector_at(log, place, false, ret, why);
}

/* The search in one partition. */
struct since {
    uint64_t ms;
    uint64_t origin;
    uint64_t taken;    /* the log took all up to this place before `ms` */
    uint64_t sequence; /* all events up to here are older */
    uint64_t from;     /* the places in [from, until) are to be read */
    uint64_t until;
};

static void since_by_marks(struct log *log, struct since *s)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, s->origin);
    size_t low;
    size_t high;

    if (o == NULL || o->latest_ms < s->ms) {
        s->sequence = UINT64_MAX;
        return;
    }
    for (low = o->mark_begin, high = o->mark_end; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (o->marks[middle].latest_ms < s->ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    s->taken = log_taken_before(&log->taken, s->ms);
    s->sequence = o->low;
    if (low > o->mark_begin) {
        const struct log_mark *older = &o->marks[low - 1];

        s->sequence = larger(s->sequence, older->sequence);
        s->from = older->place + 1;
        s->until = is_next(o, older + 1, older->sequence)
                       ? 0
                       : older->place + LOG_SEEK_SLACK;
    }
}

static bool pass_older(uint64_t place,
                       const struct record *record,
                       void *context)
{
    struct since *s = context;
    bool older = record->gone || place <= s->taken ||
                 (record->time_ms > 0 && record->time_ms < s->ms);

    if (place >= s->until || (record->origin == s->origin && !older)) {
        return false;
    }
    if (record->origin == s->origin) {
        s->sequence = larger(s->sequence, record->sequence);
    }
    return true;
}

int log_seek_since(struct log *log,
                   uint64_t ms,
                   struct vector *at,
                   struct why *why)
{
    for (size_t i = at->count; i-- > 0;) {
        struct vector_entry *e = &at->entries[i];
        struct since s = {.ms = ms, .origin = e->origin};

        if (!event_is_engine(e->sequence)) {
            continue;
        }
        since_by_marks(log, &s);
        if (s.from < s.until) {
            int rc = log_read_all(log, s.from, pass_older, &s, why);

            if (rc != 0) {
                return rc;
            }
        }
        e->sequence = smaller(e->sequence, s.sequence);
        if (!event_is_engine(e->sequence)) {
            vector_remove(at, e->origin);
        }
    }
    return 0;
}
