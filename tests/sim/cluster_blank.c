/* SPDX-License-Identifier: Apache-2.0 */
/* A block keeps its mark while it has an expired event that is not due. */
#include "tests/sim/cluster_blank.h"

#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"

/* False: the record is left to a later pass. */
static bool blank_record(struct disk *d,
                         const struct blank_rules *rules,
                         struct disk_record *r)
{
    struct bytes channel = bytes_of(r->channel, r->channel_len);
    enum event_state state = index_state(d->index, channel, r->place, 0);

    if (r->damaged || r->gone || r->blank != EVENT_NOT_BLANK) {
        return true;
    }
    if (rules->is_erased(rules->context, r)) {
        index_latest_release(d->index, channel, r->place, r->sequence, 0);
        disk_blank(r, EVENT_BLANK_ERASED);
    } else if (state == EVENT_RETAINED ||
               (state == EVENT_OUTDATED && !rules->superseded)) {
        return true;
    } else if (rules->is_due(rules->context, r)) {
        disk_blank(r, EVENT_BLANK_EXPIRED);
    } else {
        return false;
    }
    rules->blanked(rules->context, r);
    return true;
}

void blank_marked(struct disk *d, const struct blank_rules *rules)
{
    uint64_t end = 0;
    uint64_t block;

    while ((block = index_window_marked(d->index, INDEX_TO_SCRUB, end)) !=
           UINT64_MAX) {
        bool done = true;

        end = block + BLOCK_SET_PLACES;
        for (size_t i = 0; i < d->base.count; i++) {
            struct disk_record *r = &d->base.records[i];

            done &= r->place < block || r->place >= end ||
                    blank_record(d, rules, r);
        }
        for (size_t i = disk_find_place(d, block);
             i < d->count && d->records[i].place < end;
             i++) {
            done &= blank_record(d, rules, &d->records[i]);
        }
        if (done) {
            index_window_unmark(d->index, INDEX_TO_SCRUB, block, end);
        }
    }
}
