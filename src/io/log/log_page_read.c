/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the records of a page, by a list of places or by a scan. An event that
 * the subscription gets is copied; of the others, only the numbers are. */
#include "src/io/log/log_page_read.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "src/io/log/log_page_erased.h"
#include "src/io/log/log_page_state.h"
#include "src/io/os/logger_flood.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/delivery/subscription.h"
#include "src/node/scope/scope.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_break.h"
#include "storage/log/log_loss.h"
#include "storage/upkeep/log_latest.h"

#include <uv.h>

/* A scan tries to jump when it has read so many records of other channels in a
 * row. */
#define OTHERS_MAX 8

/* A scan that has tried ends its page once it has read so many bytes. A record
 * counts as its content and a little more, and a jump as the records that
 * vector_before() reads for it. */
#define SCAN_BYTES_MAX ((size_t)256 << 10)
#define SCAN_RECORD_BYTES 64
#define SCAN_JUMP_BYTES ((size_t)8 << 10)

/* A page ends once a filter has hidden so much. Parsing costs far more than
 * reading, and the shard's other clients wait meanwhile. */
#define HIDDEN_BYTES_MAX ((size_t)64 << 10)

/* A page looks at the clock once in so many events. Each of them may have had
 * to wait for the disk. */
#define CLOCK_EVENTS 16

/* The state of one read. */
struct log_page_reading {
    struct log *log;
    struct log_page_limits limits;
    const struct log_visible *visible; /* when the read began */
    struct why *why;
    const struct log_page_request *request;
    struct log_page *page;
    struct bytes channel; /* len 0: it is a scan, or has values */
    bool back;
    bool values;
    bool listed;          /* the index says which places to read */
    bool duplicates;      /* the log may have events to hide as duplicates */
    uint64_t first_place; /* the base has only values, so scans skip it */
    uint64_t end_place;   /* nothing behind it is read */
    uint64_t last_place;  /* taken, or passed over as pending; 0: none yet */
    uint64_t count;       /* of the subscription's events */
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
    bool apart;  /* and the last jump was over other channels' records */

    /* Of one channel: the places to be read, and what may be missing there. */
    struct log_page_places places;
    size_t next;             /* of them */
    uint64_t nameless_place; /* the next corrupt one of an unknown channel */
};

/* As log_corrupt_next(), among the places that this page may read. */
static uint64_t next_corrupt(const struct log_page_reading *r,
                             uint64_t from,
                             bool nameless)
{
    return log_corrupt_next(r->log, larger(from, r->first_place), nameless);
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
        return log_page_state_stand_in(r->log, q, record);
    }
    if ((r->channel.len == 0 || q->subscription->restricted) &&
        log_page_state_hides(q, record, NULL) != ELIGIBILITY_VISIBLE) {
        return EVENT_OTHER;
    }
    if (r->channel.len == 0) {
        state = index_state(log_index(r->log),
                            record->channel,
                            record->place,
                            q->position.since_place);
    }
    if (state == EVENT_EXPIRED && !r->back &&
        replay_wait_covers(wait, record->place) &&
        index_state(
            log_index(r->log), record->channel, record->place, wait.place) ==
            EVENT_EXPIRED) {
        state = EVENT_RETAINED;
    }
    if (state == EVENT_RETAINED && q->position.hides_past) {
        state = EVENT_UNRETAINED;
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
    uint64_t next = r->next < r->places.count ? r->places.list[r->next] : place;
    struct loss_report lost;

    if (next >= place || r->values) {
        return false;
    }
    lost = log_loss_report(r->log, r->channel, r->request->at);
    return next > lost.damaged_place && next <= lost.dropped_place &&
           next_corrupt(r, next, false) != next;
}

/* Whether something corrupt stands before `place`, which comes next. */
static bool pass_corrupt(struct log_page_reading *r, uint64_t place)
{
    bool any = r->nameless_place < place;

    while (r->next < r->places.count && r->places.list[r->next] < place) {
        uint64_t passed = r->places.list[r->next++];

        any |= next_corrupt(r, passed, false) == passed;
        r->page->complete_place = r->visible->place;
    }
    r->next++;
    if (r->nameless_place < place) {
        r->nameless_place = next_corrupt(r, place, true);
    }
    return any;
}

