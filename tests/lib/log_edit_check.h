/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a log after an edit. */
#ifndef TESTS_LIB_LOG_EDIT_CHECK_H
#define TESTS_LIB_LOG_EDIT_CHECK_H

#include "storage/log/log.h"

/* Assert that the tables agree with the records. It reads the whole log. */
void log_edit_check(struct log *log);

#endif
