/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of an index. */
#ifndef TESTS_LIB_INDEX_CHECK_H
#define TESTS_LIB_INDEX_CHECK_H

#include "storage/index/index.h"

/* Ends the process unless places ascend in every channel, every window is
 * within its bounds, and all that is counted for the whole is the sum of its
 * channels. Looks at everything. */
void index_check(struct index *i);

#endif
