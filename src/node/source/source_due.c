/* SPDX-License-Identifier: Apache-2.0 */
/* The value in the registry is a stored format: pairs of an origin and a
 * sequence, as u64. The sequence NONE_DUE means that nothing is due. */
#include "src/node/source/source_due.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"

#define KEY ".source-due"
#define VALUE_BYTES_MAX (VECTOR_ORIGINS_MAX * sizeof(struct vector_entry))
#define NONE_DUE UINT64_MAX

/* Without an entry, the node has never compared the partition. */
static uint64_t position_in(const struct vector *due, uint64_t origin)
{
    return larger(vector_get(due, origin), event_engine_sequence(0, 1));
}

static void load(struct registry *registry, struct vector *ret)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES_MAX};
    struct bytes rest;

    (void)registry_get(registry, KEY, &value);
    rest = buffer_view(&value);
    ret->count = 0;
    for (struct vector_entry e; vector_take_entry(&rest, &e);) {
        (void)vector_set(ret, e.origin, e.sequence);
    }
}

static void save(struct registry *registry,
                 uint64_t wall_ms,
                 const struct vector *due)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = VALUE_BYTES_MAX};

    vector_put_entries(&value, due->entries, due->count);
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

        if (event_is_engine(e.sequence)) {
            (void)vector_set(&due,
                             e.origin,
                             smaller(position_in(&was, e.origin), e.sequence));
        }
    }
    if (was.count > 0 || due.count > 0) {
        save(registry, wall_ms, &due);
    }
}

uint64_t source_due_get(struct registry *registry, uint64_t origin)
{
    struct vector due;
    uint64_t position;

    load(registry, &due);
    position = position_in(&due, origin);
    return position != NONE_DUE ? position : 0;
}

void source_due_set(struct registry *registry,
                    uint64_t wall_ms,
                    struct vector_entry position)
{
    struct vector due;

    load(registry, &due);
    (void)vector_set(&due,
                     position.origin,
                     position.sequence != 0 ? position.sequence : NONE_DUE);
    save(registry, wall_ms, &due);
}
