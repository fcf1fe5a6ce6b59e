/* SPDX-License-Identifier: Apache-2.0 */
/* What the log's thread tells operators: metrics, and warnings of loss. */
#ifndef IO_LOG_LOG_REPORT_H
#define IO_LOG_LOG_REPORT_H

#include "src/node/common/metrics.h"
#include "storage/log/log.h"

/* Set the log's gauges, and warn once while its journal cannot be created. The
 * caller keeps `*journal_told`, which is false at first. */
void log_report_state(struct log *log,
                      struct metrics *metrics,
                      bool *journal_told);

/* Report `count` acknowledged events that the log refused, if there are any. */
void log_report_lost_events(size_t count);

/* Warn that log_finish() has failed. */
void log_report_kept_journal(const struct why *why);

#endif
