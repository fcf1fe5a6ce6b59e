/* SPDX-License-Identifier: Apache-2.0 */
/* The log as a shard's lookup, and as the reader of its pages, want it. */
#include "src/io/log/log_view.h"

#include "base/larger.h"
#include "src/io/log/log_locate.h"
#include "src/io/log/log_usage.h"
#include "src/io/os/logger_flood.h"
#include "src/node/fanout/subscription.h"
#include "src/node/scope/scope.h"
#include "storage/index/index.h"
#include "storage/index/index_ended.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_break.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_start.h"
#include "storage/upkeep/log_dropped.h"
#include "storage/upkeep/log_latest.h"

/* The index has neither stand-ins nor visibility, so its answers about one
 * channel are corrected here. */

/* How many events of the channel after `place` readers do not get. */
static uint64_t count_hidden(struct log *log,
                             struct bytes channel,
                             uint64_t visible_place,
                             uint64_t place)
{
    uint64_t places[LOG_PAGE_PLACES_MAX];
    uint64_t hidden = 0;
    size_t count;

    do {
        count = index_after(
            log_index(log), channel, place, places, LOG_PAGE_PLACES_MAX);
        for (size_t i = 0; i < count; i++) {
            place = places[i];
            hidden += place > visible_place ||
                      log_find_is_duplicate(log, place, NULL);
        }
    } while (count == LOG_PAGE_PLACES_MAX);
    return hidden;
}

/* For shard_lookup.last: search further back by the number of hidden events. */
static uint64_t channel_last(void *log, struct bytes channel, uint64_t count)
{
    struct log_visible visible;
    uint64_t hidden;
    uint64_t place;

    log_visible_now(log, &visible);
    hidden = count_hidden(log, channel, visible.place, visible.place);
    place = index_nth_last(log_index(log), channel, count + hidden);
    while (place > 0 && log_find_any_duplicate(log)) {
        uint64_t more = count_hidden(log, channel, visible.place, place - 1);

        if (more <= hidden) {
            break;
        }
        hidden = more;
        place = index_nth_last(log_index(log), channel, count + hidden);
    }
    return place <= visible.place ? place : 0;
}

/* Add what a full log has dropped of the channel before its first event that
 * is retained, or without history, that the reader gets. */
static int add_dropped(struct log *log,
                       const struct log_reader *reader,
                       uint64_t before,
                       struct log_page_missed *missed,
                       struct why *why)
{
    uint64_t place =
        log_loss_report(log, reader->channel, reader->after).dropped_place;
    uint64_t first;
    int rc;

    if (place == 0) {
        return 0;
    }
    first = index_nth_last(log_index(log), reader->channel, UINT64_MAX);
    place = smaller(place, (first > 0 ? smaller(first, before) : before) - 1);
    if (missed->count == 0) {
        vector_copy(&missed->to, reader->after);
        missed->place = 0;
    }
    rc = log_dropped_missed(log, reader, place, &missed->to, why);
    if (rc > 0) {
        missed->earlier = missed->count++ == 0 && place < reader->from;
        missed->exact = false;
        missed->place = larger(missed->place, place);
    }
    return rc > 0 ? 0 : rc;
}

struct unread_reading {
    const struct log_page_request *request;
    struct log_page_places *places;
    struct log_page_missed *missed;
};

static void add_unread(void *context, const struct log_dropped_unread *u)
{
    struct unread_reading *r = context;
    struct log_page_missed *missed = r->missed;

    if (!scope_meets(r->request->subscription->scope,
                     u->origin,
                     u->engine ? EVENT_ENGINE_BIT : 0)) {
        return;
    }
    while (r->places->count > 1 &&
           r->places->list[r->places->count - 1] > u->next_place) {
        r->places->count--;
        r->places->more = true;
    }
    /* The next page begins with that gap, even if no event follows it. */
    r->places->more |=
        r->places->count > 0 && u->next_place <= r->request->until;
    if (u->sequence > vector_get(r->request->at, u->origin)) {
        if (missed->count++ == 0) {
            vector_copy(&missed->to, r->request->at);
            missed->place = 0;
        }
        (void)vector_raise(&missed->to, u->origin, u->sequence);
        missed->place = larger(missed->place, u->place);
        missed->exact = missed->earlier = false;
    }
}

