/* SPDX-License-Identifier: Apache-2.0 */
/* Each entry is linked to the row of its pattern and to that of each name. A
 * row lists the entries that cover whatever leads to it, so an entry with names
 * only counts in its pattern's row. */
#include "src/node/erasure/erasure_table.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/node/erasure/erasure_archive.h"

#include <stdlib.h>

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
    const struct erasure_entry *entry;
};

struct erasure_table *erasure_table_new(uint64_t seed)
{
    struct erasure_table *t = alloc_zero(sizeof(*t));

    map_init(&t->entries, seed);
    map_init(&t->rows, seed);
    map_init(&t->recalled, seed);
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
            map_delete(&t->rows, &row->node);
        }
    }
    t->named_count -= e->erasure.names.len > 0;
    t->bytes -= e->bytes;
    t->fetched_bytes -= e->fetched ? e->bytes : 0;
    map_remove(&t->entries, node);
    list_remove(&e->arrival);
    free(e->links);
    free(e);
}

void erasure_table_free(struct erasure_table *t)
{
    if (t != NULL) {
        map_delete_all(&t->recalled);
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
    while (vector_take_entry(&rest, &bound)) {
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
        while (vector_take_entry(&rest, &date)) {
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
    *link = (struct erasure_link){.row = row, .entry = e};
    list_init(&link->node);
    if (listed) {
        list_push_back(row->links.next, &link->node); /* at the front */
        raise_newest(row->newest, &e->erasure);
        row->foreign |= e->erasure.foreign;
    }
}

static void add_entry(struct erasure_table *t,
                      uint64_t id,
                      struct bytes value,
                      bool fetched)
{
    struct erasure_entry *e = alloc_zero(sizeof(*e) + value.len);
    uint8_t *copy = (uint8_t *)(e + 1);
    struct vector_entry name;
    struct bytes prefix;
    struct bytes names;

    e->value = bytes_keep(&copy, value);
    e->erasure = erasure_decode_value(id, e->value);
    e->fetched = fetched;
    e->edition = t->added_edition = t->edition;
    e->bytes = ERASURE_ENTRY_BYTES + value.len;
    prefix = erasure_prefix(&e->erasure);
    names = e->erasure.names;
    e->links = alloc_array(1 + names.len / sizeof(name), sizeof(*e->links));
    link_row(t, e, prefix, names.len == 0);
    while (vector_take_entry(&names, &name)) {
        link_row(t, e, bytes_of(&name, sizeof(name)), true);
    }
    raise_newest(t->newest, &e->erasure);
    raise_horizon(t, &e->erasure);
    t->named_count += e->erasure.names.len > 0;
    t->bytes += e->bytes;
    t->fetched_bytes += fetched ? e->bytes : 0;
    list_init(&e->arrival);
    list_push_back(t->arrivals.next, &e->arrival); /* at the front */
    map_insert(
        &t->entries, &e->node, bytes_of(&e->erasure.id, sizeof(uint64_t)));
}

/* An erasure can be under both prefixes. Its form from after the survey wins,
 * and then the one that is not foreign. A fetched one leaves only for the
 * archive. */
static void take_change(struct erasure_table *t,
                        struct bytes key,
                        struct bytes value)
{
    const struct erasure e = erasure_decode(key, value);
    struct erasure_entry *old =
        (void *)map_find(&t->entries, bytes_of(&e.id, sizeof(e.id)));
    bool fetched = bytes_starts_with(key, bytes_text(ERASURE_FETCHED_PREFIX));

    if (old != NULL) {
        fetched |= old->fetched;
        if (fetched && (erasure_replaces(&old->erasure, &e) ||
                        (e.foreign && !old->erasure.foreign &&
                         !erasure_replaces(&e, &old->erasure)))) {
            return;
        }
        remove_entry(&old->node, t);
    }
    if (e.pattern.len > 0) {
        add_entry(t, e.id, value, fetched);
    }
}

/* An erasure is in the archive before it leaves the registry, so the archive
 * is read last. */
static void follow_archive(struct erasure_table *t, struct registry *r)
{
    const struct registry_archive *a = registry_archive_of(r);
    uint64_t version;

    if (a == NULL || a->items->bytes == 0) {
        return;
    }
    version = registry_get(r, ERASURE_ARCHIVE_KEY, NULL);
    for (struct list *node = t->arrivals.next;
         version != t->archive_version && node != &t->arrivals;) {
        struct erasure_entry *e =
            list_entry(node, struct erasure_entry, arrival);
        uint64_t id = e->erasure.id;

        node = node->next;
        if (registry_get(r, REGISTRY_KEY(ERASURE_PREFIX, id), NULL) == 0 &&
            registry_get(r, REGISTRY_KEY(ERASURE_FETCHED_PREFIX, id), NULL) ==
                0) {
            t->archived_edition = larger(t->archived_edition, e->edition);
            remove_entry(&e->node, t);
        }
    }
    t->archive_version = version;
    t->archive = a->items;
    t->horizon_ms = larger(t->horizon_ms, 1); /* for erasure_table_may_cover */
    t->newest[0] = larger(t->newest[0], a->items->newest_ms << 16 | UINT16_MAX);
}

static void follow_changes(struct erasure_table *t, struct registry *r)
{
    CLEANUP(buffer_done) struct buffer changes = {.cap = SIZE_MAX / 4};
    struct bytes key;
    struct bytes value;
    bool known;

    /* With another history, each erasure may cover more, as a new one does. */
    if (source_history_follow(&t->histories, r)) {
        t->edition = 0;
    }
    known = registry_copy_both_since(
        r, ERASURE_PREFIX, ERASURE_FETCHED_PREFIX, &t->edition, &changes);
    if (!known) {
        map_each(&t->entries, remove_entry, t);
    }
    for (struct bytes rest = buffer_view(&changes);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &value);) {
        take_change(t, key, value);
    }
    follow_archive(t, r);
    if (!known && t->archive != NULL) {
        /* Some may have come and gone unseen. */
        t->added_edition = t->archived_edition = t->edition;
    }
    t->any = t->entries.count > 0 || t->archive != NULL;
}

void erasure_table_follow(struct erasure_table *t, struct registry *r)
{
    if (r == NULL) {
        return;
    }
    if (t->histories.edition != registry_edition(r)) {
        follow_changes(t, r);
    }
    /* Under a stream of changes, the disk never has the newest edition. */
    while (t->synced_edition < t->edition &&
           registry_is_kept(r, t->syncing_edition)) {
        t->synced_edition = t->syncing_edition;
        t->syncing_edition = t->edition;
    }
}

/* Whether an entry of a prefix or a name passes the test. */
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
        const struct erasure_entry *e =
            list_entry(node, struct erasure_link, node)->entry;

        if ((t->ignored_from == 0 || e->edition < t->ignored_from) &&
            reaches(&e->erasure, event)) {
            return true;
        }
    }
    return false;
}

