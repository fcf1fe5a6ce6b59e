/* SPDX-License-Identifier: Apache-2.0 */
/* A channel's ring. A place is kept as a 32-bit distance from the channel's
 * base and, only where the namespace limits the bytes of a channel, followed by
 * the bytes of all records before it, modulo 2^32: so the bytes between any two
 * are one subtraction. The first words stand in the entry itself, so that a
 * million channels of one event and one channel of a million events are both
 * cheap. */
#include "storage/index/index_channel.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"

#include <stdlib.h>

/* Fewer channels stay in the processor's cache. */
#define PREFETCH_CHANNELS_MIN 4096

void index_channel_wait(struct index *i)
{
    atomic_fetch_add(&i->waiting, 1);
    pthread_mutex_lock(&i->lock);
    atomic_fetch_sub(&i->waiting, 1);
}

/* Words a slot is to have. */
static uint16_t width_of(const struct index_space *space)
{
    return space->keeps_sizes ? 2 : 1;
}

static uint32_t width(const struct index_channel *c)
{
    return c->width;
}

/* Without a division: the width is 1 or 2. */
static uint32_t own_capacity(const struct index_channel *c)
{
    return INDEX_CHANNEL_OWN_WORDS >> (width(c) - 1);
}

static bool has_ring(const struct index_channel *c)
{
    return c->capacity > own_capacity(c);
}

struct index_channel *index_channel_new(struct index_space *space,
                                        struct bytes name,
                                        uint64_t base)
{
    struct index_channel *c = alloc_raw(sizeof(*c) + name.len);

    memset(c, 0, sizeof(*c));
    memcpy(c->name, name.data, name.len);
    c->space = space;
    c->base = base;
    c->width = width_of(space);
    c->capacity = own_capacity(c);
    return c;
}

void index_channel_free(struct index_channel *c)
{
    if (has_ring(c)) {
        free(c->words.ring);
    }
    free(c);
}

#define BLOCK_BYTES 16 /* malloc()'s own, and its rounding */

uint64_t index_channel_memory(const struct index_channel *c, uint32_t capacity)
{
    uint64_t bytes = sizeof(*c) + c->node.key.len + BLOCK_BYTES +
                     2 * sizeof(struct map_node *);

    if (capacity > own_capacity(c)) {
        bytes += BLOCK_BYTES + (uint64_t)capacity * width(c) * sizeof(uint32_t);
    }
    return bytes;
}

static inline uint32_t *slot(struct index_channel *c, uint32_t position)
{
    uint64_t at = (uint64_t)c->head + position;

    check(position < c->capacity);
    if (at >= c->capacity) {
        at -= c->capacity;
    }
    return (has_ring(c) ? c->words.ring : c->words.own) + at * width(c);
}

uint64_t index_channel_place(struct index_channel *c, uint32_t position)
{
    check(position < c->count);
    return c->base + *slot(c, position);
}

void index_channel_prefetch(struct index *i, const struct bytes *channels)
{
    if (i->channels.count < PREFETCH_CHANNELS_MIN) {
        return;
    }
    map_prefetch(&i->channels, channels);
    for (size_t n = 0; n < MAP_PREFETCH_COUNT; n++) {
        struct index_channel *c = (void *)map_find(&i->channels, channels[n]);

        __builtin_prefetch(c && c->count > 0 ? slot(c, c->count - 1) : NULL);
    }
}

/* The bytes of the records of [from, to), where they are kept. */
static inline uint32_t record_bytes_of(struct index_channel *c,
                                       uint32_t from,
                                       uint32_t to)
{
    uint32_t end = c->total;

    if (width(c) == 1) {
        return 0;
    }
    if (to < c->count) {
        end = slot(c, to)[1];
    }
    return end - slot(c, from)[1];
}

