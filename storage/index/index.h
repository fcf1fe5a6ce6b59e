/* SPDX-License-Identifier: Apache-2.0 */
/* Which places of the log belong to which channel: in memory, oldest first,
 * rebuilt by one scan when the log opens. About 5 to 6 bytes an event, twice
 * that where a window is limited in bytes, and 180 to 210 a channel
 * (index_memory()). index_prefix.h says what wildcards add.
 *
 *     on disk   ... 3  8  9 | 14 15 21
 *                  expired  | retained: the channel's window
 *
 * A channel's window is its newest events, as many as its namespace retains.
 * What has expired is not found any more, but it is still counted for as long
 * as the log has it on disk, so that a reader who missed it can be told; and of
 * what left the disk the index knows up to which sequence that was.
 *
 * Written by the log thread, read by all: a short lock inside. A channel or a
 * place that the index does not know is no error anywhere. */
#ifndef STORAGE_INDEX_INDEX_H
#define STORAGE_INDEX_INDEX_H

#include "base/event/event.h"
#include "base/event/window.h"

struct index;

struct index *index_new(uint64_t seed); /* of hashes, not to be foreseen */
void index_free(struct index *i);       /* accepts NULL */

/* Windows. */

/* The window of every channel of a namespace, which is what stands first in a
 * channel's name: "a" in "/a/b". Without one, a namespace has no bounds. */
struct index_change {
    struct bytes name_space;
    struct index_window window;
    uint64_t expired_before; /* lower places are too old */
    bool revives; /* values have expired by a wrong clock: elect them again */
};

/* Apply the changes together. Events on disk are from then on in the new window
 * or not, whatever the last one was; only floors (index_window.h) keep them
 * expired. That takes one pass over all channels,
 * unless the changed namespaces are empty. When bytes are limited that were
 * not, the events that are there count as equally long. Only the log thread. */
void index_window_set(struct index *i,
                      const struct index_change *changes,
                      size_t count);

/* Let every place of the namespace expire that is lower than `place`; never
 * takes one back. Costs nothing until a channel is looked at. */
void index_expire_before(struct index *i,
                         struct bytes name_space,
                         uint64_t place);

/* The place before which all of the namespace has expired, or left the disk;
 * INDEX_UNLIMITED: it retains nothing. */
uint64_t index_expired_before(struct index *i, struct bytes name_space);

/* What comes and goes: only the log thread. */

/* Add a place, which is not in the channel yet. It exceeds every place there,
 * unless its record was damaged when the log opened and is whole again. One
 * channel spans at most 2^32 places: of older ones the index lets go. */
void index_add(struct index *i,
               struct bytes channel,
               uint64_t place,
               uint64_t record_bytes,
               bool of_engine);

/* A hint that index_add() will follow for these MAP_PREFETCH_COUNT channels. */
void index_channel_prefetch(struct index *i, const struct bytes *channels);

/* Forget `place` and what the channel has before it, which the log no longer
 * holds either; `record_bytes` is the size of the record at `place`. A channel
 * left empty is dropped. */
void index_drop_first(struct index *i,
                      struct bytes channel,
                      uint64_t place,
                      uint64_t record_bytes);

/* Take one place out, wherever it is in its channel: the event there is about
 * to have another. */
void index_remove(struct index *i,
                  struct bytes channel,
                  uint64_t place,
                  uint64_t record_bytes);

/* Pin the rows of its channels there, before it has any. */
struct loss_table;
void index_pin_losses(struct index *i, struct loss_table *losses);

/* What a reader asks. Places are copied out, oldest first; each function
 * returns how many there were, up to `max`. */

/* Those of `channel` in its window that are greater than `after`. */
size_t index_after(struct index *i,
                   struct bytes channel,
                   uint64_t after,
                   uint64_t *ret_places,
                   size_t max);

