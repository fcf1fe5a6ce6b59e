/* SPDX-License-Identifier: Apache-2.0 */
/* A gap costs a reader without cursors its connection. So it gets none for an
 * erased event, nor for one from before it began. */
#include "src/node/delivery/eligibility.h"

#include "base/check.h"

static enum eligibility gap_if(bool missed)
{
    return missed ? ELIGIBILITY_GAP : ELIGIBILITY_SKIP;
}

enum eligibility eligibility_of(struct eligibility_reader reader,
                                enum event_state state,
                                uint64_t place)
{
    switch (state) {
    case EVENT_RETAINED:
        return ELIGIBILITY_DELIVER;
    case EVENT_ERASED:
        return gap_if(reader.cursors);
    case EVENT_EXPIRED:
    case EVENT_GONE:
        return gap_if(reader.cursors || place > reader.since_place);
    case EVENT_EXPIRED_BEFORE:
    case EVENT_GONE_BEFORE:
    case EVENT_UNRETAINED:
        return gap_if(!reader.only_retained);
    case EVENT_OUTDATED:
    case EVENT_OTHER:
        return ELIGIBILITY_SKIP;
    case EVENT_PENDING:
        break;
    }
    check_unreachable();
}

void eligibility_early(uint64_t not_before_ms,
                       const struct vector *have,
                       struct vector *ret)
{
    ret->count = 0;
    if (not_before_ms > 0) {
        vector_copy(ret, have);
        vector_remove_partitions(ret);
        vector_cap(ret, event_sequence_next(0, not_before_ms) - 1);
    }
}
