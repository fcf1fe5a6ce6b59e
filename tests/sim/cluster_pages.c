/* SPDX-License-Identifier: Apache-2.0 */
/* The disk as a shard's lookup, and as the reader of its pages, want it. */
#include "tests/sim/cluster_pages.h"

#include "base/check.h"
#include "base/larger.h"
#include "src/io/log/log_view.h"
#include "storage/index/index_ended.h"
#include "storage/index/index_latest.h"
#include "tests/sim/cluster_base.h"

static uint64_t vector(void *context, struct vector *ret)
{
    struct log_visible visible;

    disk_show_now(context, &visible);
    *ret = visible.vector;
    return visible.place;
}

static bool knows(void *context, uint64_t origin)
{
    const struct disk *d = context;

    return vector_knows(&d->have, origin) ||
           vector_knows(&d->expected, event_origin_node(origin));
}

static void low_water(void *context, struct bytes channel, struct vector *ret)
{
    const struct disk *d = context;

    *ret = (struct vector){0};
    for (size_t i = 0; i < d->low.count; i++) {
        if (d->low.entries[i].sequence > 0) {
            (void)vector_raise(
                ret, d->low.entries[i].origin, d->low.entries[i].sequence);
        }
    }
    if (channel.len > 0) {
        vector_merge(ret, &d->base.evicted);
    }
}

static uint64_t seek(void *context, const struct vector *after)
{
    return disk_seek(context, after);
}

static uint64_t taken_before(void *context, uint64_t ms)
{
    const struct disk *d = context;
    uint64_t place = log_taken_before(&d->taken, ms);

    return place < d->last_place ? place : d->last_place;
}

static bool is_duplicate(void *context, uint64_t place)
{
    return disk_is_duplicate(context, place, NULL);
}

static uint64_t last(void *context, struct bytes channel, uint64_t count)
{
    const struct disk *d = context;
    struct log_visible visible;

    disk_show_now(d, &visible);
    return log_view_channel_last(
        &(struct log_view_channel){.index = d->index,
                                   .channel = channel,
                                   .visible_place = visible.place,
                                   .is_duplicate = is_duplicate,
                                   .context = context},
        count);
}

static void raise_to(const struct disk_record *records,
                     size_t count,
                     uint64_t place,
                     struct vector *ret)
{
    for (size_t i = 0; i < count && records[i].place <= place; i++) {
        if (!records[i].damaged) {
            (void)vector_raise(ret, records[i].origin, records[i].sequence);
        }
    }
}

static void vector_on_disk(const struct disk *d,
                           uint64_t place,
                           struct vector *ret)
{
    low_water((void *)(uintptr_t)d, bytes_of(NULL, 0), ret);
    (void)vector_raise(ret, d->identity, 0);
    raise_to(d->records, d->count, place, ret);
}

static int vector_at(void *context, uint64_t place, struct vector *ret)
{
    const struct disk *d = context;
    struct log_visible visible;

    vector_on_disk(d, place, ret);
    disk_show_now(d, &visible);
    vector_limit(ret, &visible.vector);
    return 0;
}

/* As log_seek_passed(). */
static int passed(void *context, uint64_t place, struct vector *ret)
{
    const struct disk *d = context;

    ret->count = 0;
    (void)vector_raise(ret, d->identity, 0);
    raise_to(d->base.records, d->base.count, place, ret);
    raise_to(d->records, d->count, place, ret);
    return 0;
}

/* As log_view_latest_forgot(), but for all namespaces together. */
static bool forgot(void *disk, struct bytes channel, const struct vector *after)
{
    const struct disk *d = disk;

    return !index_latest_has_winner(d->index, channel) &&
           (!vector_covers(after, &d->nameless) ||
            !vector_covers(after, &d->base.forgotten));
}

/* As log_view_latest_ended(). */
static void ended(void *disk, struct ended_query *query)
{
    const struct disk *d = disk;
    bool hides = false;
    uint64_t sum = 0;

    index_ended_find(d->index, query);
    for (size_t i = 0; i < d->base.count + d->count; i++) {
        const struct disk_record *r = i < d->base.count
                                          ? &d->base.records[i]
                                          : &d->records[i - d->base.count];

        if (r->damaged) {
            hides |= r->nameless || index_latest_has(d->index, r->place);
            sum += r->place;
        }
    }
    query->state.damage = hides ? sum : 0;
}

