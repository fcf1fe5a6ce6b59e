/* SPDX-License-Identifier: Apache-2.0 */
/* A split record's value in `events` holds no length, so damage to it cannot
 * hide parts from a deletion. */
#include "storage/log/log_split.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/larger.h"
#include "storage/log/log.h"
#include "storage/log/log_ahead.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#define PAGE_HEAD_BYTES 16
#define KEY_BYTES_MAX 64

_Static_assert(LOG_RECORD_BYTES_MAX / LOG_SPLIT_BYTES < LOG_SPLIT_KEY(1),
               "the keys of a place are enough for the longest record");

static pthread_once_t joined_once = PTHREAD_ONCE_INIT;
static pthread_key_t joined_key;

static void free_joined(void *joined)
{
    buffer_done(joined);
    free(joined);
}

static void create_joined_key(void)
{
    check(pthread_key_create(&joined_key, free_joined) == 0);
}

/* The calling thread's buffer, emptied. */
static struct buffer *begin_join(void)
{
    struct buffer *joined;

    check(pthread_once(&joined_once, create_joined_key) == 0);
    joined = pthread_getspecific(joined_key);
    if (joined == NULL) {
        joined = alloc_raw(sizeof(*joined));
        buffer_init(joined, LOG_RECORD_BYTES_MAX);
        check(pthread_setspecific(joined_key, joined) == 0);
    }
    buffer_clear(joined);
    return joined;
}

int log_split_open(MDB_txn *txn, unsigned flags, MDB_dbi *ret)
{
    int error;

    *ret = 0;
    error = mdb_dbi_open(txn, LOG_SPLIT_DATABASE, flags | MDB_INTEGERKEY, ret);
    return error == MDB_NOTFOUND ? 0 : error;
}

void log_split_set_handle(MDB_env *env, MDB_dbi parts)
{
    check(mdb_env_set_userctx(env, (void *)(uintptr_t)parts) == 0);
}

MDB_dbi log_split_handle(MDB_env *env)
{
    return (MDB_dbi)(uintptr_t)mdb_env_get_userctx(env);
}

/* Move to the first or next part. MDB_NOTFOUND: the record has no more. */
static int get_part(MDB_cursor *cursor,
                    MDB_cursor_op op,
                    uint64_t place,
                    MDB_val *ret)
{
    uint64_t number = LOG_SPLIT_KEY(place);
    MDB_val key = {.mv_size = sizeof(number), .mv_data = &number};
    int error = mdb_cursor_get(cursor, &key, ret, op);

    if (error != 0) {
        return error;
    }
    memmove(&number, key.mv_data, sizeof(number));
    return number >> LOG_SPLIT_BITS == place ? 0 : MDB_NOTFOUND;
}

/* A node may create the database after another process has opened the log. That
 * reader has one thread, so it may open a handle for each transaction. */
static int find_handle(MDB_txn *txn, MDB_dbi *ret)
{
    unsigned flags = 0;

    *ret = log_split_handle(mdb_txn_env(txn));
    if (*ret == 0) {
        (void)mdb_env_get_flags(mdb_txn_env(txn), &flags);
    }
    return (flags & MDB_RDONLY) != 0 ? log_split_open(txn, 0, ret) : 0;
}

