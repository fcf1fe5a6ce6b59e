/* SPDX-License-Identifier: Apache-2.0 */
/* The log's `meta`: identity, format version and the marks that outlive the
 * events, so that neither a place nor a sequence is ever used twice.
 *
 * A number has 8 bytes, and a pair is two numbers. The keys are:
 *
 * "format": the format number. In formats 5 to 8, "base_format" has the
 * base format (log.h).
 *
 * "journal": in base format 4, the journal's generation, the place of its first
 * record, its size in bytes, the format without it (2 or 3), and optionally
 * the last generation that had entries.
 *
 * "manifest": the node's ID, and the numbers of writes to data.mdb,
 * registry, erasures.mdb and resume (storage/manifest.h).
 *
 * "origin": the node's ID, written in the transaction that creates the
 * databases.
 *
 * "place": at least the highest trimmed place. "vector": pairs of origin and
 * highest stored sequence. Each trim writes both.
 *
 * "shown": pairs of origin and highest sequence visible at the last write,
 * including all of the node's own events that need no copies. Later events
 * that need copies stay hidden until the copies are confirmed. An origin
 * with hidden events has two pairs, and the first has its highest hidden
 * sequence. If the key is absent, all events are visible.
 *
 * "base_end" and "version": the place behind the last value
 * that trimming has passed, and the highest version ever stored.
 *
 * "forgotten": for each origin, the origin, its last forgotten removal, and
 * the sequence up to which values may have been lost instead. Then,
 * optionally, 0 and the time in milliseconds by which all deleted values had
 * expired or were erased.
 *
 * "reserved": the highest sequence that `durability = memory` may have
 * acknowledged.
 *
 * "eager": the node's ID if peers may have events that this log lacks, or 0.
 * With it, "holders" has pairs of such a peer's ID and the LMDB transaction
 * that wrote the pair. They count only if that is the last transaction,
 * because an older release does not update them.
 *
 * "pruned": pairs of forgotten origin and last sequence, at most 256. Origin
 * 0 holds the highest sequence of any others.
 *
 * "forked" and "breaks": pairs of origin and the last sequence of a break
 * (log_break.h), for forks and for other causes. A release that ignores
 * "breaks" hides an origin's events before each break.
 *
 * "taken": ascending pairs of place and the time, in ascending Unix
 * milliseconds, by which the node had stored it. The last pair has the highest
 * possible place. If the key is absent, all events count as stored at the next
 * append.
 *
 * "holds": for each clock step or downtime that can still be taken back, its
 * length, the time after which the marks of "taken" include it, its running
 * time left, and how far the clock was behind before it, all in milliseconds.
 * A release that ignores the key deletes expired events at once.
 *
 * "removed" and "removed/N": the channels that have lost events, which tells
 * whether a stream's beginning is missing. "gone", "gone/s/N", "gone/c/N"
 * and "gone/r/N": the last lost event of each namespace, channel and prefix,
 * which tells who gets a gap or a reset. log_loss_store.c has their layout.
 *
 * "forgotten", "removed" and "gone" need no format number. If a release
 * deletes events without updating them, those events count as lost for all
 * channels.
 *
 * On opening, the node compares the stored place and sequences with those of
 * its records, and takes the higher ones. If the last record is damaged, the
 * clock prevents the reuse of its sequence. Format 1 has no "taken". */
#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_state.h"
#include "storage/log/log_trap.h"
#include "storage/log/log_txn.h"

#include <endian.h>
#include <stdlib.h>

#define KEY_FORMAT "format"
#define KEY_ORIGIN "origin"
#define KEY_PLACE "place"
#define KEY_VECTOR "vector"
#define KEY_SHOWN "shown"
#define KEY_RESERVED "reserved"
#define KEY_EAGER "eager"
#define KEY_HOLDERS "holders"
#define KEY_PRUNED "pruned"
#define KEY_TAKEN "taken"
#define KEY_HOLDS "holds"
#define KEY_NODE_PLACE "node_place"
#define KEY_BASE_FORMAT "base_format"
#define KEY_JOURNAL "journal"
#define KEY_BASE_END "base_end"
#define KEY_VERSION "version"
#define KEY_MANIFEST "manifest"

