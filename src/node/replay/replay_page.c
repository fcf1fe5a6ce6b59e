/* SPDX-License-Identifier: Apache-2.0 */
/* What of the log's page fits is rendered, and the rest read again. */
#include "src/node/replay/replay_page.h"

#include "base/check.h"
#include "base/inlining.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_cursor.h"
#include "src/node/replay/replay_gap.h"
#include "src/node/replay/replay_latest.h"
#include "src/node/replay/replay_share.h"
#include "src/node/replay/replay_state.h"

/* So often a page is read again when the log is trimmed meanwhile. */
#define AGAIN_MAX 4

static uint64_t covered_place(const struct shard *shard,
                              const struct vector *before)
{
    const struct shard_lookup *lookup = &shard->options.lookup;

    return lookup->covered(lookup->context, before);
}

/* Where the page lies in a replay that has `before`, or probes. */
static void begin_back(const struct shard *shard, struct replay_page *page)
{
    const struct replay *replay = page->representative;
    struct replay_position *next = &page->next;

    if (replay->before != NULL) {
        if (next->until_place == 0 && page->mode == REPLAY_MODE_LAST) {
            next->until_place = smaller(covered_place(shard, replay->before),
                                        shard->fanout->place);
            next->place = next->until_place;
            next->back.first_place = next->until_place + 1;
        }
        page->until_place = next->until_place;
        page->until_at = replay->before;
    }
    if (page->mode == REPLAY_MODE_PROBE && next->place == 0) {
        next->place = covered_place(shard, replay->at);
    }
}

void replay_page_begin(struct shard *shard,
                       struct replay_page *page,
                       const struct replay *representative)
{
    const struct subscription *s = representative->subscription;

    page->representative = representative;
    page->mode = representative->position.mode;
    page->next = representative->position;
    vector_copy(&page->at, representative->at);
    vector_copy(&page->snapshot, representative->snapshot);
    page->mark = delivery_mark(&shard->fanout->deliveries);
    page->bytes = 0;
    page->count = 0;
    replay_queue_room(representative, &page->bytes_max, &page->count_max);
    page->gapped = false;
    page->ended = page->barred = false;
    page->corrupt = false;
    page->passes.count = 0;
    page->older = page->exhausted = false;
    page->finished = false;
    page->until_place = shard->fanout->place;
    page->until_at = &shard->fanout->vector;
    begin_back(shard, page);
    page->waits = page->nulls_left = false;
    if (s->scope != NULL && !replay_mode_is_back(page->mode) &&
        scope_check_pending(s->scope, &page->at, 0)) {
        replay_gap_check(shard, page);
    }
    if (page->mode == REPLAY_MODE_VALUES) {
        memset(page->link_counts, 0, sizeof(page->link_counts));
        replay_latest_begin(shard, page);
    } else if (page->mode == REPLAY_MODE_FORWARD) {
        replay_gap_begin(shard, page);
    }
    vector_copy(&page->begin, &page->at);
    if (!s->format->unscoped) {
        scope_widen(s->scope, &shard->fanout->vector, &page->begin);
    }
}

static const struct erasure_table *pending_erasures(const struct shard *shard)
{
    const struct shard_options *o = &shard->options;

    erasure_table_follow(o->erasures, o->registry);
    return o->erasures->entries.count > 0 &&
                   (o->progress == NULL ||
                    o->progress->blanked < o->erasures->added_edition)
               ? o->erasures
               : NULL;
}

/* An upper bound of what an event adds to its content, as a page of `before`
 * must fit into one response. */
static size_t most_overhead(const struct shard *shard,
                            const struct subscription *s)
{
    struct vector cursor;

    scope_narrow(
        s->scope, &shard->fanout->vector, &shard->fanout->vector, &cursor);
    return delivery_page_overhead(s, cursor.count) + CHANNEL_NAME_BYTES_MAX +
           64;
}

static void request_back(const struct shard *shard,
                         struct replay_page *page,
                         struct log_page_request *q)
{
    const struct shard_lookup *lookup = &shard->options.lookup;

    q->count_max = page->next.back.last;
    q->bytes_max = SIZE_MAX;
    if (page->mode == REPLAY_MODE_PROBE) {
        /* Two copies of an event that `at` covers would hide each other. */
        lookup->low_water(lookup->context, bytes_of(NULL, 0), &page->begin);
        vector_limit(&page->begin, page->representative->at);
        q->count_max = 1;
        q->before = page->representative->at;
    } else if (q->before != NULL) {
        q->bytes_max = page->next.back.bytes;
        q->event_bytes = most_overhead(shard, q->subscription);
    }
}

INLINE_NEVER bool replay_page_next(struct shard *shard,
                                   struct log_page_request *ret)
{
    struct replay_page *page = &shard->replays->page;
    struct replay_group *group = replay_queue_next(&shard->replays->queue);
    const struct replay *representative;
    size_t overhead;

