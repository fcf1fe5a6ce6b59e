/* SPDX-License-Identifier: Apache-2.0 */
/* One row of GET /channels, and which rows a question selects. A row is a
 * channel or a subscribed wildcard. Its key is the canonical, scoped name. */
#ifndef NODE_MONITOR_INSPECT_CHANNEL_ROW_H
#define NODE_MONITOR_INSPECT_CHANNEL_ROW_H

#include "base/event/usage.h"
#include "proto/appsync/channel_name.h"
#include "src/node/survey/survey_list.h"

/* A step ends after about this much of the work that channel_row_find() and
 * channel_row_read_cost() report. */
#define CHANNEL_ROW_STEP_COST ((size_t)256 << 10)

struct channel_row {
    struct bytes key;
    uint64_t subscribers;
    uint64_t wildcard_subscribers;
    struct usage_channel usage;
    uint64_t last_ms; /* 0: unknown */
};

/* The members "api" and "channel" of a question; it is borrowed. */
struct channel_row_filter {
    struct bytes api;     /* as people see it; empty: all */
    struct bytes pattern; /* not scoped; empty: all */
};

/* Adds up subscribers, and takes the events of the node that has most. */
extern const struct survey_list_kind channel_row_kind;

/* Whether this text, which may come from a peer, is safe to use as a key. */
bool channel_row_is_key(struct bytes text);

static inline bool channel_row_is_wildcard(struct bytes key)
{
    return key.data[key.len - 1] == '*';
}

struct channel_row_filter channel_row_filter_of(struct bytes question);

/* Also true of a wildcard that covers the pattern. */
bool channel_row_selected(const struct channel_row_filter *f, struct bytes key);

/* Of reading an event that has so much data. */
static inline size_t channel_row_read_cost(size_t content_len)
{
    return 2048 + content_len;
}

/* What this shard knows: its subscribers to exactly this key and, in the first
 * shard, the log's events. Adds the cost of that to `*cost`. */
struct channel_row channel_row_find(const struct shard *shard,
                                    struct bytes key,
                                    size_t *cost);

/* As an item of a part. Reading borrows `item`, and fails without a key. */
void channel_row_write(const struct channel_row *row, struct buffer *out);
bool channel_row_read(struct bytes item, struct channel_row *ret);

/* Append the members that users see to an open object. */
void channel_row_show(const struct channel_row *row, struct buffer *out);

#endif
