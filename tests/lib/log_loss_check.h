/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a log's record of lost events. */
#ifndef TESTS_LIB_LOG_LOSS_CHECK_H
#define TESTS_LIB_LOG_LOSS_CHECK_H

#include "storage/log/log.h"

/* Ends the process unless the record's invariants are true. */
void log_loss_check(struct log *log);

#endif
