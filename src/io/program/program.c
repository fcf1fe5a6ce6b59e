/* SPDX-License-Identifier: Apache-2.0 */
/* posix_spawn(), since uv_spawn() forks, which stops a large node for long. */
#include "src/io/program/program.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/texts.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static bool find_beside(const char *name, char ret[FILE_PATH_BYTES_MAX])
{
    char own[FILE_PATH_BYTES_MAX] = "";
    char *slash = readlink("/proc/self/exe", own, sizeof(own) - 1) > 0
                      ? strrchr(own, '/')
                      : NULL;

    if (slash == NULL) {
        return false;
    }
    *slash = '\0';
    return file_join(own, name, ret, NULL) == 0 && file_exists(ret);
}

static bool is_executable(const char *path)
{
    return faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) == 0;
}

bool program_find(const char *name, char ret[FILE_PATH_BYTES_MAX])
{
    const char *path = getenv("PATH");
    struct bytes rest = bytes_text(path != NULL ? path : "/bin:/usr/bin");
    struct bytes item;

    if (find_beside(name, ret)) {
        return is_executable(ret);
    }
    while (bytes_split(&rest, ':', &item)) {
        AUTO_FREE char *directory =
            texts_string(item.len > 0 ? item : bytes_text("."));

        if (file_join(directory, name, ret, NULL) == 0 && is_executable(ret)) {
            return true;
        }
    }
    (void)snprintf(ret, FILE_PATH_BYTES_MAX, "%s", name);
    return false;
}

int program_start(const char *name,
                  char *const *arguments,
                  pid_t *ret_pid,
                  int *ret_fd)
{
    posix_spawn_file_actions_t actions;
    char path[FILE_PATH_BYTES_MAX];
    char *words[PROGRAM_ARGUMENTS_MAX + 2] = {path};
    int fds[2];
    int error;

    for (size_t i = 0; arguments[i] != NULL; i++) {
        check(i < PROGRAM_ARGUMENTS_MAX);
        words[i + 1] = arguments[i];
    }
    (void)program_find(name, path);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0) {
        return errno;
    }
    check(
        posix_spawn_file_actions_init(&actions) == 0 &&
        posix_spawn_file_actions_adddup2(&actions, fds[1], STDIN_FILENO) == 0 &&
        posix_spawn_file_actions_adddup2(&actions, fds[1], STDOUT_FILENO) ==
            0 &&
        posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1) ==
            0);
    error =
        posix_spawnp(ret_pid, path, &actions, NULL, words, (char *[]){NULL});
    posix_spawn_file_actions_destroy(&actions);
    close(fds[1]);
    if (error != 0) {
        close(fds[0]);
        return error;
    }
    *ret_fd = fds[0];
    return 0;
}

void program_end(pid_t pid)
{
    (void)kill(pid, SIGKILL);
    (void)TEMP_FAILURE_RETRY(waitpid(pid, NULL, 0));
}
