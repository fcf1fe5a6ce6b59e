/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a shard's table of accesses. */
#ifndef TESTS_LIB_ACCESS_CHECK_H
#define TESTS_LIB_ACCESS_CHECK_H

#include "src/node/access/access.h"

/* Between two steps: abort unless requests and questions are consistent. */
void access_check(const struct shard *shard);

#endif
