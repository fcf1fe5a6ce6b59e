/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of a log after an edit. */
#include "tests/lib/log_edit_check.h"

#include "base/check.h"
#include "storage/index/index.h"
#include "storage/log/log_state.h"

static int check_records(struct log *log, MDB_cursor *cursor, void *context)
{
    struct log_walker w = {.log = log, .cursor = cursor, .place = 1};
    uint64_t *count = context;
    int error;

    for (error = log_read_first(&w); error == 0; error = log_read_next(&w)) {
        struct record r;

        check(w.place <= log->last_place);
        if (log_read_record(w.value, &r) != 0) {
            ++*count;
            continue;
        }
        *count += !r.gone;
        if (w.place < log->base_end) {
            const struct log_origin *o = log_origin_find(log, r.origin);

            check(o != NULL);
            check(log_base_next(&o->base, r.sequence - 1).place == w.place);
        } else {
            check(r.gone || index_has(log->index, r.channel, w.place));
        }
    }
    return error;
}

/* The index may still list records that were deleted while damaged. */
void log_edit_check(struct log *log)
{
    uint64_t count = 0;

    check(log->base_end <= log->last_place + 1);
    check(log_read_events(log, check_records, &count) == MDB_NOTFOUND);
    check(index_count(log->index) <= count + log->damage.left_count);
}
