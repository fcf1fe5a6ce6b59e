/* SPDX-License-Identifier: Apache-2.0 */
/* AWS_LAMBDA: an authorizer is asked about a token, an operation and a channel,
 * and its verdict holds for those three. What it has let in is asked about
 * again when the verdict's time is over, and ends with a no.
 *
 * That costs more calls, but a decision for the token alone would open every
 * channel. */
#ifndef NODE_MODE_MODE_LAMBDA_H
#define NODE_MODE_MODE_LAMBDA_H

#include "src/node/mode/mode.h"

#define MODE_LAMBDA_TOKEN_BYTES_MAX 8192

/* Whether the token is a JWT past its expiry, so that a denial says nothing
 * about its user. The signature is not checked. */
bool mode_lambda_has_expired(const struct modes *m, struct bytes token);

/* Get a verdict on the holder's lease that was requested after m->verdicts was
 * `since`. PROBLEM_PENDING: call again when m->verdicts has changed. A denial
 * ends the lease, unless `keeps_lease`. `*ret` is borrowed from the cache. */
enum problem mode_lambda_ask_again(struct modes *m,
                                   const struct lease_holder *holder,
                                   uint32_t since,
                                   bool keeps_lease,
                                   const struct grant **ret);

/* The cached grant of an authorizer that allows the holder's lease, or NULL. */
const struct grant *mode_lambda_grant(struct modes *m,
                                      const struct lease_holder *holder);

void mode_lambda_tick(struct modes *m);
uint64_t mode_lambda_due_ms(const struct modes *m);
void mode_lambda_done(struct modes *m);

#endif
