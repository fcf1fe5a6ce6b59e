/* SPDX-License-Identifier: Apache-2.0 */
/* Where the log cannot tell, it assumes that earlier events are missing. */
#include "storage/log/log_start.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_removed.h"
#include "storage/log/log_newest.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <stdio.h>

#define KEY "removed"
#define KEY_BYTES_MAX 32

void log_start_miss(const struct log *log,
                    struct log_origin *o,
                    uint64_t sequence)
{
    struct log_unseen *u = &o->unseen;

    /* A partition's first record follows EVENT_ENGINE_BIT, which is none. */
    if (sequence > u->sequence && sequence != EVENT_ENGINE_BIT) {
        u->sequence = sequence;
        u->earlier_ms = u->ms;
        u->ms = larger(log->taken.clock_ms, log_taken_last_ms(&log->taken));
    }
}

void log_start_skip(struct log *log, uint64_t origin, uint64_t sequence)
{
    HOLD(&log->known_lock);

    log_start_miss(log, log_origin_get(log, origin), sequence);
}

void log_start_leave(struct log *log, const struct record *record)
{
    index_leave(log->index, record->channel, record->origin, record->sequence);
    index_removed_note(log->index, record->channel, record->end);
}

static bool copy_name(uint64_t place, const struct record *record, void *ret)
{
    (void)place;
    *(struct record *)ret = (struct record){.origin = record->origin,
                                            .sequence = record->sequence,
                                            .time_ms = record->time_ms};
    return false;
}

/* A channel's events can be of any node, but are of one partition. */
static uint64_t unseen_ms(const struct log *log,
                          const struct log_origin *o,
                          struct bytes channel,
                          const struct record *first)
{
    const struct log_unseen *u = &o->unseen;
    struct log_thin t;

    if (!event_is_engine(u->sequence)) {
        /* Stand-ins for other namespaces do not count. */
        t = log_thin_of(log, channel, o->origin);
        return event_sequence_ms(smaller(
            u->sequence,
            larger(o->nameless, larger(t.nameless, t.dropped_nameless))));
    }
    if (first->origin == o->origin) {
        return first->sequence < u->sequence ? u->earlier_ms : u->ms;
    }
    return event_is_engine(first->sequence) ? 0 : u->ms;
}

static void find_times(struct log *log,
                       struct bytes channel,
                       const struct vector *origins,
                       uint64_t place,
                       struct record first,
                       struct channel_start *ret)
{
    HOLD(&log->known_lock);

    if (first.sequence > 0) {
        uint64_t ms = event_time_ms(first.sequence, first.time_ms);

        ret->first_ms =
            smaller(ms > 0 ? ms : UINT64_MAX, log_taken_ms(&log->taken, place));
    }
    if (!vector_knows(origins, first.origin)) {
        first = (struct record){0}; /* it is of a former source */
    }
    for (size_t n = 0; n < log->origin_count; n++) {
        if (vector_knows(origins, log->origins[n].origin)) {
            ret->unseen_ms =
                larger(ret->unseen_ms,
                       unseen_ms(log, &log->origins[n], channel, &first));
        }
    }
    for (size_t n = 0; n < log->damage.count; n++) {
        const struct log_corrupt *c = &log->damage.records[n];

        if (c->nameless && (place == 0 || c->place < place)) {
            ret->unseen_ms =
                larger(ret->unseen_ms, log_taken_ms(&log->taken, c->place));
        }
    }
}

int log_start_find(struct log *log,
                   struct bytes channel,
                   uint64_t last_place,
                   const struct vector *origins,
                   struct channel_start *ret,
                   struct why *why)
{
    uint64_t first_place = index_nth_last(log->index, channel, UINT64_MAX);
    uint64_t place =
        first_place > 0 ? smaller(first_place, last_place + 1) : last_place + 1;
    struct record first = {0};
    bool leaving;
    bool end;
    int rc = log_read_places(
        log, &first_place, first_place > 0, copy_name, &first, why);

    rc = rc != 0 ? rc : log_newest_before(log, channel, &place, &end, why);
    if (rc != 0) {
        return rc;
    }
    /* A trim raises the low-water mark before the index loses the events. */
    leaving =
        first_place > 0 && first.sequence <= log_origin_low(log, first.origin);
    *ret = (struct channel_start){.earlier =
                                      leaving || place > 0 ||
                                      index_removed_find(log->index, channel) !=
                                          INDEX_REMOVED_NONE};
    ret->open = leaving || (ret->earlier && !end);
    find_times(log, channel, origins, first_place, first, ret);
    return 0;
}

static const char *chunk_key(size_t slot, char ret[KEY_BYTES_MAX])
{
    (void)snprintf(ret, KEY_BYTES_MAX, KEY "/%zu", slot / INDEX_REMOVED_CHUNK);
    return ret;
}

static void print_origins(struct log *log, struct buffer *out)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        buffer_u64(out, o->origin);
        buffer_u64(out, o->low);
        buffer_u64(out, o->unseen.sequence);
        buffer_u64(out, o->unseen.ms);
        buffer_u64(out, o->unseen.earlier_ms);
    }
}

int log_start_save(struct log *log, MDB_txn *txn)
{
    const struct index_removed *t = index_removed_table(log->index);
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    char key[KEY_BYTES_MAX];
    int error;

    buffer_u64(&b, log->last_place);
    buffer_u64(&b, t->seed);
    buffer_u64(&b, t->count);
    buffer_u64(&b, t->hand);
    print_origins(log, &b);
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
    return error;
}

int log_start_commit(struct log *log, MDB_txn *txn)
{
    int error = mdb_txn_commit(txn);

    if (error == 0 && !log->start.postponed) {
        index_removed_saved(index_removed_table(log->index));
    }
    return error;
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

void log_start_load(struct log *log, MDB_txn *txn)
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
