/* SPDX-License-Identifier: Apache-2.0 */
/* A whole node: the log and its thread, the shards and theirs, and the
 * cluster's; the caller's thread waits for signals. */
#ifndef IO_SERVER_SERVER_H
#define IO_SERVER_SERVER_H

#include "base/texts.h"
#include "base/why.h"
#include "src/io/backend/backend_loop.h"
#include "src/io/log/log_thread.h"
#include "src/io/net/listener.h"
#include "src/io/sandbox/sandbox.h"
#include "src/io/server/shard_loop.h"
#include "src/io/tls/tls_context.h"
#include "src/node/control/auth_rules.h"
#include "src/node/control/backend.h"
#include "src/node/control/handler.h"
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
    const char *urls;       /* for clients, by spaces; NULL: where we listen */
    const char *table_file; /* what is known of the members */
};

struct server_hook {
    struct backend_options backend;
    enum handler_invoke invoke;
    enum handler_fail fail;
    const char *channel;
};

struct server_namespace {
    struct namespace_rules rules; /* copies 0: as many as the cluster says */
    struct log_window window;     /* its name, too */
    /* What settings say, of which they make `rules.handler`. */
    const char *code_file;
    bool any_syntax;
    size_t handler_queue_bytes_max;
    struct server_hook hooks[HANDLER_OPERATIONS];
};

/* What settings say of a part stands in the options that the part is made with;
 * the server fills in the others. All that is pointed to is borrowed until
 * server_run() returns. */
struct server_options {
    struct log_options log;
    struct log_thread_options log_thread;
    struct backend_loop_options backends;
    struct shard_loop_options loop; /* of each shard */
    struct shard_limits limits;     /* of all shards, as what follows */
    size_t connections_max;
    struct socket_limits socket_limits;
    struct auth_rules *auth;
    struct texts origins;
    struct sandbox_options sandbox;
    const char *audit_file; /* NULL: none */
    struct address listen;
    const struct server_tls *tls; /* NULL: none */
    unsigned shards;              /* 0: one a core */
    size_t queue_bytes_max;
    size_t unfinished_bytes_max;
    const struct server_cluster *cluster; /* NULL: a node on its own */
    const struct server_namespace *namespaces;
    size_t namespace_count;
    struct bytes sinks; /* as in struct shard_rules */
    bool any_namespace; /* there is: others have the rules of "default" */

    /* Issuers of API keys that the configuration names: public keys, one behind
     * the other. What comes of it, cluster_issuers.h says. */
    struct bytes issuers;

    /* Called once connections are accepted, with the ports that were found
     * where 0 was asked for; tls is NULL when there is none. */
    void (*on_ready)(const struct address *listen,
                     const struct address *tls_listen,
                     void *context);

    /* Called on SIGHUP, and when one of `files` has changed: the settings as
     * they are now; of them counts what server_reload.h takes. NULL: as before.
     * Borrowed until it returns others. */
    const struct server_options *(*on_reload)(void *context);
    const char *const *files; /* a NULL behind the last; NULL: none */
    void *context;
};

/* Serve until SIGTERM or SIGINT, then let everybody go, at once with a second
 * one, and return 0. SIGHUP reads settings and certificate again. RC_EXISTS:
 * another node turned out to have our identity. Whatever keeps the node from
 * starting is returned with a sentence, and nothing runs then. */
int server_run(const struct server_options *options, struct why *why);

#endif
