/* SPDX-License-Identifier: Apache-2.0 */
/* What a subscription gets is copied; of the rest only names are noted. */
#include "src/node/fanout/log_page.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "src/node/erasure/eligibility.h"
#include "src/node/fanout/subscription.h"
#include "src/node/scope/scope.h"

#include <stdlib.h>

/* Far more than a request allows. */
#define TEXT_BYTES_MAX ((size_t)64 << 20)

/* A scan tries to jump when it has read so many records of other channels in a
 * row. */
#define OTHERS_MAX 8

/* A scan that has tried ends its page once it has read so many bytes. A record
 * counts as its content and a little more, and a jump as the records that
 * vector_at() reads for it. */
#define SCAN_BYTES_MAX ((size_t)256 << 10)
#define SCAN_RECORD_BYTES 64
#define SCAN_JUMP_BYTES ((size_t)8 << 10)

struct log_page_reading {
    const struct log_page_source *source;
    const struct log_page_request *request;
    struct log_page *page;
    struct bytes channel; /* len 0: it is a scan, or has values */
    bool back;
    bool values;
    bool listed;         /* the source says which places to read */
    uint64_t end_place;  /* nothing behind it is read */
    uint64_t last_place; /* taken, or passed over as pending; 0: none yet */
    uint64_t count;      /* of the subscription's events */
    bool full;
    bool gaps[2]; /* it has missed events, by whether they are erased */

    /* Of a scan that may jump. */
    const struct channel_name *patterns;
    size_t pattern_count;  /* 0: it does not */
    size_t others;         /* records of other channels in a row */
    size_t next_try_count; /* page->read_count must reach it first */
    size_t read_bytes;
    bool paused; /* the read has ended for a try */
    bool exact;  /* back through one channel: the index has each place */

    /* Of one channel: the places to be read, and what may be missing there. */
    struct log_page_places places;
    size_t next;             /* of them */
    uint64_t nameless_place; /* the next corrupt one of an unknown channel */
};

void log_page_init(struct log_page *page)
{
    *page = (struct log_page){0};
    buffer_init(&page->text, TEXT_BYTES_MAX);
}

void log_page_done(struct log_page *page)
{
    free(page->records);
    buffer_done(&page->text);
    *page = (struct log_page){0};
}

/* What of the record is the subscription's. The windows are only looked at for
 * its own events. */
static enum event_state state_of(const struct log_page_reading *r,
                                 const struct log_page_record *record)
{
    const struct log_page_request *q = r->request;
    const struct replay_wait wait = q->position.wait;
    enum event_state state = EVENT_RETAINED;

    if (record->state == EVENT_OTHER ||
        (r->back ? !scope_meets(
                       q->subscription->scope, record->origin, record->sequence)
                 : vector_get(q->at, record->origin) >= record->sequence)) {
        return EVENT_OTHER;
    }
    if (record->state == EVENT_GONE) {
        return log_page_state_stand_in(r->source, q, record);
    }
    if ((r->channel.len == 0 || q->subscription->restricted) &&
        log_page_state_hides(q, record) != ELIGIBILITY_VISIBLE) {
        return EVENT_OTHER;
    }
    if (r->channel.len == 0) {
        state = r->source->state(r->source->context,
                                 record->channel,
                                 record->place,
                                 q->position.since_place);
    }
    if (state == EVENT_EXPIRED && !r->back &&
        replay_wait_covers(wait, record->place) &&
        r->source->state(
            r->source->context, record->channel, record->place, wait.place) ==
            EVENT_EXPIRED) {
        state = EVENT_RETAINED;
    }
    return eligibility_state(q->erasures,
                             &(struct erasure_event){record->channel,
                                                     record->origin,
                                                     record->sequence,
                                                     record->key_digest,
                                                     record->time_ms},
                             record->blank,
                             state,
                             record->place <= q->position.since_place);
}

/* Whether the channel's next place, which should have come before `place`, was
 * dropped while it was read. The page ends there, and the next has the gap. */