#define VECTOR_ENTRY_BYTES (2 * sizeof(uint64_t))

static int put_u64(struct log *log,
                   MDB_txn *txn,
                   const char *name,
                   uint64_t value)
{
    uint64_t little = htole64(value);

    return log_txn_put_key(txn, log->meta, name, &little, sizeof(little));
}

static bool get_u64(struct log *log,
                    MDB_txn *txn,
                    const char *name,
                    uint64_t *ret)
{
    struct bytes value;

    return log_txn_get_key(txn, log->meta, name, &value) &&
           value.len == sizeof(*ret) && bytes_take_u64(&value, ret);
}

/* It is no error if the key does not exist. */
static int put_entries(struct log *log,
                       MDB_txn *txn,
                       const char *name,
                       const struct vector_entry *entries,
                       size_t count)
{
    uint64_t *little = alloc_array(count, VECTOR_ENTRY_BYTES);
    int error;

    for (size_t n = 0; n < count; n++) {
        little[2 * n] = htole64(entries[n].origin);
        little[2 * n + 1] = htole64(entries[n].sequence);
    }
    error = log_txn_put_key(
        txn, log->meta, name, little, count * VECTOR_ENTRY_BYTES);
    free(little);
    return error;
}

static bool load_vector(struct log *log, MDB_txn *txn)
{
    struct vector_entry e;
    struct bytes value;

    if (!log_txn_get_key(txn, log->meta, KEY_VECTOR, &value) ||
        value.len % VECTOR_ENTRY_BYTES != 0) {
        return false;
    }
    while (vector_take_entry(&value, &e)) {
        log_origin_raise(log, e.origin, e.sequence);
    }
    log_loss_store_load(log, txn);
    return true;
}

/* The mark is the node's identity, so a restored log does not have it. 0.19.0
 * sends to other peers without changing the holders, so they count only if the
 * last transaction has written them. */
static void load_eager(struct log *log, MDB_txn *txn)
{
    struct vector_entry e;
    struct bytes value;
    uint64_t node;

    log->sent_eagerly =
        get_u64(log, txn, KEY_EAGER, &node) && node == log->origin;
    if (log->sent_eagerly &&
        log_txn_get_key(txn, log->meta, KEY_HOLDERS, &value)) {
        while (vector_take_entry(&value, &e) && e.sequence == mdb_txn_id(txn)) {
            (void)vector_set(&log->holders, e.origin, 1);
        }
    }
}

int log_meta_save_eager(struct log *log,
                        MDB_txn *txn,
                        bool sent,
                        const struct vector *holders)
{
    struct vector_entry entries[VECTOR_ORIGINS_MAX];
    int error = put_u64(log, txn, KEY_EAGER, sent ? log->origin : 0);

    for (size_t n = 0; n < holders->count; n++) {
        entries[n] =
            (struct vector_entry){holders->entries[n].origin, mdb_txn_id(txn)};
    }
    return error != 0
               ? error
               : put_entries(log, txn, KEY_HOLDERS, entries, holders->count);
}

/* Without the key, none ever was. */
static bool load_pruned(struct log *log, MDB_txn *txn)
{
    struct bytes value;

    return !log_txn_get_key(txn, log->meta, KEY_PRUNED, &value) ||
           log_pruned_read(&log->pruned, value);
}

static int save_pruned(struct log *log, MDB_txn *txn)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = LOG_PRUNED_BYTES_MAX};

    if (log->pruned.floor == 0) {
        return 0;
    }
    log_pruned_write(&log->pruned, &value);
    return log_txn_put_key(txn, log->meta, KEY_PRUNED, value.data, value.len);
}