static void add(struct log_page_reading *r,
                const struct log_page_record *record,
                enum event_state state)
{
    /* A search needs only places, unless its filters have yet to see them. */
    bool with_text =
        state == EVENT_RETAINED && (!r->back || r->request->shared);
    struct log_page_record *added =
        log_page_add(r->page, record, state, with_text);

    if (r->listed) {
        added->after_corrupt = pass_corrupt(r, record->place);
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
        log_page_is_gap(q->cursors, &q->position, state, r->last_place)) {
        r->gaps[state == EVENT_ERASED] = true;
        r->full = r->count > 0 || r->gaps[state != EVENT_ERASED];
    }
    return r->full;
}

/* Whether the reader's filter hides an event that it would otherwise get. */
static bool is_filtered(const struct log_page_request *q,
                        const struct log_page_record *record)
{
    CLEANUP(filter_event_done)
    struct filter_event content = {.content = record->content};

    return subscription_filter(q->subscription) != NULL && !record->end &&
           log_page_state_hides(q, record, &content) == ELIGIBILITY_FILTERED;
}

/* Such an event takes no room in the page, so the cost of parsing it must end
 * the page instead. */
static bool take_filtered(struct log_page_reading *r,
                          const struct log_page_record *record)
{
    if (!r->back) {
        add(r, record, EVENT_OTHER);
    }
    r->others = 0;
    r->page->filtered_bytes += LOG_PAGE_FILTERED_OVERHEAD + record->content.len;
    r->full = r->page->filtered_bytes > HIDDEN_BYTES_MAX;
    return !r->full;
}

/* Decide what the record means for the reader, and add it to the page. False:
 * the log is to stop reading. */
static bool take(struct log_page_reading *r,
                 const struct log_page_record *record)
{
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
        state = log_page_state_latest(
            r->log, r->visible->place, q, r->page, &value);
    }
    if (state == EVENT_RETAINED && is_filtered(q, record)) {
        return take_filtered(r, record);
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
    r->full = r->count >= q->count_max || r->page->bytes > q->bytes_max ||
              (r->count % CLOCK_EVENTS == 0 && uv_hrtime() > r->limits.late_ns);
    return !r->full;
}

/* The log calls this for each intact record that it reads. */
static bool visit(uint64_t place, const struct record *record, void *context)
{
    struct log_page_reading *r = context;
    struct log_page_record found = {.place = place,
                                    .origin = record->origin,
                                    .sequence = record->sequence,
                                    .predecessor = record->predecessor,
                                    .time_ms = record->time_ms,
                                    .channel = record->channel,
                                    .content = record->content,
                                    .blank = record->blank,
                                    .end = record->end,
                                    .key_digest = record_key_digest(record)};

    if (!log_visible_covers(
            r->visible, place, record->origin, record->sequence)) {
        found.state = EVENT_PENDING;
    } else if (record->gone) {
        found.state = EVENT_GONE;
    } else if (r->duplicates && found.key_digest != 0 &&
               log_find_is_duplicate_within(
                   r->log, place, &r->visible->vector, r->request->at)) {
        found.state = EVENT_OTHER;
    }
    return take(r, &found);
}

/* Between a channel's events that lie apart, no other record is read. */
static bool visit_back(uint64_t place,
                       const struct record *record,
                       void *context)
{
    struct log_page_reading *r = context;
    bool more = place >= r->first_place && visit(place, record, context);

    r->paused |= more && r->apart;
    return more && !r->apart;
}

