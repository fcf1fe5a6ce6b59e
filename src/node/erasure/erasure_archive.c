/* SPDX-License-Identifier: Apache-2.0 */
/* Both forms of an erasure can be items, so that archives converge as sets. */
#include "src/node/erasure/erasure_archive.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "base/larger.h"
#include "src/node/config/source_history.h"

#define LIMIT_BYTES_MIN ((uint64_t)32 << 20)
#define LIMIT_BYTES_PER_MS 16 /* 640 for each erasure */

/* See struct cover_search. */
#define EARLIER_MAX 16

/* These are stored, as the seeds of terms. */
enum row_kind {
    ROW_COVERS, /* a name, or the prefix of an erasure without names */
    ROW_NAMED,  /* the prefix of one with names */
};

static enum row_kind prefix_kind(const struct erasure *e)
{
    return e->names.len > 0 ? ROW_NAMED : ROW_COVERS;
}

struct erasure erasure_archive_decode(struct bytes item)
{
    uint64_t id = 0;

    (void)bytes_take_u64(&item, &id);
    return erasure_decode_value(id, item);
}

/* A partition's records have adjacent terms, so a source that looks them up in
 * order reads few pages. The text of a prefix is never an origin. */
static uint64_t term_of(struct bytes row, enum row_kind kind)
{
    struct vector_entry name;
    struct bytes rest = row;

    return vector_take_entry(&rest, &name) && rest.len == 0 &&
                   name.origin != ERASURE_NAME_KEY &&
                   name.origin <= EVENT_ORIGIN_MAX &&
                   event_is_engine(name.sequence)
               ? hash_seeded(bytes_of(row.data, sizeof(name.origin)), kind) +
                     event_number(name.sequence)
               : hash_seeded(row, kind);
}

uint64_t erasure_archive_describe(struct bytes item, struct buffer *keys)
{
    struct erasure e = erasure_archive_decode(item);
    struct vector_entry bound;
    struct bytes name;
    uint64_t ms = e.time_ms;

    while (vector_take_entry(&e.bounds, &bound)) {
        if (!event_is_engine(bound.sequence)) {
            ms = larger(ms, event_sequence_ms(bound.sequence));
        }
    }
    if (keys != NULL && e.pattern.len > 0) {
        buffer_u64(keys, e.id);
        buffer_u64(keys, term_of(erasure_prefix(&e), prefix_kind(&e)));
        while (bytes_take(&e.names, sizeof(bound), &name)) {
            buffer_u64(keys, term_of(name, ROW_COVERS));
        }
    }
    return smaller(ms, ARCHIVE_TIME_MAX);
}

static bool has(struct archive *a, struct bytes key, struct bytes value)
{
    CLEANUP(buffer_done) struct buffer item = {.cap = ARCHIVE_ITEM_BYTES_MAX};
    struct erasure e;

    if (a->bytes == 0 ||
        !(bytes_starts_with(key, bytes_text(ERASURE_PREFIX)) ||
          bytes_starts_with(key, bytes_text(ERASURE_FETCHED_PREFIX)))) {
        return false;
    }
    e = erasure_decode(key, value);
    if (e.foreign) { /* it may be this cell's own, from the control topic */
        const struct erasure old = erasure_archive_find(a, e.id, &item);

        return !erasure_replaces(&e, &old);
    }
    buffer_u64(&item, e.id);
    buffer_append(&item, value);
    return !item.overflowed && a->has(a, buffer_view(&item));
}

static bool is_known(struct registry *r,
                     const char *key,
                     const struct erasure *e)
{
    CLEANUP(buffer_done)
    struct buffer value = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct erasure old;

    (void)registry_get(r, key, &value);
    old = erasure_decode_value(e->id, buffer_view(&value));
    return !erasure_replaces(e, &old) && (e->foreign || !old.foreign);
}

/* The erasures of a source of values can be older than forgotten ones. */
static uint64_t needed_from_ms(struct registry *r)
{
    CLEANUP(buffer_done) struct buffer lasting = {.cap = SIZE_MAX / 4};

    source_history_of_values(r, &lasting);
    return lasting.len > 0 ? 0 : registry_archive_of(r)->items->forgotten_ms;
}

