/* SPDX-License-Identifier: Apache-2.0 */
/* The lookup reads only memory, so it may run for every queued event. */
#include "src/node/outcome/sink_copies.h"

void sink_copies_find(const struct shard_lookup *log,
                      uint64_t key_digest,
                      struct vector_entry name,
                      struct sink_copies *ret)
{
    ret->count = 0;
    if (key_digest != 0 && log != NULL && log->copies != NULL) {
        ret->count = log->copies(
            log->context, key_digest, name, SINK_COPIES_MAX, ret->names);
    }
    if (ret->count == 0) {
        ret->names[ret->count++] = name;
    }
}

static bool covers(const struct vector *v, struct vector_entry name)
{
    return vector_get(v, name.origin) >= name.sequence;
}

void sink_copies_exclude(const struct shard_lookup *log,
                         const struct event *event,
                         struct vector *cursor)
{
    struct vector_entry name = {event->origin, event->sequence};
    struct sink_copies c;

    sink_copies_find(log, event->key_digest, name, &c);
    for (size_t i = 0; i < c.count; i++) {
        if (covers(cursor, c.names[i])) {
            (void)vector_set(
                cursor, c.names[i].origin, c.names[i].sequence - 1);
        }
    }
}

bool sink_copies_is_older(struct vector_entry a, struct vector_entry b)
{
    return a.sequence != b.sequence ? a.sequence < b.sequence
                                    : a.origin < b.origin;
}

struct vector_entry sink_copies_oldest(const struct sink_copies *c,
                                       const struct vector *within)
{
    struct vector_entry oldest = {0, UINT64_MAX};

    for (size_t i = 0; i < c->count; i++) {
        if (covers(within, c->names[i]) &&
            sink_copies_is_older(c->names[i], oldest)) {
            oldest = c->names[i];
        }
    }
    return oldest;
}

bool sink_copies_listed(const struct sink_copies *c,
                        struct bytes list,
                        struct vector_entry *ret)
{
    struct vector_entry e;

    while (bytes_take_u64(&list, &e.origin) &&
           bytes_take_u64(&list, &e.sequence)) {
        for (size_t i = 0; i < c->count; i++) {
            if (c->names[i].origin == e.origin &&
                c->names[i].sequence == e.sequence) {
                *ret = e;
                return true;
            }
        }
    }
    return false;
}
