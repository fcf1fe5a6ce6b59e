/* SPDX-License-Identifier: Apache-2.0 */
/* What log_start.h needs to know of deleted events, and its keys in `meta`. */
#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_removed.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <stdio.h>

#define KEY "removed"
#define KEY_BYTES_MAX 32

void log_summary_skip(struct log *log, uint64_t origin, uint64_t sequence)
{
    HOLD(&log->known_lock);

    log_origin_unseen(log, log_origin_get(log, origin), sequence);
}

void log_summary_leave(struct log *log, const struct record *record)
{
    index_leave(log->index, record->channel, record->origin, record->sequence);
    index_removed_note(log->index, record->channel, record->end);
    log_gone_note(log, record);
}

static const char *chunk_key(size_t slot, char ret[KEY_BYTES_MAX])
{
    (void)snprintf(ret, KEY_BYTES_MAX, KEY "/%zu", slot / INDEX_REMOVED_CHUNK);
    return ret;
}

static void print_origins(struct log *log,
                          const struct vector_entry *skip,
                          struct buffer *out)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        bool skips = skip != NULL && skip->origin == o->origin;

        buffer_u64(out, o->origin);
        buffer_u64(out, skips ? larger(o->low, skip->sequence) : o->low);
        buffer_u64(out, o->unseen.sequence);
        buffer_u64(out, o->unseen.ms);
        buffer_u64(out, o->unseen.earlier_ms);
    }
}

int log_summary_save(struct log *log,
                     MDB_txn *txn,
                     const struct vector_entry *skip)
{
    const struct index_removed *t = index_removed_table(log->index);
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    char key[KEY_BYTES_MAX];
    int error;

    buffer_u64(&b, log->last_place);
    buffer_u64(&b, t->seed);
    buffer_u64(&b, t->count);
    buffer_u64(&b, t->hand);
    print_origins(log, skip, &b);
    error = log_txn_put_key(txn, log->meta, KEY, b.data, b.len);
    for (size_t n = 0; error == 0 && n < t->count; n += INDEX_REMOVED_CHUNK) {
        if (!t->changed[n / INDEX_REMOVED_CHUNK]) {
            continue;
        }
        buffer_clear(&b);
        for (size_t k = n; k < t->count && k < n + INDEX_REMOVED_CHUNK; k++) {
            buffer_u64(&b, t->slots[k]);
        }
        error =
            log_txn_put_key(txn, log->meta, chunk_key(n, key), b.data, b.len);
    }
    return error != 0 ? error : log_gone_save(log, txn);
}

int log_summary_commit(struct log *log, MDB_txn *txn)
{
    int error = mdb_txn_commit(txn);

    if (error == 0 && !log->start.postponed) {
        index_removed_saved(index_removed_table(log->index));
    }
    if (error == 0) {
        log_gone_committed(log, !log->start.postponed);
    }
    return error;
}

int log_summary_outdate(struct log *log, MDB_txn *txn)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    MDB_val gone = log_txn_key("gone");
    struct bytes value;
    uint64_t place;
    int error = mdb_del(txn, log->meta, &gone, NULL);

    error = error == MDB_NOTFOUND ? 0 : error;
    if (error != 0 || !log_txn_get_key(txn, log->meta, KEY, &value) ||
        !bytes_take_u64(&value, &place)) {
        return error;
    }
    buffer_u64(&b, 0); /* the place up to which it knows the stand-ins */
    buffer_append(&b, value);
    return log_txn_put_key(txn, log->meta, KEY, b.data, b.len);
}

static bool load_slots(struct log *log, MDB_txn *txn, uint64_t count)
{
    struct index_removed *t = index_removed_table(log->index);
    struct bytes chunk = {0};
    char key[KEY_BYTES_MAX];
    uint64_t slot;

    for (size_t n = 0; n < count; n++) {
        if ((n % INDEX_REMOVED_CHUNK == 0 &&
             !log_txn_get_key(txn, log->meta, chunk_key(n, key), &chunk)) ||
            !bytes_take_u64(&chunk, &slot)) {
            return false;
        }
        index_removed_load(t, slot);
    }
    return true;
}

static void load_removed(struct log *log, MDB_txn *txn)
{
    struct index_removed *t = index_removed_table(log->index);
    HOLD(&log->known_lock);
    struct log_unseen u;
    struct bytes value;
    uint64_t place;
    uint64_t count;
    uint64_t hand;
    uint64_t origin;

    if (!log_txn_get_key(txn, log->meta, KEY, &value) ||
        !bytes_take_u64(&value, &place) || !bytes_take_u64(&value, &t->seed) ||
        !bytes_take_u64(&value, &count) || !bytes_take_u64(&value, &hand) ||
        !load_slots(log, txn, count)) {
        return;
    }
    t->hand = (size_t)hand;
    /* If the places differ, an older release may have evicted events. */
    log->start.saved_place = place == log->last_place ? place : 0;
    while (bytes_take_u64(&value, &origin) &&
           bytes_take_u64(&value, &u.saved_low) &&
           bytes_take_u64(&value, &u.sequence) &&
           bytes_take_u64(&value, &u.ms) &&
           bytes_take_u64(&value, &u.earlier_ms)) {
        struct log_origin *o = log_origin_find(log, origin);

        if (o != NULL) {
            o->unseen = u;
        }
    }
}

void log_summary_load(struct log *log, MDB_txn *txn)
{
    load_removed(log, txn);
    log_gone_load(log, txn);
}