    check(page->group == NULL);
    if (group == NULL) {
        return false;
    }
    page->group = group;
    representative =
        group->shared ? replay_share_first(group) : replay_queue_member(group);
    replay_page_begin(shard, page, representative);
    overhead = delivery_page_overhead(representative->subscription,
                                      page->at.count + page->snapshot.count);
    *ret =
        (struct log_page_request){.subscription = representative->subscription,
                                  .position = page->next,
                                  .until = page->until_place,
                                  .until_at = page->until_at,
                                  .before = representative->before,
                                  .known = replay_latest_known(page),
                                  .at = &page->begin,
                                  .erasures = pending_erasures(shard),
                                  .count_max = page->count_max,
                                  .bytes_max = page->bytes_max,
                                  .event_bytes = overhead};
    ret->filters = subscription_filter(ret->subscription) != NULL;
    ret->cursors = ret->subscription->format->cursors;

    /* The last member keeps the group. In a new one, it could wait again and
     * again for newcomers that leave before they reach it. */
    group->crowded |=
        group->shared && group->members.next != group->members.prev;
    if (group->crowded) {
        page->share = replay_share_new(representative, ret);
    } else if (replay_mode_is_back(page->mode)) {
        request_back(shard, page, ret);
    }
    return true;
}

/* Whether the events that a subscriber who was slow would be given are said to
 * be missed instead: they are kept for nobody. */
static const char *reason_of(const struct replay *replay)
{
    return replay->position.since_place == REPLAY_SLOW ? "slow" : "retention";
}

static void note_passed(struct replay_page *page, uint64_t from, uint64_t to)
{
    struct reader_trace_passes *p = &page->passes;

    if (p->count > 0 && page->passed_count == page->count) {
        p->runs[p->count - 1].to = to;
    } else {
        reader_trace_add_run(p, (struct reader_trace_run){from, to, false});
    }
    page->passed_count = page->count;
}

/* What left the window of the page's channel, or a run of its erased events. */
static void add_window_gap(const struct shard *shard,
                           struct replay_page *page,
                           const struct log_page_missed *missed)
{
    const struct replay *replay = page->representative;

    check(missed->place <= shard->fanout->place);
    if (!replay_gap_fits(page)) {
        /* The log's head is a gap even if the channel has lost only these later
         * events, so both make one gap. */
        if (!missed->exact && !missed->erased) {
            replay_gap_pass(page, &missed->to);
            replay_gap_extend(page);
            page->next.place = larger(page->next.place, missed->place + 1);
        }
        page->ended = true;
        return;
    }
    if (!log_page_is_gap(replay->subscription->format->cursors,
                         &replay->position,
                         missed->erased    ? EVENT_ERASED
                         : missed->earlier ? EVENT_EXPIRED_BEFORE
                                           : EVENT_EXPIRED,
                         missed->place)) {
        replay_gap_pass(page, &missed->to);
        if (!missed->earlier) {
            note_passed(page, page->next.place, missed->place);
        }
    } else {
        replay_gap_add(
            page, &missed->to, missed->erased ? "erased" : reason_of(replay));
        page->gap.counted = missed->exact;
        page->gap.missed = missed->count;
    }
    page->next.place = larger(page->next.place, missed->place + 1);
}

/* The record comes after others of its origin that were never given, or after
 * one that cannot be read. True when the gap must wait for the next page. */
static bool hole_ends_page(struct replay_page *page,
                           const struct log_page_record *record,
                           bool scan)
{
    struct vector to;

    if (!page->corrupt && (!scan || vector_get(&page->at, record->origin) >=
                                        record->predecessor)) {
        return false;
    }
    to.count = 0;
    (void)vector_raise(&to, record->origin, record->predecessor);
    if (!replay_gap_fits(page)) {
        return true;
    }
    replay_gap_add(page, &to, "corrupt");
    page->corrupt = false;

    /* The record may be left to the next page, which must not repeat this. */
    page->next.place = larger(page->next.place, record->place);
    return false;
}

/* The event joins the page's gap; false when it has to be the next page's. Of
 * what left the log it is not known how much is for the subscription. */
static bool add_missed(struct replay_page *page,
                       const struct log_page_record *record)
{
    const char *reason = record->state == EVENT_ERASED ? "erased"
                         : record->state == EVENT_UNRETAINED
                             ? reason_of(page->representative)
                             : "retention";

    if (page->count > 0 ||
        (page->gapped && strcmp(page->gap.reason, reason) != 0)) {
        return false;
    }
    if (!page->gapped) {
        struct vector none = {0};

        replay_gap_add(page, &none, reason);
        page->gap.counted = true;
    }
    page->gap.counted = page->gap.counted && record->state != EVENT_GONE &&
                        record->state != EVENT_GONE_BEFORE;
    page->gap.missed++;
    (void)vector_raise(&page->at, record->origin, record->sequence);
    replay_gap_extend(page);
    return true;
}

