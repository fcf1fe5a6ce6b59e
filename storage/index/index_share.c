/* SPDX-License-Identifier: Apache-2.0 */
/* What the namespaces hold of the log, which holds most for its share, and
 * which of its channels give way. */
#include "base/check.h"
#include "base/container/map.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "storage/index/index.h"
#include "storage/index/index_winner.h"

/* A large channel holds more than this part of its namespace. */
#define LARGE_PART 22

/* This part is enough in a flood on many channels at the same time. */
#define WIDE_PART 50

/* Large channels give way when they hold more than this together. It is below
 * half because a trim decides only between its steps. */
#define FLOOD_PERCENT 45

/* Busy rooms may hold more, one alone and all together. To evict them from
 * between other events would rewrite those, and leave pages partly empty. */
#define BUSY_ROOM_PERCENT 55
#define BUSY_ROOMS_PERCENT 75

/* A channel is about as large as another if it lacks less than this part. */
#define ALIKE_PART 8

/* One walk ends after this part of the largest channel. */
#define WALK_PART 16

/* Many rooms that hold more than BUSY_ROOMS_PERCENT are no flood if they began
 * within this oldest part of the namespace's events. */
#define WIDE_START_PART 8

/* So many appended bytes for each channel pay for a visit to all channels. */
#define VISIT_BYTES 64

/* The ring has changed, which had that capacity before. */
static void count_ring(struct index *i,
                       struct index_channel *c,
                       uint32_t before)
{
    uint64_t more =
        index_channel_memory(c, c->capacity) - index_channel_memory(c, before);

    i->memory += more;
    c->space->memory += more;
}

void index_share_channel(struct index *i, struct index_channel *c, bool comes)
{
    uint64_t bytes = index_channel_memory(c, c->capacity);

    i->memory += comes ? bytes : -bytes;
    c->space->memory += comes ? bytes : -bytes;
    c->space->channel_count += comes ? 1 : -UINT64_C(1);
}

static void count_gone(struct index *i,
                       struct index_space *s,
                       struct index_channel_gone gone)
{
    i->count -= gone.count;
    i->bytes -= gone.bytes;
    i->deleted_bytes += gone.bytes;
    s->bytes -= gone.bytes;
    s->count -= gone.count;
}

void index_share_add(struct index *i,
                     struct index_channel *c,
                     uint64_t place,
                     uint64_t record_bytes)
{
    uint32_t capacity = c->capacity;
    struct index_channel_gone gone;

    if (c->space->bytes == 0 || place < c->space->from) {
        c->space->from = place;
        c->space->first_place = c->space->bytes == 0
                                    ? place
                                    : smaller(place, c->space->first_place);
    }
    c->space->last_place = larger(c->space->last_place, place);
    gone = index_channel_add(c, place, record_bytes);
    if (gone.count > 0) { /* they are still on disk */
        count_gone(i, c->space, gone);
        c->space->unknown_before =
            larger(c->space->unknown_before, index_channel_place(c, 0));
    }
    if (c->prefix != NULL) {
        index_prefix_add(i, c, place);
    }
    /* Readers apply the age limit. The others must mark what they expire. */
    if (c->count - c->expired > c->space->window.events_max ||
        c->bytes - c->expired_bytes > c->space->window.bytes_max) {
        index_channel_expire(c);
    }
    if (place <= c->space->floors_end) { /* a repaired record */
        index_channel_expire_floored(c);
    }
    if (c->capacity != capacity) {
        count_ring(i, c, capacity);
    }
    i->count++;
    i->bytes += record_bytes;
    c->space->bytes += record_bytes;
    c->space->count++;
}

void index_share_take(struct index *i,
                      struct index_channel *c,
                      uint64_t place,
                      uint64_t record_bytes,
                      bool alone)
{
    uint32_t capacity = c->capacity;

    /* A channel's value may lie before the event. */
    count_gone(i,
               c->space,
               alone || c->space->values != NULL
                   ? index_channel_remove(c, place, record_bytes)
                   : index_channel_drop(c, place, record_bytes));
    if (!alone) {
        index_prefix_drop(i, c, place);
        c->space->last_trimmed = larger(c->space->last_trimmed, place);
    }
    if (c->capacity != capacity) {
        count_ring(i, c, capacity);
    }
}

static uint64_t beside_values(const struct index_space *s)
{
    return s->bytes - smaller(s->bytes, s->values->usage.bytes);
}

