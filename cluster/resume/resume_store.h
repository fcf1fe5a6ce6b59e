/* SPDX-License-Identifier: Apache-2.0 */
/* A node's part of the resume state (doc/aws/resume.md). A record lives on the
 * node that wrote it and on two others, its *homes*.
 *
 *     resume_record.h  shards read and write records
 *     resume_lookup.h  shards fetch records from their homes
 *     resume_link.h    the hub exchanges records with peers
 *     resume_format.h  the main thread keeps them in a file
 *
 * Each change has the next *edition*. A link or the file remembers its place
 * among the changes, so the store has no queue.
 *
 * Any thread may call these functions. The guard reports a change when
 * resume_link_due_ms() or resume_store_unsaved() has begun to ask for work. */
#ifndef CLUSTER_RESUME_RESUME_STORE_H
#define CLUSTER_RESUME_RESUME_STORE_H

#include "base/guard.h"
#include "base/moment.h"
#include "cluster/resume/resume_types.h"

/* `seed` is random, and differs at each start. */
struct resume_store *resume_store_new(uint64_t node,
                                      uint64_t seed,
                                      struct guard guard);
void resume_store_free(struct resume_store *s); /* accepts NULL */

void resume_store_set_limit(struct resume_store *s, size_t bytes_max);

/* Expire and evict records, and replace absent homes. Call it every few seconds
 * while the store has records or peers. True: more work is due at once. */
bool resume_store_tick(struct resume_store *s, struct moment now);

struct resume_store_stat resume_store_stat(struct resume_store *s);

/* How many clients, since the last call, have turned out to have subscribed
 * again at a node that could not find their record. */
size_t resume_store_take_lost(struct resume_store *s);

/* Ask for an early save. Returns the edition for resume_store_safe(). */
uint64_t resume_store_hurry(struct resume_store *s);

/* The edition up to which this node's records are on its disk, and have been
 * sent to a home if one is linked. */
uint64_t resume_store_safe(struct resume_store *s);

enum resume_store_unsaved resume_store_unsaved(const struct resume_store *s);

#endif
