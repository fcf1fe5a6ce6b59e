/* SPDX-License-Identifier: Apache-2.0 */
/* The event log.journal has three causes; its reason tells them apart. */
#include "src/io/log/log_report.h"

#include "src/io/os/logger.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_usage.h"

#include <string.h>

static void warn_no_journal(bool *told, int error)
{
    if (error != 0 && !*told) {
        logger_line(LOGGER_LOG_JOURNAL,
                    "reason=\"cannot create the file 'journal' in data_dir: "
                    "%s\" action=\"each commit takes two syncs; no event is at "
                    "risk\"",
                    strerror(error));
    }
    *told = error != 0;
}

void log_report_state(struct log *log,
                      struct metrics *metrics,
                      bool *journal_told)
{
    struct usage_values values =
        index_latest_usage(log_index(log), bytes_of(NULL, 0), NULL);
    struct log_stat stat;

    log_stat(log, &stat);
    metrics_set(metrics, log_corrupt_records, stat.corrupt_count);
    metrics_set(metrics, log_record_bytes, stat.record_bytes);
    metrics_set(metrics, log_window_bytes, stat.window_bytes);
    metrics_set(metrics, log_window_bytes_max, stat.bytes_max);
    metrics_set(metrics, log_window_bytes_fit, stat.bytes_fit);
    metrics_set(metrics, log_events, stat.event_count);
    metrics_set(metrics, log_evicted, index_usage_evicted(log_index(log)));
    metrics_set(metrics, log_index_bytes, stat.index_bytes);
    metrics_set(metrics, log_index_bytes_max, stat.index_bytes_max);
    metrics_set(metrics, log_values, values.count);
    metrics_set(metrics, log_value_bytes, values.bytes);
    metrics_set(metrics, log_value_index_bytes, values.memory);
    warn_no_journal(journal_told, stat.journal_error);
}

/* Their publishers were answered: all that is left is to say so. */
void log_report_lost_events(size_t count)
{
    if (count > 0) {
        logger_line(LOGGER_LOG_LOST,
                    "events=%zu reason=\"durability is memory\"",
                    count);
    }
}

void log_report_kept_journal(const struct why *why)
{
    logger_line(LOGGER_LOG_JOURNAL,
                "reason=\"%s\" action=\"the newest events stay in the file "
                "'journal' until the next start; keep that file\"",
                why->text);
}
