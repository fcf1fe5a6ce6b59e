/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a log. */
#ifndef TESTS_LIB_LOG_CHECK_H
#define TESTS_LIB_LOG_CHECK_H

#include "storage/log/log.h"

/* Ends the process unless what memory knows of the events is what is on disk:
 * every event is in the index and behind a mark of its origin, every chain of
 * predecessors is whole but where events are known to be gone or damaged, and
 * all counts are right. Reads everything. Only the log thread. */
void log_check(struct log *log);

/* Whether a reader of `name` gets a gap for events that are not there. */
bool log_check_lacks(struct log *log,
                     struct bytes name,
                     const struct vector *after);

#endif
