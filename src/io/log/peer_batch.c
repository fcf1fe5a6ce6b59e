/* SPDX-License-Identifier: Apache-2.0 */
/* From records to events, and back. */
#include "src/io/log/peer_batch.h"

#include "base/alloc.h"
#include "storage/log/record.h"

#include <endian.h>

static struct event *event_of(struct bytes bytes, uint64_t origin)
{
    struct record record;

    if (record_decode(bytes, &record) != 0 || record.origin != origin) {
        return NULL;
    }
    return record_event_new(&record);
}

struct batch *peer_batch_new(struct intake *intake,
                             uint32_t shard_count,
                             const struct peer_events *events)
{
    struct batch *batch = batch_new(intake, shard_count);
    struct peer_events rest = *events;
    struct vector after;
    struct bytes bytes;

    batch->origin = events->origin;
    peer_events_after(events, &after);
    if (after.count > 0) {
        batch->after = vector_compact(&after);
        batch->exempt_to = events->exempt_to;
    }
    if (events->expected != NULL) {
        batch->expected = vector_compact(events->expected);
    }
    while (peer_events_next(&rest, &bytes)) {
        struct event *event = event_of(bytes, events->origin);

        if (event == NULL) {
            batch_unref(batch);
            return NULL;
        }
        batch_add_event(batch, event);
        batch->bytes += sizeof(*event) + bytes.len;
        intake_add(intake, sizeof(*event) + bytes.len);
    }
    if (!batch_chained(batch)) {
        batch_unref(batch);
        return NULL;
    }
    return batch;
}

struct order_eager *peer_batch_encode(const struct batch *own,
                                      const struct vector *after,
                                      const struct vector *holders)
{
    struct order_eager *eager;
    size_t total = 0;
    uint8_t *at;

    for (size_t i = 0; i < own->event_count; i++) {
        total += sizeof(uint32_t) + record_len(own->events[i]);
    }
    eager = alloc_raw(sizeof(*eager) + total);
    eager->predecessor = own->events[0]->predecessor;
    eager->sequence = own->events[own->event_count - 1]->sequence;
    vector_copy(&eager->after, after);
    vector_copy(&eager->holders, holders);
    eager->len = total;
    at = eager->records;
    for (size_t i = 0; i < own->event_count; i++) {
        size_t len = record_len(own->events[i]);
        uint32_t little = htole32((uint32_t)len);

        memcpy(at, &little, sizeof(little));
        record_encode(own->events[i], at + sizeof(little));
        at += sizeof(little) + len;
    }
    return eager;
}