bool index_share_rewinds(struct index *i, struct bytes name_space, bool whole)
{
    INDEX_HOLD(i);
    const struct index_space *s = (void *)map_find(&i->spaces, name_space);
    struct index_values *v = s != NULL ? s->values : NULL;

    if (v != NULL && whole) {
        v->stuck_bytes = beside_values(s);
    }
    return v != NULL && beside_values(s) > v->stuck_bytes + v->stuck_bytes / 4;
}

struct heaviest {
    bool in_memory;
    const struct index_space *space;
    uint64_t weight;
};

static void weigh(struct map_node *node, void *context)
{
    const struct index_space *s = map_entry(node, struct index_space, node);
    struct heaviest *h = context;
    uint32_t share = s->window.share > 0 ? s->window.share : 1;
    uint64_t weight = h->in_memory ? s->memory : s->bytes;

    /* Values are never evicted, so they do not count. */
    if (s->values != NULL && s->count > 0) {
        const struct usage_values *kept = &s->values->usage;

        s->values->stuck_bytes =
            smaller(s->values->stuck_bytes, beside_values(s));
        weight -= smaller(weight,
                          h->in_memory ? (weight / s->count + 1) * kept->count
                                       : kept->bytes);
    }
    weight /= share;
    if (weight > 0 && (h->space == NULL || weight > h->weight)) {
        h->space = s;
        h->weight = weight;
    }
}

struct index_heavy index_share_heaviest(struct index *i, bool in_memory)
{
    INDEX_HOLD(i);
    struct heaviest h = {.in_memory = in_memory};

    map_each(&i->spaces, weigh, &h);
    return h.space == NULL
               ? (struct index_heavy){.from = UINT64_MAX}
               : (struct index_heavy){.name_space = h.space->node.key,
                                      .from = h.space->from,
                                      .latest = h.space->values != NULL};
}

void index_share_walked(struct index *i,
                        struct bytes name_space,
                        uint64_t place)
{
    INDEX_HOLD(i);
    struct map_node *node = map_find(&i->spaces, name_space);

    if (node != NULL) {
        struct index_space *s = map_entry(node, struct index_space, node);

        /* A walk passes values, so it may have to begin again. */
        s->from = larger(s->values == NULL ? s->from : s->first_place, place);
        s->first_place = s->values == NULL ? s->from : s->first_place;
    }
}

static uint64_t weight_of(const struct index_channel *c, bool in_memory)
{
    return in_memory && c->count > 0 ? index_channel_memory(c, c->capacity)
                                     : c->bytes;
}

static uint64_t middle_of(struct index_channel *c)
{
    return index_channel_place(c, c->count / 2);
}

/* A large channel whose events are mostly older than those of the largest gives
 * way only when it is about as large, and never if it precedes the flood. */
static bool gives_way(struct index_channel *c, const struct index_cap *cap)
{
    uint64_t weight = c != NULL ? weight_of(c, cap->in_memory) : 0;

    return weight > cap->bytes && middle_of(c) >= cap->since &&
           (weight > cap->largest - cap->largest / ALIKE_PART ||
            middle_of(c) >= cap->last);
}

static void clear_large(struct map_node *node, void *context)
{
    (void)context;
    buffer_clear(&map_entry(node, struct index_space, node)->large);
}

static void list_large(struct map_node *node, void *context)
{
    struct index_channel *c = map_entry(node, struct index_channel, node);
    struct index_space *s = c->space;

    (void)context;
    if (s->values == NULL &&
        (c->bytes > s->bytes / WIDE_PART || c->count > s->count / WIDE_PART)) {
        buffer_blob(&s->large, node->key);
    }
}

/* Only the log thread changes the channels' sizes, so the visit needs no lock.
 */
static struct index_space *review_large(struct index *i, struct bytes name)
{
    uint64_t added = i->bytes + i->deleted_bytes;
    INDEX_HOLD(i);
    struct map_node *node = map_find(&i->spaces, name);

    check(node != NULL); /* index_share_heaviest() has chosen it */
    if (added >= i->listed_bytes) {
        i->listed_bytes = added + VISIT_BYTES * i->channels.count;
        map_each(&i->spaces, clear_large, NULL);
        pthread_mutex_unlock(&i->lock);
        map_each(&i->channels, list_large, NULL);
        (void)index_channel_lock(i);
    }
    return map_entry(node, struct index_space, node);
}

/* The large channels of a namespace. */
struct large {
    struct index_channel *channels[WIDE_PART];
    size_t count;
    struct index_channel *largest;
    uint64_t weight;
    uint64_t event_count;
};

/* Those above `bytes`, unless most of their events precede `cap->since`. Sets
 * `cap->bytes` and `cap->largest`. */
