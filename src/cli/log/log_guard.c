/* SPDX-License-Identifier: Apache-2.0 */
/* The signal handler may not allocate or format, so its texts are prepared. */
#include "src/cli/log/log_guard.h"

#include "src/cli/log/backup_dir.h"
#include "src/io/os/file.h"
#include "storage/log/log.h"

#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static struct {
    char table[FILE_PATH_BYTES_MAX];
    ino_t inode; /* of `table` before the log was opened; 0: it had none */
    char message[FILE_PATH_BYTES_MAX + WHY_BYTES_MAX];
    char copy[FILE_PATH_BYTES_MAX];
    const char *made;
    struct sigaction before[NSIG];
    bool installed;
} guard;

static ino_t table_inode(void)
{
    struct stat file;

    return stat(guard.table, &file) == 0 ? file.st_ino : 0;
}

static void on_crash(int number, siginfo_t *info, void *context)
{
    (void)context;
    if (guard.inode != 0 && table_inode() != guard.inode) {
        (void)unlink(guard.copy);
        if (guard.made != NULL) {
            (void)rmdir(guard.made);
        }
        (void)!write(STDERR_FILENO, guard.message, strlen(guard.message));
        _exit(1);
    }
    /* A fault happens again by itself, but a signal that was sent does not. */
    (void)sigaction(number, &guard.before[number], NULL);
    if (info->si_code <= 0) {
        (void)raise(number);
    }
}

void log_guard_watch(const char *dir)
{
    static const int signals[] = {SIGSEGV, SIGBUS, SIGABRT};
    const struct sigaction action = {.sa_sigaction = on_crash,
                                     .sa_flags = SA_SIGINFO};

    guard.inode =
        file_join(dir, "lock.mdb", guard.table, NULL) == 0 ? table_inode() : 0;
    snprintf(guard.message,
             sizeof(guard.message),
             "weir log: " LOG_DETACHED_FORMAT "\n",
             dir);
    for (size_t i = 0;
         !guard.installed && i < sizeof(signals) / sizeof(signals[0]);
         i++) {
        (void)sigaction(signals[i], &action, &guard.before[signals[i]]);
    }
    guard.installed = true;
}

void log_guard_backup(const char *path, const char *made)
{
    if (file_join(path, BACKUP_DIR_LOG, guard.copy, NULL) != 0) {
        guard.copy[0] = '\0';
    }
    guard.made = made;
}
