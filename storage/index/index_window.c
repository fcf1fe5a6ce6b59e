/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of windows and floors. A channel's expired events are a function of
 * both, so each change recomputes them for the affected namespaces. */
#include "storage/index/index_window.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "storage/index/index_winner.h"

#include <stdlib.h>

static void follow(struct map_node *node, void *context)
{
    struct index *i = context;
    struct index_channel *c = map_entry(node, struct index_channel, node);

    if (c->space->revision != i->revision) {
        return;
    }
    index_share_channel(i, c, false);
    index_channel_follow(c);
    index_share_channel(i, c, true);
    index_channel_expire_floored(c);
}

/* Have the next follow() visit the channels of `s`. True: it has any. */
static bool revise(struct index *i, struct index_space *s)
{
    s->revision = i->revision;
    s->keeps_sizes = i->keeps_sizes || s->window.bytes_max < INDEX_UNLIMITED;
    for (size_t n = 0; n < s->floor_count; n++) {
        s->keeps_sizes |= s->floors[n].window.bytes_max < INDEX_UNLIMITED;
    }
    return s->channel_count > 0;
}

void index_window_set(struct index *i,
                      const struct index_change *changes,
                      size_t count)
{
    INDEX_HOLD(i);
    bool any_channel = false;

    i->revision++;
    for (size_t n = 0; n < count; n++) {
        struct index_space *s = index_channel_space(i, changes[n].name_space);

        if (changes[n].revives && s->values != NULL) {
            index_winner_clear(s); /* its expired winners were released */
        }
        index_winner_configure(s, &changes[n].window);
        s->window = changes[n].window;
        if (s->window.latest) {
            s->window.events_max = s->window.bytes_max = INDEX_UNLIMITED;
        }
        s->expired_before = changes[n].expired_before;
        any_channel |= revise(i, s);
    }
    if (any_channel) {
        map_each(&i->channels, follow, i);
    }
}

bool index_window_is_latest(struct index *i, struct bytes channel)
{
    INDEX_HOLD(i);

    return index_channel_space(i, event_namespace(channel))->values != NULL;
}

static void clear_floors(struct map_node *node, void *context)
{
    struct index_space *s = map_entry(node, struct index_space, node);

    if (s->floor_count > 0) {
        s->floor_count = s->floors_end = 0;
        (void)revise(context, s);
    }
}

void index_window_floors(struct index *i,
                         const struct index_floor *floors,
                         size_t count)
{
    INDEX_HOLD(i);

    i->revision++;
    map_each(&i->spaces, clear_floors, i);
    i->floors = alloc_array_resize(i->floors, count + 1, sizeof(*floors));
    for (size_t n = 0; n < count; n++) {
        struct index_space *s = index_channel_space(i, floors[n].name_space);

        i->floors[n] = floors[n];
        i->floors[n].name_space = s->node.key;
        s->floors = &i->floors[n - s->floor_count];
        s->floor_count++;
        s->floors_end = larger(s->floors_end, floors[n].last_place);
        (void)revise(i, s);
    }
    map_each(&i->channels, follow, i);
}

const struct index_floor *index_window_floor(const struct index *i, size_t n)
{
    return &i->floors[n];
}

uint64_t index_window_aged_before(struct index *i, struct bytes name_space)
{
    INDEX_HOLD(i);
    const struct index_space *s = index_channel_space(i, name_space);
    uint64_t place = s->expired_before;

    for (size_t n = 0; n < s->floor_count; n++) {
        place = larger(place, s->floors[n].expired_before);
    }
    return place;
}

uint64_t index_window_first_engine(struct index *i, struct bytes name_space)
{
    INDEX_HOLD(i);

    return index_channel_space(i, name_space)->first_engine;
}

static void revise_any(struct map_node *node, void *context)
{
    (void)revise(context, map_entry(node, struct index_space, node));
}

