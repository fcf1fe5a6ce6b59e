/* SPDX-License-Identifier: Apache-2.0 */
/* The state of the log, with one struct for each job. Each names the file that
 * changes it. It belongs to the log thread unless it names a lock. */
#ifndef STORAGE_LOG_LOG_PARTS_H
#define STORAGE_LOG_LOG_PARTS_H

#include "base/buffer.h"
#include "base/container/map.h"
#include "storage/index/duplicates.h"
#include "storage/index/key_table.h"
#include "storage/index/log_pruned.h"
#include "storage/index/log_taken.h"
#include "storage/journal/journal.h"
#include "storage/log/log.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_origin.h"
#include "storage/log/log_placeholder.h"
#include "storage/log/log_residue.h"

#include <lmdb.h>
#include <pthread.h>

/* Idle read transactions kept for the next reader, enough for one a core. */
#define LOG_IDLE_READERS_MAX 32

/* Corrupt places that are remembered; further ones are still passed over. */
#define LOG_CORRUPT_MAX 65536

/* The format on disk (log_meta.c). */
struct log_formats {
    unsigned opened; /* the format that log_open() found */
    bool engine;     /* LOG_FORMAT_ENGINE is on disk */
    bool journal;    /* LOG_FORMAT_JOURNAL is */
    bool is_older;   /* LOG_FORMAT_CURRENT is not */
};

/* The journal's file, and what its records need in LMDB (log_journal.c). */
struct log_journaling {
    int error;           /* why the file was not created */
    bool lost;           /* see struct log_stat */
    unsigned retry;      /* appends until creating it is tried again */
    uint64_t pages;      /* that LMDB needs for its records, at most */
    uint64_t node_place; /* of its last event of a node; 0: none */
};

/* The highest sequence that may have been used (log_reserve()). */
struct log_reservation {
    uint64_t stored;
    uint64_t next; /* with the next append */
};

/* Idempotency keys (log_find.c). */
struct log_keys {
    struct key_table table;
    pthread_mutex_t lock; /* for changes, and for other threads that read */
    uint64_t seed;
    struct buffer shared_hashes; /* for log_find_link() */
    bool overflowed;             /* the table has refused a place */

    /* See log_retries.h. */
    _Atomic int retries_fd; /* -1: the file is not open */
    int retries_error;
    uint64_t retries_lost;
};

/* The namespaces that have a window (log_window.c). */
struct log_spaces {
    struct map by_name;
    struct list order; /* as in the last log_window_change() */
    bool latest;       /* index_latest_any() */
};

/* A window within its budget may lie scattered, and grows by a batch before it
 * is trimmed. */
#define LOG_MAP_BYTES(bytes_max) \
    ((bytes_max) + (bytes_max) / 4 + LOG_BATCH_BYTES_MAX)

/* The size of the file and of LMDB's map (log_grow.c). */
struct log_room {
    uint64_t map_bytes;     /* the end of the file for appends */
    uint64_t reserve_bytes; /* behind it, for trims */
    uint64_t limit_bytes;   /* the size that LMDB has been told */
    int map_error;          /* why raising that failed last; 0: it did not */
    uint64_t file_bytes;
    uint64_t opened_bytes; /* of the records' pages when the log was opened */
    uint64_t volume_bytes; /* the end for appends that the volume allows */
    uint64_t other_bytes;  /* see log_budget_configure() */
    uint64_t split_bytes;  /* a file that is used beyond it splits values */
    bool crowded;          /* the next transaction may go beyond that */
    bool exhausted; /* the last append found too little room at the end */
};

/* The budgets, and the trim that enforces them (log_budget.c). */
struct log_budget {
    _Atomic uint64_t bytes_max;       /* any thread reads these three */
    _Atomic uint64_t bytes_fit;       /* see struct log_stat */
    _Atomic uint64_t index_bytes_max; /* of memory; 0: no limit */
    uint64_t window_bytes;            /* as the last trim saw it */
    uint64_t trim_floor; /* trim down to it; UINT64_MAX: no trim under way */
    unsigned trim_steps;
    bool pressed; /* an append found no room since the last trim */
};

/* What a full log needs in order to drop expired events (log_evict.c). */
struct log_expiry {
    struct log_owed owed;
    /* The newest expired events are spared, as slow readers may still get them.
     * Each time a part of the budget has been appended, `next_place` takes
     * over.
     */
    uint64_t spared_after;
    uint64_t next_place;
    uint64_t next_bytes;  /* appended after it */
    uint64_t swept_until; /* see log_trim_sweep() */
};

