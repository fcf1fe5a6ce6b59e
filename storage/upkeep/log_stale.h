/* SPDX-License-Identifier: Apache-2.0 */
/* The log's part in checking the values of a stale node
 * (cluster/replication/replication_stale.c). A question is a list of blobs,
 * each the blank form of a value's record. */
#ifndef STORAGE_UPKEEP_LOG_STALE_H
#define STORAGE_UPKEEP_LOG_STALE_H

#include "base/buffer.h"
#include "storage/log/log.h"

/* Add the intact record to a question if it is a value, or is `pending` and may
 * become one. Any thread. */
void log_stale_describe(struct index *index,
                        uint64_t place,
                        struct bytes record,
                        bool pending,
                        struct buffer *question);

/* Append one byte, an enum value_verdict, for each value of the question. Any
 * thread. */
void log_stale_judge(struct log *log,
                     struct bytes question,
                     struct buffer *verdicts);

/* End the values at these places by making their records blank, in one
 * transaction. Other records stay. Returns how many, or an error as
 * log_append(). It overwrites `places`. Only the log thread. */
[[nodiscard]] int log_stale_drop(struct log *log,
                                 uint64_t *places,
                                 size_t count,
                                 struct why *why);

#endif
