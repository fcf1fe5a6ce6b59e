/* SPDX-License-Identifier: Apache-2.0 */
/* The table is under known_lock. Only the log thread changes it, and so saves
 * it without the lock. doc/internals/log-format.md describes the keys. */
#include "storage/log/log_gone.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#include <stdio.h>
#include <stdlib.h>

#define KEY "gone"
#define KEY_NAMES KEY "/c"
#define KEY_SPACES KEY "/s"
#define KEY_VECTOR "vector"
#define KEY_BYTES_MAX 32
#define ENTRY_BYTES (2 * sizeof(uint64_t))

/* The names take at most 1.2 % of the log's budget, and 6 MB. */
#define LOG_BYTES_PER_NAME 2048
#define NAMES_MIN 512
#define NAMES_MAX 250000
#define NAMES_PER_SPACE 4

void log_gone_init(struct log *log, const struct log_options *options)
{
    size_t names = larger(
        smaller(options->bytes_max / LOG_BYTES_PER_NAME, NAMES_MAX), NAMES_MIN);

    gone_table_init(&log->gone,
                    hash_seeded(bytes_text(KEY), options->index_seed),
                    names,
                    names / NAMES_PER_SPACE);
}

void log_gone_done(struct log *log)
{
    gone_table_done(&log->gone);
    free(log->told);
}

/* A restart makes all deleted events nameless, but the table knows those up to
 * `named_low`: the stored low-water mark, or the end of a described skip. */
uint64_t log_gone_unnamed(const struct log *log, const struct log_origin *o)
{
    return larger(larger(o->unnamed, vector_get(&log->forked, o->origin)),
                  o->nameless > o->named_low ? o->nameless : 0);
}

bool log_gone_concerns(const struct log *log,
                       const struct log_origin *o,
                       struct bytes name,
                       uint64_t after)
{
    /* The records that an engine has lost were of any channel. */
    return name.len <= 1 || after < log_gone_unnamed(log, o) ||
           event_epoch(after) < event_epoch(o->sequence) ||
           after < gone_table_last(&log->gone, name, o->origin);
}

bool log_gone_at_head(struct log *log,
                      struct bytes name,
                      const struct vector *after)
{
    HOLD(&log->known_lock);
    bool any = log_pruned_gone(&log->pruned, after);

    for (size_t n = 0; !any && n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        uint64_t had = vector_get(after, o->origin);

        any = had < o->low && log_gone_concerns(log, o, name, had);
    }
    return any;
}

bool log_gone_after(struct log *log,
                    struct bytes name,
                    struct vector_entry after)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, after.origin);

    return o == NULL || log_gone_concerns(log, o, name, after.sequence);
}

void log_gone_raise_unnamed(struct log *log, struct vector_entry last)
{
    struct log_origin *o =
        last.sequence > 0 ? log_origin_find(log, last.origin) : NULL;

    if (o != NULL) {
        o->unnamed = larger(o->unnamed, last.sequence);
    }
}

void log_gone_note(struct log *log, const struct record *record)
{
    HOLD(&log->known_lock);
    const struct vector_entry event = {record->origin, record->sequence};
    struct bytes name_space;
    struct bytes rest;

    if (record->channel.len == 0) { /* damaged: log_lost_left() reports it */
        return;
    }
    if (!record->gone) {
        uint64_t visible =
            log->visible.all || event_origin_copies(event.origin) == 1
                ? UINT64_MAX
                : vector_get(&log->visible.vector, event.origin);

        log_gone_raise_unnamed(
            log, gone_table_note(&log->gone, record->channel, event, visible));
        return;
    }
    (void)log_origin_get(log, event.origin);
    rest = bytes_from(record->channel, 1);
    do {
        name_space = bytes_of(NULL, 0);
        (void)bytes_split(&rest, '/', &name_space);
        log_gone_raise_unnamed(
            log,
            name_space.len > 0
                ? gone_table_note_space(
                      &log->gone,
                      gone_table_space_key(name_space, event.origin),
                      event)
                : event);
    } while (rest.len > 0);
}

void log_gone_restore(struct log *log, const struct record *record)
{
    HOLD(&log->known_lock);
    const struct vector_entry event = {record->origin, record->sequence};

    if (!record->gone) {
        gone_table_restore(&log->gone, record->channel, event);
    }
}

static size_t chunk_count(const struct gone_table_rows *rows)
{
    return (rows->count * rows->width + GONE_TABLE_CHUNK_WORDS - 1) /
           GONE_TABLE_CHUNK_WORDS;
}

/* Each value has a checksum, because a damaged hash would hide a gap. */
static int put(struct log *log, MDB_txn *txn, const char *key, struct buffer *b)
{
    buffer_u64(b, hash_checksum(buffer_view(b)));
    return log_txn_put_key(txn, log->meta, key, b->data, b->len);
}

static bool get(struct log *log,
                MDB_txn *txn,
                const char *key,
                struct bytes *ret)
{
    struct bytes value;
    uint64_t sum;

    return log_txn_get_key(txn, log->meta, key, &value) &&
           value.len >= sizeof(sum) &&
           bytes_take(&value, value.len - sizeof(sum), ret) &&
           bytes_take_u64(&value, &sum) && sum == hash_checksum(*ret);
}

