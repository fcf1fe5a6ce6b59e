/* SPDX-License-Identifier: Apache-2.0 */
/* What a node for development has beside its log gives it away. */
#include "src/cli/log/log_dir.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "src/cli/log/backup_dir.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* More than LMDB's table of readers holds. */
#define FORKS_MAX 128

int log_dir_find(const char *dir, char *ret, struct why *why)
{
    int rc = file_join(dir, "dev/issuer", ret, why);

    if (rc != 0) {
        return rc;
    }
    if (file_exists(ret)) {
        return file_join(dir, "data", ret, why);
    }
    snprintf(ret, FILE_PATH_BYTES_MAX, "%s", dir);
    return 0;
}

/* Whether the node that last ran in `dir` had our process ID. A container's
 * node has the same one at each start, and could not start while we use it. */
static bool has_node_pid(const char *dir)
{
    CLEANUP(buffer_done) struct buffer text;
    char path[FILE_PATH_BYTES_MAX];
    char own[24];

    buffer_init(&text, sizeof(own));
    snprintf(own, sizeof(own), "%d\n", (int)getpid());
    return file_join(dir, "lock", path, NULL) == 0 &&
           file_read(path, &text, NULL) == 0 &&
           bytes_equal_text(buffer_view(&text), own);
}

/* A new process ID for a command. LMDB tells the readers of a log apart by
 * their IDs, and processes in different containers often have the same one.
 * The parent blocks the signals that it passes on, so that they also reach it
 * as process 1 of a container. */

/* As a shell reports a command that a signal has ended. */
#define SIGNALED_STATUS 128

static _Noreturn void follow(pid_t child, const sigset_t *signals)
{
    int status = 0;

    while (waitpid(child, &status, WNOHANG) == 0) {
        int number = sigwaitinfo(signals, NULL);

        if (number > 0 && number != SIGCHLD) {
            (void)kill(child, number);
        }
    }
    _exit(WIFEXITED(status) ? WEXITSTATUS(status)
                            : SIGNALED_STATUS + WTERMSIG(status));
}

/* Returns 0 in a child process, which continues the command. The parent passes
 * on signals and exits as the child does. Call it with one thread and no open
 * log. RC_IO: there is no child, and the caller is the same process. */
static int log_fork_continue(struct why *why)
{
    sigset_t signals;
    sigset_t before;
    pid_t child;
    int error;

    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    (void)signal(SIGCHLD, SIG_DFL); /* if ignored, the status would be lost */
    check(sigprocmask(SIG_BLOCK, &signals, &before) == 0);
    child = fork();
    error = errno;
    if (child > 0) {
        follow(child, &signals);
    }
    check(sigprocmask(SIG_SETMASK, &before, NULL) == 0);
    if (child < 0) {
        return why_set(why,
                       RC_IO,
                       "cannot start a process to read the log beside another "
                       "container: %s",
                       strerror(error));
    }
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
    return 0;
}

int log_dir_open(const char *dir, struct log **ret, struct why *why)
{
    const struct log_options options = {.dir = dir,
                                        .read_only = true,
                                        .windows_follow = true,
                                        .on_progress = log_dir_progress};

    for (int forks = 0; forks < FORKS_MAX; forks++) {
        int rc = has_node_pid(dir) ? RC_EXISTS : log_open(ret, &options, why);

        if (rc == RC_NOT_FOUND &&
            log_dir_check(dir, NULL, DATA_DIR_CHECK, why) != 0) {
            return RC_CORRUPT;
        }
        if (rc != RC_EXISTS) {
            return rc;
        }
        rc = log_fork_continue(why);
        if (rc != 0) {
            return rc;
        }
    }
    return log_open(ret, &options, why);
}

static void warn(const char *name, const char *fault)
{
    fprintf(stderr, "weir log: the file '%s' %s\n", name, fault);
}

int log_dir_check(const char *dir,
                  struct log *log,
                  enum data_dir_use use,
                  struct why *why)
{
    struct data_dir d = {.path = dir, .use = use, .warn = warn};

    d.is_backup = data_dir_has(&d, "SHA256SUMS") ||
                  data_dir_has(&d, BACKUP_DIR_UNFINISHED "/" BACKUP_DIR_LOG);
    return data_dir_check(&d, log, why);
}

void log_dir_print_checked(FILE *out, uint64_t good, uint64_t corrupt)
{
    fprintf(
        out, "%" PRIu64 " events good, %" PRIu64 " corrupt\n", good, corrupt);
}

void log_dir_progress(uint64_t done, uint64_t all, void *context)
{
    (void)context;
    fprintf(stderr,
            "weir log: read %" PRIu64 " of %" PRIu64 " events\n",
            done,
            all);
}
