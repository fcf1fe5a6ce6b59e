/* SPDX-License-Identifier: Apache-2.0 */
/* Visibility: what is on disk becomes visible in the order of places, each
 * event once it is as safe as its namespace promises.
 *
 * An event that needs more than one copy (its origin says how many, see
 * base/event/event.h) is safe when as many nodes have it on disk, which the
 * cluster says by a vector. Events behind it wait with it, for a time: when the
 * copies do not come, the origin is deferred. Its publishers, and those who
 * published the same once more meanwhile, are told that the outcome is unknown,
 * the others go on, and what was deferred takes new places at the end once it
 * is safe after all, so that whoever walks places meets every event. The hidden
 * events behind it that need as many copies move with it and keep their order.
 *
 * Only an event that is not safe is ever passed. Nobody has been told that it
 * is stored, so no later publish has to follow it. This node's two-copy events
 * that are hidden at startup are never passed: the node may have acknowledged
 * them, and it learns that they are safe only from a peer.
 *
 * Pure: no clock, no disk. Belongs to the log thread. */
#ifndef NODE_COMMIT_VISIBILITY_H
#define NODE_COMMIT_VISIBILITY_H

#include "base/event/vector.h"
#include "base/moment.h"
#include "src/node/commit/batch.h"

/* Events and bytes that may be deferred or wait for copies before own
 * publishes that would wait as well are held back: they can be moved in one
 * transaction. */
#define VISIBILITY_EVENTS_MAX BATCH_EVENTS_MAX
#define VISIBILITY_BYTES_MAX BATCH_BYTES_MAX

/* A peer sends its two-copy events before its own sync, which may hang. Events
 * that need no copies wait at most this long behind them. Other events still
 * wait for the whole timeout. */
#define VISIBILITY_PEER_MS 100

struct visibility {
    struct list pending;   /* batches on disk, in the order of their places */
    size_t deferred_count; /* of those: passed, and in need of new places */
    struct list late;      /* answers that wait for `late_ms` */
    struct list ready;     /* to be delivered, in order */
    uint64_t identity;     /* of this node */
    bool alone;         /* there is no cluster: all is safe that is on disk */
    struct vector safe; /* up to where there are as many copies as needed */
    struct vector visible; /* of each origin, up to where it is visible */
    uint64_t visible_place;
    uint64_t timeout_ms;  /* that copies may take */
    uint64_t late_ms;     /* how long a peer's lease may last */
    size_t unsafe_events; /* in `pending`, that need copies */
    size_t unsafe_bytes;

    /* This node's last two-copy event that was hidden at startup; 0: none. */
    uint64_t restored_sequence;
};

/* `visible`, `visible_place`: what was visible before the start; copied.
 * Copies have `timeout_ms` to come; `alone`: no event needs any. */
void visibility_init(struct visibility *f,
                     uint64_t identity,
                     const struct vector *visible,
                     uint64_t visible_place,
                     uint64_t timeout_ms,
                     bool alone);
void visibility_done(struct visibility *f); /* lets go of every batch */

/* The log has pruned its origins: take over the batch that says so
 * (batch_new_prune()), which the shards are given next. */
void visibility_prune(struct visibility *f, struct batch *prune);

/* Take over a batch that is on disk, behind those added before. When its origin
 * is deferred, so is the batch, and its publishers are told at once that the
 * outcome is unknown (PROBLEM_QUORUM_TIMEOUT). */
void visibility_add(struct visibility *f,
                    struct batch *batch,
                    struct moment now);

/* Take over a batch of answers that wait for nothing. */
void visibility_answer(struct visibility *f, struct batch *answers);

/* Take over a batch that was on disk before the start, and not visible. */
void visibility_defer(struct visibility *f, struct batch *batch);

/* Of an origin, the sequence up to where it is visible or deferred. */
uint64_t visibility_last(const struct visibility *f, uint64_t origin);

/* What the cluster knows to be safe, beside what it said before. Nothing is
 * moved by it before visibility_advance(). */
void visibility_safe(struct visibility *f, const struct vector *safe);

/* How many events of `node` wait for copies, those deferred not counted. */
size_t visibility_waiting(const struct visibility *f, uint64_t node);

/* Put what has become visible into `ready`, and answers to those who waited in
 * vain. Call it after each of the above and at the deadline. */
void visibility_advance(struct visibility *f, struct moment now);

/* When the first that waits has waited long enough, on the monotonic clock;
 * MOMENT_NEVER: nothing waits. */
uint64_t visibility_deadline_ms(const struct visibility *f);

/* When a deferred event has become safe: it and the hidden events behind it
 * that need as many copies, in their order. They are to be given new places,
 * then visibility_moved() puts them in. The array is the caller's to free, the
 * events are borrowed. 0: nothing to move, and no array. */
size_t visibility_to_move(const struct visibility *f,
                          struct event ***ret_events);

/* They have their new places, and wait at the end again. One with the place 0
 * has left the log, and is dropped. */
void visibility_moved(struct visibility *f, struct moment now);

/* The next to deliver, whose reference is the caller's; NULL. */
struct batch *visibility_take(struct visibility *f);

/* Whether the origin has deferred events. */
bool visibility_defers(const struct visibility *f, uint64_t origin);

/* Whether an event of this name, which is on disk, is not visible yet. */
bool visibility_hides(const struct visibility *f,
                      uint64_t origin,
                      uint64_t sequence);

/* Whether what waits for copies already is all that may: further publishes that
 * need some are held back, or refused. */
bool visibility_full(const struct visibility *f);

/* Whether it is, some events are deferred, and no own one still has time to get
 * its copies. */
bool visibility_stuck(const struct visibility *f);

/* Whether a peer's batch may be taken: of its origin there would not be more
 * deferred than can be moved in one transaction. */
bool visibility_has_room(const struct visibility *f, const struct batch *b);

#endif
