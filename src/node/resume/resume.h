/* SPDX-License-Identifier: Apache-2.0 */
/* Resume for WebSocket clients that know no cursors (doc/aws/resume.md). Such a
 * client subscribes again with the same random id or `weir-resume` value, or as
 * the same user, and continues from the position that it last confirmed, on any
 * node.
 *
 * In a cluster, a new subscription gets no events until its lookup is done. Its
 * client's output, with `subscribe_success`, is held back until then, and until
 * a first record is safe. Both waits are bounded, and the client's later
 * messages are handled meanwhile. */
#ifndef NODE_RESUME_RESUME_H
#define NODE_RESUME_RESUME_H

#include "src/node/resume/resume_claim.h"

struct replay_start;

#define RESUME_SAVING_MS_MAX 250

/* Start a new subscription that has a claim, and record it if the limits allow.
 * `start` applies unless it continues an earlier one. */
void resume_begin(struct subscription *s,
                  struct resume_claim *claim,
                  struct replay_start *start);

/* Continue with the clients that wait. */
void resume_poll(struct shard *shard);

/* Count and log that a resumed subscription has missed events. */
void resume_lost(const struct subscription *s, const char *reason);

#endif