/* The rows under which an event is looked up. They are the same in the table
 * and in the archive. */

static bool reaches_if_foreign(const struct erasure *e,
                               const struct erasure_event *event)
{
    return e->foreign && erasure_reaches(e, event);
}

/* These functions also search `a`, unless it is NULL. */
static bool name_covers(const struct erasure_table *t,
                        struct archive *a,
                        struct vector_entry name,
                        erasure_test *reaches,
                        const struct erasure_event *event)
{
    return (t->named_count > 0 && name.sequence != 0 &&
            row_covers(t, bytes_of(&name, sizeof(name)), reaches, event)) ||
           erasure_archive_name_covers(a, name, reaches, event);
}

/* By the event's channel, its name or its key. */
static bool any_covers(const struct erasure_table *t,
                       struct archive *a,
                       erasure_test *reaches,
                       const struct erasure_event *event)
{
    const struct vector_entry name = {event->origin, event->sequence};
    const struct vector_entry digest = {ERASURE_NAME_KEY, event->key_digest};
    struct bytes key = {0};

    while ((t->entries.count > t->named_count || a != NULL) &&
           erasure_next_prefix(event->channel, &key)) {
        if (row_covers(t, key, reaches, event) ||
            erasure_archive_row_covers(a, key, reaches, event)) {
            return true;
        }
    }
    return name_covers(t, a, name, reaches, event) ||
           name_covers(t, a, digest, reaches, event);
}

/* Histories count their epochs apart. A record's digest has none. */
static bool covers_again(const struct erasure_table *t,
                         struct archive *a,
                         const struct erasure_event *event)
{
    const struct vector_entry name = {event->origin, event->sequence};
    const struct vector_entry digest = {
        ERASURE_NAME_KEY, erasure_record_digest(name, event->time_ms)};
    struct erasure_event plain = *event;

    plain.sequence = erasure_without_epoch(event->sequence);
    return any_covers(t, a, erasure_reaches_again, &plain) ||
           name_covers(t, a, digest, erasure_reaches_again, &plain);
}

bool erasure_table_covers_again(const struct erasure_table *t,
                                const struct erasure_event *event)
{
    return covers_again(t, t->archive, event);
}

static bool other_history_covers(const struct erasure_table *t,
                                 struct archive *a,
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
            if (covers_again(t, a, &other)) {
                return true;
            }
        }
    }
    return false;
}

static bool covers(const struct erasure_table *t,
                   struct archive *a,
                   const struct erasure_event *event)
{
    const struct vector_entry abroad = {event->origin,
                                        erasure_without_epoch(event->sequence)};
    bool engine = event_is_engine(event->sequence);

    if (!erasure_table_may_cover(t, event->sequence) ||
        (a == NULL && event->sequence > t->newest[1] && engine &&
         event->time_ms > t->horizon_ms)) {
        return false;
    }
    return any_covers(t, a, erasure_reaches, event) ||
           (abroad.sequence != event->sequence &&
            name_covers(t, a, abroad, reaches_if_foreign, event)) ||
           (engine && (a != NULL || event->time_ms <= t->horizon_ms) &&
            other_history_covers(t, a, event));
}

