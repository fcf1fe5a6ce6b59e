/* SPDX-License-Identifier: Apache-2.0 */
/* The backends' thread: it takes the calls of all shards, gives each its turn
 * (backend_line), makes it over HTTP, in a worker or at an engine, and mails it
 * back. */
#ifndef IO_BACKEND_BACKEND_LOOP_H
#define IO_BACKEND_BACKEND_LOOP_H

#include "base/container/list.h"
#include "proto/engine/engine_settings.h"
#include "src/io/backend/backend_http.h"
#include "src/io/backend/worker.h"
#include "src/io/os/mailbox.h"
#include "src/node/common/metrics.h"

struct backend_loop;

struct backend_loop_options {
    struct backend_http_options http;
    struct worker_options workers;
    struct metrics *metrics;
    struct engine_topics *topics;
    struct mailbox *const *shards; /* there before the first call */
};

/* What `options` point to is borrowed until it stops. */
struct backend_loop *backend_loop_start(
    const struct backend_loop_options *options);

/* From any thread: take a list of calls; each comes back as MAIL_CALL. */
void backend_loop_call(struct backend_loop *loop, struct list *calls);

/* From any thread: later calls read the CA certificates again. */
void backend_loop_renew(struct backend_loop *loop);

/* From any thread: later calls use these engines, which are copied. */
void backend_loop_engines(struct backend_loop *loop,
                          const struct engine_settings *engines,
                          size_t count);

/* End at once, forget the calls that are here, and free. Accepts NULL. */
void backend_loop_stop(struct backend_loop *loop);

#endif
