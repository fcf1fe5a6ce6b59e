/* SPDX-License-Identifier: Apache-2.0 */
/* Where a shard's publishes are let in: are their events well formed, is there
 * room for them. They wait here until the log thread is given them.
 *
 * Whether the client may publish to the channel was decided before
 * (authorize.h), and so was that its namespace exists. */
#ifndef NODE_COMMIT_PUBLISH_ACCEPT_H
#define NODE_COMMIT_PUBLISH_ACCEPT_H

#include "base/moment.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/problem.h"
#include "src/node/commit/publish.h"
#include "src/node/commit/publish_engine.h"
#include "src/node/config/namespace.h"

#define PUBLISH_ACCEPT_SPARES_MAX 1024 /* about 300 KB */

struct shard_options;

struct publish_accept {
    const struct shard_options *options;
    uint64_t random;
    struct list publishes;
    struct list spares; /* emptied publishes with room for one event */
    size_t spare_count;
    struct publish_engine engine; /* has those of namespaces with a source */
};

/* `options` are borrowed until it is freed. */
struct publish_accept *publish_accept_new(const struct shard_options *options);

/* What still waits is dropped, unanswered, and no longer charged. */
void publish_accept_free(struct publish_accept *accept);

/* Make a publish, as yet of no client, of a message's events, all that the
 * message points to being copied; `rules` are those of its namespace. An event
 * that is too large fails by itself, within the answer; one that is not JSON
 * fails them all, at once, and so do more bytes than five events may have. The
 * events are stored with `keys`, in place of the message's. The caller sets
 * `taken_ms`. */
enum problem publish_accept_make(struct publish_accept *accept,
                                 const struct channel_name *name,
                                 const struct namespace_rules *rules,
                                 const struct client_msg *msg,
                                 const struct idempotency *keys,
                                 struct publish **ret);

/* Take it over, for the log: the answer comes later, as this publish. With a
 * problem it is still the caller's: PROBLEM_BUSY, the intake is full and the
 * client may try again; PROBLEM_BODY_TOO_LARGE; or that of a quota.
 * Only a publish that is taken is charged to its user's quota. */
enum problem publish_accept_queue(struct publish_accept *accept,
                                  struct publish *publish);

/* As publish_free(), but the memory may be kept for a later publish. Publishes
 * return by the hundred, far more than malloc's per-thread cache holds. */
void publish_accept_recycle(struct publish_accept *accept, struct publish *p);

/* Make and queue, for events of the node's own, which no handler sees. Without
 * a problem, `done` is called later, unless the shard ends before. */
enum problem publish_accept_own(struct publish_accept *accept,
                                struct moment now,
                                const struct channel_name *name,
                                const struct client_msg *msg,
                                publish_done *done,
                                void *owner);

#endif
