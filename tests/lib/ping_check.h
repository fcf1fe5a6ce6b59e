/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a client's waiters for a pong. */
#ifndef TESTS_LIB_PING_CHECK_H
#define TESTS_LIB_PING_CHECK_H

#include "src/node/client/ping.h"

/* Abort unless the invariants of the client's waiters are true. */
void ping_check(const struct client *c);

#endif
