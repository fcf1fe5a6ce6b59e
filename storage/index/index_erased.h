/* SPDX-License-Identifier: Apache-2.0 */
/* Runs of erased events, which readers skip. A run is a range of whole blocks
 * (block_set.h) in which every event of a pattern is a blank, erased record.
 * Patterns are those of index_prefix_nearest(): a channel, or a prefix.
 *
 * A missing run only costs time, so patterns with few events get none. A run
 * takes 24 bytes, and adjacent ones merge. The index cannot count a prefix's
 * events between two places, so its runs stay in *parts* of a few hundred
 * events, each with its count. The log thread adds and forgets runs, and any
 * thread finds them. */
#ifndef STORAGE_INDEX_INDEX_ERASED_H
#define STORAGE_INDEX_INDEX_ERASED_H

#include "base/container/map.h"
#include "storage/index/block_set.h"
#include "storage/index/index.h"

/* Finding the vectors of a shorter run reads more records than the run has. */
#define INDEX_ERASED_RUN_MIN UINT64_C(256)

struct index_erased {
    struct map patterns;
    size_t run_count;
    size_t prune_count; /* at that many runs, obsolete ones are removed */
};

/* The places [first, end). */
struct index_erased_run {
    uint64_t first;
    uint64_t end;
    uint64_t count; /* of a part; only for index_erased.c */
};

/* What a reader must know to count a block's erased events unread. */
struct index_erased_traits {
    size_t count;
    uint64_t partitions[BLOCK_SET_PLACES]; /* of each; 0: it is a node's */
    uint64_t stream_end; /* none before this place ends a stream */
};

void index_erased_done(struct index *i);

/* Step from a channel to its longest prefix, and from there to shorter ones.
 * False: there is no other. */
bool index_erased_shorten(struct bytes *pattern);

/* All of the pattern's events in the block of `place` are erased, and the block
 * gets no more. */
void index_erased_add(struct index *i,
                      struct bytes pattern,
                      uint64_t place,
                      const struct index_erased_traits *traits);

/* A repair has put an event of `channel` at `place`. */
void index_erased_forget(struct index *i, struct bytes channel, uint64_t place);

/* The channel's event at `place` leaves the middle of the log. */
void index_erased_uncount(struct index *i,
                          struct bytes channel,
                          uint64_t place);

/* Whether the pattern's runs may have events of a partition, or with 0 of a
 * node. */
bool index_erased_may_have(struct index *i,
                           struct bytes pattern,
                           uint64_t partition);

/* Where a long part of the prefix begins soon after `place`; UINT64_MAX: none
 * does. */
uint64_t index_erased_next(struct index *i,
                           struct bytes prefix,
                           uint64_t place);

/* The prefix's events in the whole parts of a run, up to `until`. None unless a
 * part begins at `from`, and all are in their windows. */
struct index_lost index_erased_sum(struct index *i,
                                   struct bytes prefix,
                                   uint64_t from,
                                   uint64_t until);

/* False: `place` is in no run of the pattern. */
bool index_erased_find(struct index *i,
                       struct bytes pattern,
                       uint64_t place,
                       struct index_erased_run *ret);

/* The channel's events from `from` to the end of their run, or to `until` if
 * that is earlier. With `until_end`, none of them ends a stream. */
struct index_lost index_erased_count(struct index *i,
                                     struct bytes channel,
                                     uint64_t from,
                                     uint64_t until,
                                     bool until_end);

#endif
