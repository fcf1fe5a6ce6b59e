/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of a running node's log, and their preparation for a new node.
 *
 * A copy has the version vector and the values of one moment.
 * It reads the other records of that moment afterwards, and holds no
 * transaction while it writes. So the destination may be arbitrarily slow. An
 * event that the node deletes before it is read becomes a gap in the copy: a
 * stand-in if it was evicted, and otherwise a break in its origin's chain.
 *
 * Only records are copied, so a copy has no trace of deleted ones. Damaged
 * records stay as they are. A copy needs no journal. */
#ifndef STORAGE_UPKEEP_LOG_COPY_H
#define STORAGE_UPKEEP_LOG_COPY_H

#include "storage/log/log.h"
#include "storage/upkeep/log_build.h"

/* Says of each readable record whether it is copied as a blank one. It may use
 * the log's index, but not read records. */
typedef enum event_blank log_copy_filter(void *context,
                                         uint64_t place,
                                         const struct record *record);

struct log_copy {
    log_copy_filter *filter;
    void *filter_context;

    /* The new data.mdb, which is synced. With NULL, `write` gets the parts. */
    const char *path;
    int (*write)(void *context, enum log_part, struct bytes, struct why *);
    void *write_context;
    bool shares_volume; /* the destination is on the log's volume */

    /* Results. */
    uint64_t event_count;
    uint64_t corrupt_count;
    uint64_t missed_count; /* about this many events left too early */
};

/* Copy a read-only log, whose windows say which namespaces have values.
 * Afterwards the log can only be closed.
 *
 * RC_NO_SPACE: the destination is full; or it has taken half of the free space
 * on the log's volume, and the log may need the rest. Other errors are those of
 * log_open(), log_build.h and `write`. */
[[nodiscard]] int log_copy(struct log *log,
                           struct log_copy *copy,
                           struct why *why);

/* Make a copy another node than the one it was made of, which may still run, or
 * may have taken events since that others know: `origin` is new. What the log
 * holds stays as it is, events of that other node. Before the log is used. */
[[nodiscard]] int log_copy_rename(struct log *log,
                                  uint64_t origin,
                                  struct why *why);

#endif
