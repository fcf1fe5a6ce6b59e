/* SPDX-License-Identifier: Apache-2.0 */
/* The batches that have become safe, walked at the end of a turn: events to
 * those who subscribe, and once a batch is through, answers to those who
 * published in it.
 *
 * The walk stops where a chunk is full and goes on there, in the middle of a
 * batch if need be, once what it led to is sent. */
#ifndef NODE_SHARD_WALK_H
#define NODE_SHARD_WALK_H

#include "base/moment.h"

#include <stdbool.h>
#include <stddef.h>

struct batch;
struct list;
struct shard;
struct walk;

struct walk *walk_new(void);
void walk_free(struct walk *walk); /* lets go of what was not walked */

/* Have batches walked behind those added before, oldest first. It takes
 * references of its own; the list is borrowed. */
void walk_add(struct walk *walk, struct batch *const *list, size_t count);

/* Walk on until a chunk is full (delivery.h) or all is walked. False: there was
 * nothing left. The chunk before must have been sent and cleared. */
bool walk_chunk(struct shard *shard, struct moment now);

/* Answer and free a list of publishes whose outcome is known. */
void walk_answer(struct shard *shard,
                 struct moment now,
                 struct list *publishes);

#endif