/* A record of an engine. False: a gap comes first, and with the next page. */
static bool meet_engine(const struct shard *shard,
                        struct replay_page *page,
                        const struct log_page_record *record)
{
    struct vector_entry to = {record->origin, record->sequence};
    uint64_t epoch = event_epoch(record->sequence);

    if (record->state == EVENT_RETAINED) {
        scope_check_note(&shard->fanout->checks, to, record->time_ms);
    }
    if (epoch <= event_epoch(vector_get(&page->at, record->origin)) ||
        page->representative->subscription->latest) {
        return true;
    }
    if (record->state != EVENT_OTHER) {
        to.sequence =
            larger(record->predecessor, event_engine_sequence(epoch, 0));
    }
    return replay_gap_epoch(page, to);
}

static void add_event(struct shard *shard,
                      struct replay_page *page,
                      const struct log_page_record *record)
{
    const struct subscription *s = page->representative->subscription;
    bool wanted = s->format->cursors && !s->format->unscoped;
    struct cursor cursor;

    if (wanted &&
        (s->scope != NULL || (s->latest && shard->replays->ended.in_cursors))) {
        replay_cursor(s, &page->at, &page->snapshot, &cursor);
    } else if (wanted) {
        vector_copy(&cursor.at, &page->at);
        origin_table_cursor(
            &shard->fanout->deliveries.origins, &page->snapshot, &cursor);
    }
    page->bytes += delivery_page_add(
        &shard->fanout->deliveries,
        s,
        &(struct answer_event){.content = record->content,
                               .channel = record->channel,
                               .origin = record->origin,
                               .sequence = record->sequence,
                               .time_ms = record->time_ms,
                               .cursor = &cursor,
                               .key_digest = record->key_digest,
                               .end = record->end});
    page->count++;
    if (s->latest) {
        page->link_counts[subscription_link_of(s, record->channel)]++;
    }
}

static bool is_full(const struct replay_page *page)
{
    return page->count >= page->count_max || page->bytes > page->bytes_max;
}

static bool add_null(struct shard *shard,
                     struct replay_page *page,
                     const struct ended_value *value)
{
    if (is_full(page)) {
        return false;
    }
    if (page->corrupt && replay_gap_fits(page)) {
        replay_gap_add(page, &(struct vector){0}, "corrupt");
        page->corrupt = false;
    }
    page->next.latest.ended = value->stamp;
    add_event(shard,
              page,
              &(struct log_page_record){.origin = value->origin,
                                        .sequence = value->sequence,
                                        .time_ms = value->time_ms,
                                        .channel = value->channel,
                                        .content = bytes_text("null")});
    return true;
}

/* Keeps the cursors of a replay short. A reader of one channel, or of values,
 * does not see the last event of each replaced node, so its cursor would differ
 * from the table (src/node/scope/origin_table.h) in every origin.
 * Asking the log costs a read, so it happens at most once for each origin of a
 * page, and only near the last event of an origin that has ended. */

#define ENDED_MIN 4

/* The rows before `sequence` that are still their origins' last events, and
 * that `at` lacks. */
static void find_ended(struct fanout *f,
                       const struct vector *at,
                       uint64_t sequence,
                       struct vector *ret)
{
    const struct cursor_table *t = origin_table_used(&f->deliveries.origins);

    ret->count = 0;
    for (size_t i = 0; t != NULL && i < t->count; i++) {
        struct vector_entry row = t->entries[i];

        if (row.sequence < sequence &&
            vector_get(at, row.origin) < row.sequence &&
            vector_get(&f->vector, row.origin) == row.sequence) {
            (void)vector_set(ret, row.origin, row.sequence);
        }
    }
}

/* No event of `ended` has a lower place. This needs no read. */
static uint64_t first_place(const struct shard *shard,
                            const struct vector *ended)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct vector others;

    vector_copy(&others, &shard->fanout->vector);
    for (size_t i = 0; i < ended->count; i++) {
        struct vector_entry e = ended->entries[i];

        (void)vector_set(&others, e.origin, e.sequence - 1);
    }
    return lookup->seek(lookup->context, &others);
}

/* The page has everything before `record`, and is about to take it. Move its
 * cursor to the end of the table's origins that have no later record. */
