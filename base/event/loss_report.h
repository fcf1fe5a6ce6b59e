/* SPDX-License-Identifier: Apache-2.0 */
/* Which lost events a reader may lack (storage/log/log_loss.h). */
#ifndef BASE_EVENT_LOSS_REPORT_H
#define BASE_EVENT_LOSS_REPORT_H

#include <stdbool.h>
#include <stdint.h>

struct loss_report {
    bool any;
    bool trimmed; /* events up to the low water */
    bool evicted; /* later ones, with all earlier events of their channels */
    bool between; /* evicted ones, whose earlier events may still be there */
    bool removal; /* the removal of a value in the reader's namespace */

    /* The expired events of that namespace that a full log has dropped. */
    uint64_t dropped_place; /* their stand-ins lie no further; 0: none */
    uint64_t dropped_since; /* a reader that began there asked for none, */
    uint64_t aged_before;   /* unless it is still before this place */

    uint64_t damaged_place; /* up to here, the index may list lost records */
};

#endif
