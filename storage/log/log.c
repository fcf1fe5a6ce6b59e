/* SPDX-License-Identifier: Apache-2.0 */
/* The log as a whole: its end, and what it says of itself. */
#include "storage/log/log.h"

#include "base/check.h"
#include "storage/hold.h"
#include "storage/log/log_retries.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

int log_finish(struct log *log, struct why *why)
{
    int error;

    check(!log->read_only);
    if (log->failed) {
        return log_error_before(log, why);
    }
    error = log_flush_close(log);
    return error == 0
               ? 0
               : log_error_end(
                     log, error, "cannot empty the journal of the log", why);
}

void log_close(struct log *log)
{
    if (log == NULL) {
        return;
    }
    if (log->scanned && !log->read_only && !log->failed) {
        (void)log_finish(log, NULL);
    }
    log_read_close(log);
    journal_done(&log->journal);
    if (log->env != NULL) {
        mdb_env_close(log->env);
    }
    if (log->readers.table_fd >= 0) {
        close(log->readers.table_fd);
    }
    if (log->lock_fd >= 0) {
        close(log->lock_fd);
    }
    index_free(log->index);
    log_retries_close(log);
    key_table_done(&log->keys.table);
    buffer_done(&log->keys.shared_hashes);
    duplicates_done(&log->duplicates);
    pthread_rwlock_destroy(&log->map_lock);
    pthread_mutex_destroy(&log->keys.lock);
    pthread_mutex_destroy(&log->known_lock);
    log_window_done(log);
    log_residue_done(&log->residue);
    free(log->damage.records);
    for (size_t n = 0; n < log->origin_count; n++) {
        log_origin_free(&log->origins[n]);
    }
    free(log->origins);
    free(log->configured);
    free(log->dir);
    free(log);
}

struct index *log_index(struct log *log)
{
    return log->index;
}

bool log_sent_eagerly(const struct log *log)
{
    return log->sent_eagerly;
}

bool log_holders(struct log *log, struct vector *ret)
{
    HOLD(&log->known_lock);

    vector_copy(ret, &log->holders);
    return log->sent_eagerly;
}

int log_set_holders(struct log *log,
                    const struct vector *holders,
                    struct why *why)
{
    bool sent = holders->count > 0;
    MDB_txn *txn;
    int error;

    if (log->sent_eagerly == sent && vector_equal(&log->holders, holders)) {
        return 0;
    }
    if (log->failed) {
        return log_error_before(log, why);
    }
    error = log_flush_begin(log, &txn);
    if (error == 0) {
        error = log_txn_end(txn, log_meta_save_eager(log, txn, sent, holders));
    }
    if (error != 0) {
        return log_error_end(log, error, "cannot write to the log", why);
    }
    HOLD(&log->known_lock);

    log->sent_eagerly = sent;
    vector_copy(&log->holders, holders);
    return 0;
}

void log_reserve(struct log *log, uint64_t sequence)
{
    check(!log->read_only);
    log->reservation.next = sequence;
}

uint64_t log_reserved(const struct log *log)
{
    return log->reservation.stored;
}

/* What only a read transaction can tell. */
static int stat_events(struct log *log, MDB_cursor *cursor, void *context)
{
    struct log_stat *stat = context;
    struct log_walker w = {.log = log, .cursor = cursor, .places_only = true};
    int error = log_read_first(&w);
    struct stat file;
    int fd;

    if (mdb_env_get_fd(log->env, &fd) == 0 && fstat(fd, &file) == 0) {
        stat->file_bytes = (uint64_t)file.st_size;
    }
    stat->window_bytes = log_grow_window(log, mdb_cursor_txn(cursor));
    stat->first_place = error == 0 ? w.place : 0;
    if (error == 0 && w.place < log->base_end) {
        w.place = log->base_end;
        error = log_read_first(&w);
    }
    stat->head_place = error == 0 ? w.place : 0;
    return error;
}

static void stat_known(struct log *log, struct log_stat *stat)
{
    HOLD(&log->known_lock);
    const struct log_origin *own = log_origin_find(log, log->origin);

    stat->origin = log->origin;
    stat->last_sequence = own == NULL ? 0 : own->sequence;
    stat->last_place = log->last_place;
    stat->reserved = log->reservation.stored;
    stat->corrupt_count = log->damage.count;
    stat->evicted_count = log->evictions.count;
    stat->journal_error = log->journaling.error;
    stat->journal_lost = log->journaling.lost;
}

void log_stat(struct log *log, struct log_stat *ret)
{
    struct log_stat stat = {.event_count = index_count(log->index),
                            .record_bytes = index_bytes(log->index),
                            .index_bytes = index_memory(log->index) +
                                           log_origin_partition_bytes(log),
                            .opened_format = log->format.opened,
                            .bytes_max = log->budget.bytes_max,
                            .bytes_fit = log->budget.bytes_fit,
                            .index_bytes_max = log->budget.index_bytes_max};

    (void)log_read_events(log, stat_events, &stat);
    stat_known(log, &stat);
    if (stat.head_place == 0) {
        stat.head_place = stat.last_place + 1;
    }
    *ret = stat;
}
