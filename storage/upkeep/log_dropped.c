/* SPDX-License-Identifier: Apache-2.0 */
/* A channel loses its oldest events first, so all that it has lost lies before
 * its first retained event. That does not hold for what a peer has dropped. */
#include "storage/upkeep/log_dropped.h"

#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

uint64_t log_dropped_until(struct log *log,
                           struct bytes channel,
                           uint64_t *ret_since)
{
    HOLD(&log->known_lock);
    uint64_t place = 0;

    *ret_since = 0;
    for (size_t n = 0; log->thinning.count > 0 && n < log->origin_count; n++) {
        struct log_thin t = log_thin_of(log, channel, log->origins[n].origin);

        place = larger(place, t.dropped_place);
        *ret_since = larger(*ret_since, t.dropped_since);
    }
    return place;
}

uint64_t log_dropped_damaged_until(struct log *log)
{
    HOLD(&log->known_lock);

    return log->damage.left_place;
}

/* The origins of which the reader may lack some, each with how far. */
static void find_lacking(struct log *log,
                         const struct log_reader *reader,
                         struct vector *ret)
{
    const struct index_gone gone = index_gone(log->index, reader->channel);
    HOLD(&log->known_lock);

    ret->count = 0;
    for (size_t n = 0; n < log->origin_count; n++) {
        uint64_t origin = log->origins[n].origin;
        struct log_thin t = log_thin_of(log, reader->channel, origin);
        uint64_t own = gone.origin == 0 || gone.origin == origin
                           ? smaller(t.dropped, gone.sequence)
                           : 0;
        uint64_t last = larger(own, t.dropped_nameless);
        uint64_t had = vector_get(reader->after, origin);

        if (had < last &&
            log_gone_concerns(log, &log->origins[n], reader->channel, had)) {
            (void)vector_set(ret, origin, last);
        }
    }
}

struct extension {
    struct vector_entry at;
    uint64_t next_place;
    bool ended;
};

static bool extend(uint64_t place, const struct record *record, void *context)
{
    struct extension *x = context;

    x->next_place = place + 1;
    x->ended =
        record->origin == x->at.origin && record->sequence > x->at.sequence;
    if (x->ended && record->gone && record->blank != EVENT_NOT_BLANK) {
        x->at.sequence = record->sequence;
    }
    return !x->ended;
}

/* A stand-in has the place of its last event, so one that lies further on can
 * hold events from before `at`. Move `at` past it. */
static int pass_stand_in(struct log *log,
                         struct vector_entry *at,
                         struct why *why)
{
    struct extension x = {.at = *at};
    struct vector before = {0};
    uint64_t from = 0;
    int rc = 0;

    (void)vector_set(&before, VECTOR_FLOOR, UINT64_MAX);
    (void)vector_set(&before, at->origin, at->sequence);
    x.next_place = log_seek(log, &before);
    while (rc == 0 && !x.ended && x.next_place > from) {
        from = x.next_place;
        rc = log_read(log, from, LOG_PAGE_BYTES_MAX, extend, &x, why);
    }
    *at = x.at;
    return rc;
}

int log_dropped_missed(struct log *log,
                       const struct log_reader *reader,
                       uint64_t place,
                       struct vector *to,
                       struct why *why)
{
    struct log_visible visible;
    struct vector lacking;
    struct vector at;
    bool missed = false;
    int rc;

    find_lacking(log, reader, &lacking);
    rc = lacking.count > 0 ? log_seek_vector_at(log, place, &at, why) : 0;
    log_visible_now(log, &visible);
    for (size_t n = 0; rc == 0 && n < lacking.count; n++) {
        struct vector_entry e = lacking.entries[n];
        struct vector_entry end = {e.origin, vector_get(&at, e.origin)};

        if (end.sequence < e.sequence) {
            rc = pass_stand_in(log, &end, why);
        }
        end.sequence =
            smaller(end.sequence, vector_get(&visible.vector, e.origin));
        if (rc == 0 && vector_get(reader->after, e.origin) < end.sequence) {
            missed = true;
            (void)vector_raise(to, e.origin, end.sequence);
        }
    }
    return rc != 0 ? rc : missed;
}

/* How many of the stand-ins lie before `place`. */
static size_t count_unread(const struct log_thin *t, uint64_t place)
{
    size_t low = 0;
    size_t high = t->unread_count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (t->unread[middle].place < place) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void log_dropped_unread(struct log *log,
                        const struct log_reader *reader,
                        uint64_t place,
                        void (*visit)(void *context,
                                      const struct log_dropped_unread *unread),
                        void *context)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->thinning.count; n++) {
        const struct log_thin *t = &log->thinning.entries[n];
        struct log_dropped_unread u = {.origin = t->origin,
                                       .next_place = UINT64_MAX};
        size_t next = count_unread(t, larger(place, reader->from));
        size_t last = next; /* that is visible, plus 1 */

        if (t->unread_count == 0 ||
            (t->name_space.len > 0 &&
             !bytes_equal(t->name_space, event_namespace(reader->channel)))) {
            continue;
        }
        u.engine = event_is_engine(t->dropped);
        if (!u.engine && reader->after != NULL &&
            !log_gone_concerns(log,
                               log_origin_find(log, t->origin),
                               reader->channel,
                               vector_get(reader->after, t->origin))) {
            continue;
        }
        while (!u.engine && !log->visible.all && last > 0 &&
               t->unread[last - 1].sequence >
                   vector_get(&log->visible.vector, t->origin)) {
            last--;
        }
        if (last > 0 && t->unread[last - 1].place >= reader->from) {
            u.sequence = t->unread[last - 1].sequence;
            u.place = t->unread[last - 1].place;
        }
        if (next < t->unread_count) {
            u.next_place = t->unread[next].place;
        }
        visit(context, &u);
    }
}
