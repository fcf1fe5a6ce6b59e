/* SPDX-License-Identifier: Apache-2.0 */
/* What the node's supervisor (src/io/os/supervisor.h) hears: that it is ready,
 * that it reloads or stops, and, when it wants to, that it lives, which is said
 * once every shard's thread has answered. The log's is not asked: it may wait
 * for a slow disk, and a new start would make that no faster. A message that
 * finds the socket full is sent later, in its order. Of the main thread. */
#ifndef IO_SERVER_SERVER_SUPERVISOR_H
#define IO_SERVER_SERVER_SUPERVISOR_H

#include "src/io/server/server_shards.h"

struct server_supervisor {
    uv_timer_t timer;
    uv_timer_t retry;
    const struct server_shards *shards;
    unsigned awaited;   /* shards that have not answered yet */
    unsigned unsent;    /* a bit for each kind of message */
    uint64_t reload_us; /* when the last reload began */
    uint64_t stop_ms;   /* how long the stop may take */
    bool ready;
    bool stopping;
};

void server_supervisor_init(struct server_supervisor *s,
                            uv_loop_t *loop,
                            const struct server_shards *shards);

/* Clients are served. */
void server_supervisor_ready(struct server_supervisor *s);

/* A reload begins, and has ended. The supervisor hears of neither before the
 * node is ready or once it stops. */
void server_supervisor_reloading(struct server_supervisor *s);
void server_supervisor_reloaded(struct server_supervisor *s);

/* A shard has answered MAIL_ALIVE. */
void server_supervisor_alive(struct server_supervisor *s);

/* The node stops, and may take `most_ms` for it. Shards end from now on, so
 * none is asked. */
void server_supervisor_stopping(struct server_supervisor *s, uint64_t most_ms);

/* From the loop: let it end. */
void server_supervisor_close(struct server_supervisor *s);

#endif
