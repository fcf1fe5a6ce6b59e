/* SPDX-License-Identifier: Apache-2.0 */
/* A file that the node holds open keeps its inode from being reused. */
#include "storage/log/log_watch.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/log/log_state.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

/* From the index RENEWED on, the node itself replaces the files. */
enum { DATA = 1, JOURNAL, RENEWED = 8 };
/* clang-format off */
static const char *const names[LOG_WATCH_FILES] = {
    "", "data.mdb", "journal", "lock", "retries", "token_secret",
    "erasures.mdb", "erasures.mdb-lock",
    LOG_TABLE_NAME, "resume", "members", "issuers"};
/* clang-format on */

/* An older copy that is written over data.mdb has the same inode. */
static bool went_back(struct log_watch *w, struct log *log)
{
    MDB_envinfo info;

    pthread_rwlock_rdlock(&log->map_lock);
    mdb_env_info(log->env, &info);
    pthread_rwlock_unlock(&log->map_lock);
    w->txn_id = larger(w->txn_id, info.me_last_txnid);
    return info.me_last_txnid < w->txn_id;
}

int log_watch_check(struct log_watch *w, struct log *log, struct why *why)
{
    for (size_t n = 0; n < LOG_WATCH_FILES; n++) {
        AUTO_FREE char *path = log_directory_path(log, names[n]);
        uint64_t known = n == JOURNAL ? log->journal_inode : w->inodes[n];
        const char *fault = "it was replaced";
        struct stat file;

        if (stat(path, &file) != 0 || access(path, W_OK) != 0) {
            fault = strerror(errno);
        } else if ((known == 0 || known == file.st_ino || n >= RENEWED) &&
                   (n != DATA || (file.st_size > 0 && !went_back(w, log)))) {
            w->inodes[n] = file.st_ino;
            continue;
        }
        if (known != 0 && (n != JOURNAL || known == log->journal_inode)) {
            log->suspended = true;
            return why_set(why, RC_DENIED, "cannot use '%s': %s", path, fault);
        }
    }
    log->suspended = false;
    return 0;
}