void index_window_keep_sizes(struct index *i, bool keep)
{
    INDEX_HOLD(i);

    if (i->keeps_sizes != keep) {
        i->keeps_sizes = keep;
        i->revision++;
        map_each(&i->spaces, revise_any, i);
        map_each(&i->channels, follow, i);
    }
}

void index_window_mark(struct index *i, enum index_task task, uint64_t place)
{
    INDEX_HOLD(i);

    block_set_add(&i->marks[task], place);
}

uint64_t index_window_marked(struct index *i,
                             enum index_task task,
                             uint64_t from)
{
    INDEX_HOLD(i);

    return block_set_next(&i->marks[task], from);
}

void index_window_unmark(struct index *i,
                         enum index_task task,
                         uint64_t from,
                         uint64_t until)
{
    INDEX_HOLD(i);

    block_set_remove(&i->marks[task], from, until);
}

/* The channel "/a" is not below the prefix "/a/". */
uint64_t index_window_nearest(struct index *i,
                              struct bytes name_space,
                              uint64_t from,
                              bool back)
{
    char prefix[UINT8_MAX + 2] = "/";
    size_t len = smaller(name_space.len, UINT8_MAX);

    memcpy(prefix + 1, name_space.data, len);
    prefix[len + 1] = '/';
    return (back ? larger : smaller)(
        index_prefix_nearest(i, bytes_of(prefix, len + 1), from, back),
        index_prefix_nearest(i, bytes_of(prefix, len + 2), from, back));
}

static uint64_t clamp(struct index *i, struct bytes name_space, uint64_t from)
{
    INDEX_HOLD(i);
    const struct index_space *s = index_channel_space(i, name_space);

    return from > s->last_place ? UINT64_MAX : larger(from, s->first_place);
}

uint64_t index_window_next(struct index *i,
                           struct bytes name_space,
                           uint64_t from)
{
    from = clamp(i, name_space, from);
    return from == UINT64_MAX
               ? from
               : index_window_nearest(i, name_space, from, false);
}

void index_window_mark_aged(struct index *i,
                            struct bytes name_space,
                            uint64_t from,
                            uint64_t until)
{
    from = larger(from, 1);
    while (name_space.len > 0 && from < until &&
           (from = index_window_nearest(i, name_space, from, false)) < until) {
        index_window_mark(i, INDEX_TO_SCRUB, from);
        index_window_mark(i, INDEX_TO_DROP, from);
        from += BLOCK_SET_PLACES - from % BLOCK_SET_PLACES;
    }
}

/* A channel lists all of its places, unless they span more than 2^32. */
static bool lists_all(struct index *i, struct bytes pattern, uint64_t from)
{
    return pattern.data[pattern.len - 1] != '/' &&
           index_before(i, pattern, UINT64_MAX) <= from + UINT32_MAX;
}

void index_window_mark_pattern(struct index *i,
                               enum index_task task,
                               struct bytes pattern,
                               uint64_t first_place)
{
    uint64_t place = larger(first_place, 1);
    const bool listed = lists_all(i, pattern, place);

    while (listed ? index_on_disk(i, pattern, place - 1, &place, 1) == 1
                  : (place = index_prefix_nearest(i, pattern, place, false)) !=
                        UINT64_MAX) {
        struct index_erased_run run;

        if (index_erased_find(i, pattern, place, &run)) {
            place = run.end;
        } else {
            index_window_mark(i, task, place);
            place += BLOCK_SET_PLACES - place % BLOCK_SET_PLACES;
        }
    }
}

static void add_name(struct map_node *node, void *context)
{
    struct bytes **next = context;

    *(*next)++ = node->key;
}

struct bytes *index_window_names(struct index *i, size_t *ret_count)
{
    INDEX_HOLD(i);
    struct bytes *names = alloc_array(i->spaces.count + 1, sizeof(*names));
    struct bytes *next = names;

    map_each(&i->spaces, add_name, (void *)&next);
    *ret_count = i->spaces.count;
    return names;
}