static uint64_t retained_from(void *context,
                              const struct channel_name *patterns,
                              size_t pattern_count)
{
    const struct disk *d = context;
    struct log_visible visible;

    disk_show_now(d, &visible);
    return log_view_retained_from(
        d->index, visible.place, patterns, pattern_count);
}

/* As log_window_gone() has it. */
static bool is_gone(const struct disk *d,
                    struct bytes channel,
                    struct bytes name,
                    const struct vector *after)
{
    struct index_gone left = {.sequence = UINT64_MAX};

    if (channel.len > 0) {
        left = index_gone(d->index, channel);
    }
    for (size_t i = 0; i < d->low.count; i++) {
        const struct vector_entry *low = &d->low.entries[i];
        struct vector_entry had = {low->origin, vector_get(after, low->origin)};
        uint64_t up_to = smaller(low->sequence, left.sequence);

        if (left.origin != 0 && left.origin != low->origin) {
            up_to = 0;
        }
        up_to = larger(up_to, vector_get(&d->nameless, low->origin));
        if (channel.len > 0) {
            up_to = larger(up_to, vector_get(&d->base.evicted, low->origin));
        }
        if (had.sequence < up_to && names_after(d, name, had)) {
            return true;
        }
    }
    return false;
}

bool pages_may_be_gone(const struct disk *d,
                       struct bytes channel,
                       const struct vector *after)
{
    return is_gone(d, channel, bytes_of(NULL, 0), after);
}

static bool gone(void *disk, struct bytes channel, const struct vector *after)
{
    return is_gone(disk, channel, channel, after);
}

static bool gone_at_head(void *disk,
                         struct bytes name,
                         const struct vector *after)
{
    return is_gone(disk, bytes_of(NULL, 0), name, after);
}

static void stored(void *context, struct vector *ret)
{
    vector_copy(ret, &((const struct disk *)context)->have);
}

/* Only as far as an erasure needs it. */
static void locate(void *context,
                   struct vector_entry name,
                   struct event_location *ret)
{
    const struct disk *d = context;

    *ret = (struct event_location){0};
    if (disk_holds(d, name.origin, name.sequence)) {
        ret->place = disk_place(d, name.origin, name.sequence);
        ret->key_digest = d->records[disk_find_place(d, ret->place)].key_digest;
    }
}

/* As log_find_copies(). */
static size_t copies(void *context,
                     uint64_t key_digest,
                     struct vector_entry name,
                     size_t count_max,
                     struct vector_entry *ret)
{
    const struct disk *d = context;

    for (size_t i = 0; duplicates_any(&d->duplicates) && i < d->count; i++) {
        size_t count =
            d->records[i].key_digest == key_digest
                ? duplicates_group(
                      &d->duplicates, d->records[i].place, count_max, ret)
                : 0;

        for (size_t k = 0; k < count; k++) {
            if (ret[k].origin == name.origin &&
                ret[k].sequence == name.sequence) {
                return count;
            }
        }
    }
    return 0;
}

static const struct disk_record *find_record(const struct disk *d,
                                             uint64_t place)
{
    size_t i = disk_find_place(d, place);

    return i < d->count && d->records[i].place == place ? &d->records[i]
                                                        : base_find(d, place);
}

/* As log_newest(). */
static int newest(void *context,
                  struct bytes channel,
                  uint64_t *ret_place,
                  bool *ret_end)
{
    const struct disk *d = context;
    struct log_visible visible;

    disk_show_now(d, &visible);
    *ret_place = visible.place + 1;
    *ret_end = false;
    while ((*ret_place = index_before(d->index, channel, *ret_place)) > 0) {
        enum index_role role = index_latest_role(d->index, channel, *ret_place);
        const struct disk_record *r = find_record(d, *ret_place);

        if (r == NULL || r->damaged) {
            break;
        }
        if (log_visible_covers(&visible, r->place, r->origin, r->sequence) &&
            role != INDEX_OUTDATED &&
            (role != INDEX_ORDINARY || !disk_is_duplicate(d, r->place, NULL))) {
            *ret_end = r->end;
            break;
        }
    }
    return 0;
}

/* As log_locate_record(). */
static struct event *record_at(void *context, struct vector_entry name)
{
    const struct disk *d = context;

    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];
        struct record record;

        if (r->origin == name.origin && r->sequence >= name.sequence &&
            !r->damaged) {
            check(record_decode(bytes_of(r->bytes, r->len), &record) == 0);
            return record_event_new(&record);
        }
    }
    return NULL;
}

