/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that the log's files share; log_parts.h has their state. Only
 * files in storage/ include this. */
#ifndef STORAGE_LOG_LOG_STATE_H
#define STORAGE_LOG_LOG_STATE_H

#include "base/event/rank.h"
#include "storage/log/log_parts.h"

/* The origin's entry; NULL: it is not known. Under known_lock. */
static inline struct log_origin *log_origin_find(const struct log *log,
                                                 uint64_t origin)
{
    size_t at = RANK_OF(log->origins, log->origin_count, origin, origin);

    return at < log->origin_count && log->origins[at].origin == origin
               ? &log->origins[at]
               : NULL;
}

/* The directory (log_directory.c). */

/* The path of the file `name` in it, which the caller frees. */
char *log_directory_path(const struct log *log, const char *name);

/* Make the names in the directory `path` survive a power cut. Returns an errno:
 * some file systems cannot. */
[[nodiscard]] int log_directory_sync(const char *path);

#define LOG_COMPACT_NAME "data.mdb-new" /* see log_compact.h */
#define LOG_VIA_NAME "data.mdb-via"

/* LMDB's table of readers. */
#define LOG_TABLE_NAME "lock.mdb"
#define LOG_TABLE_BYTES 16384 /* 64 for each reader */

/* Create it at `path` with all its blocks. Returns an errno. A command passes
 * `data`, the file whose owner gets a new table; an existing one then stays. */
[[nodiscard]] int log_directory_allocate_table(const char *path,
                                               int bytes,
                                               const char *data);

/* Returns LMDB's error. The caller closes `*ret`, also after an error. */
[[nodiscard]] int log_directory_open_env(const char *path,
                                         unsigned flags,
                                         MDB_env **ret);

/* Whether the node has detached this read-only log. */
bool log_directory_is_detached(const struct log *log);

/* Whether data.mdb is missing or empty. */
bool log_directory_lacks_log(const struct log *log);

/* RC_UNSUPPORTED: the installed LMDB has another file format. */
[[nodiscard]] int log_directory_check_lmdb(struct why *why);

/* Errors (log_error.c). `error` is LMDB's or the system's. */

/* The code for it. */
enum rc log_error_rc(int error);

/* The same, with the sentence "<doing> '<dir>': <what LMDB says>". */
int log_error_why(const struct log *log,
                  int error,
                  const char *doing,
                  struct why *why);

/* RC_NO_SPACE: the system has refused to map the file. */
[[nodiscard]] int log_error_map(const struct log *log,
                                int error,
                                struct why *why);

/* RC_IO: log->failed is set. */
[[nodiscard]] int log_error_before(const struct log *log, struct why *why);

/* Whether a transaction that failed only lacked room: nothing was written, and
 * the log goes on. */
bool log_error_is_room(struct log *log, int error);

/* What a transaction that failed comes to, with a sentence: RC_NO_SPACE when it
 * only lacked room; else RC_IO, and the log takes nothing more. */
[[nodiscard]] int log_error_end(struct log *log,
                                int error,
                                const char *doing,
                                struct why *why);

/* Damaged records (log_corrupt.c). */

/* Note that the record at `place` does not pass its checks; once is enough. */
void log_corrupt_note(struct log *log, uint64_t place);

/* A record that was damaged when the log opened has a new place. */
void log_corrupt_move(struct log *log, uint64_t from, uint64_t to);

/* It has gone, or is whole again. */
void log_corrupt_forget(struct log *log, uint64_t place);

/* It was deleted while it was damaged, so it hides no retry any more. */
void log_corrupt_left(struct log *log, uint64_t place);

/* Whether it is a channel's winner, or was never read and may be one. */
bool log_corrupt_may_be_value(struct log *log, uint64_t place);

/* Whether one is between two places: what is missing there is not gone, it may
 * be whole again. Under known_lock. */
bool log_corrupt_between(const struct log *log,
                         uint64_t after,
                         uint64_t before);

/* Reading (log_read.c). */

/* Call `step` with a cursor over `events`, in a read transaction that ends with
 * the call; returns what it returns, or LMDB's error. */
[[nodiscard]] int log_read_events(struct log *log,
                                  int (*step)(struct log *log,
                                              MDB_cursor *cursor,
                                              void *context),
                                  void *context);

/* Walks forward through LMDB's records and then through the journal's, within a
 * step of log_read_events(). MDB_NOTFOUND: there are no more. */
struct log_walker {
    struct log *log;
    MDB_cursor *cursor;
    uint64_t place; /* at first, the lowest that is wanted */
    MDB_val value;
    bool in_journal;
    bool places_only; /* the caller does not read `value` */
};

