/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a reader that was denied, and is admitted again later, from resuming
 * into the time between.
 *
 * A denial removes the subscription's own record. The user's other records have
 * keys that the node cannot know, so it also writes a *barrier*: an ended
 * record for that user and channel, which invalidates those with earlier
 * claims. A credential that names no user may be shared, and gets no barrier.
 * For a claim that this node has not seen, the nodes' clocks decide the order.
 *
 * This happens only while a record from before the last recheck can be valid.
 * At other times, a subscribe needs no lookup of a barrier. */
#ifndef NODE_RESUME_RESUME_DENIAL_H
#define NODE_RESUME_RESUME_DENIAL_H

#include "src/node/resume/resume_claim.h"

struct grant;

/* The principal of the user's barriers; 0: the grant names no user. */
uint64_t resume_denial_principal(const struct client *c,
                                 const struct grant *grant);

/* The application has denied an open subscription. */
void resume_denial_end(struct subscription *s, uint64_t principal);

/* It has denied a subscribe of a rechecked user, whom `grant` identifies. */
void resume_denial_refuse(struct client *c,
                          const struct grant *grant,
                          const struct client_msg *msg,
                          const struct channel_name *pattern);

#endif
