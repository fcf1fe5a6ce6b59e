/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a cursor. */
#ifndef TESTS_LIB_CURSOR_CHECK_H
#define TESTS_LIB_CURSOR_CHECK_H

#include "proto/appsync/cursor.h"

/* Assert the invariants of a cursor that a node has made. For tests only,
 * because a client can send any other. */
void cursor_check(const struct cursor *c);

#endif
