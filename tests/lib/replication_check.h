/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a replication. */
#ifndef TESTS_LIB_REPLICATION_CHECK_H
#define TESTS_LIB_REPLICATION_CHECK_H

#include "cluster/replication/replication.h"

/* Ends the process unless nobody is asked who is not linked, no origin is asked
 * of two, and no peer was told that we have what we have not. */
void replication_check(const struct replication *r);

#endif
