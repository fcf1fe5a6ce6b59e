/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the log which partitions are configured, and retires the others
 * (storage/upkeep/log_partition.h). Only the log thread, or before it runs. */
#ifndef IO_LOG_LOG_SOURCES_H
#define IO_LOG_LOG_SOURCES_H

#include "src/node/config/config_snapshot.h"
#include "storage/log/log.h"

/* Zeroed at first. */
struct log_sources {
    bool deleting; /* log_sources_retire() has more to do */
    bool crowded;  /* log.partitions was logged for the current shortage */
};

void log_sources_configure(struct log *log,
                           const struct config_snapshot *config);

/* Whether the log has room for the partition of an engine's batch. A batch that
 * is dropped for this is read or requested again. */
bool log_sources_admit(struct log_sources *s, struct log *log, uint64_t origin);

/* Returns how many partitions were forgotten (>= 0), or an error as
 * log_append(). */
int log_sources_retire(struct log_sources *s, struct log *log, struct why *why);

#endif
