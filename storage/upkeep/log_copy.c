/* SPDX-License-Identifier: Apache-2.0 */
/* The copy is written in parts, each a transaction of its own. It can end after
 * any of them. */
#include "storage/upkeep/log_copy.h"

#include "base/check.h"
#include "base/larger.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

/* More than the pages of a full journal's records. */
#define JOURNAL_ROOM_BYTES (4 * JOURNAL_BYTES_MAX)

struct copier {
    log_copy_filter *filter;
    void *context;
    MDB_env *env;
    MDB_txn *txn; /* NULL: none is open */
    MDB_cursor *cursor;
    int write_error;
    size_t part_bytes;
    uint64_t room_before; /* on the log's disk */
    bool crowded;
    bool any_blank;
};

/* Free bytes on the log's disk. `ret_short`: they are too few for the file to
 * reach its full size. */
static uint64_t disk_room(struct log *log, bool *ret_short)
{
    MDB_envinfo info;
    struct statvfs disk;
    struct stat file;
    uint64_t room;
    int fd;

    *ret_short = false;
    if (mdb_env_get_fd(log->env, &fd) != 0 || fstat(fd, &file) != 0 ||
        fstatvfs(fd, &disk) != 0) {
        return 0;
    }
    mdb_env_info(log->env, &info);
    room = (uint64_t)disk.f_bavail * disk.f_frsize;
    *ret_short = (uint64_t)file.st_size + room < info.me_mapsize;
    return room;
}

static int crowded(const struct log *log, struct why *why)
{
    return why_set(why,
                   RC_NO_SPACE,
                   "copying the log '%s' was aborted because the running node "
                   "would have run out of space; copy to a faster or separate "
                   "disk, or free space on the node's disk",
                   log->dir);
}

static int begin_part(struct log *log, struct copier *c)
{
    MDB_dbi meta;
    MDB_dbi events;
    int error = mdb_txn_begin(c->env, NULL, 0, &c->txn);

    error = error ? error : log_meta_open(c->txn, MDB_CREATE, &meta, &events);
    if (error != 0) {
        return error;
    }
    /* LMDB numbers databases in the order in which they are opened. */
    check(meta == log->meta && events == log->events);
    c->part_bytes = 0;
    return mdb_cursor_open(c->txn, events, &c->cursor);
}

static int end_part(struct log *log, struct copier *c)
{
    bool is_short;

    c->write_error = mdb_txn_commit(c->txn);
    c->txn = NULL;
    /* The commit is where a slow destination makes the copy wait. */
    if (c->write_error == 0 && log_directory_is_detached(log)) {
        return ESTALE;
    }
    c->crowded = disk_room(log, &is_short) < c->room_before / 2 && is_short;
    return c->crowded ? ENOSPC : c->write_error;
}

static int copy_meta(struct log *log, MDB_txn *from, struct copier *c)
{
    MDB_cursor *cursor;
    MDB_val key;
    MDB_val value;
    int error = mdb_cursor_open(from, log->meta, &cursor);

    if (error != 0) {
        return error;
    }
    do {
        error = mdb_cursor_get(cursor, &key, &value, MDB_NEXT);
        error = error ? error : mdb_put(c->txn, log->meta, &key, &value, 0);
    } while (error == 0);
    mdb_cursor_close(cursor);
    return error == MDB_NOTFOUND ? 0 : error;
}

static int copy_record(struct log_walker *w, struct copier *c)
{
    uint8_t bytes[RECORD_BLANK_BYTES_MAX];
    MDB_val value = w->value;
    struct record record;
    enum event_blank blank = log_read_record(value, &record) == 0
                                 ? c->filter(c->context, w->place, &record)
                                 : EVENT_NOT_BLANK;
    int error;

    if (blank != EVENT_NOT_BLANK) {
        value.mv_size = record_encode_blank(&record, blank, bytes).len;
        value.mv_data = bytes;
        c->any_blank = true;
    }
    /* A damaged page may name any length, and reach beyond the file. */
    value.mv_size = smaller(value.mv_size, LOG_RECORD_BYTES_MAX);
    c->part_bytes += w->value.mv_size;
    error = log_txn_put(c->cursor, w->place, &value, MDB_APPEND);
    if (error == 0 && c->part_bytes >= LOG_COPY_PART_BYTES) {
        error = end_part(w->log, c);
        error = error != 0 ? error : begin_part(w->log, c);
    }
    return error;
}

