/* SPDX-License-Identifier: Apache-2.0 */
/* Lets connected clients go first when a shard's loop is behind.
 *
 * A *newcomer* is a connection whose input no user is waiting for yet: a TLS
 * handshake, or a WebSocket that has neither subscribed nor published. While
 * the loop is behind (poller_is_behind()), it *shelves* newcomers instead of
 * reading them, and their input stays with the kernel. It reads them at the end
 * of the turn, for a limited time.
 *
 * A storm of reconnects therefore delays neither the established clients nor
 * the requests of new HTTP connections. Three queues take turns, so new TLS
 * handshakes cannot hold up the users who have begun. A backend's handshake has
 * its own queue if its address has published before. That does not help a
 * backend that shares its address with the users.
 *
 * A shelved handshake's timeout begins when the loop first reads it. Otherwise
 * a long storm would close the clients that the loop had kept waiting.
 *
 * A shelved socket is in its queue instead of the loop's socket_watch. */
#ifndef IO_SERVER_NEWCOMERS_H
#define IO_SERVER_NEWCOMERS_H

#include "src/io/net/socket_watch.h"

enum newcomers_queue {
    NEWCOMERS_BACKEND,  /* unread TLS handshakes from a backend's address */
    NEWCOMERS_STRANGER, /* those from other addresses */
    NEWCOMERS_BEGUN,    /* the other handshakes, and WebSockets */
    NEWCOMERS_QUEUES,
};

struct newcomers {
    struct list queues[NEWCOMERS_QUEUES]; /* sockets, by `watch_node` */
    struct socket_watch *watch;           /* where they return to */
    unsigned round;                       /* selects the next queue */
    bool reading; /* this module is reading sockets, so it shelves none */
};

void newcomers_init(struct newcomers *all, struct socket_watch *watch);

/* Return all sockets to the watch without reading them. */
void newcomers_done(struct newcomers *all);

/* Whether any socket is shelved. */
bool newcomers_wait(const struct newcomers *all);

/* The socket has input. True: it is shelved, and must not be read now. */
bool newcomers_shelve(struct newcomers *all, struct socket *s);

/* Call it after a TLS socket's input, to learn the addresses of backends. */
void newcomers_note(const struct socket *s);

/* Read shelved sockets, at the end of a turn that began at `began_ms`. */
void newcomers_read(struct newcomers *all, uint64_t began_ms, uint64_t now_ms);

/* Before a drain, read each socket that may have sent a publish and has no
 * subscription. The drain would close it as idle, with its input unread. */
void newcomers_read_publishers(struct newcomers *all);

#endif
