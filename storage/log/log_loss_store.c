/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the record of losses in `meta` (log_meta.c). Only the log thread
 * changes the table, and so saves it without the lock. The keys are:
 *
 * - `removed`, in 8-byte numbers: the value of `place`, a hash seed, the number
 *   of slots, and the next slot to reuse. Then for each origin: its ID, its low
 *   water, and the highest sequence that went missing without its channel being
 *   known. A partition also has the times of that loss and of the one before.
 * - `removed/N`: up to 500 slots of 8 bytes, from slot number 500 N on. The
 *   upper 61 bits are a hash of a channel, and bit 0 says that its last lost
 *   event ended a stream.
 * - `gone`, in 8-byte numbers: a hash seed, then the number of rows and the
 *   next row to write, for `gone/s` and for `gone/c`. Then for each origin: its
 *   ID, the sequence up to which the rows are complete, and the highest
 *   sequence that they do not describe. Last comes a zero if `gone/r` is
 *   current.
 * - `gone/s/N`: up to 126 rows. Each has a hash of a namespace and an origin,
 *   its last lost sequence, the origin, and the sequence up to which its
 *   channels are unknown.
 * - `gone/c/N`: up to 168 rows. Each has a hash of a channel or prefix and an
 *   origin, its last lost sequence, and the hash of its namespace.
 * - `gone/r/N`: for each row of `gone/s/N`, the last lost sequence that may
 *   have removed a value.
 *
 * `removed` has a slot for each channel that has lost some of its events, and
 * for about 65,000 channels that have lost all. Its low water includes skipped
 * events unless they are in `breaks`, so that a restart does not take them for
 * part of a damaged record.
 *
 * The value of each `gone` key ends with an 8-byte checksum. These keys are
 * valid only while `vector` ends with a second pair for its first origin, with
 * sequence 0. A release that does not maintain them drops that pair. A release
 * that does not maintain `gone/r` drops the last zero of `gone`, and each event
 * that was lost until then counts as a possible removal. */
#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_ended.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <stdio.h>

#define KEY_NAMES "gone"
#define KEY_STREAMS "removed"
#define KEY_FORGOTTEN "forgotten"
#define KEY_FORKS "forked"
#define KEY_BREAKS "breaks"
#define KEY_VECTOR "vector"
#define KEY_BYTES_MAX 32
#define ENTRY_BYTES (2 * sizeof(uint64_t))

/* The words of each row that the chunks of one key have. */
struct row_part {
    const char *key;
    size_t first;
    size_t count;
};

static const struct row_part spaces = {KEY_NAMES "/s", 0, 4};
static const struct row_part removals = {KEY_NAMES "/r", 4, 1};
static const struct row_part names = {KEY_NAMES "/c", 0, 3};
static const struct row_part streams = {KEY_STREAMS, 0, 1};

_Static_assert(offsetof(struct loss_bounds, removal) == 4 * sizeof(uint64_t),
               "order");

/* A damaged hash of a name would hide a gap. */
static bool has_checksum(const char *key)
{
    return strncmp(key, KEY_NAMES, strlen(KEY_NAMES)) == 0;
}

static int put(struct log *log, MDB_txn *txn, const char *key, struct buffer *b)
{
    if (has_checksum(key)) {
        buffer_u64(b, hash_checksum(buffer_view(b)));
    }
    return log_txn_put_key(txn, log->meta, key, b->data, b->len);
}

/* The value is empty if it is missing or damaged. */
static struct bytes get(struct log *log, MDB_txn *txn, const char *key)
{
    struct bytes value = {0};
    struct bytes body;
    uint64_t sum;

    if (!log_txn_get_key(txn, log->meta, key, &value) || !has_checksum(key)) {
        return value;
    }
    return value.len >= sizeof(sum) &&
                   bytes_take(&value, value.len - sizeof(sum), &body) &&
                   bytes_take_u64(&value, &sum) && sum == hash_checksum(body)
               ? body
               : bytes_of(NULL, 0);
}