bool erasure_archive_has_expired(struct registry *r, const struct erasure *e)
{
    CLEANUP(buffer_done) struct buffer lasting = {.cap = SIZE_MAX / 4};
    uint64_t forgotten_ms = registry_archive_of(r)->items->forgotten_ms;

    if (e->time_ms < forgotten_ms) {
        source_history_of_values(r, &lasting);
    }
    return !erasure_outlasts(e, forgotten_ms, buffer_view(&lasting));
}

static void take(struct registry *r, struct bytes item)
{
    struct registry_archive *a = registry_archive_of(r);
    const struct erasure e = erasure_archive_decode(item);
    const char *key = REGISTRY_KEY(ERASURE_FETCHED_PREFIX, e.id);

    if (e.pattern.len > 0 && !is_known(r, key, &e) &&
        !is_known(r, REGISTRY_KEY(ERASURE_PREFIX, e.id), &e) &&
        !a->items->has(a->items, item) && !erasure_archive_has_expired(r, &e)) {
        a->fetched_bytes += ERASURE_ENTRY_BYTES + item.len;
        registry_put(r, 1, key, bytes_from(item, sizeof(e.id)));
    }
}

void erasure_archive_attach(struct registry *r,
                            struct archive *items,
                            struct registry_archive *ret)
{
    *ret = (struct registry_archive){.items = items,
                                     .inherited_ms = items->newest_ms,
                                     .bytes_max = LIMIT_BYTES_MIN,
                                     .has = has,
                                     .needed_from_ms = needed_from_ms,
                                     .take = take};
    registry_archive_attach(r, ret);
}

void erasure_archive_limit(struct registry_archive *a,
                           uint64_t kept_ms,
                           uint64_t spare_bytes)
{
    a->bytes_max =
        larger(LIMIT_BYTES_MIN,
               smaller(kept_ms * LIMIT_BYTES_PER_MS, spare_bytes / 2));
}

struct erasure_archive_usage erasure_archive_usage(const struct registry *r)
{
    const struct registry_archive *a = registry_archive_of(r);

    return a != NULL
               ? (struct erasure_archive_usage){a->items->bytes, a->bytes_max}
               : (struct erasure_archive_usage){0, LIMIT_BYTES_MIN};
}

struct row_search {
    enum row_kind kind;
    struct bytes row;
    erasure_match *match; /* NULL: any */
    void *context;
};

/* Terms are only hashes, so the erasure must show that it is of the row. */
static bool match_row(void *context, struct bytes item)
{
    const struct row_search *s = context;
    const struct erasure e = erasure_archive_decode(item);
    struct bytes rest = e.names;
    struct bytes name;
    bool listed = e.pattern.len > 0 && s->kind == prefix_kind(&e) &&
                  bytes_equal(s->row, erasure_prefix(&e));

    while (!listed && bytes_take(&rest, sizeof(struct vector_entry), &name)) {
        listed = bytes_equal(name, s->row);
    }
    return listed && (s->match == NULL || s->match(s->context, &e));
}

static bool search(struct archive *a, uint64_t since_ms, struct row_search s)
{
    const struct archive_search terms = {
        ARCHIVE_TERM, term_of(s.row, s.kind), since_ms, match_row, &s};

    return a != NULL && a->search(a, &terms);
}

void erasure_archive_search(struct archive *a,
                            struct bytes row,
                            erasure_match *match,
                            void *context)
{
    (void)search(a, 0, (struct row_search){ROW_COVERS, row, match, context});
}

/* An erasure from before a record's date covers it only by its bounds, which
 * grow with time. So the search of a prefix ends after some whose bounds are
 * too low, however often its channel was erased. */
struct cover_search {
    erasure_test *reaches;
    const struct erasure_event *event;
    unsigned earlier_count;
    bool covered;
};