bool log_meta_decode_shown(struct log *log, struct bytes value)
{
    struct vector_entry previous = {0};
    struct vector_entry e;

    log->visible.vector.count = 0;
    while (vector_take_entry(&value, &e)) {
        /* The origin may have been pruned since this was saved. */
        if (e.origin == previous.origin &&
            previous.sequence > log_seek_last(log, e.origin)) {
            log_origin_raise(log, e.origin, previous.sequence);
        }
        (void)vector_set(&log->visible.vector, e.origin, e.sequence);
        previous = e;
    }
    return value.len == 0;
}

/* Without the key, everything is visible. */
static bool load_visible(struct log *log, MDB_txn *txn)
{
    struct bytes value;

    if (!log_txn_get_key(txn, log->meta, KEY_SHOWN, &value)) {
        return true;
    }
    log->visible.all = false;
    return log_meta_decode_shown(log, value);
}

static void load_holds(struct log *log, MDB_txn *txn)
{
    struct log_taken_hold h = {0};
    struct bytes value = {0};

    (void)log_txn_get_key(txn, log->meta, KEY_HOLDS, &value);
    while (bytes_take_u64(&value, &h.moved_ms) &&
           bytes_take_u64(&value, &h.after_ms) &&
           bytes_take_u64(&value, &h.left_ms) &&
           bytes_take_u64(&value, &h.held_ms)) {
        log_taken_load_hold(&log->taken, h);
    }
}

/* Events that a slow clock has dated must not expire at a restart, so the time
 * by which it is or was behind stays held. */
static int save_holds(struct log *log, MDB_txn *txn)
{
    const struct log_taken *t = &log->taken;
    const struct log_taken_hold slow = {.held_ms = t->ahead_ms,
                                        .left_ms = LOG_TAKEN_HOLD_MS};
    uint64_t words[4 * (LOG_TAKEN_HOLDS_MAX + 1)];
    size_t count = 0;

    for (size_t n = 0; n <= t->hold_count; n++) {
        const struct log_taken_hold *h =
            n < t->hold_count ? &t->holds[n] : &slow;

        if (larger(h->moved_ms, h->held_ms) >= LOG_TAKEN_NOTABLE_MS) {
            words[count++] = htole64(h->moved_ms);
            words[count++] = htole64(h->after_ms);
            words[count++] = htole64(h->left_ms);
            words[count++] =
                htole64(h->held_ms - smaller(h->held_ms, h->moved_ms));
        }
    }
    return count == 0 ? log_txn_delete_key(txn, log->meta, KEY_HOLDS)
                      : log_txn_put_key(txn,
                                        log->meta,
                                        KEY_HOLDS,
                                        words,
                                        count * sizeof(words[0]));
}

/* Without the key, all that is there counts as taken by the next append. */
static bool load_taken(struct log *log, MDB_txn *txn)
{
    struct log_taken_mark mark;
    struct bytes value;

    if (!log_txn_get_key(txn, log->meta, KEY_TAKEN, &value)) {
        return true;
    }
    while (bytes_take_u64(&value, &mark.place) &&
           bytes_take_u64(&value, &mark.ms)) {
        if (!log_taken_load(&log->taken, mark)) {
            return false;
        }
    }
    return value.len == 0;
}

int log_meta_save_taken(struct log *log, MDB_txn *txn)
{
    const struct log_taken *taken = &log->taken;
    struct vector_entry entries[LOG_TAKEN_MARKS_MAX];
    int error = save_holds(log, txn);

    for (size_t n = 0; n < taken->count; n++) {
        entries[n] = (struct vector_entry){.origin = taken->marks[n].place,
                                           .sequence = taken->marks[n].ms};
    }
    return error != 0 ? error
                      : put_entries(log, txn, KEY_TAKEN, entries, taken->count);
}

/* Format 1 allowed any even identity. */
static bool load_identity(struct log *log, MDB_txn *txn)
{
    uint64_t multiple = log->format.opened == 1 ? 2 : EVENT_COPIES_MAX;

    return get_u64(log, txn, KEY_ORIGIN, &log->origin) &&
           event_origin_node(log->origin) != 0 &&
           log->origin <= EVENT_ORIGIN_MAX && log->origin % multiple == 0;
}

