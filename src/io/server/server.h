/* SPDX-License-Identifier: Apache-2.0 */
/* A whole node: the log and its thread, the shards and theirs, and the
 * cluster's; the caller's thread waits for signals. */
#ifndef IO_SERVER_SERVER_H
#define IO_SERVER_SERVER_H

#include "base/texts.h"
#include "base/why.h"
#include "proto/engine/engine_settings.h"
#include "src/io/backend/backend_loop.h"
#include "src/io/log/log_thread.h"
#include "src/io/net/listener.h"
#include "src/io/sandbox/sandbox.h"
#include "src/io/server/shard_loop.h"
#include "src/io/tls/tls_context.h"
#include "src/node/common/call.h"
#include "src/node/config/cell_options.h"
#include "src/node/shard/shard.h"
#include "storage/log/log.h"

struct server_tls {
    struct address listen;
    struct tls_context_options context;
};

/* The node's part in a cluster. */
struct server_cluster {
    struct address listen;
    struct address advertise; /* host "": as `listen` */
    const struct address *seeds;
    size_t seed_count;
    const uint8_t *secret;       /* CLUSTER_SECRET_BYTES */
    uint64_t clock_apart_ms_max; /* from the other nodes'; 0: no limit */
    unsigned copies;             /* of events whose namespace says no number */
    bool may_be_alone;           /* and ready, although it was told of others */
    bool merge_data;             /* even if it is another cluster's */
    enum { SERVER_SERVE, SERVER_DISCONNECT } when_isolated;
    const char *urls;       /* for clients, by spaces; NULL: where we listen */
    const char *table_file; /* what is known of the members */
};

enum server_reload {
    SERVER_RELOAD_ASKED, /* by SIGHUP or by an admin */
    SERVER_RELOAD_SAVED, /* a watched file has changed: nothing is deleted */
    SERVER_RELOAD_START, /* resources are deleted, but no stored event is */
};

/* What the control plane needs to know of its node. */
struct server_node {
    unsigned shard_count;
    bool (*is_cut_off)(void *context); /* it has peers, and reaches none */
    const _Atomic bool *has_all;       /* in a cluster: see cluster_status.h */
    void *context;
};

/* The control plane. All is called by the thread of server_run(). */
struct server_plane {
    void *context;

    /* Once, before the others. The pointers are valid until the server's end.
     */
    int (*open)(void *context,
                struct log *log,
                struct registry *registry,
                const uint8_t *token_secret,
                struct server_node node,
                struct why *why);

    /* Called from time to time. It may write the registry. */
    void (*tick)(void *context);

    /* The current configuration, borrowed until the next call. This may write
     * the registry too. */
    struct config_snapshot *(*config)(void *context);

    /* Fill in the answer: see control_api.h. */
    void (*answer)(void *context, struct call *call);
};

/* What settings say of a part stands in the options that the part is made with;
 * the server fills in the others. All that is pointed to is borrowed until
 * server_run() returns. */
struct server_options {
    struct log_options log;
    struct log_thread_options log_thread;
    struct backend_loop_options backends;
    struct shard_loop_options loop; /* of each shard */
    struct sandbox_options sandbox;
    struct texts named_files;   /* that the settings name, watched or not */
    const char *aws_token_file; /* NULL: none; a change needs no reload */
    const char *audit_file;     /* NULL: none */
    struct address listen;
    struct address listen_also;   /* host "": none */
    const struct server_tls *tls; /* NULL: none */
    struct address admin_listen;  /* host "": none */
    bool admin_tls;
    unsigned shards; /* 0: one a core */
    size_t queue_bytes_max;
    size_t unfinished_bytes_max;
    const struct server_cluster *cluster; /* NULL: a node on its own */
    struct server_plane plane;
    const struct engine_settings *engines;
    size_t engine_count;
    struct cell_options cell;

    /* Issuers of API keys that the configuration names: public keys, one behind
     * the other. What comes of it, cluster_issuers.h says. */
    struct bytes issuers;

    /* Called once connections are accepted, with the ports that were found;
     * host "": there is none of that kind. */
    void (*on_ready)(const struct address at[SERVER_PORTS], void *context);

    /* Called on SIGHUP, when one of `files` has changed, and when an admin
     * asks: the settings as they are now; of them counts what server_control.h
     * takes. Borrowed until it returns others. It appends the names of those
     * that take a restart, with a space behind each. NULL, and a sentence: as
     * before. */
    const struct server_options *(*on_reload)(void *context,
                                              enum server_reload cause,
                                              struct buffer *ret_restart,
                                              struct why *why);
    const char *const *files; /* a NULL behind the last; NULL: none */
    void *context;
};

/* Serve until SIGTERM or SIGINT, then let everybody go, at once with a second
 * one, and return 0. SIGHUP reads settings and certificate again. RC_EXISTS:
 * another node turned out to have our identity. Whatever keeps the node from
 * starting is returned with a sentence, and nothing runs then. For SIGUSR1, see
 * drain_dismiss(). */
int server_run(const struct server_options *options, struct why *why);

#endif
