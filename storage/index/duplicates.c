/* SPDX-License-Identifier: Apache-2.0 */
/* Each group is a ring, and a map finds its members by their places. */
#include "storage/index/duplicates.h"

#include "base/alloc.h"
#include "base/container/list.h"
#include "base/event/event.h"
#include "base/event/rank.h"

#include <stdlib.h>

struct duplicate {
    struct map_node node; /* unless it has left */
    struct list ring;
    struct duplicates_event event;
    bool left;
};

static struct duplicate *member_of(struct list *ring)
{
    return list_entry(ring, struct duplicate, ring);
}

static struct duplicate *find(const struct duplicates *d, uint64_t place)
{
    struct map_node *node =
        map_find(&d->by_place, bytes_of(&place, sizeof(place)));

    return node == NULL ? NULL : map_entry(node, struct duplicate, node);
}

static struct duplicate *get(struct duplicates *d,
                             const struct duplicates_event *event)
{
    struct duplicate *m = find(d, event->place);

    if (m == NULL) {
        m = alloc_zero(sizeof(*m));
        m->event = *event;
        list_init(&m->ring);
        map_insert(&d->by_place,
                   &m->node,
                   bytes_of(&m->event.place, sizeof(m->event.place)));
    }
    return m;
}

/* An event that has moved is in its ring once more, as one that has left. That
 * member must not count as being before any other. */
static void note_move(struct duplicate *m)
{
    list_each(node, &m->ring)
    {
        struct duplicate *former = member_of(node);

        if (former->left && former->event.origin == m->event.origin &&
            former->event.sequence == m->event.sequence) {
            former->event.place = UINT64_MAX;
        }
    }
}

void duplicates_link(struct duplicates *d,
                     const struct duplicates_event *a,
                     const struct duplicates_event *b)
{
    struct duplicate *one = get(d, a);
    struct duplicate *other = get(d, b);

    /* An engine may repeat a key without limit, but its events never move. */
    if (event_is_engine(b->sequence) && list_empty(&other->ring)) {
        list_push_back(&one->ring, &other->ring);
        return;
    }
    list_each(node, &one->ring)
    {
        if (node == &other->ring) {
            return;
        }
    }
    list_splice_back(&one->ring, &other->ring);
    list_push_back(&one->ring, &other->ring);
    note_move(one);
    note_move(other);
}

/* A cursor that covers `m` also covers an earlier event of its origin. Without
 * this, a key that an engine keeps repeating would grow its ring for ever. */
static bool is_implied(const struct duplicate *m)
{
    for (struct list *node = m->ring.prev; node != &m->ring;
         node = node->prev) {
        const struct duplicate *other = member_of(node);

        if (other->left && other->event.origin == m->event.origin &&
            other->event.sequence < m->event.sequence) {
            return true;
        }
    }
    return false;
}

static void free_left(struct duplicates *d, struct duplicate *m)
{
    list_remove(&m->ring);
    free(m);
    d->left_count--;
}

void duplicates_leave(struct duplicates *d, uint64_t place)
{
    struct duplicate *m = find(d, place);

    if (m == NULL) {
        return;
    }
    map_remove(&d->by_place, &m->node);
    m->left = true;
    d->left_count++;
    list_each(node, &m->ring)
    {
        if (!member_of(node)->left) {
            if (event_is_engine(m->event.sequence) && is_implied(m)) {
                free_left(d, m);
            }
            return;
        }
    }
    list_each_safe(node, &m->ring)
    {
        free_left(d, member_of(node));
    }
    free_left(d, m);
}

static void leave_visited(struct map_node *node, void *context)
{
    duplicates_leave(context,
                     map_entry(node, struct duplicate, node)->event.place);
}

void duplicates_done(struct duplicates *d)
{
    map_each(&d->by_place, leave_visited, d);
    map_done(&d->by_place);
    *d = (struct duplicates){0};
}

size_t duplicates_group(const struct duplicates *d,
                        uint64_t place,
                        size_t count_max,
                        struct vector_entry *ret)
{
    const struct duplicate *first = find(d, place);
    size_t count = 0;

    for (const struct duplicate *m = first; m != NULL && count < count_max;) {
        ret[count++] =
            (struct vector_entry){m->event.origin, m->event.sequence};
        m = m->ring.next != &first->ring ? member_of(m->ring.next) : NULL;
    }
    return count;
}

static bool covers(const struct vector *v, const struct duplicate *m)
{
    return vector_get(v, m->event.origin) >= m->event.sequence;
}

bool duplicates_is_retired(const struct duplicates *d,
                           uint64_t origin,
                           uint64_t sequence)
{
    size_t at;

    if (!event_is_engine(sequence) || d->current == NULL) {
        return false;
    }
    at = rank_find(d->current, d->current_count, sizeof(origin), 0, origin);
    return at == d->current_count || d->current[at] != origin;
}

static bool share_readers(const struct duplicates *d,
                          const struct duplicates_event *a,
                          const struct duplicates_event *b)
{
    return event_is_engine(a->sequence) == event_is_engine(b->sequence) &&
           duplicates_is_retired(d, a->origin, a->sequence) ==
               duplicates_is_retired(d, b->origin, b->sequence);
}

/* A reader from the past cannot get an event that has left, so it gets the next
 * of the group. */
bool duplicates_hidden(const struct duplicates *d,
                       uint64_t place,
                       const struct vector *visible,
                       const struct vector *after)
{
    const struct duplicate *m = find(d, place);

    if (m == NULL) {
        return false;
    }
    /* Backward, because an earlier event usually decides at once. */
    for (struct list *node = m->ring.prev; node != &m->ring;
         node = node->prev) {
        const struct duplicate *other = member_of(node);

        if (!share_readers(d, &m->event, &other->event)) {
            continue;
        }
        if ((after != NULL && covers(after, other)) ||
            ((after == NULL || !other->left) && other->event.place < place &&
             covers(visible, other))) {
            return true;
        }
    }
    return false;
}
