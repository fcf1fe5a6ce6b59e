/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's thread: its libuv loop, its listeners, its sockets, and the shard
 * itself. What happens during one turn of the loop is told to the shard at
 * once; what the shard wants done is done before the loop sleeps again, so that
 * all that a client gets in one turn leaves in one write. */
#ifndef IO_SERVER_SHARD_LOOP_H
#define IO_SERVER_SHARD_LOOP_H

#include "src/io/log/log_inbox.h"
#include "src/io/net/socket.h"
#include "src/io/os/mailbox.h"
#include "src/node/shard/shard.h"
#include "storage/log/log.h"

struct backend_loop;
struct shard_loop;

#define SHARD_LOOP_OF_SINKS 0 /* the index of the one that works them */

/* Where clients come in. */
enum server_port {
    SERVER_PLAIN,
    SERVER_TLS,
    SERVER_ADMIN,
    SERVER_ALSO, /* like SERVER_PLAIN */
    SERVER_PORTS,
};

struct shard_loop_options {
    struct shard_options shard;     /* but its configuration */
    struct config_snapshot *config; /* a reference, taken over */
    struct log *log;
    struct log_inbox *log_inbox;   /* where publishes go */
    struct backend_loop *backends; /* and calls */
    struct mailbox *server;        /* has the control plane; told of its end */
    struct tls_context *tls_context; /* a reference, taken over; may be NULL */
    bool admin_tls;                  /* SERVER_ADMIN speaks it, too */
    atomic_size_t *connections;      /* of all shards */
    atomic_size_t *surplus;          /* those over the limit; set by the loop */
    uint64_t drain_ms;               /* over which clients are sent away */
};

/* Start its thread. It accepts nobody before MAIL_LISTEN. */
struct shard_loop *shard_loop_start(const struct shard_loop_options *options);

/* For any thread: what it takes is said in mailbox.h. */
struct mailbox *shard_loop_mailbox(struct shard_loop *loop);

/* Wait for the thread, which ends by itself after MAIL_DRAIN, at once after
 * another, and says so to the server. Mail may still come until
 * shard_loop_free(). */
void shard_loop_join(struct shard_loop *loop);
void shard_loop_free(struct shard_loop *loop); /* accepts NULL */

#endif
