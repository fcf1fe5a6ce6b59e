/* SPDX-License-Identifier: Apache-2.0 */
/* The quotas of namespaces with `keep = latest`. They evict nothing, and never
 * refuse a removal.
 *
 * A namespace's channels_max and log_bytes_max, and the node's value quota
 * (base/event/usage.h), refuse a value for a channel that has none. From 1.5
 * times the node's quota of bytes on, a value also cannot grow. Publishes on
 * their way to the log are not counted. */
#ifndef NODE_COMMIT_PUBLISH_QUOTA_H
#define NODE_COMMIT_PUBLISH_QUOTA_H

#include "src/node/commit/publish.h"

struct shard_options;

/* For a publish as its handler has left it. It counts a refusal. */
enum problem publish_quota_check(const struct shard_options *options,
                                 const struct publish *p);

#endif
