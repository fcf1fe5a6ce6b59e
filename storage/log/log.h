/* SPDX-License-Identifier: Apache-2.0 */
/* The log: one append-only order of every event that this node holds, in LMDB.
 * The newest events wait in a journal (storage/journal/journal.h) until LMDB
 * takes them together: when it is full, and before any other change.
 *
 * A place is an event's position in this order: it counts from 1, is never used
 * twice, and is this node's own. Everywhere else an event goes by its origin
 * and its sequence (base/event/event.h).
 *
 *     log.h         open, append, read, trim
 *     log_seek.h    from version vectors to places and back
 *     log_visible.h    what readers may see
 *     log_window.h  what has left the windows of channels, and who misses it
 *     log_repair.h  damaged records; not included here
 *
 * One thread, the log thread, changes the log; any thread reads it, also while
 * it changes. Functions say which they are for.
 *
 * LMDB's caveats bind here: one process and one environment a directory (a lock
 * file sees to it), no read transaction held beyond a call (a pinned reader
 * makes the file grow), never a network file system, and a file that does not
 * shrink. What the bytes on disk mean is in doc/internals/log-format.md. */
#ifndef STORAGE_LOG_LOG_H
#define STORAGE_LOG_LOG_H

#include "base/event/hole.h"
#include "storage/log/log_seek.h"
#include "storage/log/log_visible.h"
#include "storage/log/log_window.h"
#include "storage/log/record.h"
#include "storage/manifest.h"

/* A log has LOG_FORMAT_CURRENT, and beside it a *base format* that says what it
 * holds at the moment: LOG_FORMAT_JOURNAL from its first append until it is
 * closed, LOG_FORMAT_ENGINE while it lists a partition of an engine, and
 * otherwise LOG_FORMAT_VERSION. Formats before LOG_FORMAT_WITH_BASE have only
 * that number. log_open() migrates every format from LOG_FORMAT_OLDEST on. */
#define LOG_FORMAT_VERSION 2
#define LOG_FORMAT_ENGINE 3
#define LOG_FORMAT_JOURNAL 4
#define LOG_FORMAT_WITH_BASE 5
#define LOG_FORMAT_CURRENT 8
#define LOG_FORMAT_OLDEST 1

#define LOG_PAGE_BYTES_MAX (256 * 1024)

/* The smallest budget, the longest record, and the most that the records of one
 * append may take. */
#define LOG_BYTES_MIN (UINT64_C(1) << 20)
#define LOG_RECORD_BYTES_MAX (UINT64_C(1) << 20)
#define LOG_BATCH_BYTES_MAX (UINT64_C(16) << 20)

struct log;

/* Starting and ending. */

struct log_options {
    const char *dir; /* made when absent */
    /* Budget of the events in pages on disk. The file holds free pages as well
     * and may become a quarter and LOG_BATCH_BYTES_MAX larger. */
    uint64_t bytes_max;
    uint64_t index_bytes_max; /* of memory; 0: no limit */
    bool read_only;      /* `weir log` beside a running node, unless the mount
                            is read-only; makes nothing; bytes_max and
                            new_origin unused */
    bool skips_scan;     /* with read_only: load only `meta` and the journal */
    uint64_t index_seed; /* of hashes that clients must not foresee */
    uint64_t new_origin; /* identity, should the directory have none yet */
    const struct log_window *windows; /* borrowed for the call */
    size_t window_count;
    bool windows_follow; /* log_window_change() brings the real ones */
    /* Unless `read_only`: called under the directory's lock before any change,
     * with NULL if there is no log yet. An error ends log_open(). May be NULL.
     */
    int (*on_found)(struct log *log, void *context, struct why *why);
    /* Called now and then while every record is read; may be NULL. */
    void (*on_progress)(uint64_t done, uint64_t all, void *context);
    /* Called before a log of an older format is migrated; may be NULL. */
    void (*on_migration)(unsigned format, void *context);
    /* Called by the log thread when it has detached the other processes that
     * read the log, or with an `error` when it could not; may be NULL. */
    void (*on_detach)(const char *reason, const struct why *error, void *);
    void *context;
};