/* For log_page_source.find_places(): add to `missed` what the stand-ins before
 * the first of `places` mean for the channel, and end `places` where the next
 * page must tell of another. RC_IO. */
static int channel_lacks(struct log *log,
                         const struct log_page_request *request,
                         struct log_page_places *places,
                         struct log_page_missed *missed,
                         struct why *why)
{
    struct log_reader reader = {.channel =
                                    subscription_channel(request->subscription),
                                .from = request->position.place,
                                .after = request->at};
    uint64_t before = smaller(places->count > 0 ? places->list[0] : UINT64_MAX,
                              request->until + 1);
    int rc = add_dropped(log, &reader, before, missed, why);

    /* A seek can pass the place of a stand-in that has joined a later one. A
     * reader of only retained events misses what a peer has evicted between
     * those, but not what had expired. */
    reader.from = request->position.only_retained
                      ? larger(reader.from, request->position.since_place + 1)
                      : 0;
    log_dropped_unread(log,
                       &reader,
                       reader.from > 0 ? request->position.place : 0,
                       before,
                       add_unread,
                       &(struct unread_reading){request, places, missed});
    return rc;
}

/* Namespaces with `keep = latest`. */

/* With so many damaged records, one is taken to hide a value. */
#define DAMAGED_CHECKED_MAX 64

/* log_page_source.find_places() for a page of values. */
static void latest_places(struct index *index,
                          const struct log_page_request *request,
                          size_t count_max,
                          struct log_page_places *ret)
{
    const struct replay_position *p = &request->position;
    const struct index_latest_query query = {
        .from = p->place,
        .until = request->until,
        .horizon =
            p->wait.from != 0 ? smaller(p->wait.place, p->horizon) : p->horizon,
        .removals_from = p->latest.removals_from};
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(request->subscription, patterns);

    ret->count = 0;
    for (size_t i = 0; i < count; i++) {
        ret->count = index_latest_find(index,
                                       channel_name_prefix(&patterns[i]),
                                       &query,
                                       ret->list,
                                       ret->count,
                                       count_max);
    }
    ret->more = ret->count == count_max;
}

/* As shard_lookup.ended. */
static void latest_ended(void *log, struct ended_query *query)
{
    uint64_t place = 0;
    struct log_stat stat;

    index_ended_find(log_index(log), query);
    for (size_t n = 1;
         (place = log_corrupt_next(log, place + 1, false)) != UINT64_MAX;
         n++) {
        if (n == DAMAGED_CHECKED_MAX ||
            log_corrupt_next(log, place, true) == place ||
            index_latest_has(log_index(log), place)) {
            log_stat(log, &stat);
            query->state.damage = place + stat.corrupt_count * 257;
            return;
        }
    }
}

static uint64_t vector(void *context, struct vector *ret)
{
    struct log_visible visible;

    log_visible_now(context, &visible);
    vector_copy(ret, &visible.vector);
    return visible.place;
}

static void low_water(void *context, struct bytes channel, struct vector *ret)
{
    log_seek_low_water(context, channel, ret);
}

static uint64_t seek(void *context, const struct vector *after)
{
    return log_seek(context, after);
}

static uint64_t covered(void *context, const struct vector *before)
{
    return log_seek_covered(context, before);
}

static uint64_t taken_before(void *context, uint64_t ms)
{
    return log_window_taken_before(context, ms);
}

static int read_failed(int rc, const struct why *why)
{
    if (rc != 0) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why->text);
    }
    return rc;
}

static int seek_since(void *context, uint64_t ms, struct vector *at)
{
    struct why why;

    return read_failed(log_seek_since(context, ms, at, &why), &why);
}

static int newest(void *log, struct bytes channel, uint64_t *place, bool *end)
{
    struct why why;

    return read_failed(log_start_newest(log, channel, place, end, &why), &why);
}

