/* SPDX-License-Identifier: Apache-2.0 */
/* Asking the log costs a read, so it happens at most once for each origin of a
 * page, and only near the last event of an origin that has ended. */
#include "src/node/fanout/replay_fold.h"

#include "src/node/client/shard_state.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/fanout/format.h"
#include "src/node/fanout/replay.h"
#include "src/node/fanout/replay_gap.h"

#define ENDED_MIN 4

/* The rows before `sequence` that are still their origins' last events, and
 * that `at` lacks. */
static void find_ended(struct fanout *f,
                       const struct vector *at,
                       uint64_t sequence,
                       struct vector *ret)
{
    const struct cursor_table *t = origin_table_used(&f->deliveries.origins);

    ret->count = 0;
    for (size_t i = 0; t != NULL && i < t->count; i++) {
        struct vector_entry row = t->entries[i];

        if (row.sequence < sequence &&
            vector_get(at, row.origin) < row.sequence &&
            vector_get(&f->vector, row.origin) == row.sequence) {
            (void)vector_set(ret, row.origin, row.sequence);
        }
    }
}

/* No event of `ended` has a lower place. This needs no read. */
static uint64_t first_place(const struct shard *shard,
                            const struct vector *ended)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct vector others;

    vector_copy(&others, &shard->fanout->vector);
    for (size_t i = 0; i < ended->count; i++) {
        struct vector_entry e = ended->entries[i];

        (void)vector_set(&others, e.origin, e.sequence - 1);
    }
    return lookup->seek(lookup->context, &others);
}

void replay_fold_advance(const struct shard *shard,
                         struct replay_page *page,
                         const struct log_page_record *record)
{
    const struct subscription *s = page->representative->subscription;
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct vector ended;
    struct vector passed;
    struct vector stored;

    if (!s->format->cursors || s->format->unscoped ||
        event_is_engine(record->sequence) ||
        vector_get(&page->at, record->origin) !=
            vector_get(&page->begin, record->origin)) {
        return;
    }
    find_ended(shard->fanout, &page->at, record->sequence, &ended);

    /* After a failed read the cursor is longer, but still right. */
    if (ended.count < ENDED_MIN ||
        (!s->latest && first_place(shard, &ended) >= record->place) ||
        lookup->passed(lookup->context, record->place - 1, &passed) != 0 ||
        (s->latest &&
         lookup->passed(lookup->context, shard->fanout->place, &stored) != 0)) {
        return;
    }
    for (size_t i = ended.count; i-- > 0;) {
        struct vector_entry e = ended.entries[i];

        /* A snapshot needs none of the events that have left the log. */
        if (s->latest && vector_get(&page->known, e.origin) >= e.sequence) {
            e.sequence = vector_get(&stored, e.origin);
        }
        if (vector_get(&passed, e.origin) < e.sequence) {
            vector_remove(&ended, e.origin);
        }
    }
    replay_gap_pass(page, &ended);
}
