/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces the data.mdb of a stopped node with a copy that has no free pages.
 * Every key of every database stays, so the journal remains valid, and so does
 * the format. At each moment, the name data.mdb leads to a complete file that
 * is synced.
 *
 * If the volume cannot hold both files, the first copy goes to a directory on
 * another volume, and a symbolic link to it replaces data.mdb. A second copy
 * then replaces the link. After an interruption, the next compaction brings the
 * file back.
 *
 * No erasure reaches that copy, and a node's sandbox cannot remove it. So a
 * second link, data.mdb-via, exists for as long as the copy may, and no node
 * starts until a compaction has removed both. */
#ifndef STORAGE_UPKEEP_LOG_COMPACT_H
#define STORAGE_UPKEEP_LOG_COMPACT_H

#include "base/why.h"

#include <stdint.h>

struct log_compact {
    const char *dir;
    const char *via; /* on the other volume; NULL: there is none */

    /* Results: sizes of the file. */
    uint64_t bytes_before;
    uint64_t bytes_after;
};

/* No error loses data. RC_BUSY: a node or a command has the log open.
 * RC_UNSUPPORTED: `via` is in memory, or data.mdb is the operator's own link.
 * RC_NO_SPACE, RC_NOT_FOUND, RC_CORRUPT, RC_DENIED, RC_IO. */
[[nodiscard]] int log_compact(struct log_compact *job, struct why *why);

#endif