[[nodiscard]] int log_read_first(struct log_walker *w);
[[nodiscard]] int log_read_next(struct log_walker *w);

/* Decode what LMDB gave, after a look at its length. Errors as record_decode().
 */
[[nodiscard]] int log_read_record(MDB_val value, struct record *ret);

void log_read_close(struct log *log); /* idle transactions end */

/* The database `meta` (log_meta.c): identity and what outlives the events.
 * Errors are LMDB's unless a function names others. */

/* Open it and the database `events`; `flags` may be MDB_CREATE. */
[[nodiscard]] int log_meta_open(MDB_txn *txn,
                                unsigned flags,
                                MDB_dbi *ret_meta,
                                MDB_dbi *ret_events);

/* Read all of it into `log`. RC_CORRUPT, RC_UNSUPPORTED. */
[[nodiscard]] int log_meta_load(struct log *log, MDB_txn *txn, struct why *why);

/* Write that of a new log, or of a migrated one: the current format, this
 * identity, and what log_meta_save() writes. */
[[nodiscard]] int log_meta_create(struct log *log,
                                  MDB_txn *txn,
                                  uint64_t new_origin);

/* Give it another identity, which has reserved nothing. */
[[nodiscard]] int log_meta_rename(struct log *log,
                                  MDB_txn *txn,
                                  uint64_t new_origin);

/* Write the highest place and, of each origin, the highest sequence. */
[[nodiscard]] int log_meta_save(struct log *log, MDB_txn *txn);

/* Write where the base ends (storage/upkeep/log_latest.h). */
[[nodiscard]] int log_meta_save_base(struct log *log,
                                     MDB_txn *txn,
                                     uint64_t end);

/* log_meta_save() with the origins that were pruned, and up to where one is to
 * be skipped; NULL: none is. `ret_engine`: whether the log then has
 * LOG_FORMAT_ENGINE. */
[[nodiscard]] int log_meta_save_origins(struct log *log,
                                        MDB_txn *txn,
                                        const struct vector_entry *skip,
                                        bool *ret_engine);

/* Write the current format. Its base is LOG_FORMAT_ENGINE, or else the plain
 * one. With `journal`, write LOG_FORMAT_JOURNAL around that. */
[[nodiscard]] int log_meta_save_format(struct log *log,
                                       MDB_txn *txn,
                                       bool engine,
                                       const struct journal_start *journal);

/* Read the format and, of LOG_FORMAT_JOURNAL, where the journal starts; the
 * number is then that of the format without it. False: damaged. */
bool log_meta_format(struct log *log,
                     MDB_txn *txn,
                     uint64_t *ret,
                     struct journal_start *ret_journal);

/* In LOG_FORMAT_ENGINE: write where the last event of a node is. */
[[nodiscard]] int log_meta_save_node_place(struct log *log,
                                           MDB_txn *txn,
                                           uint64_t place);

/* Write the mark of log_set_holders(). The holders count only until the next
 * transaction, so each one writes them again. */
[[nodiscard]] int log_meta_save_eager(struct log *log,
                                      MDB_txn *txn,
                                      bool sent,
                                      const struct vector *holders);

/* Write what log_reserve() is about. */
[[nodiscard]] int log_meta_reserve(struct log *log,
                                   MDB_txn *txn,
                                   uint64_t sequence);

/* The value of `shown` (log_meta.c) once `events` are appended. Returns the
 * number of little-endian words. */
#define LOG_SHOWN_WORDS_MAX (4 * VECTOR_ORIGINS_MAX)
size_t log_meta_encode_shown(struct log *log,
                             struct event *const *events,
                             size_t count,
                             uint64_t ret[LOG_SHOWN_WORDS_MAX]);

/* Read such a value while the log opens. False: it is malformed. */
bool log_meta_decode_shown(struct log *log, struct bytes value);

/* Write that value, unless everything is visible. */
[[nodiscard]] int log_meta_save_visible(struct log *log,
                                        MDB_txn *txn,
                                        struct event *const *events,
                                        size_t count);

/* Write when this node took what is in the log. */
[[nodiscard]] int log_meta_save_taken(struct log *log, MDB_txn *txn);

/* After the scan (log_migrate.c): bring a log of an older format to the current
 * one, in memory only if it is read-only. RC_NO_SPACE, RC_IO, with a sentence.
 */
[[nodiscard]] int log_migrate(struct log *log, struct why *why);

/* Starting: read every record once (log_scan.c). RC_IO. */
[[nodiscard]] int log_scan(struct log *log,
                           const struct log_options *options,
                           struct why *why);

/* What memory knows of each event (log_table.c). */