static struct large find_large(struct index *i,
                               const struct index_space *s,
                               uint64_t bytes,
                               struct index_cap *cap)
{
    struct bytes names = buffer_view(&s->large);
    struct large l = {0};

    cap->bytes = larger(bytes, 1);
    cap->largest = 0;
    for (struct bytes name; bytes_take_blob(&names, &name);) {
        struct index_channel *c = (void *)map_find(&i->channels, name);
        uint64_t weight = c != NULL ? weight_of(c, cap->in_memory) : 0;

        if (weight > cap->bytes && middle_of(c) >= cap->since) {
            check(l.count < WIDE_PART);
            l.channels[l.count++] = c;
            l.largest = weight > cap->largest ? c : l.largest;
            cap->largest = larger(cap->largest, weight);
            l.weight += weight;
            l.event_count += c->count;
        }
    }
    return l;
}

/* The latest start of a channel during whose life channels of more than `bytes`
 * in all got most of their events; or 0. Channels that merely follow each other
 * have no such start, or the first of them would stay for ever. */
static uint64_t find_start(const struct large *l,
                           bool in_memory,
                           uint64_t bytes)
{
    uint64_t start = 0;

    for (size_t n = 0; n < l->count; n++) {
        struct index_channel *c = l->channels[n];
        uint64_t from = index_channel_place(c, c->count / WALK_PART);
        uint64_t to = index_channel_place(c, c->count - 1);
        uint64_t weight = 0;

        for (size_t k = 0; k < l->count; k++) {
            uint64_t middle = middle_of(l->channels[k]);

            if (middle >= from && middle <= to) {
                weight += weight_of(l->channels[k], in_memory);
            }
        }
        start = weight > bytes ? larger(start, from) : start;
    }
    return start;
}

struct index_cap index_share_cap(struct index *i,
                                 struct bytes name_space,
                                 uint64_t head,
                                 bool in_memory)
{
    const struct index_space *s = review_large(i, name_space);
    const uint64_t all = in_memory ? s->memory : s->bytes;
    const uint64_t flood = all * FLOOD_PERCENT / 100;
    struct index_cap cap = {.in_memory = in_memory, .from = UINT64_MAX};
    struct large l = find_large(i, s, all / WIDE_PART, &cap);
    uint64_t spared = s->channel_count;
    uint64_t busy_places = 0; /* in which busy rooms begin, from the head */

    cap.since = find_start(&l, in_memory, flood);
    l = find_large(i, s, all / LARGE_PART, &cap);
    if (l.weight <= flood && cap.since > 0) {
        l = find_large(i, s, all / WIDE_PART, &cap);
        busy_places = s->count / WIDE_START_PART;
    }
    if (l.weight <= flood || s->values != NULL) {
        return (struct index_cap){0};
    }
    if (l.weight <= all * BUSY_ROOMS_PERCENT / 100) {
        busy_places = (s->count - l.event_count) / 2;
    }
    cap.last = index_channel_place(l.largest, l.largest->count / WALK_PART);
    if (cap.largest > all * BUSY_ROOM_PERCENT / 100) {
        cap.bytes = all * BUSY_ROOM_PERCENT / 100; /* it gives way alone */
    } else if (busy_places > 0 &&
               cap.last < larger(s->from, head) + busy_places) {
        /* A flood begins behind most other events. A busy room's are among the
         * oldest, so it loses its share when the head goes. */
        return (struct index_cap){0};
    }
    for (size_t n = 0; n < l.count; n++) {
        if (gives_way(l.channels[n], &cap)) {
            spared--;
            cap.from = smaller(cap.from, index_channel_place(l.channels[n], 0));
        }
    }
    return spared > 0 ? cap : (struct index_cap){0};
}

bool index_share_exceeds(struct index *i,
                         const struct index_cap *cap,
                         struct bytes channel)
{
    INDEX_HOLD(i);
    struct index_channel *c = index_channel_find(i, channel);

    return gives_way(c, cap) && index_channel_place(c, 0) >= cap->from;
}

uint64_t index_share_held(struct index *i,
                          struct bytes channel,
                          uint64_t *ret_channels)
{
    INDEX_HOLD(i);
    const struct index_channel *c = (void *)map_find(&i->channels, channel);
    const struct index_space *s =
        c != NULL ? c->space
                  : (void *)map_find(&i->spaces, event_namespace(channel));

    *ret_channels = c != NULL ? 0 : s != NULL ? s->channel_count + 1 : 1;
    return s != NULL ? s->bytes : 0;
}
