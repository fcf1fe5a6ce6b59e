/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a replication. */
#ifndef TESTS_LIB_REPLICATION_CHECK_H
#define TESTS_LIB_REPLICATION_CHECK_H

#include "cluster/replication/replication.h"

/* Ends the process unless the requests, gaps, leases and the check of values
 * agree with the linked peers and with what the log has. */
void replication_check(const struct replication *r);

#endif
