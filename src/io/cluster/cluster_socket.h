/* SPDX-License-Identifier: Apache-2.0 */
/* The TCP connections that the links between nodes run over, those of strangers
 * included. What happens to them goes to the hub as one of its inputs, always
 * from the loop, also when connecting fails at once.
 *
 * Of the cluster's thread alone. */
#ifndef IO_CLUSTER_CLUSTER_SOCKET_H
#define IO_CLUSTER_CLUSTER_SOCKET_H

#include "base/container/list.h"
#include "src/io/cluster/cluster_inlet.h"
#include "src/node/common/intake.h"

#include <uv.h>

struct cluster_sockets {
    const struct cluster_inlet *inlet;
    const struct intake *intake; /* of what peers send */
    uint64_t connect_ms_max;

    struct list list;
    uv_timer_t timer;       /* of who connects, and of who is held */
    uint64_t held_since_ms; /* nothing is read; 0: it is */
};

/* The fields before `list` are set; the others are made. */
void cluster_socket_begin(struct cluster_sockets *all, uv_loop_t *loop);

/* Close them all, and tell nobody. */
void cluster_socket_end(struct cluster_sockets *all);

/* Somebody connected to us: takes the descriptor over. */
void cluster_socket_accept(struct cluster_sockets *all, int fd);

/* Send, close and connect as the hub asks. CONNECTED or REFUSED follows from
 * the loop. */
void cluster_socket_flush(struct cluster_sockets *all);

#endif