/* If the snapshot is of a later generation than the journal that `log` has
 * loaded, it has those events already. While the journal is empty, `meta` may
 * change within a generation, so the snapshot's state is the newer one then. */
static int copy_all(struct log *log, MDB_cursor *cursor, void *context)
{
    struct log_walker w = {.log = log, .cursor = cursor};
    MDB_txn *from = mdb_cursor_txn(cursor);
    struct copier *c = context;
    struct journal_start start;
    uint64_t format;
    bool with_journal;
    int error;

    if (!log_meta_format(log, from, &format, &start)) {
        return MDB_INVALID;
    }
    with_journal = start.place != 0 && journal_count(&log->journal) > 0 &&
                   start.generation == log->journal.start.generation;
    error = log_read_first(&w);
    while (error == 0 && (with_journal || !w.in_journal)) {
        error = copy_record(&w, c);
        error = error != 0 ? error : log_read_next(&w);
    }
    error =
        error == 0 || error == MDB_NOTFOUND ? copy_meta(log, from, c) : error;
    log_raise_format(log, c->any_blank ? LOG_FORMAT_BLANK : 0);
    if (error == 0 && with_journal) {
        error = log_flush_state(log, c->txn);
    } else if (error == 0 && (start.place != 0 || c->any_blank)) {
        error = log_meta_save_format(
            log, c->txn, format == LOG_FORMAT_ENGINE, NULL);
    }
    return error != 0 ? error : end_part(log, c);
}

static int create(struct log *log, const char *path, struct copier *c)
{
    const unsigned flags = MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC;
    int error = mdb_env_create(&c->env);

    /* The log may grow before its snapshot begins. */
    error = error ? error : mdb_env_set_maxdbs(c->env, 2);
    error = error ? error
                  : mdb_env_set_mapsize(c->env,
                                        log_grow_used(log) / 4 * 5 +
                                            LOG_BATCH_BYTES_MAX * 4 +
                                            JOURNAL_ROOM_BYTES);
    error = error ? error : mdb_env_open(c->env, path, flags, 0600);
    return error ? error : begin_part(log, c);
}

/* LMDB reports a write that fitted only partly as EIO. */
static int cause_of(int error, const char *path)
{
    struct statvfs disk;

    return error == EIO && statvfs(path, &disk) == 0 &&
                   (uint64_t)disk.f_bavail * disk.f_frsize < LOG_COPY_PART_BYTES
               ? ENOSPC
               : error;
}

int log_copy(struct log *log,
             const char *path,
             log_copy_filter *filter,
             void *context,
             struct why *why)
{
    bool is_short;
    struct copier c = {.filter = filter,
                       .context = context,
                       .room_before = disk_room(log, &is_short)};
    int error;

    check(log->read_only);
    error = c.write_error = create(log, path, &c);
    error = error != 0 ? error : log_read_events(log, copy_all, &c);
    if (error == 0) {
        error = c.write_error = mdb_env_sync(c.env, 1);
    }
    mdb_txn_abort(c.txn);
    mdb_env_close(c.env);
    if (c.write_error != 0) {
        error = cause_of(c.write_error, path);
        return why_set(why,
                       log_error_rc(error),
                       "cannot write '%s': %s",
                       path,
                       mdb_strerror(error));
    }
    if (error != 0 && log_error_detached(log, why) != 0) {
        return RC_IO;
    }
    if (error == 0 || c.crowded) {
        return c.crowded ? crowded(log, why) : 0;
    }
    return log_error_why(log, error, "cannot copy the log", why);
}

int log_copy_rename(struct log *log, uint64_t origin, struct why *why)
{
    MDB_txn *txn;
    int error = log_flush_begin(log, &txn);

    if (error == 0) {
        error = log_txn_end(txn, log_meta_rename(log, txn, origin));
    }
    if (error == 0) {
        log->reservation.stored = log->reservation.next = 0;
    }
    return error == 0
               ? 0
               : log_error_end(log, error, "cannot write to the log", why);
}
