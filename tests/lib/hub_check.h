/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a hub. */
#ifndef TESTS_LIB_HUB_CHECK_H
#define TESTS_LIB_HUB_CHECK_H

#include "cluster/hub/hub.h"

/* Ends the process unless the hub, its membership, its replication and its
 * links are whole: for tests, after each step and the pulls behind it. */
void hub_check(const struct hub *h);

#endif
