/* SPDX-License-Identifier: Apache-2.0 */
/* What a sink is: which events go where, and how. Settings fill it in, of a
 * file or a command line; it reaches the node as JSON, its definition. */
#ifndef NODE_CONFIG_SINK_OPTIONS_H
#define NODE_CONFIG_SINK_OPTIONS_H

#include "base/buffer.h"
#include "base/texts.h"
#include "base/why.h"
#include "proto/appsync/channel_name.h"
#include "proto/bridge/webhook.h"
#include "src/node/common/backend.h"

#define SINK_COUNT_MAX 256
#define SINK_NAME_BYTES_MAX 50
#define SINK_DEFINITION_BYTES_MAX ((size_t)128 << 10)
#define SINK_BATCH_EVENTS_MAX 10000
#define SINK_BATCH_BYTES_MAX ((size_t)4 << 20)
#define SINK_WAIT_MS_MAX 3600000
#define SINK_TRIES_MAX 1000
#define SINK_PARKED_MAX 10000
#define SINK_REQUESTS_PER_S_MAX 1000000

struct sink_options {
    char name[SINK_NAME_BYTES_MAX + 1];
    const char *api; /* the id of theirs; NULL: the default one */
    struct texts channels;
    struct backend_options backend;
    enum webhook_format format;
    const char *since; /* RFC 3339; may be NULL */
    uint64_t batch_events_max;
    uint64_t batch_bytes_max;
    uint64_t batch_wait_ms;
    uint64_t retry_min_ms;
    uint64_t retry_max_ms;
    uint64_t tries_max;
    uint64_t parked_max;
    uint64_t requests_per_s; /* 0: no limit */
};

/* Give it its name. RC_MALFORMED: that is none. */
int sink_options_name(struct sink_options *o,
                      struct bytes name,
                      struct why *why);

/* Whether it can be used. RC_MALFORMED. */
int sink_options_check(const struct sink_options *o, struct why *why);

/* Of one that can: its channels, as many as it says, and its `since` as Unix
 * time, or false. */
void sink_options_patterns(const struct sink_options *o,
                           struct channel_name ret[SUBSCRIPTION_PATTERNS_MAX]);
bool sink_options_since(const struct sink_options *o, uint64_t *ret_ms);

/* Append its definition; to be `shown`, without what may be secret. */
void sink_options_print(const struct sink_options *o,
                        bool shown,
                        struct buffer *out);

/* Read a definition that is JSON, and check it. RC_MALFORMED. Either way,
 * sink_options_done() is to follow. */
int sink_options_parse(struct bytes definition,
                       struct sink_options *ret,
                       struct why *why);
void sink_options_done(struct sink_options *o);

#endif
