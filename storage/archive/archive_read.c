/* SPDX-License-Identifier: Apache-2.0 */
/* A summary is little-endian u64: the position at which it begins, and pairs of
 * a span and its sum. The last pair is the span at which it ends. */
#include "storage/archive/archive_read.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "storage/log/log_trap.h"

#define SUMMARY_SPANS (ARCHIVE_SUMMARY_BYTES_MAX / 16 - 2)
#define SPAN_END ((ARCHIVE_TIME_MAX >> ARCHIVE_SPAN_BITS) + 1)
#define PAGE_BYTES (ARCHIVE_PAGE_BYTES_MAX - ARCHIVE_ITEM_BYTES_MAX - 4)

/* After an error, every further step finds nothing. */
struct archive_reader {
    struct archive_file *file;
    MDB_txn *txn;
    MDB_cursor *cursors[ARCHIVE_DATABASES];
    MDB_val key;
    MDB_val value;
    int error;
};

static uint64_t number_at(MDB_val v, size_t index)
{
    uint64_t number = 0;

    if (v.mv_size >= (index + 1) * sizeof(number)) {
        memcpy(&number,
               (const uint8_t *)v.mv_data + index * sizeof(number),
               sizeof(number));
    }
    return be64toh(number);
}

struct archive_position archive_read_position(MDB_val key)
{
    return (struct archive_position){number_at(key, 0) >> 16,
                                     number_at(key, 1)};
}

int archive_read_number(MDB_txn *txn, MDB_dbi dbi, uint64_t key, uint64_t *ret)
{
    uint64_t stored = htobe64(key);
    MDB_val value = {0};
    int error = mdb_get(txn, dbi, &(MDB_val){sizeof(stored), &stored}, &value);

    *ret = number_at(value, 0);
    return error == MDB_NOTFOUND ? 0 : error;
}

/* Only another process's reader, which has one thread, meets a larger file. */
int archive_read_begin(struct archive_file *f, MDB_txn **ret)
{
    while (f->broken == 0) {
        int error = mdb_txn_begin(f->env, NULL, MDB_RDONLY, ret);

        if (error != MDB_MAP_RESIZED || !f->options.read_only) {
            return error;
        }
        f->broken = mdb_env_set_mapsize(f->env, 0);
    }
    return f->broken;
}

static struct archive_reader begin(struct archive *a)
{
    struct archive_reader r = {.file = (struct archive_file *)a};

    log_trap_archive(1);
    pthread_rwlock_rdlock(&r.file->lock);
    if (r.file->env != NULL || r.file->broken != 0) {
        r.error = archive_read_begin(r.file, &r.txn);
    }
    return r;
}

static void report(const struct archive_file *f, const char *reason)
{
    struct why why;

    if (f->options.on_failed_read != NULL) {
        (void)why_set(&why, RC_IO, "cannot read '%s': %s", f->path, reason);
        f->options.on_failed_read(why.text);
    }
}

static int end(struct archive_reader *r)
{
    for (size_t i = 0; i < ARCHIVE_DATABASES; i++) {
        if (r->cursors[i] != NULL) {
            mdb_cursor_close(r->cursors[i]);
        }
    }
    if (r->txn != NULL) {
        mdb_txn_abort(r->txn);
    }
    pthread_rwlock_unlock(&r->file->lock);
    log_trap_archive(-1);
    if (r->error != 0) {
        report(r->file, mdb_strerror(r->error));
    }
    return r->error;
}

static bool move(struct archive_reader *r,
                 enum archive_database d,
                 MDB_cursor_op op)
{
    int error = r->error;

    if (r->txn == NULL) {
        return false;
    }
    if (error == 0 && r->cursors[d] == NULL) {
        error = mdb_cursor_open(r->txn, r->file->databases[d], &r->cursors[d]);
    }
    if (error == 0) {
        error = mdb_cursor_get(r->cursors[d], &r->key, &r->value, op);
    }
    r->error = error == MDB_NOTFOUND ? 0 : error;
    return error == 0;
}

/* Go to the first key that is not below the first `len` bytes of `key`. */
static bool seek(struct archive_reader *r,
                 enum archive_database d,
                 struct archive_pair key,
                 size_t len)
{
    r->key = (MDB_val){len, &key};
    if (move(r, d, MDB_SET_RANGE)) {
        return true;
    }
    r->key = (MDB_val){0};
    return false;
}

static bool seek_number(struct archive_reader *r,
                        enum archive_database d,
                        uint64_t number)
{
    return seek(
        r, d, (struct archive_pair){htobe64(number), 0}, sizeof(number));
}

static bool seek_item(struct archive_reader *r, struct archive_position p)
{
    return seek(r, ARCHIVE_ITEMS, archive_key(p), sizeof(struct archive_pair));
}

