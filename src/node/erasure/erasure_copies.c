/* SPDX-License-Identifier: Apache-2.0 */
/* A copy that has left the log is judged by its name alone. */
#include "src/node/erasure/erasure_copies.h"

#include "base/cleanup.h"
#include "src/node/erasure/erasure_archive.h"

#define COPIES_MAX 32

/* Beyond the limit for requests, which a table can stay at for good. */
#define ROOM_BYTES \
    (ERASURE_TABLE_ADMINS_BYTES_MAX + ERASURE_TABLE_BYTES_MAX / 4)

/* With an archive, the log is the cheaper one to ask. */
static size_t find(const struct erasure_copies *c,
                   const struct erasure_event *event,
                   struct vector_entry ret[COPIES_MAX])
{
    return event->key_digest != 0 &&
                   (c->table->archive != NULL ||
                    erasure_table_concerns(c->table, event->channel))
               ? c->log.copies(
                     c->log.context,
                     event->key_digest,
                     (struct vector_entry){event->origin, event->sequence},
                     COPIES_MAX,
                     ret)
               : 0;
}

struct keyless {
    const struct erasure_event *event;
    const struct erasure *found;
};

static bool note_keyless(void *context, const struct erasure *e)
{
    struct keyless *k = context;

    if (e->nodes.len == 0 || !erasure_reaches(e, k->event)) {
        return false;
    }
    k->found = erasure_has_digest(e, k->event->key_digest) ? NULL : e;
    return k->found == NULL;
}

/* An erasure that names a node's event, unless one also has its key; or NULL.
 */
static const struct erasure *find_keyless(const struct erasure_table *t,
                                          const struct erasure_event *event)
{
    const struct vector_entry name = {event->origin, event->sequence};
    struct keyless k = {.event = event};

    if (event->key_digest != 0 && !event_is_engine(name.sequence) &&
        erasure_table_may_cover(t, name.sequence)) {
        const struct erasure_table entries = erasure_table_newer(t, UINT64_MAX);

        erasure_table_search(
            &entries, bytes_of(&name, sizeof(name)), note_keyless, &k);
    }
    return k.found;
}

bool erasure_copies_concern(const struct erasure_copies *c,
                            const struct erasure_event *event)
{
    struct vector_entry names[COPIES_MAX];

    return find(c, event, names) > 0 ||
           erasure_table_covers_retry(c->table, event) ||
           find_keyless(c->table, event) != NULL;
}

/* Gives `copy` this name, and its time. */
static bool is_erased(const struct erasure_copies *c,
                      struct vector_entry name,
                      struct erasure_event *copy)
{
    struct event *e = c->log.record(c->log.context, name);
    bool there = e != NULL && e->sequence == name.sequence && !e->gone;
    bool blank = there && e->blank == EVENT_BLANK_ERASED;

    copy->origin = name.origin;
    copy->sequence = name.sequence;
    copy->time_ms = there ? e->time_ms : UINT64_MAX;
    event_unref(e);
    return blank || erasure_table_covers_ever(c->table, copy);
}

static bool add(struct erasure_copies *c,
                const struct erasure *e,
                uint64_t wall_ms)
{
    if (c->table->bytes >= ROOM_BYTES) {
        c->refused++;
        return false;
    }
    erasure_put(c->registry, wall_ms, e);
    erasure_table_follow(c->table, c->registry);
    return true;
}

static bool put(struct erasure_copies *c,
                const struct erasure_event *copy,
                uint64_t wall_ms)
{
    const struct vector_entry name = {copy->origin, copy->sequence};
    CLEANUP(buffer_done) struct buffer pair = {.cap = sizeof(name)};
    struct erasure e = {.time_ms = wall_ms, .pattern = copy->channel};

    vector_put_entry(&pair, name);
    e.names = e.bounds = buffer_view(&pair);
    e.id = erasure_record_digest(name, copy->sequence);
    return add(c, &e, wall_ms);
}

static bool put_key(struct erasure_copies *c,
                    const struct erasure_event *event,
                    uint64_t wall_ms)
{
    const struct erasure *keyless = find_keyless(c->table, event);
    const struct vector_entry name = {event->origin, event->sequence};
    CLEANUP(buffer_done) struct buffer names = {.cap = 2 * sizeof(name)};
    struct erasure e;

    if (keyless == NULL) {
        return false;
    }
    vector_put_entry(&names, name);
    vector_put_entry(
        &names, (struct vector_entry){ERASURE_NAME_KEY, event->key_digest});
    e = *keyless;
    e.id = erasure_record_digest(name, keyless->id ^ name.sequence);
    e.names = buffer_view(&names);
    return add(c, &e, wall_ms);
}

bool erasure_copies_erase(struct erasure_copies *c,
                          const struct event *event,
                          uint64_t wall_ms)
{
    struct erasure_event copy = {
        event->channel,
        event->origin,
        event->sequence,
        event->key_digest | event_key_digest(event->channel, event->key),
        0};
    struct vector_entry names[COPIES_MAX];
    size_t count = find(c, &copy, names);
    size_t erased = 0;
    bool added = (erasure_table_covers_retry(c->table, &copy) ||
                  erasure_archive_names_retry(c->table->archive, &copy)) &&
                 !erasure_table_covers_ever(c->table, &copy) &&
                 put(c, &copy, wall_ms);

    added |= put_key(c, &copy, wall_ms);
    for (size_t i = 0; i < count; i++) {
        erased += is_erased(c, names[i], &copy);
    }
    for (size_t i = 0; erased > 0 && erased < count && i < count; i++) {
        if (!is_erased(c, names[i], &copy)) {
            added |= put(c, &copy, wall_ms);
        }
    }
    return added;
}
