/* SPDX-License-Identifier: Apache-2.0 */
/* What is remembered of origins that were forgotten. */
#include "storage/index/log_pruned.h"

#include "base/event/event.h"
#include "base/larger.h"

static void forget_oldest(struct log_pruned *pruned)
{
    size_t oldest = 0;

    for (size_t n = 1; n < pruned->count; n++) {
        if (pruned->last[n].sequence < pruned->last[oldest].sequence) {
            oldest = n;
        }
    }
    pruned->unlisted = larger(pruned->unlisted, pruned->last[oldest].sequence);
    pruned->last[oldest] = pruned->last[--pruned->count];
}

bool log_pruned_covers(const struct log_pruned *pruned,
                       struct vector_entry last)
{
    bool covers = last.sequence <= pruned->unlisted;

    for (size_t n = 0; n < pruned->count; n++) {
        covers |= pruned->last[n].origin == last.origin &&
                  pruned->last[n].sequence >= last.sequence;
    }
    return covers;
}

void log_pruned_note(struct log_pruned *pruned, struct vector_entry last)
{
    size_t at = 0;

    pruned->floor = larger(pruned->floor, last.sequence);
    if (last.origin == VECTOR_FLOOR) {
        pruned->unlisted = larger(pruned->unlisted, last.sequence);
        return;
    }
    while (at < pruned->count && pruned->last[at].origin != last.origin) {
        at++;
    }
    if (at == LOG_PRUNED_LISTED_MAX) {
        forget_oldest(pruned);
        at = pruned->count;
    }
    if (at == pruned->count || pruned->last[at].sequence < last.sequence) {
        pruned->last[at] = last;
    }
    pruned->count += at == pruned->count;
}

void log_pruned_write(const struct log_pruned *pruned, struct buffer *out)
{
    buffer_u64(out, VECTOR_FLOOR);
    buffer_u64(out, pruned->unlisted);
    vector_put_entries(out, pruned->last, pruned->count);
}

bool log_pruned_read(struct log_pruned *pruned, struct bytes entries)
{
    struct vector_entry last;

    while (vector_take_entry(&entries, &last)) {
        log_pruned_note(pruned, last);
    }
    return entries.len == 0;
}

bool log_pruned_knows(const struct log_pruned *pruned, uint64_t origin)
{
    bool known = origin == VECTOR_FLOOR;

    for (size_t n = 0; n < pruned->count; n++) {
        known |= event_same_node(pruned->last[n].origin, origin);
    }
    return known;
}

void log_pruned_floor(const struct log_pruned *pruned, struct vector *ret)
{
    if (pruned->floor > 0) {
        (void)vector_set(ret, VECTOR_FLOOR, pruned->floor);
    }
}

bool log_pruned_gone(const struct log_pruned *pruned,
                     const struct vector *after)
{
    bool any = vector_get(after, VECTOR_FLOOR) < pruned->unlisted;

    for (size_t n = 0; n < pruned->count; n++) {
        const struct vector_entry *last = &pruned->last[n];

        any |= vector_get(after, last->origin) < last->sequence;
    }
    return any;
}
