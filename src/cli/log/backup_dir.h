/* SPDX-License-Identifier: Apache-2.0 */
/* A backup is a directory with a copy of what a node keeps in its own, and with
 * SHA256SUMS, which is written last, so that what has none was never finished;
 * sha256sum(1) can check it as well.
 *
 * The file `format` holds the line "weir backup 1"; a backup without it has
 * version 1. SHA256SUMS does not list it, because releases that know no version
 * refuse a backup that lists an unknown file. A later version must list it. */
#ifndef CLI_LOG_BACKUP_DIR_H
#define CLI_LOG_BACKUP_DIR_H

#include "src/cli/log/backup_file.h"

/* What may stand in a backup: the log, which always does, then lists. */
#define BACKUP_DIR_LOG "data.mdb"
#define BACKUP_DIR_ERASURES "erasures" /* the last; see backup_erasures.h */
#define BACKUP_DIR_FILES 6
#define BACKUP_DIR_SECRET 3 /* this one and the next are secret */
extern const char *const backup_dir_names[BACKUP_DIR_FILES];

struct backup_dir_sums {
    bool there[BACKUP_DIR_FILES];
    uint8_t sum[BACKUP_DIR_FILES][BACKUP_FILE_SUM_BYTES];
};

/* RC_CORRUPT: it is no backup, or not whole. RC_UNSUPPORTED: a newer version.
 */
int backup_dir_read_sums(const char *path,
                         struct backup_dir_sums *ret,
                         struct why *why);
int backup_dir_write_sums(const char *path,
                          const struct backup_dir_sums *sums,
                          struct why *why);

/* A directory to be filled. */
struct backup_dir {
    const char *path; /* borrowed */
    bool restores;    /* set by the caller */
    bool made;
    int fd; /* locked by a restore */
};

/* Make it, mode 0700, or take one that is empty: RC_EXISTS when it is not.
 * A restore also takes what an interrupted one has left. Until it ends, the log
 * is a placeholder, with which no node starts. */
int backup_dir_begin(struct backup_dir *d, const char *path, struct why *why);

/* Where part of a log is made whole, before it takes its place. */
#define BACKUP_DIR_UNFINISHED "unfinished"

/* It is filled: leave nothing else there, and have it survive a crash; root
 * gives the files to whoever has the directory. Or it could not be: take back
 * all that was put there. `rc` says which, and is returned when it is an error.
 */
int backup_dir_end(struct backup_dir *d, int rc, struct why *why);

#endif
