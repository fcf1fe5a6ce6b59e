/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a link. */
#ifndef TESTS_LIB_LINK_CHECK_H
#define TESTS_LIB_LINK_CHECK_H

#include "cluster/link/link.h"

/* Ends the process unless the link is whole. */
void link_check(const struct link *l);

/* Ends the process unless `bytes` is what the marks hold together. */
void link_check_inflight(const struct inflight *i);

#endif
