/* SPDX-License-Identifier: Apache-2.0 */
/* The checks open nothing, so they work without a free descriptor. */
#include "storage/log/log_watch.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/log/log_state.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONFIRM_PAUSE_US 500000

#define DATA_NAME "data.mdb"
#define ARCHIVE_NAME "erasures.mdb"
#define JOURNAL_NAME "journal"

/* A copy on another volume may have the same inode number. */
static uint64_t identity(const struct stat *file)
{
    return ((uint64_t)file->st_dev << 32) ^ file->st_ino;
}

/* 0: the descriptor is not open, or its volume has failed. */
static uint64_t identity_of_open(int fd)
{
    struct stat file;

    return fstat(fd, &file) == 0 ? identity(&file) : 0;
}

/* Other errors, such as ENOMEM or EACCES, say nothing about the file. A volume
 * with open files turns read-only only when it fails. */
static bool proves_loss(int error)
{
    return error == ENOENT || error == ENOTDIR || error == EIO ||
           error == EROFS || error == ESTALE || error == ENOTCONN;
}

/* What has happened to the file, or NULL. If `*known` is 0, the file need not
 * exist, and `*known` gets its identity. */
static const char *fault_of(const struct log *log,
                            const char *name,
                            uint64_t *known)
{
    AUTO_FREE char *path = log_directory_path(log, name);
    struct stat file;

    if (stat(path, &file) == 0) {
        *known = *known != 0 ? *known : identity(&file);
        if (*known != identity(&file) || file.st_size == 0) {
            return "it was replaced";
        }
        if (access(path, W_OK) == 0) {
            return NULL;
        }
    }
    return *known != 0 && proves_loss(errno) ? strerror(errno) : NULL;
}

/* An older copy that is written over data.mdb has the same inode. */
static bool went_back(struct log_watch *w, const struct log *log)
{
    MDB_envinfo info;

    mdb_env_info(log->env, &info);
    w->txn_id = larger(w->txn_id, info.me_last_txnid);
    return info.me_last_txnid < w->txn_id;
}

/* What has happened to the first file that is lost, or NULL. */
static const char *find_fault(struct log_watch *w,
                              const struct log *log,
                              const char **ret_name)
{
    uint64_t known = log->identity;
    const char *fault = fault_of(log, *ret_name = DATA_NAME, &known);

    if (fault == NULL && went_back(w, log)) {
        fault = "an older copy was written over it";
    }
    if (fault == NULL) {
        fault = fault_of(log, *ret_name = ARCHIVE_NAME, &w->archive);
    }
    if (fault == NULL && log->journal.fd >= 0) {
        known = identity_of_open(log->journal.fd);
        fault = fault_of(log, *ret_name = JOURNAL_NAME, &known);
    }
    return fault;
}

int log_watch_check(struct log_watch *w, struct log *log, struct why *why)
{
    const char *fault = NULL;
    const char *name;
    int fd;

    if (log->identity == 0 && mdb_env_get_fd(log->env, &fd) == 0) {
        log->identity = identity_of_open(fd);
    }
    if (find_fault(w, log, &name) != NULL) {
        (void)usleep(CONFIRM_PAUSE_US);
        fault = find_fault(w, log, &name);
    }
    if (fault == NULL) {
        return 0;
    }
    w->only_journal = strcmp(name, JOURNAL_NAME) == 0;
    return why_set(why, RC_IO, "cannot use '%s/%s': %s", log->dir, name, fault);
}

bool log_watch_is_displaced(const struct log *log)
{
    uint64_t known = log->identity;

    return known != 0 && fault_of(log, DATA_NAME, &known) != NULL;
}
