/* SPDX-License-Identifier: Apache-2.0 */
/* A blank record is a removal with the value's own version, so it defeats no
 * later write on a node that gets it. */
#include "storage/upkeep/log_stale.h"

#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_edit.h"

void log_stale_describe(struct index *index,
                        uint64_t place,
                        struct bytes record,
                        bool pending,
                        struct buffer *question)
{
    uint8_t room[RECORD_BLANK_BYTES_MAX];
    struct latest_marks marks = {0};
    enum index_role role;
    struct record r;

    if (!index_latest_any(index) || record_decode(record, &r) != 0 || r.gone ||
        r.blank != EVENT_NOT_BLANK || event_removes(r.content, r.end)) {
        return;
    }
    /* While a pending record moves, the index has it at neither place. */
    role = index_latest_role(index, r.channel, place);
    index_latest_marks(index, r.channel, &marks);
    if (role == INDEX_VALUE || role == INDEX_CANDIDATE ||
        (pending && !marks.unready)) {
        buffer_blob(question,
                    record_encode_blank(&r, EVENT_BLANK_EXPIRED, room));
    }
}

/* What a verdict depends on. */
struct log_stale_view {
    struct index *index;
    struct vector visible; /* read before the index; its floor does not count */
    struct vector lost;    /* see log_loss_values() */
    bool damaged;          /* a damaged record has an unknown channel */
};

static void take_view(struct log *log, struct log_stale_view *ret)
{
    ret->index = log->index;
    ret->damaged = log_corrupt_next(log, 1, true) != UINT64_MAX;
    log_loss_values(log, &ret->lost);
    HOLD(&log->known_lock);

    vector_copy(&ret->visible, &log->visible.vector);
    for (size_t n = 0; n < log->pruned.count; n++) {
        const struct vector_entry *e = &log->pruned.last[n];

        (void)vector_raise(&ret->visible, e->origin, e->sequence);
    }
}

static enum value_verdict judge(const struct log_stale_view *view,
                                struct bytes description)
{
    enum value_verdict verdict;
    struct record r;

    if (record_decode(description, &r) != 0) {
        return VALUE_UNKNOWN;
    }
    verdict = index_latest_judge(view->index,
                                 &(struct event){.sequence = r.sequence,
                                                 .time_ms = r.time_ms,
                                                 .channel = r.channel});
    if (verdict != VALUE_ABSENT) {
        return verdict;
    }
    if (!vector_knows(&view->visible, r.origin) ||
        r.sequence > vector_get(&view->visible, r.origin)) {
        return VALUE_UNKNOWN;
    }
    return view->damaged || r.sequence <= vector_get(&view->lost, r.origin)
               ? VALUE_KEEP
               : VALUE_ABSENT;
}

void log_stale_judge(struct log *log,
                     struct bytes question,
                     struct buffer *verdicts)
{
    struct bytes description;
    struct log_stale_view view;

    take_view(log, &view);
    while (bytes_take_blob(&question, &description)) {
        buffer_u8(verdicts, (uint8_t)judge(&view, description));
    }
}

struct stale_values {
    struct index *index;
    uint64_t *places;
    size_t count;
};

static bool add_value(uint64_t place, const struct record *r, void *context)
{
    struct stale_values *v = context;

    if (index_latest_role(v->index, r->channel, place) == INDEX_VALUE) {
        v->places[v->count++] = place;
    }
    return true;
}

int log_stale_drop(struct log *log,
                   uint64_t *places,
                   size_t count,
                   struct why *why)
{
    struct stale_values v = {.index = log->index, .places = places};
    int rc = log_read_places(log, places, count, add_value, &v, why);

    return rc != 0 ? rc
                   : log_edit_places(
                         log, LOG_EDIT_BLANK_VALUE, places, v.count, why);
}
