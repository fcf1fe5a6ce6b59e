/* SPDX-License-Identifier: Apache-2.0 */
/* Connection pools: libcurl's multi handles, driven by the loop. A pool holds
 * connections, resolved names and the CA certificates that it has read.
 *
 * libcurl cannot be told to stop using one connection, or to read a file again.
 * So later requests get a new pool instead, and the old pool is freed when its
 * requests have ended. All servers share one pool until then. */
#ifndef IO_BACKEND_BACKEND_POOL_H
#define IO_BACKEND_BACKEND_POOL_H

#include "base/container/list.h"

#include <curl/curl.h>
#include <stdbool.h>
#include <uv.h>

struct backend_pool;
struct backend_pool_socket;

typedef void backend_pool_done(CURL *easy, CURLcode code);

struct backend_pools {
    backend_pool_done *done;
    uv_timer_t sweep;
    struct backend_pool *shared; /* NULL until it is needed */
    struct list separate;        /* each serves one origin */
    struct list retired;
    struct backend_pool_socket *sockets; /* by descriptor */
    size_t socket_count;
};

void backend_pool_init_all(struct backend_pools *all,
                           uv_loop_t *uv,
                           backend_pool_done *done);

/* Every request must have been removed. */
void backend_pool_close_all(struct backend_pools *all);

/* Start a request to `url`. Returns its pool, or NULL if the process is out of
 * descriptors. */
struct backend_pool *backend_pool_add(struct backend_pools *all,
                                      const char *url,
                                      CURL *easy);
void backend_pool_remove(struct backend_pool *pool, CURL *easy);

/* A connection of `pool` to the origin of `url` may be dead: later requests to
 * that origin avoid the pool. Running requests are not disturbed. */
void backend_pool_avoid(struct backend_pool *pool, const char *url);

/* Later requests use none of the present pools. */
void backend_pool_retire_all(struct backend_pools *all);

#endif