/* The event of `record` stands at `place`, at the end. */
void log_table_add(struct log *log,
                   uint64_t place,
                   const struct record *record);

/* The parts of that for namespaces with values: index_latest_add(), and
 * index_latest_show() of what is visible, or is about to be. */
void log_table_candidate(struct log *log,
                         uint64_t place,
                         const struct record *record);
void log_table_show(struct log *log, const struct log_visible *visible);

/* Events up to `sequence` are gone. A removal among them may still be a winner
 * on another node, so this node's values must get higher versions. */
void log_table_missed(struct log *log, uint64_t sequence);

/* The table of idempotency keys (log_find.c), by record_key_digest(); with 0
 * they do nothing. Only the log thread. */
void log_find_add(struct log *log, uint64_t digest, uint64_t place);
void log_find_forget(struct log *log, uint64_t digest, uint64_t place);

/* After log_find_add(), outside of any read, and before the events are visible:
 * note those that have the channel and key of another. */
void log_find_link(struct log *log);

/* The journal's file and entries (log_journal.c). Only the log thread. */

/* Before `meta` is read: a reader beside a node must see the journal first, or
 * records could move to LMDB unseen. Returns an errno. */
[[nodiscard]] int log_journal_load(struct log *log);

/* After `meta` is read: take over the records that LMDB lacks, and the state of
 * their appends. `error` is what log_journal_load() returned. Errors are for an
 * unreadable file, with a sentence. */
[[nodiscard]] int log_journal_recover(struct log *log,
                                      int error,
                                      struct why *why);

/* Overwrite all that the file has held, after log_flush(). Returns an errno. */
[[nodiscard]] int log_journal_wipe(struct log *log);

/* Create the file, unless it exists or that has failed recently; and remove it.
 */
void log_journal_create(struct log *log);
void log_journal_remove(struct log *log);

/* Make a batch durable in the journal. MDB_MAP_FULL: it has no room. */
[[nodiscard]] int log_journal_write(struct log *log,
                                    struct event *const *events,
                                    size_t count,
                                    size_t record_bytes);

/* Transactions that write (log_flush.c). Only the log thread; errors are
 * LMDB's. */

/* A damaged record that moves with the events around it. */
struct log_carried {
    uint64_t place; /* 0: it is a new placeholder */
    size_t rank;    /* the number of moved events before it */
    MDB_val copy;
};

/* What a transaction stores at the end, behind the journal's records. */
struct log_flush {
    struct event *const *events;
    size_t count;
    struct log_carried *carried; /* by place */
    size_t carried_count;
    struct event *const *abandoned; /* a move only deletes these */
    size_t abandoned_count;
    const struct vector_entry *skip; /* is saved too; may be NULL */
    bool moves;                      /* the events leave their old places */
    bool closes;                     /* the log gives up its journal */
};

/* Store the journal's records and these in one transaction, with the state that
 * goes with them, and then empty the journal. */
[[nodiscard]] int log_flush(struct log *log, const struct log_flush *f);

/* Write only that state, to a copy that has the records and needs no journal.
 */
[[nodiscard]] int log_flush_state(struct log *log, MDB_txn *txn);

/* log_flush() of the journal alone. It commits even if that is empty. */
[[nodiscard]] int log_flush_journal(struct log *log);

/* Begin any other transaction that writes. It finds all records in LMDB. It
 * saves what is visible, because it may delete a superseded value, whose
 * successor must then not be pending after a crash. */
[[nodiscard]] int log_flush_begin(struct log *log, MDB_txn **ret_txn);

/* Read the stored manifest, store the attached one, and tell whether that is
 * worth a transaction of its own. */
void log_meta_manifest(struct log *log, MDB_txn *txn, struct manifest *ret);
[[nodiscard]] int log_meta_save_manifest(struct log *log, MDB_txn *txn);
bool log_manifest_is_behind(struct log *log);

/* log_meta_save_origins() in a transaction of its own. */
[[nodiscard]] int log_flush_origins(struct log *log,
                                    const struct vector_entry *skip);

/* Make the pages that the last transaction has freed available to the next. */
[[nodiscard]] int log_flush_release_pages(struct log *log);

/* Split long values from now on (log_split.h). */
[[nodiscard]] int log_flush_split(struct log *log);

/* Return to a format without a journal, and remove the file. */
[[nodiscard]] int log_flush_close(struct log *log);

/* Appending (log_append.c). */

/* Store events at the end, in one transaction in which they leave their old
 * places. Errors as log_append(). */
[[nodiscard]] int log_append_moved(struct log *log,
                                   const struct log_flush *f,
                                   struct why *why);

