/* SPDX-License-Identifier: Apache-2.0 */
/* The node's workers, started when they are needed. Each is given a batch of
 * one namespace's calls at a time, and no namespace has all of them.
 *
 * Code has no effects, so a call may be made twice. When a worker is lost, the
 * call fails that it has named; else its calls are made again, each alone, and
 * the one fails with which a worker is lost again. */
#ifndef IO_BACKEND_WORKER_POOL_H
#define IO_BACKEND_WORKER_POOL_H

#include "src/io/backend/backend_line.h"
#include "src/io/backend/worker.h"
#include "src/node/common/metrics.h"

#include <uv.h>

struct worker_pool;

/* `options` are borrowed. */
struct worker_pool *worker_pool_new(uv_loop_t *uv,
                                    const struct worker_options *options,
                                    struct metrics *metrics);

/* End the workers, forget their calls, and free. */
void worker_pool_close(struct worker_pool *pool);

/* Begin calls of the line, whose next is one of code; false: no worker is free
 * for it. */
bool worker_pool_serve(struct worker_pool *pool, struct backend_line *line);

#endif