static bool lost_place(const struct log_page_reading *r, uint64_t place)
{
    const struct log_page_source *source = r->source;
    uint64_t next = r->next < r->places.count ? r->places.list[r->next] : place;
    struct loss_report lost;

    if (next >= place || r->values) {
        return false;
    }
    lost = source->lost(source->context, r->channel, r->request->at);
    return next > lost.damaged_place && next <= lost.dropped_place &&
           source->next_corrupt(source->context, next, false) != next;
}

/* Whether something corrupt stands before `place`, which comes next. */
static bool pass_corrupt(struct log_page_reading *r, uint64_t place)
{
    const struct log_page_source *source = r->source;
    bool any = r->nameless_place < place;

    while (r->next < r->places.count && r->places.list[r->next] < place) {
        uint64_t passed = r->places.list[r->next++];

        any |= source->next_corrupt(source->context, passed, false) == passed;
        r->page->complete_place = source->visible_place;
    }
    r->next++;
    if (r->nameless_place < place) {
        r->nameless_place = source->next_corrupt(source->context, place, true);
    }
    return any;
}

static void add(struct log_page_reading *r,
                const struct log_page_record *record,
                enum event_state state)
{
    struct log_page *page = r->page;
    struct log_page_record *added;

    if (page->count == page->capacity) {
        page->capacity = page->capacity * 2 + 64;
        page->records = alloc_resize(page->records,
                                     page->capacity * sizeof(page->records[0]));
    }
    added = &page->records[page->count++];
    *added = (struct log_page_record){.place = record->place,
                                      .origin = record->origin,
                                      .sequence = record->sequence,
                                      .predecessor = record->predecessor,
                                      .time_ms = record->time_ms,
                                      .key_digest = record->key_digest,
                                      .end = record->end,
                                      .state = state};
    if (r->listed) {
        added->after_corrupt = pass_corrupt(r, record->place);
    }
    if (state == EVENT_RETAINED && !r->back) {
        added->channel.len = record->channel.len;
        added->content.len = record->content.len;
        buffer_append(&page->text, record->channel);
        buffer_append(&page->text, record->content);
    }
}

/* What stands for events that are gone has the place of the last of them, which
 * may be behind the end when the first is not: the part up to there. */
static bool take_part(struct log_page_reading *r,
                      const struct log_page_record *record)
{
    struct log_page_record part = *record;

    part.place = r->end_place;
    part.sequence = vector_get(r->request->until_at, record->origin);
    if (record->state == EVENT_GONE && !r->back &&
        part.predecessor < part.sequence) {
        r->last_place = part.place;
        add(r, &part, state_of(r, &part));
    }
    return false;
}

/* False: the scan has read enough records of other channels to try a jump. */
static bool scans_on(struct log_page_reading *r, enum event_state state)
{
    r->others =
        state == EVENT_OTHER || state == EVENT_PENDING ? r->others + 1 : 0;
    r->paused = r->others >= (r->exact ? 1 : OTHERS_MAX) &&
                r->pattern_count > 0 &&
                r->page->read_count >= r->next_try_count &&
                r->last_place < r->end_place;
    return !r->paused;
}

/* The shard takes one gap from a page, before its events. Reading on after any
 * other gap would be wasted. */
static bool ends_page(struct log_page_reading *r, enum event_state state)
{
    const struct log_page_request *q = r->request;

    if (state != EVENT_OTHER && !r->back &&
        log_page_state_is_gap(q->cursors, &q->position, state, r->last_place)) {
        r->gaps[state == EVENT_ERASED] = true;
        r->full = r->count > 0 || r->gaps[state != EVENT_ERASED];
    }
    return r->full;
}

