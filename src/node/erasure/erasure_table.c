/* SPDX-License-Identifier: Apache-2.0 */
/* Each entry is linked to the row of its pattern and to that of each name. A
 * row lists the entries that cover whatever leads to it, so an entry with names
 * only counts in its pattern's row. */
#include "src/node/erasure/erasure_table.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"

#include <stdlib.h>

/* What an entry counts beside its value, for its key and its rows. */
#define ENTRY_BYTES 128

struct erasure_row {
    struct map_node node;
    struct list links; /* newest first */
    size_t references;
    uint64_t newest[2];
    bool foreign; /* it has listed such an entry */
};

struct erasure_link {
    struct list node;
    struct erasure_row *row;
    const struct erasure *erasure;
};

struct erasure_table *erasure_table_new(uint64_t seed)
{
    struct erasure_table *t = alloc_zero(sizeof(*t));

    map_init(&t->entries, seed);
    map_init(&t->rows, seed);
    list_init(&t->arrivals);
    return t;
}

static void remove_entry(struct map_node *node, void *context)
{
    struct erasure_entry *e = map_entry(node, struct erasure_entry, node);
    struct erasure_table *t = context;

    for (size_t n = 0; n < e->link_count; n++) {
        struct erasure_row *row = e->links[n].row;

        list_remove(&e->links[n].node);
        if (--row->references == 0) {
            map_remove(&t->rows, &row->node);
            free(row);
        }
    }
    t->named_count -= e->erasure.names.len > 0;
    t->bytes -= e->bytes;
    map_remove(&t->entries, node);
    list_remove(&e->arrival);
    free(e->links);
    free(e);
}

void erasure_table_free(struct erasure_table *t)
{
    if (t != NULL) {
        map_each(&t->entries, remove_entry, t);
        map_done(&t->entries);
        map_done(&t->rows);
        source_history_list_done(&t->histories);
        free(t);
    }
}

static void raise_newest(uint64_t newest[2], const struct erasure *e)
{
    struct bytes rest = e->bounds;
    struct vector_entry bound;

    newest[0] = larger(newest[0], e->time_ms << 16 | UINT16_MAX);
    while (erasure_take_pair(&rest, &bound)) {
        uint64_t *n = &newest[event_is_engine(bound.sequence)];

        *n = larger(*n, bound.sequence);
    }
}

static void raise_horizon(struct erasure_table *t, const struct erasure *e)
{
    struct bytes rest = e->dates;
    struct vector_entry date;

    if (e->foreign) {
        t->horizon_ms = larger(t->horizon_ms, erasure_horizon_ms(e));
    }
    if (t->histories.count > 0) {
        t->horizon_ms = larger(t->horizon_ms, e->time_ms);
        while (erasure_take_pair(&rest, &date)) {
            t->horizon_ms = larger(t->horizon_ms, date.sequence);
        }
    }
}

static void link_row(struct erasure_table *t,
                     struct erasure_entry *e,
                     struct bytes key,
                     bool listed)
{
    struct erasure_row *row = (void *)map_find(&t->rows, key);
    struct erasure_link *link = &e->links[e->link_count++];

    if (row == NULL) {
        row = map_add(&t->rows, sizeof(*row), key);
        list_init(&row->links);
    }
    row->references++;
    *link = (struct erasure_link){.row = row, .erasure = &e->erasure};
    list_init(&link->node);
    if (listed) {
        list_push_back(row->links.next, &link->node); /* at the front */
        raise_newest(row->newest, &e->erasure);
        row->foreign |= e->erasure.foreign;
    }
}

static void add_entry(struct erasure_table *t,
                      struct bytes key,
                      struct bytes value)
{
    struct erasure_entry *e = alloc_zero(sizeof(*e) + value.len);
    uint8_t *copy = (uint8_t *)(e + 1);
    struct vector_entry name;
    struct bytes prefix;
    struct bytes names;

