/* SPDX-License-Identifier: Apache-2.0 */
/* The file gets its name only when it is complete, because LMDB cannot open one
 * whose creation a power cut has interrupted. */
#include "storage/archive/archive_file.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/log/log_state.h"
#include "storage/log/log_trap.h"

#include <errno.h>
#include <limits.h>
#include <lmdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Errors are those of LMDB unless base/archive.h names them.
 *
 * A summary is little-endian u64: the position at which it begins, and pairs of
 * a span and its sum. The last pair is the span at which it ends. */

enum archive_database {
    ARCHIVE_ITEMS,
    ARCHIVE_INDEX,
    ARCHIVE_SPANS,
    ARCHIVE_META,
    ARCHIVE_DATABASES,
};

enum { ARCHIVE_META_FORMAT, ARCHIVE_META_FORGOTTEN, ARCHIVE_META_MANIFEST };

struct archive_file {
    struct archive archive;
    struct archive_file_options options;
    char dir[PATH_MAX];
    char path[PATH_MAX];
    pthread_rwlock_t lock; /* exclusive while `env` or its map changes */
    MDB_env *env;          /* NULL: there is no file */
    MDB_dbi databases[ARCHIVE_DATABASES];
    struct archive_position examined; /* forget() continues here */
    int broken; /* the error with which the file could not be mapped again */
};

/* Two numbers as they are stored. */
struct archive_pair {
    uint64_t first;
    uint64_t second;
};

static uint64_t archive_stamp(struct archive_position p)
{
    return p.time_ms << 16 | p.checksum >> 48;
}

static struct archive_pair archive_key(struct archive_position p)
{
    return (struct archive_pair){htobe64(archive_stamp(p)),
                                 htobe64(p.checksum)};
}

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

/* The position that a key of `items` stands for. */
static struct archive_position position_of_key(MDB_val key)
{
    return (struct archive_position){number_at(key, 0) >> 16,
                                     number_at(key, 1)};
}

/* A number of `spans` or `meta`; 0 if it is absent. */
static int read_number(MDB_txn *txn, MDB_dbi dbi, uint64_t key, uint64_t *ret)
{
    uint64_t stored = htobe64(key);
    MDB_val value = {0};
    int error = mdb_get(txn, dbi, &(MDB_val){sizeof(stored), &stored}, &value);

    *ret = number_at(value, 0);
    return error == MDB_NOTFOUND ? 0 : error;
}

/* Begin a read transaction. The caller has the lock, or is the writer. Only
 * another process's reader, which has one thread, meets a larger file. */
