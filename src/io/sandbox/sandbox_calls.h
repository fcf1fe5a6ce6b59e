/* SPDX-License-Identifier: Apache-2.0 */
/* seccomp: which system calls this thread, and all that it starts, may make.
 * Others fail with ENOSYS, after which libraries try an older one. */
#ifndef IO_SANDBOX_SANDBOX_CALLS_H
#define IO_SANDBOX_SANDBOX_CALLS_H

/* RC_UNSUPPORTED: the kernel cannot. */
int sandbox_calls(void);

#endif
