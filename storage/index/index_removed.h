/* SPDX-License-Identifier: Apache-2.0 */
/* For each channel that has lost events from the disk, whether the last of them
 * ended a stream. That decides whether the channel's next event begins one.
 *
 * A channel has one slot, with a 61-bit hash of its name. The slot is pinned
 * while the channel has events in the index. INDEX_REMOVED_SPARE other slots
 * remember the channels that have none, and a clock hand reuses the oldest. A
 * slot takes 30 to 50 bytes of memory, which index_memory() does not count.
 *
 * storage/log/log_start.h stores the slots in chunks. Only the log thread
 * changes the table, so it reads it without the lock. */
#ifndef STORAGE_INDEX_INDEX_REMOVED_H
#define STORAGE_INDEX_INDEX_REMOVED_H

#include "base/bytes.h"
#include "storage/index/key_table.h"

#define INDEX_REMOVED_SPARE 65536
#define INDEX_REMOVED_CHUNK 500 /* slots; they fit one page of LMDB */

struct index;
struct index_channel;

enum index_removed_state {
    INDEX_REMOVED_NONE, /* the channel has lost nothing, or is forgotten */
    INDEX_REMOVED_OPEN,
    INDEX_REMOVED_ENDED,
};

struct index_removed {
    uint64_t seed;
    uint64_t *slots;
    bool *changed; /* for each chunk: it has yet to be stored */
    size_t count;
    size_t pinned_count;
    size_t hand;
    struct key_table by_hash; /* to a slot's number plus 1 */
};

struct index_removed *index_removed_table(struct index *i);
void index_removed_done(struct index_removed *t);

/* Append a stored slot, before the index has any channel. */
void index_removed_load(struct index_removed *t, uint64_t slot);

/* All chunks are on disk. */
void index_removed_saved(struct index_removed *t);

/* The channel's oldest event is about to leave; `end` is its mark. */
void index_removed_note(struct index *i, struct bytes channel, bool end);

/* Any thread. */
enum index_removed_state index_removed_find(struct index *i,
                                            struct bytes channel);

/* A channel enters or leaves the index. Under the lock. */
void index_removed_pin(struct index_removed *t, struct index_channel *c);
void index_removed_unpin(struct index_removed *t,
                         const struct index_channel *c);

#endif
