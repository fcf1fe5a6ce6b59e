/* SPDX-License-Identifier: Apache-2.0 */
/* A backup has the archive of erasures as the file BACKUP_DIR_ERASURES, in the
 * form of registry_file.h with a list of items in each piece. It has no index,
 * and the node's file is read in short transactions.
 *
 * Copy it after the registry, from which erasures move there, and before the
 * log, in which the events of archived erasures must be blank. */
#ifndef CLI_LOG_BACKUP_ERASURES_H
#define CLI_LOG_BACKUP_ERASURES_H

#include "base/bytes.h"
#include "base/why.h"

/* Pass that file for the data directory `dir` to `each`, in parts. */
int backup_erasures_read(const char *dir,
                         int (*each)(void *context, struct bytes, struct why *),
                         void *context,
                         struct why *why);

/* Run archive_file_verify() on the archive in `dir`, if there is one. */
int backup_erasures_verify(const char *dir, struct why *why);

/* If `dir` has that file, replace it with an archive. */
int backup_erasures_restore(const char *dir, struct why *why);

#endif
