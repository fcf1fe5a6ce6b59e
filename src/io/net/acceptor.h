/* SPDX-License-Identifier: Apache-2.0 */
/* One listening socket on a shard's loop: takes connections in small groups.
 * When the system has no descriptors left, whoever comes is turned away at
 * once, with one that is kept for this; when not even that helps, it pauses. */
#ifndef IO_NET_ACCEPTOR_H
#define IO_NET_ACCEPTOR_H

#include "base/bytes.h"
#include "proto/proxy/ip.h"
#include "src/io/os/logger_flood.h"

#include <stdbool.h>
#include <uv.h>

struct acceptor {
    uv_poll_t poll;
    uv_timer_t pause;
    uv_timer_t calm; /* looks whether a flood is over */
    int fd;          /* -1: none */
    int spare;       /* -1: none */
    /* Takes the descriptor over, which is non-blocking. */
    void (*on_accepted)(void *context, struct acceptor *acceptor, int fd);
    /* Somebody was turned away; may be NULL. */
    void (*on_refused)(void *context);
    /* What those are told who are turned away; len 0: nothing. */
    struct bytes farewell;
    void *context;
    uint64_t changed_ms; /* see acceptor_changed() */
    /* Of the connection that `on_accepted` is given: its peer, and whether it
     * is known to have inherited the current options of `fd`. */
    struct ip peer;
    bool inherited;
};

/* Begin to accept on `fd`, a listening socket, which is the acceptor's from
 * then on; with -1 there is nothing to accept and nothing to stop. Who wants to
 * count those turned away, or to tell them something, sets `on_refused` and
 * `farewell` in `a` afterwards. */
void acceptor_start(struct acceptor *a,
                    uv_loop_t *loop,
                    int fd,
                    void (*on_accepted)(void *context,
                                        struct acceptor *acceptor,
                                        int fd),
                    void *context);

/* Call after setting options on `fd`. Connections that already wait to be
 * accepted lack them, so `inherited` is false until those have been taken. */
void acceptor_changed(struct acceptor *a);

/* Close a connection that `on_accepted` was given and that is one too many. It
 * is counted, and logged as a flood is (logger_flood.h). `fd` is -1 if the
 * caller keeps the connection to refuse its request. */
void acceptor_refuse(struct acceptor *a, int fd);

/* Close the listening socket; who waited to be accepted is turned away. May be
 * called again. `a` is the loop's until that has let go of it. */
void acceptor_stop(struct acceptor *a);

#endif