/* They are on disk: give them their places, and let everyone see them. */
void log_append_settle(struct log *log,
                       struct event *const *events,
                       size_t count);

/* What the caller is told of LMDB's `error` in a transaction that may need
 * `pages` new ones: RC_NO_SPACE, or RC_IO for good. */
[[nodiscard]] int log_append_failed(struct log *log,
                                    int error,
                                    uint64_t pages,
                                    struct why *why);

/* Events are on disk, and visible when all is: place and vector change at once.
 * Under known_lock. */
void log_visible_appended(struct log *log,
                          struct event *const *events,
                          size_t count);

/* A place from which on `after` covers no event. */
uint64_t log_seek_uncovered(struct log *log, const struct vector *after);

/* Take over the budgets, and tell the index what its windows are, before it
 * knows events. */
void log_window_init(struct log *log, const struct log_options *options);
void log_window_done(struct log *log);

/* Since when an event at `place` counts, in Unix time: since it happened, by
 * its origin's clock, or since it was taken here, whichever is earlier. The
 * origin's time counts as `held_ms` later. That is the log's (log_taken.h) for
 * an age, and 0 for a comparison with another stamp, such as a floor's. The log
 * thread, or under known_lock. */
uint64_t log_window_since(const struct log *log,
                          uint64_t place,
                          uint64_t sequence,
                          uint64_t held_ms);

/* The place of the first record that counts since `ms` or later, or the place
 * behind the last. RC_IO. */
[[nodiscard]] int log_window_first_since(struct log *log,
                                         uint64_t ms,
                                         uint64_t held_ms,
                                         uint64_t *ret,
                                         struct why *why);

/* A search for the end of one namespace's old events. */
struct log_window_late {
    struct bytes name_space;
    uint64_t ms;                     /* what counts since earlier is old */
    uint64_t held_ms;                /* see log_window_since() */
    const struct vector *partitions; /* and so is what this covers; or NULL */
    uint64_t place;   /* its events at lower places are known to be old */
    uint64_t next_ms; /* since when the first other one counts; 0: none */
};

/* A node that catches up stores old events behind newer ones of other
 * namespaces. Raise `late->place` past those, and no further. RC_IO. */
[[nodiscard]] int log_window_pass_late(struct log *log,
                                       struct log_window_late *late,
                                       struct why *why);

/* Whether the event has left its window and no sink is owed it. `state` is what
 * index_state() says of it. */
bool log_window_is_dead(const struct log *log,
                        const struct record *record,
                        enum event_state state);

/* Whether a correction of the clock could return this expired event to its
 * window, so that it must keep its content. A full log still drops it. */
bool log_window_may_return(struct log *log,
                           uint64_t place,
                           const struct record *record);

/* Note what has gone of which nothing whole says so, after damaged records have
 * left the head, in that transaction; or were made whole there, as a step of
 * log_read_events(). */
[[nodiscard]] int log_lost_left(struct log *log,
                                MDB_cursor *cursor,
                                uint64_t base_end);
[[nodiscard]] int log_lost_mended(struct log *log,
                                  MDB_cursor *cursor,
                                  void *context);

/* Room on disk (log_grow.c). Only the log thread, but for the last. */

/* Errors as log_error_map(). */
[[nodiscard]] int log_grow_init(struct log *log, struct why *why);

/* Map `bytes` of the file; 0: as many as its writer does. Any thread that holds
 * map_lock for writing. LMDB has no map left after a failure and cannot even be
 * closed safely, so the process then reports the cause and exits. */
void log_grow_remap(struct log *log, uint64_t bytes);

/* Before an append that may need `pages` new ones: see that the file has them,
 * or keep LMDB from going beyond the file. True: the file has them. */
bool log_grow_prepare(struct log *log, uint64_t pages);

/* The lowest transaction ID in LMDB's table of readers, apart from those of the
 * process `except_pid`; UINT64_MAX: none. */
uint64_t log_grow_oldest_reader(struct log *log, long except_pid);

/* Let LMDB use the reserve as well; false when it already may. */
bool log_grow_use_reserve(struct log *log);

/* Whether the file still has a reserve after `txn`. On a full disk, the part
 * that trims have used cannot be replaced, and lies among the free pages. */
bool log_grow_keeps_reserve(struct log *log, MDB_txn *txn);

/* Return `bytes` of the reserve to the file system; false if that fails. */
bool log_grow_release(struct log *log, uint64_t bytes);

/* Bytes of the file up to the last page that was ever used. */
uint64_t log_grow_used(struct log *log);

/* Bytes of the pages that the records take: what bytes_max bounds. */
uint64_t log_grow_window(struct log *log, MDB_txn *txn);

#endif
