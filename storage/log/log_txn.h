/* SPDX-License-Identifier: Apache-2.0 */
/* Steps within a transaction of LMDB, whose errors they return. The cursors are
 * over `events`, where a place is the key. Only storage/log*.c include this. */
#ifndef STORAGE_LOG_LOG_TXN_H
#define STORAGE_LOG_LOG_TXN_H

#include "base/bytes.h"
#include "storage/log/log_ahead.h"
#include "storage/log/log_split.h"

#include <lmdb.h>
#include <stdint.h>
#include <string.h>

/* Begin to read. The table of readers may be full of those of processes that
 * were killed: they are cleared then. */
static inline int log_txn_read(MDB_env *env, MDB_txn **ret_txn)
{
    int error = mdb_txn_begin(env, NULL, MDB_RDONLY, ret_txn);
    int dead = 0;

    if (error == MDB_READERS_FULL && mdb_reader_check(env, &dead) == 0 &&
        dead > 0) {
        error = mdb_txn_begin(env, NULL, MDB_RDONLY, ret_txn);
    }
    return error;
}

/* Move the cursor by `op`, which may begin at `*place`, and say where it is.
 * The value is valid until this thread's next call. With `ret_value` NULL, no
 * record is read. */
static inline int log_txn_get(MDB_cursor *cursor,
                              MDB_cursor_op op,
                              uint64_t *place,
                              MDB_val *ret_value)
{
    uint64_t at = *place;
    MDB_val key = {.mv_size = sizeof(at), .mv_data = &at};
    int error = mdb_cursor_get(cursor, &key, ret_value, op);

    if (error != 0) {
        return error;
    }
    memcpy(place, key.mv_data, sizeof(*place));
    if (ret_value != NULL && ret_value->mv_size == 0) {
        return log_split_get(mdb_cursor_txn(cursor), *place, ret_value);
    }
    if (ret_value != NULL) {
        log_ahead_read(cursor, op, *ret_value);
    }
    return 0;
}

/* With MDB_RESERVE in `flags`, the bytes are to be written to value->mv_data
 * afterwards, and are never split. */
static inline int log_txn_put(MDB_cursor *cursor,
                              uint64_t place,
                              MDB_val *value,
                              unsigned flags)
{
    MDB_val key = {.mv_size = sizeof(place), .mv_data = &place};
    MDB_val rest;
    int error = (flags & MDB_APPEND) != 0
                    ? 0
                    : log_split_delete(mdb_cursor_txn(cursor), place);

    if (error == 0 && value->mv_size > LOG_SPLIT_BYTES &&
        (flags & MDB_RESERVE) == 0) {
        rest = *value;
        value = &rest;
        error = log_split_put(
            mdb_cursor_txn(cursor), place, value, flags & MDB_APPEND);
    }
    return error != 0 ? error : mdb_cursor_put(cursor, &key, value, flags);
}

/* The cursor is at `place`. */
static inline int log_txn_delete_current(MDB_cursor *cursor, uint64_t place)
{
    int error = log_split_delete(mdb_cursor_txn(cursor), place);

    return error != 0 ? error : mdb_cursor_del(cursor, 0);
}

/* MDB_NOTFOUND: nothing stands there. */
static inline int log_txn_delete(MDB_cursor *cursor, uint64_t place)
{
    int error = log_txn_get(cursor, MDB_SET_KEY, &place, NULL);

    return error == 0 ? log_txn_delete_current(cursor, place) : error;
}

/* Commit, or take all back after an error. */
static inline int log_txn_end(MDB_txn *txn, int error)
{
    if (error != 0) {
        mdb_txn_abort(txn);
        return error;
    }
    return mdb_txn_commit(txn);
}

/* For a database whose keys are text. */

static inline MDB_val log_txn_key(const char *name)
{
    return (MDB_val){.mv_size = strlen(name),
                     .mv_data = (void *)(uintptr_t)name};
}

static inline int log_txn_put_key(
    MDB_txn *txn, MDB_dbi dbi, const char *name, const void *data, size_t len)
{
    MDB_val key = log_txn_key(name);
    MDB_val value = {.mv_size = len, .mv_data = (void *)(uintptr_t)data};
    int error =
        len >= LOG_SPLIT_BYTES ? log_split_put_key(txn, dbi, name, &value) : 0;

    return error != 0 ? error : mdb_put(txn, dbi, &key, &value, 0);
}

/* An absent key is no error. */
static inline int log_txn_delete_key(MDB_txn *txn,
                                     MDB_dbi dbi,
                                     const char *name)
{
    MDB_val key = log_txn_key(name);
    int error = mdb_del(txn, dbi, &key, NULL);

    return error == MDB_NOTFOUND ? 0 : error;
}

/* False: it is absent. */
static inline bool log_txn_get_key(MDB_txn *txn,
                                   MDB_dbi dbi,
                                   const char *name,
                                   struct bytes *ret)
{
    MDB_val key = log_txn_key(name);
    MDB_val value;

    if (mdb_get(txn, dbi, &key, &value) != 0) {
        return false;
    }
    log_split_get_key(txn, dbi, name, &value);
    *ret = bytes_of(value.mv_data, value.mv_size);
    return true;
}

#endif
