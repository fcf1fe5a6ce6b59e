/* SPDX-License-Identifier: Apache-2.0 */
/* A batch: events of one origin that went into one transaction of the log. Once
 * it is as safe as promised, every shard walks the same batch, read only, and
 * the last to let go frees it.
 *
 * The publishes that make up a batch are sorted by the shard that must answer
 * them; each shard takes its own list out and nobody else touches it.
 *
 * A batch may also have no events, and then say something that must keep its
 * turn among them: that events are lost (a skip), that origins were pruned, or
 * only what publishers are to be told. Until it is handed to the shards, only
 * the log thread has it, and may change it. */
#ifndef NODE_COMMIT_BATCH_H
#define NODE_COMMIT_BATCH_H

#include "base/event/vector.h"
#include "src/node/commit/publish.h"
#include "src/node/common/intake.h"

#include <stdatomic.h>

/* Large enough to be efficient, small enough that a commit keeps nobody waiting
 * long. Two own ones and what peers sent fit one append of the log. */
#define BATCH_EVENTS_MAX 8192
#define BATCH_BYTES_MAX ((size_t)6 << 20)
#define BATCH_FOREIGN_BYTES_MAX ((size_t)2 << 20)

struct batch {
    atomic_uint refs;
    struct list node; /* of whose turn it is, see visibility.h */
    struct intake *intake;
    size_t bytes;            /* charged to the intake */
    size_t discharged;       /* taken off it for a while */
    size_t record_bytes;     /* of its events in the log, at most */
    uint64_t origin;         /* of its events; 0: of answers only */
    uint64_t skip_from;      /* no events: those after it, */
    uint64_t skip_to;        /* and up to there, are lost; else 0 */
    uint64_t skip_place;     /* their damaged records lie no further */
    bool forked;             /* a skip of what its own origin went on without */
    bool warns;              /* a skip that is logged once it is stored */
    struct vector *have;     /* what is listed from now on; or NULL */
    struct vector *after;    /* of a peer's: to be stored first; or NULL */
    uint64_t exempt_to;      /* events up to there need not wait for `after` */
    struct vector *expected; /* other events on their way here; or NULL */
    bool deferred;           /* see visibility.h */
    bool keeps_turn;         /* deferred, but only for events without copies */
    uint64_t added_ms;       /* to the visibility */
    uint64_t safe_ms;        /* when it was handed to the shards */
    uint32_t shard_count;
    size_t repeated_count; /* events that were there already */
    size_t early_count;    /* publishes that need not wait for the disk */
    size_t event_count;
    size_t event_capacity;
    struct event **events; /* in log order; references of the batch's own */
    struct list answers[]; /* of struct publish, one list a shard */
};

/* Empty, with one reference, which is the caller's. `intake` is where its bytes
 * are charged, and must outlive it. */
struct batch *batch_new(struct intake *intake, uint32_t shard_count);

/* A skip: the events of `origin` after `from`, up to and with `to`, are not to
 * be had from anyone. Subscribers are told of a gap. */
struct batch *batch_new_skip(struct intake *intake,
                             uint32_t shard_count,
                             uint64_t origin,
                             uint64_t from,
                             uint64_t to);

/* The same, of an origin that forked: it was set back, and went on without
 * these, so this log may have later events of it already. */
struct batch *batch_new_fork(struct intake *intake,
                             uint32_t shard_count,
                             uint64_t origin,
                             uint64_t from,
                             uint64_t to);

/* No events: from now on vectors list only what `have` does, which has a floor.
 * `have` is copied. */
struct batch *batch_new_prune(struct intake *intake,
                              uint32_t shard_count,
                              const struct vector *have);

/* Another reference to the same batch, which is returned. Any thread that has
 * one. */
struct batch *batch_ref(struct batch *batch);

/* The last reference frees it, its events and the publishes that nobody took
 * out, and releases what it is charged. Any thread. Accepts NULL. */
void batch_unref(struct batch *batch);

/* Let go of each batch in a list, by `node`; the list is empty then. */
void batch_unref_all(struct list *batches);

/* Take what it is charged off the intake for a while: it waits for copies,
 * which has a bound of its own (visibility.h). */
void batch_discharge(struct batch *batch);

/* Charge it again, be it beyond the bound. Only after batch_discharge(). */
void batch_charge(struct batch *batch);

/* After a move, give each skip among `batches` the place before the next event,
 * or else `last_place`. */
void batch_place_skips(struct list *batches, uint64_t last_place);

/* Whether it has events of an engine, or skips some. */
static inline bool batch_is_engine(const struct batch *batch)
{
    return event_is_engine(batch->event_count > 0 ? batch->events[0]->sequence
                                                  : batch->skip_to);
}

/* Whether the largest publish might not fit any more. */
bool batch_full(const struct batch *batch);

/* Take a publish over, with the events that are to be stored and what it is
 * charged. Its place among the others of its shard is its answer's. */
void batch_add(struct batch *batch, struct publish *publish);

/* Take over one event that a peer sent, and its reference. What it is charged
 * is the caller's to add. */
void batch_add_event(struct batch *batch, struct event *event);

/* Drop its first events, up to and with `sequence`; and of what is gone
 * (event.h) the part up to there. */
void batch_drop_until(struct batch *batch, uint64_t sequence);

/* Drop the stored events that log_move() has deleted. */
void batch_drop_placeless(struct batch *batch);

/* The same with a peer's batch, where `last` is the sequence up to which its
 * origin is had. False: nothing is left, or something is missing in between. An
 * origin that was set back names an older predecessor, and that follows. */
bool batch_begin_after(struct batch *batch, uint64_t last);

/* Move its first events, up to and with `sequence`, into a new batch, whose
 * reference is the caller's. The charge stays with the rest. */
struct batch *batch_split(struct batch *batch, uint64_t sequence);

/* Whether its events are of one origin, in order, and none is missing between
 * two. (An origin that was set back names an older predecessor.) */
bool batch_chained(const struct batch *batch);

/* Move the publishes that wait from `from`; what they are charged stays there,
 * where their events are. */
void batch_take_answers(struct batch *batch, struct batch *from);

/* Take the publishes that need not wait for the disk out, to be answered now,
 * in a batch of their own, whose reference is the caller's. Their events stay.
 * `ret_events` is how many of these they are answered for. NULL: there are
 * none. */
struct batch *batch_split_early(struct batch *batch, size_t *ret_events);

/* No event of the batch happened, as the log refused it or too few nodes are in
 * reach: they are dropped, and every publish in it is answered with `problem`.
 */
void batch_fail(struct batch *batch, enum problem problem);

/* Take over publishes from the front of the list, until it is empty or the
 * batch full, and answer each with `problem`. Their events get no names, as
 * those that are named later would have to follow. */
void batch_refuse(struct batch *batch,
                  struct list *publishes,
                  enum problem problem);

#endif