bool log_page_take(struct log_page_reading *reading,
                   const struct log_page_record *record)
{
    struct log_page_reading *r = reading;
    const struct log_page_request *q = r->request;
    struct log_page_record value;
    enum event_state state;

    if (record->place > r->end_place) {
        return take_part(r, record);
    }
    if (lost_place(r, record->place) ||
        (record->place >= r->page->run_place && r->last_place > 0)) {
        r->full = true;
        return false;
    }
    r->last_place = record->place;
    r->page->read_count++;
    r->read_bytes += SCAN_RECORD_BYTES + record->content.len;
    if (record->state == EVENT_PENDING) {
        r->next += r->next < r->places.count &&
                   r->places.list[r->next] == record->place;
        return scans_on(r, EVENT_PENDING);
    }
    if (!r->values) {
        state = state_of(r, record);
    } else {
        value = *record;
        record = &value;
        state = log_page_state_latest(r->source, q, r->page, &value);
    }
    if (state == EVENT_RETAINED || !r->back) {
        add(r, record, state);
    }
    if (state != EVENT_RETAINED) {
        return !ends_page(r, state) &&
               scans_on(r, r->back && record->blank ? EVENT_OTHER : state);
    }
    r->others = 0;
    r->count++;
    r->page->bytes += q->event_bytes + record->content.len;
    r->full = r->count >= q->count_max || r->page->bytes > q->bytes_max;
    return !r->full;
}

/* The nearest place at which the subscription may have an event. */
static uint64_t nearest(const struct log_page_reading *r, uint64_t from)
{
    const struct log_page_source *source = r->source;
    bool back = r->back;
    uint64_t place = back ? 0 : smaller(r->end_place, r->page->run_place);

    for (size_t i = 0; i < r->pattern_count && place != from; i++) {
        uint64_t found = source->nearest(
            source->context, channel_name_prefix(&r->patterns[i]), from, back);

        place = back ? larger(place, found) : smaller(place, found);
    }
    return place;
}

/* Where a jump forwards ends; not beyond `from` if there is none. Corrupt
 * records and stand-ins are gaps, so they must be read. The order of the
 * questions matters: a repaired record enters the index before it stops being
 * corrupt, and an eviction is noted before its events leave the index. */
static uint64_t jump_end(const struct log_page_reading *r, uint64_t from)
{
    const struct log_page_source *source = r->source;
    const struct vector *at = r->request->at;
    uint64_t place = source->first_corrupt(source->context, at);

    place = smaller(place, nearest(r, from));
    return log_page_state_lost(source, r->request, from, place) ? from : place;
}

/* Without the events that are pending there, which come at later places. */
static int vector_before(const struct log_page_reading *r,
                         uint64_t place,
                         struct vector *ret)
{
    int rc = r->source->vector_at(r->source->context, place - 1, ret);

    if (rc == 0) {
        vector_limit(ret, r->request->until_at);
    }
    return rc;
}

/* Add what the origins came to in the places [from, to). There is no jump if
 * the reader lacks an earlier event of one of them: only that origin's next
 * record shows the hole. */
static int jump_over(struct log_page_reading *r, uint64_t from, uint64_t to)
{
    size_t count = r->page->count;
    struct vector begin;
    struct vector end;
    int rc = vector_before(r, from, &begin);

    rc = rc != 0 ? rc : vector_before(r, to, &end);
    for (size_t i = 0; rc == 0 && i < end.count; i++) {
        struct vector_entry e = end.entries[i];
        uint64_t had = vector_get(&begin, e.origin);

        if (e.origin == VECTOR_FLOOR || e.sequence <= had) {
            continue;
        }
        if (!log_page_state_passed(r->request, r->page, e.origin, had)) {
            r->page->count = count;
            return 0;
        }
        add(r,
            &(struct log_page_record){.place = to - 1,
                                      .origin = e.origin,
                                      .sequence = e.sequence,
                                      .predecessor = had},
            EVENT_OTHER);
    }
    r->last_place = to - 1;
    return rc;
}

/* Move last_place over the places that the scan need not read, if they are
 * many. The last place is always read, as its record may be a stand-in. */
static int jump(struct log_page_reading *r, uint64_t from)
{
    uint64_t jump_min = r->source->jump_min;
    uint64_t to = nearest(r, from);
    uint64_t distance = r->back ? from - to : to - smaller(from, to);
    size_t read_count = r->page->read_count;

    r->others = 0;
    if (distance < (r->exact ? 1 : jump_min)) {
        r->next_try_count = r->exact ? 0 : read_count + distance + jump_min / 4;
        return 0;
    }
    if (r->back) {
        r->last_place = to + 1;
        return 0;
    }
    to = jump_end(r, from);
    if (to < from + jump_min) {
        r->next_try_count = read_count + jump_min;
        return 0;
    }
    r->read_bytes += SCAN_JUMP_BYTES;
    return jump_over(r, from, to);
}

