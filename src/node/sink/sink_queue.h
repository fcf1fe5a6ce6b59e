/* SPDX-License-Identifier: Apache-2.0 */
/* What a sink has read and its cursor has not passed. Events leave by channel:
 * while some of a channel are taken, no others of it are. They may be finished
 * in any order, and the cursor follows the oldest that is not. A gap leaves
 * alone, behind all before it and before all behind it. */
#ifndef NODE_SINK_SINK_QUEUE_H
#define NODE_SINK_SINK_QUEUE_H

#include "base/container/list.h"
#include "base/container/map.h"
#include "base/event/event.h"
#include "base/event/vector.h"

/* Above it no more is read: the log is the queue. */
#define SINK_QUEUE_BYTES_MAX ((size_t)8 << 20)

struct sink_lane;

struct sink_item {
    struct list in_order;
    struct list in_lane;
    struct sink_lane *lane;
    struct event *event; /* NULL: it only moves the cursor */
    struct vector *at;   /* where that is behind it; NULL: at the event */
    uint64_t number;     /* from 1; 0: it was parked, and has no turn */
    uint64_t read_ms;
    bool finished;
};

struct sink_queue {
    struct vector cursor;
    struct list open;  /* in the order of the log, as the next */
    struct list held;  /* from a gap on, or behind one that is open */
    struct list again; /* that were parked */
    struct map lanes;
    struct list ready; /* lanes with events, of which none is taken */
    size_t bytes;
    size_t waiting_count; /* in lanes and not taken */
    size_t waiting_bytes;
    uint64_t last_number;
    uint64_t taken_number; /* the highest that ever was */
    bool closing; /* none above that is taken: all that was sent is passed */
};

void sink_queue_init(struct sink_queue *q,
                     const struct vector *cursor,
                     uint64_t seed);
void sink_queue_done(struct sink_queue *q);

/* The next of the log: an event, which is taken over; a gap, with the cursor
 * behind it; or a cursor alone. */
void sink_queue_add(struct sink_queue *q,
                    uint64_t now_ms,
                    struct event *event,
                    const struct vector *at);

/* One that was parked; taken over. */
void sink_queue_add_again(struct sink_queue *q, struct event *event);

/* The one that would be taken first, and the one that holds the cursor; NULL.
 */
const struct sink_item *sink_queue_next(struct sink_queue *q);
const struct sink_item *sink_queue_oldest(const struct sink_queue *q);

/* Take as many as fit, one at least if there is a next; returns how many. */
size_t sink_queue_take(struct sink_queue *q,
                       size_t count_max,
                       size_t bytes_max,
                       struct sink_item **ret);

/* One that was taken waits again: the last of those first. */
void sink_queue_return(struct sink_queue *q, struct sink_item *item);

/* One that was taken needs nothing more, and may be freed by this. */
void sink_queue_finish(struct sink_queue *q, struct sink_item *item);

#endif