/* All of the words, or none. */
static bool take(struct bytes *value, uint64_t *words, size_t count)
{
    bool whole = value->len >= count * sizeof(*words);

    for (size_t n = 0; whole && n < count; n++) {
        whole = bytes_take_u64(value, &words[n]);
    }
    return whole;
}

static void set_changed(struct loss_rows *rows, bool changed)
{
    for (size_t n = 0; n * rows->chunk_rows < rows->count; n++) {
        rows->changed[n] = changed;
    }
}

static int save_rows(struct log *log,
                     MDB_txn *txn,
                     const struct row_part *c,
                     const struct loss_rows *rows)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    size_t step = rows->chunk_rows;
    char key[KEY_BYTES_MAX];
    int error = 0;

    check(c->first + c->count <= rows->width);
    for (size_t at = 0; error == 0 && at < rows->count; at += step) {
        if (!rows->changed[at / step]) {
            continue;
        }
        buffer_clear(&b);
        for (size_t n = at; n < at + step && n < rows->count; n++) {
            for (size_t k = c->first; k < c->first + c->count; k++) {
                buffer_u64(&b, rows->words[n * rows->width + k]);
            }
        }
        (void)snprintf(key, sizeof(key), "%s/%zu", c->key, at / step);
        error = put(log, txn, key, &b);
    }
    return error;
}

/* `size` has the number of rows and the hand. The part with the key adds rows,
 * and others complete them. */
static bool load_rows(struct log *log,
                      MDB_txn *txn,
                      const struct row_part *c,
                      const uint64_t size[2],
                      struct loss_rows *rows)
{
    uint64_t added[sizeof(struct loss_bounds) / sizeof(uint64_t)] = {0};
    size_t step = rows->chunk_rows;
    struct bytes chunk = {0};
    char key[KEY_BYTES_MAX];

    for (size_t n = 0; n < size[0]; n++) {
        uint64_t *row = c->first == 0 ? added : loss_table_row(rows, n);

        if (n % step == 0) {
            (void)snprintf(key, sizeof(key), "%s/%zu", c->key, n / step);
            chunk = get(log, txn, key);
        }
        if (!take(&chunk, row + c->first, c->count)) {
            return false;
        }
        if (row == added) {
            loss_table_load(rows, row);
        }
    }
    rows->hand = (size_t)smaller(size[1], size[0]);
    return true;
}

/* Every release rewrites `vector` when it deletes events. A last entry that
 * repeats the first origin with sequence 0 means nothing to an older one, and
 * shows that the table is as new as that key. */
static int seal_vector(struct log *log, MDB_txn *txn)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    struct bytes vector = get(log, txn, KEY_VECTOR);

    if (vector.len < ENTRY_BYTES) {
        return 0;
    }
    buffer_append(&b, vector);
    buffer_append(&b, bytes_of(vector.data, sizeof(uint64_t)));
    buffer_u64(&b, 0);
    return put(log, txn, KEY_VECTOR, &b);
}

static bool is_sealed(struct bytes vector)
{
    uint8_t seal[ENTRY_BYTES] = {0};

    if (vector.len < 2 * ENTRY_BYTES) {
        return false;
    }
    memcpy(seal, vector.data, sizeof(uint64_t));
    return bytes_ends_with(vector, bytes_of(seal, sizeof(seal)));
}

static void print_heads(struct log *log,
                        const struct vector_entry *skip,
                        struct buffer *of_streams,
                        struct buffer *of_names)
{
    HOLD(&log->known_lock);
    const struct loss_table *t = &log->losses.table;