int log_meta_open(MDB_txn *txn,
                  unsigned flags,
                  MDB_dbi *ret_meta,
                  MDB_dbi *ret_events)
{
    MDB_dbi parts;
    int error = mdb_dbi_open(txn, "meta", flags, ret_meta);

    if (error == 0) {
        error = mdb_dbi_open(txn, "events", flags | MDB_INTEGERKEY, ret_events);
    }
    if (error == 0 && flags == 0) {
        error = log_split_open(txn, 0, &parts);
        log_split_set_handle(mdb_txn_env(txn), parts);
    }
    return error;
}

bool log_meta_format(struct log *log,
                     MDB_txn *txn,
                     uint64_t *ret,
                     struct journal_start *ret_journal)
{
    struct bytes value;

    *ret_journal = (struct journal_start){0};
    if (!get_u64(log, txn, KEY_FORMAT, ret)) {
        return false;
    }
    log->format.is_older = *ret < LOG_FORMAT_CURRENT;
    if (*ret >= LOG_FORMAT_WITH_BASE && *ret <= LOG_FORMAT_CURRENT &&
        (!get_u64(log, txn, KEY_BASE_FORMAT, ret) ||
         *ret >= LOG_FORMAT_WITH_BASE)) {
        return false;
    }
    if (*ret != LOG_FORMAT_JOURNAL) {
        return *ret >= LOG_FORMAT_OLDEST;
    }
    return log_txn_get_key(txn, log->meta, KEY_JOURNAL, &value) &&
           bytes_take_u64(&value, &ret_journal->generation) &&
           bytes_take_u64(&value, &ret_journal->place) &&
           bytes_take_u64(&value, &ret_journal->bytes) &&
           bytes_take_u64(&value, ret) && ret_journal->place > 0 &&
           (value.len == 0 || bytes_take_u64(&value, &ret_journal->previous)) &&
           (*ret == LOG_FORMAT_VERSION || *ret == LOG_FORMAT_ENGINE);
}

int log_meta_load(struct log *log, MDB_txn *txn, struct why *why)
{
    uint64_t format;
    uint64_t number;

    if (!log_meta_format(log, txn, &format, &log->journal.start)) {
        return why_set(why, RC_CORRUPT, LOG_TRAP_NO_LOG, log->dir);
    }
    if (format > LOG_FORMAT_JOURNAL) {
        return why_set(why,
                       RC_UNSUPPORTED,
                       "the log '%s' has format %llu, and this release reads "
                       "formats up to %d; run the newer weir, the log was not "
                       "changed",
                       log->dir,
                       (unsigned long long)format,
                       LOG_FORMAT_CURRENT);
    }
    log->format.opened = (unsigned)format;
    log->format.engine = format == LOG_FORMAT_ENGINE;
    log->format.journal = log->journal.start.place > 0;
    if (!load_identity(log, txn) ||
        !get_u64(log, txn, KEY_PLACE, &log->last_place) ||
        !load_vector(log, txn) || !load_pruned(log, txn) ||
        !load_visible(log, txn) || !load_taken(log, txn)) {
        return why_set(why,
                       RC_CORRUPT,
                       "'%s/data.mdb' has no identity record; " LOG_TRAP_REMEDY,
                       log->dir);
    }
    /* Absent where nothing was ever answered before it was on disk. */
    (void)get_u64(log, txn, KEY_RESERVED, &log->reservation.stored);
    load_eager(log, txn);
    load_holds(log, txn);
    if (get_u64(log, txn, KEY_BASE_END, &number)) {
        log->base_end = number;
    }
    if (get_u64(log, txn, KEY_VERSION, &number)) {
        (void)index_latest_version(log->index, number);
    }
    if (!log->format.engine ||
        !get_u64(log, txn, KEY_NODE_PLACE, &log->opened_node_place)) {
        log->opened_node_place = UINT64_MAX;
    }
    return 0;
}

