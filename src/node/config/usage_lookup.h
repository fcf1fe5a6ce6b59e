/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard may ask of the log for operators. Each function takes the
 * context of struct shard_lookup, and has the same rules. */
#ifndef NODE_CONFIG_USAGE_LOOKUP_H
#define NODE_CONFIG_USAGE_LOOKUP_H

#include "base/buffer.h"
#include "base/container/map_scan.h"
#include "base/event/event.h"
#include "base/event/usage.h"
#include "base/event/vector.h"
#include "proto/appsync/channel_name.h"

struct usage_event {
    uint64_t time_ms; /* see event_time_ms() */
    size_t content_len;
    struct channel_name channel;
    struct vector_entry name;
    uint64_t key_digest;
    enum event_blank blank;
};

/* The newest part of the log: the places after `after`, up to `last`. */
struct usage_period {
    uint64_t after;
    uint64_t last;
    uint64_t from_ms; /* later than was asked for if the log is shorter */
};

struct usage_lookup {
    /* As in storage/index/index_usage.h. */
    bool (*names)(void *context, struct map_scan *scan, struct buffer *out);
    struct usage_channel (*channel)(void *context,
                                    struct bytes channel,
                                    uint64_t after);
    void (*namespaces)(void *context, usage_visit *visit, void *visit_context);

    /* As index_latest_usage(). */
    struct usage_values (*values)(void *context,
                                  struct bytes channel,
                                  uint64_t *ret_own);

    /* Reads one record. False: no intact event is at that place. */
    bool (*event)(void *context, uint64_t place, struct usage_event *ret);

    /* The first place from `from` on that may have an event of the channel or
     * wildcard. UINT64_MAX: there is none. */
    uint64_t (*next)(void *context,
                     const struct channel_name *pattern,
                     uint64_t from);

    /* The events since `ms` (Unix time). Reads a few dozen records. */
    struct usage_period (*period)(void *context, uint64_t ms);

    /* As log_partition_dated_ms(). */
    uint64_t (*dated_ms)(void *context, uint64_t origin);
};

#endif
