/* SPDX-License-Identifier: Apache-2.0 */
/* A list of what left the middle of the log: of few namespaces and origins. */
#include "storage/log/log_thin.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

static struct log_thin *find(struct log *log,
                             struct bytes name_space,
                             uint64_t origin)
{
    for (size_t n = 0; n < log->thinning.count; n++) {
        struct log_thin *t = &log->thinning.entries[n];

        if (t->origin == origin && bytes_equal(t->name_space, name_space)) {
            return t;
        }
    }
    return NULL;
}

static struct log_thin *add(struct log *log,
                            struct bytes name_space,
                            uint64_t origin)
{
    uint8_t *name = alloc_raw(name_space.len + 1);

    if (name_space.len > 0) {
        memcpy(name, name_space.data, name_space.len);
    }
    log->thinning.entries = alloc_resize(log->thinning.entries,
                                         (log->thinning.count + 1) *
                                             sizeof(log->thinning.entries[0]));
    log->thinning.entries[log->thinning.count] = (struct log_thin){
        .name_space = bytes_of(name, name_space.len), .origin = origin};
    return &log->thinning.entries[log->thinning.count++];
}

static struct log_thin *raise(struct log *log,
                              struct bytes name_space,
                              uint64_t origin,
                              uint64_t sequence)
{
    struct log_thin *t = find(log, name_space, origin);

    if (t == NULL) {
        t = add(log, name_space, origin);
    }
    t->sequence = larger(t->sequence, sequence);
    return t;
}

static struct log_thin *raise_dropped(struct log *log,
                                      struct bytes name_space,
                                      const struct record *record,
                                      uint64_t place)
{
    struct log_thin *t = raise(log, name_space, record->origin, 0);

    t->dropped = larger(t->dropped, record->sequence);
    t->dropped_place = larger(t->dropped_place, place);
    return t;
}

/* When the list is full, it first loses what the log has trimmed. */
static void note_unread(struct log *log,
                        struct log_thin *t,
                        struct log_thin_unread unread)
{
    /* Pending stand-ins come again at later places. */
    while (t->unread_count > 0 &&
           t->unread[t->unread_count - 1].sequence >= unread.sequence) {
        t->unread_count--;
    }
    if (t->unread_count > 0 &&
        t->unread[t->unread_count - 1].place >= unread.place) {
        return;
    }
    if (t->unread_count == t->unread_capacity) {
        uint64_t low = log_origin_get(log, t->origin)->low;

        t->unread_count = 0;
        for (size_t i = 0; i < t->unread_capacity; i++) {
            if (t->unread[i].sequence > low) {
                t->unread[t->unread_count++] = t->unread[i];
            }
        }
        t->unread_capacity = 2 * t->unread_count + 4;
        t->unread =
            alloc_resize(t->unread, t->unread_capacity * sizeof(unread));
    }
    t->unread[t->unread_count++] = unread;
}

/* Of any namespace: noted as one that has no name. */
void log_thin_note(struct log *log, uint64_t place, const struct record *gone)
{
    HOLD(&log->known_lock);
    struct bytes rest = bytes_from(gone->channel, 1);
    struct bytes name_space = bytes_of(NULL, 0);

    do {
        struct log_thin *t;

        (void)bytes_split(&rest, '/', &name_space);
        if (gone->blank != EVENT_NOT_BLANK &&
            bytes_contain_text(gone->channel, EVENT_GONE_UNREAD)) {
            if (!bytes_equal_text(name_space, &EVENT_GONE_UNREAD[1])) {
                t = raise_dropped(log, name_space, gone, place);
                /* Any of those records may have been a value's removal. */
                t->removed = larger(t->removed, gone->sequence);
                note_unread(
                    log, t, (struct log_thin_unread){place, gone->sequence});
            }
        } else if (gone->blank != EVENT_NOT_BLANK) {
            t = raise_dropped(log, name_space, gone, place);
            t->dropped_nameless = larger(t->dropped_nameless, gone->sequence);
            if (gone->sequence <=
                log_origin_get(log, gone->origin)->unseen.sequence) {
                note_unread(
                    log, t, (struct log_thin_unread){place, gone->sequence});
            }
        } else {
            t = raise(log, name_space, gone->origin, gone->sequence);
            t->nameless = larger(t->nameless, gone->sequence);
        }
    } while (rest.len > 0);
}

void log_thin_drop(struct log *log,
                   const struct record *record,
                   uint64_t place,
                   uint64_t since)
{
    HOLD(&log->known_lock);
    struct log_thin *t =
        raise_dropped(log, event_namespace(record->channel), record, place);

    t->dropped_since = larger(t->dropped_since, since);
}

void log_thin_join(struct log *log,
                   uint64_t origin,
                   struct bytes names,
                   uint64_t place)
{
    HOLD(&log->known_lock);
    struct bytes rest = bytes_from(names, 1);
    struct bytes name_space = bytes_of(NULL, 0);

    do {
        struct log_thin *t;

        (void)bytes_split(&rest, '/', &name_space);
        t = raise(log, name_space, origin, 0);
        t->dropped_place = larger(t->dropped_place, place);
    } while (rest.len > 0);
}

void log_thin_removed(struct log *log, const struct record *record)
{
    HOLD(&log->known_lock);
    struct log_thin *t =
        raise(log, event_namespace(record->channel), record->origin, 0);

    t->removed = larger(t->removed, record->sequence);
}

void log_thin_evicted(struct log *log,
                      struct bytes name_space,
                      const struct vector *last)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < last->count; n++) {
        (void)raise(log,
                    name_space,
                    last->entries[n].origin,
                    last->entries[n].sequence);
    }
}

struct log_thin log_thin_of(const struct log *log,
                            struct bytes channel,
                            uint64_t origin)
{
    struct log_thin ret = {.origin = origin};

    if (log->thinning.count == 0 || channel.len == 0) {
        return ret;
    }
    ret.name_space = event_namespace(channel);
    for (size_t n = 0; n < log->thinning.count; n++) {
        const struct log_thin *t = &log->thinning.entries[n];

        if (t->origin != origin ||
            (t->name_space.len > 0 &&
             !bytes_equal(t->name_space, ret.name_space))) {
            continue;
        }
        ret.sequence = larger(ret.sequence, t->sequence);
        ret.nameless = larger(ret.nameless, t->nameless);
        ret.removed = larger(ret.removed, t->removed);
        ret.dropped = larger(ret.dropped, t->dropped);
        ret.dropped_nameless =
            larger(ret.dropped_nameless, t->dropped_nameless);
        ret.dropped_place = larger(ret.dropped_place, t->dropped_place);
        ret.dropped_since = larger(ret.dropped_since, t->dropped_since);
    }
    return ret;
}

void log_thin_forget(struct log *log, uint64_t origin)
{
    for (size_t n = log->thinning.count; n-- > 0;) {
        if (log->thinning.entries[n].origin == origin) {
            free((void *)(uintptr_t)log->thinning.entries[n].name_space.data);
            free(log->thinning.entries[n].unread);
            log->thinning.entries[n] =
                log->thinning.entries[--log->thinning.count];
        }
    }
}

void log_thin_done(struct log *log)
{
    for (size_t n = 0; n < log->thinning.count; n++) {
        free((void *)(uintptr_t)log->thinning.entries[n].name_space.data);
        free(log->thinning.entries[n].unread);
    }
    free(log->thinning.entries);
}