int log_meta_save_node_place(struct log *log, MDB_txn *txn, uint64_t place)
{
    return put_u64(log, txn, KEY_NODE_PLACE, place);
}

static int save_journal(struct log *log,
                        MDB_txn *txn,
                        uint64_t format,
                        const struct journal_start *start)
{
    const uint64_t little[] = {htole64(start->generation),
                               htole64(start->place),
                               htole64(start->bytes),
                               htole64(format),
                               htole64(start->previous)};

    return log_txn_put_key(txn, log->meta, KEY_JOURNAL, little, sizeof(little));
}

int log_meta_save_format(struct log *log,
                         MDB_txn *txn,
                         bool engine,
                         const struct journal_start *journal)
{
    uint64_t format = engine ? LOG_FORMAT_ENGINE : LOG_FORMAT_VERSION;
    int error = journal != NULL
                    ? save_journal(log, txn, format, journal)
                    : log_txn_delete_key(txn, log->meta, KEY_JOURNAL);

    if (error == 0) {
        error = put_u64(log,
                        txn,
                        KEY_BASE_FORMAT,
                        journal != NULL ? LOG_FORMAT_JOURNAL : format);
    }
    return error != 0 ? error
                      : put_u64(log, txn, KEY_FORMAT, LOG_FORMAT_CURRENT);
}

void log_meta_manifest(struct log *log, MDB_txn *txn, struct manifest *ret)
{
    struct bytes value = {0};

    (void)log_txn_get_key(txn, log->meta, KEY_MANIFEST, &value);
    manifest_decode(value, ret);
}

int log_meta_save_manifest(struct log *log, MDB_txn *txn)
{
    uint64_t words[MANIFEST_WORDS];
    struct manifest old;

    log_meta_manifest(log, txn, &old);
    manifest_encode(
        log->manifest, MANIFEST_LOG, old.writes[MANIFEST_LOG] + 1, words);
    return log_txn_put_key(txn, log->meta, KEY_MANIFEST, words, sizeof(words));
}

int log_meta_reserve(struct log *log, MDB_txn *txn, uint64_t sequence)
{
    return put_u64(log, txn, KEY_RESERVED, sequence);
}

/* Of each origin; other threads may make new ones known meanwhile. */
static struct vector_entry *list_sequences(struct log *log,
                                           const struct vector_entry *skip,
                                           size_t *ret_count)
{
    HOLD(&log->known_lock);
    struct vector_entry *entries =
        alloc_array(log->origin_count + 1, sizeof(entries[0]));
    size_t count = 0;

    for (; count < log->origin_count; count++) {
        entries[count] =
            (struct vector_entry){.origin = log->origins[count].origin,
                                  .sequence = log->origins[count].sequence};
    }
    if (skip != NULL) { /* the higher of the two counts */
        entries[count++] = *skip;
    }
    *ret_count = count;
    return entries;
}

static int save(struct log *log, MDB_txn *txn, const struct vector_entry *skip)
{
    size_t count;
    struct vector_entry *entries = list_sequences(log, skip, &count);
    int error = put_u64(log, txn, KEY_PLACE, log->last_place);

    if (error == 0) {
        error = put_entries(log, txn, KEY_VECTOR, entries, count);
    }
    if (error == 0 && log->spaces.latest) {
        error =
            put_u64(log, txn, KEY_VERSION, index_latest_version(log->index, 0));
    }
    free(entries);
    return error != 0 ? error : log_loss_store_save(log, txn, skip);
}

int log_meta_save_base(struct log *log, MDB_txn *txn, uint64_t end)
{
    return put_u64(log, txn, KEY_BASE_END, end);
}

int log_meta_save(struct log *log, MDB_txn *txn)
{
    return save(log, txn, NULL);
}

static bool lists_partition(struct log *log)
{
    HOLD(&log->known_lock);
    bool any = false;

    for (size_t n = 0; n < log->origin_count; n++) {
        any |= event_is_engine(log->origins[n].sequence);
    }
    return any;
}

