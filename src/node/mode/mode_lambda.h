/* SPDX-License-Identifier: Apache-2.0 */
/* AWS_LAMBDA: an authorizer is asked about a token, an operation and a channel,
 * and its verdict holds for those three. What it has let in is asked about
 * again when the verdict's time is over, and ends with a no. */
#ifndef NODE_MODE_MODE_LAMBDA_H
#define NODE_MODE_MODE_LAMBDA_H

#include "src/node/mode/mode.h"

#define MODE_LAMBDA_TOKEN_BYTES_MAX 8192

void mode_lambda_tick(struct modes *m);
uint64_t mode_lambda_due_ms(const struct modes *m);
void mode_lambda_done(struct modes *m);

#endif
