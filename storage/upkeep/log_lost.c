/* SPDX-License-Identifier: Apache-2.0 */
/* What left the log as a damaged record does not say what it was. But the first
 * whole one of its origin that is left says what came before it; and where none
 * is left, all is lost. */
#include "storage/log/log_origin.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

/* How far behind the head it is looked for what came after it. */
#define LOOK_BEHIND_MAX 4096

/* From the end of the base, and no further than the place `until`. */
static int note(struct log *log,
                MDB_cursor *cursor,
                uint64_t place,
                uint64_t until)
{
    struct vector met = {0};
    MDB_val value;
    int error = log_txn_get(cursor, MDB_SET_RANGE, &place, &value);

    if (error != 0 && error != MDB_NOTFOUND) {
        return error;
    }
    log_origin_lose_before(log, error == 0 ? place : UINT64_MAX);
    for (unsigned n = 0; error == 0 && place < until && n < LOOK_BEHIND_MAX;
         n++) {
        struct record record;

        if (log_read_record(value, &record) == 0 &&
            !vector_knows(&met, record.origin) &&
            vector_raise(&met, record.origin, record.sequence)) {
            log_origin_lose(log, record.origin, record.predecessor);
        }
        error = log_txn_get(cursor, MDB_NEXT, &place, &value);
    }
    if (error == 0 && until == UINT64_MAX) {
        log_origin_lose_unmet(log, &met, place);
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

/* A damaged record that stays may count as gone with them, as after a start:
 * nothing says which of them was whose. */
int log_lost_left(struct log *log, MDB_cursor *cursor, uint64_t base_end)
{
    return note(log, cursor, base_end, UINT64_MAX);
}

/* What is damaged yet may be the next to be whole. */
int log_lost_mended(struct log *log, MDB_cursor *cursor, void *context)
{
    (void)context;
    return note(log,
                cursor,
                log->base_end,
                log_corrupt_next(log, log->base_end, false));
}
