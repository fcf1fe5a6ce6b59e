/* SPDX-License-Identifier: Apache-2.0 */
/* What a record means to a page's reader, where the windows do not say. */
#include "src/io/log/log_page_state.h"

#include "base/larger.h"
#include "src/io/log/log_page_erased.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/delivery/subscription.h"
#include "storage/log/log_loss.h"

/* The log lists a limited number of corrupt records, far more than this. With
 * so many, any place may be one. */
#define CORRUPT_TRUSTED_MAX 1024

/* A stand-in does not say when its events expired. A reader that asked only for
 * what was retained misses none of them if all had expired when it began. */
static bool misses_dropped(const struct replay_position *position,
                           const struct loss_report *lost,
                           uint64_t from,
                           uint64_t to)
{
    return from <= lost->dropped_place &&
           (!position->only_retained || from < lost->aged_before ||
            larger(lost->dropped_since, smaller(to, lost->dropped_place)) >
                position->since_place);
}

enum eligibility_hidden log_page_state_hides(
    const struct log_page_request *request,
    const struct log_page_record *record,
    struct filter_event *content)
{
    return subscription_hides(
        request->subscription,
        (struct eligibility_event){
            record->channel,
            event_time_ms(record->sequence, record->time_ms),
            content});
}

enum event_state log_page_state_stand_in(struct log *log,
                                         const struct log_page_request *request,
                                         const struct log_page_record *stand_in)
{
    /* The channels of lost events are unknown, and so are an engine's times. */
    const struct eligibility_event last = {
        .time_ms = event_time_ms(stand_in->sequence, UINT64_MAX)};
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    enum event_state state = EVENT_OTHER;
    uint64_t had = vector_get(request->at, stand_in->origin);
    uint64_t place = stand_in->place;
    struct vector after;
    size_t count;

    if (!subscription_in(request->subscription, stand_in->channel)) {
        return EVENT_OTHER;
    }
    after.count = 0;
    (void)vector_set(&after, VECTOR_FLOOR, UINT64_MAX);
    (void)vector_set(
        &after, stand_in->origin, larger(had, stand_in->predecessor));
    count = subscription_patterns(request->subscription, patterns);
    for (size_t i = 0; state != EVENT_GONE && i < count; i++) {
        const struct loss_report lost =
            log_loss_report(log, channel_name_prefix(&patterns[i]), &after);

        if (lost.any && eligibility_hides(
                            request->subscription->links[i].limits, 0, last) ==
                            ELIGIBILITY_VISIBLE) {
            state =
                stand_in->blank == EVENT_NOT_BLANK ||
                        misses_dropped(&request->position, &lost, place, place)
                    ? EVENT_GONE
                    : EVENT_GONE_BEFORE;
        }
    }
    return state;
}

bool log_page_state_lost(struct log *log,
                         const struct log_page_request *request,
                         uint64_t from,
                         uint64_t to)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(request->subscription, patterns);
    bool any = false;

    for (size_t i = 0; !any && i < count; i++) {
        const struct loss_report lost = log_loss_report(
            log, channel_name_prefix(&patterns[i]), request->at);

        any = lost.evicted || lost.between ||
              misses_dropped(&request->position, &lost, from, to);
    }
    return any;
}

bool log_page_state_passed(const struct log_page_request *request,
                           const struct log_page *page,
                           uint64_t origin,
                           uint64_t sequence)
{
    if (vector_get(request->at, origin) >= sequence) {
        return true;
    }
    for (size_t i = page->count; i-- > 0;) {
        if (page->records[i].origin == origin) {
            return page->records[i].sequence >= sequence;
        }
    }
    return false;
}

uint64_t log_page_state_first_corrupt(struct log *log, const struct vector *at)
{
    struct log_stat stat;

    if (log_corrupt_next(log, 1, false) == UINT64_MAX) {
        return UINT64_MAX;
    }
    log_stat(log, &stat);
    return stat.corrupt_count > CORRUPT_TRUSTED_MAX
               ? 1
               : log_corrupt_next(log, log_seek(log, at), false);
}

/* The questions have the same order as for a jump (log_page_read.c). */
int log_page_state_skip(struct log *log,
                        const struct log_page_request *request,
                        const struct vector *visible,
                        struct log_page *page,
                        struct why *why)
{
    const struct subscription *s = request->subscription;
    struct log_page_missed *run = &page->missed;
    uint64_t corrupt;
    int rc;

    /* A run can include early events that the cursor does not cover. */
    if (s->restricted && (s->link_count > 1 || s->scope != NULL)) {
        return 0;
    }
    corrupt = log_page_state_first_corrupt(log, request->at);
    rc = log_page_erased_scan(log, request, visible, page, why);
    if (run->count > 0 && run->place < corrupt &&
        !log_page_state_lost(
            log, request, request->position.place, run->place)) {
        page->covered_place = run->place;
    } else {
        run->count = 0;
        run->erased = false;
    }
    return rc;
}

/* The index has chosen the records, so few need another look there. */
enum event_state log_page_state_latest(struct log *log,
                                       uint64_t visible_place,
                                       const struct log_page_request *request,
                                       struct log_page *page,
                                       struct log_page_record *record)
{
    const struct erasure_event name = {record->channel,
                                       record->origin,
                                       record->sequence,
                                       record->key_digest,
                                       record->time_ms};
    enum eligibility_hidden hidden =
        log_page_state_hides(request, record, NULL);
    bool empty = record->blank != EVENT_NOT_BLANK;
    enum event_state state = EVENT_RETAINED;

    if (record->state == EVENT_GONE) { /* evicted since it was chosen */
        page->complete_place = visible_place;
        return EVENT_OTHER;
    }
    if (vector_get(request->at, record->origin) >= record->sequence ||
        (hidden != ELIGIBILITY_VISIBLE && hidden != ELIGIBILITY_EARLY)) {
        return EVENT_OTHER;
    }
    if (empty || record->place < page->marks.expired_before) {
        state = index_state(log_index(log),
                            record->channel,
                            record->place,
                            request->position.horizon);
    }
    if (state == EVENT_OUTDATED) {
        page->complete_place = visible_place;
        return EVENT_OTHER;
    }
    if (hidden == ELIGIBILITY_EARLY) {
        page->stale |=
            request->cursors &&
            vector_get(request->known, record->origin) < record->sequence;
        return EVENT_OTHER;
    }
    if (empty || state != EVENT_RETAINED) {
        record->content = bytes_text("null");
    } else if (request->erasures != NULL &&
               erasure_table_covers(request->erasures, &name)) {
        const struct erasure_table synced = erasure_table_until(
            request->erasures, request->erasures->synced_edition);

        page->unsynced |= !erasure_table_covers(&synced, &name);
        record->content = bytes_text("null");
    }
    return event_removes(record->content, record->end) &&
                   vector_get(request->known, record->origin) >=
                       record->sequence
               ? EVENT_OTHER
               : EVENT_RETAINED;
}
