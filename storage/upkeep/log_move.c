/* SPDX-License-Identifier: Apache-2.0 */
/* Events that take a new place, because others were visible before them. */
#include "base/check.h"
#include "storage/log/log.h"
#include "storage/log/log_origin.h"
#include "storage/log/log_state.h"

int log_move(struct log *log,
             struct event *const *events,
             size_t count,
             struct why *why)
{
    bool any_damaged = log_corrupt_next(log, 0, false) != UINT64_MAX;
    struct vector rewound;
    int rc;

    check(!log->read_only && count > 0);
    if (log->failed) {
        return log_error_before(log, why);
    }
    log_residue_note(log, 0);
    rc = log_append_moved(log, events, count, why);
    if (rc != 0) {
        return rc;
    }
    rewound.count = 0;
    for (size_t n = 0; n < count; n++) {
        const struct record record = record_of(events[n]);

        if (!vector_knows(&rewound, record.origin)) {
            log_origin_rewind(log, events[n]);
        }
        /* Each origin keeps its order, and each event gets a later place. */
        check(record.sequence > vector_get(&rewound, record.origin));
        check(events[n]->place <= log->last_place);
        (void)vector_set(&rewound, record.origin, record.sequence);
        log_table_remove(log, events[n]->place, &record);
        log_corrupt_forget(log, events[n]->place);
    }
    log_append_settle(log, events, count);
    if (any_damaged) {
        log_origin_settle(log);
    }
    return 0;
}
