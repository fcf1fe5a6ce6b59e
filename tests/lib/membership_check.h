/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a membership. */
#ifndef TESTS_LIB_MEMBERSHIP_CHECK_H
#define TESTS_LIB_MEMBERSHIP_CHECK_H

#include "cluster/membership/membership.h"

/* Ends the process unless the membership is whole: for tests, after each step.
 */
void membership_check(const struct membership *m);

#endif
