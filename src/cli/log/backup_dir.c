/* SPDX-License-Identifier: Apache-2.0 */
/* Only files that are known by name are read, written and removed. */
#include "src/cli/log/backup_dir.h"

#include "base/cleanup.h"
#include "src/io/cluster/cluster_issuers.h"
#include "src/io/cluster/cluster_table.h"
#include "src/io/cluster/registry_file.h"
#include "src/io/os/token_secret.h"
#include "src/node/erasure/erasure_archive.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define SUMS_NAME "SHA256SUMS"
#define FORMAT_NAME "format"
#define FORMAT_PREFIX "weir backup "
#define FORMAT_LINE FORMAT_PREFIX "1\n"
#define PLACEHOLDER "not restored yet\n"
#define NEW_LOG BACKUP_DIR_UNFINISHED "/" BACKUP_DIR_LOG
#define NEW_TABLE BACKUP_DIR_UNFINISHED "/lock.mdb"
#define SUMS_BYTES_MAX 4096
#define SUM_TEXT_LEN (2 * BACKUP_FILE_SUM_BYTES)

const char *const backup_dir_names[BACKUP_DIR_FILES] = {
    BACKUP_DIR_LOG,
    CLUSTER_TABLE_FILE,
    CLUSTER_ISSUERS_FILE,
    TOKEN_SECRET_FILE,
    REGISTRY_FILE_NAME,
    BACKUP_DIR_ERASURES,
};

/* What else a command writes, in the order in which it can be removed. A node
 * that is started on a placeholder creates the locks. */
static const char *const restored[] = {NEW_LOG,
                                       NEW_TABLE,
                                       BACKUP_DIR_UNFINISHED "/lock",
                                       BACKUP_DIR_UNFINISHED,
                                       ERASURE_ARCHIVE_NAME,
                                       ERASURE_ARCHIVE_NAME "-lock",
                                       ERASURE_ARCHIVE_NAME "-new",
                                       "lock",
                                       "lock.mdb",
                                       NULL};
static const char *const backed_up[] = {
    SUMS_NAME, FORMAT_NAME, "lock.mdb", NULL};

/* The sum of the file `name` in a line "<hex>  <name>", one of `text`. */
static bool find_sum(struct bytes text,
                     const char *name,
                     uint8_t ret[BACKUP_FILE_SUM_BYTES])
{
    char line[SUMS_BYTES_MAX];
    const char *found;

    snprintf(line, sizeof(line), "  %s\n", name);
    found = memmem(text.data, text.len, line, strlen(line));
    return found != NULL &&
           (size_t)(found - (const char *)text.data) >= SUM_TEXT_LEN &&
           sodium_hex2bin(ret,
                          BACKUP_FILE_SUM_BYTES,
                          found - SUM_TEXT_LEN,
                          SUM_TEXT_LEN,
                          NULL,
                          NULL,
                          NULL) == 0;
}

/* Whether each line is of a file that is known. */
static bool read_sums(struct bytes text, struct backup_dir_sums *ret)
{
    size_t lines = 0;

    for (size_t i = 0; i < text.len; i++) {
        lines += text.data[i] == '\n';
    }
    for (size_t i = 0; i < BACKUP_DIR_FILES; i++) {
        ret->there[i] = find_sum(text, backup_dir_names[i], ret->sum[i]);
        lines -= ret->there[i];
    }
    return ret->there[0] && lines == 0;
}

static int check_format(const char *dir, struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SUMS_BYTES_MAX};
    char path[FILE_PATH_BYTES_MAX];
    int rc = file_join(dir, FORMAT_NAME, path, why);

    if (rc != 0 || !file_exists(path)) {
        return rc;
    }
    rc = file_read(path, &text, why);
    if (rc != 0 || bytes_equal_text(buffer_view(&text), FORMAT_LINE)) {
        return rc;
    }
    if (file_names_newer_version(buffer_view(&text), FORMAT_PREFIX, 1)) {
        return file_too_new(why, path);
    }
    return why_set(why,
                   RC_CORRUPT,
                   "'%s' is damaged: it should contain the line '" FORMAT_PREFIX
                   "1'",
                   path);
}

static int write_format(const char *dir, struct why *why)
{
    char path[FILE_PATH_BYTES_MAX];
    int rc = file_join(dir, FORMAT_NAME, path, why);

    return rc != 0 ? rc : file_write(path, 0600, bytes_text(FORMAT_LINE), why);
}

int backup_dir_read_sums(const char *path,
                         struct backup_dir_sums *ret,
                         struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SUMS_BYTES_MAX};
    char sums[FILE_PATH_BYTES_MAX];
    int rc = file_join(path, SUMS_NAME, sums, why);

    if (rc == 0) {
        rc = check_format(path, why);
    }
    if (rc == 0) {
        rc = file_read(sums, &text, why);
    }
    if (rc == RC_NOT_FOUND ||
        (rc == 0 && !read_sums(buffer_view(&text), ret))) {
        rc = why_set(why,
                     RC_CORRUPT,
                     "'%s' is not a complete backup: 'weir log backup' writes "
                     "a " SUMS_NAME
                     " file that lists all other files when it finishes",
                     path);
    }
    return rc;
}

int backup_dir_write_sums(const char *path,
                          const struct backup_dir_sums *sums,
                          struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SUMS_BYTES_MAX};
    char to[FILE_PATH_BYTES_MAX];
    int rc = file_join(path, SUMS_NAME, to, why);

    for (size_t i = 0; i < BACKUP_DIR_FILES; i++) {
        char hex[SUM_TEXT_LEN + 1];

        if (sums->there[i]) {
            sodium_bin2hex(
                hex, sizeof(hex), sums->sum[i], BACKUP_FILE_SUM_BYTES);
            buffer_printf(&text, "%s  %s\n", hex, backup_dir_names[i]);
        }
    }
    if (rc == 0) {
        rc = write_format(path, why);
    }
    return rc != 0 ? rc : file_write(to, 0600, buffer_view(&text), why);
}