    buffer_u64(of_streams, log->last_place);
    buffer_u64(of_streams, t->streams.seed);
    buffer_u64(of_streams, t->streams.count);
    buffer_u64(of_streams, t->streams.hand);
    buffer_u64(of_names, t->names.seed);
    buffer_u64(of_names, t->spaces.count);
    buffer_u64(of_names, t->spaces.hand);
    buffer_u64(of_names, t->names.count);
    buffer_u64(of_names, t->names.hand);
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        bool skips = skip != NULL && skip->origin == o->origin &&
                     log_break_find(o, skip->sequence) == 0;
        uint64_t low = larger(o->low, skips ? skip->sequence : 0);

        buffer_u64(of_streams, o->origin);
        buffer_u64(of_streams, low);
        buffer_u64(of_streams, o->loss.unread);
        buffer_u64(of_streams, o->loss.unread_ms);
        buffer_u64(of_streams, o->loss.earlier_ms);
        buffer_u64(of_names, o->origin);
        buffer_u64(of_names, low);
        buffer_u64(of_names, o->loss.all.unknown);
    }
    buffer_u64(of_names, 0); /* 0.18.0 omits this, and ignores the removals */
}

static int save_breaks(struct log *log, MDB_txn *txn, bool forks)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    const char *key = forks ? KEY_FORKS : KEY_BREAKS;

    log_break_print(log, forks, &b);
    return b.len > 0 ? put(log, txn, key, &b)
                     : log_txn_delete_key(txn, log->meta, key);
}

int log_loss_store_save(struct log *log,
                        MDB_txn *txn,
                        const struct vector_entry *skip)
{
    CLEANUP(buffer_done) struct buffer of_streams = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer of_names = {.cap = SIZE_MAX / 4};
    const struct loss_table *t = &log->losses.table;
    int error = log_loss_store_forgotten(log, txn);

    /* Without a scan, or if the log is read-only, the table is incomplete. */
    if (log->losses.postponed || !log->scanned || log->read_only) {
        return error;
    }
    print_heads(log, skip, &of_streams, &of_names);
    error = error != 0 ? error : save_breaks(log, txn, true);
    error = error != 0 ? error : save_breaks(log, txn, false);
    error = error != 0 ? error : put(log, txn, KEY_STREAMS, &of_streams);
    error = error != 0 ? error : put(log, txn, KEY_NAMES, &of_names);
    error = error != 0 ? error : save_rows(log, txn, &streams, &t->streams);
    error = error != 0 ? error : save_rows(log, txn, &spaces, &t->spaces);
    error = error != 0 ? error : save_rows(log, txn, &removals, &t->spaces);
    error = error != 0 ? error : save_rows(log, txn, &names, &t->names);
    return error != 0 ? error : seal_vector(log, txn);
}

static void print_forgotten(struct log *log, struct buffer *out)
{
    HOLD(&log->known_lock);

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        if ((o->loss.forgotten | o->loss.values) != 0) {
            buffer_u64(out, o->origin);
            buffer_u64(out, o->loss.forgotten);
            buffer_u64(out, o->loss.values);
        }
    }
}

int log_loss_store_forgotten(struct log *log, MDB_txn *txn)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    uint64_t ended_ms = index_ended_forgotten(log->index, 0);

    print_forgotten(log, &b);
    if (ended_ms > 0) {
        buffer_u64(&b, 0); /* 0.18.0 stops here */
        buffer_u64(&b, ended_ms);
    }
    return b.len > 0 ? put(log, txn, KEY_FORGOTTEN, &b)
                     : log_txn_delete_key(txn, log->meta, KEY_FORGOTTEN);
}

void log_loss_store_committed(struct log *log)
{
    struct loss_table *t = &log->losses.table;

    check(log->scanned && !log->read_only);
    if (log->losses.postponed) {
        loss_table_shrink(t);
    } else {
        set_changed(&t->spaces, false);
        set_changed(&t->names, false);
        set_changed(&t->streams, false);
    }
}