int log_meta_save_origins(struct log *log,
                          MDB_txn *txn,
                          const struct vector_entry *skip,
                          bool *ret_engine)
{
    bool engine = lists_partition(log) ||
                  (skip != NULL && event_is_engine(skip->sequence));
    int error = save(log, txn, skip);

    error = error == 0 ? save_pruned(log, txn) : error;
    if (error == 0 && engine != log->format.engine) {
        error = log_meta_save_format(
            log, txn, engine, log->format.journal ? &log->journal.start : NULL);
    }
    if (error == 0 && engine && !log->format.engine) {
        error = log_meta_save_node_place(log, txn, log->last_place);
    }
    *ret_engine = engine;
    return error;
}

/* Nothing else may prove that an origin's damaged last record has existed. A
 * start shows the node's own events that need no copies. Those that need copies
 * stay hidden, but may be acknowledged before the next write. */
static void note_stored(const struct log *log,
                        uint64_t origin,
                        uint64_t sequence,
                        struct vector *shown,
                        struct vector *hidden)
{
    uint64_t visible;

    if (event_is_engine(sequence)) {
        return;
    }
    visible = vector_get(shown, origin);
    if (origin == log->origin && sequence > 0) {
        (void)vector_raise(shown, origin, sequence);
    } else if (event_origin_copies(origin) > 1 && sequence > visible) {
        (void)vector_set(shown, origin, visible);
        (void)vector_raise(hidden, origin, sequence);
    }
}

size_t log_meta_encode_shown(struct log *log,
                             struct event *const *events,
                             size_t count,
                             uint64_t ret[LOG_SHOWN_WORDS_MAX])
{
    HOLD(&log->known_lock);
    struct vector shown;
    struct vector hidden;
    size_t words = 0;

    vector_copy(&shown, &log->visible.vector);
    vector_remove_partitions(&shown);
    hidden.count = 0;
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        note_stored(log, o->origin, o->sequence, &shown, &hidden);
    }
    for (size_t n = 0; n < count; n++) {
        const struct event *e = events[n];

        if (n + 1 == count || e->origin != events[n + 1]->origin) {
            note_stored(log, e->origin, e->sequence, &shown, &hidden);
        }
    }
    for (size_t n = 0; n < shown.count; n++) {
        const struct vector_entry *e = &shown.entries[n];
        uint64_t stored = vector_get(&hidden, e->origin);

        /* Releases before 0.19 keep only an origin's last pair. */
        if (stored > 0) {
            ret[words++] = htole64(e->origin);
            ret[words++] = htole64(stored);
        }
        ret[words++] = htole64(e->origin);
        ret[words++] = htole64(e->sequence);
    }
    return words;
}

int log_meta_save_visible(struct log *log,
                          MDB_txn *txn,
                          struct event *const *events,
                          size_t count)
{
    uint64_t words[LOG_SHOWN_WORDS_MAX];
    size_t len;

    if (log->visible.all) {
        return log_txn_delete_key(txn, log->meta, KEY_SHOWN);
    }
    len = log_meta_encode_shown(log, events, count, words) * sizeof(words[0]);
    return log_txn_put_key(txn, log->meta, KEY_SHOWN, words, len);
}

int log_meta_create(struct log *log, MDB_txn *txn, uint64_t new_origin)
{
    int error;

    check(new_origin != 0 && new_origin <= EVENT_ORIGIN_MAX);
    check(event_origin_node(new_origin) == new_origin);
    log->origin = new_origin;
    error = log_meta_save_format(log, txn, false, NULL);
    if (error == 0) {
        error = put_u64(log, txn, KEY_ORIGIN, new_origin);
    }
    return error != 0 ? error : log_meta_save(log, txn);
}

int log_meta_rename(struct log *log, MDB_txn *txn, uint64_t new_origin)
{
    int error = log_txn_delete_key(txn, log->meta, KEY_RESERVED);

    check(event_origin_node(new_origin) == new_origin && new_origin != 0);
    return error != 0 ? error : put_u64(log, txn, KEY_ORIGIN, new_origin);
}
