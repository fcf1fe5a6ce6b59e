/* SPDX-License-Identifier: Apache-2.0 */
/* OAuth 2 access tokens for calls. Backends with the same credentials share one
 * token, and at most one request for it runs at a time. A token is renewed in
 * the background when it is used shortly before its expiry.
 *
 * A call that gets no token fails without a status, like a call to a backend
 * that is down: the token endpoint's status is no verdict on the call. */
#ifndef IO_BACKEND_BACKEND_OAUTH_H
#define IO_BACKEND_BACKEND_OAUTH_H

#include "src/io/backend/backend_http.h"
#include "src/io/backend/backend_line.h"

struct backend_oauth;

/* `lines` and `http` are borrowed. */
struct backend_oauth *backend_oauth_new(struct backend_lines *lines,
                                        struct backend_http *http);

/* Forget all calls, after backend_http_close(); for free() when the loop has
 * ended. Accepts NULL. */
void backend_oauth_close(struct backend_oauth *oauth);

/* As backend_http_send(), for a backend that has a token URL. */
void backend_oauth_send(struct backend_oauth *oauth,
                        struct backend_line *line,
                        struct call *call);

/* A call of backend_oauth_send() has a result. Returns true if the backend has
 * rejected its token and the call should be sent once more. */
bool backend_oauth_retries(struct backend_oauth *oauth, struct call *call);

/* Call this after serving the lines, and before taking their ended calls.
 * Returns true if the lines must be served again. Accepts NULL. */
bool backend_oauth_turn(struct backend_oauth *oauth);

#endif
