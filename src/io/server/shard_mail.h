/* SPDX-License-Identifier: Apache-2.0 */
/* What letters to a shard hold, when the shard does not want it any more. */
#ifndef IO_SERVER_SHARD_MAIL_H
#define IO_SERVER_SHARD_MAIL_H

#include "src/io/os/mailbox.h"
#include "src/io/server/shard_loop.h"

/* What MAIL_LISTEN brings: listening sockets, taken over, and this memory. */
struct shard_loop_ports {
    int fds[SERVER_PORTS]; /* -1: none */
};

void shard_mail_close_ports(struct shard_loop_ports *ports);

/* Let go of all that waits, once its loop has ended. */
void shard_mail_drop(struct mailbox *m);

#endif