static bool match_cover(void *context, const struct erasure *e)
{
    struct cover_search *s = context;
    const struct erasure_event *event = s->event;

    s->covered = s->reaches(e, event);
    s->earlier_count +=
        event_is_engine(event->sequence) && e->names.len == 0 &&
        e->time_ms < event->time_ms &&
        (erasure_horizon_ms(e) < event->time_ms ||
         erasure_find_pair(e->bounds, event->origin, UINT64_MAX) <
             event->sequence);
    return s->covered || s->earlier_count == EARLIER_MAX;
}

/* A node's live event costs no read of the file. */
static bool is_old(const struct archive *a, const struct erasure_event *event)
{
    return a != NULL && !event_is_engine(event->sequence) &&
           event_sequence_ms(event->sequence) <= a->newest_ms;
}

bool erasure_archive_row_covers(struct archive *a,
                                struct bytes row,
                                erasure_test *reaches,
                                const struct erasure_event *event)
{
    struct cover_search s = {.reaches = reaches, .event = event};
    bool engine = event_is_engine(event->sequence);

    return a != NULL && (engine || is_old(a, event)) &&
           search(a,
                  engine ? 0 : event_sequence_ms(event->sequence),
                  (struct row_search){ROW_COVERS, row, match_cover, &s}) &&
           s.covered;
}

/* A digest leads to a random page. A live record is spared that, unless an
 * erasure names its number in some epoch. If it is a retry's copy,
 * erasure_copies finds it. */
static bool skips_digests(struct archive *a, const struct erasure_event *event)
{
    const uint64_t row[] = {htole64(event->origin), htole64(event->sequence)};

    return event_is_engine(event->sequence) && event->time_ms > a->newest_ms &&
           !a->search(
               a,
               &(struct archive_search){
                   ARCHIVE_TERM,
                   .key = term_of(bytes_of(row, sizeof(row)), ROW_COVERS)});
}

bool erasure_archive_name_covers(struct archive *a,
                                 struct vector_entry name,
                                 erasure_test *reaches,
                                 const struct erasure_event *event)
{
    const uint64_t row[] = {htole64(name.origin), htole64(name.sequence)};

    return a != NULL && name.sequence != 0 &&
           !(name.origin == ERASURE_NAME_KEY && skips_digests(a, event)) &&
           erasure_archive_row_covers(
               a, bytes_of(row, sizeof(row)), reaches, event);
}

/* The node that was cut off finds a newer copy when it applies the erasure. */
bool erasure_archive_names_retry(struct archive *a,
                                 const struct erasure_event *event)
{
    const struct vector_entry digest = {ERASURE_NAME_KEY, event->key_digest};
    struct erasure_event earlier = *event;

    earlier.sequence -= smaller(event->sequence, ERASURE_RETRY_MS << 16);
    return is_old(a, event) && erasure_archive_name_covers(
                                   a, digest, erasure_reaches_silent, &earlier);
}

bool erasure_archive_concerns(struct archive *a, struct bytes channel)
{
    struct bytes row = {0};

    while (a != NULL && erasure_next_prefix(channel, &row)) {
        if (search(a, 0, (struct row_search){ROW_COVERS, .row = row}) ||
            search(a, 0, (struct row_search){ROW_NAMED, .row = row})) {
            return true;
        }
    }
    return false;
}

struct id_search {
    uint64_t id;
    struct buffer *room;
};

static bool match_id(void *context, struct bytes item)
{
    const struct id_search *s = context;
    const struct erasure e = erasure_archive_decode(item);

    if (e.id == s->id) {
        buffer_clear(s->room);
        buffer_append(s->room, item);
    }
    return e.id == s->id && e.nodes.len > 0;
}

struct erasure erasure_archive_find(struct archive *a,
                                    uint64_t id,
                                    struct buffer *room)
{
    buffer_clear(room);
    if (a != NULL) {
        (void)a->search(
            a,
            &(struct archive_search){
                ARCHIVE_ID, id, 0, match_id, &(struct id_search){id, room}});
    }
    return erasure_archive_decode(buffer_view(room));
}
