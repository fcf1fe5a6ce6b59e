/* SPDX-License-Identifier: Apache-2.0 */
/* Which events each node counts as lost, and that it hides no intact one. */
#include "tests/sim/cluster_check.h"
#include "tests/sim/cluster_store.h"

#include <inttypes.h>

static void mark_left(const struct check *c, struct check_event *e, size_t node)
{
    if ((e->absent >> node & 1) == 0 &&
        !disk_holds(&c->world->nodes[node].disk, e->origin, e->sequence)) {
        e->absent |= 1u << node;
    }
    e->left |= 1u << node;
    e->skipped |= ~e->had & 1u << node;
    e->deleted |= (e->had >> node & 1) != 0;
}

static void raise_left(struct check *c, size_t node, const struct vector *low)
{
    size_t at = 0;

    for (size_t i = 0; i < low->count; i++) {
        const struct vector_entry *to = &low->entries[i];
        size_t first;
        size_t end;
        const struct check_origin *o =
            check_between(c,
                          to->origin,
                          vector_get_next(&c->left[node], &at, to->origin),
                          to->sequence,
                          &first,
                          &end);

        for (; first < end; first++) {
            struct check_event *e = &c->events[o->events[first]];

            mark_left(c, e, node);
        }
    }
    vector_merge(&c->left[node], low);
}

/* A blank stand-in says nothing about the events before it. */
static void mark_replaced(struct check *c, size_t node)
{
    const struct disk *d = &c->world->nodes[node].disk;

    for (size_t i = 0; d->any_gone && i < d->count; i++) {
        const struct disk_record *r = &d->records[i];
        const struct check_origin *o;
        size_t first;
        size_t end;

        if (!r->gone || r->blank == EVENT_NOT_BLANK) {
            continue;
        }
        o = check_between(
            c, r->origin, r->predecessor, r->sequence, &first, &end);
        for (; first < end; first++) {
            struct check_event *e = &c->events[o->events[first]];

            mark_left(c, e, node);
            if (e->replaced_at[node] == 0) {
                e->replaced_at[node] = (uint32_t)c->event_count;
            }
        }
    }
}

static void mark_breaks(struct check *c, size_t node)
{
    const struct disk *d = &c->world->nodes[node].disk;

    for (const struct log_break *b = d->breaks; b < d->breaks + d->break_count;
         b++) {
        size_t first;
        size_t end;
        const struct check_origin *o =
            check_between(c, b->origin, b->after, b->until, &first, &end);

        for (; first < end; first++) {
            struct check_event *e = &c->events[o->events[first]];

            mark_left(c, e, node);
        }
    }
}

/* Whether only the low-water mark or a break could keep readers from an event.
 * A move writes an event again that a trim has deleted while it was pending. */
static bool is_readable(struct check *c,
                        size_t node,
                        const struct disk_record *r)
{
    const struct check_event *e;

    if (r->damaged || r->gone || r->blank != EVENT_NOT_BLANK) {
        return false;
    }
    e = check_find(c, r->origin, r->sequence);
    return e == NULL ||
           (e->version == 0 &&
            ((e->absent & ~e->skipped & ~e->damaged) >> node & 1) == 0);
}

/* Readers get no event that the log counts as lost, except a value. So it must
 * not count an intact one, or all other checks would excuse that event. */
static void check_nothing_hidden(struct check *c, size_t node)
{
    const struct disk *d = &c->world->nodes[node].disk;

    for (const struct disk_record *r = d->records; r < d->records + d->count;
         r++) {
        if (disk_counts_lost(d, r->origin, r->sequence) &&
            is_readable(c, node, r)) {
            check_wrong(c,
                        "node %zu hides the intact event %" PRIx64 "/%" PRIx64,
                        node,
                        r->origin,
                        r->sequence);
        }
    }
}

/* What leaves a log while it is pending may be there again once it is safe; who
 * was told in between was told the truth. */
void check_trimmed(struct check *c, size_t node)
{
    check_nothing_hidden(c, node);
    mark_breaks(c, node);
    raise_left(c, node, &c->world->nodes[node].disk.low);
    raise_left(c, node, &c->world->nodes[node].disk.base.evicted);
    mark_replaced(c, node);
    vector_merge(&c->left_ever, &c->left[node]);
}

bool check_has_left(const struct check *c,
                    size_t node,
                    const struct check_event *e)
{
    return (e->left >> node & 1) != 0 ||
           disk_counts_lost(
               &c->world->nodes[node].disk, e->origin, e->sequence);
}
