/* SPDX-License-Identifier: Apache-2.0 */
/* The partitions of engines among the log's origins (base/event/event.h).
 *
 * A partition of a configured source is never forgotten, because its highest
 * sequence is the source's read position. Any other partition is retired: the
 * log forgets it once it holds none of its events, without raising the floor.
 *
 * Vectors have room for LOG_PARTITIONS_MAX partitions beside the origins of
 * nodes. When that is used up, as after a new generation of a large source, the
 * events of retired partitions are deleted early.
 *
 * A sink gets a gap, whatever its channels are, if the log trims or forgets a
 * partition that the sink has not read to its end. So does a sink that moves to
 * a node that never had the partition.
 *
 * A stopping node does not wait for its peers to get a partition's events,
 * because the engine still has them. */
#ifndef STORAGE_UPKEEP_LOG_PARTITION_H
#define STORAGE_UPKEEP_LOG_PARTITION_H

#include "storage/log/log.h"

#define LOG_PARTITIONS_MAX 320

/* These partitions are configured from now on; `origins` is copied. Before the
 * first call none is retired. Only the log thread, or before it runs. */
void log_partition_set(struct log *log, const uint64_t *origins, size_t count);

bool log_partition_is_configured(struct log *log,
                                 uint64_t origin); /* any thread */

/* The latest time that the engine gave to a record of the partition, among
 * those that the log has had since it opened; 0: none. Any thread. */
uint64_t log_partition_dated_ms(struct log *log, uint64_t origin);

/* Reserve room in the vectors before events or a skip of a partition are
 * appended. False: there is none. Only the log thread. */
bool log_partition_admit(struct log *log, uint64_t origin);

/* How many partitions have room reserved. Any thread. */
size_t log_partition_count(struct log *log);

struct log_retired {
    size_t forgotten; /* partitions */
    size_t deleted;   /* records */
    bool more;        /* the deletion goes on: call again soon */
};

/* One bounded step of retiring partitions. Errors as log_append(). Only the log
 * thread. */
[[nodiscard]] int log_partition_retire(struct log *log,
                                       struct log_retired *ret,
                                       struct why *why);

#endif
