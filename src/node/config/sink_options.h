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
#define SINK_WAIT_MS_MAX 3600000
#define SINK_UNCONFIRMED_MS_MIN 3000
#define SINK_TIMEOUT_MS_MIN 1
#define SINK_TIMEOUT_MS_DEFAULT 10000

/* X(type, setting, field, default, least, most, help): the sink's own settings,
 * for files, templates, the command line and definitions alike. A definition
 * names the field. The type is NUMBER, SIZE, DURATION or TEXT. Append new rows:
 * older definitions lack them, and their fields are then 0 or NULL. */
/* clang-format off */
#define SINK_SETTING_MAP(X) \
    X(NUMBER, "batch_events_max", batch_events_max, "100", 1, 10000, \
      "Maximum number of events per request.") \
    X(SIZE, "batch_bytes_max", batch_bytes_max, "96K", 1, 4 << 20, \
      "Maximum body size, unless a single event is larger.") \
    X(DURATION, "batch_wait", batch_wait_ms, "10ms", 0, SINK_WAIT_MS_MAX, \
      "How long an event waits for more events to fill a batch.") \
    X(DURATION, "retry_min", retry_min_ms, "250ms", 1, SINK_WAIT_MS_MAX, \
      "Delay before the first retry. It doubles with each retry, and " \
      "random jitter shortens it by up to half.") \
    X(DURATION, "retry_max", retry_max_ms, "30s", 1, SINK_WAIT_MS_MAX, \
      "Maximum delay between retries.") \
    X(NUMBER, "tries_max", tries_max, "10", 1, 1000, \
      "Number of times a single event may get status 400, 409, 413, 422 " \
      "or 500 before it is parked (dead-lettered). Status 500 counts only " \
      "while the endpoint accepts other events.") \
    X(NUMBER, "parked_max", parked_max, "1000", 0, 10000, \
      "Maximum number of parked events. Above it, a failing event is " \
      "retried indefinitely and blocks its channel.") \
    X(NUMBER, "requests_per_second", requests_per_second, "0", 0, 1000000, \
      "Maximum rate of requests, retries included. Requests are evenly " \
      "spaced. 0 means no limit.") \
    X(DURATION, "unconfirmed_after", unconfirmed_after_ms, "0", 0, \
      SINK_WAIT_MS_MAX, \
      "Send only the events that no subscriber of their channel has " \
      "confirmed this long after they were published. At least 3s, and " \
      "shorter than the namespace's retention. 0 sends every event.")
/* clang-format on */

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
    uint64_t requests_per_second;
    uint64_t unconfirmed_after_ms; /* 0: the sink sends every event */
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

/* Whether one of those patterns includes the channel. */
bool sink_options_covers(const struct sink_options *o, struct bytes channel);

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
