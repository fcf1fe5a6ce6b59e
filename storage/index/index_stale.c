/* SPDX-License-Identifier: Apache-2.0 */
/* Versions do not order the records of a partition, so no removal counts as
 * winning against an engine's value. */
#include "storage/index/index_stale.h"

#include "storage/index/index_winner.h"

enum value_verdict index_stale_judge(struct index *i, const struct event *value)
{
    INDEX_HOLD(i);
    const struct index_values *v = index_winner_values(i, value->channel);
    const struct index_channel *c = index_channel_find(i, value->channel);
    const struct index_winner *w = c != NULL ? c->winner : NULL;

    if (v == NULL || v->marks.unready) {
        return VALUE_UNKNOWN;
    }
    if (w != NULL && w->bytes > 0) {
        return VALUE_KEEP;
    }
    return w != NULL && !event_is_engine(value->sequence) &&
                   w->version > event_version(value)
               ? VALUE_REMOVED
               : VALUE_ABSENT;
}
