/* SPDX-License-Identifier: Apache-2.0 */
/* Whole small files: read with a limit, written so that a crash leaves the old
 * file or the new one, never half of either. Sentences name the file.
 *
 * The functions wait for the disk: they are for the start of a process and for
 * threads that may stand still, not for a loop with clients on it. */
#ifndef IO_OS_FILE_H
#define IO_OS_FILE_H

#include "base/buffer.h"
#include "base/why.h"

#define FILE_PATH_BYTES_MAX 4096

/* Append the whole file to `ret`, whose cap is the limit. RC_TOO_LARGE: it is
 * over that; RC_NOT_FOUND, RC_DENIED, RC_IO. What was read before it failed
 * stands in `ret`. */
[[nodiscard]] int file_read(const char *path,
                            struct buffer *ret,
                            struct why *why);

/* As file_read(), for every file that people write or copy: `ret` gets UTF-8
 * with LF line ends, however the file was saved (plain_text_decode()). The cap
 * applies to that text. RC_UNSUPPORTED: the file is not text. Use
 * plain_text_trim() on a file that holds one value, such as a secret. */
[[nodiscard]] int file_read_text(const char *path,
                                 struct buffer *ret,
                                 struct why *why);

/* The same from a descriptor, up to its end. Messages call it `name`. */
[[nodiscard]] int file_read_text_fd(int fd,
                                    const char *name,
                                    struct buffer *ret,
                                    struct why *why);

/* Whether a process has an exclusive flock() on the file. */
bool file_is_locked(const char *path);

/* Write a file of permissions `mode`, whatever the umask, in place of any older
 * one, and sync it and its directory. RC_NOT_FOUND (the directory), RC_DENIED,
 * RC_NO_SPACE, RC_IO, RC_TOO_LARGE (the path): the old file is there, or, if
 * only the directory could not be synced, the new one. */
[[nodiscard]] int file_write(const char *path,
                             unsigned mode,
                             struct bytes content,
                             struct why *why);

/* file_write() in steps: open a draft beside `path`, write to its descriptor,
 * and finish it. If `written` is false, finishing reports errno and deletes the
 * draft. */
struct file_draft {
    int fd; /* -1: it is not open */
    char path[FILE_PATH_BYTES_MAX];
};

[[nodiscard]] int file_draft_open(struct file_draft *d,
                                  const char *path,
                                  struct why *why);
[[nodiscard]] int file_draft_finish(struct file_draft *d,
                                    const char *path,
                                    unsigned mode,
                                    bool written,
                                    struct why *why);

/* As file_write(), but RC_EXISTS when there is such a file, which is kept. Of
 * two processes that make one at once, one does. */
[[nodiscard]] int file_create(const char *path,
                              unsigned mode,
                              struct bytes content,
                              struct why *why);

/* Remove what a crash has left of writes to the file `name`. No other process
 * may be writing it. */
[[nodiscard]] int file_remove_temporaries(const char *directory,
                                          const char *name,
                                          struct why *why);

/* Write all of `content` to a descriptor, without a sync. -1 sets errno. */
[[nodiscard]] int file_write_fd(int fd, struct bytes content);

/* Make a directory of mode 0700, unless there is one, which is left as it is.
 * Its parent must be there: RC_NOT_FOUND. RC_EXISTS: it is something else. */
[[nodiscard]] int file_make_directory(const char *path, struct why *why);

/* Have the names in a directory survive a crash. Errors as file_write(). */
[[nodiscard]] int file_sync_directory(const char *path, struct why *why);

/* What errno says of a call that failed, as a code and as the sentence "cannot
 * <what> '<path>': ...". */
int file_failed(struct why *why, const char *what, const char *path);

/* Whether the first line of `content` is `name` and a number above `known`. */
bool file_names_newer_version(struct bytes content,
                              const char *name,
                              uint64_t known);

/* RC_UNSUPPORTED, with the sentence for a file whose format version is newer
 * than this release reads. */
[[nodiscard]] int file_too_new(struct why *why, const char *path);

/* For CLEANUP(): close `*fd` unless it is negative. */
void file_close(int *fd);

bool file_exists(const char *path);

/* Whether it is there and any of these permission bits is set. */
bool file_permits(const char *path, unsigned bits);

/* "directory/name", ended by a NUL, into `ret` of FILE_PATH_BYTES_MAX.
 * RC_TOO_LARGE: it does not fit. */
[[nodiscard]] int file_join(const char *directory,
                            const char *name,
                            char *ret,
                            struct why *why);

#endif
