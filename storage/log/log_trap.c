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

#define SIGNAL_COUNT 3

struct trap {
    sigjmp_buf exit;
    int table_fd;
    struct trap *outer;
};

static const int signals[SIGNAL_COUNT] = {SIGSEGV, SIGBUS, SIGABRT};
static struct sigaction handlers[SIGNAL_COUNT]; /* before the first trap */
static struct trap *volatile innermost;

static bool is_replaced(int table_fd)
{
    struct stat table;

    return table_fd >= 0 && fstat(table_fd, &table) == 0 && table.st_nlink == 0;
}

void log_trap_escape(void)
{
    if (innermost != NULL && is_replaced(innermost->table_fd)) {
        siglongjmp(innermost->exit, 1);
    }
}

static void restore_handlers(void)
{
    for (size_t n = 0; n < SIGNAL_COUNT; n++) {
        (void)sigaction(signals[n], &handlers[n], NULL);
    }
}

static void on_crash(int number, siginfo_t *info, void *context)
{
    (void)context;
    log_trap_escape();

    /* A fault happens again by itself, but a signal that was sent does not. */
    restore_handlers();
    if (info->si_code <= 0) {
        (void)raise(number);
    }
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
    const struct sigaction action = {.sa_sigaction = on_crash,
                                     .sa_flags = SA_SIGINFO};
    struct trap t = {.table_fd = table_fd, .outer = innermost};
    enum log_trap_result result;

    for (size_t n = 0; t.outer == NULL && n < SIGNAL_COUNT; n++) {
        (void)sigaction(signals[n], &action, &handlers[n]);
    }
    result = run(&t, step, context);
    innermost = t.outer;
    if (t.outer == NULL) {
        restore_handlers();
    }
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
    result = log_trap(fd, step, context);
    if (fd >= 0) {
        close(fd);
    }
    return result;
}
