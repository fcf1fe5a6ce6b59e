/* SPDX-License-Identifier: Apache-2.0 */
/* Looks at each socket of a loop now and then, for peers that have gone without
 * a word (liveness.h): nine times in the time that they may be silent. Of that
 * loop's thread. */
#ifndef IO_NET_SOCKET_WATCH_H
#define IO_NET_SOCKET_WATCH_H

#include "base/container/list.h"
#include "src/io/net/socket.h"

struct socket_watch {
    uv_timer_t timer;
    uint64_t silence_ms;
    void (*on_silent)(struct socket *s);
    struct list sockets; /* the one to be looked at next is first */
};

/* `on_silent` is called by the loop for each whose peer has gone, and is to
 * close it. */
void socket_watch_start(struct socket_watch *w,
                        uv_loop_t *loop,
                        uint64_t silence_ms,
                        void (*on_silent)(struct socket *s));

/* Close the sockets that are left, and let the loop end. */
void socket_watch_stop(struct socket_watch *w);

/* From now on; socket_close() ends it. */
void socket_watch_add(struct socket_watch *w, struct socket *s);

#endif