static void replay_fold_advance(const struct shard *shard,
                                struct replay_page *page,
                                const struct log_page_record *record)
{
    const struct subscription *s = page->representative->subscription;
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct vector ended;
    struct vector passed;
    struct vector stored;

    if (!s->format->cursors || s->format->unscoped ||
        event_is_engine(record->sequence) ||
        vector_get(&page->at, record->origin) !=
            vector_get(&page->begin, record->origin)) {
        return;
    }
    find_ended(shard->fanout, &page->at, record->sequence, &ended);

    /* After a failed read the cursor is longer, but still right. */
    if (ended.count < ENDED_MIN ||
        (!s->latest && first_place(shard, &ended) >= record->place) ||
        lookup->passed(lookup->context, record->place - 1, &passed) != 0 ||
        (s->latest &&
         lookup->passed(lookup->context, shard->fanout->place, &stored) != 0)) {
        return;
    }
    for (size_t i = ended.count; i-- > 0;) {
        struct vector_entry e = ended.entries[i];

        /* A snapshot needs none of the events that have left the log. */
        if (s->latest && vector_get(&page->known, e.origin) >= e.sequence) {
            e.sequence = vector_get(&stored, e.origin);
        }
        if (vector_get(&passed, e.origin) < e.sequence) {
            vector_remove(&ended, e.origin);
        }
    }
    replay_gap_pass(page, &ended);
}

/* False: it has to be the next page's. */
static bool add_record(struct shard *shard,
                       struct replay_page *page,
                       const struct log_page_record *record)
{
    struct subscription *s = page->representative->subscription;
    bool scan = subscription_channel(s).len == 0 && !s->latest;
    bool meets = scope_meets(s->scope, record->origin, record->sequence);
    bool finishes = record->end && s->until_end && record->state != EVENT_OTHER;

    page->corrupt |= record->after_corrupt;
    if ((!meets && !s->format->unscoped) ||
        vector_get(&page->at, record->origin) >= record->sequence) {
        return true;
    }
    if ((meets && event_is_engine(record->sequence) &&
         !meet_engine(shard, page, record)) ||
        hole_ends_page(page, record, scan && meets)) {
        return false;
    }
    if (record->state != EVENT_RETAINED &&
        log_page_is_gap(s->format->cursors,
                        &page->representative->position,
                        record->state,
                        record->place)) {
        bool added = add_missed(page, record);

        page->finished = added && finishes;
        return added;
    }
    page->finished = finishes;
    if (shard->fanout->vector.count > CURSOR_FOLD_ENTRIES) {
        replay_fold_advance(shard, page, record);
    }
    (void)vector_raise(&page->at, record->origin, record->sequence);
    if (record->state == EVENT_RETAINED) {
        add_event(shard, page, record);
    } else if (record->state != EVENT_OTHER) {
        note_passed(page, record->place, record->place);
    }
    return true;
}

/* As far as the page has room: the rest is read again. */
static void add_records(struct shard *shard,
                        struct replay_page *page,
                        const struct log_page *read)
{
    uint64_t allowed = page->representative->allowed_place;

    for (size_t i = 0; i < read->count && !page->ended; i++) {
        const struct log_page_record *record = &read->records[i];

        if (allowed != 0 && record->place > allowed) {
            page->ended = page->barred = true;
            return;
        }
        if (is_full(page) || !add_record(shard, page, record)) {
            page->ended = true;
            return;
        }
        shard_count(shard, replay_records, 1);
        if (!page->corrupt) { /* or the next page begins with what is */
            page->next.place = record->place + 1;
        }
        page->ended = page->finished;
    }
}

/* Whether some of what it was to have left the log meanwhile, and it is read
 * again rather than given: its gap is then told as one. */
static bool again(struct shard *shard, struct replay_page *page)
{
    if (!replay_gap_trimmed(shard, page)) {
        page->group->again_count = 0;
        return false;
    }
    return page->group->again_count++ < AGAIN_MAX;
}

bool replay_page_take(struct shard *shard,
                      struct replay_page *page,
                      const struct log_page *read)
{
    page->filtered_bytes = read->filtered_bytes;
    if (page->mode == REPLAY_MODE_VALUES) {
        if (replay_latest_accept(shard, page, read) &&
            replay_ended_add(shard, page, add_null)) {
            add_records(shard, page, read);
            replay_latest_end(shard, page, read);
        }
        return true;
    }
    if (read->missed.count > 0) {
        add_window_gap(shard, page, &read->missed);
    }
    add_records(shard, page, read);
    page->corrupt |= read->corrupt;
    replay_gap_corrupt(shard, page, read->covered_place);
    if (again(shard, page)) {
        return false;
    }
    if (!page->ended && read->covered_place >= page->next.place) {
        page->next.place = read->covered_place + 1;
    }
    replay_gap_break(page, &read->next_break);
    replay_gap_epochs(page);
    if (page->representative->before == NULL || read->damaged) {
        replay_gap_present(page);
    }
    replay_gap_beyond(shard, page);
    return true;
}
