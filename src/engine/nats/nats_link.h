/* SPDX-License-Identifier: Apache-2.0 */
/* The connection to one of the servers. A thread of its own connects and sends,
 * because both can block. All functions here are for the main thread, which
 * never waits for a server.
 *
 * libnats' reconnection is off, since it would resend publishes and hide the
 * break. What was queued for one connection is never sent on another. */
#ifndef ENGINE_NATS_NATS_LINK_H
#define ENGINE_NATS_NATS_LINK_H

#include "src/engine/nats/nats_options.h"

#define NATS_LINK_INBOX_BYTES 48

/* Messages that the batch owns. Zeroed, it is empty. */
struct nats_link_batch {
    natsMsg **items;
    size_t count;
    size_t capacity;
};

struct nats_link_state {
    uint64_t connection;               /* counts from 1; 0: there is none */
    char inbox[NATS_LINK_INBOX_BYTES]; /* it receives the subjects INBOX.* */
    size_t payload_bytes_max;
    bool refused;       /* the settings are the reason that there is none */
    uint64_t troubles;  /* how often `trouble` was set */
    struct why trouble; /* the last failure, or error from the server */
};

void nats_link_add(struct nats_link_batch *batch, natsMsg *message);
void nats_link_clear(struct nats_link_batch *batch); /* destroys them */

/* Returns a descriptor that is readable when nats_link_take() has news. */
int nats_link_start(const struct nats_options *options);

/* Exchanges the empty `batch` for the messages that have arrived. The state is
 * at least as new as they are. */
void nats_link_take(struct nats_link_batch *batch, struct nats_link_state *ret);

/* Takes a message of about `bytes`, which nats_link_flush() passes on if
 * `connection` is still open. */
void nats_link_send(natsMsg *message, size_t bytes);
void nats_link_flush(uint64_t connection);
size_t nats_link_unsent(void);

#endif
