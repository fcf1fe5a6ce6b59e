/* SPDX-License-Identifier: Apache-2.0 */
/* Runs of erased events, which readers skip. A run is a range of whole blocks
 * (block_set.h) in which every event of a pattern is a blank, erased record.
 * Patterns are those of index_prefix_nearest(): a channel, or a prefix.
 *
 * A missing run only costs time, so patterns with few events get none. A run
 * takes 16 bytes, and adjacent ones merge. The log thread adds and forgets
 * runs, and any thread finds them. */
#ifndef STORAGE_INDEX_INDEX_ERASED_H
#define STORAGE_INDEX_INDEX_ERASED_H

#include "base/container/map.h"
#include "storage/index/index.h"

struct index_erased {
    struct map patterns;
    size_t run_count;
    size_t prune_count; /* at that many runs, obsolete ones are removed */
};

/* The places [first, end). */
struct index_erased_run {
    uint64_t first;
    uint64_t end;
};

/* What a reader must know to count a channel's erased events unread. */
struct index_erased_traits {
    bool engine;         /* one may be an engine's */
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
                      struct index_erased_traits traits);

/* A repair has put an event of `channel` at `place`. */
void index_erased_forget(struct index *i, struct bytes channel, uint64_t place);

/* False: `place` is in no run of the pattern. */
bool index_erased_find(struct index *i,
                       struct bytes pattern,
                       uint64_t place,
                       struct index_erased_run *ret);

/* The channel's events from `from` to the end of their run, or to `until` if
 * that is earlier. None if they may be an engine's. With `until_end`, none of
 * them ends a stream. */
struct index_lost index_erased_count(struct index *i,
                                     struct bytes channel,
                                     uint64_t from,
                                     uint64_t until,
                                     bool until_end);

#endif
