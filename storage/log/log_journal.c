/* SPDX-License-Identifier: Apache-2.0 */
/* The log's use of its journal: the file's life, and entries with the state
 * that an append in LMDB would store in `meta`:
 *
 *     u64  time of the last mark of `taken`, or 0
 *     u64  `reserved`
 *     u64  place of the journal's last event of a node, or 0
 *     u64  1 if `shown` follows, 0 if everything is visible
 *     pairs of u64 origin and u64 sequence
 *
 * The file has 1 MB, or a sixteenth of log.bytes_max if that is less. A
 * batch above a quarter of the file goes straight to LMDB. So does every
 * batch while data.mdb cannot grow: on a full disk, or when its records
 * exceed their limit. If the node cannot create the file, each batch goes to
 * LMDB, with two syncs.
 *
 * After a crash, the node reads the entries of the generation that `meta`
 * names, except a last one that a power cut tore before it was acknowledged.
 * Any other invalid record counts as damaged. Those behind an entry's
 * damaged head have no known length and cannot be repaired.
 *
 * A journal beside a log of another format than 4 is removed. A node that
 * stops with too full a disk keeps its journal until the next start. */
#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"
#include "storage/log/log_watch.h"

#include <endian.h>
#include <errno.h>
#include <sys/stat.h>

#define JOURNAL_NAME "journal"

/* Its events do not count against the log's size, so it is a small part. */
#define JOURNAL_PART 16

/* A batch above this part of the journal gains nothing by being written twice.
 */
#define BATCH_PART 4

#define RETRY_APPENDS 4096

#define STATE_WORDS_MAX (4 + LOG_SHOWN_WORDS_MAX)

static void note_error(struct log *log, int error)
{
    HOLD(&log->known_lock);

    log->journaling.error = error;
}

int log_journal_load(struct log *log)
{
    AUTO_FREE char *path = log_directory_path(log, JOURNAL_NAME);

    return journal_load(&log->journal, path);
}

static bool is_whole(struct bytes bytes)
{
    struct record record;

    return record_decode(bytes, &record) != RC_CORRUPT;
}

static void take_state(void *context, uint64_t first_place, struct bytes state)
{
    struct log *log = context;
    uint64_t taken_ms;
    uint64_t reserved;
    uint64_t shown;

    if (!bytes_take_u64(&state, &taken_ms) ||
        !bytes_take_u64(&state, &reserved) ||
        !bytes_take_u64(&state, &log->journaling.node_place) ||
        !bytes_take_u64(&state, &shown)) {
        return;
    }
    log_taken_replay(&log->taken, first_place - 1, taken_ms);
    log->reservation.stored = larger(log->reservation.stored, reserved);
    log->visible.all = shown == 0;
    (void)log_meta_decode_shown(log, state);
}

/* A node beside this reader may have created the file since it was loaded. */
static bool is_lost(const struct log *log)
{
    AUTO_FREE char *path = log_directory_path(log, JOURNAL_NAME);
    uint64_t bytes = log->journal.start.bytes;
    struct stat file;

    return log->journal.bytes < bytes
               ? stat(path, &file) != 0 || (uint64_t)file.st_size < bytes
               : journal_load_is_wrong(&log->journal, path);
}

int log_journal_recover(struct log *log, int error, struct why *why)
{
    const struct journal_recovery recovery = {.start = log->journal.start,
                                              .is_whole = is_whole,
                                              .on_entry = take_state,
                                              .context = log};

    if (!log->format.journal) {
        return 0;
    }
    if (error != 0 && error != ENOENT) {
        return log_error_why(
            log, error, "cannot read the journal of the log", why);
    }
    journal_load_records(&log->journal, &recovery);
    log->journaling.lost = is_lost(log);
    log->last_place = larger(log->last_place, journal_end(&log->journal) - 1);
    if (log->format.engine && log->journaling.node_place > 0) {
        log->opened_node_place = log->journaling.node_place;
    }
    if (journal_count(&log->journal) > 0) {
        /* Pages are about half full at worst. */
        log->journaling.pages = 2 * log->journal.bytes / log->page_bytes;
    }
    return 0;
}

void log_journal_create(struct log *log)
{
    AUTO_FREE char *path = NULL;
    uint64_t bytes =
        smaller(log->budget.bytes_max / JOURNAL_PART, JOURNAL_BYTES_MAX);
    int error;

    if (log->format.journal || log->journal.fd >= 0 ||
        log_watch_is_displaced(log)) {
        return;
    }
    if (log->journaling.retry > 0) {
        log->journaling.retry--;
        return;
    }
    path = log_directory_path(log, JOURNAL_NAME);
    error = journal_create(
        &log->journal, path, bytes - bytes % JOURNAL_BLOCK_BYTES);
    if (error == 0) {
        error = log_directory_sync(log->dir);
    }
    if (error != 0) {
        journal_remove(&log->journal, path);
        log->journaling.retry = RETRY_APPENDS;
    }
    note_error(log, error);
}

int log_journal_wipe(struct log *log)
{
    if (log->format.journal) {
        return journal_wipe(&log->journal);
    }
    log_journal_remove(log);
    return 0;
}

void log_journal_remove(struct log *log)
{
    AUTO_FREE char *path = log_directory_path(log, JOURNAL_NAME);

    journal_remove(&log->journal, log_watch_is_displaced(log) ? "" : path);
}

static struct bytes encode_state(struct log *log,
                                 struct event *const *events,
                                 size_t event_count,
                                 uint64_t node_place,
                                 uint64_t words[STATE_WORDS_MAX])
{
    size_t count = 0;

    words[count++] = htole64(log_taken_last_ms(&log->taken));
    words[count++] =
        htole64(larger(log->reservation.stored, log->reservation.next));
    words[count++] = htole64(node_place);
    words[count++] = htole64(log->visible.all ? 0 : 1);
    if (!log->visible.all) {
        count += log_meta_encode_shown(log, events, event_count, words + count);
    }
    return bytes_of(words, count * sizeof(words[0]));
}

int log_journal_write(struct log *log,
                      struct event *const *events,
                      size_t count,
                      size_t record_bytes)
{
    uint64_t node_place = log->journaling.node_place;
    uint64_t words[STATE_WORDS_MAX];
    int error;

    for (size_t n = 0; n < count; n++) {
        if (!event_is_engine(events[n]->sequence)) {
            node_place = log->last_place + 1 + n;
        } else if (!log->format.engine) {
            return MDB_MAP_FULL; /* only a transaction changes the format */
        }
    }
    /* The batch's mark would not fit the saved ones after a clock step. */
    if (log->taken.stepped || record_bytes > log->journal.bytes / BATCH_PART ||
        !journal_begin(&log->journal,
                       encode_state(log, events, count, node_place, words),
                       count,
                       record_bytes)) {
        return MDB_MAP_FULL;
    }
    for (size_t n = 0; n < count; n++) {
        record_encode(events[n],
                      journal_add(&log->journal, record_len(events[n])));
    }
    error = journal_write(&log->journal);
    if (error == 0) {
        log->journaling.node_place = node_place;
    }
    return error;
}
