/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the identity and the headers of a subscribe, to repeat its invocation.
 */
#ifndef NODE_ACCESS_ACCESS_CONTEXT_H
#define NODE_ACCESS_ACCESS_CONTEXT_H

#include "src/node/access/access_state.h"

struct client_msg;

/* Of one context, and on average of those of one connection. A context beyond
 * either limit is not kept. In a recheck, its client must subscribe again. */
#define ACCESS_CONTEXT_BYTES_MAX ((size_t)32 << 10)

/* Replace the context. A renewal changes only the credential's headers. */
void access_context_keep(struct access *a,
                         const struct grant *grant,
                         const struct client_msg *msg,
                         bool renewal);
void access_context_release(struct access *a);

/* A run of onSubscribe with the context. `fresh` is the authorizer's new grant,
 * which has the identity, or NULL. */
struct handler_run *access_context_run(const struct access *a,
                                       const struct grant *fresh,
                                       struct handler *handler,
                                       const struct channel_name *pattern);

#endif
