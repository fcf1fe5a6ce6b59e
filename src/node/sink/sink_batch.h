/* SPDX-License-Identifier: Apache-2.0 */
/* A batch is the items of one request, taken from a sink's queue. One that has
 * failed keeps its items, and so blocks their channels, until a retry succeeds.
 * Splitting narrows a failure down to one channel and then to one event. */
#ifndef NODE_SINK_SINK_BATCH_H
#define NODE_SINK_SINK_BATCH_H

#include "base/container/heap.h"
#include "base/container/list.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/sink/sink_queue.h"

struct sink_sender;

/* What is known of a batch's failures. Its parts inherit it. */
struct sink_batch_past {
    unsigned failures;
    unsigned lone_failures; /* those with only one channel in the batch */
    unsigned waits;         /* for the backoff */
    unsigned tries;         /* refusals of its one event that count */
    uint16_t status;        /* the last; 0: no response */
    uint64_t failed_after;  /* requests sent before the last failure */
    bool vouched; /* another request succeeded between that and this try */
    bool suspect; /* it has failed in such a try */
    bool checked; /* the receiver was checked after the last failure */
    bool asked;   /* its wait is for its own Retry-After */
    bool skipped; /* by an operator */
};

struct sink_batch {
    struct list node;      /* in `first_tries` or `failed` */
    struct heap_node turn; /* in `waiting` or `due`; in neither: in flight */
    bool due;
    struct sink_sender *sender;
    struct sink_batch_past past;
    uint64_t request; /* the number of its latest request */
    uint64_t sent_ms;
    size_t count;
    struct sink_item *items[];
};

/* All batches of one sink. */
struct sink_batches {
    struct sink_queue *queue;
    struct list first_tries;
    struct list failed;
    struct heap waiting; /* failed, by the time of their retry */
    struct heap due; /* those whose time has come, the most promising first */
    uint64_t turns;
};

void sink_batch_init(struct sink_batches *all, struct sink_queue *queue);
void sink_batch_done(struct sink_batches *all);

static inline struct sink_batch *sink_batch_at(struct list *node)
{
    return list_entry(node, struct sink_batch, node);
}

/* A new batch from a queue that has a next item. */
struct sink_batch *sink_batch_take(struct sink_batches *all,
                                   size_t count_max,
                                   size_t bytes_max);

/* A new batch of this event, if it begins the lane that became ready last and
 * its turn has come; else NULL. */
struct sink_batch *sink_batch_take_event(struct sink_batches *all,
                                         const struct event *event);

/* The waiting batch that this event is directly behind, or NULL. */
struct sink_batch *sink_batch_before(const struct sink_batches *all,
                                     const struct event *event);

/* Finish its items in the queue, and free it. */
void sink_batch_finish(struct sink_batches *all, struct sink_batch *b);

/* Whether all its events are on one channel. */
bool sink_batch_is_lone(const struct sink_batch *b);

bool sink_batch_in_flight(const struct sink_batch *b);

/* Whether a request in flight has an event of that channel. */
bool sink_batch_sends(const struct sink_batches *all, struct bytes channel);

/* Have a batch that has just failed wait until `due_ms`, as up to `parts`
 * batches. One with a single channel keeps only its first part. This may free
 * `b`. */
void sink_batch_defer(struct sink_batches *all,
                      struct sink_batch *b,
                      size_t parts,
                      uint64_t due_ms);

/* When a retry is due: at most `now_ms` if one is; MOMENT_NEVER: none waits. */
uint64_t sink_batch_due_ms(struct sink_batches *all, uint64_t now_ms);

/* Whether a retry is due whose channels have not failed alone. */
bool sink_batch_untried(const struct sink_batches *all);

/* The next of those that are due, or as much of it as `count_max` allows. A
 * `probe` has only one channel, which gives it the best chance when many
 * channels fail. */
struct sink_batch *sink_batch_retry(struct sink_batches *all,
                                    size_t count_max,
                                    bool probe);

/* Whether the batch has an erased event that is not blank. */
bool sink_batch_has_erased(const struct sink_batch *b,
                           const struct erasure_table *erasures);

/* Finish every erased event that is not in flight. The other events of a failed
 * batch with one wait in the queue again, as its failures may not be theirs.
 * Returns whether there was such a batch. Where channels keep the `latest`
 * value, an erased event that was not parked becomes `null` instead. */
bool sink_batch_erase(struct sink_batches *all,
                      const struct erasure_table *erasures,
                      bool latest);

/* Make all retries due. */
void sink_batch_wake(struct sink_batches *all);

/* Make room in a queue that is full: shed the lanes of the batches that keep
 * failing, or of `every` batch that has failed, and set the events aside that
 * block a channel. */
void sink_batch_shed(struct sink_batches *all, bool every);

#endif
