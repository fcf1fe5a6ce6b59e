/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the records that new erasures may cover, so that a scrub reads only
 * their blocks. An erasure by identifier leads to the named events and to the
 * events with their keys. Where the log cannot locate those with certainty, and
 * for any other erasure, all events of the pattern count. Only the log thread.
 */
#ifndef IO_LOG_LOG_TARGETS_H
#define IO_LOG_LOG_TARGETS_H

#include "src/node/erasure/erasure_copies.h"
#include "storage/log/log.h"

/* Mark them for INDEX_TO_ERASE, for the entries that came after `edition`. */
void log_targets_mark(struct log *log,
                      const struct erasure_table *table,
                      uint64_t edition);

/* erasure_copies_erase() for each pair in `names`, which it empties. The log
 * may have had the copies before it got the erasure. True: it added an erasure.
 */
bool log_targets_erase_copies(struct erasure_copies *c, struct buffer *names);

/* Blank what the archived erasures cover, in a log that may be older than the
 * archive and has no readers yet. It reads every record. Errors as
 * log_append(). */
int log_targets_erase_archived(struct log *log,
                               const struct erasure_table *table,
                               struct why *why);

#endif
