/* SPDX-License-Identifier: Apache-2.0 */
/* Requests of one method over one keep-alive connection, pipelined: answers
 * come in the order of the requests. */
#ifndef IO_NET_HTTP_CLIENT_H
#define IO_NET_HTTP_CLIENT_H

#include "src/io/net/outbound.h"

#define HTTP_CLIENT_ANSWER_BYTES_MAX (2 * 1024 * 1024)

struct http_client; /* one connection */

struct http_client_options {
    struct outbound_target target;
    const char *authority; /* the Host field; kept by the caller */
    const char *api_path;  /* before the next; likewise, or NULL */
    const char *path;      /* kept by the caller */
    const char *method;    /* NULL: POST, the only one with a body */
    bool pace;             /* ask the server to delay, not refuse, at a rate */
    size_t answer_bytes_max; /* 0: HTTP_CLIENT_ANSWER_BYTES_MAX */
    struct bytes api_key;    /* len 0: none; kept by the caller */
    bool token; /* it goes in Authorization, even if it is not a JWT */
};

struct http_client_events {
    /* One answer, of any status; `body` is borrowed for the call. */
    void (*answered)(void *context, int status, struct bytes body);
    /* The last call, and the client's end: it must not be used again. Requests
     * without an answer will have none. */
    void (*closed)(void *context, int rc, const struct why *why);
};

/* Begins to connect. `answered` comes once a request, in their order, until
 * `closed` does, also when it could not connect. */
struct http_client *http_client_open(uv_loop_t *loop,
                                     const struct http_client_options *options,
                                     const struct http_client_events *events,
                                     void *context);

/* Send one request, with what `path` contains now; before the connection is
 * there it waits for it. `body` is copied. RC_BUSY, and nothing was taken: the
 * bound on what waits is met. */
int http_client_post(struct http_client *c, struct bytes body);

/* End it. No event follows. Allowed within `answered`. */
void http_client_close(struct http_client *c);

/* The text of one request with this body, as http_client_post() sends it. */
void http_client_request(const struct http_client_options *options,
                         struct bytes body,
                         struct buffer *out);

#endif
