/* SPDX-License-Identifier: Apache-2.0 */
/* AWS_LAMBDA: an authorizer is asked about a token, an operation and a channel,
 * and its verdict holds for those three. What it has let in is asked about
 * again when the verdict's time is over, and ends with a no. */
#ifndef NODE_MODE_MODE_LAMBDA_H
#define NODE_MODE_MODE_LAMBDA_H

#include "src/node/mode/mode.h"

#define MODE_LAMBDA_TOKEN_BYTES_MAX 8192

/* Get a verdict on the holder's lease that was requested after m->verdicts was
 * `since`. PROBLEM_PENDING: call again when m->verdicts has changed. A denial
 * ends the lease. `*ret` is borrowed from the cache. */
enum problem mode_lambda_ask_again(struct modes *m,
                                   const struct lease_holder *holder,
                                   uint32_t since,
                                   const struct grant **ret);

/* The cached grant of an authorizer behind the holder's lease, or NULL. */
const struct grant *mode_lambda_grant(struct modes *m,
                                      const struct lease_holder *holder);

void mode_lambda_tick(struct modes *m);
uint64_t mode_lambda_due_ms(const struct modes *m);
void mode_lambda_done(struct modes *m);

#endif
