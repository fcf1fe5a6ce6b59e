/* SPDX-License-Identifier: Apache-2.0 */
/* The value in the registry is a stored format: pairs of an origin and a
 * sequence, as u64. */
#include "src/node/source/source_due.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "cluster/shared/registry.h"

#define KEY ".source-due"
#define VALUE_BYTES_MAX (VECTOR_ORIGINS_MAX * sizeof(struct vector_entry))

static void load(struct registry *registry, struct vector *ret)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES_MAX};
    struct bytes rest;

    (void)registry_get(registry, KEY, &value);
    rest = buffer_view(&value);
    ret->count = 0;
    for (struct vector_entry e; bytes_take_u64(&rest, &e.origin) &&
                                bytes_take_u64(&rest, &e.sequence);) {
        (void)vector_set(ret, e.origin, e.sequence);
    }
}

static void save(struct registry *registry,
                 uint64_t wall_ms,
                 const struct vector *due)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES_MAX};

    for (size_t i = 0; i < due->count; i++) {
        buffer_u64(&value, due->entries[i].origin);
        buffer_u64(&value, due->entries[i].sequence);
    }
    registry_put(registry, wall_ms, KEY, buffer_view(&value));
}

void source_due_open(struct registry *registry,
                     uint64_t wall_ms,
                     const struct vector *log)
{
    struct vector was;
    struct vector due;

    load(registry, &was);
    due.count = 0;
    for (size_t i = 0; i < log->count; i++) {
        struct vector_entry e = log->entries[i];
        uint64_t earlier = vector_get(&was, e.origin);

        if (earlier != 0 && earlier < e.sequence &&
            event_epoch(earlier) == event_epoch(e.sequence)) {
            e.sequence = earlier;
        }
        if (event_is_engine(e.sequence)) {
            (void)vector_set(&due, e.origin, e.sequence);
        }
    }
    if (was.count > 0 || due.count > 0) {
        save(registry, wall_ms, &due);
    }
}

uint64_t source_due_get(struct registry *registry, uint64_t origin)
{
    struct vector due;

    load(registry, &due);
    return vector_get(&due, origin);
}

void source_due_set(struct registry *registry,
                    uint64_t wall_ms,
                    struct vector_entry position)
{
    struct vector due;

    load(registry, &due);
    if (position.sequence != 0) {
        (void)vector_set(&due, position.origin, position.sequence);
    } else {
        vector_remove(&due, position.origin);
    }
    save(registry, wall_ms, &due);
}
