/* SPDX-License-Identifier: Apache-2.0 */
/* A wipe overwrites with zeros what deleted and scrubbed records have left in
 * the log's files. Such bytes are in five places:
 *
 *   - the journal, which is only overwritten as far as it is used
 *   - the database of damaged records
 *   - LMDB's pool of page buffers, from which they reach any new page
 *   - the unused part of pages that are in use
 *   - free pages, and pages beyond the last one
 *
 * LMDB has no call for the last two, so a wipe writes to data.mdb itself,
 * between transactions. It changes no byte that LMDB reads, so a power cut
 * during a wipe loses nothing. It visits only the pages that were written or
 * freed since the last wipe (storage/log/log_residue.h). Only the log thread.
 *
 * This module has to know LMDB's page layout, but the alternatives cost more. A
 * compacted copy needs twice the space and stops writes. With an encryption key
 * for each channel, single events could not be erased, and every read would
 * have to decrypt. */
#ifndef STORAGE_UPKEEP_LOG_WIPE_H
#define STORAGE_UPKEEP_LOG_WIPE_H

#include "storage/log/log.h"

enum log_wipe_phase {
    LOG_WIPE_DONE,
    LOG_WIPE_BUFFERS,
    LOG_WIPE_EVENTS,
    LOG_WIPE_READERS, /* it waits for another process that reads the log */
    LOG_WIPE_FREE,
};

/* Zero it once, and use it for every wipe of the log. */
struct log_wipe {
    enum log_wipe_phase phase;
    uint64_t unclean;       /* pages in use that the last step has left */
    size_t next_list;       /* key of the list of free pages; 0: the newest */
    uint64_t txn_id;        /* all residue is in pages that were free by then */
    uint64_t damaged_count; /* of pages that it could not interpret */
};

#define LOG_WIPE_BACKLOG_BYTES (UINT64_C(32) << 20)

/* Whether the next wipe has more than LOG_WIPE_BACKLOG_BYTES to visit. */
bool log_wipe_is_behind(struct log *log);

/* Begin a wipe, also in place of one that has not ended, whose progress it
 * keeps. It is done at once if nothing was deleted or scrubbed since the last,
 * unless log_wipe_is_behind(). */
void log_wipe_begin(struct log *log, struct log_wipe *w);

/* Continue with a few megabytes. After an error other than RC_IO, the step can
 * be repeated. RC_UNSUPPORTED: this LMDB has an unknown layout of pages. */
[[nodiscard]] int log_wipe_step(struct log *log,
                                struct log_wipe *w,
                                struct why *why);

#endif
