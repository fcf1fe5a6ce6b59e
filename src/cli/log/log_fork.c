/* SPDX-License-Identifier: Apache-2.0 */
/* The parent blocks the signals that it passes on, so that they also reach it
 * as process 1 of a container. */
#include "src/cli/log/log_fork.h"

#include "base/check.h"
#include "base/rc.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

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

int log_fork_continue(struct why *why)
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