/* As log_seek_since(). */
static int since(void *context, uint64_t ms, struct vector *at)
{
    const struct disk *d = context;

    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];
        struct record record;

        if (!r->damaged && !r->gone && event_is_engine(r->sequence) &&
            vector_get(at, r->origin) >= r->sequence) {
            check(record_decode(bytes_of(r->bytes, r->len), &record) == 0);
            if (record.time_ms >= ms) {
                (void)vector_set(at, r->origin, r->predecessor);
            }
        }
    }
    return 0;
}

struct shard_lookup pages_lookup(struct disk *d)
{
    return (struct shard_lookup){.context = d,
                                 .vector = vector,
                                 .knows = knows,
                                 .low_water = low_water,
                                 .seek = seek,
                                 .newest = newest,
                                 .taken_before = taken_before,
                                 .last = last,
                                 .vector_at = vector_at,
                                 .passed = passed,
                                 .forgot = forgot,
                                 .ended = ended,
                                 .retained_from = retained_from,
                                 .gone = gone,
                                 .gone_at_head = gone_at_head,
                                 .locate = locate,
                                 .record = record_at,
                                 .since = since,
                                 .copies = copies,
                                 .stored = stored};
}

/* The disk for one page. */
struct source {
    const struct disk *disk;
    struct log_visible visible;
    const struct vector *after;
    bool values; /* it reads the base too, and hides no duplicates */
};

/* False: it is the last to be given. */
static bool take(const struct source *source,
                 const struct disk_record *found,
                 struct log_page_reading *reading)
{
    struct log_page_record taken = {.place = found->place,
                                    .origin = found->origin,
                                    .sequence = found->sequence,
                                    .predecessor = found->predecessor,
                                    .blank = found->blank,
                                    .end = found->end,
                                    .key_digest = found->key_digest};

    taken.channel = bytes_of(found->channel, found->channel_len);
    taken.content = disk_content(found);
    if (event_is_engine(found->sequence)) {
        struct record record;

        check(record_decode(bytes_of(found->bytes, found->len), &record) == 0);
        taken.time_ms = record.time_ms;
    }
    if (!log_visible_covers(
            &source->visible, found->place, found->origin, found->sequence)) {
        taken.state = EVENT_PENDING;
    } else if (found->gone) {
        taken.state = EVENT_GONE;
    } else if (!source->values && duplicates_hidden(&source->disk->duplicates,
                                                    found->place,
                                                    &source->visible.vector,
                                                    source->after)) {
        taken.state = EVENT_OTHER;
    }
    return log_page_take(reading, &taken);
}

static int read_on(void *context,
                   uint64_t from,
                   bool back,
                   struct log_page_reading *reading)
{
    const struct source *source = context;
    const struct disk *d = source->disk;
    size_t bytes = 0;

    /* Back from the first, the index wraps to what is behind the last. */
    for (size_t i = back ? disk_find_place(d, from + 1) - 1
                         : disk_find_place(d, from);
         i < d->count;
         i += back ? SIZE_MAX : 1) {
        const struct disk_record *found = &d->records[i];

        if (found->damaged) {
            continue;
        }
        if ((bytes > 0 && bytes + found->len > PAGES_BYTES_MAX) ||
            !take(source, found, reading)) {
            break;
        }
        bytes += found->len;
    }
    return 0;
}

static int read_places(void *context,
                       const struct log_page_places *places,
                       struct log_page_reading *reading)
{
    const struct source *source = context;
    const struct disk *d = source->disk;

    for (size_t n = 0; n < places->count; n++) {
        const struct disk_record *r = find_record(d, places->list[n]);

        if (r != NULL && !r->damaged && !take(source, r, reading)) {
            break;
        }
    }
    return 0;
}

/* As log_window_missed() has it. */
static void find_missed(const struct source *source,
                        struct bytes channel,
                        const struct log_page_request *request,
                        const struct index_lost *lost,
                        struct log_page_missed *ret)
{
    const struct disk *d = source->disk;
    uint64_t covered = 0;
    uint64_t count = 0;
    struct vector at;

