/* SPDX-License-Identifier: Apache-2.0 */
/* An item is freed as soon as it is finished, so an event that is stuck keeps
 * nothing of other channels in memory. Gaps have the lane without a name. */
#include "src/node/sink/sink_queue.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/larger.h"
#include "proto/bridge/webhook.h"
#include "src/node/sink/sink_copies.h"

#include <stdlib.h>
#include <string.h>

void sink_queue_init(struct sink_queue *q,
                     const struct vector *cursor,
                     uint64_t seed)
{
    memset(q, 0, sizeof(*q));
    vector_copy(&q->read, cursor);
    vector_copy(&q->cursor, cursor);
    list_init(&q->open);
    list_init(&q->again);
    list_init(&q->ready);
    list_init(&q->blocked);
    list_init(&q->drained);
    list_init(&q->shed);
    map_init(&q->lanes, seed);
    map_init(&q->keyed, seed);
}

static struct sink_item *item_at(struct list *in_lane)
{
    return list_entry(in_lane, struct sink_item, in_lane);
}

static struct sink_lane *lane_at(struct list *in_turn)
{
    return list_entry(in_turn, struct sink_lane, in_turn);
}

/* In a body and in memory, about. */
static size_t size_of(const struct sink_item *item)
{
    return WEBHOOK_EVENT_EXTRA_BYTES + item->event->channel.len +
           item->content_bytes;
}

static bool is_gap(const struct sink_item *item)
{
    return item->event->channel.len == 0;
}

static void free_item(struct sink_queue *q, struct sink_item *item)
{
    q->bytes -= size_of(item);
    q->refilled_bytes -= item->refilled ? size_of(item) : 0;
    q->aside_bytes -= item->aside ? size_of(item) : 0;
    list_remove(&item->in_order);
    list_remove(&item->in_lane);
    sink_copies_release(&q->keyed, item->copies);
    event_unref(item->event);
    free(item->before);
    free(item);
}

static void free_lane(struct map_node *node, void *queue)
{
    struct sink_lane *lane = map_entry(node, struct sink_lane, node);
    struct sink_queue *q = queue;

    list_each_safe(in_lane, &lane->items)
    {
        free_item(q, item_at(in_lane));
    }
    list_remove(&lane->in_turn);
    map_remove(&q->lanes, node);
    free(lane->had);
    free(lane);
}

void sink_queue_done(struct sink_queue *q)
{
    map_each(&q->lanes, free_lane, q);
    map_done(&q->lanes);
    map_done(&q->keyed);
}

/* Put the lane in the list that fits its state, or free it. */
static void settle_lane(struct sink_queue *q, struct sink_lane *lane)
{
    bool empty = list_empty(&lane->items);

    if (empty && lane->had == NULL) {
        free_lane(&lane->node, q);
    } else if (lane->taken_count == 0 && list_empty(&lane->in_turn) &&
               (empty || !item_at(lane->items.next)->held)) {
        list_push_back(empty ? &q->drained : &q->ready, &lane->in_turn);
    }
}

static void have_wait(struct sink_queue *q, struct sink_item *item)
{
    q->waiting_count++;
    q->waiting_bytes += size_of(item);
    settle_lane(q, item->lane);
}

static void end_wait(struct sink_queue *q, const struct sink_item *item)
{
    q->waiting_count--;
    q->waiting_bytes -= size_of(item);
}

static struct sink_lane *lane_of(struct sink_queue *q, struct bytes channel)
{
    struct sink_lane *lane = (void *)map_find(&q->lanes, channel);

    if (lane == NULL) {
        lane = map_add(&q->lanes, sizeof(*lane), channel);
        list_init(&lane->items);
        list_init(&lane->in_turn);
        list_init(&lane->in_shed);
    }
    return lane;
}

static struct sink_item *enter(struct sink_queue *q,
                               struct sink_lane *lane,
                               struct list *order,
                               struct event *event)
{
    struct sink_item *item = alloc_zero(sizeof(*item));

    item->event = event;
    item->content_bytes = event->content.len;
    item->lane = lane;
    item->held = q->holds && order == &q->open && !is_gap(item);
    q->bytes += size_of(item);
    if (list_empty(&lane->items)) {
        list_remove(&lane->in_turn);
    }
    list_push_back(order, &item->in_order);
    list_push_back(&lane->items, &item->in_lane);
    have_wait(q, item);
    return item;
}

static bool covers(const struct vector *v, const struct event *event)
{
    return vector_get(v, event->origin) >= event->sequence;
}

/* `before` is how far the reader of the event had come. */
static struct sink_item *enter_open(struct sink_queue *q,
                                    struct sink_lane *lane,
                                    uint64_t now_ms,
                                    struct event *event,
                                    const struct vector *before)
{
    struct sink_item *item = enter(q, lane, &q->open, event);

    item->number = ++q->last_number;
    item->read_ms = now_ms;
    item->copies = sink_copies_hold(&q->keyed, q->log, event);
    if (is_gap(item) || covers(before, event)) {
        item->before = vector_compact(before);
    }
    if (is_gap(item)) {
        q->gap = q->gap != NULL ? q->gap : item;
    }
    return item;
}