bool erasure_table_covers(const struct erasure_table *t,
                          const struct erasure_event *event)
{
    return covers(t, NULL, event);
}

bool erasure_table_covers_ever(const struct erasure_table *t,
                               const struct erasure_event *event)
{
    return t != NULL && covers(t, t->archive, event);
}

bool erasure_table_covers_retry(const struct erasure_table *t,
                                const struct erasure_event *event)
{
    const struct vector_entry digest = {ERASURE_NAME_KEY, event->key_digest};
    struct erasure_event earlier = *event;

    earlier.sequence -= smaller(event->sequence, ERASURE_RETRY_MS << 16);
    return !event_is_engine(event->sequence) &&
           name_covers(t, NULL, digest, erasure_reaches_silent, &earlier);
}

static bool covers_event(const struct erasure_table *t,
                         struct archive *a,
                         const struct event *event)
{
    return !event->gone &&
           covers(t,
                  a,
                  &(struct erasure_event){
                      event->channel,
                      event->origin,
                      event->sequence,
                      event->key_digest |
                          event_key_digest(event->channel, event->key),
                      event->time_ms});
}

bool erasure_table_covers_event(const struct erasure_table *t,
                                const struct event *event)
{
    return erasure_table_may_cover(t, event->sequence) &&
           covers_event(t, t->archive, event);
}

bool erasure_table_covers_live(const struct erasure_table *t,
                               const struct event *event)
{
    return t != NULL && t->archive != NULL &&
                   event_is_engine(event->sequence) &&
                   event->sequence > t->newest[1] &&
                   event->time_ms > t->archive->newest_ms
               ? covers_event(t, NULL, event)
               : erasure_table_covers_event(t, event);
}

bool erasure_table_concerns(const struct erasure_table *t, struct bytes channel)
{
    struct bytes key = {0};

    while (t != NULL && t->rows.count > 0 &&
           erasure_next_prefix(channel, &key)) {
        if (map_find(&t->rows, key) != NULL) {
            return true;
        }
    }
    return t != NULL && erasure_archive_concerns(t->archive, channel);
}

void erasure_table_search(const struct erasure_table *t,
                          struct bytes row,
                          erasure_match *match,
                          void *context)
{
    const struct erasure_row *found = (void *)map_find(&t->rows, row);

    if (found != NULL) {
        list_each(node, &found->links)
        {
            if (match(context,
                      &list_entry(node, struct erasure_link, node)
                           ->entry->erasure)) {
                return;
            }
        }
    }
    erasure_archive_search(t->archive, row, match, context);
}

struct erasure erasure_table_get(const struct erasure_table *t,
                                 uint64_t id,
                                 struct buffer *room)
{
    const struct erasure_entry *entry = erasure_table_find(t, id);
    struct erasure e = {0};

    if (entry == NULL || entry->erasure.nodes.len == 0) {
        e = erasure_archive_find(t->archive, id, room);
    }
    return entry != NULL && e.nodes.len == 0 ? entry->erasure : e;
}

bool erasure_table_recall(struct erasure_table *t,
                          struct registry *r,
                          uint64_t id,
                          uint64_t wall_ms)
{
    CLEANUP(buffer_done) struct buffer item = {.cap = ARCHIVE_ITEM_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer change = {.cap = SIZE_MAX / 4};
    const struct bytes key = bytes_of(&id, sizeof(id));
    const struct erasure_entry *entry = erasure_table_find(t, id);
    const struct erasure e = erasure_table_get(t, id, &item);
    bool archived = entry != NULL ? erasure_replaces(&e, &entry->erasure)
                                  : e.pattern.len > 0;
    bool inherited = e.pattern.len > 0 && t->archive != NULL &&
                     e.time_ms <= registry_archive_of(r)->inherited_ms &&
                     map_find(&t->recalled, key) == NULL;

    if (archived && inherited &&
        t->fetched_bytes < REGISTRY_ARCHIVE_FETCHED_BYTES_MAX) {
        buffer_blob(&change,
                    bytes_text(REGISTRY_KEY(ERASURE_FETCHED_PREFIX, id)));
        buffer_blob(&change, bytes_from(buffer_view(&item), sizeof(id)));
        /* A less exact form must not replace the one that a peer has. */
        registry_put_all(
            r, wall_ms, buffer_view(&change), e.foreign || e.nodes.len == 0);
        erasure_table_follow(t, r);
        archived = erasure_table_find(t, id) == NULL;
    }
    if (inherited && !archived) {
        if (t->recalled.count == ERASURE_TABLE_RECALLED_MAX) {
            map_delete_all(&t->recalled);
        }
        (void)map_add(&t->recalled, sizeof(struct map_node), key);
    }
    return !(inherited && archived);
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

bool erasure_table_synced_since(const struct erasure_table *t, uint64_t edition)
{
    list_each(node, &t->arrivals)
    {
        uint64_t came =
            list_entry(node, struct erasure_entry, arrival)->edition;

        if (came > edition && came <= t->synced_edition) {
            return true;
        }
    }
    return t->added_edition <= t->synced_edition;
}
