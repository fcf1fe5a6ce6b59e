/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the identity and the headers of a subscribe, to invoke onSubscribe with
 * them later. Every reader has a context, because any namespace can get a
 * handler. The readers of one API key usually share theirs, and a WebSocket's
 * JWT is stored only once, without the identity that follows from it. */
#ifndef NODE_ACCESS_ACCESS_CONTEXT_H
#define NODE_ACCESS_ACCESS_CONTEXT_H

#include "src/node/access/access_state.h"

struct client_msg;

/* Of one context, and on average of those of one connection. A context beyond
 * either limit is not kept. In a recheck, its client must subscribe again. */
#define ACCESS_CONTEXT_BYTES_MAX ((size_t)32 << 10)

/* The average at which readers without a handler get no further context. */
#define ACCESS_CONTEXT_UNUSED_BYTES_MAX ((size_t)4 << 10)

/* Replace the context. A renewal changes only the credential's headers. */
void access_context_keep(struct subscription *s,
                         const struct grant *grant,
                         const struct client_msg *msg,
                         bool renewal);
void access_context_release(struct subscription *s);

/* The resume_denial_principal() of its grant, or 0 if it has no context. */
uint64_t access_context_principal(const struct subscription *s);

/* A run of onSubscribe with the context. `fresh` is the authorizer's new grant,
 * which has the identity, or NULL. Returns NULL if it has no usable context. */
struct handler_run *access_context_run(const struct subscription *s,
                                       const struct grant *fresh,
                                       struct handler *handler,
                                       const struct channel_name *pattern);

#endif
