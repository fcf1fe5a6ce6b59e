/* SPDX-License-Identifier: Apache-2.0 */
/* The winners that have ended by expiry or erasure, in the order in which they
 * did. Readers that hold such a value have passed its place, so they find it
 * here.
 *
 * An entry lasts as long as its winner, and takes 32 to 128 bytes. It is
 * *settled* once the node has been linked with all members after it was made.
 * Its record stays for some time after that, so that most readers get `null`
 * instead of a reset, whichever node they come from. */
#ifndef STORAGE_INDEX_INDEX_ENDED_H
#define STORAGE_INDEX_INDEX_ENDED_H

#include "base/event/ended.h"

struct index;
struct index_channel;

struct index_ended_entry {
    uint64_t stamp;
    uint64_t settled_ms; /* UINT64_MAX: not yet */
    uint64_t sequence;
    struct index_channel *channel; /* NULL: it was dropped */
};

struct index_ended {
    struct index_ended_entry *entries;
    size_t count;
    size_t capacity;
    size_t dropped_count;
    size_t settled_count;
    uint64_t wall_ms;       /* at the last tick */
    uint64_t held_after_ms; /* records of entries settled later must stay */
    uint64_t forgotten_ms;  /* see index_ended_forgotten() */
    struct ended_state state;
};

struct index_ended_time {
    uint64_t wall_ms;
    uint64_t keep_ms; /* ENDED_KEEP_MS at most */
    bool crowded;     /* keep them only for the readers that are live */
    bool doubted;     /* keep all unless crowded: the clock may be wrong */
    bool complete;    /* see hub_values_complete() */
};

/* Call it about once a second, in the log thread. Before the first call, no
 * record has to stay. */
void index_ended_tick(struct index *i, struct index_ended_time time);

/* Raise the latest time at which a forgotten entry was settled, and return it.
 * The log saves it for the next process, because a crowded log or a clock that
 * jumps forgets entries before `keep_ms` has passed. */
uint64_t index_ended_forgotten(struct index *i, uint64_t at_least_ms);

/* For any thread. It leaves `state.damage` at 0. */
void index_ended_find(struct index *i, struct ended_query *query);

/* For storage/index, under its lock. */

/* The channel's winner, which has that sequence, has ended. */
void index_ended_add(struct index_channel *c, uint64_t sequence);

/* The winner is superseded or, if `forgotten`, leaves the log. It need not have
 * ended. */
void index_ended_drop(struct index_channel *c, bool forgotten);

/* Whether the winner's record must stay for now. */
bool index_ended_holds(const struct index_channel *c);

#endif
