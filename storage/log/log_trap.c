/* SPDX-License-Identifier: Apache-2.0 */
/* A table of readers that the node has replaced has no name any more, which a
 * signal handler can find out. */
#include "storage/log/log_trap.h"

#include "storage/log/log_state.h"

#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define SIGNAL_COUNT 4

struct trap {
    sigjmp_buf exit;
    int table_fd;
    struct trap *outer;
};

static const int signals[SIGNAL_COUNT] = {SIGSEGV, SIGBUS, SIGFPE, SIGABRT};
static struct sigaction handlers[SIGNAL_COUNT]; /* the previous ones */
static struct trap *volatile innermost;
static char directory[PATH_MAX]; /* empty: no handler is installed */
static _Thread_local volatile int in_archive;

static bool is_replaced(int table_fd)
{
    struct stat table;

    return table_fd >= 0 && fstat(table_fd, &table) == 0 && table.st_nlink == 0;
}

static void escape(void)
{
    if (innermost != NULL && !in_archive && is_replaced(innermost->table_fd)) {
        siglongjmp(innermost->exit, 1);
    }
}

static void report(bool is_certain)
{
    char line[PATH_MAX + 512];
    char *end =
        stpcpy(line,
               is_certain ? "weir: '"
                          : "weir: crashed, which may be a bug; if only this "
                            "directory causes it, and does so again, '");

    end = stpcpy(
        stpcpy(end, directory),
        in_archive ? "/erasures.mdb' is damaged; " LOG_TRAP_ARCHIVE_REMEDY "\n"
                   : "/data.mdb' is damaged; " LOG_TRAP_REMEDY "\n");
    (void)!write(STDERR_FILENO, line, (size_t)(end - line));
    if (is_certain) {
        _exit(1);
    }
}

/* LMDB prints the message and aborts if this returns. */
void log_trap_assertion(MDB_env *env, const char *message)
{
    (void)env;
    escape();
    if (directory[0] != '\0') {
        fprintf(stderr, "weir: %s\n", message);
        report(true);
    }
}

static void on_crash(int number, siginfo_t *info, void *context)
{
    (void)context;
    escape();
    if (info->si_code > 0 || info->si_pid == getpid()) {
        report(info->si_code > 0 && in_archive);
    }
    for (size_t n = 0; n < SIGNAL_COUNT; n++) {
        (void)sigaction(signals[n], &handlers[n], NULL);
    }
    /* A fault happens again by itself, but a signal that was sent does not. */
    if (info->si_code <= 0) {
        (void)raise(number);
    }
}

void log_trap_install(const char *dir)
{
    const struct sigaction action = {.sa_sigaction = on_crash,
                                     .sa_flags = SA_SIGINFO | SA_ONSTACK};

    for (size_t n = 0; directory[0] == '\0' && n < SIGNAL_COUNT; n++) {
        (void)sigaction(signals[n], &action, &handlers[n]);
    }
    (void)snprintf(directory, sizeof(directory), "%s", *dir ? dir : "/");
}

void log_trap_archive(int step)
{
    in_archive += step;
}

static enum log_trap_result run(struct trap *t,
                                log_trap_step *step,
                                void *context)
{
    if (sigsetjmp(t->exit, 1) != 0) {
        return LOG_TRAP_CRASHED;
    }
    innermost = t;
    step(context);
    return is_replaced(t->table_fd) ? LOG_TRAP_DETACHED : LOG_TRAP_ATTACHED;
}

enum log_trap_result log_trap(int table_fd, log_trap_step *step, void *context)
{
    struct trap t = {.table_fd = table_fd, .outer = innermost};
    enum log_trap_result result = run(&t, step, context);

    innermost = t.outer;
    return result;
}

enum log_trap_result log_trap_open(const char *dir,
                                   log_trap_step *step,
                                   void *context)
{
    enum log_trap_result result;
    char path[PATH_MAX];
    int fd;

    /* Closing any other kind of descriptor would release LMDB's locks. */
    (void)snprintf(path, sizeof(path), "%s/" LOG_TABLE_NAME, dir);
    fd = open(path, O_PATH | O_CLOEXEC);
    log_trap_install(dir);
    result = log_trap(fd, step, context);
    if (fd >= 0) {
        close(fd);
    }
    return result;
}