/* The nearest place at which the subscription may have an event. */
static uint64_t nearest(const struct log_page_reading *r, uint64_t from)
{
    bool back = r->back;
    uint64_t place = back ? 0 : smaller(r->end_place, r->page->run_place);

    for (size_t i = 0; i < r->pattern_count && place != from; i++) {
        uint64_t found =
            log_page_erased_nearest(log_index(r->log),
                                    channel_name_prefix(&r->patterns[i]),
                                    from,
                                    back);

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
    uint64_t place = log_page_state_first_corrupt(r->log, r->request->at);

    place = smaller(place, nearest(r, from));
    return log_page_state_lost(r->log, r->request, from, place) ? from : place;
}

/* Without the events that are pending there, which come at later places. */
static int vector_before(const struct log_page_reading *r,
                         uint64_t place,
                         struct vector *ret)
{
    int rc = log_seek_vector_at(r->log, place - 1, ret, r->why);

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
    uint64_t jump_min = r->limits.jump_min;
    uint64_t to = nearest(r, from);
    uint64_t distance = r->back ? from - to : to - smaller(from, to);
    size_t read_count = r->page->read_count;

    r->others = 0;
    r->apart = r->exact && distance > 0;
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

/* Read in the scan's direction, as many records as one transaction gives. */
static int read_from(struct log_page_reading *r, uint64_t from)
{
    const size_t bytes_max = r->limits.bytes_max;

    if (r->back) {
        return log_read_back(r->log, from, bytes_max, visit_back, r, r->why);
    }
    from = larger(from, r->first_place);
    return log_read(r->log, from, bytes_max, visit, r, r->why);
}

static int scan(struct log_page_reading *r)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    int rc = 0;

    if (r->limits.jump_min > 0) {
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
            rc = read_from(r, scan_next(r));
        }
    } while (rc == 0 && r->paused && r->read_bytes < SCAN_BYTES_MAX);
    r->patterns = NULL;
    return rc;
}

/* Between two records, their predecessors show when one is missing. So the page
 * reports a corrupt record only if it has read no other. */
