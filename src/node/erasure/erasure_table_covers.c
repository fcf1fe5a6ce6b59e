/* SPDX-License-Identifier: Apache-2.0 */
/* The rows under which an event is looked up. They are the same in the table
 * and in the archive. */
#include "base/larger.h"
#include "src/node/erasure/erasure_archive.h"
#include "src/node/erasure/erasure_table.h"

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
            erasure_table_row_covers(
                t, bytes_of(&name, sizeof(name)), reaches, event)) ||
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
        if (erasure_table_row_covers(t, key, reaches, event) ||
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
