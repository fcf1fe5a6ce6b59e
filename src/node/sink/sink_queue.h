/* SPDX-License-Identifier: Apache-2.0 */
/* The events that a sink has read and not yet delivered, in one lane for each
 * channel. While some events of a lane are taken, no others of it can be. They
 * may be finished in any order, and the cursor stays before all that are not.
 *
 * A gap is taken alone, after the events before it and before those after it.
 *
 * An event that is *held* (sink_hold.h) cannot be taken, nor can those behind
 * it in its lane.
 *
 * A lane that cannot deliver may be *shed*: it frees its waiting events,
 * ignores new ones and remembers only where they begin in the log. Once it is
 * empty, the caller *refills* it from there, a page at a time, until it has
 * caught up with the other lanes.
 *
 * The `null` for a value that has ended has that value's identifier, which the
 * reader has already passed. While it is unfinished, the cursor stays where the
 * reader was before it, from where a replay gives it again. */
#ifndef NODE_SINK_SINK_QUEUE_H
#define NODE_SINK_SINK_QUEUE_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/container/map.h"
#include "base/event/event.h"
#include "base/event/vector.h"

/* Above these sizes no more is read: the log is the queue. */
#define SINK_QUEUE_BYTES_MAX ((size_t)8 << 20)
#define SINK_QUEUE_REFILL_BYTES_MAX ((size_t)4 << 20)

/* Events that block their channel have this much room of their own. */
#define SINK_QUEUE_ASIDE_BYTES_MAX ((size_t)32 << 20)

struct shard_lookup;
struct sink_copies_held;

struct sink_lane {
    struct map_node node; /* by channel */
    struct list items;    /* those that are taken come first */
    struct list in_turn;  /* in `ready`, `blocked` or `drained`, or in none */
    struct list in_shed;
    size_t taken_count;
    struct vector *had; /* if shed: later events are only in the log */
    uint64_t place;     /* where to read them; 0: not known */
};

struct sink_item {
    struct list in_order;
    struct list in_lane;
    struct sink_lane *lane;
    struct event *event;
    struct sink_copies_held *copies; /* if it is open and has a key */

    size_t content_bytes;  /* on entry, as an erasure may replace the event */
    struct vector *before; /* of a gap or an ended value: the cursor's limit */
    uint64_t number;       /* from 1; 0: a parked event, which has no turn */
    uint64_t read_ms;
    bool taken;
    bool named; /* by sink_call_name() */
    bool refilled;
    bool aside;
    bool held;

    /* For sink_hold.c. */
    bool timed;       /* `due_ms` is set */
    uint8_t question; /* from 1; 0: none yet */
    uint16_t question_index;
    int64_t due_ms;
};

struct sink_queue {
    const struct shard_lookup *log; /* for duplicates; may be NULL */
    bool holds;                     /* events from the log begin held */

    struct vector read;   /* how far the log has been read */
    struct vector cursor; /* as of the last sink_queue_cursor() */
    struct list open;     /* items, by number */
    struct list again;    /* items that were parked */
    struct map lanes;
    struct map keyed;      /* the `copies` of items */
    struct list ready;     /* lanes with events, of which none is taken */
    struct list blocked;   /* the same, but their turn has not come */
    struct list drained;   /* shed lanes without events */
    struct list shed;      /* all shed lanes */
    struct sink_item *gap; /* the first that is unfinished, or NULL */
    bool gap_passes;       /* it need not wait for earlier events */
    size_t bytes;
    size_t refilled_bytes; /* of those */
    size_t aside_bytes;    /* of the rest */
    size_t waiting_count;  /* in lanes and not taken */
    size_t waiting_bytes;
    uint64_t last_number;
    uint64_t taken_number; /* the highest that ever was */
    bool closing; /* none above that is taken: all that was sent is passed */
};

void sink_queue_init(struct sink_queue *q,
                     const struct vector *cursor,
                     uint64_t seed);
void sink_queue_done(struct sink_queue *q);

/* Add the next of the log: an event, which the queue then owns; a gap, with the
 * cursor after it; or a cursor alone. */
void sink_queue_add(struct sink_queue *q,
                    uint64_t now_ms,
                    struct event *event,
                    const struct vector *at);

/* Add an event that was parked; the queue then owns it. */
void sink_queue_add_again(struct sink_queue *q, struct event *event);

/* Whether the caller must stop reading the log. */
static inline bool sink_queue_full(const struct sink_queue *q)
{
    return q->bytes - q->refilled_bytes - q->aside_bytes >=
           SINK_QUEUE_BYTES_MAX;
}

/* The item that would be taken first, and the oldest unfinished one; or NULL.
 */
const struct sink_item *sink_queue_next(struct sink_queue *q);
const struct sink_item *sink_queue_oldest(const struct sink_queue *q);

/* The waiting event behind an event that is taken alone, or NULL. */
struct sink_item *sink_queue_behind(const struct sink_item *item);

/* The first item of the lane that became ready last. The queue must have a next
 * item. */
const struct sink_item *sink_queue_newest(struct sink_queue *q);

/* Make the lane that became ready last the next to be taken. Returns how many
 * items it has, up to `count_max`. The queue must have a next item. */
size_t sink_queue_prefer_newest(struct sink_queue *q, size_t count_max);

/* Take as many as fit, one at least if there is a next; returns how many. The
 * items of one lane are adjacent. */
size_t sink_queue_take(struct sink_queue *q,
                       size_t count_max,
                       size_t bytes_max,
                       struct sink_item **ret);

/* A held item may be taken from now on. */
void sink_queue_release(struct sink_queue *q, struct sink_item *item);

/* A taken item waits again. Return the last of a lane first. */
void sink_queue_return(struct sink_queue *q, struct sink_item *item);

/* An item, taken or not, needs nothing more, and is freed. */
void sink_queue_finish(struct sink_queue *q, struct sink_item *item);

/* All events before the gap are failing. If other channels wait behind the gap,
 * let it go first. */
void sink_queue_pass_gap(struct sink_queue *q);

/* Compute the cursor, which never moves back. This visits every item. */
const struct vector *sink_queue_cursor(struct sink_queue *q);

/* The same, but pass the shed lanes and the events that are no longer held, as
 * long as `except` has room to list them (struct sink_passed). */
void sink_queue_passed(const struct sink_queue *q,
                       struct vector *at,
                       struct buffer *except);

/* It is stored, and is the same for all copies of an event. */
uint32_t sink_queue_digest(const struct event *e);

/* Shed a lane that has taken items, if it also has waiting ones. The first such
 * lane keeps one, for sink_queue_behind(). */
void sink_queue_shed(struct sink_queue *q, struct sink_lane *lane);

/* Count a taken item against neither limit on reading, if there is room. */
void sink_queue_set_aside(struct sink_queue *q, struct sink_item *item);

/* Have a channel refilled from the start of the log, unless it has a lane. */
void sink_queue_reread(struct sink_queue *q, struct bytes channel);

/* A shed lane that needs a page now, or NULL. It stays valid until
 * sink_queue_refilled(). */
struct sink_lane *sink_queue_drained(struct sink_queue *q);

/* Add the next event of that lane, or a gap in it; the queue then owns it.
 * False: the lane has caught up, and the event will come by sink_queue_add().
 */
bool sink_queue_refill(struct sink_queue *q,
                       struct sink_lane *lane,
                       uint64_t now_ms,
                       struct event *event);

/* The page has ended at that cursor and place; NULL: the lane has caught up. */
void sink_queue_refilled(struct sink_queue *q,
                         struct sink_lane *lane,
                         const struct vector *at,
                         uint64_t place);

#endif
