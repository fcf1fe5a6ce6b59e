/* SPDX-License-Identifier: Apache-2.0 */
/* Landlock: which files this thread, and all that it starts, may open. */
#ifndef IO_SANDBOX_SANDBOX_FILES_H
#define IO_SANDBOX_SANDBOX_FILES_H

#include "base/texts.h"
#include "base/why.h"

/* Write only in the data directory and beside the audit log, which may be NULL.
 * If `readable` is given, read only those, `program` (may be NULL), and the
 * system's libraries and what they need. RC_UNSUPPORTED: the kernel cannot; or,
 * with a sentence, what is wrong with one of `readable`. */
int sandbox_files(const struct texts *readable,
                  const char *data_dir,
                  const char *audit_file,
                  const char *program,
                  struct why *why);

#endif
