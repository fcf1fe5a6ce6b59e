/* SPDX-License-Identifier: Apache-2.0 */
/* A channel loses its oldest events first, so all that it has lost lies before
 * its first retained event. That is not so for what a peer has dropped. */
#include "storage/upkeep/log_dropped.h"

#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

/* The origins of which the reader may lack some, each with how far. */
static void find_lacking(struct log *log,
                         const struct log_reader *reader,
                         struct vector *ret)
{
    HOLD(&log->known_lock);

    ret->count = 0;
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        uint64_t last = log_loss_of(log, o, reader->channel).dropped;

        if (vector_get(reader->after, o->origin) < last) {
            (void)vector_set(ret, o->origin, last);
        }
    }
}

struct extension {
    struct vector_entry at;
    uint64_t until;
};

static bool extend(uint64_t place, const struct record *record, void *context)
{
    struct extension *x = context;

    (void)place;
    if (record->origin != x->at.origin || record->sequence <= x->at.sequence) {
        return true;
    }
    x->until = record->gone && record->blank != EVENT_NOT_BLANK
                   ? record->sequence
                   : smaller(x->until, record->predecessor);
    return false;
}

/* A stand-in has the place of its last event, so one that lies further on can
 * cover events from before `at`. Move `at` past it. A damaged stand-in may
 * cover all that precedes the origin's next intact record, up to `dropped`. */
static int pass_stand_in(struct log *log,
                         struct vector_entry *at,
                         uint64_t dropped,
                         struct why *why)
{
    struct extension x = {.at = *at, .until = dropped};
    uint64_t from = log_seek_after(log, at->origin, at->sequence);
    int rc = log_read_all(log, from, extend, &x, why);

    at->sequence = larger(at->sequence, x.until);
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
            rc = pass_stand_in(log, &end, e.sequence, why);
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

static struct log_dropped_unread find_around(const struct log *log,
                                             const struct log_origin *o,
                                             const struct log_loss_holes *h,
                                             uint64_t from,
                                             uint64_t place)
{
    struct log_dropped_unread u = {.origin = o->origin,
                                   .engine = event_is_engine(o->loss.reach)};
    size_t n = RANK_OF(h->entries, h->count, place, larger(place, from));

    u.next_place = n < h->count ? h->entries[n].place : UINT64_MAX;
    while (!u.engine && !log->visible.all && n > 0 &&
           h->entries[n - 1].sequence >
               vector_get(&log->visible.vector, o->origin)) {
        n--;
    }
    if (n > 0 && h->entries[n - 1].place >= from) {
        u.sequence = h->entries[n - 1].sequence;
        u.place = h->entries[n - 1].place;
    }
    return u;
}

void log_dropped_unread(struct log *log,
                        const struct log_reader *reader,
                        uint64_t evicted_from,
                        uint64_t place,
                        void (*visit)(void *context,
                                      const struct log_dropped_unread *unread),
                        void *context)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        const struct log_loss_holes *h = o->loss.holes;
        uint64_t key;

        if (h == NULL || (reader->after != NULL &&
                          vector_get(reader->after, o->origin) >=
                              log_loss_of(log, o, reader->channel).last)) {
            continue;
        }
        key = loss_table_key(event_namespace(reader->channel), o->origin);
        for (; h != NULL; h = h->next) {
            if (h->key == 0 || h->key == key) {
                const struct log_dropped_unread u = find_around(
                    log, o, h, h->evicted ? evicted_from : reader->from, place);

                visit(context, &u);
            }
        }
    }
}