    e->erasure = erasure_decode(key, bytes_keep(&copy, value));
    e->edition = t->added_edition = t->edition;
    e->bytes = ENTRY_BYTES + value.len;
    prefix = e->erasure.pattern;
    prefix.len -= prefix.data[prefix.len - 1] == '*';
    names = e->erasure.names;
    e->links = alloc_raw((1 + names.len / sizeof(name)) * sizeof(*e->links));
    link_row(t, e, prefix, names.len == 0);
    while (erasure_take_pair(&names, &name)) {
        link_row(t, e, bytes_of(&name, sizeof(name)), true);
    }
    raise_newest(t->newest, &e->erasure);
    raise_horizon(t, &e->erasure);
    t->named_count += e->erasure.names.len > 0;
    t->bytes += e->bytes;
    list_init(&e->arrival);
    list_push_back(t->arrivals.next, &e->arrival); /* at the front */
    map_insert(
        &t->entries, &e->node, bytes_of(&e->erasure.id, sizeof(uint64_t)));
}

void erasure_table_follow(struct erasure_table *t, struct registry *r)
{
    CLEANUP(buffer_done) struct buffer changes = {.cap = SIZE_MAX / 4};
    struct bytes key;
    struct bytes value;

    if (r == NULL || t->histories.edition == registry_edition(r)) {
        return;
    }
    /* With another history, each erasure may cover more, as a new one does. */
    if (source_history_follow(&t->histories, r)) {
        t->edition = 0;
    }
    if (!registry_copy_since(r, ERASURE_PREFIX, &t->edition, &changes)) {
        map_each(&t->entries, remove_entry, t);
    }
    for (struct bytes rest = buffer_view(&changes);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &value);) {
        const struct erasure e = erasure_decode(key, value);
        struct map_node *old =
            map_find(&t->entries, bytes_of(&e.id, sizeof(e.id)));

        if (old != NULL) {
            remove_entry(old, t);
        }
        if (e.pattern.len > 0) {
            add_entry(t, key, value);
        }
    }
}

typedef bool erasure_test(const struct erasure *e,
                          const struct erasure_event *event);

static bool reaches_if_foreign(const struct erasure *e,
                               const struct erasure_event *event)
{
    return e->foreign && erasure_reaches(e, event);
}

static bool row_covers(const struct erasure_table *t,
                       struct bytes key,
                       erasure_test *reaches,
                       const struct erasure_event *event)
{
    const struct erasure_row *row = (void *)map_find(&t->rows, key);
    bool engine = event_is_engine(event->sequence);

    if (row == NULL ||
        (event->sequence > row->newest[engine] && !(engine && row->foreign))) {
        return false;
    }
    list_each(node, &row->links)
    {
        const struct erasure *e =
            list_entry(node, struct erasure_link, node)->erasure;

        if (reaches(e, event)) {
            return true;
        }
    }
    return false;
}

/* The next longer key under which a pattern of `channel` would be: "/a/",
 * "/a/b/", and last the channel itself. `key` begins empty. */
static bool next_key(struct bytes channel, struct bytes *key)
{
    size_t len = key->len + 1;

    while (len < channel.len && (len == 1 || channel.data[len - 1] != '/')) {
        len++;
    }
    *key = bytes_of(channel.data, len);
    return len <= channel.len;
}

static bool name_covers(const struct erasure_table *t,
                        struct vector_entry name,
                        erasure_test *reaches,
                        const struct erasure_event *event)
{
    return t->named_count > 0 && name.sequence != 0 &&
           row_covers(t, bytes_of(&name, sizeof(name)), reaches, event);
}

/* By the event's channel, its name or its key. */
static bool any_covers(const struct erasure_table *t,
                       erasure_test *reaches,
                       const struct erasure_event *event)
{
    const struct vector_entry name = {event->origin, event->sequence};
    const struct vector_entry digest = {ERASURE_NAME_KEY, event->key_digest};
    struct bytes key = {0};

    while (t->entries.count > t->named_count &&
           next_key(event->channel, &key)) {
        if (row_covers(t, key, reaches, event)) {
            return true;
        }
    }
    return name_covers(t, name, reaches, event) ||
           name_covers(t, digest, reaches, event);
}

