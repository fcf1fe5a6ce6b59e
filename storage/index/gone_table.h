/* SPDX-License-Identifier: Apache-2.0 */
/* For each origin and name, the highest sequence that has left the log. A name
 * is a channel, or a prefix that a wildcard can ask for ("/a/b/").
 *
 * A result can be too high, but never too low. Names are rows of a ring, which
 * overwrites the oldest. Such a row raises the *floor* of its own namespace,
 * which then counts for all names there, so no other namespace is affected.
 *
 * Rows hold keyed hashes, and are stored in chunks (storage/log/log_gone.h). A
 * name moves to the front of the ring when it changes, so that a trim changes
 * few chunks. The caller locks. */
#ifndef STORAGE_INDEX_GONE_TABLE_H
#define STORAGE_INDEX_GONE_TABLE_H

#include "base/bytes.h"
#include "base/event/gone_spaces.h"
#include "base/event/hole.h"
#include "base/event/vector.h"
#include "storage/index/key_table.h"

/* A chunk has whole rows, and fits one page of LMDB. */
#define GONE_TABLE_CHUNK_WORDS 504
#define GONE_TABLE_NAME_WORDS 3
#define GONE_TABLE_SPACE_WORDS 4

struct gone_table_rows {
    uint64_t *words;
    bool *changed; /* for each chunk: it has yet to be stored */
    size_t width;  /* words of a row */
    size_t count;
    size_t count_max;
    size_t hand;             /* the next row to write */
    struct key_table by_key; /* to a row's number plus 1 */
};

struct gone_table {
    uint64_t seed;
    struct gone_table_rows names;
    struct gone_table_rows spaces; /* one for each namespace and origin */
    struct gone_table_rows undo;   /* for gone_table_restore(); not stored */
};

void gone_table_init(struct gone_table *t,
                     uint64_t seed,
                     size_t names_max,
                     size_t spaces_max);
void gone_table_done(struct gone_table *t); /* it is empty then */

/* Append a stored row, which has `rows->width` words. */
void gone_table_load(struct gone_table_rows *rows, const uint64_t *row);

/* An event of `channel` leaves. If that displaces a namespace's row, the result
 * is the last event of that row, and the caller must assume that any channel
 * has lost events of its origin up to there. Otherwise the result is zero.
 * The origin's events after the sequence `visible` are pending. */
struct vector_entry gone_table_note(struct gone_table *t,
                                    struct bytes channel,
                                    struct vector_entry event,
                                    uint64_t visible);

/* A pending event is in the log again, if it had left. A name gets its earlier
 * sequence back once all of its pending events have returned. */
void gone_table_restore(struct gone_table *t,
                        struct bytes channel,
                        struct vector_entry event);

/* All nodes have the same key for a namespace. */
uint64_t gone_table_space_key(struct bytes name_space, uint64_t origin);

/* The same as gone_table_note() for events of unknown channels of a namespace,
 * up to `last`. */
struct vector_entry gone_table_note_space(struct gone_table *t,
                                          uint64_t key,
                                          struct vector_entry last);

/* Add the namespaces of all of the origin's events. If they are too many, those
 * that may have events in the range have priority. */
void gone_table_list(const struct gone_table *t,
                     const struct hole *range,
                     struct gone_spaces *spaces);

/* Deleted events, and their namespaces as the channel of a stand-in. */
struct gone_table_run {
    struct hole range;
    size_t len;
    uint8_t channel[UINT8_MAX];
};

/* Fill in the channel, and end the range where fewer namespaces remain. The
 * table has only hashes, so the caller supplies the `names` that it knows. The
 * channel is EVENT_GONE_ANY if one is missing or does not fit, and up to the
 * sequence `unnamed`. */
void gone_table_name(const struct gone_table *t,
                     const struct bytes *names,
                     size_t count,
                     uint64_t unnamed,
                     struct gone_table_run *run);

/* The same among the namespaces of a stand-in's channel. False, with the range
 * unchanged: none of them has an event there. */
bool gone_table_narrow(const struct gone_table *t,
                       struct bytes names,
                       struct gone_table_run *run);

/* Replace all names by the floors of their namespaces. */
void gone_table_drop_names(struct gone_table *t);

/* No event of `origin` that was noted for the name has a higher sequence. */
uint64_t gone_table_last(const struct gone_table *t,
                         struct bytes name,
                         uint64_t origin);

#endif
