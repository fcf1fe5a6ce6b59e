/* SPDX-License-Identifier: Apache-2.0 */
/* A child process to do what ends a process in. */
#ifndef TESTS_LIB_CHILD_H
#define TESTS_LIB_CHILD_H

#include "tests/lib/tap.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* How `body` ends, as waitpid() has it; its standard error goes to `ret_said`.
 */
static inline int child_status(void (*body)(void), char *ret_said, size_t size)
{
    int ends[2];
    int status = 0;
    size_t len = 0;
    ssize_t got;
    pid_t child;

    tap_equal(pipe(ends), 0);
    child = fork();
    if (child == 0) {
        struct rlimit no_core = {0};

        setrlimit(RLIMIT_CORE, &no_core);
        signal(SIGABRT, SIG_DFL);
        dup2(ends[1], STDERR_FILENO);
        body();
        _exit(0);
    }
    close(ends[1]);
    while ((got = read(ends[0], ret_said + len, size - 1 - len)) > 0) {
        len += (size_t)got;
    }
    ret_said[len] = '\0';
    close(ends[0]);
    tap_equal(waitpid(child, &status, 0), child);
    return status;
}

#endif
