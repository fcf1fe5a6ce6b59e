/* SPDX-License-Identifier: Apache-2.0 */
/* A channel's items are never divided between two batches. */
#include "src/node/sink/sink_batch.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "base/moment.h"
#include "src/node/sink/sink_event.h"

#include <stdlib.h>
#include <string.h>

/* Fewer failures are not worth reading a channel's events again. */
#define SHED_FAILURES_MIN 3

#define TURN_BITS 44
#define RANK_MAX 0xfffff

void sink_batch_init(struct sink_batches *all, struct sink_queue *queue)
{
    *all = (struct sink_batches){.queue = queue};
    list_init(&all->first_tries);
    list_init(&all->failed);
    heap_init(&all->waiting);
    heap_init(&all->due);
}

void sink_batch_done(struct sink_batches *all)
{
    heap_done(&all->waiting);
    heap_done(&all->due);
    list_splice_back(&all->failed, &all->first_tries);
    list_each_safe(node, &all->failed)
    {
        free(sink_batch_at(node));
    }
}

static struct sink_batch *new_batch(struct list *list, size_t capacity)
{
    struct sink_batch *b = alloc_zero(
        alloc_size(sizeof(*b), capacity, sizeof(struct sink_item *)));

    heap_node_init(&b->turn);
    list_push_back(list, &b->node);
    return b;
}

static void leave_turn(struct sink_batches *all, struct sink_batch *b)
{
    heap_remove(b->due ? &all->due : &all->waiting, &b->turn);
    b->due = false;
}

static void free_batch(struct sink_batches *all, struct sink_batch *b)
{
    leave_turn(all, b);
    list_remove(&b->node);
    free(b);
}

struct sink_batch *sink_batch_take(struct sink_batches *all,
                                   size_t count_max,
                                   size_t bytes_max)
{
    size_t capacity = smaller(count_max, all->queue->waiting_count);
    struct sink_batch *b = new_batch(&all->first_tries, capacity);

    b->count = sink_queue_take(all->queue, capacity, bytes_max, b->items);
    return b;
}

struct sink_batch *sink_batch_take_event(struct sink_batches *all,
                                         const struct event *event)
{
    struct sink_queue *q = all->queue;
    const struct sink_item *next;

    if (sink_queue_next(q) == NULL) {
        return NULL;
    }
    (void)sink_queue_prefer_newest(q, 1);
    next = sink_queue_next(q);
    return next->event == event ? sink_batch_take(all, 1, SIZE_MAX) : NULL;
}

struct sink_batch *sink_batch_before(const struct sink_batches *all,
                                     const struct event *event)
{
    list_each(node, &all->failed)
    {
        struct sink_batch *b = sink_batch_at(node);
        const struct sink_item *next = sink_queue_behind(b->items[0]);

        if (next != NULL && next->event == event && !sink_batch_in_flight(b)) {
            return b;
        }
    }
    return NULL;
}

void sink_batch_finish(struct sink_batches *all, struct sink_batch *b)
{
    for (size_t i = 0; i < b->count; i++) {
        sink_queue_finish(all->queue, b->items[i]);
    }
    free_batch(all, b);
}

bool sink_batch_is_lone(const struct sink_batch *b)
{
    return b->items[0]->lane == b->items[b->count - 1]->lane;
}

bool sink_batch_in_flight(const struct sink_batch *b)
{
    return b->turn.slot == HEAP_NO_SLOT;
}

static bool any_sends(const struct list *batches, struct bytes channel)
{
    list_each(node, batches)
    {
        const struct sink_batch *b = sink_batch_at(node);

        for (size_t i = 0; sink_batch_in_flight(b) && i < b->count; i++) {
            if (bytes_equal(b->items[i]->event->channel, channel)) {
                return true;
            }
        }
    }
    return false;
}

bool sink_batch_sends(const struct sink_batches *all, struct bytes channel)
{
    return any_sends(&all->first_tries, channel) ||
           any_sends(&all->failed, channel);
}

static void trim(struct sink_batches *all, struct sink_batch *b, size_t count)
{
    while (b->count > count) {
        sink_queue_return(all->queue, b->items[--b->count]);
    }
}

/* Where the items of the channel at `index` begin. */
static size_t lane_start(const struct sink_batch *b, size_t index)
{
    while (index > 0 && b->items[index - 1]->lane == b->items[index]->lane) {
        index--;
    }
    return index;
}

/* Move the items from `start` on to a new failed batch. */
static struct sink_batch *cut(struct sink_batches *all,
                              struct sink_batch *b,
                              size_t start)
{
    struct sink_batch *part = new_batch(&all->failed, b->count - start);

    part->past = b->past;
    part->count = b->count - start;
    memcpy(part->items,
           b->items + start,
           part->count * sizeof(struct sink_item *));
    b->count = start;
    return part;
}

