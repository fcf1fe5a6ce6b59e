/* SPDX-License-Identifier: Apache-2.0 */
/* What readers may see of the log. */
#include "storage/hold.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

static void copy(struct log_visible *to, const struct log_visible *from)
{
    to->all = from->all;
    to->place = from->place;
    vector_copy(&to->vector, &from->vector);
}

void log_visible_set(struct log *log, const struct log_visible *visible)
{
    log_table_show(log, visible);
    HOLD(&log->known_lock);

    log->visible_ahead |= visible->all != log->visible.all ||
                          !vector_equal(&visible->vector, &log->visible.vector);
    copy(&log->visible, visible);
}

int log_visible_save(struct log *log, struct why *why)
{
    MDB_txn *txn;
    int error;

    if (log->failed || (!log->visible_ahead && !log->taken.due &&
                        !log_manifest_is_behind(log))) {
        return 0;
    }
    error = log->taken.due ? log_flush_journal(log) : 0;
    error = error != 0 ? error : log_flush_begin(log, &txn);
    if (error == 0) {
        error = log_txn_end(txn, 0); /* log_flush_begin() has written it */
    }
    if (error != 0) {
        return log_error_end(log, error, "cannot write to the log", why);
    }
    log->visible_ahead = false;
    return 0;
}

void log_visible_now(struct log *log, struct log_visible *ret)
{
    HOLD(&log->known_lock);

    copy(ret, &log->visible);
}

void log_visible_appended(struct log *log,
                          struct event *const *events,
                          size_t count)
{
    if (!log->visible.all) {
        return;
    }
    log->visible.place = log->last_place;
    for (size_t n = 0; n < count; n++) {
        if (n + 1 == count || events[n]->origin != events[n + 1]->origin) {
            (void)vector_raise(
                &log->visible.vector, events[n]->origin, events[n]->sequence);
        }
    }
}

bool log_visible_covers(const struct log_visible *visible,
                        uint64_t place,
                        uint64_t origin,
                        uint64_t sequence)
{
    return visible->all || (place <= visible->place &&
                            sequence <= vector_get(&visible->vector, origin));
}
