/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a resume store. */
#ifndef TESTS_LIB_RESUME_CHECK_H
#define TESTS_LIB_RESUME_CHECK_H

struct resume_store;

/* Ends the process unless the store's editions, counters, marks and peers agree
 * with its copies. It visits every copy, and takes no lock. */
void resume_check(const struct resume_store *s);

#endif