void sink_queue_add(struct sink_queue *q,
                    uint64_t now_ms,
                    struct event *event,
                    const struct vector *at)
{
    if (event != NULL) {
        struct sink_lane *lane = lane_of(q, event->channel);
        struct vector_entry name = {event->origin, event->sequence};

        if (lane->had != NULL) {
            event_unref(event);
        } else {
            (void)enter_open(q, lane, now_ms, event, &q->read);
        }
        if (at == NULL) {
            (void)vector_raise(&q->read, name.origin, name.sequence);
        }
    }
    if (at != NULL) {
        vector_merge(&q->read, at);
    }
}

void sink_queue_add_again(struct sink_queue *q, struct event *event)
{
    (void)enter(q, lane_of(q, event->channel), &q->again, event);
}

void sink_queue_release(struct sink_queue *q, struct sink_item *item)
{
    item->held = false;
    settle_lane(q, item->lane);
}

const struct sink_item *sink_queue_oldest(const struct sink_queue *q)
{
    return list_empty(&q->open)
               ? NULL
               : list_entry(q->open.next, struct sink_item, in_order);
}

static bool has_turn(const struct sink_queue *q, const struct sink_item *item)
{
    if (item->held || (q->closing && item->number > q->taken_number)) {
        return false;
    }
    if (item == q->gap) {
        return q->gap_passes || item == sink_queue_oldest(q);
    }
    return q->gap == NULL || item->number < q->gap->number;
}

const struct sink_item *sink_queue_next(struct sink_queue *q)
{
    list_each_safe(node, &q->ready)
    {
        struct sink_item *item = item_at(lane_at(node)->items.next);

        if (has_turn(q, item)) {
            return item;
        }
        list_remove(node);
        list_push_back(&q->blocked, node);
    }
    return NULL;
}

struct sink_item *sink_queue_behind(const struct sink_item *item)
{
    const struct sink_lane *lane = item->lane;

    return is_gap(item) || lane->taken_count != 1 ||
                   item->in_lane.next == &lane->items ||
                   item_at(item->in_lane.next)->held
               ? NULL
               : item_at(item->in_lane.next);
}

const struct sink_item *sink_queue_newest(struct sink_queue *q)
{
    return item_at(lane_at(q->ready.prev)->items.next);
}

size_t sink_queue_prefer_newest(struct sink_queue *q, size_t count_max)
{
    struct list *newest = q->ready.prev;
    const struct list *items = &lane_at(newest)->items;
    size_t count = 0;

    list_remove(newest);
    list_push_back(q->ready.next, newest);
    for (const struct list *node = items->next;
         node != items && count < count_max;
         node = node->next) {
        count++;
    }
    return count;
}

static void take_item(struct sink_queue *q, struct sink_item *item)
{
    list_remove(&item->lane->in_turn);
    item->lane->taken_count++;
    item->taken = true;
    end_wait(q, item);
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
            struct sink_item *item = item_at(node);

            if (!has_turn(q, item)) {
                break;
            }
            bytes += size_of(item);
            if (count > 0 && (count == count_max || bytes > bytes_max ||
                              is_gap(item) || is_gap(ret[0]))) {
                return count;
            }
            take_item(q, item);
            q->taken_number = larger(q->taken_number, item->number);
            ret[count++] = item;
        }
    }
    return count;
}

void sink_queue_return(struct sink_queue *q, struct sink_item *item)
{
    item->lane->taken_count--;
    item->taken = false;
    have_wait(q, item);
}

static void unblock_gap(struct sink_queue *q)
{
    list_remove(&q->gap->lane->in_turn);
    settle_lane(q, q->gap->lane);
}

static void advance_gap(struct sink_queue *q)
{
    struct sink_item *finished = q->gap;

    q->gap = NULL;
    q->gap_passes = false;
    list_splice_back(&q->ready, &q->blocked);
    list_each(node, &finished->lane->items)
    {
        if (item_at(node)->number > finished->number) {
            q->gap = item_at(node);
            return;
        }
    }
}

void sink_queue_finish(struct sink_queue *q, struct sink_item *item)
{
    struct sink_lane *lane = item->lane;

    if (!item->taken) {
        take_item(q, item);
    }
    if (item == q->gap) {
        advance_gap(q);
    }
    free_item(q, item);
    lane->taken_count--;
    settle_lane(q, lane);
    if (q->gap != NULL && q->gap == sink_queue_oldest(q)) {
        unblock_gap(q);
    }
}

