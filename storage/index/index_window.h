/* SPDX-License-Identifier: Apache-2.0 */
/* Floors, which keep expired events from returning when a window grows, and the
 * marks by which the log finds expired events without reading all records. Only
 * the log thread calls these functions.
 *
 * A namespace's age limit is a single place in the log, so idle channels cost
 * nothing. */
#ifndef STORAGE_INDEX_INDEX_WINDOW_H
#define STORAGE_INDEX_INDEX_WINDOW_H

#include "storage/index/block_set.h"
#include "storage/index/index.h"

/* A struct log_floor in places. */
struct index_floor {
    struct bytes name_space;
    struct index_window window;
    uint64_t last_place;     /* while the namespace had that window */
    uint64_t expired_before; /* lower places were too old by then */
};

/* Replace all floors. Those of one namespace are adjacent in `floors`, which is
 * copied. It takes one pass over all channels. */
void index_window_floors(struct index *i,
                         const struct index_floor *floors,
                         size_t count);

/* The floor that was at position `n` in the last such list. */
const struct index_floor *index_window_floor(const struct index *i, size_t n);

/* Lower places of the namespace are too old for its window or for a floor. */
uint64_t index_window_aged_before(struct index *i, struct bytes name_space);

/* No engine's record of the namespace has a lower place. Any thread. */
uint64_t index_window_first_engine(struct index *i, struct bytes name_space);

/* Keep the size of each record, or stop doing so where no window needs it. The
 * log keeps them until it knows its windows, so that a limit of bytes expires
 * the same events after a restart. */
void index_window_keep_sizes(struct index *i, bool keep);

/* Each task has its own marks. A mark stands for a block of places, and may
 * outlive its reason. The index marks what expires by count or bytes. */
enum index_task {
    INDEX_TO_SCRUB, /* the block may have expired events with content */
    INDEX_TO_ERASE, /* it may have erased events with content */
    INDEX_TO_SKIP,  /* it has erased records that index_erased.h lacks */
    INDEX_TO_DROP,  /* it may have expired events, which a full log drops */
    INDEX_TASKS,
};

/* As block_set_add(), block_set_next() and block_set_remove(). */
void index_window_mark(struct index *i, enum index_task task, uint64_t place);
uint64_t index_window_marked(struct index *i,
                             enum index_task task,
                             uint64_t from);
void index_window_unmark(struct index *i,
                         enum index_task task,
                         uint64_t from,
                         uint64_t until);

/* index_prefix_nearest() for all channels of a namespace. */
uint64_t index_window_nearest(struct index *i,
                              struct bytes name_space,
                              uint64_t from,
                              bool back);

/* The same forwards, but beyond the events that a full log has evicted. It is
 * cheap for a namespace that has no event from `from` on. */
uint64_t index_window_next(struct index *i,
                           struct bytes name_space,
                           uint64_t from);

/* Mark a namespace's events in [from, until), which have expired by age. */
void index_window_mark_aged(struct index *i,
                            struct bytes name_space,
                            uint64_t from,
                            uint64_t until);

/* Mark all events of a pattern, as index_prefix_nearest() takes it. The log has
 * no record before `first_place`. */
void index_window_mark_pattern(struct index *i,
                               enum index_task task,
                               struct bytes pattern,
                               uint64_t first_place);

/* Whether the channel's namespace has keep = latest. */
bool index_window_is_latest(struct index *i, struct bytes channel);

/* The namespaces that have had a window or an event. The caller frees the
 * array; the names live as long as the index. Any thread may call this. */
struct bytes *index_window_names(struct index *i, size_t *ret_count);

/* Which channels of a namespace give way in one transaction of a trim. The
 * oldest events go first, unless its large channels hold more than about half
 * of the namespace (index_share.c). Only the log thread. */
struct index_cap {
    bool in_memory;
    uint64_t bytes;   /* smaller channels are spared; 0: all give way */
    uint64_t largest; /* what the largest channel holds */
    uint64_t since;   /* channels that mostly precede this place are spared */
    uint64_t from;    /* the first event to evict */
    uint64_t last;    /* where a walk ends */
};

/* `head` is the first place that a trim may delete. */
struct index_cap index_share_cap(struct index *i,
                                 struct bytes name_space,
                                 uint64_t head,
                                 bool in_memory);

/* Whether the channel gives way. It does not if it has an event before
 * `cap->from`: a channel must lose its oldest events first. */
bool index_share_exceeds(struct index *i,
                         const struct index_cap *cap,
                         struct bytes channel);

#endif
