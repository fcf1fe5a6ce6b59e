/* SPDX-License-Identifier: Apache-2.0 */
/* The transaction that deletes or replaces records. A pass chooses places and
 * actions. log_edit() finds room, notes losses and residue, commits, and
 * updates the tables in memory. Only the log thread.
 *
 * Losses are noted before the commit, so a reader that misses a record always
 * finds the reason. A failed attempt takes them back. The tables change only
 * after the commit. */
#ifndef STORAGE_UPKEEP_LOG_EDIT_H
#define STORAGE_UPKEEP_LOG_EDIT_H

#include "base/buffer.h"
#include "storage/log/log.h"

#include <lmdb.h>

/* Longer records have pages of their own, so packing skips them. */
#define LOG_EDIT_PACKED_BYTES_MAX 2000

enum log_edit_action {
    /* Readers lose the event. */
    LOG_EDIT_KEEP,          /* add the head to the base (log_latest.h) */
    LOG_EDIT_TRIM,          /* delete the head */
    LOG_EDIT_EVICT,         /* its namespace's oldest; see log_edit_replace() */
    LOG_EDIT_EVICT_EXPIRED, /* the same for an expired or capped event */
    LOG_EDIT_SWEEP,         /* delete an intact record of the base */
    LOG_EDIT_GIVE_UP,       /* delete a damaged one */
    LOG_EDIT_RETIRE,        /* delete a record of a retired partition */

    /* The record becomes blank. */
    LOG_EDIT_BLANK_ERASED,
    LOG_EDIT_BLANK_EXPIRED,
    LOG_EDIT_BLANK_VALUE, /* it stays a value until the commit */

    /* The record is damaged, and the pass has an intact copy. */
    LOG_EDIT_REPAIR, /* the copy must be valid until log_edit() returns */
    LOG_EDIT_CLEAR,  /* delete it, because the log holds that copy */
};

/* What an edit tries while it finds no room. Each adds to the earlier ones. */
enum log_edit_attempt {
    LOG_EDIT_FIRST,
    LOG_EDIT_DETACHED,   /* no other process keeps pages from being reused */
    LOG_EDIT_IN_RESERVE, /* the pass must choose few enough records to fit */
    LOG_EDIT_SMALL,      /* it chooses fewer still */
    LOG_EDIT_NO_SUMMARY, /* the channels of lost events are not stored */
    LOG_EDIT_HEAD_ONLY,  /* it evicts nothing: the head needs fewest pages */
};

struct log_edit;

struct log_edit_pass {
    /* Runs once in each attempt, and returns LMDB's error. */
    int (*choose)(struct log_edit *edit, void *context);
    void *context;
    uint64_t pages; /* to allocate first; 0: the reserve is enough */
    enum log_edit_attempt last_attempt;
    uint64_t older_than_ms; /* of a trim, as for log_trim() */
    bool grows; /* without room, it asks for a trim as an append does */
};

/* One attempt. A pass may read the first group, and move the cursor. */
struct log_edit {
    struct log *log;
    enum log_edit_attempt attempt;
    bool has_room; /* the file has the pass's pages at its end */
    MDB_txn *txn;
    MDB_cursor *cursor;
    uint64_t base_end; /* as it will be after the commit */
    size_t count;      /* of calls to log_edit_record() */

    struct buffer changes; /* to make in memory after the commit */
    bool loses;
    bool rewrites;
};

/* Returns the edit's count. Errors as log_append(). */
[[nodiscard]] int log_edit(struct log *log,
                           const struct log_edit_pass *pass,
                           struct why *why);

/* log_edit() with one action for places that the log holds. Returns how many of
 * them are done; on a full disk, those are only the first few. */
[[nodiscard]] int log_edit_places(struct log *log,
                                  enum log_edit_action action,
                                  const uint64_t *places,
                                  size_t count,
                                  struct why *why);

/* The rest is for `choose`, and returns LMDB's errors. */

/* The cursor is at `place`. A damaged `record` has no channel and no origin. */
[[nodiscard]] int log_edit_record(struct log_edit *edit,
                                  enum log_edit_action action,
                                  uint64_t place,
                                  const struct record *record);

/* Evicted records stay until this writes a stand-in over them, or deletes them
 * if `stand_in` is NULL. */
[[nodiscard]] int log_edit_replace(struct log_edit *edit,
                                   uint64_t place,
                                   const struct record *stand_in);

/* Write the records in [from, until) again, on fewer pages. LMDB itself joins
 * two pages only when they are a quarter full. */
[[nodiscard]] int log_edit_pack(struct log_edit *edit,
                                uint64_t from,
                                uint64_t until);

#endif
