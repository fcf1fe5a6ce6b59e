/* SPDX-License-Identifier: Apache-2.0 */
/* A new process ID for a command. LMDB tells the readers of a log apart by
 * their IDs, and processes in different containers often have the same one. */
#ifndef CLI_LOG_LOG_FORK_H
#define CLI_LOG_LOG_FORK_H

#include "base/why.h"

/* Returns 0 in a child process, which continues the command. The parent passes
 * on signals and exits as the child does. Call it with one thread and no open
 * log. RC_IO: there is no child, and the caller is the same process. */
int log_fork_continue(struct why *why);

#endif
