/* SPDX-License-Identifier: Apache-2.0 */
/* What a copy of a running node's log must read in one transaction: `meta`, and
 * the records for which a gap would be no substitute. These are
 *
 *   - values and removals, whose successors the copy will not have;
 *   - pending and damaged records, which may move beyond the copy's end;
 *   - the last record of each origin, which determines the version vector;
 *   - the newest records, including the journal's.
 *
 * A survey in short transactions finds them first. They are then kept in
 * memory, or above 16 MB in an unnamed file on the log's volume if the node can
 * spare the space. Only storage/upkeep includes this. */
#ifndef STORAGE_UPKEEP_LOG_SNAPSHOT_H
#define STORAGE_UPKEEP_LOG_SNAPSHOT_H

#include "storage/upkeep/log_live.h"

struct log_snapshot {
    struct log *state;  /* `meta` and the journal in memory; it cannot read */
    struct buffer meta; /* as LOG_PART_META */
    uint64_t format;    /* as log_meta_format() gives it */
    bool has_journal;
    bool needs_state;      /* the journal is ahead of `meta` */
    uint64_t count;        /* of records, without stand-ins before `end` */
    uint64_t end;          /* all records from this place on are kept */
    uint64_t stand_in_sum; /* of log_snapshot_digest() before `end` */
    struct bytes records;  /* for log_snapshot_next() */
};

struct log_snapshot_record {
    uint64_t place;
    struct bytes bytes;
    /* The previous record of its origin in the survey; zeros: unknown. */
    uint64_t previous_place;
    uint64_t previous_sequence;
};

/* The caller calls log_snapshot_done() also after an error, which is one of
 * log_live.h. */
int log_snapshot_take(struct log_snapshot *s,
                      struct log_live *live,
                      struct why *why);

void log_snapshot_done(struct log_snapshot *s); /* accepts a zeroed one */

/* Take the first record off `rest`, if its place is at most `until`. */
bool log_snapshot_next(struct bytes *rest,
                       uint64_t until,
                       struct log_snapshot_record *ret);

/* A hash of a stand-in; 0 for any other record. */
uint64_t log_snapshot_digest(const struct record *record);

/* Append all of the database `meta` to `out`. Errors are LMDB's. */
int log_snapshot_meta(MDB_txn *txn, MDB_dbi meta, struct buffer *out);

#endif