/* Histories count their epochs apart. A record's digest has none. */
bool erasure_table_covers_again(const struct erasure_table *t,
                                const struct erasure_event *event)
{
    const struct vector_entry name = {event->origin, event->sequence};
    const struct vector_entry digest = {
        ERASURE_NAME_KEY, erasure_record_digest(name, event->time_ms)};
    struct erasure_event plain = *event;

    plain.sequence = erasure_without_epoch(event->sequence);
    return any_covers(t, erasure_reaches_again, &plain) ||
           name_covers(t, digest, erasure_reaches_again, &plain);
}

static bool other_history_covers(const struct erasure_table *t,
                                 const struct erasure_event *event)
{
    struct erasure_event other = *event;
    size_t p;
    const struct source_history *own = source_history_find(
        &t->histories, event_namespace(event->channel), event->origin, &p);

    for (size_t i = 0; own != NULL && i < t->histories.count; i++) {
        const struct source_history *h = &t->histories.items[i];

        if (h->topic == own->topic && p < h->count &&
            h->origins[p] != event->origin) {
            other.origin = h->origins[p];
            if (erasure_table_covers_again(t, &other)) {
                return true;
            }
        }
    }
    return false;
}

bool erasure_table_covers(const struct erasure_table *t,
                          const struct erasure_event *event)
{
    const struct vector_entry abroad = {event->origin,
                                        erasure_without_epoch(event->sequence)};
    bool engine = event_is_engine(event->sequence);

    if (!erasure_table_may_cover(t, event->sequence) ||
        (event->sequence > t->newest[1] && engine &&
         event->time_ms > t->horizon_ms)) {
        return false;
    }
    return any_covers(t, erasure_reaches, event) ||
           (abroad.sequence != event->sequence &&
            name_covers(t, abroad, reaches_if_foreign, event)) ||
           (engine && event->time_ms <= t->horizon_ms &&
            other_history_covers(t, event));
}

bool erasure_table_names_retry(const struct erasure_table *t,
                               const struct erasure_event *event)
{
    const struct vector_entry digest = {ERASURE_NAME_KEY, event->key_digest};
    struct erasure_event earlier = *event;

    earlier.sequence -= smaller(event->sequence, ERASURE_RETRY_MS << 16);
    return !event_is_engine(event->sequence) &&
           name_covers(t, digest, erasure_reaches_silent, &earlier);
}

bool erasure_table_covers_event(const struct erasure_table *t,
                                const struct event *event)
{
    return erasure_table_may_cover(t, event->sequence) && !event->gone &&
           erasure_table_covers(
               t,
               &(struct erasure_event){
                   event->channel,
                   event->origin,
                   event->sequence,
                   event->key_digest |
                       event_key_digest(event->channel, event->key),
                   event->time_ms});
}

bool erasure_table_concerns(const struct erasure_table *t, struct bytes channel)
{
    struct bytes key = {0};

    while (t != NULL && t->rows.count > 0 && next_key(channel, &key)) {
        if (map_find(&t->rows, key) != NULL) {
            return true;
        }
    }
    return false;
}

const struct erasure_entry *erasure_table_find(const struct erasure_table *t,
                                               uint64_t id)
{
    return (void *)map_find(&t->entries, bytes_of(&id, sizeof(id)));
}

void erasure_table_since(const struct erasure_table *t,
                         uint64_t edition,
                         void (*visit)(void *context, const struct erasure *e),
                         void *context)
{
    list_each(node, &t->arrivals)
    {
        const struct erasure_entry *e =
            list_entry(node, struct erasure_entry, arrival);

        if (e->edition <= edition) {
            break;
        }
        visit(context, &e->erasure);
    }
}

static void visit_oldest(void *context, const struct erasure *e)
{
    uint64_t *time_ms = context;

    *time_ms = smaller(*time_ms, e->time_ms);
}

uint64_t erasure_table_oldest_ms(const struct erasure_table *t,
                                 uint64_t edition)
{
    uint64_t time_ms = UINT64_MAX;

    erasure_table_since(t, edition, visit_oldest, &time_ms);
    return time_ms;
}
