/* SPDX-License-Identifier: Apache-2.0 */
/* A queue for each origin, and a merge of their heads. */
#include "src/node/commit/holdback.h"

#include "base/alloc.h"
#include "base/event/order.h"
#include "base/larger.h"

#include <stdlib.h>

struct queue {
    struct list node;
    struct list batches;
    uint64_t origin;
    bool waits;        /* its head does */
    uint64_t missing;  /* an origin of its `after`; 0: none */
    uint64_t since_ms; /* when the head began to wait */
};

static struct queue *queue_of(struct list *node)
{
    return list_entry(node, struct queue, node);
}

static struct batch *batch_of(struct list *node)
{
    return list_entry(node, struct batch, node);
}

static struct queue *find(const struct holdback *h, uint64_t origin)
{
    list_each(node, &h->queues)
    {
        if (queue_of(node)->origin == origin &&
            !list_empty(&queue_of(node)->batches)) {
            return queue_of(node);
        }
    }
    return NULL;
}

static struct batch *take_out(struct holdback *h, struct batch *batch)
{
    list_remove(&batch->node);
    if (batch->discharged > 0) {
        h->held_bytes -= batch->discharged;
        batch_charge(batch);
    }
    return batch;
}

static void empty_queue(struct holdback *h, struct queue *q)
{
    while (!list_empty(&q->batches)) {
        batch_unref(take_out(h, batch_of(q->batches.next)));
    }
}

/* Between calls, no queue is empty. */
static void free_empty_queues(struct holdback *h)
{
    list_each_safe(node, &h->queues)
    {
        if (list_empty(&queue_of(node)->batches)) {
            list_remove(node);
            free(queue_of(node));
        }
    }
}

void holdback_init(struct holdback *h)
{
    *h = (struct holdback){0};
    list_init(&h->queues);
    list_init(&h->engine);
}

void holdback_clear(struct holdback *h)
{
    list_each(node, &h->queues)
    {
        empty_queue(h, queue_of(node));
    }
    free_empty_queues(h);
    batch_unref_all(&h->engine);
    h->may_go = false;
}

/* Replication asks for what follows the log, so a second copy replaces whole
 * batches. Two peers' stand-ins may end at different events, so whatever
 * follows the predecessor of the new batch goes. */
static void drop_after(struct holdback *h, struct queue *q, uint64_t sequence)
{
    struct list *node = q->batches.prev;

    while (node != &q->batches) {
        struct batch *b = batch_of(node);

        node = node->prev;
        if (b->event_count == 0) {
            continue;
        }
        if (b->events[0]->sequence <= sequence) {
            return;
        }
        batch_unref(take_out(h, b));
    }
}

void holdback_add(struct holdback *h, struct batch *batch)
{
    struct queue *q;

    if (batch_is_engine(batch)) {
        list_push_back(&h->engine, &batch->node);
        return;
    }
    h->may_go = true;
    q = find(h, batch->origin);
    if (q == NULL) {
        q = alloc_zero(sizeof(*q));
        q->origin = batch->origin;
        list_init(&q->batches);
        list_push_back(&h->queues, &q->node);
    }
    if (q->waits && batch->event_count > 0) {
        drop_after(h, q, batch->events[0]->predecessor);
    }
    list_push_back(&q->batches, &batch->node);
}

static struct batch *take_head(struct holdback *h, struct queue *q)
{
    struct batch *batch = take_out(h, batch_of(q->batches.next));

    q->waits = false;
    free_empty_queues(h);
    return batch;
}

struct batch *holdback_take_skip(struct holdback *h)
{
    if (!list_empty(&h->engine) && batch_of(h->engine.next)->skip_to > 0) {
        return batch_of(list_pop_front(&h->engine));
    }
    list_each(node, &h->queues)
    {
        if (batch_of(queue_of(node)->batches.next)->skip_to > 0) {
            return take_head(h, queue_of(node));
        }
    }
    return NULL;
}

/* A stand-in cannot be split, so it is exempt if its first event is. */
static bool is_exempt(const struct batch *b)
{
    const struct event *first = b->events[0];

    return first->sequence <= b->exempt_to ||
           (first->gone && first->predecessor < b->exempt_to);
}

/* The first origin of which the log lacks something that `b` follows; 0. */
static uint64_t lacking(const struct batch *b, const struct holdback_log *log)
{
    for (size_t i = 0; b->after != NULL && i < b->after->count; i++) {
        const struct vector_entry *e = &b->after->entries[i];

        if (log->position(log->context, e->origin) < e->sequence) {
            return e->origin;
        }
    }
    return 0;
}

/* An origin whose next event is on its way and may be older than `b`; 0. */
static uint64_t expected(const struct holdback *h,
                         const struct batch *b,
                         const struct holdback_log *log)
{
    for (size_t i = 0; b->expected != NULL && i < b->expected->count; i++) {
        const struct vector_entry *e = &b->expected->entries[i];

        if (find(h, e->origin) == NULL &&
            log->position(log->context, e->origin) <
                smaller(e->sequence, b->events[0]->sequence)) {
            return e->origin;
        }
    }
    return 0;
}

