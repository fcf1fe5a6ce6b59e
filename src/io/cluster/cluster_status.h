/* SPDX-License-Identifier: Apache-2.0 */
/* What is known of a cluster, in the forms that shards are asked for: text for
 * people and JSON for programs. One thread writes it anew now and then, any
 * reads the last. */
#ifndef IO_CLUSTER_CLUSTER_STATUS_H
#define IO_CLUSTER_CLUSTER_STATUS_H

#include "src/node/shard/shard.h"
#include "src/node/source/source_rank.h"

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>

#define CLUSTER_STATUS_BYTES_MAX ((size_t)1 << 20)

struct cluster_status {
    char host[HOST_NAME_MAX + 1];
    struct moment started;
    pthread_mutex_t lock;
    struct buffer forms[SHARD_CLUSTER_FORMS];
    struct buffer backlogs; /* the samples of one metric, while writing */
    struct buffer links;    /* and of another */
    struct source_members members;
    struct vector awaited; /* those of hub_awaited() that the log has named */
    size_t issuer_count;
    size_t live_count; /* of members */
    _Atomic enum shard_readiness readiness;
    _Atomic bool has_peers; /* the cluster has other members */
    _Atomic bool has_all; /* they all respond, and this node has their events */
};

struct cluster_members;
struct hub;
struct issuer_set;

void cluster_status_init(struct cluster_status *s);
void cluster_status_done(struct cluster_status *s);

/* Measure the members' lags and write all forms anew, from the cluster's
 * thread. */
void cluster_status_write(struct cluster_status *s,
                          const struct hub *hub,
                          struct cluster_members *lags);

/* Update `readiness` and `has_peers`, from the cluster's thread. Publishes need
 * `copies` nodes by default; `must_join`: the node is not ready before it has
 * met another. */
void cluster_status_write_readiness(struct cluster_status *s,
                                    const struct hub *hub,
                                    unsigned copies,
                                    bool must_join);

/* Write all forms for a node on its own, once; `urls` are where clients reach
 * it. */
void cluster_status_write_alone(struct cluster_status *s,
                                uint64_t identity,
                                const char *urls,
                                const struct issuer_set *issuers);

/* Append one form. Any thread. */
void cluster_status_copy(struct cluster_status *s,
                         enum shard_cluster_form form,
                         struct buffer *out);

/* Who is alive, for the readers of sources. Any thread. */
void cluster_status_members(struct cluster_status *s,
                            struct source_members *ret);

#endif