/* Move the slots, in order, to a ring of another capacity. */
static void resize(struct index_channel *c, uint32_t capacity)
{
    uint32_t own[INDEX_CHANNEL_OWN_WORDS];
    uint32_t *words = own;
    size_t slot_bytes = width(c) * sizeof(*words);
    bool ring = capacity > own_capacity(c);

    check(capacity >= c->count && capacity >= own_capacity(c));
    if (ring) {
        words = alloc_array(capacity, slot_bytes);
    }
    if (c->count > 0) { /* the ring may wrap around once */
        uint32_t first = (uint32_t)smaller(c->count, c->capacity - c->head);

        memcpy(words, slot(c, 0), first * slot_bytes);
        if (first < c->count) {
            memcpy(words + (size_t)first * width(c),
                   slot(c, first),
                   (c->count - first) * slot_bytes);
        }
    }
    if (has_ring(c)) {
        free(c->words.ring);
    }
    if (ring) {
        c->words.ring = words;
    } else {
        memcpy(c->words.own, own, c->count * slot_bytes);
    }
    c->head = 0;
    c->capacity = capacity;
}

static inline void count_removal(struct index_channel *c,
                                 uint32_t size,
                                 struct index_channel_gone *gone)
{
    if (c->expired > 0) {
        c->expired--;
        c->expired_bytes -= size;
    }
    c->bytes -= size;
    gone->bytes += size;
    gone->count++;
    c->count--;
    if (has_ring(c) && c->count < c->capacity / 4) {
        uint32_t half = c->capacity / 2;

        resize(c, half < own_capacity(c) ? own_capacity(c) : half);
    }
}

static void pop(struct index_channel *c, struct index_channel_gone *gone)
{
    uint32_t size;

    check(c->count > 0);
    size = record_bytes_of(c, 0, 1);
    c->head = c->head + 1 == c->capacity ? 0 : c->head + 1;
    count_removal(c, size, gone);
}

/* Make `place` expressible as a distance from the base. */
static void rebase(struct index_channel *c,
                   uint64_t place,
                   struct index_channel_gone *gone)
{
    uint64_t shift;

    while (c->count > 0 && place - index_channel_place(c, 0) > UINT32_MAX) {
        pop(c, gone);
    }
    if (c->count == 0) {
        gone->bytes += c->bytes;
        c->bytes = 0;
        c->base = place;
        return;
    }
    shift = index_channel_place(c, 0) - c->base;
    for (uint32_t n = 0; n < c->count; n++) {
        *slot(c, n) -= (uint32_t)shift;
    }
    c->base += shift;
}

/* Make a place before the base expressible, if that can be. */
static bool rebase_back(struct index_channel *c, uint64_t place)
{
    uint64_t shift = c->base - place;

    if (index_channel_place(c, c->count - 1) - place > UINT32_MAX) {
        return false;
    }
    for (uint32_t n = 0; n < c->count; n++) {
        *slot(c, n) += (uint32_t)shift;
    }
    c->base = place;
    return true;
}

/* The moved slots have `more` bytes before them, modulo 2^32. A restart can
 * move many events of a long channel, so this must be as fast as memmove(). */
static void move_slots(struct index_channel *c,
                       uint32_t to,
                       uint32_t from,
                       size_t count,
                       uint32_t more)
{
    uint32_t *moved;

    if (count == 0) {
        return;
    }
    if (c->count > c->capacity - c->head) { /* the ring wraps around */
        resize(c, c->capacity);
    }
    moved =
        memmove(slot(c, to), slot(c, from), count * width(c) * sizeof(*moved));
    for (size_t n = width(c) == 2 ? count : 0; n > 0; n--) {
        moved[2 * n - 1] += more;
    }
}

static inline void append(struct index_channel *c,
                          uint64_t place,
                          uint64_t record_bytes)
{
    uint32_t *added = slot(c, c->count);

    if (width(c) == 2) {
        check(record_bytes <= UINT32_MAX);
        added[1] = c->total;
        c->total += (uint32_t)record_bytes;
    }
    added[0] = (uint32_t)(place - c->base);
    c->count++;
    c->bytes += record_bytes;
}

/* This and insert() are rare. Inlined, they would slow down every event. */
__attribute__((noinline)) static struct index_channel_gone make_room_and_append(
    struct index_channel *c, uint64_t place, uint64_t record_bytes)
{
    struct index_channel_gone gone = {0};

    if (place - c->base > UINT32_MAX) {
        rebase(c, place, &gone);
    }
    if (c->count == c->capacity) {
        check(c->capacity < UINT32_MAX / 2);
        resize(c, c->capacity + c->capacity / 2 + 1);
    }
    append(c, place, record_bytes);
    return gone;
}