/* The n-th name that the command may write, or NULL. The log is the first. */
static const char *own_name(const struct backup_dir *d, size_t n)
{
    if (n < BACKUP_DIR_FILES) {
        return backup_dir_names[n];
    }
    n -= BACKUP_DIR_FILES;
    return d->restores ? restored[n] : backed_up[n];
}

/* A new disk has lost+found, and a placeholder begins as a temporary file. */
static bool is_empty(const struct backup_dir *d, bool interrupted)
{
    DIR *dir = opendir(d->path);
    const struct dirent *entry;
    bool empty = true;

    while (dir != NULL && empty && (entry = readdir(dir)) != NULL) {
        empty = strcmp(entry->d_name, ".") == 0 ||
                strcmp(entry->d_name, "..") == 0 ||
                strcmp(entry->d_name, "lost+found") == 0 ||
                (d->restores &&
                 fnmatch(BACKUP_DIR_LOG ".tmp-??????", entry->d_name, 0) == 0);
        for (size_t n = 0; interrupted && own_name(d, n) != NULL; n++) {
            empty |= strcmp(entry->d_name, own_name(d, n)) == 0;
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return dir != NULL && empty;
}

static void remove_from(const struct backup_dir *d, const char *name)
{
    if (unlinkat(d->fd, name, 0) != 0) {
        (void)unlinkat(d->fd, name, AT_REMOVEDIR);
    }
}

static void remove_all_but_log(const struct backup_dir *d)
{
    for (size_t n = 1; own_name(d, n) != NULL; n++) {
        remove_from(d, own_name(d, n));
    }
}

/* What root puts into somebody's directory is for them. */
static int give(const struct backup_dir *d, struct why *why)
{
    struct stat owner;

    if (fstat(d->fd, &owner) != 0) {
        return file_failed(why, "use", d->path);
    }
    for (size_t n = 0; owner.st_uid != geteuid() && own_name(d, n); n++) {
        if (fchownat(d->fd,
                     own_name(d, n),
                     owner.st_uid,
                     owner.st_gid,
                     AT_SYMLINK_NOFOLLOW) != 0 &&
            errno != ENOENT) {
            return file_failed(why, "change the owner of files in", d->path);
        }
    }
    return 0;
}

int backup_dir_begin(struct backup_dir *d, const char *path, struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = sizeof(PLACEHOLDER)};
    char log[FILE_PATH_BYTES_MAX];
    struct stat inner;
    bool interrupted;
    int rc = file_join(path, BACKUP_DIR_LOG, log, why);

    d->path = path;
    d->made = rc == 0 && mkdir(path, 0700) == 0;
    if (rc != 0 || (!d->made && errno != EEXIST)) {
        return rc != 0 ? rc : file_failed(why, "create directory", path);
    }
    d->fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    interrupted =
        d->restores && flock(d->fd, LOCK_EX | LOCK_NB) == 0 &&
        file_read(log, &text, NULL) == 0 &&
        bytes_equal_text(buffer_view(&text), PLACEHOLDER) &&
        (fstatat(d->fd, BACKUP_DIR_UNFINISHED, &inner, AT_SYMLINK_NOFOLLOW) !=
             0 ||
         S_ISDIR(inner.st_mode));
    if (!is_empty(d, interrupted)) {
        rc = why_set(
            why, RC_EXISTS, "'%s' must be a new or empty directory", path);
    } else if (interrupted) {
        remove_all_but_log(d);
    } else if (d->restores) {
        rc = file_create(log, 0600, bytes_text(PLACEHOLDER), why);
    }
    if (rc == RC_EXISTS) {
        file_close(&d->fd);
        return rc;
    }
    rc = rc != 0 ? rc : file_remove_temporaries(path, BACKUP_DIR_LOG, why);
    rc = rc != 0 ? rc : give(d, why);
    return rc == 0 ? 0 : backup_dir_end(d, rc, why);
}

/* Its names, and its own in what it stands in. */
static int sync_names(const struct backup_dir *d, struct why *why)
{
    char parent[FILE_PATH_BYTES_MAX];
    int rc = file_sync_directory(d->path, why);

    if (rc != 0 || !d->made) {
        return rc;
    }
    rc = file_join(d->path, "..", parent, why);
    return rc != 0 ? rc : file_sync_directory(parent, why);
}

/* No power cut may leave a restored log without the registry. Its lock.mdb
 * stays, because the volume may be full when the node starts. */
int backup_dir_end(struct backup_dir *d, int rc, struct why *why)
{
    remove_from(d, "lock.mdb");
    remove_from(d, BACKUP_DIR_UNFINISHED "/lock");
    rc = rc != 0 ? rc : give(d, why);
    if (rc == 0 && d->restores &&
        (renameat(d->fd, NEW_TABLE, d->fd, "lock.mdb") != 0 ||
         fsync(d->fd) != 0 ||
         renameat(d->fd, NEW_LOG, d->fd, BACKUP_DIR_LOG) != 0)) {
        rc = file_failed(why, "write", d->path);
    }
    remove_from(d, BACKUP_DIR_UNFINISHED);
    rc = rc != 0 ? rc : sync_names(d, why);
    if (rc != 0) {
        remove_all_but_log(d);
        remove_from(d, BACKUP_DIR_LOG);
    }
    if (rc != 0 && d->made) {
        (void)rmdir(d->path);
    }
    file_close(&d->fd);
    return rc;
}
