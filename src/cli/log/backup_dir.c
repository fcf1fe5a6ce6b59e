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
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define SUMS_NAME "SHA256SUMS"
#define FORMAT_NAME "format"
#define FORMAT_PREFIX "weir backup "
#define FORMAT_LINE FORMAT_PREFIX "1\n"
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

/* The other files of a finished backup or data directory. */
static const char *const others[] = {SUMS_NAME,
                                     FORMAT_NAME,
                                     ERASURE_ARCHIVE_NAME,
                                     (ERASURE_ARCHIVE_NAME "-lock")};

/* What else stands in a directory until it is finished, in the order in which
 * it can be removed. */
static const char *const temporary[] = {
    BACKUP_DIR_UNFINISHED "/" BACKUP_DIR_LOG,
    BACKUP_DIR_UNFINISHED "/lock.mdb",
    BACKUP_DIR_UNFINISHED "/lock",
    BACKUP_DIR_UNFINISHED,
    "lock.mdb",
    ERASURE_ARCHIVE_NAME "-new",
};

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
    CLEANUP(buffer_done) struct buffer text;
    char sums[FILE_PATH_BYTES_MAX];
    int rc = file_join(path, SUMS_NAME, sums, why);

    buffer_init(&text, SUMS_BYTES_MAX);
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
    CLEANUP(buffer_done) struct buffer text;
    char to[FILE_PATH_BYTES_MAX];
    int rc = file_join(path, SUMS_NAME, to, why);

    buffer_init(&text, SUMS_BYTES_MAX);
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

/* A new disk has a directory for what is found on it. */
static bool is_empty(const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *entry;
    bool empty = true;

    while (dir != NULL && empty && (entry = readdir(dir)) != NULL) {
        empty = strcmp(entry->d_name, ".") == 0 ||
                strcmp(entry->d_name, "..") == 0 ||
                strcmp(entry->d_name, "lost+found") == 0;
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return dir != NULL && empty;
}

int backup_dir_begin(struct backup_dir *d, const char *path, struct why *why)
{
    d->path = path;
    d->made = mkdir(path, 0700) == 0;
    if (!d->made && errno != EEXIST) {
        return file_failed(why, "create directory", path);
    }
    if (!d->made && !is_empty(path)) {
        return why_set(
            why, RC_EXISTS, "'%s' must be a new or empty directory", path);
    }
    return 0;
}

static void remove_from(const struct backup_dir *d, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];

    if (file_join(d->path, name, path, NULL) == 0) {
        (void)remove(path);
    }
}

static void take_back(const struct backup_dir *d)
{
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        remove_from(d, others[i]);
    }
    for (size_t i = BACKUP_DIR_FILES; i-- > 0;) {
        remove_from(d, backup_dir_names[i]);
    }
    if (d->made) {
        (void)rmdir(d->path);
    }
}

/* What root puts into somebody's directory is for them. */
static int give(const struct backup_dir *d, struct why *why)
{
    const size_t count = BACKUP_DIR_FILES + sizeof(others) / sizeof(others[0]);
    struct stat owner;

    if (stat(d->path, &owner) != 0) {
        return file_failed(why, "use", d->path);
    }
    for (size_t i = 0; owner.st_uid != geteuid() && i < count; i++) {
        const char *name = i < BACKUP_DIR_FILES ? backup_dir_names[i]
                                                : others[i - BACKUP_DIR_FILES];
        char path[FILE_PATH_BYTES_MAX];
        int rc = file_join(d->path, name, path, why);

        if (rc != 0) {
            return rc;
        }
        if (chown(path, owner.st_uid, owner.st_gid) != 0 && errno != ENOENT) {
            return file_failed(why, "change the owner of", path);
        }
    }
    return 0;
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

int backup_dir_end(struct backup_dir *d, int rc, struct why *why)
{
    for (size_t i = 0; i < sizeof(temporary) / sizeof(temporary[0]); i++) {
        remove_from(d, temporary[i]);
    }
    if (rc == 0) {
        rc = give(d, why);
    }
    if (rc == 0) {
        rc = sync_names(d, why);
    }
    if (rc != 0) {
        take_back(d);
    }
    return rc;
}
