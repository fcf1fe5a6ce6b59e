/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a new data.mdb from the parts of a copy (log_copy.h). Errors are
 * RC_NO_SPACE, RC_DENIED and RC_IO, with a sentence that names the file. */
#ifndef STORAGE_UPKEEP_LOG_BUILD_H
#define STORAGE_UPKEEP_LOG_BUILD_H

#include "base/bytes.h"
#include "base/why.h"

/* A part is a series of entries. Backup streams store parts and these numbers.
 * A blob is a u32 length and that many bytes. */
enum log_part {
    LOG_PART_RECORDS = 'R', /* u64 place, blob record; mostly ascending */
    LOG_PART_META = 'M',    /* blob key, blob value */
};

/* A part ends with the entry that brings it to this size. */
#define LOG_PART_BYTES ((size_t)1 << 20)

struct log_build {
    const char *path; /* borrowed */
    struct MDB_env *env;
    unsigned meta;
    unsigned events;
    uint64_t last_place;
};

/* The caller calls log_build_done() also after an error. */
[[nodiscard]] int log_build_begin(struct log_build *b,
                                  const char *path,
                                  struct why *why);

/* RC_CORRUPT: the part is malformed. */
[[nodiscard]] int log_build_add(struct log_build *b,
                                enum log_part kind,
                                struct bytes part,
                                struct why *why);

/* Commit what `step` writes. It returns LMDB's errors, and is repeated with a
 * larger map after MDB_MAP_FULL. */
struct MDB_txn;
[[nodiscard]] int log_build_change(struct log_build *b,
                                   int (*step)(struct MDB_txn *txn,
                                               void *context),
                                   void *context,
                                   struct why *why);

[[nodiscard]] int log_build_sync(struct log_build *b, struct why *why);
void log_build_done(struct log_build *b); /* accepts a zeroed one */

#endif
