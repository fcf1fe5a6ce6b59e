/* SPDX-License-Identifier: Apache-2.0 */
/* Entries in order, found by halving. */
#include "base/event/vector.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/event.h"
#include "base/event/rank.h"

#include <string.h>

/* Where `origin` is, or would be. */
static size_t find(const struct vector *v, uint64_t origin)
{
    return RANK_OF(v->entries, v->count, origin, origin);
}

static bool is_at(const struct vector *v, size_t at, uint64_t origin)
{
    return at < v->count && v->entries[at].origin == origin;
}

static uint64_t floor_of(const struct vector *v)
{
    return is_at(v, 0, VECTOR_FLOOR) ? v->entries[0].sequence : 0;
}

uint64_t vector_get(const struct vector *v, uint64_t origin)
{
    size_t at = find(v, origin);

    return is_at(v, at, origin) ? v->entries[at].sequence : floor_of(v);
}

uint64_t vector_get_next(const struct vector *v, size_t *at, uint64_t origin)
{
    size_t i = *at;

    while (i < v->count && v->entries[i].origin < origin) {
        i++;
    }
    if (!is_at(v, i, origin)) {
        *at = i;
        return floor_of(v);
    }
    *at = i + 1;
    return v->entries[i].sequence;
}

bool vector_knows(const struct vector *v, uint64_t origin)
{
    return is_at(v, find(v, origin), origin);
}

bool vector_set(struct vector *v, uint64_t origin, uint64_t sequence)
{
    size_t at = find(v, origin);

    if (!is_at(v, at, origin)) {
        if (v->count == VECTOR_ORIGINS_MAX) {
            return false;
        }
        for (size_t i = v->count; i > at; i--) {
            v->entries[i] = v->entries[i - 1];
        }
        v->entries[at].origin = origin;
        v->count++;
    }
    v->entries[at].sequence = sequence;
    return true;
}

bool vector_raise(struct vector *v, uint64_t origin, uint64_t sequence)
{
    size_t at = find(v, origin);

    if (!is_at(v, at, origin)) {
        return floor_of(v) > sequence || vector_set(v, origin, sequence);
    }
    if (v->entries[at].sequence < sequence) {
        v->entries[at].sequence = sequence;
    }
    return true;
}

void vector_remove(struct vector *v, uint64_t origin)
{
    size_t at = find(v, origin);

    if (!is_at(v, at, origin)) {
        return;
    }
    v->count--;
    for (; at < v->count; at++) {
        v->entries[at] = v->entries[at + 1];
    }
}

/* The floor comes last: what is listed may be below it. Mostly both list the
 * same origins. */
void vector_merge(struct vector *v, const struct vector *other)
{
    for (size_t i = other->count; i-- > 0;) {
        const struct vector_entry *e = &other->entries[i];

        if (!is_at(v, i, e->origin) || v->entries[i].sequence < e->sequence) {
            (void)vector_raise(v, e->origin, e->sequence);
        }
    }
}

void vector_shed(struct vector *v, const struct vector *other)
{
    uint64_t floor = floor_of(other);
    size_t kept = 0;

    for (size_t i = 0; i < v->count; i++) {
        struct vector_entry e = v->entries[i];

        if (e.origin == VECTOR_FLOOR || e.sequence > floor ||
            vector_knows(other, e.origin)) {
            v->entries[kept++] = e;
        }
    }
    v->count = kept;
}

void vector_prune(struct vector *v, const struct vector *other)
{
    vector_shed(v, other);
    for (size_t i = v->count; i-- > 0;) {
        if (event_is_engine(v->entries[i].sequence) &&
            !vector_knows(other, v->entries[i].origin)) {
            vector_remove(v, v->entries[i].origin);
        }
    }
    if (floor_of(other) > 0) {
        (void)vector_raise(v, VECTOR_FLOOR, floor_of(other));
    }
}

void vector_remove_partitions(struct vector *v)
{
    size_t kept = 0;

    for (size_t i = 0; i < v->count; i++) {
        if (!event_is_engine(v->entries[i].sequence)) {
            v->entries[kept++] = v->entries[i];
        }
    }
    v->count = kept;
}

void vector_limit(struct vector *v, const struct vector *other)
{
    for (size_t i = 0; i < v->count; i++) {
        uint64_t most = vector_get(other, v->entries[i].origin);

        if (v->entries[i].sequence > most) {
            v->entries[i].sequence = most;
        }
    }
}

void vector_intersect(struct vector *v, const struct vector *other)
{
    uint64_t floor = vector_get(v, VECTOR_FLOOR);

    for (size_t i = 0; i < other->count; i++) {
        uint64_t origin = other->entries[i].origin;

        if (floor > 0 && !vector_knows(v, origin)) {
            (void)vector_set(v, origin, floor);
        }
    }
    vector_limit(v, other);
}

void vector_cap(struct vector *v, uint64_t sequence)
{
    for (size_t i = 0; i < v->count; i++) {
        if (v->entries[i].sequence > sequence) {
            v->entries[i].sequence = sequence;
        }
    }
}

/* Entries of `b` above `sequence_max` do not count. */
static inline bool covers(const struct vector *a,
                          const struct vector *b,
                          uint64_t sequence_max)
{
    size_t at = 0;

    for (size_t i = 0; i < b->count; i++) {
        const struct vector_entry *e = &b->entries[i];

        if (e->origin != VECTOR_FLOOR && e->sequence <= sequence_max &&
            vector_get_next(a, &at, e->origin) < e->sequence) {
            return false;
        }
    }
    return true;
}

bool vector_covers(const struct vector *a, const struct vector *b)
{
    return covers(a, b, UINT64_MAX);
}

bool vector_covers_nodes(const struct vector *a, const struct vector *b)
{
    return covers(a, b, EVENT_ENGINE_BIT - 1);
}

bool vector_equal(const struct vector *a, const struct vector *b)
{
    return vector_covers(a, b) && vector_covers(b, a);
}

size_t vector_bytes(const struct vector *v)
{
    return offsetof(struct vector, entries) + v->count * sizeof(v->entries[0]);
}

void vector_copy(struct vector *to, const struct vector *from)
{
    memcpy(to, from, vector_bytes(from));
}

struct vector *vector_compact(const struct vector *v)
{
    struct vector *ret = alloc_raw(vector_bytes(v));

    vector_copy(ret, v);
    return ret;
}

bool vector_take_entry(struct bytes *rest, struct vector_entry *ret)
{
    return bytes_take_u64(rest, &ret->origin) &&
           bytes_take_u64(rest, &ret->sequence);
}

void vector_put_entry(struct buffer *out, struct vector_entry entry)
{
    buffer_u64(out, entry.origin);
    buffer_u64(out, entry.sequence);
}

void vector_put_entries(struct buffer *out,
                        const struct vector_entry *entries,
                        size_t count)
{
    for (size_t i = 0; i < count; i++) {
        vector_put_entry(out, entries[i]);
    }
}