/* Open or make the log, and read all of it once. A log of an older format is
 * migrated, or with `read_only` read as it is. Errors, each with a sentence
 * that says what to do:
 * RC_BUSY         another process has it
 * RC_EXISTS       a process of another PID namespace reads it under our ID
 * RC_DENIED       not writable
 * RC_NOT_FOUND    no log there (read_only), or no parent directory
 * RC_CORRUPT      not a log, or cut short
 * RC_UNSUPPORTED  a format version from the future; nothing was changed
 * RC_MALFORMED    bytes_max is below LOG_BYTES_MIN
 * RC_NO_SPACE, RC_IO */
[[nodiscard]] int log_open(struct log **ret,
                           const struct log_options *options,
                           struct why *why);

/* A node may detach a read-only log and overwrite the pages that it reads
 * (log_readers.h). RC_IO: that has happened, so recent results of log_stat()
 * may be wrong. Functions that return errors check this themselves, but may
 * first pass wrong records to a visitor, or crash in LMDB. */
[[nodiscard]] int log_error_detached(const struct log *log, struct why *why);

/* The sentence for it, with the directory. */
#define LOG_DETACHED_FORMAT                                                \
    "the node detached this command from the log '%s', because it needed " \
    "the space that the command was holding, or had to overwrite erased "  \
    "events; try again, with a faster destination if it was slow"

/* After the last append: move the journal's events to LMDB and remove it, so
 * that earlier releases can open the log. log_close() does so too, but cannot
 * report a failure. RC_NO_SPACE, RC_IO: the events stay in the journal. */
[[nodiscard]] int log_finish(struct log *log, struct why *why);

/* No other thread may be in a call, nor come. Accepts NULL. Events that LMDB
 * cannot take now stay in the journal for the next start. */
void log_close(struct log *log);

/* What the log holds and what it takes. */
struct log_stat {
    uint64_t origin;        /* this node's identity */
    uint64_t last_sequence; /* highest of `origin` ever, also if trimmed */
    uint64_t reserved;      /* see log_reserve() */
    uint64_t first_place;   /* 0: empty */
    uint64_t head_place;    /* the first behind the base, or last_place + 1 */
    uint64_t last_place;    /* highest ever used, also if trimmed */
    uint64_t event_count;
    uint64_t record_bytes;
    uint64_t window_bytes; /* pages that the events take: what bytes_max caps */
    uint64_t file_bytes;
    uint64_t corrupt_count; /* records whose checksum fails: kept, skipped */
    uint64_t bytes_max;
    uint64_t bytes_fit; /* lower if the volume limits the log (log_budget.h) */
    uint64_t index_bytes; /* of memory */
    uint64_t index_bytes_max;
    uint64_t evicted_count; /* since it was opened, from the middle */
    unsigned opened_format; /* that log_open() found, apart from a journal */
    int journal_error;      /* errno: why the journal cannot be created; or 0 */
    bool journal_lost;      /* it was missing, cut short or not this log's */
};

void log_stat(struct log *log, struct log_stat *ret); /* any thread */

/* Read the manifest that is on disk. Any thread. */
[[nodiscard]] int log_manifest_read(struct log *log,
                                    struct manifest *ret,
                                    struct why *why);

/* Store this manifest now, with each later transaction, and by
 * log_visible_save(). It is borrowed. Errors as log_append(). */
[[nodiscard]] int log_manifest_attach(struct log *log,
                                      const struct manifest *manifest,
                                      struct why *why);

/* Which places belong to which channel. It lives as long as the log; callers
 * only read it. Any thread. */
struct index *log_index(struct log *log);

/* Writing: only the log thread. What a call says it has done is on disk. Errors
 * of all of them:
 * RC_NO_SPACE  map or disk full, nothing was written; log_trim() makes room,
 *              even when the log is within its budget
 * RC_IO        what reached the disk is unknown: the log takes nothing more,
 * and the process must end */

