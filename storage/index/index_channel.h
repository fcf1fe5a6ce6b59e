/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the index share; and what it knows of one channel: a ring
 * of its places, of which those at the head have expired. All of it is under
 * the index's lock. Only storage/index and tests include this. */
#ifndef STORAGE_INDEX_INDEX_CHANNEL_H
#define STORAGE_INDEX_INDEX_CHANNEL_H

#include "base/container/list.h"
#include "base/container/map.h"
#include "storage/hold.h"
#include "storage/index/index.h"
#include "storage/index/index_ended.h"
#include "storage/index/index_erased.h"
#include "storage/index/index_window.h"
#include "storage/index/key_table.h"
#include "storage/index/loss_table.h"

#include <pthread.h>

#define INDEX_CHANNEL_OWN_WORDS 2

/* A namespace: the window that its channels have, and what they hold together.
 */
struct index_space {
    struct map_node node;
    struct index *index;
    struct index_window window;
    const struct index_floor *floors; /* among the index's */
    size_t floor_count;
    uint64_t floors_end;     /* the last place that any of them covers */
    uint64_t expired_before; /* lower places are too old */
    uint64_t bytes;          /* of its records on disk */
    uint64_t count;          /* of those records */
    uint64_t memory;         /* of its channels here */
    uint64_t channel_count;
    uint64_t retained;           /* as of index_usage_retained() */
    struct index_prefix *prefix; /* its own, "/name/"; NULL: it has none */
    uint64_t from;               /* no event of it has a lower place */
    uint64_t unknown_before; /* it may have lower places that no ring lists */
    uint64_t revision;       /* of the index when the window was set */
    uint64_t first_place;    /* like `from`, which passes over values */
    uint64_t last_place;     /* no event of it has a higher place */
    uint64_t first_engine;   /* see index_window_first_engine() */
    uint64_t last_expired;   /* the last place expired by count or size */
    uint64_t last_trimmed;   /* the last place that a trim deleted */
    uint64_t evicted_ms;     /* see struct usage_namespace */
    struct index_values *values; /* index_winner.h; NULL: it keeps none */
    struct buffer large;         /* names of channels; see index_share.c */
    bool keeps_sizes;            /* its channels have a width of 2 */
    char name[];
};

static inline bool index_channel_keeps_none(const struct index_space *s)
{
    return s->window.events_max == 0 || s->window.bytes_max == 0;
}

/* The first places stand in `own`, in the entry itself; more are in a ring that
 * is allocated. index_channel.c says what a place is kept as. */
struct index_channel {
    struct map_node node;
    struct index_space *space;
    struct index_prefix *prefix; /* the longest that lists it; may be NULL */
    struct index_winner *winner; /* index_winner.h; may be NULL */
    uint64_t base;               /* what the distances are counted from */
    uint64_t bytes;              /* of records */
    uint64_t expired_bytes; /* of `bytes`; counted where bytes are limited */
    union {
        uint32_t own[INDEX_CHANNEL_OWN_WORDS];
        uint32_t *ring;
    } words;
    uint32_t head; /* slot of the oldest */
    uint32_t count;
    uint32_t expired; /* of `count`, the oldest */
    uint32_t capacity;
    uint32_t total; /* bytes of all records ever added, modulo 2^32 */
    uint16_t width; /* words a place takes: 2 where bytes are limited */
    char name[];
};

/* For index_latest.h. The log thread reads it without the lock. */
struct index_latest {
    atomic_bool any;
    bool electing;                      /* unready namespaces are being read */
    struct list spaces;                 /* of struct index_values */
    struct index_candidate *candidates; /* by place */
    size_t candidate_count;
    size_t candidate_capacity;
    uint64_t version;   /* the highest of any node's event */
    uint64_t last_lost; /* the highest place of an event that has lost */
    uint64_t base_end;
    uint64_t base_outdated;
    struct index_ended ended;

    /* Of all namespaces, for the quota; read without the lock. */
    _Atomic uint64_t count;
    _Atomic uint64_t bytes;
    _Atomic uint64_t memory;
};

struct index {
    pthread_mutex_t lock;
    atomic_uint waiting; /* threads that wait for it */
    struct map channels;
    struct map spaces;
    struct map prefixes;     /* see index_prefix.h */
    struct key_table groups; /* from a prefix's hash to channels' addresses */
    struct index_space *block_space; /* of the prefixes' rings: no bounds */
    uint64_t count;
    uint64_t bytes;
    uint64_t memory;
    uint64_t evicted_count; /* see index_usage_evicted() */
    uint64_t deleted_bytes;
    uint64_t listed_bytes; /* `large` is valid until so many were ever added */
    uint64_t seed;
    uint64_t revision;              /* counts the calls of index_window_set() */
    struct index_space *last_space; /* that was looked for; NULL: none yet */
    struct index_channel *last_channel; /* likewise */
    struct index_floor *floors;
    struct block_set marks[INDEX_TASKS];
    struct index_erased erased;
    struct index_latest latest;
    struct loss_table *losses; /* may be NULL */
    bool keeps_sizes;
};