/* The newest events get the first retry: they have had the least to do with
 * failures that began earlier. */
void sink_batch_defer(struct sink_batches *all,
                      struct sink_batch *b,
                      size_t parts,
                      uint64_t due_ms)
{
    if (sink_batch_is_lone(b)) {
        trim(all, b, larger(b->count / parts, 1));
        parts = 1;
    }
    for (; parts > 0 && b->count > 0; parts--) {
        size_t start = lane_start(b, b->count * (parts - 1) / parts);

        if (start == 0 && parts > 1) {
            start = b->items[0]->lane->taken_count % b->count;
        }
        heap_insert(&all->waiting, &cut(all, b, start)->turn, due_ms++);
    }
    free_batch(all, b);
}

/* The less often its channel has failed alone, the likelier is a success. */
static void make_due(struct sink_batches *all, struct sink_batch *b)
{
    uint64_t rank = smaller(b->past.lone_failures, RANK_MAX);

    leave_turn(all, b);
    b->due = true;
    heap_insert(&all->due, &b->turn, (rank << TURN_BITS) + all->turns++);
}

static struct sink_batch *first_of(const struct heap *heap)
{
    return list_entry(heap_first(heap), struct sink_batch, turn);
}

uint64_t sink_batch_due_ms(struct sink_batches *all, uint64_t now_ms)
{
    const struct heap_node *next;

    while ((next = heap_first(&all->waiting)) != NULL && next->due <= now_ms) {
        make_due(all, first_of(&all->waiting));
    }
    if (all->due.count > 0) {
        return now_ms;
    }
    return next != NULL ? next->due : MOMENT_NEVER;
}

bool sink_batch_untried(const struct sink_batches *all)
{
    return all->due.count > 0 && first_of(&all->due)->past.lone_failures == 0;
}

struct sink_batch *sink_batch_retry(struct sink_batches *all,
                                    size_t count_max,
                                    bool probe)
{
    struct sink_batch *b = first_of(&all->due);
    size_t start = lane_start(b, b->count - 1);

    while (!probe && start > 0 &&
           b->count - lane_start(b, start - 1) <= count_max) {
        start = lane_start(b, start - 1);
    }
    if (start > 0) {
        make_due(all, b);
        b = cut(all, b, start);
    }
    leave_turn(all, b);
    trim(all, b, count_max);
    return b;
}

static bool is_erased(const struct sink_item *item,
                      const struct erasure_table *erasures)
{
    return item->event->blank == EVENT_NOT_BLANK &&
           erasure_table_covers_event(erasures, item->event);
}

bool sink_batch_has_erased(const struct sink_batch *b,
                           const struct erasure_table *erasures)
{
    for (size_t i = 0; i < b->count; i++) {
        if (is_erased(b->items[i], erasures)) {
            return true;
        }
    }
    return false;
}

static void handle_erased(struct sink_queue *q,
                          struct list *items,
                          const struct erasure_table *erasures,
                          bool nullify)
{
    list_each_safe(node, items)
    {
        struct sink_item *item = list_entry(node, struct sink_item, in_order);

        if (item->taken || !is_erased(item, erasures)) {
            continue;
        }
        if (nullify) {
            struct event *erased = item->event;

            item->event = sink_event_null(erased);
            event_unref(erased);
        } else {
            sink_queue_finish(q, item);
        }
    }
}

bool sink_batch_erase(struct sink_batches *all,
                      const struct erasure_table *erasures,
                      bool latest)
{
    bool dissolved = false;

    list_each_safe(node, &all->failed)
    {
        struct sink_batch *b = sink_batch_at(node);

        if (!sink_batch_in_flight(b) && sink_batch_has_erased(b, erasures)) {
            trim(all, b, 0);
            free_batch(all, b);
            dissolved = true;
        }
    }
    handle_erased(all->queue, &all->queue->open, erasures, latest);
    handle_erased(all->queue, &all->queue->again, erasures, false);
    return dissolved;
}

void sink_batch_wake(struct sink_batches *all)
{
    while (all->waiting.count > 0) {
        make_due(all, first_of(&all->waiting));
    }
}

void sink_batch_shed(struct sink_batches *all, bool every)
{
    list_each(node, &all->failed)
    {
        const struct sink_batch *b = sink_batch_at(node);

        if (!every && b->past.failures < SHED_FAILURES_MIN) {
            continue;
        }
        for (size_t i = 0; i < b->count; i += b->items[i]->lane->taken_count) {
            sink_queue_shed(all->queue, b->items[i]->lane);
            if (b->past.lone_failures > 0) {
                sink_queue_set_aside(all->queue, b->items[i]);
            }
        }
    }
}