static int save_rows(struct log *log,
                     MDB_txn *txn,
                     const char *prefix,
                     const struct gone_table_rows *rows)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    size_t count = chunk_count(rows);
    char key[KEY_BYTES_MAX];
    int error = 0;

    for (size_t chunk = 0; error == 0 && chunk < count; chunk++) {
        size_t n = chunk * GONE_TABLE_CHUNK_WORDS;
        size_t end =
            smaller(n + GONE_TABLE_CHUNK_WORDS, rows->count * rows->width);

        if (!rows->changed[chunk]) {
            continue;
        }
        buffer_clear(&b);
        for (; n < end; n++) {
            buffer_u64(&b, rows->words[n]);
        }
        (void)snprintf(key, sizeof(key), "%s/%zu", prefix, chunk);
        error = put(log, txn, key, &b);
    }
    return error;
}

static bool load_rows(struct log *log,
                      MDB_txn *txn,
                      const char *prefix,
                      struct bytes *head,
                      struct gone_table_rows *rows)
{
    uint64_t row[GONE_TABLE_SPACE_WORDS];
    struct bytes chunk = {0};
    char key[KEY_BYTES_MAX];
    uint64_t count = 0;
    uint64_t hand = 0;
    bool whole = bytes_take_u64(head, &count) && bytes_take_u64(head, &hand) &&
                 hand <= count;

    while (whole && rows->count < count) {
        if (rows->count * rows->width % GONE_TABLE_CHUNK_WORDS == 0) {
            (void)snprintf(
                key, sizeof(key), "%s/%zu", prefix, chunk_count(rows));
            whole = get(log, txn, key, &chunk);
        }
        for (size_t n = 0; whole && n < rows->width; n++) {
            whole = bytes_take_u64(&chunk, &row[n]);
        }
        if (whole) {
            gone_table_load(rows, row);
        }
    }
    rows->hand = (size_t)hand;
    return whole;
}

/* Every release rewrites `vector` when it deletes events. A last entry that
 * repeats the first origin with sequence 0 means nothing to an older one, and
 * shows that the table is as new as that key. */
static int mark_vector(struct log *log, MDB_txn *txn)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    struct bytes vector;

    if (!log_txn_get_key(txn, log->meta, KEY_VECTOR, &vector) ||
        vector.len < ENTRY_BYTES) {
        return 0;
    }
    buffer_append(&b, vector);
    buffer_append(&b, bytes_of(vector.data, sizeof(uint64_t)));
    buffer_u64(&b, 0);
    return log_txn_put_key(txn, log->meta, KEY_VECTOR, b.data, b.len);
}

static bool is_vector_marked(struct log *log, MDB_txn *txn)
{
    uint8_t mark[ENTRY_BYTES] = {0};
    struct bytes vector;

    if (!log_txn_get_key(txn, log->meta, KEY_VECTOR, &vector) ||
        vector.len < 2 * ENTRY_BYTES) {
        return false;
    }
    memcpy(mark, vector.data, sizeof(uint64_t));
    return bytes_ends_with(vector, bytes_of(mark, sizeof(mark)));
}

static void print_head(struct log *log, struct buffer *out)
{
    HOLD(&log->known_lock);
    const struct gone_table *t = &log->gone;

    buffer_u64(out, t->seed);
    buffer_u64(out, t->spaces.count);
    buffer_u64(out, t->spaces.hand);
    buffer_u64(out, t->names.count);
    buffer_u64(out, t->names.hand);
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        buffer_u64(out, o->origin);
        buffer_u64(out, larger(o->low, o->named_low));
        buffer_u64(out, log_gone_unnamed(log, o));
    }
}

int log_gone_save(struct log *log, MDB_txn *txn)
{
    CLEANUP(buffer_done) struct buffer b = {.cap = SIZE_MAX / 4};
    int error;

    if (!log->scanned || log->read_only) { /* the table is incomplete */
        return 0;
    }
    print_head(log, &b);
    error = put(log, txn, KEY, &b);
    error = error ? error : save_rows(log, txn, KEY_SPACES, &log->gone.spaces);
    error = error ? error : save_rows(log, txn, KEY_NAMES, &log->gone.names);
    return error ? error : mark_vector(log, txn);
}

void log_gone_load(struct log *log, MDB_txn *txn)
{
    HOLD(&log->known_lock);
    struct gone_table *t = &log->gone;
    struct bytes head;
    uint64_t origin;
    uint64_t low;
    uint64_t last;

    log->start.gone_loaded =
        !log->read_only && is_vector_marked(log, txn) &&
        get(log, txn, KEY, &head) && bytes_take_u64(&head, &t->seed) &&
        load_rows(log, txn, KEY_SPACES, &head, &t->spaces) &&
        load_rows(log, txn, KEY_NAMES, &head, &t->names);
    if (!log->start.gone_loaded) {
        gone_table_done(t);
        return;
    }
    while (bytes_take_u64(&head, &origin) && bytes_take_u64(&head, &low) &&
           bytes_take_u64(&head, &last)) {
        struct log_origin *o = log_origin_find(log, origin);

        if (o != NULL) {
            o->named_low = low;
            o->unnamed = last;
        }
    }
}

static void mark_saved(struct gone_table_rows *rows)
{
    if (rows->count > 0) {
        memset(rows->changed, 0, chunk_count(rows) * sizeof(bool));
    }
}

void log_gone_committed(struct log *log, bool saved)
{
    HOLD(&log->known_lock);

    if (saved) {
        mark_saved(&log->gone.spaces);
        mark_saved(&log->gone.names);
    } else {
        gone_table_drop_names(&log->gone);
    }
}