static int start(void *log,
                 struct bytes channel,
                 uint64_t last_place,
                 const struct vector *origins,
                 struct channel_start *ret)
{
    struct why why;

    return read_failed(
        log_start_find(log, channel, last_place, origins, ret, &why), &why);
}

static bool knows(void *context, uint64_t origin)
{
    return log_seek_knows(context, origin);
}

static int vector_at(void *context, uint64_t place, struct vector *ret)
{
    struct log_visible visible;
    struct why why;
    int rc = log_seek_vector_at(context, place, ret, &why);

    log_visible_now(context, &visible);
    vector_limit(ret, &visible.vector);
    return read_failed(rc, &why);
}

static int passed(void *context, uint64_t place, struct vector *ret)
{
    struct why why;

    return read_failed(log_seek_passed(context, place, ret, &why), &why);
}

/* For a wildcard, only the age limit counts. */
static uint64_t retained_from(void *log,
                              const struct channel_name *patterns,
                              size_t pattern_count)
{
    struct index *index = log_index(log);
    struct log_visible visible;
    uint64_t first;

    log_visible_now(log, &visible);
    first = visible.place + 1;
    for (size_t i = 0; i < pattern_count; i++) {
        const struct channel_name *pattern = &patterns[i];
        uint64_t place =
            pattern->wildcard
                ? index_expired_before(index, channel_name_namespace(pattern))
                : index_nth_last(index, channel_name_view(pattern), UINT64_MAX);

        if (!pattern->wildcard && place == 0) {
            continue; /* it has none */
        }
        first = place < first ? place : first;
    }
    return first > 0 ? first : 1;
}

static struct loss_report lost(void *log,
                               struct bytes name,
                               const struct vector *after)
{
    return log_loss_report(log, name, after);
}

/* The order matters: a repaired record enters the index before it stops being
 * corrupt, and a loss is noted before its events leave the index. */
static bool is_quiet(void *log,
                     struct bytes channel,
                     uint64_t place,
                     const struct vector *after)
{
    struct loss_report loss;

    if (log_corrupt_next(log, 1, false) != UINT64_MAX ||
        index_on_disk(log_index(log), channel, place - 1, &place, 1) > 0) {
        return false;
    }
    loss = log_loss_report(log, channel, after);
    return !loss.any && loss.dropped_place == 0;
}

static uint64_t holds(void *context,
                      struct bytes channel,
                      uint64_t *ret_channels)
{
    return index_share_held(log_index(context), channel, ret_channels);
}

static bool find_key(void *context,
                     struct bytes channel,
                     struct bytes key,
                     struct vector_entry *ret)
{
    return log_find_key(
               context, channel, key, &ret->origin, &ret->sequence, NULL) == 0;
}

static size_t copies(void *context,
                     uint64_t key_digest,
                     struct vector_entry name,
                     size_t count_max,
                     struct vector_entry *ret)
{
    return log_find_copies(context, key_digest, name, count_max, ret);
}

static void stored(void *context, struct vector *ret)
{
    log_seek_vector(context, ret);
}

struct shard_lookup log_view_lookup(struct log *log)
{
    return (struct shard_lookup){
        .context = log,
        .vector = vector,
        .knows = knows,
        .low_water = low_water,
        .seek = seek,
        .covered = covered,
        .newest = newest,
        .start = start,
        .taken_before = taken_before,
        .since = seek_since,
        .last = channel_last,
        .vector_at = vector_at,
        .passed = passed,
        .ended = latest_ended,
        .retained_from = retained_from,
        .lost = lost,
        .is_quiet = is_quiet,
        .holds = holds,
        .find_key = find_key,
        .copies = copies,
        .stored = stored,
        .locate = log_locate,
        .record = log_locate_record,
        .usage = &log_usage_lookup,
    };
}

/* The log for one page. */
struct source {
    struct log *log;
    struct log_visible visible;
    struct log_page_reading *reading;
    const struct vector *after; /* NULL: no event is a duplicate */
    uint64_t first_place;       /* the base has only values, so scans skip it */
    struct log_view_limits limits;
};