/* The item at the cursor. False: it is damaged. */
static bool take_item(const struct archive_reader *r, struct bytes *ret)
{
    *ret = bytes_of(r->value.mv_data, r->value.mv_size);
    if (ret->len > ARCHIVE_ITEM_BYTES_MAX ||
        hash_checksum(*ret) != number_at(r->key, 1)) {
        report(r->file, "an entry is damaged");
        return false;
    }
    return true;
}

static bool has(struct archive *a, struct bytes item)
{
    struct archive_reader r = begin(a);
    const struct archive_position p = {r.file->options.describe(item, NULL),
                                       hash_checksum(item)};
    bool found = seek_item(&r, p) &&
                 bytes_equal(item, bytes_of(r.value.mv_data, r.value.mv_size));

    (void)end(&r);
    return found;
}

static bool match_stamp(struct archive_reader *r,
                        uint64_t stamp,
                        const struct archive_search *s)
{
    struct bytes item;

    for (bool more = seek_number(r, ARCHIVE_ITEMS, stamp);
         more && number_at(r->key, 0) == stamp;
         more = move(r, ARCHIVE_ITEMS, MDB_NEXT)) {
        if (take_item(r, &item) && s->match(s->context, item)) {
            return true;
        }
    }
    return false;
}

static bool search(struct archive *a, const struct archive_search *s)
{
    struct archive_reader r = begin(a);
    uint64_t kind = htobe64(s->by != ARCHIVE_TERM);
    struct archive_pair first = {htobe64(s->key), 0};
    bool found = false;

    r.key = (MDB_val){sizeof(kind), &kind};
    r.value = (MDB_val){sizeof(first), &first};
    for (MDB_cursor_op op = MDB_GET_BOTH_RANGE;
         !found && move(&r, ARCHIVE_INDEX, op) &&
         number_at(r.value, 0) == s->key &&
         ~number_at(r.value, 1) >> 16 >= s->since_ms;
         op = MDB_NEXT_DUP) {
        found = match_stamp(&r, ~number_at(r.value, 1), s);
    }
    (void)end(&r);
    return found;
}

static bool matches_any(void *context, struct bytes item)
{
    (void)context;
    (void)item;
    return true;
}

/* A list must fail rather than leave out an item that is damaged. */
static int next_id(struct archive *a, uint64_t *id)
{
    struct archive_reader r = begin(a);
    uint64_t kind = htobe64(1);
    struct archive_pair first = {htobe64(*id), 0};
    bool found;

    r.key = (MDB_val){sizeof(kind), &kind};
    r.value = (MDB_val){sizeof(first), &first};
    found = move(&r, ARCHIVE_INDEX, MDB_GET_BOTH_RANGE);
    *id = found ? number_at(r.value, 0) : *id;
    if (found &&
        !match_stamp(&r,
                     ~number_at(r.value, 1),
                     &(struct archive_search){.match = matches_any}) &&
        r.error == 0) {
        r.error = MDB_CORRUPTED;
    }
    return end(&r) != 0 ? RC_IO : found ? 0 : RC_NOT_FOUND;
}

static void summarize(struct archive *a,
                      struct archive_position from,
                      struct buffer *out)
{
    struct archive_reader r = begin(a);
    bool more;

    buffer_u64(out, from.time_ms);
    buffer_u64(out, from.checksum);
    more = seek_number(&r, ARCHIVE_SPANS, from.time_ms >> ARCHIVE_SPAN_BITS);
    for (size_t n = 0; more && n < SUMMARY_SPANS; n++) {
        buffer_u64(out, number_at(r.key, 0));
        buffer_u64(out, number_at(r.value, 0));
        more = move(&r, ARCHIVE_SPANS, MDB_NEXT);
    }
    buffer_u64(out, more ? number_at(r.key, 0) : SPAN_END);
    buffer_u64(out, 0);
    (void)end(&r);
}

static struct archive_position span_start(uint64_t span)
{
    return (struct archive_position){span << ARCHIVE_SPAN_BITS, 0};
}

/* Append the items from `*at` up to a span. False: the page is full. */
static bool copy_until(struct archive_reader *r,
                       struct archive_position *at,
                       uint64_t span,
                       struct buffer *items)
{
    struct bytes item;

    for (bool more = seek_item(r, *at); more;
         more = move(r, ARCHIVE_ITEMS, MDB_NEXT)) {
        *at = archive_read_position(r->key);
        if (at->time_ms >> ARCHIVE_SPAN_BITS >= span) {
            break;
        }
        if (items->len >= PAGE_BYTES) {
            return false;
        }
        if (take_item(r, &item)) {
            buffer_blob(items, item);
        }
    }
    *at = span_start(span);
    return true;
}

static int compare(struct archive *a,
                   struct bytes summary,
                   struct buffer *items,
                   struct archive_position *at)
{
    struct archive_reader r;
    bool valid = summary.len >= 32 && summary.len % 16 == 0 &&
                 bytes_take_u64(&summary, &at->time_ms) &&
                 bytes_take_u64(&summary, &at->checksum);
    uint64_t span;
    uint64_t sum;

