/* SPDX-License-Identifier: Apache-2.0 */
/* The batches that have become safe: responses to those who published in them,
 * then events to those who subscribe.
 *
 * Batches are walked in rounds. A round takes all that wait when it begins. It
 * stops where a chunk is full and goes on there, in the middle of a batch if
 * need be, once what it led to is sent.
 *
 * Batches that arrive while a chunk is being sent join it if it has room.
 * Clients that are still queued get their events in the same write, and the
 * others queue again. On average, an event therefore waits for half of the
 * writes, and a longer fan-out has more events in each. Batches that do not fit
 * form the next round.
 *
 * A write costs about the same with one event as with many. So after a round
 * with many writes, the next one waits until it has three quarters as many
 * events and the log has returned most of the shard's publishes, but no longer
 * than those writes took, roughly. Otherwise parts of a publisher's window
 * would each get a round. A few late events are not worth the wait: they join
 * the round after.
 *
 * The end of a write delay (walk_delay.h) begins a round too, even without
 * batches.
 *
 * A publisher gets its response before its batch is walked, unless it has
 * subscriptions: then it gets its own events first, and so cannot lose them by
 * leaving on the response. */
#ifndef NODE_SHARD_WALK_H
#define NODE_SHARD_WALK_H

#include "base/moment.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Events, in bytes, that are worth a round. */
#define WALK_AHEAD_BYTES_MAX (16 * 1024)

/* After a round that wrote to at least this many clients, the next one may
 * wait: a millisecond for each WALK_WRITES_PER_MS of them, up to a limit. */
#define WALK_GATHER_WRITES_MIN 64
#define WALK_WRITES_PER_MS 256
#define WALK_GATHER_MS_MAX 4

/* Looking up more events than this costs more than waking the shard. */
#define WALK_PASS_EVENTS_MAX 32

/* No batch joins a chunk with this many notes, because those that have been
 * sent keep their memory until the chunk ends. */
#define WALK_JOIN_NOTES_MAX 131072

struct batch;
struct list;
struct shard;
struct walk;

struct walk *walk_new(void);
void walk_free(struct walk *walk); /* lets go of what was not walked */

/* Have batches walked behind those added before, oldest first. It takes
 * references of its own; the list is borrowed. */
void walk_add(struct shard *shard, struct batch *const *list, size_t count);

/* Instead of walk_add(): move the shard's position past a batch that leads to
 * nothing else, so that no turn is needed. The batch is borrowed. False:
 * nothing has changed, and the batch must be added. */
bool walk_pass(struct shard *shard, const struct batch *batch);

/* These publishes go to the log, and will come back in batches. */
void walk_expect(struct walk *walk, const struct list *publishes);

/* Respond to the publishers of new batches. During a round it responds for at
 * most WALK_AHEAD_BYTES_MAX of events, so that a slow fan-out slows publishers
 * down instead of filling the intake. */
void walk_acknowledge(struct shard *shard, struct moment now);

/* Walk on until a chunk is full (delivery.h) or the round is walked. False: the
 * round has ended, or none is due. The chunk before must have been sent and
 * cleared. */
bool walk_chunk(struct shard *shard, struct moment now);

bool walk_in_round(const struct walk *walk);

/* Let the batches that wait join the chunk that is being sent, if it has room.
 * False: nothing has changed. */
bool walk_join(struct shard *shard, struct moment now);

/* One batch at a time is timed. Once its events are sent to all subscribers,
 * this returns its `safe_ms`, and otherwise 0. */
uint64_t walk_take_delivered(struct shard *shard);

/* Totals since the shard began. A walked batch may still have unsent notes. */
uint64_t walk_batches_added(const struct walk *walk);
uint64_t walk_batches_walked(const struct walk *walk);

/* When walk_chunk() has work: 0 for now, or MOMENT_NEVER. */
uint64_t walk_due_ms(const struct walk *walk);

/* Answer and free a list of publishes whose outcome is known. */
void walk_answer(struct shard *shard,
                 struct moment now,
                 struct list *publishes);

#endif
