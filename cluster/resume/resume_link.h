/* SPDX-License-Identifier: Apache-2.0 */
/* The store's side of a link, for the hub's thread alone.
 *
 * A new link continues where the last one ended, also after a restart of either
 * node. A busy node gathers changes and queries for a few milliseconds, so the
 * number of its frames grows neither with its clients nor with its peers. */
#ifndef CLUSTER_RESUME_RESUME_LINK_H
#define CLUSTER_RESUME_RESUME_LINK_H

#include "base/buffer.h"

struct resume_peer;
struct resume_store;

/* The result is valid until resume_link_close(). */
struct resume_peer *resume_link_open(struct resume_store *s, uint64_t node);
void resume_link_close(struct resume_store *s, struct resume_peer *p);

/* Take the content of a frame. RC_MALFORMED, RC_TOO_LARGE. */
int resume_link_receive(struct resume_store *s,
                        struct resume_peer *p,
                        struct bytes frame);

/* Release what has been gathered, once the monotonic time of the second
 * function has come. */
void resume_link_flush(struct resume_store *s, uint64_t now_ms);
uint64_t resume_link_due_ms(const struct resume_store *s);

/* The links pause when they have read STEP_RESUME_CHANGES. The store then wakes
 * their thread, and they continue after the next resume_link_flush(). */
bool resume_link_is_paused(const struct resume_store *s);

/* Replace the content of `out` by that of the next frame, which has less than
 * 48 KB and may be empty. False: there is none. */
bool resume_link_next(struct resume_store *s,
                      struct resume_peer *p,
                      struct buffer *out);

/* For a node that stops: whether its peers have been sent all. */
bool resume_link_hand_on(struct resume_store *s, uint64_t now_ms);

#endif