/* A mutex is not fair: a scan that takes it again and again could keep it from
 * the log thread. So a thread that has to wait says so, and scans pause. */
void index_channel_wait(struct index *i);

static inline pthread_mutex_t *index_channel_lock(struct index *i)
{
    if (pthread_mutex_trylock(&i->lock) != 0) {
        index_channel_wait(i);
    }
    return &i->lock;
}

/* As HOLD(), of the index's lock. */
#define INDEX_HOLD(i)    \
    CLEANUP(hold_unlock) \
    __attribute__((unused)) pthread_mutex_t *held = index_channel_lock(i)

/* The namespace of that name, made when it is not there yet. */
struct index_space *index_channel_space(struct index *i, struct bytes name);

/* NULL: unknown. Events often come in runs of one channel, which then need no
 * hash. */
static inline struct index_channel *index_channel_find(struct index *i,
                                                       struct bytes name)
{
    if (i->last_channel == NULL ||
        !bytes_equal(i->last_channel->node.key, name)) {
        i->last_channel = (void *)map_find(&i->channels, name);
    }
    return i->last_channel;
}

/* Without places yet; `base` is the first that will come. */
struct index_channel *index_channel_new(struct index_space *space,
                                        struct bytes name,
                                        uint64_t base);
void index_channel_free(struct index_channel *c);

/* What it takes with a ring of that capacity, with the map's slot and what
 * malloc() keeps beside, about. */
uint64_t index_channel_memory(const struct index_channel *c, uint32_t capacity);

/* A channel comes or goes: count its memory (index_share.c). */
void index_share_channel(struct index *i, struct index_channel *c, bool comes);

/* Add a place to a channel, or take one out, and count what that changes.
 * Unless it goes `alone`, the places before it go too. */
void index_share_add(struct index *i,
                     struct index_channel *c,
                     uint64_t place,
                     uint64_t record_bytes);
void index_share_take(struct index *i,
                      struct index_channel *c,
                      uint64_t place,
                      uint64_t record_bytes,
                      bool alone);

/* The place at a position, 0 being the oldest. */
uint64_t index_channel_place(struct index_channel *c, uint32_t position);

/* What a channel let go of. */
struct index_channel_gone {
    uint64_t count;
    uint64_t bytes;
};

/* Add a place, at the end but for what was repaired; places too far from it to
 * be held go. */
struct index_channel_gone index_channel_add(struct index_channel *c,
                                            uint64_t place,
                                            uint64_t record_bytes);

/* Let go of the places up to `place`, whose record has `record_bytes`. */
struct index_channel_gone index_channel_drop(struct index_channel *c,
                                             uint64_t place,
                                             uint64_t record_bytes);

/* Let go of `place` alone, wherever it is. */
struct index_channel_gone index_channel_remove(struct index_channel *c,
                                               uint64_t place,
                                               uint64_t record_bytes);

/* Let expire what the window has no room for, or is too old for it; and at
 * least the positions before `to`. */
void index_channel_expire_to(struct index_channel *c, uint32_t to);

static inline void index_channel_expire(struct index_channel *c)
{
    index_channel_expire_to(c, c->expired);
}

/* The same for the positions that a floor keeps expired. */
void index_channel_expire_floored(struct index_channel *c);

/* Its namespace has another window: what is on disk is in that or not. */
void index_channel_follow(struct index_channel *c);

/* Whether `place` had left the window `w`, by count or bytes, when `since` was
 * the last place of the log. Sums beyond 4 GB are not told from smaller ones:
 * then it may say no. */
bool index_channel_left_by(struct index_channel *c,
                           const struct index_window *w,
                           uint64_t place,
                           uint64_t since);

/* Whether a floor keeps `place` expired. */
static inline bool index_channel_is_floored(struct index_channel *c,
                                            uint64_t place)
{
    for (size_t n = 0; n < c->space->floor_count; n++) {
        const struct index_floor *f = &c->space->floors[n];

        if (place < f->expired_before ||
            ((c->space->values == NULL || f->window.events_max == 0) &&
             index_channel_left_by(c, &f->window, place, f->last_place))) {
            return true;
        }
    }
    return false;
}

/* How many of the channel's places are not greater than `after`. */
uint32_t index_channel_rank(struct index_channel *c, uint64_t after);

/* Ends the process unless the channel agrees with itself and its window with
 * its bounds. */
void index_channel_check(struct index_channel *c);

#endif