/* Add a place that is not the newest: the newer ones move on by one, and have
 * its bytes before them. */
__attribute__((noinline)) static struct index_channel_gone insert(
    struct index_channel *c, uint64_t place, uint64_t record_bytes)
{
    struct index_channel_gone gone = {0};
    uint32_t rank = index_channel_rank(c, place);
    uint32_t last = c->count;

    check(rank == 0 || place > index_channel_place(c, rank - 1));
    if (place < c->base && !rebase_back(c, place)) {
        return (struct index_channel_gone){.count = 1, .bytes = record_bytes};
    }
    gone = make_room_and_append(
        c, index_channel_place(c, last - 1) + 1, record_bytes);
    move_slots(c, rank + 1, rank, last - rank, (uint32_t)record_bytes);
    slot(c, rank)[0] = (uint32_t)(place - c->base);
    if (rank < c->expired) { /* the window begins behind it */
        c->expired++;
        c->expired_bytes += width(c) == 2 ? record_bytes : 0;
    }
    return gone;
}

struct index_channel_gone index_channel_add(struct index_channel *c,
                                            uint64_t place,
                                            uint64_t record_bytes)
{
    if (c->count > 0 && place <= c->base + *slot(c, c->count - 1)) {
        return insert(c, place, record_bytes);
    }
    if (place - c->base > UINT32_MAX || c->count == c->capacity) {
        return make_room_and_append(c, place, record_bytes);
    }
    append(c, place, record_bytes);
    return (struct index_channel_gone){0};
}

/* Where sizes are not kept, what went had that one. */
static void settle_bytes(struct index_channel *c,
                         uint64_t record_bytes,
                         struct index_channel_gone *gone)
{
    uint64_t less = smaller(record_bytes, c->bytes);

    if (c->count == 0) {
        less = c->bytes;
    } else if (width(c) == 2) {
        less = 0;
    }
    c->bytes -= less;
    gone->bytes += less;
}

struct index_channel_gone index_channel_drop(struct index_channel *c,
                                             uint64_t place,
                                             uint64_t record_bytes)
{
    struct index_channel_gone gone = {0};
    bool found = false;

    while (c->count > 0 && index_channel_place(c, 0) <= place) {
        found = index_channel_place(c, 0) == place;
        pop(c, &gone);
    }
    settle_bytes(c, found ? record_bytes : 0, &gone);
    return gone;
}

/* The shorter side moves into the gap. If that is the older one, the first slot
 * then has the size of the gap, and is popped. */
struct index_channel_gone index_channel_remove(struct index_channel *c,
                                               uint64_t place,
                                               uint64_t record_bytes)
{
    struct index_channel_gone gone = {0};
    uint32_t rank = index_channel_rank(c, place);
    uint32_t size;

    if (rank == 0 || index_channel_place(c, rank - 1) != place) {
        return gone;
    }
    size = record_bytes_of(c, rank - 1, rank);
    if (c->expired < rank) { /* it was in the window */
        c->expired++;
        c->expired_bytes += size;
    }
    if (rank - 1 <= c->count - rank) {
        move_slots(c, 1, 0, rank - 1, size);
        pop(c, &gone);
    } else {
        move_slots(c, rank - 1, rank, c->count - rank, -size);
        c->total -= size;
        count_removal(c, size, &gone);
    }
    settle_bytes(c, record_bytes, &gone);
    return gone;
}

static bool too_many_bytes(const struct index_channel *c)
{
    return c->expired < c->count &&
           c->bytes - c->expired_bytes > c->space->window.bytes_max;
}

/* What expires by age is marked for the whole namespace at once. */
void index_channel_expire_to(struct index_channel *c, uint32_t to)
{
    const struct index_space *s = c->space;
    uint32_t marked = c->expired;

    if (to < c->count && index_channel_place(c, to) < s->expired_before) {
        marked = to = index_channel_rank(c, s->expired_before - 1);
    }
    if (c->count - to > s->window.events_max) {
        to = c->count - (uint32_t)s->window.events_max;
    }
    if (c->expired < to && (width(c) == 1 || c->bytes <= UINT32_MAX)) {
        c->expired_bytes += record_bytes_of(c, c->expired, to);
        c->expired = to;
    }
    while (width(c) == 2 && (c->expired < to || too_many_bytes(c))) {
        c->expired_bytes += record_bytes_of(c, c->expired, c->expired + 1);
        c->expired++;
    }
    for (; marked < c->expired; marked++) {
        uint64_t place = index_channel_place(c, marked);

        block_set_add(&s->index->marks[INDEX_TO_SCRUB], place);
        block_set_add(&s->index->marks[INDEX_TO_DROP], place);
        c->space->last_expired = larger(s->last_expired, place);
    }
}