/* The way round the base (log_latest.c). */
struct log_sweep {
    uint64_t next;       /* place */
    uint64_t changes;    /* of the base, that it has yet to make up for */
    uint64_t kept_count; /* see log_latest_take_kept() */
};

/* Other processes that read the log (log_readers.c). */
struct log_readers {
    void (*on_detach)(const char *reason, const struct why *error, void *);
    void *context;
    bool failing;        /* the last attempt to detach them failed */
    uint64_t used_bytes; /* of the file, before the last append */
    int table_fd; /* lock.mdb, if the log is read-only or reopened; or -1 */
};

/* A record that does not pass its checks. */
struct log_corrupt {
    uint64_t place;
    uint64_t found_ms; /* in the base, by log_latest_give_up(); 0: not yet */
    bool nameless;     /* its channel is not known */
};

/* All such records, under known_lock (log_corrupt.c). */
struct log_damage {
    struct log_corrupt *records; /* ascending places */
    size_t count;
    size_t left_count;   /* that were deleted; the log thread's */
    uint64_t left_place; /* the highest place of those */
    struct log_placeholder_names awaited;
};

/* Evictions (log_evict.c). */
struct log_evictions {
    uint64_t count;      /* of events; under known_lock */
    uint64_t capped_end; /* no eviction under a cap went further */

    /* An eviction has left a damaged record behind, so the events that it takes
     * need not be their channels' oldest. The log thread's. */
    bool passed_damaged;
};

/* The record of lost events (log_loss.c). Each origin has a part of it. */
struct log_losses {
    struct loss_table table;    /* this and `told` are under known_lock */
    struct log_loss_told *told; /* at most one for each origin */
    size_t told_count;
    uint64_t saved_place; /* the last run noted the stand-ins up to here */
    bool loaded;          /* and the table has their events */
    bool postponed;       /* the disk is too full to store it with this edit */
    struct log_loss_key {
        uint64_t key;
        uint64_t origin;
        size_t len;
        uint8_t name[UINT8_MAX];
    } last_key;

    /* Copies from log_loss_begin(). Of their pointers, only the origins' breaks
     * are valid. */
    struct loss_table old_table;
    struct log_origin *old_origins;
    size_t old_origin_count;
    size_t old_fork_count;
};

/* Read transactions to reuse, under known_lock (log_read.c). */
struct log_idle {
    MDB_txn *txns[LOG_IDLE_READERS_MAX];
    size_t count;
};

struct log {
    MDB_env *env;   /* other threads use it only under map_lock */
    unsigned flags; /* with which it is opened; see log_ahead.h */
    MDB_dbi events;
    MDB_dbi meta;
    struct index *index;
    const struct manifest *manifest; /* NULL: the stored one stays */
    char *dir;
    int lock_fd; /* -1: none is held */
    bool read_only;
    bool failed;  /* RC_IO for every later append */
    bool scanned; /* what was there when it opened is known */
    uint64_t page_bytes;
    uint64_t retire_place; /* see log_partition.c; 0: no walk is under way */

    _Atomic uint64_t base_end; /* see log_latest.h; any thread reads it */
    _Atomic uint64_t identity; /* of data.mdb (log_watch.h); 0: not watched */

    /* Of a node's last event when the log opened; UINT64_MAX: the last place.
     */
    uint64_t opened_node_place;

    /* The newest records, which LMDB does not have yet. The log thread restarts
     * it only while it holds map_lock for writing. */
    struct journal journal;

    struct log_journaling journaling;
    struct log_formats format;
    struct log_reservation reservation;
    bool sent_eagerly;     /* see log_sent_eagerly() */
    struct vector holders; /* the writer changes it under known_lock */
    struct log_keys keys;
    struct log_spaces spaces;
    struct log_room room;
    struct log_budget budget;
    struct log_expiry expiry;
    struct log_sweep sweep;
    struct log_residue residue;
    struct log_readers readers;

    /* Changing LMDB's map size excludes every transaction. */
    pthread_rwlock_t map_lock;

    pthread_mutex_t known_lock; /* over the rest */
    uint64_t origin;
    uint64_t last_place;
    struct log_visible visible;
    bool visible_ahead; /* of what is on disk */
    struct log_origin *origins;
    size_t origin_count;
    uint64_t *configured; /* partitions, ascending; NULL: not known yet */
    size_t configured_count;
    struct duplicates duplicates;
    struct log_pruned pruned;
    struct log_forks forks;
    struct log_taken taken; /* the log thread's to write */
    struct log_evictions evictions;
    struct log_losses losses;
    struct log_damage damage;
    struct log_idle idle;
};

#endif
