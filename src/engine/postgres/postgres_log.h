/* SPDX-License-Identifier: Apache-2.0 */
/* Appends to the log table of an open topic, searches it and trims it. */
#ifndef ENGINE_POSTGRES_POSTGRES_LOG_H
#define ENGINE_POSTGRES_POSTGRES_LOG_H

#include "proto/engine/engine_write.h"
#include "src/engine/postgres/postgres_topic.h"

/* Of one append. A trim removes more, so that it keeps up. */
#define POSTGRES_LOG_RECORDS_MAX 4096
#define POSTGRES_LOG_BYTES_MAX ((size_t)4 << 20)

struct postgres_entry {
    struct engine_record record;

    /* Set by postgres_log_append(); `result` only with POSTGRES_DONE. */
    uint32_t partition;
    const struct postgres_entry
        *original; /* an earlier one with its `unique` */
    struct engine_write_result result;
};

/* Whether the column unique_key can hold this. */
bool postgres_log_accepts_unique(struct bytes unique);

/* Stores all entries or none. POSTGRES_CONFLICT: another writer has just stored
 * one's `unique`, which the next attempt sees. */
enum postgres_outcome postgres_log_append(const struct postgres_topic *topic,
                                          struct postgres_link *link,
                                          struct postgres_entry *entries,
                                          size_t count,
                                          uint64_t lock_ms);

/* The number for FOUND, or 0 if there is no such partition. */
enum postgres_outcome postgres_log_find(const struct postgres_topic *topic,
                                        struct postgres_link *link,
                                        uint32_t partition,
                                        uint64_t time_ms,
                                        uint64_t *ret);

/* If `trim_at_ms` has come, removes a bounded number of expired records and
 * sets the next time. It reports a failure with TROUBLE. */
void postgres_log_trim(struct postgres_topic *topic,
                       struct postgres_link *link);

#endif
