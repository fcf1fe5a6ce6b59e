/* SPDX-License-Identifier: Apache-2.0 */
/* Why a value may be missing from the log, for each origin: up to where its
 * removals were forgotten, and up to where values may have been lost instead.
 * Both outlive a restart, and leave with their origin. Any thread. */
#ifndef STORAGE_LOG_LOG_REMOVED_H
#define STORAGE_LOG_LOG_REMOVED_H

#include "base/event/vector.h"

struct log;

/* The last forgotten removals. Those that peers have forgotten, `heard`, are
 * added first, as far as the log has come. */
void log_removed_forgotten(struct log *log,
                           const struct vector *heard,
                           struct vector *ret);

/* Records that may be values are about to be deleted, at the head or before
 * it. The absence of an older value then proves no removal. */
void log_removed_lose(struct log *log);
void log_removed_lost(struct log *log, struct vector *ret);

#endif
