/* SPDX-License-Identifier: Apache-2.0 */
/* What a channel or a namespace has in the log, as storage reports it to
 * operators. Bytes are those of records. */
#ifndef BASE_EVENT_USAGE_H
#define BASE_EVENT_USAGE_H

#include "base/bytes.h"

struct usage_channel {
    uint64_t events; /* retained */
    uint64_t bytes;
    bool estimated;       /* `bytes` is derived from the mean record */
    uint64_t disk_events; /* with those that have expired */
    uint64_t disk_bytes;
    uint64_t last_place; /* 0: the log has none of its events */
    uint64_t recent;     /* events on disk after a given place */
};

/* On disk, with the events that have expired. */
struct usage_namespace {
    struct bytes name;
    uint64_t channels;
    uint64_t events;
    uint64_t bytes;
};

typedef void usage_visit(const struct usage_namespace *usage, void *context);

#endif