int log_split_get(MDB_txn *txn, uint64_t place, MDB_val *ret)
{
    struct buffer *joined = begin_join();
    MDB_cursor *cursor;
    MDB_dbi parts;
    MDB_val part;
    int error = find_handle(txn, &parts);

    if (error != 0 || parts == 0) {
        return error;
    }
    error = mdb_cursor_open(txn, parts, &cursor);
    if (error != 0) {
        return error;
    }
    for (error = get_part(cursor, MDB_SET_RANGE, place, &part); error == 0;
         error = get_part(cursor, MDB_NEXT, place, &part)) {
        log_ahead_read(cursor, MDB_SET_KEY, part); /* parts may be scattered */
        buffer_append(joined, bytes_of(part.mv_data, part.mv_size));
    }
    mdb_cursor_close(cursor);
    if (joined->len > 0) {
        *ret = (MDB_val){.mv_size = joined->len, .mv_data = joined->data};
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

static MDB_val part_at(const MDB_val *value, size_t at, size_t len)
{
    return (MDB_val){.mv_size = smaller(len, value->mv_size - at),
                     .mv_data = (uint8_t *)value->mv_data + at};
}

int log_split_put(MDB_txn *txn, uint64_t place, MDB_val *value, unsigned flags)
{
    MDB_dbi parts = log_split_handle(mdb_txn_env(txn));
    uint64_t number = LOG_SPLIT_KEY(place);
    MDB_stat stat;
    size_t len;
    int error = 0;

    mdb_env_stat(mdb_txn_env(txn), &stat);
    len = stat.ms_psize - PAGE_HEAD_BYTES;
    if (parts == 0 || value->mv_size <= len) {
        return 0;
    }
    check(value->mv_size <= LOG_RECORD_BYTES_MAX);
    for (size_t at = 0; error == 0 && at < value->mv_size; at += len) {
        MDB_val key = {.mv_size = sizeof(number), .mv_data = &number};
        MDB_val part = part_at(value, at, len);

        error = mdb_put(txn, parts, &key, &part, flags);
        number++;
    }
    value->mv_size = 0;
    return error;
}

int log_split_delete(MDB_txn *txn, uint64_t place)
{
    MDB_dbi parts = log_split_handle(mdb_txn_env(txn));
    MDB_cursor *cursor;
    MDB_val part;
    int error;

    if (parts == 0) {
        return 0;
    }
    error = mdb_cursor_open(txn, parts, &cursor);
    if (error != 0) {
        return error;
    }
    while (error == 0) {
        error = get_part(cursor, MDB_SET_RANGE, place, &part);
        error = error != 0 ? error : mdb_cursor_del(cursor, 0);
    }
    mdb_cursor_close(cursor);
    return error == MDB_NOTFOUND ? 0 : error;
}

static MDB_val key_of(const char *name, size_t n, char text[KEY_BYTES_MAX])
{
    int len = snprintf(text, KEY_BYTES_MAX, "%s+%zu", name, n);

    check(len > 0 && len < KEY_BYTES_MAX);
    return (MDB_val){.mv_size = (size_t)len, .mv_data = text};
}

void log_split_get_key(MDB_txn *txn,
                       MDB_dbi dbi,
                       const char *name,
                       MDB_val *value)
{
    struct buffer *joined = NULL;
    char text[KEY_BYTES_MAX];
    MDB_val part = *value;

    for (size_t n = 1; part.mv_size == LOG_SPLIT_BYTES; n++) {
        MDB_val key = key_of(name, n, text);

        if (mdb_get(txn, dbi, &key, &part) != 0) {
            return;
        }
        if (joined == NULL) {
            joined = begin_join();
            buffer_append(joined, bytes_of(value->mv_data, value->mv_size));
        }
        buffer_append(joined, bytes_of(part.mv_data, part.mv_size));
        *value = (MDB_val){.mv_size = joined->len, .mv_data = joined->data};
    }
}

int log_split_put_key(MDB_txn *txn,
                      MDB_dbi dbi,
                      const char *name,
                      MDB_val *value)
{
    char text[KEY_BYTES_MAX];
    MDB_val key = key_of(name, 1, text);
    int error = 0;

    if (log_split_handle(mdb_txn_env(txn)) == 0) {
        /* A copy of a log has the original's `meta`, but not its `parts`. */
        error = mdb_del(txn, dbi, &key, NULL);
        return error == MDB_NOTFOUND ? 0 : error;
    }
    for (size_t n = 1; error == 0 && n <= value->mv_size / LOG_SPLIT_BYTES;
         n++) {
        MDB_val part = part_at(value, n * LOG_SPLIT_BYTES, LOG_SPLIT_BYTES);

        key = key_of(name, n, text);
        error = mdb_put(txn, dbi, &key, &part, 0);
    }
    value->mv_size = LOG_SPLIT_BYTES;
    return error;
}
