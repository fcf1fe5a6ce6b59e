/* SPDX-License-Identifier: Apache-2.0 */
/* Bounds and nodes are few, and only searched for events of the pattern. */
#include "src/node/erasure/erasure.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/text.h"
#include "proto/appsync/channel_name.h"

#include <inttypes.h>
#include <stdio.h>

bool erasure_take_pair(struct bytes *rest, struct vector_entry *ret)
{
    return bytes_take_u64(rest, &ret->origin) &&
           bytes_take_u64(rest, &ret->sequence);
}

void erasure_add_pair(struct buffer *out, struct vector_entry pair)
{
    buffer_u64(out, pair.origin);
    buffer_u64(out, pair.sequence);
}

static bool existed(const struct erasure *e, uint64_t origin, uint64_t sequence)
{
    struct bytes rest = e->bounds;
    struct vector_entry bound;
    uint64_t node;

    while (erasure_take_pair(&rest, &bound)) {
        if (bound.origin == origin && sequence <= bound.sequence) {
            return true;
        }
    }
    for (rest = e->nodes; bytes_take_u64(&rest, &node);) {
        if (node == event_origin_node(origin)) {
            return false;
        }
    }
    return !event_is_engine(sequence) &&
           event_sequence_ms(sequence) <= e->time_ms;
}

bool erasure_reaches(const struct erasure *e, const struct erasure_event *event)
{
    return channel_name_covers(e->pattern, event->channel) &&
           existed(e, event->origin, event->sequence);
}

static void put(struct registry *r,
                uint64_t wall_ms,
                uint64_t id,
                struct bytes value)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    (void)snprintf(key, sizeof(key), ERASURE_PREFIX "%016" PRIx64, id);
    registry_put(r, wall_ms, key, value);
}

void erasure_put(struct registry *r, uint64_t wall_ms, const struct erasure *e)
{
    CLEANUP(buffer_done)
    struct buffer value = {.cap = REGISTRY_VALUE_BYTES_MAX};

    buffer_u64(&value, e->time_ms);
    buffer_blob(&value, e->pattern);
    buffer_blob(&value, e->names);
    buffer_blob(&value, e->nodes);
    buffer_blob(&value, e->bounds);
    check(!value.overflowed);
    put(r, wall_ms, e->id, buffer_view(&value));
}

void erasure_remove(struct registry *r, uint64_t wall_ms, uint64_t id)
{
    put(r, wall_ms, id, bytes_of(NULL, 0));
}

struct erasure erasure_decode(struct bytes key, struct bytes value)
{
    struct erasure e = {0};

    if (!text_hex_u64(bytes_from(key, strlen(ERASURE_PREFIX)), &e.id) ||
        !bytes_take_u64(&value, &e.time_ms) ||
        !bytes_take_blob(&value, &e.pattern) ||
        !bytes_take_blob(&value, &e.names) ||
        !bytes_take_blob(&value, &e.nodes) ||
        !bytes_take_blob(&value, &e.bounds) || e.pattern.len < 2 ||
        e.pattern.len > CHANNEL_NAME_BYTES_MAX) {
        return (struct erasure){.id = e.id};
    }
    return e;
}
