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
#define LARGE_PART 1024

/* A cap must free this part, which pays for a walk through the whole log. */
#define CAPPED_PART 16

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
    c->space->last_evicted = 0; /* the next trim may take earlier places */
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

static uint64_t event_weight(const struct index_channel *c, bool in_memory)
{
    return in_memory ? c->width * sizeof(uint32_t)
                     : larger(c->bytes / larger(c->count, 1), 1);
}

/* How many events the channel loses. It always keeps its newest. */
static uint32_t count_over(const struct index_channel *c,
                           const struct index_cap *cap)
{
    return c == NULL
               ? 0
               : c->count -
                     (uint32_t)smaller(
                         c->count,
                         cap->bytes / event_weight(c, cap->in_memory) + 1);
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
    if (s->values == NULL && (c->bytes > s->bytes / LARGE_PART ||
                              c->count > s->count / LARGE_PART)) {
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

/* Evictions continue towards the end of the log before they return to the
 * channels that they have passed. */
struct index_cap index_share_cap(struct index *i,
                                 struct bytes name_space,
                                 bool in_memory)
{
    struct index_space *s = review_large(i, name_space);
    const uint64_t all = in_memory ? s->memory : s->bytes;
    struct index_cap cap = {in_memory, all, UINT64_MAX, 0};
    struct index_channel *large[2 * LARGE_PART];
    struct bytes names = buffer_view(&s->large);
    uint64_t ahead = UINT64_MAX;
    uint64_t spared = s->channel_count;
    size_t count = 0;

    for (struct bytes name; bytes_take_blob(&names, &name);) {
        check(count < (size_t)2 * LARGE_PART);
        large[count] = (void *)map_find(&i->channels, name);
        count += large[count] != NULL;
    }
    /* The cap ends one step lower, to treat similar channels alike. */
    for (uint64_t freed = 0; freed <= all / CAPPED_PART;
         cap.bytes = cap.bytes * 3 / 4) {
        if (cap.bytes <= all / LARGE_PART || s->values != NULL) {
            return (struct index_cap){0};
        }
        freed = 0;
        for (size_t n = 0; n < count; n++) {
            freed +=
                count_over(large[n], &cap) * event_weight(large[n], in_memory);
        }
    }
    for (size_t n = 0; n < count; n++) {
        uint32_t over = count_over(large[n], &cap);

        if (over > 0) {
            uint64_t first = index_channel_place(large[n], 0);

            spared--;
            ahead = first >= s->large_from ? smaller(ahead, first) : ahead;
            cap.from = smaller(cap.from, first);
            cap.last =
                larger(cap.last, index_channel_place(large[n], over - 1));
        }
    }
    s->large_from = cap.from = ahead < UINT64_MAX ? ahead : cap.from;
    return spared > 0 ? cap : (struct index_cap){0};
}

bool index_share_exceeds(struct index *i,
                         const struct index_cap *cap,
                         struct bytes channel,
                         uint64_t place)
{
    INDEX_HOLD(i);
    struct index_channel *c = index_channel_find(i, channel);
    uint32_t over = count_over(c, cap);

    return over > 0 && index_channel_place(c, 0) >= cap->from &&
           place <= index_channel_place(c, over - 1);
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