static bool visit(uint64_t place, const struct record *record, void *context)
{
    const struct source *source = context;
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
            &source->visible, place, record->origin, record->sequence)) {
        found.state = EVENT_PENDING;
    } else if (record->gone) {
        found.state = EVENT_GONE;
    } else if (source->after != NULL && found.key_digest != 0 &&
               log_find_is_duplicate_within(source->log,
                                            place,
                                            &source->visible.vector,
                                            source->after)) {
        found.state = EVENT_OTHER;
    }
    return log_page_take(source->reading, &found);
}

static bool visit_back(uint64_t place,
                       const struct record *record,
                       void *source)
{
    return place >= ((struct source *)source)->first_place &&
           visit(place, record, source);
}

static int read_on(void *context,
                   uint64_t from,
                   bool back,
                   struct log_page_reading *reading)
{
    struct source *source = context;
    struct why why;
    int rc;

    source->reading = reading;
    rc = back ? log_read_back(source->log,
                              from,
                              source->limits.bytes_max,
                              visit_back,
                              source,
                              &why)
              : log_read(source->log,
                         larger(from, source->first_place),
                         source->limits.bytes_max,
                         visit,
                         source,
                         &why);
    return read_failed(rc, &why);
}

static int read_places(void *context,
                       const struct log_page_places *places,
                       struct log_page_reading *reading)
{
    struct source *source = context;
    struct why why;
    int rc;

    source->reading = reading;
    rc = log_read_places(
        source->log, places->list, places->count, visit, source, &why);
    return read_failed(rc, &why);
}

static int erased(void *context,
                  const struct log_page_request *request,
                  struct log_page *page)
{
    const struct source *s = context;
    struct why why;

    return read_failed(
        log_view_erased_scan(s->log, request, &s->visible.vector, page, &why),
        &why);
}

static int find_places(void *context,
                       struct bytes channel,
                       const struct log_page_request *request,
                       struct log_page_places *ret,
                       struct log_page_missed *ret_missed)
{
    const struct source *source = context;
    struct log *log = source->log;
    const struct replay_wait wait = request->position.wait;
    const struct index_range range = {
        .after = request->position.place - 1,
        .since = request->position.since_place,
        .until = replay_wait_covers(wait, request->until) ? wait.from - 1
                                                          : request->until};
    const struct log_reader reader = {.channel = channel,
                                      .from = request->position.place,
                                      .after = request->at};
    struct index_lost lost;
    struct log_missed missed;
    struct why why;
    int rc;

    if (request->position.mode == REPLAY_MODE_VALUES) {
        latest_places(log_index(log), request, source->limits.places_max, ret);
        return 0;
    }
    ret->count = index_read(log_index(log),
                            channel,
                            &range,
                            ret->list,
                            source->limits.places_max,
                            &lost);
    ret->more = ret->count == source->limits.places_max;
    rc = lost.count > 0 ? log_window_missed(log, &reader, &lost, &missed, &why)
                        : 0;
    if (rc == 0 && lost.count > 0 && missed.count > 0) {
        *ret_missed = (struct log_page_missed){.count = missed.count,
                                               .exact = missed.exact,
                                               .place = lost.place,
                                               .to = missed.to};
    }
    if (rc == 0) {
        rc = channel_lacks(log, request, ret, ret_missed, &why);
    }
    if (rc == 0 && source->limits.jump_min > 0) {
        rc = log_view_erased_skip(
            log, request, &source->visible.vector, ret, ret_missed, &why);
    }
    return read_failed(rc, &why);
}

static void marks(void *context,
                  const struct subscription *subscription,
                  struct latest_marks *ret)
{
    struct index *index = log_index(((struct source *)context)->log);
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(subscription, patterns);

    for (size_t i = 0; i < count; i++) {
        index_latest_marks(index, channel_name_view(&patterns[i]), ret);
    }
}

static enum event_state state(void *context,
                              struct bytes channel,
                              uint64_t place,
                              uint64_t since)
{
    const struct source *source = context;

    return index_state(log_index(source->log), channel, place, since);
}

