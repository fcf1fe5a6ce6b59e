/* SPDX-License-Identifier: Apache-2.0 */
/* Each part is one transaction, and only the end is synced. */
#include "storage/upkeep/log_build.h"

#include "base/larger.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <errno.h>
#include <sys/statvfs.h>

#define MAP_STEP_BYTES ((size_t)16 << 20)

struct addition {
    struct log_build *build;
    struct bytes part;
};

static int report(const struct log_build *b, int error, struct why *why)
{
    struct statvfs disk;

    /* LMDB reports a write that fitted only partly as EIO. */
    if (error == EIO && statvfs(b->path, &disk) == 0 &&
        (uint64_t)disk.f_bavail * disk.f_frsize < LOG_PART_BYTES) {
        error = ENOSPC;
    }
    if (error == EBADMSG) {
        return why_set(why, RC_CORRUPT, "the backup has a malformed entry");
    }
    return error == 0 ? 0
                      : why_set(why,
                                log_error_rc(error),
                                "cannot write '%s': %s",
                                b->path,
                                mdb_strerror(error));
}

int log_build_change(struct log_build *b,
                     int (*step)(MDB_txn *txn, void *context),
                     void *context,
                     struct why *why)
{
    const uint64_t last_place = b->last_place;

    for (;;) {
        MDB_envinfo info;
        MDB_txn *txn;
        int error = mdb_txn_begin(b->env, NULL, 0, &txn);

        error = error != 0 ? error : log_txn_end(txn, step(txn, context));
        if (error != MDB_MAP_FULL) {
            return report(b, error, why);
        }
        b->last_place = last_place;
        mdb_env_info(b->env, &info);
        error = mdb_env_set_mapsize(b->env, info.me_mapsize + MAP_STEP_BYTES);
        if (error != 0) {
            b->env = NULL; /* without a map, it cannot be closed safely */
            return report(b, error, why);
        }
    }
}

static int create_databases(MDB_txn *txn, void *context)
{
    struct log_build *b = context;

    return log_meta_open(txn, MDB_CREATE, &b->meta, &b->events);
}

int log_build_begin(struct log_build *b, const char *path, struct why *why)
{
    int error;

    *b = (struct log_build){.path = path};
    error = log_directory_open_env(
        path, MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC, &b->env);
    return error != 0 ? report(b, error, why)
                      : log_build_change(b, create_databases, b, why);
}

static bool take_value(struct bytes *rest, MDB_val *ret)
{
    struct bytes blob;

    if (!bytes_take_blob(rest, &blob)) {
        return false;
    }
    *ret =
        (MDB_val){.mv_size = blob.len, .mv_data = (void *)(uintptr_t)blob.data};
    return true;
}

static int put_records(MDB_txn *txn, void *context)
{
    const struct addition *a = context;
    struct log_build *b = a->build;
    struct bytes rest = a->part;
    MDB_cursor *cursor;
    int error = mdb_cursor_open(txn, b->events, &cursor);

    while (error == 0 && rest.len > 0) {
        uint64_t place;
        MDB_val value;

        if (!bytes_take_u64(&rest, &place) || place == 0 ||
            place == UINT64_MAX || !take_value(&rest, &value)) {
            return EBADMSG;
        }
        error = log_txn_put(
            cursor, place, &value, place > b->last_place ? MDB_APPEND : 0);
        b->last_place = larger(b->last_place, place);
    }
    return error;
}

static int put_meta(MDB_txn *txn, void *context)
{
    const struct addition *a = context;
    struct bytes rest = a->part;
    int error = 0;

    while (error == 0 && rest.len > 0) {
        MDB_val key;
        MDB_val value;

        error = take_value(&rest, &key) && take_value(&rest, &value)
                    ? mdb_put(txn, a->build->meta, &key, &value, 0)
                    : EBADMSG;
    }
    return error;
}

int log_build_add(struct log_build *b,
                  enum log_part kind,
                  struct bytes part,
                  struct why *why)
{
    struct addition a = {b, part};

    return log_build_change(
        b, kind == LOG_PART_RECORDS ? put_records : put_meta, &a, why);
}

int log_build_sync(struct log_build *b, struct why *why)
{
    return report(b, mdb_env_sync(b->env, 1), why);
}

void log_build_done(struct log_build *b)
{
    mdb_env_close(b->env);
    b->env = NULL;
}