/* Append events, all or none, and set the place of each. They must be in
 * order for their origin. RC_TOO_LARGE: a record or the batch is over its
 * limit, nothing was written. */
[[nodiscard]] int log_append(struct log *log,
                             struct event *const *events,
                             size_t count,
                             struct why *why);

/* Allocate the room for that call. False: it would probably be refused. */
bool log_append_prepare(struct log *log,
                        struct event *const *events,
                        size_t count);

/* A stored mark: peers may have events of this node that the log lacks. */
bool log_sent_eagerly(const struct log *log);

/* The same for any thread, with those peers (base/event/order.h). A mark
 * without any means that they are unknown, as 0.19.0 has written the log. */
bool log_holders(struct log *log, struct vector *ret);

/* Store the mark for these peers, each with sequence 1. None removes it. */
[[nodiscard]] int log_set_holders(struct log *log,
                                  const struct vector *holders,
                                  struct why *why);

/* Whether events wait in the journal, so that a change other than an append
 * would cost an additional transaction. */
bool log_append_waits(const struct log *log);

/* Give events new places at the end, because others became visible before them;
 * in one transaction. They are in the log at their places, and the newest of
 * their origins. An event that its origin has continued without is deleted
 * instead, becomes a fork (log_break.h), and gets the place 0. */
[[nodiscard]] int log_move(struct log *log,
                           struct event *const *events,
                           size_t count,
                           struct why *why);

/* Have `origin` up to `sequence` without its events, which are no longer to be
 * had from anyone: they count as gone. Its earlier events stay readable. */
[[nodiscard]] int log_append_skip(struct log *log,
                                  uint64_t origin,
                                  uint64_t sequence,
                                  struct why *why);

/* Record a fork (log_break.h): a peer has events in the range, but the origin's
 * next event in this log follows the start of the range. */
[[nodiscard]] int log_append_fork(struct log *log,
                                  const struct hole *range,
                                  struct why *why);

/* Trim: up to `count_max` events go, as long as the log is over a budget, or
 * they are older than `older_than_ms` (Unix time, as log_window.h has it; 0: no
 * limit). A log that is over one drops expired events first, except the newest
 * and those that are owed (log_window.h). Then the oldest of the namespace go
 * that has most for its share, so that nobody is pushed out by who has more;
 * else the oldest of all. Returns how many went (>= 0), or an error. A small
 * step: call it again while it returns `count_max`. Once over the budget,
 * trimming goes on to 1/64 below it, so that not every commit trims. */
[[nodiscard]] int log_trim(struct log *log,
                           uint64_t older_than_ms,
                           size_t count_max,
                           struct why *why);

/* From now on, log_trim() also drops the expired events up to `place` while the
 * log has room; 0: it does not. */
void log_trim_sweep(struct log *log, uint64_t place);

/* Who may send more events of its own: their origins are not forgotten. */
struct log_nodes {
    const uint64_t *list; /* this node need not be among them */
    size_t count;
};

/* Origins of nodes that are known before any is forgotten; and so many that
 * room must be made for others. Partitions (storage/upkeep/log_partition.h) are
 * not counted here or below, but leave less room. */
#define LOG_ORIGINS_KEPT 32
#define LOG_ORIGINS_CROWDED(partitions) \
    ((VECTOR_ORIGINS_MAX - (partitions)) / 4 * 3)

/* When the log knows more than `kept` origins: forget those that had their last
 * event before `before_ms` (Unix time), the oldest first, of which nothing is
 * in the log any more, and that are not of `nodes` or this one. What is
 * forgotten is below the floor of all vectors from then on: should a peer have
 * such events yet, they are not taken. Returns how many (>= 0), or an error. */
[[nodiscard]] int log_prune(struct log *log,
                            const struct log_nodes *nodes,
                            size_t kept,
                            uint64_t before_ms,
                            struct why *why);

/* Up to when (Unix time) events must leave the log so that no more than `kept`
 * origins are known once it is pruned again; 0: none must. */
