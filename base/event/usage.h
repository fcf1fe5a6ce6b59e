/* SPDX-License-Identifier: Apache-2.0 */
/* What a channel or a namespace has in the log, as storage reports it to
 * operators. Bytes are those of records. */
#ifndef BASE_EVENT_USAGE_H
#define BASE_EVENT_USAGE_H

#include "base/bytes.h"

/* Of a record, besides its channel, content and key (storage/log/record.h). */
#define USAGE_RECORD_BYTES 40

struct usage_channel {
    uint64_t events; /* retained */
    uint64_t bytes;
    bool estimated;       /* `bytes` is derived from the mean record */
    uint64_t disk_events; /* with those that have expired */
    uint64_t disk_bytes;
    uint64_t last_place; /* 0: the log has none of its events */
    uint64_t recent;     /* events on disk after a given place */
};

/* On disk, with the events that have expired. With `keep = latest`, `channels`
 * and `bytes` are those of the values, which its quotas count. */
struct usage_namespace {
    struct bytes name;
    uint64_t channels;
    uint64_t events;
    uint64_t bytes;

    /* Estimates for the events that have not expired. The memory is that of the
     * index, and leaves out values. */
    uint64_t retained_bytes;
    uint64_t retained_memory;

    /* The Unix time of the newest retained event that the log deleted for lack
     * of space since it was opened; 0: there is none. */
    uint64_t evicted_ms;
};

/* The values of namespaces with `keep = latest`. */
struct usage_values {
    uint64_t count;
    uint64_t bytes;
    uint64_t memory; /* in the index, about; only of a whole node */
};

/* A node's value quota, from log.bytes_max and log.index_bytes_max. Values are
 * never evicted, and pages that they share with deleted records are partly
 * empty, so they get only a part of the log. */
#define USAGE_VALUES_BYTES_MAX(log_bytes_max) ((log_bytes_max) / 4)
#define USAGE_VALUES_MEMORY_MAX(index_bytes_max) ((index_bytes_max) / 4 * 3)

typedef void usage_visit(const struct usage_namespace *usage, void *context);

#endif
