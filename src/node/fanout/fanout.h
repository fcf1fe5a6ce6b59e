/* SPDX-License-Identifier: Apache-2.0 */
/* The fan-out: who gets an event. A chunk of events is walked first, which only
 * notes for each subscriber what it gets; delivery.h has how that leaves.
 *
 * A subscriber is either live or reads the log (replay.h), and changes from one
 * to the other at a place: so it gets nothing twice, and misses nothing without
 * being told.
 *
 * New events join a fan-out that is in progress. They would otherwise wait for
 * all of its writes, and then for their own. The cost is that a shard that is
 * nearly busy spends its spare time on more writes. */
#ifndef NODE_FANOUT_FANOUT_H
#define NODE_FANOUT_FANOUT_H

#include "base/event/event.h"

struct fanout;
struct shard;
struct shard_options;
struct subscription;
struct vector;

/* It begins behind the log's last place. `options` are not kept. */
struct fanout *fanout_new(const struct shard_options *options);
void fanout_free(struct fanout *fanout); /* no subscription may be left */

/* Free what ended in a step; nobody looks at it any more. */
void fanout_free_ended(struct fanout *fanout);

/* Note the event for every matching subscription that is live. One whose
 * client's send buffer is full replays from here on. Events come in the order
 * of their places; one that stands for others that are gone has all replay who
 * may have been due one of those, and so they are told. */
void fanout_walk(struct shard *shard, const struct event *event);

/* A suspended subscription becomes a replay at its next event. If its topic has
 * more readers than one step visits, make it one now: the walk of that event
 * could not be divided into steps. Call it between two walks. */
void fanout_set_aside(struct subscription *s);

/* Move the position past all of these events, if walking them would do nothing
 * else. False: nothing has changed. */
bool fanout_pass(struct fanout *fanout,
                 struct event *const *events,
                 size_t count);

/* Events of `origin` up to `sequence` are missing. Every live subscription that
 * can meet the origin replays, and so gets a gap. If the log's low-water mark
 * does not cover the events, they may have been damaged while they were
 * pending, and replays go back to those records. */
void fanout_skip(struct shard *shard, uint64_t origin, uint64_t sequence);

/* The log has forgotten the origins that `have` does not list.
 * `ret_forgotten` gets the last sequence of each partition among them. */
void fanout_prune(struct fanout *fanout,
                  const struct vector *have,
                  struct vector *ret_forgotten);

/* A subscription can meet a partition: cursors now differ by scope. */
void fanout_narrow(struct fanout *fanout);

#endif
