/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of the log's record of losses (storage/log/log_loss.h).
 *
 * For each origin, a name has a row and so has its namespace. A row that does
 * not fit raises the next wider one, so a result can be too high, but never too
 * low. Names form a ring, which overwrites the oldest. A name moves to the
 * front when it changes, so that a trim changes few of the stored chunks.
 *
 * A stream has events of any origin, so its row is for the channel alone. That
 * row is pinned while the channel is in the index, and takes 40 to 60 bytes
 * that index_memory() does not count. A clock hand reuses the others.
 *
 * One thread changes the table. The caller locks out the others. */
#ifndef STORAGE_INDEX_LOSS_TABLE_H
#define STORAGE_INDEX_LOSS_TABLE_H

#include "base/buffer.h"
#include "base/event/vector.h"
#include "storage/index/key_table.h"

#define LOSS_TABLE_UNPINNED_MAX 65536

/* What a namespace has lost of one origin, as the highest sequence of each
 * kind. The members up to `removal` are stored in this order. A start finds the
 * others in the stand-ins. */
struct loss_bounds {
    uint64_t key; /* loss_table_key(); 0: all namespaces */
    uint64_t last;
    uint64_t origin;
    uint64_t unknown; /* it may be of any channel */
    uint64_t removal; /* it may have removed a value */
    uint64_t evicted;
    uint64_t dropped;
    uint64_t dropped_place; /* this and the next: see struct loss_report */
    uint64_t dropped_since;
};

/* The last lost event of a channel. */
enum loss_stream { LOSS_STREAM_NONE, LOSS_STREAM_OPEN, LOSS_STREAM_ENDED };

struct loss_rows {
    uint64_t *words;
    bool *changed;      /* for each chunk: it has yet to be stored */
    size_t width;       /* words of a row; the first has its key */
    size_t chunk_rows;  /* they fit one page of LMDB */
    unsigned flag_bits; /* below the key */
    uint64_t seed;
    size_t count;
    size_t count_max;
    size_t hand;             /* the next row to reuse */
    struct key_table by_key; /* to a row's number plus 1 */
    struct buffer *history;  /* the table's during a transaction; else NULL */
};

struct loss_table {
    struct loss_rows spaces; /* of struct loss_bounds */
    struct loss_rows names;
    struct loss_rows streams;
    size_t pinned_count;
    struct buffer undo;    /* for loss_table_rewind() */
    struct buffer history; /* the rows that a transaction has overwritten */
};

void loss_table_init(struct loss_table *t, uint64_t seed, size_t names_max);
void loss_table_done(struct loss_table *t);
void loss_table_check(const struct loss_table *t);

/* A transaction. `before` is a copy of `*t` from its beginning, to which the
 * table returns; with NULL, the changes stay. */
void loss_table_begin(struct loss_table *t);
void loss_table_end(struct loss_table *t, const struct loss_table *before);

/* Get a row, append a stored one, and remove all. */
void *loss_table_row(const struct loss_rows *rows, size_t number);
void loss_table_load(struct loss_rows *rows, const uint64_t *row);
void loss_table_clear(struct loss_rows *rows);

/* All nodes have the same key for a namespace. An empty name has 0. */
uint64_t loss_table_key(struct bytes name_space, uint64_t origin);

void loss_table_merge(struct loss_bounds *into, const struct loss_bounds *loss);

/* Raise the namespace's row, and the names of `channel`, which may be empty.
 * True: that has displaced a row, which the caller must count for all
 * namespaces. Only a `pending` event can be taken back. */
bool loss_table_raise(struct loss_table *t,
                      const struct loss_bounds *loss,
                      struct bytes channel,
                      bool pending,
                      struct loss_bounds *ret_displaced);

/* The namespace's row, or zeros. With a `name`, `last` is for that alone. */
struct loss_bounds loss_table_find(const struct loss_table *t,
                                   struct bytes name_space,
                                   struct bytes name,
                                   uint64_t origin);

/* The origin's pending events from `first` on are in the log again. */
void loss_table_rewind(struct loss_table *t, struct vector_entry first);

/* The log no longer knows the origin, which may begin again. */
void loss_table_forget(struct loss_table *t, uint64_t origin);

/* Keep only the namespaces of all names. Not during a transaction. */
void loss_table_shrink(struct loss_table *t);

/* A channel of the index loses its oldest event, which may `end` a stream. */
void loss_table_cut(struct loss_table *t, struct bytes channel, bool end);
enum loss_stream loss_table_stream(const struct loss_table *t,
                                   struct bytes channel);

/* A channel enters or leaves the index. This needs no lock. */
void loss_table_pin(struct loss_table *t, struct bytes channel, bool pinned);

#endif