    r = begin(a);
    while (valid && bytes_take_u64(&summary, &span) &&
           bytes_take_u64(&summary, &sum)) {
        uint64_t current = at->time_ms >> ARCHIVE_SPAN_BITS;

        valid = span >= current && span <= SPAN_END;
        if (!valid || (span > current && !copy_until(&r, at, span, items))) {
            break;
        }
        if (summary.len > 0 && seek_number(&r, ARCHIVE_SPANS, span) &&
            number_at(r.key, 0) == span && number_at(r.value, 0) == sum) {
            *at = span_start(span + 1);
        }
    }
    return end(&r) != 0 ? RC_IO : valid ? 0 : RC_MALFORMED;
}

static int damaged(const struct archive_file *f, struct why *why)
{
    return why_set(
        why,
        RC_IO,
        "cannot read '%s'; if it is damaged, " LOG_TRAP_ARCHIVE_REMEDY,
        f->path);
}

int archive_read_export(struct archive *a,
                        struct archive_position *at,
                        struct buffer *items,
                        struct why *why)
{
    struct archive_reader r = begin(a);

    (void)copy_until(&r, at, SPAN_END, items);
    return end(&r) == 0 ? 0 : damaged(r.file, why);
}

/* Whether the item at the cursor is whole, and every search finds it. */
static bool is_indexed(struct archive_reader *r)
{
    CLEANUP(buffer_done) struct buffer keys = {.cap = SIZE_MAX / 4};
    struct archive_pair pair = {0, htobe64(~number_at(r->key, 0))};
    struct bytes rest;
    bool good =
        take_item(r, &rest) &&
        mdb_get(
            r->txn, r->file->databases[ARCHIVE_ITEMS], &r->key, &r->value) == 0;

    if (good) {
        (void)r->file->options.describe(rest, &keys);
    }
    rest = buffer_view(&keys);
    for (uint64_t kind = htobe64(1); good && bytes_take_u64(&rest, &pair.first);
         kind = 0) {
        pair.first = htobe64(pair.first);
        r->key = (MDB_val){sizeof(kind), &kind};
        r->value = (MDB_val){sizeof(pair), &pair};
        good = move(r, ARCHIVE_INDEX, MDB_GET_BOTH);
        r->key = r->value = (MDB_val){0};
    }
    return good;
}

/* Database 0 lists the free pages, and only a write would read it. */
static bool has_free_lists(MDB_txn *txn)
{
    MDB_cursor *cursor = NULL;
    MDB_stat stat;
    MDB_val key;
    MDB_val list;
    bool good = !mdb_cursor_open(txn, 0, &cursor) && !mdb_stat(txn, 0, &stat);

    while (good && stat.ms_entries-- > 0) {
        good = mdb_cursor_get(cursor, &key, &list, MDB_NEXT) == 0 &&
               key.mv_size == sizeof(size_t);
    }
    mdb_cursor_close(cursor);
    return good;
}

int archive_read_verify(struct archive *a, struct why *why)
{
    struct archive_reader r = begin(a);
    bool good = r.txn == NULL || has_free_lists(r.txn);
    uint64_t sum = 0;

    while (good && move(&r, ARCHIVE_ITEMS, MDB_NEXT)) {
        sum += number_at(r.key, 1);
        good = is_indexed(&r);
    }
    while (good && move(&r, ARCHIVE_SPANS, MDB_NEXT)) {
        sum -= number_at(r.value, 0);
    }
    return end(&r) == 0 && good && sum == 0 ? 0 : damaged(r.file, why);
}

static bool next_span(struct archive *a, uint64_t *span, uint64_t *ret_sum)
{
    struct archive_reader r = begin(a);
    bool found = seek_number(&r, ARCHIVE_SPANS, *span);

    if (found) {
        *span = number_at(r.key, 0);
        *ret_sum = number_at(r.value, 0);
    }
    (void)end(&r);
    return found;
}

static int read_span(struct archive *a,
                     struct archive_position *at,
                     struct buffer *items)
{
    struct archive_reader r = begin(a);

    (void)copy_until(&r, at, (at->time_ms >> ARCHIVE_SPAN_BITS) + 1, items);
    return end(&r) != 0 ? RC_IO : 0;
}

void archive_read_init(struct archive *a)
{
    a->next_span = next_span;
    a->read_span = read_span;
    a->has = has;
    a->search = search;
    a->next_id = next_id;
    a->summarize = summarize;
    a->compare = compare;
}

int archive_read_manifest(const struct archive_file *f, MDB_txn *txn)
{
    uint64_t key = htobe64(ARCHIVE_META_MANIFEST);
    MDB_val v;
    int error = mdb_get(
        txn, f->databases[ARCHIVE_META], &(MDB_val){sizeof(key), &key}, &v);

    if (error == 0 && f->options.found != NULL) {
        manifest_decode(bytes_of(v.mv_data, v.mv_size), f->options.found);
    }
    return error == MDB_NOTFOUND ? 0 : error;
}