static uint64_t next_corrupt(void *context, uint64_t from, bool nameless)
{
    const struct source *source = context;

    return log_corrupt_next(
        source->log, larger(from, source->first_place), nameless);
}

static uint64_t nearest(void *context,
                        struct bytes pattern,
                        uint64_t from,
                        bool back)
{
    const struct source *source = context;

    return log_view_erased_nearest(log_index(source->log), pattern, from, back);
}

/* The log lists a limited number of corrupt records, far more than this. With
 * so many, any place may be one. */
#define CORRUPT_TRUSTED_MAX 1024

static uint64_t first_corrupt(void *context, const struct vector *at)
{
    struct log *log = ((struct source *)context)->log;
    struct log_stat stat;

    if (log_corrupt_next(log, 1, false) == UINT64_MAX) {
        return UINT64_MAX;
    }
    log_stat(log, &stat);
    return stat.corrupt_count > CORRUPT_TRUSTED_MAX
               ? 1
               : log_corrupt_next(log, log_seek(log, at), false);
}

static struct loss_report page_lost(void *source,
                                    struct bytes name,
                                    const struct vector *after)
{
    return log_loss_report(((struct source *)source)->log, name, after);
}

static int page_vector_at(void *context, uint64_t place, struct vector *ret)
{
    const struct source *source = context;
    struct why why;

    return read_failed(log_seek_vector_at(source->log, place, ret, &why), &why);
}

static void read_page(struct log *log,
                      struct log_view_limits limits,
                      const struct log_page_request *request,
                      struct log_page *page)
{
    struct source source; /* an initializer would clear the vector's 8 KB */

    source.log = log;
    source.limits = limits;
    log_visible_now(log, &source.visible);
    if (request->before != NULL) {
        source.visible.all = false;
        vector_limit(&source.visible.vector, request->before);
    }
    source.after = request->position.mode != REPLAY_MODE_VALUES &&
                           log_find_any_duplicate(log)
                       ? request->at
                       : NULL;
    source.first_place = request->position.mode != REPLAY_MODE_VALUES
                             ? log_latest_base_end(log)
                             : 0;
    log_page_read(
        &(struct log_page_source){.context = &source,
                                  .visible_place = source.visible.place,
                                  .read = read_on,
                                  .read_places = read_places,
                                  .find_places = find_places,
                                  .marks = marks,
                                  .state = state,
                                  .next_corrupt = next_corrupt,
                                  .lost = page_lost,
                                  .jump_min = limits.jump_min,
                                  .nearest = nearest,
                                  .first_corrupt = first_corrupt,
                                  .erased = erased,
                                  .vector_at = page_vector_at},
        request,
        page);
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
static void read_until_break(struct log *log,
                             struct log_view_limits limits,
                             const struct log_page_request *request,
                             const struct log_break *b,
                             struct log_page *page)
{
    struct log_page_request part = *request;
    struct vector until_at;

    part.until =
        smaller(request->until, larger(b->place, request->position.place - 1));
    part.until_at = &until_at;
    if (vector_at(log, part.until, &until_at) != 0) {
        page->failed = true;
        return;
    }
    vector_limit(&until_at, request->until_at);
    log_break_limit(log, request->at, &until_at);
    read_page(log, limits, &part, page);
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
}

void log_view_read_within(struct log *log,
                          struct log_view_limits limits,
                          const struct log_page_request *request,
                          struct log_page *page)
{
    struct log_break b;

    if (request->position.mode == REPLAY_MODE_FORWARD &&
        log_break_next(log, request->at, request->until_at, &b)) {
        read_until_break(log, limits, request, &b, page);
    } else {
        read_page(log, limits, request, page);
    }
}

/* A shorter jump would read as many records for its vectors as it saves. */
void log_view_read(struct log *log,
                   const struct log_page_request *request,
                   struct log_page *page)
{
    log_view_read_within(log, LOG_VIEW_LIMITS(LOG_SEEK_SLACK), request, page);
}