static int read_scan(struct log_page_reading *r)
{
    struct log_page *page = r->page;
    int rc = 0;

    if (r->limits.jump_min > 0) {
        rc = log_page_state_skip(
            r->log, r->request, &r->visible->vector, page, r->why);
    }
    if (rc != 0 || page->missed.count > 0) {
        return rc;
    }
    rc = scan(r);
    page->covered_place = r->last_place;
    if (r->last_place == 0) {
        page->covered_place = r->end_place;
        page->corrupt =
            next_corrupt(r, r->request->position.place, false) <= r->end_place;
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

/* List the places to read, and note what the reader misses before them. */
static int find_places(struct log_page_reading *r)
{
    const struct log_page_request *q = r->request;
    struct log_page_missed *missed = &r->page->missed;
    const size_t count_max = r->limits.places_max;
    int rc;

    if (r->values) {
        log_page_places_latest(log_index(r->log), q, count_max, &r->places);
        return 0;
    }
    rc = log_page_places_channel(
        r->log, q, count_max, &r->places, missed, r->why);
    if (rc == 0 && r->limits.jump_min > 0) {
        rc = log_page_erased_skip(
            r->log, q, &r->visible->vector, &r->places, missed, r->why);
    }
    return rc;
}

static int read_listed(struct log_page_reading *r)
{
    struct log_page *page = r->page;
    uint64_t covered_place = r->end_place;
    int rc;

    r->nameless_place = next_corrupt(r, r->request->position.place, true);
    rc = find_places(r);
    if (rc == 0) {
        rc = log_read_places(
            r->log, r->places.list, r->places.count, visit, r, r->why);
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

/* Raise the page's marks to those of the subscription's namespaces. */
static void raise_marks(const struct log_page_reading *r)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(r->request->subscription, patterns);

    for (size_t i = 0; i < count; i++) {
        index_latest_marks(log_index(r->log),
                           channel_name_view(&patterns[i]),
                           &r->page->marks);
    }
}

static int read_page(struct log *log,
                     struct log_page_limits limits,
                     const struct log_page_request *request,
                     struct log_page *page,
                     struct why *why)
{
    bool back = replay_mode_is_back(request->position.mode);
    struct log_visible visible; /* not in `r`, which would clear its 8 KB */
    struct log_page_reading r = {
        .log = log,
        .limits = limits,
        .visible = &visible,
        .why = why,
        .request = request,
        .page = page,
        .back = back,
        .values = request->position.mode == REPLAY_MODE_VALUES,
        .channel = back ? bytes_of(NULL, 0)
                        : subscription_channel(request->subscription),
    };
    int rc;

    log_visible_now(log, &visible);
    if (request->before != NULL) {
        visible.all = false;
        vector_limit(&visible.vector, request->before);
    }
    r.end_place = back ? visible.place : smaller(request->until, visible.place);
    r.duplicates = !r.values && log_find_any_duplicate(log);
    r.first_place = r.values ? 0 : log_latest_base_end(log);
    r.listed = r.channel.len > 0 || r.values;
    log_page_clear(page);
    if (back) {
        rc = read_back(&r);
    } else if (r.values) {
        raise_marks(&r);
        rc = read_listed(&r);
        raise_marks(&r);
    } else {
        rc = r.listed ? read_listed(&r) : read_scan(&r);
    }
    page->damaged =
        request->before != NULL && !back &&
        log_page_state_first_corrupt(log, request->at) <= r.end_place;
    log_page_finish(page);
    return rc;
}

/* Whether the reader gets a gap for the break. One that asked only for retained
 * events gets none before its first event, and none without cursors, because a
 * gap would close its connection again after each reconnect. */
static bool misses_break(struct log *log,
                         const struct log_page_request *q,
                         const struct log_break *b)
{
    const struct replay_position *p = &q->position;
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(q->subscription, patterns);
    bool past = p->only_retained && b->place < p->since_place + !q->cursors;

    /* The reader may not have met a damaged record before the break. */
    bool misses = log_corrupt_next(log, 1, false) != UINT64_MAX;
    bool has_earlier = false;
    struct vector after;

    after.count = 0;
    (void)vector_set(&after, VECTOR_FLOOR, UINT64_MAX);
    (void)vector_set(
        &after, b->origin, larger(b->after, vector_get(q->at, b->origin)));
    for (size_t i = 0; i < count; i++) {
        struct bytes name = channel_name_prefix(&patterns[i]);

        misses |= log_loss_report(log, name, &after).any;
        has_earlier |=
            index_prefix_nearest(log_index(log), name, b->place, true) > 0;
    }
    return misses && (!past || (q->cursors && has_earlier));
}

/* Read the part of the page that precedes the break. */
static int read_until_break(struct log *log,
                            struct log_page_limits limits,
                            const struct log_page_request *request,
                            const struct log_break *b,
                            struct log_page *page,
                            struct why *why)
{
    struct log_page_request part = *request;
    struct log_visible visible;
    struct vector until_at;
    int rc;

    part.until =
        smaller(request->until, larger(b->place, request->position.place - 1));
    part.until_at = &until_at;
    rc = log_seek_vector_at(log, part.until, &until_at, why);
    if (rc != 0) {
        return rc;
    }
    log_visible_now(log, &visible);
    vector_limit(&until_at, &visible.vector);
    vector_limit(&until_at, request->until_at);
    log_break_limit(log, request->at, &until_at);
    rc = read_page(log, limits, &part, page, why);
    if (page->missed.count > 0) {
        /* What lies behind the break is a gap of a later page. */
        log_break_limit(log, request->at, &page->missed.to);
        if (vector_covers(request->at, &page->missed.to)) {
            page->missed.count = 0;
        }
    }
    page->next_break =
        (struct log_page_break){.to = {b->origin, b->until},
                                .place = part.until,
                                .is_gap = misses_break(log, request, b)};
    return rc;
}

void log_page_read(struct log *log,
                   struct log_page_limits limits,
                   const struct log_page_request *request,
                   struct log_page *page)
{
    struct log_break b;
    struct why why;
    int rc;

    if (request->position.mode == REPLAY_MODE_FORWARD &&
        log_break_next(log, request->at, request->until_at, &b)) {
        rc = read_until_break(log, limits, request, &b, page, &why);
    } else {
        rc = read_page(log, limits, request, page, &why);
    }
    page->failed = rc != 0;
    if (page->failed) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why.text);
    }
}