    for (size_t i = disk_find_place(d, request->position.place);
         i < d->count && d->records[i].place <= lost->place;
         i++) {
        const struct disk_record *r = &d->records[i];

        if (r->damaged ||
            !bytes_equal(bytes_of(r->channel, r->channel_len), channel)) {
            continue;
        }
        count++;
        covered += vector_get(request->at, r->origin) >= r->sequence ||
                   !log_visible_covers(
                       &source->visible, r->place, r->origin, r->sequence);
    }
    if (lost->count <= covered) {
        return;
    }
    *ret = (struct log_page_missed){.count = lost->count - covered,
                                    .exact = count == lost->count,
                                    .place = lost->place,
                                    .to = *request->at};
    vector_on_disk(d, lost->place, &at);
    vector_limit(&at, &source->visible.vector);
    vector_merge(&ret->to, &at);
}

static int find_places(void *context,
                       struct bytes channel,
                       const struct log_page_request *request,
                       struct log_page_places *ret,
                       struct log_page_missed *ret_missed)
{
    const struct source *source = context;
    const struct index_range range = {.after = request->position.place - 1,
                                      .since = request->position.since_place,
                                      .until = request->until};
    struct index_lost lost;

    if (source->values) {
        log_view_latest_places(source->disk->index, request, ret);
        ret->more = ret->count >= PAGES_PLACES_MAX;
        ret->count = ret->more ? PAGES_PLACES_MAX : ret->count;
        return 0;
    }
    ret->count = index_read(source->disk->index,
                            channel,
                            &range,
                            ret->list,
                            PAGES_PLACES_MAX,
                            &lost);
    ret->more = ret->count == PAGES_PLACES_MAX;
    if (lost.count > 0) {
        find_missed(source, channel, request, &lost, ret_missed);
    }
    return 0;
}

static void marks(void *context,
                  const struct subscription *s,
                  struct latest_marks *ret)
{
    log_view_latest_marks(((struct source *)context)->disk->index, s, ret);
}

static enum event_state state(void *context,
                              struct bytes channel,
                              uint64_t place,
                              uint64_t since)
{
    const struct source *source = context;

    return index_state(source->disk->index, channel, place, since);
}

static uint64_t next_corrupt(void *context, uint64_t from, bool nameless)
{
    const struct source *source = context;
    const struct disk *d = source->disk;

    for (size_t i = 0; source->values && i < d->base.count; i++) {
        const struct disk_record *r = &d->base.records[i];

        if (r->place >= from && (nameless ? r->nameless : r->damaged)) {
            return r->place;
        }
    }
    for (size_t i = disk_find_place(d, from); i < d->count; i++) {
        if (nameless ? d->records[i].nameless : d->records[i].damaged) {
            return d->records[i].place;
        }
    }
    return UINT64_MAX;
}

static uint64_t nearest(void *context,
                        struct bytes pattern,
                        uint64_t from,
                        bool back)
{
    const struct source *source = context;

    return index_prefix_nearest(source->disk->index, pattern, from, back);
}

static uint64_t first_corrupt(void *context, const struct vector *at)
{
    const struct disk *d = ((struct source *)context)->disk;

    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (r->damaged && r->sequence > vector_get(at, r->origin)) {
            return r->place;
        }
    }
    return UINT64_MAX;
}

static bool evicted(void *context,
                    struct bytes pattern,
                    const struct vector *at)
{
    (void)pattern;
    return !vector_covers(at, &((struct source *)context)->disk->base.evicted);
}

static bool gone_after(void *source, struct bytes name, struct vector_entry at)
{
    return names_after(((struct source *)source)->disk, name, at);
}

static int page_vector_at(void *context, uint64_t place, struct vector *ret)
{
    const struct source *source = context;

    vector_on_disk(source->disk, place, ret);
    return 0;
}

void pages_read(const struct disk *d,
                const struct log_page_request *request,
                struct log_page *page)
{
    struct source source = {.disk = d,
                            .after = request->at,
                            .values =
                                request->position.mode == REPLAY_MODE_VALUES};

    disk_show_now(d, &source.visible);
    if (request->before != NULL) {
        source.visible.all = false;
        vector_limit(&source.visible.vector, request->before);
    }
    log_page_read(
        &(struct log_page_source){.context = &source,
                                  .visible_place = source.visible.place,
                                  .read = read_on,
                                  .read_places = read_places,
                                  .find_places = find_places,
                                  .marks = marks,
                                  .state = state,
                                  .next_corrupt = next_corrupt,
                                  .jump_min = PAGES_JUMP_MIN,
                                  .nearest = nearest,
                                  .first_corrupt = first_corrupt,
                                  .evicted = evicted,
                                  .gone_after = gone_after,
                                  .vector_at = page_vector_at},
        request,
        page);
}
