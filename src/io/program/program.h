/* SPDX-License-Identifier: Apache-2.0 */
/* The optional programs that a node starts as children. A child has a socket as
 * its standard input and output, and shares only standard error with the node:
 * no other descriptor, and no environment. */
#ifndef IO_PROGRAM_PROGRAM_H
#define IO_PROGRAM_PROGRAM_H

#include "src/io/os/file.h"

#include <sys/types.h>

/* Looks beside weir, then in PATH. Returns whether it found an executable;
 * `ret` is the path that program_start() would try. */
bool program_find(const char *name, char ret[FILE_PATH_BYTES_MAX]);

/* `arguments` has at most PROGRAM_ARGUMENTS_MAX entries before its NULL.
 * Returns 0 or an errno, which is ENOENT if the program is not installed. */
#define PROGRAM_ARGUMENTS_MAX 2
int program_start(const char *name,
                  char *const *arguments,
                  pid_t *ret_pid,
                  int *ret_fd);

/* Kills the child and waits for it. */
void program_end(pid_t pid);

#endif
