/* SPDX-License-Identifier: Apache-2.0 */
/* Origins that were forgotten (storage/upkeep/log_prune.c): of which nothing is
 * in the log and nothing more can come. A plain value; a log's is under its
 * known_lock. */
#ifndef STORAGE_INDEX_LOG_PRUNED_H
#define STORAGE_INDEX_LOG_PRUNED_H

#include "base/buffer.h"
#include "base/event/vector.h"

/* Of so many it is remembered what was had. */
#define LOG_PRUNED_LISTED_MAX 256
#define LOG_PRUNED_BYTES_MAX ((size_t)16 * (LOG_PRUNED_LISTED_MAX + 1))

struct log_pruned {
    uint64_t floor; /* none of them had an event after it; 0: there are none */
    uint64_t unlisted; /* nor had those after it that are not listed */
    size_t count;
    struct vector_entry last[LOG_PRUNED_LISTED_MAX]; /* of each, its last */
};

/* Note one by its last event; with VECTOR_FLOOR for an origin, all those that
 * are not listed. Where there is no room for it, the one that had its last
 * event before the others is listed no more. */
void log_pruned_note(struct log_pruned *pruned, struct vector_entry last);

/* Whether noting `last` would add nothing. */
bool log_pruned_covers(const struct log_pruned *pruned,
                       struct vector_entry last);

/* Append "u64 origin, u64 sequence" for the unlisted ones and for each other,
 * at most LOG_PRUNED_BYTES_MAX. */
void log_pruned_write(const struct log_pruned *pruned, struct buffer *out);

/* Note all of those. False: the last entry is incomplete. */
bool log_pruned_read(struct log_pruned *pruned, struct bytes entries);

/* Whether `origin` is VECTOR_FLOOR or of a listed node. Cursors also name the
 * origins of that node that never had an event. */
bool log_pruned_knows(const struct log_pruned *pruned, uint64_t origin);

/* Whether somebody who has `after` may miss events of them. */
bool log_pruned_gone(const struct log_pruned *pruned,
                     const struct vector *after);

/* Have all of them in a vector: by its floor. */
void log_pruned_floor(const struct log_pruned *pruned, struct vector *ret);

#endif
