/* SPDX-License-Identifier: Apache-2.0 */
/* Earlier releases ignore the key in `meta`, so it needs no format. */
#include "storage/log/log_removed.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#define KEY_REMOVED "forgotten"

void log_removed_forgotten(struct log *log,
                           const struct vector *heard,
                           struct vector *ret)
{
    HOLD(&log->known_lock);

    ret->count = 0;
    for (size_t n = 0; n < log->origin_count; n++) {
        struct log_origin *o = &log->origins[n];

        o->forgotten = larger(
            o->forgotten, smaller(vector_get(heard, o->origin), o->sequence));
        if (o->forgotten > 0) {
            (void)vector_raise(ret, o->origin, o->forgotten);
        }
    }
}

void log_removed_lose(struct log *log)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        log->origins[n].lost = log->origins[n].sequence;
    }
}

void log_removed_lost(struct log *log, struct vector *ret)
{
    HOLD(&log->known_lock);

    ret->count = 0;
    for (size_t n = 0; n < log->origin_count; n++) {
        (void)vector_raise(ret, log->origins[n].origin, log->origins[n].lost);
    }
}

static void write_marks(struct log *log, struct buffer *out)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        if ((o->forgotten | o->lost) != 0) {
            buffer_u64(out, o->origin);
            buffer_u64(out, o->forgotten);
            buffer_u64(out, o->lost);
        }
    }
}

int log_removed_save(struct log *log, MDB_txn *txn)
{
    CLEANUP(buffer_done) struct buffer marks = {.cap = SIZE_MAX / 4};
    MDB_val key = log_txn_key(KEY_REMOVED);
    int error;

    write_marks(log, &marks);
    error = marks.len > 0 ? log_txn_put_key(txn,
                                            log->meta,
                                            KEY_REMOVED,
                                            buffer_view(&marks).data,
                                            marks.len)
                          : mdb_del(txn, log->meta, &key, NULL);
    return error == MDB_NOTFOUND ? 0 : error;
}

void log_removed_load(struct log *log, MDB_txn *txn)
{
    struct bytes rest = {0};
    uint64_t origin;

    (void)log_txn_get_key(txn, log->meta, KEY_REMOVED, &rest);
    while (bytes_take_u64(&rest, &origin) && origin != 0 &&
           origin <= EVENT_ORIGIN_MAX) {
        struct log_origin *o = log_origin_get(log, origin);

        (void)bytes_take_u64(&rest, &o->forgotten);
        (void)bytes_take_u64(&rest, &o->lost);
    }
}