/* Decide whether `b`, the head of the queue, has to wait. */
static void look_at_head(struct holdback *h,
                         struct queue *q,
                         const struct batch *b,
                         const struct holdback_log *log,
                         uint64_t now_ms)
{
    uint64_t wait_ms = event_origin_copies(q->origin) == 1
                           ? HOLDBACK_EXPECT_MS
                           : HOLDBACK_EXPECT_COPIES_MS;

    q->since_ms = q->waits ? q->since_ms : now_ms;
    q->missing = is_exempt(b) ? 0 : lacking(b, log);
    q->waits = q->missing != 0;
    if (q->waits || now_ms < h->expects_from_ms || expected(h, b, log) == 0) {
        return;
    }
    q->waits = now_ms - q->since_ms < wait_ms;
    if (!q->waits) {
        h->expects_from_ms = now_ms + HOLDBACK_EXPECT_AGAIN_MS;
    }
}

/* The position of an unknown origin is the floor. Its first stand-in must not
 * be cut there: the log would report a loss to cursors with a lower floor. */
static bool begins_origin(const struct batch *b,
                          const struct holdback_log *log,
                          uint64_t position)
{
    return b->event_count > 0 && b->events[0]->predecessor == 0 &&
           b->events[0]->sequence > position &&
           position == log->position(log->context, VECTOR_FLOOR);
}

/* The head of the queue if it can be stored now; NULL. Drops what the log has,
 * or what does not follow from it. */
static struct batch *ready_head(struct holdback *h,
                                struct queue *q,
                                const struct holdback_log *log,
                                uint64_t now_ms)
{
    uint64_t position = log->position(log->context, q->origin);

    while (!list_empty(&q->batches)) {
        struct batch *b = batch_of(q->batches.next);

        if (b->skip_to > 0) {
            q->waits = false;
            return NULL;
        }
        if (begins_origin(b, log, position) || batch_begin_after(b, position)) {
            look_at_head(h, q, b, log, now_ms);
            return q->waits ? NULL : b;
        }
        batch_unref(take_out(h, b));
    }
    return NULL;
}

/* Those at the front were taken off the intake in an earlier turn. */
static void discharge(struct holdback *h, struct queue *q)
{
    for (struct list *node = q->batches.prev;
         node != &q->batches && batch_of(node)->discharged == 0;
         node = node->prev) {
        h->held_bytes += batch_of(node)->bytes;
        batch_discharge(batch_of(node));
    }
}

/* No events are ready: each queue begins with a skip, or waits. */
static void hold(struct holdback *h, uint64_t now_ms)
{
    h->may_go = false;
    list_each(node, &h->queues)
    {
        struct queue *q = queue_of(node);

        if (list_empty(&q->batches)) {
            continue;
        }
        if (!q->waits) {
            h->may_go = true;
            continue;
        }
        discharge(h, q);
        if (h->held_bytes > HOLDBACK_BYTES_MAX ||
            now_ms - q->since_ms >= HOLDBACK_MS_MAX) {
            empty_queue(h, q);
        }
    }
    free_empty_queues(h);
}

/* Several readers and peers may send the same records, in batches that overlap.
 * A skip at the front is for the next turn. */
static struct batch *take_engine(struct holdback *h,
                                 const struct holdback_log *log)
{
    while (!list_empty(&h->engine) && batch_of(h->engine.next)->skip_to == 0) {
        struct batch *b = batch_of(list_pop_front(&h->engine));

        if (batch_begin_after(b, log->position(log->context, b->origin))) {
            return b;
        }
        batch_unref(b);
    }
    return NULL;
}

struct batch *holdback_take(struct holdback *h,
                            const struct holdback_log *log,
                            uint64_t now_ms)
{
    struct queue *oldest = NULL;
    uint64_t first = UINT64_MAX;
    uint64_t second = UINT64_MAX;
    struct batch *batch;

    list_each(node, &h->queues)
    {
        batch = ready_head(h, queue_of(node), log, now_ms);
        if (batch != NULL) {
            uint64_t sequence = batch->events[0]->sequence;

            second = smaller(second, larger(first, sequence));
            oldest = sequence <= first ? queue_of(node) : oldest;
            first = smaller(first, sequence);
        }
    }
    if (oldest == NULL) {
        hold(h, now_ms);
        return take_engine(h, log);
    }
    h->may_go = true;
    batch = batch_of(oldest->batches.next);
    /* Within one millisecond, sequences of two nodes say nothing about time. */
    second |= UINT16_MAX;
    second = is_exempt(batch) ? smaller(second, larger(first, batch->exempt_to))
                              : second;
    if (batch->events[batch->event_count - 1]->sequence > second) {
        free_empty_queues(h);
        return batch_split(batch, second);
    }
    return take_head(h, oldest);
}

/* An origin that has nothing here is the cause, if there is one. Otherwise the
 * queues wait for each other. */
uint64_t holdback_missing(const struct holdback *h, uint64_t now_ms)
{
    uint64_t missing = 0;

    list_each(node, &h->queues)
    {
        const struct queue *q = queue_of(node);

        if (!h->may_go && q->waits && q->missing != 0 &&
            now_ms - q->since_ms >= ORDER_PATIENCE_MS) {
            missing = q->missing;
            if (find(h, missing) == NULL) {
                break;
            }
        }
    }
    return missing;
}
