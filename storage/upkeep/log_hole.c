/* SPDX-License-Identifier: Apache-2.0 */
/* Finding holes: a walk over the log from each damaged place until every origin
 * has been met behind it. */
#include "base/check.h"
#include "base/event/hole.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_origin.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_repair.h"

struct finding {
    struct log *log;
    struct log_hole_walk *walk;
    struct log_visible visible;
    struct hole *holes;
    size_t max;
    size_t count;
    bool values; /* the log keeps some */
};

/* What is pending may yet be moved, and what was damaged then stays behind: put
 * back there, it would not be in its origin's order. */
static void add(struct finding *f, const struct hole *hole)
{
    bool pending = !f->visible.all &&
                   hole->until > vector_get(&f->visible.vector, hole->origin);

    if (!pending && f->count < f->max) { /* else the next walk finds it */
        f->holes[f->count++] = *hole;
    }
}

/* The place that an origin's last record passed stands at, or before. */
static uint64_t after_place(const struct log_hole_walk *w, uint64_t origin)
{
    uint64_t place = vector_get(&w->after_place, origin);

    return place > 0 ? place : w->begin_place - 1;
}

/* The events of an origin that could lie at `place`, which is in the base. */
static struct hole between_values(const struct log *log,
                                  const struct log_origin *o,
                                  uint64_t place)
{
    struct hole hole = {.origin = o->origin, .until_place = log->base_end};
    struct log_base_entry around[2];

    log_base_around(&o->base, place, around);
    hole.after = around[0].sequence;
    hole.after_place = around[0].place;
    hole.until = o->last.place < log->base_end ? o->sequence : o->low;
    if (around[0].place == place) { /* it was intact when the log opened */
        hole.until = hole.after--;
        hole.after_place = place - 1;
        hole.until_place = place + 1;
    } else if (around[1].place != 0) {
        hole.until = around[1].sequence - 1;
        hole.until_place = around[1].place;
    }
    return hole;
}

/* The base has no chains. The event that the record names comes first, as a
 * peer that trims later may have too much between two values for one response.
 */
static void add_values(struct finding *f, uint64_t place, struct hole named)
{
    HOLD(&f->log->known_lock);
    const struct log_origin *o = log_origin_find(f->log, named.origin);
    struct hole hole;

    if (o != NULL) {
        hole = between_values(f->log, o, place);
        if (named.until > hole.after && named.until <= hole.until) {
            add(f, &named);
        }
    }
    for (size_t n = 0; n < f->log->origin_count; n++) {
        hole = between_values(f->log, &f->log->origins[n], place);
        if (hole.until > hole.after &&
            !log_corrupt_between(f->log, hole.after_place, place)) {
            add(f, &hole);
        }
    }
}

/* An origin without an intact record has no chain that shows its hole. If the
 * damage is in the record's name, the other half of the name identifies it. */
static void add_misnamed(struct finding *f, uint64_t place, MDB_val value)
{
    HOLD(&f->log->known_lock);
    struct record head;

    if (!record_read_head(bytes_of(value.mv_data, value.mv_size), &head)) {
        return;
    }
    for (size_t n = 0; n < f->log->origin_count; n++) {
        const struct log_origin *o = &f->log->origins[n];

        if (o->low == o->sequence && o->last.place < place &&
            head.predecessor < o->sequence &&
            (head.origin == o->origin) != (head.sequence == o->sequence)) {
            add(f,
                &(struct hole){.origin = o->origin,
                               .after = head.predecessor,
                               .until = o->sequence,
                               .after_place = place - 1,
                               .until_place = UINT64_MAX});
        }
    }
}

/* An origin's last record cannot show a hole before it once it is damaged too.
 * That hole must not wait for it, because no peer may have an intact copy. */
static void add_before_last(struct finding *f, uint64_t place)
{
    HOLD(&f->log->known_lock);

    for (size_t n = 0; n < f->log->origin_count; n++) {
        const struct log_origin *o = &f->log->origins[n];
        struct hole hole = {.origin = o->origin,
                            .until = o->sequence,
                            .until_place = UINT64_MAX};

        if (o->last.place != place) {
            continue;
        }
        hole.after = vector_get(&f->walk->after, o->origin);
        hole.after_place = after_place(f->walk, o->origin);
        if (o->last.predecessor > hole.after &&
            log_corrupt_between(f->log, hole.after_place, place)) {
            add(f, &hole);
        }
    }
}

static void pass_damaged(struct finding *f, uint64_t place, MDB_val value)
{
    struct log_hole_walk *w = f->walk;
    struct hole named = {.after_place = place - 1, .until_place = place + 1};
    struct record head;

    log_corrupt_note(f->log, place);
    w->damaged_place = place;
    if (value.mv_size >= RECORD_OVERHEAD_BYTES &&
        value.mv_size <= LOG_RECORD_BYTES_MAX &&
        record_read_head(bytes_of(value.mv_data, value.mv_size), &head)) {
        named.origin = head.sequence > 0 ? head.origin : 0;
        named.until = head.sequence;
    }
    named.after = named.until - 1;
    if (place < f->log->base_end) {
        add_values(f, place, named);
        return;
    }
    add_before_last(f, place);
    if (f->values && named.origin != 0) {
        add_misnamed(f, place, value);
    }
    if (named.origin == 0 || !vector_knows(&w->after, named.origin)) {
        return;
    }
    if (record_is_placeholder(bytes_of(value.mv_data, value.mv_size))) {
        add(f, &named);
    } else if (vector_get(&w->after, named.origin) == named.until &&
               log_origin_low(f->log, named.origin) == named.until &&
               log_origin_fits(f->log, named.origin, named.until, place)) {
        add(f, &named); /* what the origin's first record comes after */
    }
    if (w->named_count < LOG_HOLE_NAMED_MAX) {
        w->named[w->named_count++] = named;
    }
}

