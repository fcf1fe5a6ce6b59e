/* SPDX-License-Identifier: Apache-2.0 */
/* The lookup reads only memory, so it may run for every queued event. */
#include "src/node/sink/sink_copies.h"

#include "base/alloc.h"
#include "base/larger.h"

#include <stdlib.h>

struct sink_copies_held {
    struct map_node node; /* by key_digest, unless a later event has that key */
    uint64_t key_digest;
    size_t count;
    struct vector_entry *names; /* the first of each origin */
};

void sink_copies_find(const struct shard_lookup *log,
                      uint64_t key_digest,
                      struct vector_entry name,
                      struct sink_copies *ret)
{
    ret->count = 0;
    if (key_digest != 0 && log != NULL) {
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

static struct sink_copies_held *find_held(const struct map *all,
                                          uint64_t key_digest)
{
    return (void *)map_find(all, bytes_of(&key_digest, sizeof(key_digest)));
}

static void add_name(struct sink_copies_held *held, struct vector_entry name)
{
    for (size_t i = 0; i < held->count; i++) {
        struct vector_entry *known = &held->names[i];

        if (known->origin == name.origin) {
            known->sequence = smaller(known->sequence, name.sequence);
            return;
        }
    }
    held->names =
        alloc_array_resize(held->names, held->count + 1, sizeof(name));
    held->names[held->count++] = name;
}

struct sink_copies_held *sink_copies_hold(struct map *all,
                                          const struct shard_lookup *log,
                                          const struct event *event)
{
    struct vector_entry name = {event->origin, event->sequence};
    struct sink_copies_held *held;
    struct sink_copies c;

    if (event->key_digest == 0) {
        return NULL;
    }
    /* A key is free again once its event has left the log. Further copies then
     * belong to the later event. */
    held = find_held(all, event->key_digest);
    if (held != NULL) {
        map_remove(all, &held->node);
    }
    held = alloc_zero(sizeof(*held));
    held->key_digest = event->key_digest;
    map_insert(all,
               &held->node,
               bytes_of(&held->key_digest, sizeof(held->key_digest)));
    sink_copies_find(log, event->key_digest, name, &c);
    for (size_t i = 0; i < c.count; i++) {
        add_name(held, c.names[i]);
    }
    return held;
}

void sink_copies_release(struct map *all, struct sink_copies_held *held)
{
    if (held == NULL) {
        return;
    }
    if (find_held(all, held->key_digest) == held) {
        map_remove(all, &held->node);
    }
    free(held->names);
    free(held);
}

void sink_copies_add(const struct map *all, const struct event *copy)
{
    struct sink_copies_held *held =
        find_held(all, event_key_digest(copy->channel, copy->key));

    if (held != NULL) {
        add_name(held, (struct vector_entry){copy->origin, copy->sequence});
    }
}

static void exclude_name(struct vector *cursor, struct vector_entry name)
{
    if (covers(cursor, name)) {
        (void)vector_set(cursor, name.origin, name.sequence - 1);
    }
}

void sink_copies_exclude(const struct shard_lookup *log,
                         const struct sink_copies_held *held,
                         const struct event *event,
                         struct vector *cursor)
{
    struct vector_entry name = {event->origin, event->sequence};
    struct sink_copies c;

    /* A copy that arrived blank has no key, so only the log links it. */
    sink_copies_find(log, event->key_digest, name, &c);
    for (size_t i = 0; i < c.count; i++) {
        exclude_name(cursor, c.names[i]);
    }
    for (size_t i = 0; held != NULL && i < held->count; i++) {
        exclude_name(cursor, held->names[i]);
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

    while (vector_take_entry(&list, &e)) {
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
