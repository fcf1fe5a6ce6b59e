/* SPDX-License-Identifier: Apache-2.0 */
/* Landlock: which files this thread, and all that it starts, may open. */
#ifndef IO_SANDBOX_SANDBOX_FILES_H
#define IO_SANDBOX_SANDBOX_FILES_H

#include "base/texts.h"
#include "base/why.h"
#include "src/io/sandbox/sandbox.h"

/* Write only in the data directory and beside the audit log. If `readable` is
 * given, read only those, the programs and files of `needs`, and the system's
 * libraries and what they need. RC_UNSUPPORTED: the kernel cannot; or, with a
 * sentence, what is wrong with one of `readable`. */
int sandbox_files(const struct texts *readable,
                  const struct sandbox_needs *needs,
                  struct why *why);

#endif
