/* SPDX-License-Identifier: Apache-2.0 */
/* What the threads of a node share: it is there before the first of them, and
 * after the last. */
#ifndef IO_SERVER_SERVER_COMMON_H
#define IO_SERVER_SERVER_COMMON_H

#include "src/io/cluster/cluster_issuers.h"
#include "src/io/cluster/cluster_status.h"
#include "src/io/os/token_secret.h"
#include "src/io/server/audit_log.h"
#include "src/io/server/server.h"
#include "src/io/server/server_shared.h"
#include "src/node/auth/token.h"
#include "src/node/common/metrics.h"
#include "src/node/erasure/erasure_table.h"

#define SERVER_SHARDS_MAX 256
#define SERVER_ISSUERS_BYTES_MAX \
    (ISSUER_SET_BELIEVED_MAX * ISSUER_SET_KEY_BYTES)

/* Groups of files that are reloaded independently (server_expiry.h). */
enum server_certificates {
    SERVER_CERTIFICATES_TLS,
    SERVER_CERTIFICATES_BACKENDS,
    SERVER_CERTIFICATES_ENGINES,
    SERVER_CERTIFICATES_COUNT,
};

struct server_common {
    const struct server_options *options; /* of the start */
    const struct server_options
        *in_force; /* for the main thread, as the next */
    unsigned shard_count;
    struct log *log; /* NULL until it is open */
    struct log_scrubber *scrubber;
    struct erasure_progress progress;
    struct vector inherited;        /* what it had then */
    struct config_snapshot *config; /* in effect; set under status.lock */
    struct cluster_status status;
    struct cluster_issuers issuers;
    struct server_shared shared;
    uint64_t node;       /* its identity */
    unsigned formats;    /* as last logged */
    bool rollback_ended; /* likewise */
    uint8_t *token_secret;
    struct audit_log audit;

    struct intake intake;      /* of what clients publish */
    struct intake unfinished;  /* of what has not wholly come from them */
    struct intake peer_intake; /* of what the cluster's other nodes send */
    struct intake responses;   /* of large ones that clients have yet to read */
    struct share_period erasure_shares;
    struct shares connection_shares;
    atomic_size_t connections; /* of clients */

    atomic_size_t erasure_bytes; /* of the main thread's table */

    /* Arrays of struct capacity_certificate, under status.lock. */
    struct buffer certificates[SERVER_CERTIFICATES_COUNT];

    /* A thread writes its own; all are summed up for who asks. */
    struct metrics *log_metrics;
    struct metrics *cluster_metrics;
    struct metrics *backend_metrics;
    struct metrics *server_metrics; /* of the one that starts the others */
    struct metrics *shard_metrics[SERVER_SHARDS_MAX];
    struct metrics *all_metrics[SERVER_SHARDS_MAX + 4];
    size_t all_metrics_count;

    struct authority *authorities[SERVER_SHARDS_MAX]; /* one a shard */
};

/* Make it all, and open the log. What log_open() or cluster_issuers_open()
 * says; either way, server_common_close() is to follow. */
int server_common_open(struct server_common *c,
                       const struct server_options *options,
                       struct why *why);
void server_common_close(struct server_common *c);

/* Take the control plane's current snapshot, and set the bounds that all
 * threads share. True: it is a new one, which the other threads need. */
bool server_common_follow(struct server_common *c);

/* Whether the node has peers and reaches none of them. For any thread. */
bool server_common_is_cut_off(void *common);

/* Set the gauge javascript_missing, on which readiness depends. Call it from
 * time to time, since weir-js may be installed while the node runs. */
void server_common_check_javascript(struct server_common *c);

/* For what clients must not foresee, but need not be secret. */
uint64_t server_common_random(void);

#endif
