/* SPDX-License-Identifier: Apache-2.0 */
/* An item stays in its lane until it is finished; those taken are its first. */
#include "src/node/sink/sink_queue.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "proto/bridge/webhook.h"

#include <stdlib.h>
#include <string.h>

struct sink_lane {
    struct map_node node; /* by channel */
    struct list items;
    struct list in_ready;
    size_t taken_count;
};

void sink_queue_init(struct sink_queue *q,
                     const struct vector *cursor,
                     uint64_t seed)
{
    memset(q, 0, sizeof(*q));
    vector_copy(&q->cursor, cursor);
    list_init(&q->open);
    list_init(&q->held);
    list_init(&q->again);
    list_init(&q->ready);
    map_init(&q->lanes, seed);
}

static struct sink_item *first_of(const struct list *order)
{
    return list_empty(order)
               ? NULL
               : list_entry(order->next, struct sink_item, in_order);
}

/* In a body and in memory, about. */
static size_t size_of(const struct sink_item *item)
{
    const struct event *e = item->event;

    return WEBHOOK_EVENT_EXTRA_BYTES + (e != NULL
                                            ? e->channel.len + e->content.len
                                            : vector_bytes(item->at));
}

static bool is_gap(const struct sink_item *item)
{
    return item->event != NULL && item->event->channel.len == 0;
}

static void free_item(struct sink_queue *q, struct sink_item *item)
{
    q->bytes -= size_of(item);
    list_remove(&item->in_order);
    event_unref(item->event);
    free(item->at);
    free(item);
}

static void free_lane(struct map_node *node, void *lanes)
{
    map_remove(lanes, node);
    free(node);
}

void sink_queue_done(struct sink_queue *q)
{
    list_splice_back(&q->open, &q->held);
    list_splice_back(&q->open, &q->again);
    while (!list_empty(&q->open)) {
        free_item(q, first_of(&q->open));
    }
    map_each(&q->lanes, free_lane, &q->lanes);
    map_done(&q->lanes);
}

static void settle_lane(struct sink_queue *q, struct sink_lane *lane)
{
    if (list_empty(&lane->items)) {
        free_lane(&lane->node, &q->lanes);
    } else if (lane->taken_count == 0 && list_empty(&lane->in_ready)) {
        list_push_back(&q->ready, &lane->in_ready);
    }
}

static void have_wait(struct sink_queue *q, struct sink_item *item)
{
    q->waiting_count++;
    q->waiting_bytes += size_of(item);
    settle_lane(q, item->lane);
}

static void enter_lane(struct sink_queue *q, struct sink_item *item)
{
    item->lane = (void *)map_find(&q->lanes, item->event->channel);
    if (item->lane == NULL) {
        item->lane =
            map_add(&q->lanes, sizeof(*item->lane), item->event->channel);
        list_init(&item->lane->items);
        list_init(&item->lane->in_ready);
    }
    list_push_back(&item->lane->items, &item->in_lane);
    have_wait(q, item);
}

/* Pass what is finished, and open what no gap holds back. */
static void advance(struct sink_queue *q)
{
    for (;;) {
        struct sink_item *oldest = first_of(&q->open);
        struct sink_item *next = first_of(&q->held);

        if (oldest != NULL && oldest->finished) {
            if (oldest->at != NULL) {
                vector_merge(&q->cursor, oldest->at);
            } else {
                (void)vector_raise(
                    &q->cursor, oldest->event->origin, oldest->event->sequence);
            }
            free_item(q, oldest);
        } else if (next != NULL &&
                   (oldest == NULL || (!is_gap(oldest) && !is_gap(next)))) {
            list_remove(&next->in_order);
            list_push_back(&q->open, &next->in_order);
            if (next->event != NULL) {
                enter_lane(q, next);
            }
        } else {
            return;
        }
    }
}

void sink_queue_add(struct sink_queue *q,
                    uint64_t now_ms,
                    struct event *event,
                    const struct vector *at)
{
    struct list *order = list_empty(&q->held) ? &q->open : &q->held;
    struct sink_item *item = alloc_zero(sizeof(*item));

    if (event == NULL && !list_empty(order)) {
        struct sink_item *last =
            list_entry(order->prev, struct sink_item, in_order);

        if (last->event == NULL) {
            free_item(q, last); /* this one says more */
        }
    }
    item->event = event;
    item->at = at != NULL ? vector_compact(at) : NULL;
    item->number = ++q->last_number;
    item->read_ms = now_ms;
    item->finished = event == NULL;
    q->bytes += size_of(item);
    list_push_back(&q->held, &item->in_order);
    advance(q);
}

void sink_queue_add_again(struct sink_queue *q, struct event *event)
{
    struct sink_item *item = alloc_zero(sizeof(*item));

    item->event = event;
    q->bytes += size_of(item);
    list_push_back(&q->again, &item->in_order);
    enter_lane(q, item);
}

static bool is_shut_out(const struct sink_queue *q,
                        const struct sink_item *item)
{
    return q->closing && item->number > q->taken_number;
}

const struct sink_item *sink_queue_next(struct sink_queue *q)
{
    list_each_safe(node, &q->ready)
    {
        struct sink_lane *lane = list_entry(node, struct sink_lane, in_ready);
        struct sink_item *item =
            list_entry(lane->items.next, struct sink_item, in_lane);

        if (!is_shut_out(q, item)) {
            return item;
        }
        list_remove(node);
    }
    return NULL;
}

const struct sink_item *sink_queue_oldest(const struct sink_queue *q)
{
    return first_of(&q->open);
}

size_t sink_queue_take(struct sink_queue *q,
                       size_t count_max,
                       size_t bytes_max,
                       struct sink_item **ret)
{
    const struct sink_item *next;
    size_t count = 0;
    size_t bytes = 0;

    while ((next = sink_queue_next(q)) != NULL) {
        list_each(node, &next->lane->items)
        {
            struct sink_item *item =
                list_entry(node, struct sink_item, in_lane);

            bytes += size_of(item);
            if (count > 0 &&
                (count == count_max || bytes > bytes_max || is_gap(item) ||
                 is_gap(ret[0]) || is_shut_out(q, item))) {
                return count;
            }
            list_remove(&item->lane->in_ready);
            item->lane->taken_count++;
            q->waiting_count--;
            q->waiting_bytes -= size_of(item);
            q->taken_number = larger(q->taken_number, item->number);
            ret[count++] = item;
        }
    }
    return count;
}

void sink_queue_return(struct sink_queue *q, struct sink_item *item)
{
    item->lane->taken_count--;
    have_wait(q, item);
}

void sink_queue_finish(struct sink_queue *q, struct sink_item *item)
{
    list_remove(&item->in_lane);
    item->lane->taken_count--;
    settle_lane(q, item->lane);
    item->finished = true;
    if (item->number == 0) {
        free_item(q, item);
    }
    advance(q);
}
