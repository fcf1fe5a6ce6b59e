/* SPDX-License-Identifier: Apache-2.0 */
/* Calls as HTTP requests, by libcurl: connections are kept, HTTP/2 is spoken
 * where TLS agrees on it, every request is signed. No redirect is followed and
 * no proxy is used, as either would lead around backend_reach.
 *
 * A call has a second try when it cannot have reached the backend, or when that
 * is idempotent. */
#ifndef IO_BACKEND_BACKEND_HTTP_H
#define IO_BACKEND_BACKEND_HTTP_H

#include "src/io/backend/backend_line.h"
#include "src/io/backend/backend_reach.h"
#include "src/node/common/call.h"

#include <uv.h>

struct backend_http;

struct backend_http_options {
    struct backend_reach reach;
    const char *ca_file; /* NULL: the system's */
};

/* Told of each call's result. Returns true to put it back into its line. */
typedef bool backend_http_repeats(void *context, struct call *call);

/* `options` are borrowed. */
struct backend_http *backend_http_new(
    uv_loop_t *uv,
    const struct backend_http_options *options,
    backend_http_repeats *repeats,
    void *context);

/* Later requests use new connections and read the CA certificates again.
 * Accepts NULL. */
void backend_http_renew(struct backend_http *http);

/* Forget all calls; for free() when the loop has ended. Accepts NULL. */
void backend_http_close(struct backend_http *http);

/* Of a call that has begun in its line, where it ends. `token` is an OAuth
 * access token, or NULL. */
void backend_http_send(struct backend_http *http,
                       struct backend_line *line,
                       struct call *call,
                       const char *token);

#endif
