/* SPDX-License-Identifier: Apache-2.0 */
/* Both forms of an erasure can be items, so that archives converge as sets. */
#include "src/node/erasure/erasure_archive.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "base/larger.h"

#define LIMIT_BYTES_MIN ((uint64_t)32 << 20)
#define LIMIT_BYTES_PER_MS 16 /* 640 for each erasure */

/* These are stored, as the seeds of terms. */
enum row_kind {
    ROW_COVERS, /* a name, or the prefix of an erasure without names */
    ROW_NAMED,  /* the prefix of one with names */
};

static enum row_kind prefix_kind(const struct erasure *e)
{
    return e->names.len > 0 ? ROW_NAMED : ROW_COVERS;
}

static struct erasure decode(struct bytes item)
{
    uint64_t id = 0;

    (void)bytes_take_u64(&item, &id);
    return erasure_decode_value(id, item);
}

uint64_t erasure_archive_describe(struct bytes item, struct buffer *keys)
{
    struct erasure e = decode(item);
    struct vector_entry bound;
    struct bytes name;
    uint64_t ms = e.time_ms;

    while (erasure_take_pair(&e.bounds, &bound)) {
        if (!event_is_engine(bound.sequence)) {
            ms = larger(ms, event_sequence_ms(bound.sequence));
        }
    }
    if (keys != NULL && e.pattern.len > 0) {
        buffer_u64(keys, e.id);
        buffer_u64(keys, hash_seeded(erasure_prefix(&e), prefix_kind(&e)));
        while (bytes_take(&e.names, sizeof(bound), &name)) {
            buffer_u64(keys, hash_seeded(name, ROW_COVERS));
        }
    }
    return smaller(ms, ARCHIVE_TIME_MAX);
}

static bool has(struct archive *a, struct bytes key, struct bytes value)
{
    CLEANUP(buffer_done) struct buffer item = {.cap = ARCHIVE_ITEM_BYTES_MAX};

    if (a->bytes == 0 ||
        !(bytes_starts_with(key, bytes_text(ERASURE_PREFIX)) ||
          bytes_starts_with(key, bytes_text(ERASURE_FETCHED_PREFIX)))) {
        return false;
    }
    buffer_u64(&item, erasure_decode(key, value).id);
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
    return !erasure_replaces(e, &old);
}

static void take(struct registry *r, struct bytes item)
{
    struct registry_archive *a = registry_archive_of(r);
    const struct erasure e = decode(item);
    const struct erasure_key key = erasure_key(e.id, true);

    if (e.pattern.len > 0 && !is_known(r, key.text, &e) &&
        !is_known(r, erasure_key(e.id, false).text, &e) &&
        !a->items->has(a->items, item)) {
        a->fetched_bytes += ERASURE_ENTRY_BYTES + item.len;
        registry_put(r, 1, key.text, bytes_from(item, sizeof(e.id)));
    }
}

void erasure_archive_attach(struct registry *r,
                            struct archive *items,
                            struct registry_archive *ret)
{
    *ret = (struct registry_archive){
        .items = items, .bytes_max = LIMIT_BYTES_MIN, .has = has, .take = take};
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
    const struct erasure e = decode(item);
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
        ARCHIVE_TERM, hash_seeded(s.row, s.kind), since_ms, match_row, &s};

    return a != NULL && a->search(a, &terms);
}

void erasure_archive_search(struct archive *a,
                            struct bytes row,
                            erasure_match *match,
                            void *context)
{
    (void)search(a, 0, (struct row_search){ROW_COVERS, row, match, context});
}

static bool reaches(void *event, const struct erasure *e)
{
    return erasure_reaches(e, event);
}

static bool reaches_silent(void *event, const struct erasure *e)
{
    return erasure_reaches_silent(e, event);
}

static bool row_covers(struct archive *a,
                       struct bytes row,
                       erasure_match *match,
                       struct erasure_event event)
{
    return search(a,
                  event_sequence_ms(event.sequence),
                  (struct row_search){ROW_COVERS, row, match, &event});
}

static bool name_covers(struct archive *a,
                        struct vector_entry name,
                        erasure_match *match,
                        struct erasure_event event)
{
    const uint64_t row[] = {htole64(name.origin), htole64(name.sequence)};

    return name.sequence != 0 &&
           row_covers(a, bytes_of(row, sizeof(row)), match, event);
}

/* A live event costs no read of the file. */
static bool is_old(const struct archive *a, const struct erasure_event *event)
{
    return a != NULL && !event_is_engine(event->sequence) &&
           event_sequence_ms(event->sequence) <= a->newest_ms;
}

bool erasure_archive_covers(struct archive *a,
                            const struct erasure_event *event)
{
    const struct vector_entry name = {event->origin, event->sequence};
    const struct vector_entry digest = {ERASURE_NAME_KEY, event->key_digest};
    struct bytes row = {0};

    if (!is_old(a, event)) {
        return false;
    }
    while (erasure_next_prefix(event->channel, &row)) {
        if (row_covers(a, row, reaches, *event)) {
            return true;
        }
    }
    return name_covers(a, name, reaches, *event) ||
           name_covers(a, digest, reaches, *event);
}

/* The node that was cut off finds a newer copy when it applies the erasure. */
bool erasure_archive_names_retry(struct archive *a,
                                 const struct erasure_event *event)
{
    const struct vector_entry digest = {ERASURE_NAME_KEY, event->key_digest};
    struct erasure_event earlier = *event;

    earlier.sequence -= smaller(event->sequence, ERASURE_RETRY_MS << 16);
    return is_old(a, event) && name_covers(a, digest, reaches_silent, earlier);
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
    const struct erasure e = decode(item);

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
    return decode(buffer_view(room));
}
