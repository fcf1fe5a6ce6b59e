/* SPDX-License-Identifier: Apache-2.0 */
/* The index: a map of channels, and one of the namespaces that bound their
 * windows. A channel's window is brought up to date when the channel is looked
 * at, so that time passing costs nothing for those that nobody asks for. */
#include "storage/index/index.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "storage/index/index_winner.h"

#include <stdlib.h>

static struct index_space *new_space(struct index *i, struct bytes name)
{
    struct index_space *s = alloc_zero(sizeof(*s) + name.len);

    s->index = i;
    s->first_engine = UINT64_MAX;
    buffer_init(&s->large, SIZE_MAX / 4);
    s->keeps_sizes = i->keeps_sizes;
    s->window = (struct index_window){.events_max = INDEX_UNLIMITED,
                                      .bytes_max = INDEX_UNLIMITED};
    if (name.len > 0) {
        memcpy(s->name, name.data, name.len);
    }
    return s;
}

struct index *index_new(uint64_t seed)
{
    struct index *i = alloc_zero(sizeof(*i));

    map_init(&i->channels, seed);
    map_init(&i->spaces, seed);
    map_init(&i->prefixes, seed);
    map_init(&i->erased.patterns, seed);
    i->block_space = new_space(i, bytes_of(NULL, 0));
    i->seed = seed;
    list_init(&i->latest.spaces);
    pthread_mutex_init(&i->lock, NULL);
    return i;
}

static void free_channel(struct map_node *node, void *context)
{
    struct index_channel *c = map_entry(node, struct index_channel, node);

    index_prefix_leave(context, c);
    index_channel_free(c);
}

static void free_space(struct map_node *node, void *context)
{
    (void)context;
    buffer_done(&map_entry(node, struct index_space, node)->large);
    free(map_entry(node, struct index_space, node));
}

void index_free(struct index *i)
{
    if (i == NULL) {
        return;
    }
    while (!list_empty(&i->latest.spaces)) {
        index_winner_clear(
            list_entry(i->latest.spaces.next, struct index_values, node)
                ->space);
    }
    free(i->latest.candidates);
    free(i->latest.ended.entries);
    map_each(&i->channels, free_channel, i);
    map_done(&i->channels);
    map_done(&i->prefixes);
    key_table_done(&i->groups);
    free(i->block_space);
    map_each(&i->spaces, free_space, NULL);
    map_done(&i->spaces);
    pthread_mutex_destroy(&i->lock);
    free(i->floors);
    index_erased_done(i);
    for (size_t n = 0; n < INDEX_TASKS; n++) {
        block_set_done(&i->marks[n]);
    }
    free(i);
}

struct index_space *index_channel_space(struct index *i, struct bytes name)
{
    struct map_node *node;
    struct index_space *s = i->last_space;

    if (s != NULL && bytes_equal(s->node.key, name)) {
        return s;
    }
    node = map_find(&i->spaces, name);
    if (node != NULL) {
        i->last_space = map_entry(node, struct index_space, node);
        return i->last_space;
    }
    s = new_space(i, name);
    map_insert(&i->spaces, &s->node, bytes_of(s->name, name.len));
    return s;
}

/* The channel with its window as it is now; NULL: unknown. */
static struct index_channel *find_channel(struct index *i, struct bytes name)
{
    struct index_channel *c = index_channel_find(i, name);

    if (c != NULL) {
        index_channel_expire(c);
    }
    return c;
}

static struct index_channel *add_channel(struct index *i,
                                         struct bytes name,
                                         uint64_t place)
{
    struct index_channel *c;

    check(name.len > 0);
    c = index_channel_new(
        index_channel_space(i, event_namespace(name)), name, place);
    map_insert(&i->channels, &c->node, bytes_of(c->name, name.len));
    index_share_channel(i, c, true);
    index_prefix_join(i, c);
    if (i->losses != NULL) {
        loss_table_pin(i->losses, name, true);
    }
    return c;
}

void index_add(struct index *i,
               struct bytes channel,
               uint64_t place,
               uint64_t record_bytes,
               bool of_engine)
{
    INDEX_HOLD(i);
    struct index_channel *c = index_channel_find(i, channel);

    if (c == NULL) {
        c = add_channel(i, channel, place);
    }
    if (of_engine) {
        c->space->first_engine = smaller(c->space->first_engine, place);
    }
    index_share_add(i, c, place, record_bytes);
}

static void drop_empty(struct index *i, struct index_channel *c)
{
    if (c->count > 0 || c->winner != NULL) {
        return;
    }
    if (i->losses != NULL) {
        loss_table_pin(i->losses, c->node.key, false);
    }
    index_share_channel(i, c, false);
    index_prefix_leave(i, c);
    i->last_channel = NULL;
    map_remove(&i->channels, &c->node);
    index_channel_free(c);
}

/* Take out a place, with those before it unless `alone`, and the channel when
 * it is empty then. */
static void take_out(struct index *i,
                     struct bytes channel,
                     uint64_t place,
                     uint64_t record_bytes,
                     bool alone)
{
    INDEX_HOLD(i);
    struct index_channel *c = find_channel(i, channel);

    if (c == NULL) {
        return;
    }
    if (c->space->values != NULL) {
        index_winner_leave(c, place);
    }
    index_share_take(i, c, place, record_bytes, alone);
    drop_empty(i, c);
}

void index_drop_first(struct index *i,
                      struct bytes channel,
                      uint64_t place,
                      uint64_t record_bytes)
{
    take_out(i, channel, place, record_bytes, false);
}