/* Give each record as much of all their bytes as any other: what they had one
 * by one was not kept. */
static void widen(struct index_channel *c)
{
    uint64_t each = c->bytes / c->count;
    uint64_t rest = c->bytes % c->count;

    for (uint32_t n = 0; n < c->count; n++) {
        slot(c, n)[1] = (uint32_t)(each * n + rest * n / c->count);
    }
    c->total = (uint32_t)c->bytes;
}

void index_channel_expire_floored(struct index_channel *c)
{
    uint32_t low = 0;

    for (uint32_t high = c->space->floor_count > 0 ? c->count : 0;
         low < high;) {
        uint32_t middle = low + (high - low) / 2;

        if (index_channel_is_floored(c, index_channel_place(c, middle))) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    index_channel_expire_to(c, low);
}

void index_channel_follow(struct index_channel *c)
{
    struct index_channel before = *c;

    c->expired = 0;
    c->expired_bytes = 0;
    if (c->width == width_of(c->space)) {
        return;
    }
    c->width = width_of(c->space);
    c->head = 0;
    c->capacity = own_capacity(c) > c->count ? own_capacity(c) : c->count;
    if (has_ring(c)) {
        c->words.ring =
            alloc_array((size_t)c->capacity * c->width, sizeof(uint32_t));
    }
    for (uint32_t n = 0; n < c->count; n++) {
        slot(c, n)[0] = slot(&before, n)[0];
    }
    if (c->width == 2) {
        widen(c);
    }
    if (has_ring(&before)) {
        free(before.words.ring);
    }
}

bool index_channel_left_by(struct index_channel *c,
                           const struct index_window *w,
                           uint64_t place,
                           uint64_t since)
{
    uint32_t from;
    uint32_t to;

    if (place > since) {
        return false;
    }
    from = index_channel_rank(c, place - 1);
    to = index_channel_rank(c, since);
    return from < to && (to - from > w->events_max ||
                         record_bytes_of(c, from, to) > w->bytes_max);
}

uint32_t index_channel_rank(struct index_channel *c, uint64_t after)
{
    uint32_t low = 0;
    uint32_t high = c->count;

    while (low < high) {
        uint32_t middle = low + (high - low) / 2;

        if (c->base + *slot(c, middle) <= after) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* The records' bytes are known one by one where the window counts them. */
static void check_bytes(struct index_channel *c)
{
    uint64_t bytes = 0;
    uint64_t expired_bytes = 0;

    for (uint32_t n = 0; n < c->count; n++) {
        uint32_t size = record_bytes_of(c, n, n + 1);

        bytes += size;
        expired_bytes += n < c->expired ? size : 0;
    }
    check(width(c) == 1 || bytes == c->bytes);
    check(expired_bytes == c->expired_bytes);
}

void index_channel_check(struct index_channel *c)
{
    const struct index_space *s = c->space;

    check(c->count > 0 && c->count <= c->capacity);
    check(c->capacity >= own_capacity(c));
    /* An eviction passes over a damaged record, and lets it expire. */
    check(index_channel_place(c, 0) >= s->first_place ||
          index_channel_place(c, 0) < s->expired_before);
    for (uint32_t n = 1; n < c->count; n++) {
        check(index_channel_place(c, n - 1) < index_channel_place(c, n));
    }
    check_bytes(c);

    index_channel_expire(c);
    check(c->expired <= c->count);
    check(c->count - c->expired <= s->window.events_max);
    check(c->expired == c->count ||
          index_channel_place(c, c->expired) >= s->expired_before);
    check(width(c) == 1 || c->bytes - c->expired_bytes <= s->window.bytes_max);
    check_bytes(c);
}
