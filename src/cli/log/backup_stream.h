/* SPDX-License-Identifier: Apache-2.0 */
/* A backup on standard output or input. The line "weir backup stream 1" is
 * followed by frames:
 *
 *     u8   kind: enum backup_frame or enum log_part
 *     u32  length of the content, at most 16 MB
 *          content
 *     u64  hash_seeded() of these three, seeded with the previous frame's hash
 *          or 0
 *
 * Integers are little-endian. The hashes expose damaged, missing and reordered
 * frames, but not tampering. Only a complete backup ends with BACKUP_END. */
#ifndef CLI_LOG_BACKUP_STREAM_H
#define CLI_LOG_BACKUP_STREAM_H

#include "base/buffer.h"
#include "base/why.h"

enum backup_frame {
    BACKUP_FILE = 'F', /* begins a file: one of backup_dir_names */
    BACKUP_DATA = 'D', /* the next bytes of that file */
    BACKUP_END = 'E',
};

struct backup_stream {
    struct buffer frame;
    uint64_t hash;
    uint64_t offset; /* of the next byte to read */
};

void backup_stream_done(struct backup_stream *s); /* accepts a zeroed one */

/* Writing. Errors as file_failed(). */

int backup_stream_begin(struct backup_stream *s, struct why *why);
int backup_stream_write(struct backup_stream *s,
                        uint8_t kind,
                        struct bytes content,
                        struct why *why);

/* Write the last frame, and sync the output if it is a file. */
int backup_stream_end(struct backup_stream *s, struct why *why);

/* Reading. RC_CORRUPT: the input is no backup, truncated or damaged.
 * RC_UNSUPPORTED: it has a newer version. Other errors as file_failed(). */

int backup_stream_open(struct backup_stream *s, struct why *why);

/* Write the stream's files to `dir` and its log to `log_path`, and sync them.
 */
int backup_stream_extract(struct backup_stream *s,
                          const char *dir,
                          const char *log_path,
                          struct why *why);

#endif
