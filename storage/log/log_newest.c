/* SPDX-License-Identifier: Apache-2.0 */
/* The index has the places, and the record has the mark. */
#include "storage/log/log_newest.h"

#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_state.h"

struct newest {
    struct log *log;
    struct log_visible visible;
    bool hidden;
    bool end;
};

static bool inspect(uint64_t place, const struct record *record, void *context)
{
    struct newest *n = context;
    enum index_role role =
        index_latest_any(n->log->index)
            ? index_latest_role(n->log->index, record->channel, place)
            : INDEX_ORDINARY;

    n->hidden =
        !log_visible_covers(
            &n->visible, place, record->origin, record->sequence) ||
        role == INDEX_OUTDATED ||
        (role == INDEX_ORDINARY && log_find_is_duplicate(n->log, place, NULL));
    n->end = record->end && !n->hidden;
    return false;
}

int log_newest_before(struct log *log,
                      struct bytes channel,
                      uint64_t *place,
                      bool *ret_end,
                      struct why *why)
{
    struct newest n; /* an initializer would clear the vector's 8 KB */
    int rc;

    n.log = log;
    log_visible_now(log, &n.visible);
    *place = smaller(*place, n.visible.place + 1);
    do {
        n.hidden = n.end = false;
        *place = index_before(log->index, channel, *place);
        rc = log_read_places(log, place, *place > 0, inspect, &n, why);
    } while (rc == 0 && n.hidden);
    HOLD(&log->known_lock);
    *ret_end = *place > 0 ? n.end
                          : loss_table_stream(&log->losses.table, channel) ==
                                LOSS_STREAM_ENDED;
    return rc;
}

int log_newest(struct log *log,
               struct bytes channel,
               uint64_t *ret_place,
               bool *ret_end,
               struct why *why)
{
    *ret_place = UINT64_MAX;
    return log_newest_before(log, channel, ret_place, ret_end, why);
}
