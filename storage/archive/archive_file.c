/* SPDX-License-Identifier: Apache-2.0 */
/* The file gets its name only when it is complete, because LMDB cannot open one
 * whose creation a power cut has interrupted. */
#include "storage/archive/archive_file.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/archive/archive_read.h"
#include "storage/log/log_state.h"
#include "storage/log/log_trap.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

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
    int error = archive_read_number(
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
            larger(f->archive.newest_ms, archive_read_position(key).time_ms);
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
        error =
            flags == MDB_CREATE
                ? put_number(txn, *meta, ARCHIVE_META_FORMAT, format)
                : archive_read_number(txn, *meta, ARCHIVE_META_FORMAT, &format);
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
    error = error ? error : archive_read_begin(f, &txn);
    error = error ? error : open_databases(f, txn, 0);
    error = error ? error : archive_read_manifest(f, txn);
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
    int error = archive_read_number(c->txn, spans, span, &sum);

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
    int error = archive_read_number(c->txn, meta, ARCHIVE_META_FORGOTTEN, &ms);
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
        if (error != 0 || archive_read_position(k).time_ms >= c->before_ms) {
            break;
        }
        c->examined = p = archive_read_position(k);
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
        int state = archive_read_begin(f, &txn);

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
    archive_read_init(&f->archive);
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