uint64_t log_prune_crowd_ms(struct log *log,
                            const struct log_nodes *nodes,
                            size_t kept);

/* Have the next append put on disk, in its own sync, that sequences of this
 * node up to `sequence` may have been given away: none of them is an event's
 * after a crash unless its event is on disk. */
void log_reserve(struct log *log, uint64_t sequence);

/* Up to where that is on disk. */
uint64_t log_reserved(const struct log *log);

/* Reading: any thread, each call in a transaction of its own. A record that
 * does not pass its checks is passed over and counted. Errors are RC_IO. */

/* One record of a page, borrowed until the visitor returns; the visitor does
 * not call the log. False ends the page. */
typedef bool log_visit(uint64_t place,
                       const struct record *record,
                       void *context);

/* Visit records from the first place >= `from` on, in order, until the visitor
 * has enough or the next one would exceed `bytes_max` (at most
 * LOG_PAGE_BYTES_MAX; the first is always visited). */
[[nodiscard]] int log_read(struct log *log,
                           uint64_t from,
                           size_t bytes_max,
                           log_visit *visit,
                           void *context,
                           struct why *why);

/* The same backwards: from the last place <= `from` on, newest first. */
[[nodiscard]] int log_read_back(struct log *log,
                                uint64_t from,
                                size_t bytes_max,
                                log_visit *visit,
                                void *context,
                                struct why *why);

/* Call log_read() page after page, until the visitor has enough or the log
 * ends. Each page has a transaction of its own. */
[[nodiscard]] int log_read_all(struct log *log,
                               uint64_t from,
                               log_visit *visit,
                               void *context,
                               struct why *why);

/* Visit the records at `places` that are still there, in that order, until the
 * visitor has enough; `count` keeps it short. */
[[nodiscard]] int log_read_places(struct log *log,
                                  const uint64_t *places,
                                  size_t count,
                                  log_visit *visit,
                                  void *context,
                                  struct why *why);

/* Find the event of `channel` that has the idempotency key `key` and is in the
 * log or in log_retries.h; the oldest, should there be several. RC_NOT_FOUND
 * also when its record is corrupt: it is lost, and may be published again.
 * RC_IO: not known. Any thread. */
[[nodiscard]] int log_find_key(struct log *log,
                               struct bytes channel,
                               struct bytes key,
                               uint64_t *ret_origin,
                               uint64_t *ret_sequence,
                               struct why *why);

/* The same by event_key_digest(), and only in the log. */
[[nodiscard]] int log_find_digest(struct log *log,
                                  struct bytes channel,
                                  uint64_t digest,
                                  uint64_t *ret_origin,
                                  uint64_t *ret_sequence,
                                  struct why *why);

/* Whether the event at `place` is hidden from a reader, as duplicates_hidden()
 * says (storage/index/duplicates.h); and whether any event may be. Any thread,
 * also within a visitor. */
bool log_find_is_duplicate(struct log *log,
                           uint64_t place,
                           const struct vector *after);
bool log_find_any_duplicate(struct log *log);

/* The same for a reader that sees only the events which `visible` covers. */
bool log_find_is_duplicate_within(struct log *log,
                                  uint64_t place,
                                  const struct vector *visible,
                                  const struct vector *after);

/* duplicates_group() for the event `name`, whose key has that digest. It reads
 * no record. Any thread. */
size_t log_find_copies(struct log *log,
                       uint64_t digest,
                       struct vector_entry name,
                       size_t count_max,
                       struct vector_entry *ret);

/* Mark the events with this event_key_digest() for INDEX_TO_ERASE. False: the
 * log may have others. Only the log thread. */
bool log_find_mark(struct log *log, uint64_t digest);

/* The first place >= `from` whose record is corrupt, UINT64_MAX: none. With
 * `nameless`, only those that were when the log opened, whose channel is not
 * known. */
uint64_t log_corrupt_next(struct log *log, uint64_t from, bool nameless);

#endif