static int begin_txn(struct archive_file *f, MDB_txn **ret)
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
        r.error = begin_txn(r.file, &r.txn);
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
        if (take_item(r, &item) &&
            (s->match == NULL || s->match(s->context, item))) {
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
        !match_stamp(&r, ~number_at(r.value, 1), &(struct archive_search){0}) &&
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

/* Append the items from `*at` up to a span. False: the page is full.
 *
 * The caller continues from `*at`, so a wrong position would make it skip items
 * or repeat them forever. A damaged entry therefore gives no position, and an
 * intact one that is out of order is an error. */
static bool copy_until(struct archive_reader *r,
                       struct archive_position *at,
                       uint64_t span,
                       struct buffer *items)
{
    struct bytes item;

    for (bool more = seek_item(r, *at); more;
         more = move(r, ARCHIVE_ITEMS, MDB_NEXT)) {
        const struct archive_pair at_key = archive_key(*at);

        if (!take_item(r, &item)) {
            continue;
        }
        r->error = memcmp(r->key.mv_data, &at_key, 16) < 0 ? MDB_CORRUPTED : 0;
        *at = position_of_key(r->key);
        if (at->time_ms >> ARCHIVE_SPAN_BITS >= span) {
            break;
        }
        if (items->len >= PAGE_BYTES) {
            return false;
        }
        buffer_blob(items, item);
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

int archive_file_export(struct archive *a,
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

int archive_file_verify(struct archive *a, struct why *why)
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

/* Fill in `options.found`, if that is set and the file has a manifest. */
static int read_manifest(const struct archive_file *f, MDB_txn *txn)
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

#define FORMAT 1
#define LOCK_BYTES (64 << 10) /* a thousand readers */
#define FORGET_BYTES ((size_t)128 << 10)

/* What a growing archive leaves on its volume for the other files. */
#define RESERVE_BYTES ((uint64_t)4 << 20)

struct archive_change {
    struct archive_file *file;
    MDB_txn *txn;
    struct bytes items; /* to add */
    uint64_t before_ms; /* to forget */
    archive_match *keeps;
    void *context;
    struct archive_position examined;
    int count;
};

static int put_number(MDB_txn *txn, MDB_dbi dbi, uint64_t key, uint64_t value)
{
    struct archive_pair stored = {htobe64(key), htobe64(value)};
    MDB_val k = {sizeof(key), &stored.first};
    MDB_val v = {sizeof(value), &stored.second};
    int error =
        value != 0 ? mdb_put(txn, dbi, &k, &v, 0) : mdb_del(txn, dbi, &k, NULL);

    return error == MDB_NOTFOUND ? 0 : error;
}

static int put_manifest(const struct archive_change *c)
{
    const struct manifest *m = c->file->options.manifest;
    uint64_t key = htobe64(ARCHIVE_META_MANIFEST);
    uint64_t words[MANIFEST_WORDS];
    MDB_val k = {sizeof(key), &key};
    MDB_val v = {sizeof(words), words};

    manifest_encode(
        m, MANIFEST_ARCHIVE, m->writes[MANIFEST_ARCHIVE] + 1, words);
    return mdb_put(c->txn, c->file->databases[ARCHIVE_META], &k, &v, 0);
}

static int finish(MDB_txn *txn, int error)
{
    if (error == 0) {
        return mdb_txn_commit(txn);
    }
    if (txn != NULL) {
        mdb_txn_abort(txn);
    }
    return error;
}

/* Update the numbers of struct archive. */
static int measure(struct archive_file *f, MDB_txn *txn)
{
    MDB_cursor *cursor = NULL;
    MDB_stat items;
    MDB_stat index;
    MDB_val key;
    MDB_val value;
    uint64_t ms;
    int error = read_number(
        txn, f->databases[ARCHIVE_META], ARCHIVE_META_FORGOTTEN, &ms);

    f->archive.forgotten_ms = ms;
    error = error ? error : mdb_stat(txn, f->databases[ARCHIVE_ITEMS], &items);
    error = error ? error : mdb_stat(txn, f->databases[ARCHIVE_INDEX], &index);
    error = error ? error
                  : mdb_cursor_open(txn, f->databases[ARCHIVE_ITEMS], &cursor);
    if (error != 0) {
        return error;
    }
    error = mdb_cursor_get(cursor, &key, &value, MDB_LAST);
    if (error == 0) {
        f->archive.newest_ms =
            larger(f->archive.newest_ms, position_of_key(key).time_ms);
    }
    mdb_cursor_close(cursor);

    /* LMDB does not count the pages of pairs, which are two thirds full. */
    f->archive.bytes = (1 + items.ms_branch_pages + items.ms_leaf_pages +
                        items.ms_overflow_pages) *
                           items.ms_psize +
                       index.ms_entries * sizeof(struct archive_pair) * 3 / 2;
    return error == MDB_NOTFOUND ? 0 : error;
}

static int open_databases(struct archive_file *f, MDB_txn *txn, unsigned flags)
{
    static const char *const names[] = {"items", "index", "spans"};
    MDB_dbi *meta = &f->databases[ARCHIVE_META];
    uint64_t format = FORMAT;
    int error = mdb_dbi_open(txn, "meta", flags, meta);

    if (error == 0) {
        error = flags == MDB_CREATE
                    ? put_number(txn, *meta, ARCHIVE_META_FORMAT, format)
                    : read_number(txn, *meta, ARCHIVE_META_FORMAT, &format);
    }
    error = format == 0 ? MDB_CORRUPTED : error;
    error = format > FORMAT ? MDB_VERSION_MISMATCH : error;
    for (size_t i = 0; error == 0 && i < ARCHIVE_META; i++) {
        error = mdb_dbi_open(
            txn,
            names[i],
            flags | (i == ARCHIVE_INDEX ? MDB_DUPSORT | MDB_DUPFIXED : 0),
            &f->databases[i]);
    }
    return error;
}

static int open_env(struct archive_file *f, const char *path, unsigned flags)
{
    int error = mdb_env_create(&f->env);

    flags |= MDB_NOSUBDIR | MDB_NOTLS | MDB_NORDAHEAD;
    error = error ? error : mdb_env_set_assert(f->env, log_trap_assertion);
    error = error ? error : mdb_env_set_maxdbs(f->env, ARCHIVE_DATABASES);
    return error ? error : mdb_env_open(f->env, path, flags, 0600);
}

static void close_env(struct archive_file *f)
{
    if (f->env != NULL) {
        mdb_env_close(f->env);
        f->env = NULL;
    }
}

static int create(struct archive_file *f)
{
    char path[PATH_MAX + 8];
    MDB_txn *txn = NULL;
    int error;

    (void)snprintf(path, sizeof(path), "%s-new", f->path);
    (void)unlink(path);
    error = open_env(f, path, MDB_NOLOCK);
    error = error ? error : mdb_txn_begin(f->env, NULL, 0, &txn);
    error = error ? error : open_databases(f, txn, MDB_CREATE);
    error = finish(txn, error);
    close_env(f);
    return error == 0 && rename(path, f->path) != 0 ? errno : error;
}

/* Make the file's name durable, and allocate the table of readers. */
static int prepare(const struct archive_file *f)
{
    const char *owner = f->options.read_only ? f->path : NULL;
    int error = f->options.read_only ? 0 : log_directory_sync(f->dir);
    char path[PATH_MAX + 8];

    (void)snprintf(path, sizeof(path), "%s-lock", f->path);
    return error ? error
                 : log_directory_allocate_table(path, LOCK_BYTES, owner);
}

static bool is_absent(const struct archive_file *f)
{
    return access(f->path, F_OK) != 0 && errno == ENOENT;
}

/* Reading a page beyond the end of a truncated file raises SIGBUS, while zeros
 * are reported as damage. A short file cannot be refused, because LMDB may not
 * have written the free pages at its end. */
static int extend(const struct archive_file *f)
{
    MDB_envinfo info;
    MDB_stat pages;
    struct stat file;
    off_t bytes;
    int fd;

    check(mdb_env_info(f->env, &info) == 0);
    check(mdb_env_stat(f->env, &pages) == 0);
    check(mdb_env_get_fd(f->env, &fd) == 0);
    bytes = (off_t)((info.me_last_pgno + 1) * pages.ms_psize);
    if (fstat(fd, &file) != 0) {
        return errno;
    }
    return file.st_size >= bytes || ftruncate(fd, bytes) == 0 ? 0 : errno;
}

static int load(struct archive_file *f)
{
    bool read_only = f->options.read_only;
    MDB_txn *txn = NULL;
    int error = prepare(f);

    log_trap_archive(1);
    error = error ? error : open_env(f, f->path, read_only ? MDB_RDONLY : 0);
    error = error || read_only ? error : extend(f);
    error = error ? error : begin_txn(f, &txn);
    error = error ? error : open_databases(f, txn, 0);
    error = error ? error : read_manifest(f, txn);
    error = error ? error : measure(f, txn);
    error = finish(txn, error);
    log_trap_archive(-1);
    if (error != 0) {
        close_env(f);
    }
    return error;
}

/* Enter an item's keys and checksum, or take them out. */
static int account(const struct archive_change *c,
                   struct archive_position p,
                   struct bytes keys,
                   bool adds)
{
    MDB_dbi index = c->file->databases[ARCHIVE_INDEX];
    MDB_dbi spans = c->file->databases[ARCHIVE_SPANS];
    uint64_t span = p.time_ms >> ARCHIVE_SPAN_BITS;
    uint64_t key;
    uint64_t sum;
    int error = read_number(c->txn, spans, span, &sum);

    for (uint64_t kind = htobe64(1); error == 0 && bytes_take_u64(&keys, &key);
         kind = 0) {
        struct archive_pair pair = {htobe64(key), htobe64(~archive_stamp(p))};
        MDB_val k = {sizeof(kind), &kind};
        MDB_val v = {sizeof(pair), &pair};

        error = adds ? mdb_put(c->txn, index, &k, &v, MDB_NODUPDATA)
                     : mdb_del(c->txn, index, &k, &v);
        error = error == MDB_KEYEXIST || error == MDB_NOTFOUND ? 0 : error;
    }
    sum = adds ? sum + p.checksum : sum - p.checksum;
    return error ? error : put_number(c->txn, spans, span, sum);
}

static int add_item(const struct archive_change *c, struct bytes item)
{
    CLEANUP(buffer_done) struct buffer keys = {.cap = SIZE_MAX / 4};
    const struct archive_position p = {c->file->options.describe(item, &keys),
                                       hash_checksum(item)};
    MDB_dbi items = c->file->databases[ARCHIVE_ITEMS];
    struct archive_pair key = archive_key(p);
    MDB_val k = {sizeof(key), &key};
    MDB_val v;
    bool is_new = mdb_get(c->txn, items, &k, &v) == MDB_NOTFOUND;
    int error;

    if (p.time_ms <= c->file->examined.time_ms) {
        c->file->examined = (struct archive_position){p.time_ms, 0};
    }
    /* The stored copy may be damaged, so it is written in any case. */
    v = (MDB_val){item.len, NULL};
    error = mdb_put(c->txn, items, &k, &v, MDB_RESERVE);
    if (error != 0) {
        return error;
    }
    memcpy(v.mv_data, item.data, item.len);
    return is_new ? account(c, p, buffer_view(&keys), true) : 0;
}

static int add_items(struct archive_change *c)
{
    struct bytes rest = c->items;
    struct bytes item;
    int error = 0;

    while (error == 0 && rest.len > 0) {
        error = bytes_take_blob(&rest, &item) && item.len > 0 &&
                        item.len <= ARCHIVE_ITEM_BYTES_MAX
                    ? add_item(c, item)
                    : EBADMSG;
    }
    return error;
}

static int forget_items(struct archive_change *c)
{
    const struct archive_file *f = c->file;
    MDB_dbi meta = f->databases[ARCHIVE_META];
    MDB_cursor *cursor = NULL; /* the transaction frees it */
    uint64_t ms;
    int error = read_number(c->txn, meta, ARCHIVE_META_FORGOTTEN, &ms);
    const uint64_t stored_ms = ms;
    MDB_val v;

    if (error == 0) {
        error = mdb_cursor_open(c->txn, f->databases[ARCHIVE_ITEMS], &cursor);
    }
    c->count = 0;
    c->examined = f->examined;
    for (size_t bytes = 0; error == 0 && bytes < FORGET_BYTES; c->count++) {
        CLEANUP(buffer_done) struct buffer keys = {.cap = SIZE_MAX / 4};
        struct archive_pair from = archive_key(c->examined);
        MDB_val k = {sizeof(from), &from};
        struct archive_position p;

        error = mdb_cursor_get(cursor, &k, &v, MDB_SET_RANGE);
        if (error != 0 || position_of_key(k).time_ms >= c->before_ms) {
            break;
        }
        c->examined = p = position_of_key(k);
        c->examined.time_ms += ++c->examined.checksum == 0;
        bytes += v.mv_size;
        if (c->keeps != NULL &&
            c->keeps(c->context, bytes_of(v.mv_data, v.mv_size))) {
            continue;
        }
        (void)f->options.describe(bytes_of(v.mv_data, v.mv_size), &keys);
        ms = larger(ms, p.time_ms + 1);
        error = mdb_cursor_del(cursor, 0);
        error = error ? error : account(c, p, buffer_view(&keys), false);
    }
    error = error == MDB_NOTFOUND ? 0 : error;
    return error != 0 || ms == stored_ms
               ? error
               : put_number(c->txn, meta, ARCHIVE_META_FORGOTTEN, ms);
}

static bool has_room(const struct archive_file *f, uint64_t bytes)
{
    struct statvfs disk;

    return statvfs(f->dir, &disk) != 0 ||
           (uint64_t)disk.f_bavail * disk.f_frsize >= bytes + RESERVE_BYTES;
}

/* The map bounds the file. */
static int grow(struct archive_file *f)
{
    MDB_envinfo info;
    int error = mdb_env_info(f->env, &info);
    size_t bytes = smaller(info.me_mapsize, (size_t)16 << 20);

    if (error != 0 || !has_room(f, bytes)) {
        return error ? error : ENOSPC;
    }
    pthread_rwlock_wrlock(&f->lock);
    f->broken = mdb_env_set_mapsize(f->env, info.me_mapsize + bytes);
    pthread_rwlock_unlock(&f->lock);
    return f->broken;
}

static int failed(const struct archive_file *f,
                  const char *what,
                  int error,
                  struct why *why)
{
    if (error == MDB_VERSION_MISMATCH) {
        return why_set(
            why, RC_UNSUPPORTED, "'%s' is from a newer release", f->path);
    }
    return why_set(why,
                   error == ENOSPC    ? RC_NO_SPACE
                   : error == EBADMSG ? RC_MALFORMED
                                      : RC_IO,
                   error < 0 && error != MDB_READERS_FULL
                       ? "cannot %s '%s': %s; " LOG_TRAP_ARCHIVE_REMEDY
                       : "cannot %s '%s': %s",
                   what,
                   f->path,
                   mdb_strerror(error));
}

/* After some failed commits, LMDB refuses all use until it is opened again. */
static int reopen(struct archive_file *f)
{
    int error;

    pthread_rwlock_wrlock(&f->lock);
    close_env(f);
    f->broken = 0;
    error = is_absent(f) ? create(f) : 0;
    error = error ? error : load(f);
    f->broken = f->archive.bytes > 0 ? error : 0;
    pthread_rwlock_unlock(&f->lock);
    return error;
}

static int commit(struct archive_change *c,
                  int (*change)(struct archive_change *c),
                  struct why *why)
{
    struct archive_file *f = c->file;
    struct manifest *manifest = f->options.manifest;
    int error = f->env == NULL ? reopen(f) : 0;

    /* A killed backup would keep free pages from being used again. */
    error = error ? error : mdb_reader_check(f->env, NULL);
    while (error == 0) {
        c->txn = NULL;
        log_trap_archive(1);
        error = mdb_txn_begin(f->env, NULL, 0, &c->txn);
        error = error ? error : change(c);
        error = error || manifest == NULL ? error : put_manifest(c);
        error = error ? error : measure(f, c->txn);
        error = finish(c->txn, error);
        if (error == 0 && manifest != NULL) {
            manifest->writes[MANIFEST_ARCHIVE]++;
        }
        log_trap_archive(-1);
        if (error == 0) {
            return 0;
        }
        error = error == MDB_MAP_FULL ? grow(f) : error;
    }
    if (f->env != NULL) {
        MDB_txn *txn = NULL;
        int state = begin_txn(f, &txn);

        log_trap_archive(1);
        if (finish(txn, state ? state : measure(f, txn)) != 0) {
            (void)reopen(f); /* readers report it if this fails too */
        }
        log_trap_archive(-1);
    }
    return failed(f, "write", error, why);
}

static int add(struct archive *a, struct bytes items, struct why *why)
{
    struct archive_change c = {(struct archive_file *)a, .items = items};

    return items.len > 0 || a->bytes > 0 ? commit(&c, add_items, why) : 0;
}

static int forget(struct archive *a,
                  uint64_t before_ms,
                  archive_match *keeps,
                  void *context,
                  struct why *why)
{
    struct archive_change c = {(struct archive_file *)a,
                               .before_ms = before_ms,
                               .keeps = keeps,
                               .context = context};
    int rc = a->bytes > 0 ? commit(&c, forget_items, why) : 0;

    c.file->examined = rc == 0 ? c.examined : c.file->examined;
    return rc != 0 ? rc : c.count;
}

int archive_file_open(const struct archive_file_options *options,
                      struct archive **ret,
                      struct why *why)
{
    struct archive_file *f = alloc_zero(sizeof(*f));
    int len = snprintf(
        f->path, sizeof(f->path), "%s/%s", options->dir, options->name);
    int error = len < PATH_MAX ? 0 : ENAMETOOLONG;

    (void)snprintf(f->dir, sizeof(f->dir), "%s", options->dir);
    f->options = *options;
    f->archive.add = add;
    f->archive.forget = forget;
    f->archive.next_span = next_span;
    f->archive.read_span = read_span;
    f->archive.has = has;
    f->archive.search = search;
    f->archive.next_id = next_id;
    f->archive.summarize = summarize;
    f->archive.compare = compare;
    check(pthread_rwlock_init(&f->lock, NULL) == 0);
    if (error == 0 && !is_absent(f)) {
        error = load(f);
    }
    if (error != 0) {
        int rc = failed(f, "open", error, why);

        archive_file_close(&f->archive);
        return rc;
    }
    *ret = &f->archive;
    return 0;
}

void archive_file_close(struct archive *a)
{
    struct archive_file *f = (struct archive_file *)a;

    if (f != NULL) {
        close_env(f);
        pthread_rwlock_destroy(&f->lock);
        free(f);
    }
}
