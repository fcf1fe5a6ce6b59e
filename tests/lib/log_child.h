/* SPDX-License-Identifier: Apache-2.0 */
/* A log in a process of its own, which takes what it mounts, limits or locks
 * with it when it ends. There, require() stands for tap_check(). */
#ifndef TESTS_LIB_LOG_CHILD_H
#define TESTS_LIB_LOG_CHILD_H

#include "tests/lib/tap.h"

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOG_CHILD_LEFT_OUT 77

static inline void log_child_require_at(bool condition,
                                        int line,
                                        const char *text)
{
    if (!condition) {
        printf("# line %d: %s\n", line, text);
        fflush(stdout);
        _exit(1);
    }
}
#define require(condition) log_child_require_at(condition, __LINE__, #condition)

/* Run `body`. The case is skipped if it exits with LOG_CHILD_LEFT_OUT. */
static inline void log_child(void (*body)(const char *dir), const char *dir)
{
    int status = 0;
    pid_t child = fork();

    tap_check(child >= 0);
    if (child == 0) {
        body(dir);
        _exit(0);
    }
    tap_equal(waitpid(child, &status, 0), child);
    tap_check(WIFEXITED(status));
    if (WEXITSTATUS(status) == LOG_CHILD_LEFT_OUT) {
        tap_skip("no permission to mount");
    }
    tap_equal(WEXITSTATUS(status), 0);
}

#endif