void index_pin_losses(struct index *i, struct loss_table *losses)
{
    check(i->count == 0);
    i->losses = losses;
}

void index_remove(struct index *i,
                  struct bytes channel,
                  uint64_t place,
                  uint64_t record_bytes)
{
    index_erased_uncount(i, channel, place);
    take_out(i, channel, place, record_bytes, true);
}

static size_t copy_places(struct index_channel *c,
                          uint32_t from,
                          uint64_t *ret_places,
                          size_t max)
{
    size_t count = c->count - from;

    if (count > max) {
        count = max;
    }
    for (size_t n = 0; n < count; n++) {
        ret_places[n] = index_channel_place(c, from + (uint32_t)n);
    }
    return count;
}

size_t index_after(struct index *i,
                   struct bytes channel,
                   uint64_t after,
                   uint64_t *ret_places,
                   size_t max)
{
    const struct index_range range = {
        .after = after, .since = UINT64_MAX, .until = UINT64_MAX};
    struct index_lost lost;

    return index_read(i, channel, &range, ret_places, max, &lost);
}

size_t index_read(struct index *i,
                  struct bytes channel,
                  const struct index_range *range,
                  uint64_t *ret_places,
                  size_t max,
                  struct index_lost *ret_lost)
{
    INDEX_HOLD(i);
    struct index_channel *c = find_channel(i, channel);
    uint32_t from;
    uint32_t head;
    uint32_t until;

    *ret_lost = (struct index_lost){0};
    if (c == NULL) {
        return 0;
    }
    from = index_channel_rank(c, range->after);
    head = index_channel_keeps_none(c->space)
               ? index_channel_rank(c, range->since)
               : c->expired;
    until = index_channel_rank(c, range->until);
    head = head < until ? head : until;
    if (from < head) {
        ret_lost->count = head - from;
        ret_lost->place = index_channel_place(c, head - 1);
        from = head;
    }
    return copy_places(c, from, ret_places, max);
}

size_t index_on_disk(struct index *i,
                     struct bytes channel,
                     uint64_t after,
                     uint64_t *ret_places,
                     size_t max)
{
    INDEX_HOLD(i);
    struct index_channel *c = find_channel(i, channel);

    return c == NULL
               ? 0
               : copy_places(c, index_channel_rank(c, after), ret_places, max);
}

uint64_t index_before(struct index *i, struct bytes channel, uint64_t before)
{
    INDEX_HOLD(i);
    struct index_channel *c = find_channel(i, channel);
    uint32_t rank = c == NULL ? 0 : index_channel_rank(c, before - 1);

    return rank == 0 ? 0 : index_channel_place(c, rank - 1);
}

bool index_has(struct index *i, struct bytes channel, uint64_t place)
{
    uint64_t found;

    return index_on_disk(i, channel, place - 1, &found, 1) == 1 &&
           found == place;
}

/* Where the last `n` in the window begin. */
static uint32_t last_from(const struct index_channel *c, uint64_t n)
{
    return c->count - c->expired > n ? c->count - (uint32_t)n : c->expired;
}

size_t index_last(struct index *i,
                  struct bytes channel,
                  uint64_t *ret_places,
                  size_t max)
{
    INDEX_HOLD(i);
    struct index_channel *c = find_channel(i, channel);

    return c == NULL ? 0 : copy_places(c, last_from(c, max), ret_places, max);
}

uint64_t index_nth_last(struct index *i, struct bytes channel, uint64_t n)
{
    INDEX_HOLD(i);
    struct index_channel *c = find_channel(i, channel);

    check(n > 0);
    return c == NULL || c->expired == c->count
               ? 0
               : index_channel_place(c, last_from(c, n));
}

static enum event_state state_of(struct index_channel *c,
                                 uint64_t place,
                                 uint64_t since)
{
    if (c->space->values != NULL) {
        return index_winner_state(c, place);
    }
    if (index_channel_keeps_none(c->space)) {
        return EVENT_UNRETAINED;
    }
    if (c->expired < c->count && place >= index_channel_place(c, c->expired)) {
        return EVENT_RETAINED;
    }
    return index_channel_left_by(c, &c->space->window, place, since) ||
                   (place <= since && index_channel_is_floored(c, place))
               ? EVENT_EXPIRED_BEFORE
               : EVENT_EXPIRED;
}

void index_expire_before(struct index *i,
                         struct bytes name_space,
                         uint64_t place)
{
    INDEX_HOLD(i);
    struct index_space *s = index_channel_space(i, name_space);

    s->expired_before = larger(s->expired_before, place);
}

uint64_t index_expired_before(struct index *i, struct bytes name_space)
{
    INDEX_HOLD(i);
    const struct index_space *s = index_channel_space(i, name_space);

    return index_channel_keeps_none(s)
               ? INDEX_UNLIMITED
               : larger(s->expired_before, s->first_place);
}

enum event_state index_state(struct index *i,
                             struct bytes channel,
                             uint64_t place,
                             uint64_t since)
{
    INDEX_HOLD(i);
    struct index_channel *c = find_channel(i, channel);

    check(place > 0);
    return c == NULL ? EVENT_EXPIRED : state_of(c, place, since);
}

uint64_t index_count(struct index *i)
{
    INDEX_HOLD(i);

    return i->count;
}

uint64_t index_bytes(struct index *i)
{
    INDEX_HOLD(i);

    return i->bytes;
}

uint64_t index_memory(struct index *i)
{
    INDEX_HOLD(i);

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
    INDEX_HOLD(i);
    struct index_visit v = {.visit = visit, .context = context};

    map_each(&i->channels, visit_channel, &v);
}