/* The newest `max` of `channel` in its window. */
size_t index_last(struct index *i,
                  struct bytes channel,
                  uint64_t *ret_places,
                  size_t max);

/* Those of `channel` that are greater than `after`, in its window or not. */
size_t index_on_disk(struct index *i,
                     struct bytes channel,
                     uint64_t after,
                     uint64_t *ret_places,
                     size_t max);

/* The highest place of `channel` below `before`, in its window or not; 0: none.
 */
uint64_t index_before(struct index *i, struct bytes channel, uint64_t before);

struct index_range {
    uint64_t after; /* places greater than it */
    uint64_t since; /* the last place of the log when the reader began */
    uint64_t until; /* nothing behind it counts as lost */
};

/* Events that have expired and are still on disk. */
struct index_lost {
    uint64_t place; /* the highest; 0: none */
    uint64_t count;
};

/* As index_after(), and, of the same moment, what is lost between range->after
 * and the first of them. Where a namespace retains nothing, what comes after
 * range->since is given nevertheless: it is on its way to a reader who was
 * there by then. */
size_t index_read(struct index *i,
                  struct bytes channel,
                  const struct index_range *range,
                  uint64_t *ret_places,
                  size_t max,
                  struct index_lost *ret_lost);

/* The place of the n-th newest event in the window (n >= 1), or of the oldest
 * there when it has fewer; 0: none. */
uint64_t index_nth_last(struct index *i, struct bytes channel, uint64_t n);

/* Whether `place` is in the channel, in its window or not. */
bool index_has(struct index *i, struct bytes channel, uint64_t place);

/* Whether the event at `place`, which is of `channel`, is retained or expired,
 * for one who began when `since` was the last place of the log. */
enum event_state index_state(struct index *i,
                             struct bytes channel,
                             uint64_t place,
                             uint64_t since);

/* The nearest place from `from` (> 0) on, or from there back, at which there
 * may be an event of `pattern`: a channel, or what the channels of a wildcard
 * begin with ("/a/b/"). No event is passed over, except expired ones on the way
 * back. The place may be up to INDEX_BLOCK_PLACES too near, or where an event
 * used to be. None: UINT64_MAX, or 0 on the way back. */
#define INDEX_BLOCK_PLACES 32
uint64_t index_prefix_nearest(struct index *i,
                              struct bytes pattern,
                              uint64_t from,
                              bool back);

/* The whole. What has expired takes room until the log is trimmed, and counts
 * here. */

uint64_t index_count(struct index *i);  /* events on disk */
uint64_t index_bytes(struct index *i);  /* of their records */
uint64_t index_memory(struct index *i); /* of channels and places here, about */

/* A namespace, and where to begin with letting its oldest events go. */
struct index_heavy {
    struct bytes name_space; /* lives as long as the index */
    uint64_t from;           /* no event that may go has a lower place */
    bool latest;             /* it keeps values (index_latest.h) */
};

/* The namespace that has most for its share, on disk or here in memory. Of len
 * 0 when there are no events. */
struct index_heavy index_share_heaviest(struct index *i, bool in_memory);

/* No event of the namespace has a lower place than that any more. */
void index_share_walked(struct index *i,
                        struct bytes name_space,
                        uint64_t place);

/* The bytes that the namespace of `channel` has on disk; and how many channels
 * it would have with this one, 0 if that is one of them. */
uint64_t index_share_held(struct index *i,
                          struct bytes channel,
                          uint64_t *ret_channels);

struct index_channel_stat {
    struct bytes channel; /* borrowed for the call */
    uint64_t count;       /* in the window, at least one */
    uint64_t bytes;       /* of records on disk, also those out of the window */
    uint64_t first_place;
    uint64_t last_place;
};

/* Visit every channel that has a window, in no order, under the lock: the
 * visitor is brief and does not call the index. */
void index_each(struct index *i,
                void (*visit)(const struct index_channel_stat *stat,
                              void *context),
                void *context);

#endif
