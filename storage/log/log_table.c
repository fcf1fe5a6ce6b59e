/* SPDX-License-Identifier: Apache-2.0 */
/* What is kept in memory of each event on disk: its place, by its channel, its
 * key and its origin. */
#include "base/larger.h"
#include "storage/log/log_state.h"

void log_table_add(struct log *log, uint64_t place, const struct record *record)
{
    struct log_mark event = {.sequence = record->sequence,
                             .predecessor = record->predecessor,
                             .place = place};

    if (event_is_engine(record->sequence) && !record->gone) {
        /* A producer may give no time, or one that is far ahead. */
        uint64_t ms = record->time_ms > 0 ? record->time_ms : UINT64_MAX;

        event.latest_ms =
            smaller(ms, log_taken_ms(&log->taken, place)) & INT64_MAX;
    }
    if (record->gone) {
        log_thin_note(log, place, record);
    } else {
        index_add(log->index, record->channel, place, record_weight(record));
    }
    log_origin_add(log, record->origin, &event);
    log_find_add(log, record_key_digest(record), place);
}

void log_table_remove(struct log *log,
                      uint64_t place,
                      const struct record *record)
{
    index_remove(log->index, record->channel, place, record_weight(record));
    log_find_forget(log, record_key_digest(record), place);
}
