/* SPDX-License-Identifier: Apache-2.0 */
/* What the namespaces hold of the log, and which holds most for its share. */
#include "base/container/map.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "storage/index/index.h"
#include "storage/index/index_winner.h"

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