void sink_queue_pass_gap(struct sink_queue *q)
{
    if (q->gap == NULL || q->gap_passes) {
        return;
    }
    list_each(node, &q->blocked)
    {
        if (lane_at(node) != q->gap->lane) {
            q->gap_passes = true;
            unblock_gap(q);
            return;
        }
    }
}

static void exclude(const struct sink_queue *q,
                    struct vector *v,
                    const struct sink_item *item)
{
    if (item->before != NULL) {
        vector_limit(v, item->before);
    }
    if (!is_gap(item)) {
        sink_copies_exclude(q->log, item->copies, item->event, v);
    }
}

uint32_t sink_queue_digest(const struct event *e)
{
    return (uint32_t)(e->key_digest != 0
                          ? e->key_digest
                          : hash_seeded(e->channel, e->sequence));
}

void sink_queue_passed(const struct sink_queue *q,
                       struct vector *at,
                       struct buffer *except)
{
    vector_copy(at, &q->read);
    list_each(node, &q->shed)
    {
        struct sink_lane *lane = list_entry(node, struct sink_lane, in_shed);

        if (except->len < except->cap) {
            buffer_u32(except, (uint32_t)hash_checksum(lane->node.key));
        } else {
            vector_limit(at, lane->had);
        }
    }
    list_each(node, &q->open)
    {
        struct sink_item *item = list_entry(node, struct sink_item, in_order);

        if (except->len < except->cap && !is_gap(item) &&
            (!item->held || item->refilled)) {
            buffer_u32(except, sink_queue_digest(item->event));
        } else {
            exclude(q, at, item);
        }
    }
}

const struct vector *sink_queue_cursor(struct sink_queue *q)
{
    struct vector at;

    sink_queue_passed(q, &at, &(struct buffer){.cap = 0});
    vector_merge(&at, &q->cursor);
    vector_copy(&q->cursor, &at);
    return &q->cursor;
}

/* A shed lane counts against the queue's size, as it may have no item. */
static size_t shed_bytes(const struct vector *had)
{
    return had != NULL ? sizeof(struct sink_lane) + vector_bytes(had) : 0;
}

static void set_had(struct sink_queue *q,
                    struct sink_lane *lane,
                    const struct vector *had,
                    uint64_t place)
{
    q->bytes += shed_bytes(had) - shed_bytes(lane->had);
    free(lane->had);
    lane->had = had != NULL ? vector_compact(had) : NULL;
    lane->place = place;
    list_remove(&lane->in_shed);
    if (had != NULL) {
        list_push_back(&q->shed, &lane->in_shed);
    }
}

void sink_queue_shed(struct sink_queue *q, struct sink_lane *lane)
{
    bool first = list_empty(&q->shed) || q->shed.next == &lane->in_shed;
    size_t position = 0;
    bool freed = false;
    struct vector had;

    vector_copy(&had, lane->had != NULL ? lane->had : &q->read);
    list_each_safe(node, &lane->items)
    {
        struct sink_item *item = item_at(node);

        if (position++ >= lane->taken_count + first && item->number > 0 &&
            !is_gap(item)) {
            exclude(q, &had, item);
            end_wait(q, item);
            free_item(q, item);
            freed = true;
        }
    }
    if (freed) {
        set_had(q, lane, &had, 0);
    }
}

void sink_queue_reread(struct sink_queue *q, struct bytes channel)
{
    if (map_find(&q->lanes, channel) == NULL) {
        sink_queue_refilled(q, lane_of(q, channel), &(struct vector){0}, 0);
    }
}

void sink_queue_set_aside(struct sink_queue *q, struct sink_item *item)
{
    if (!item->aside && q->aside_bytes < SINK_QUEUE_ASIDE_BYTES_MAX) {
        q->refilled_bytes -= item->refilled ? size_of(item) : 0;
        q->aside_bytes += size_of(item);
        item->refilled = false;
        item->aside = true;
    }
}

struct sink_lane *sink_queue_drained(struct sink_queue *q)
{
    return list_empty(&q->drained) ||
                   q->refilled_bytes >= SINK_QUEUE_REFILL_BYTES_MAX
               ? NULL
               : lane_at(q->drained.next);
}

bool sink_queue_refill(struct sink_queue *q,
                       struct sink_lane *lane,
                       uint64_t now_ms,
                       struct event *event)
{
    struct sink_item *item;

    if (event->channel.len > 0 && !covers(&q->read, event)) {
        event_unref(event);
        return false;
    }
    item = enter_open(q, lane_of(q, event->channel), now_ms, event, lane->had);
    item->refilled = true;
    q->refilled_bytes += size_of(item);
    return true;
}

void sink_queue_refilled(struct sink_queue *q,
                         struct sink_lane *lane,
                         const struct vector *at,
                         uint64_t place)
{
    set_had(q, lane, at, place);
    list_remove(&lane->in_turn);
    settle_lane(q, lane);
}