/* The next place of a scan, in its direction. */
static uint64_t scan_next(const struct log_page_reading *r)
{
    if (r->last_place == 0) {
        return r->back ? smaller(r->request->position.place, r->end_place)
                       : r->request->position.place;
    }
    return r->back ? r->last_place - 1 : r->last_place + 1;
}

static int scan(struct log_page_reading *r)
{
    const struct log_page_source *source = r->source;
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    int rc = 0;

    if (source->jump_min > 0) {
        r->patterns = patterns;
        r->pattern_count =
            subscription_patterns(r->request->subscription, patterns);
    }
    do {
        if (r->pattern_count > 0 && scan_next(r) > 0) {
            rc = jump(r, scan_next(r));
        }
        r->paused = false;
        if (rc == 0) {
            rc = source->read(source->context, scan_next(r), r->back, r);
        }
    } while (rc == 0 && r->paused && r->read_bytes < SCAN_BYTES_MAX);
    r->patterns = NULL;
    return rc;
}

/* Between two records their names show when one is missing. */
static int read_scan(struct log_page_reading *r)
{
    const struct log_page_source *source = r->source;
    struct log_page *page = r->page;
    int rc = scan(r);

    page->covered_place = r->last_place;
    if (r->last_place == 0) {
        page->covered_place = r->end_place;
        page->corrupt = source->next_corrupt(source->context,
                                             r->request->position.place,
                                             false) <= r->end_place;
    }
    return rc;
}

static int read_back(struct log_page_reading *r)
{
    int rc;

    r->exact = subscription_channel(r->request->subscription).len > 0;
    rc = scan(r);
    r->page->covered_place = r->last_place > 0 ? r->last_place : 1;
    return rc;
}

static int read_channel(struct log_page_reading *r)
{
    const struct log_page_source *source = r->source;
    struct log_page *page = r->page;
    uint64_t covered_place = r->end_place;
    int rc;

    r->nameless_place =
        source->next_corrupt(source->context, r->request->position.place, true);
    rc = source->find_places(
        source->context, r->channel, r->request, &r->places, &page->missed);
    if (rc == 0) {
        rc = source->read_places(source->context, &r->places, r);
    }
    if (rc != 0 || r->full || lost_place(r, r->end_place + 1)) {
        page->covered_place = r->last_place;
        return rc;
    }
    if (r->places.more && r->places.list[r->places.count - 1] < covered_place) {
        covered_place = r->places.list[r->places.count - 1];
    }
    page->covered_place = covered_place;
    page->corrupt = pass_corrupt(r, covered_place + 1);
    return 0;
}

void log_page_read(const struct log_page_source *source,
                   const struct log_page_request *request,
                   struct log_page *page)
{
    bool back = replay_mode_is_back(request->position.mode);
    uint64_t until = back ? UINT64_MAX : request->until;
    struct log_page_reading r = {
        .source = source,
        .request = request,
        .page = page,
        .back = back,
        .values = request->position.mode == REPLAY_MODE_VALUES,
        .channel = back ? bytes_of(NULL, 0)
                        : subscription_channel(request->subscription),
        .end_place = smaller(until, source->visible_place),
    };
    int rc;

    log_page_memory_clear(page);
    r.listed = r.channel.len > 0 || r.values;
    if (back) {
        rc = read_back(&r);
    } else if (r.values) {
        source->marks(source->context, request->subscription, &page->marks);
        rc = read_channel(&r);
        source->marks(source->context, request->subscription, &page->marks);
    } else if (r.listed) {
        rc = read_channel(&r);
    } else {
        rc = log_page_state_skip(source, request, page);
        rc = rc != 0 || page->missed.count > 0 ? rc : read_scan(&r);
    }
    page->failed = rc != 0;
    page->damaged =
        request->before != NULL && !back &&
        (source->first_corrupt == NULL ||
         source->first_corrupt(source->context, request->at) <= r.end_place);
    log_page_memory_point(page);
}
