/* SPDX-License-Identifier: Apache-2.0 */
/* One engine program as a child of the node, and the socket to it
 * (proto/engine/engine_frame.h). The link belongs to one libuv loop. Its owner
 * notices silence, and starts another link after this one is lost. */
#ifndef IO_ENGINE_ENGINE_LINK_H
#define IO_ENGINE_ENGINE_LINK_H

#include "base/why.h"
#include "proto/engine/engine_frame.h"
#include "proto/engine/engine_settings.h"

#include <uv.h>

struct engine_link;

struct engine_link_owner {
    void *context;

    /* The frame is borrowed for the call, which may close the link. The
     * link itself logs CREATED and WARNING. */
    void (*on_frame)(void *context, const struct engine_frame *frame);

    /* Follows the frames of one read; may be NULL. */
    void (*on_pause)(void *context);

    /* The program has exited or broken the protocol. The owner must close the
     * link, in the call or later. */
    void (*on_lost)(void *context, const char *reason);
};

/* Starts the program and sends OPEN. RC_NOT_FOUND: it is not installed.
 * RC_IO. */
int engine_link_start(uv_loop_t *uv,
                      const struct engine_open *open,
                      const struct engine_link_owner *owner,
                      struct engine_link **ret,
                      struct why *why);

/* Kills the program. No callback follows. Accepts NULL. */
void engine_link_close(struct engine_link *link);

/* Queues a copy of the frame until engine_link_flush(). The owner bounds the
 * queue with engine_link_unsent(). */
void engine_link_send(struct engine_link *link,
                      const struct engine_frame *frame);
void engine_link_flush(struct engine_link *link);
size_t engine_link_unsent(const struct engine_link *link);

/* Stops or resumes reading the socket. Frames that were read already are still
 * delivered. */
void engine_link_hold(struct engine_link *link, bool held);

#endif