static void pass_whole(struct finding *f,
                       uint64_t place,
                       const struct record *record)
{
    struct log_hole_walk *w = f->walk;
    uint64_t origin = record->origin;
    struct hole hole = {.origin = origin,
                        .after = vector_get(&w->after, origin),
                        .until = record->predecessor,
                        .after_place = after_place(w, origin),
                        .until_place = place};

    if (!vector_knows(&w->after, origin)) {
        return; /* there are too many origins to tell */
    }
    if (f->values && hole.until <= hole.after && place >= f->log->base_end) {
        hole.after = vector_get(&w->passed, origin);
    }
    if (hole.until > hole.after &&
        log_corrupt_next(f->log, hole.after_place + 1, false) < place) {
        add(f, &hole);
    }
    for (size_t i = 0; i < w->named_count; i++) {
        if (w->named[i].origin == origin &&
            w->named[i].until == record->sequence) {
            hole = w->named[i];
            hole.whole_place = place;
            add(f, &hole);
        }
    }
    (void)vector_raise(&w->after, origin, record->sequence);
    (void)vector_raise(&w->passed, origin, record->sequence);
    (void)vector_raise(&w->after_place, origin, place);
}

/* About a page. MDB_NOTFOUND: the log has ended. */
static int walk_on(struct log *log, MDB_cursor *cursor, void *context)
{
    struct finding *f = context;
    struct log_hole_walk *w = f->walk;
    struct log_walker at = {
        .log = log, .cursor = cursor, .place = w->next_place};
    int error = log_read_first(&at);
    size_t bytes = 0;

    while (error == 0 && f->count < f->max && bytes < LOG_PAGE_BYTES_MAX) {
        struct record record;

        if (log_read_record(at.value, &record) == 0) {
            pass_whole(f, at.place, &record);
            bytes += at.value.mv_size;
        } else {
            pass_damaged(f, at.place, at.value);
        }
        w->next_place = at.place + 1;
        error = log_read_next(&at);
    }
    return error;
}

/* Whether every origin has been met behind the damage, or ends before it. */
static bool met_all(struct log *log, const struct log_hole_walk *w)
{
    HOLD(&log->known_lock);
    bool all = true;

    for (size_t n = 0; all && n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        all = o->last.place <= w->damaged_place ||
              !vector_knows(&w->after, o->origin) ||
              vector_get(&w->after_place, o->origin) > w->damaged_place;
    }
    return all;
}

/* What the log knows to have had behind each origin's last whole record. */
static void add_ends(struct finding *f)
{
    HOLD(&f->log->known_lock);

    for (size_t n = 0; n < f->log->origin_count; n++) {
        const struct log_origin *o = &f->log->origins[n];
        uint64_t place = o->last.place;
        bool went_bad =
            place > 0 && log_corrupt_between(f->log, place - 1, place + 1);
        bool skipped = f->values && o->low == o->sequence &&
                       log_origin_mark(o, o->sequence, false) != NULL;
        const struct hole hole = {
            .origin = o->origin,
            .after = larger(went_bad ? o->last.predecessor : o->last.sequence,
                            skipped ? 0 : o->low),
            .until = o->sequence,
            .after_place = place - went_bad,
            .until_place = UINT64_MAX};

        if (hole.until > hole.after &&
            log_corrupt_between(f->log, hole.after_place, hole.until_place)) {
            add(f, &hole);
        }
    }
}

bool log_hole_in_base(struct log *log,
                      uint64_t origin,
                      uint64_t sequence,
                      uint64_t place)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, origin);
    struct log_base_entry around[2] = {{0}};

    if (log->damage.count == 0) {
        return false;
    }
    /* An entry beyond `sequence` was damaged since the log opened, or has left.
     */
    for (uint64_t at = place; o != NULL && at > 0;) {
        log_base_around(&o->base, at - 1, around);
        at = around[0].sequence > sequence ? around[0].place : 0;
    }
    return log_corrupt_between(log, around[0].place, place);
}

/* Begin a stretch at the next damaged place. 0: there is none. */
static int begin(struct log *log, struct log_hole_walk *w, struct why *why)
{
    uint64_t place = log_corrupt_next(log, w->next_place, false);
    struct vector passed;
    struct vector after;
    int rc;

    if (place == UINT64_MAX) {
        *w = (struct log_hole_walk){0};
        return 0;
    }
    rc = log_seek_vector_at(log, place - 1, &after, why);
    rc = rc != 0 ? rc : log_seek_passed(log, place - 1, &passed, why);
    if (rc != 0) {
        return rc;
    }
    *w = (struct log_hole_walk){.next_place = place,
                                .begin_place = place,
                                .damaged_place = place,
                                .after = after,
                                .passed = passed};
    return 1;
}

int log_hole_find(struct log *log,
                  struct log_hole_walk *w,
                  struct hole *ret,
                  size_t max,
                  size_t *ret_count,
                  struct why *why)
{
    struct finding f = {.log = log, .walk = w, .holes = ret, .max = max};
    int rc = 1;
    int error;

    check(max > 0);
    f.values = index_latest_any(log->index);
    log_visible_now(log, &f.visible);
    if (w->begin_place == 0 || met_all(log, w)) {
        rc = begin(log, w, why);
    }
    if (rc == 1) {
        error = log_read_events(log, walk_on, &f);
        if (error == MDB_NOTFOUND) {
            *w = (struct log_hole_walk){0};
            rc = 0;
        } else if (error != 0) {
            log_error_why(log, error, "cannot read the log", why);
            rc = RC_IO;
        }
    }
    if (rc == 0) {
        add_ends(&f);
    }
    *ret_count = f.count;
    return rc;
}
