/* SPDX-License-Identifier: Apache-2.0 */
/* What the channels and namespaces hold of the log, and which namespace holds
 * most for its share. */
#include "base/container/map.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index.h"
#include "storage/index/index_channel.h"

void index_share_ring(struct index *i, struct index_channel *c, uint32_t before)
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
    uint64_t weight = (h->in_memory ? s->memory : s->bytes) / share;

    if (weight > 0 && (h->space == NULL || weight > h->weight)) {
        h->space = s;
        h->weight = weight;
    }
}

struct index_heavy index_share_heaviest(struct index *i, bool in_memory)
{
    HOLD(&i->lock);
    struct heaviest h = {.in_memory = in_memory};

    map_each(&i->spaces, weigh, &h);
    return h.space == NULL
               ? (struct index_heavy){.from = UINT64_MAX}
               : (struct index_heavy){.name_space = h.space->node.key,
                                      .from = h.space->from};
}

void index_share_walked(struct index *i,
                        struct bytes name_space,
                        uint64_t place)
{
    HOLD(&i->lock);
    struct map_node *node = map_find(&i->spaces, name_space);

    if (node != NULL) {
        struct index_space *s = map_entry(node, struct index_space, node);

        s->from = larger(s->from, place);
    }
}

uint64_t index_share_held(struct index *i,
                          struct bytes channel,
                          uint64_t *ret_channels)
{
    HOLD(&i->lock);
    const struct index_channel *c = (void *)map_find(&i->channels, channel);
    const struct index_space *s =
        c != NULL ? c->space
                  : (void *)map_find(&i->spaces, event_namespace(channel));

    *ret_channels = c != NULL ? 0 : s != NULL ? s->channel_count + 1 : 1;
    return s != NULL ? s->bytes : 0;
}

uint64_t index_count(struct index *i)
{
    HOLD(&i->lock);

    return i->count;
}

uint64_t index_bytes(struct index *i)
{
    HOLD(&i->lock);

    return i->bytes;
}

uint64_t index_memory(struct index *i)
{
    HOLD(&i->lock);

    return i->memory;
}

struct index_visit {
    void (*visit)(const struct index_channel_stat *stat, void *context);
    void *context;
};

static void visit_channel(struct map_node *node, void *context)
{
    struct index_channel *c = map_entry(node, struct index_channel, node);
    const struct index_visit *v = context;
    struct index_channel_stat stat = {
        .channel = node->key,
        .bytes = c->bytes,
    };

    index_channel_expire(c);
    if (c->expired == c->count) {
        return;
    }
    stat.count = c->count - c->expired;
    stat.first_place = index_channel_place(c, c->expired);
    stat.last_place = index_channel_place(c, c->count - 1);
    v->visit(&stat, v->context);
}

void index_each(struct index *i,
                void (*visit)(const struct index_channel_stat *stat,
                              void *context),
                void *context)
{
    HOLD(&i->lock);
    struct index_visit v = {.visit = visit, .context = context};

    map_each(&i->channels, visit_channel, &v);
}