int log_loss_store_outdate(struct log *log, MDB_txn *txn)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    int error = log_txn_delete_key(txn, log->meta, KEY_NAMES);
    struct bytes value = get(log, txn, KEY_STREAMS);

    if (error != 0 || value.len < sizeof(uint64_t)) {
        return error;
    }
    buffer_u64(&b, 0); /* the place up to which it knows the stand-ins */
    buffer_append(&b, bytes_from(value, sizeof(uint64_t)));
    return put(log, txn, KEY_STREAMS, &b);
}

static bool load_streams(struct log *log, MDB_txn *txn)
{
    struct loss_rows *rows = &log->losses.table.streams;
    struct bytes head = get(log, txn, KEY_STREAMS);
    uint64_t words[5] = {0};
    uint64_t place = 0;

    if (!take(&head, &place, 1) || !take(&head, &rows->seed, 1) ||
        !take(&head, words, 2) || !load_rows(log, txn, &streams, words, rows)) {
        return false;
    }
    /* If the places differ, an older release may have evicted events. */
    log->losses.saved_place = place == log->last_place ? place : 0;
    while (take(&head, words, 5)) {
        struct log_origin *o = log_origin_find(log, words[0]);

        if (o != NULL) {
            o->loss.noted = words[1];
            o->loss.unread = words[2];
            o->loss.unread_ms = words[3];
            o->loss.earlier_ms = words[4];
        }
    }
    return true;
}

/* `complete` gets the sequences up to which the rows have all losses. */
static bool load_names(struct log *log, MDB_txn *txn, struct vector *complete)
{
    struct loss_table *t = &log->losses.table;
    struct bytes head = get(log, txn, KEY_NAMES);
    uint64_t sizes[4] = {0};
    uint64_t words[3] = {0};

    if (!take(&head, &t->names.seed, 1) || !take(&head, sizes, 4) ||
        !load_rows(log, txn, &spaces, sizes, &t->spaces) ||
        !load_rows(log, txn, &names, sizes + 2, &t->names)) {
        loss_table_clear(&t->spaces);
        loss_table_clear(&t->names);
        return false;
    }
    while (take(&head, words, 3)) {
        (void)vector_raise(complete, words[0], words[1]);
        log_loss_unknown(log, 0, (struct vector_entry){words[0], words[2]});
    }
    if (head.len == 0 || !load_rows(log, txn, &removals, sizes, &t->spaces)) {
        for (size_t n = 0; n < t->spaces.count; n++) {
            struct loss_bounds *space = loss_table_row(&t->spaces, n);

            space->removal = space->last;
        }
        set_changed(&t->spaces, true);
    }
    return true;
}

/* Returns the time for index_ended_forgotten(). */
static uint64_t load_record(struct log *log, MDB_txn *txn)
{
    HOLD(&log->known_lock);
    struct bytes forgotten = get(log, txn, KEY_FORGOTTEN);
    struct vector complete = {0};
    uint64_t words[3] = {0};

    check(!log->scanned);
    log->losses.loaded = load_streams(log, txn) && !log->read_only &&
                         is_sealed(get(log, txn, KEY_VECTOR)) &&
                         load_names(log, txn, &complete);
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct vector_entry low = {log->origins[n].origin,
                                         log->origins[n].loss.noted};

        if (vector_get(&complete, low.origin) < low.sequence) {
            log_loss_unknown(log, 0, low);
        }
    }
    log_break_load(log, true, get(log, txn, KEY_FORKS));
    log_break_load(log, false, get(log, txn, KEY_BREAKS));
    while (take(&forgotten, words, 3) && words[0] != 0 &&
           words[0] <= EVENT_ORIGIN_MAX) {
        struct log_origin *o = log_origin_get(log, words[0]);

        o->loss.forgotten = words[1];
        o->loss.values = words[2];
    }
    return take(&forgotten, words, 2) && words[0] == 0 ? words[1] : 0;
}

void log_loss_store_load(struct log *log, MDB_txn *txn)
{
    (void)index_ended_forgotten(log->index, load_record(log, txn));
}
