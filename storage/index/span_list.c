/* SPDX-License-Identifier: Apache-2.0 */
/* All levels share one allocation, and each is padded with zeros to a whole
 * group. Removed places stay until they are half of the list. */
#include "storage/index/span_list.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/rank.h"
#include "base/larger.h"

#include <stdlib.h>

#define GROUP 16

void span_list_done(struct span_list *l)
{
    free(l->places);
    *l = (struct span_list){0};
}

static size_t whole_groups(size_t count)
{
    return (count + GROUP - 1) / GROUP * GROUP;
}

static void append(struct span_list *l, uint64_t place, uint64_t end)
{
    size_t at = l->count++;

    l->places[at] = place;
    for (size_t level = 0; level < l->level_count && l->ends[level][at] < end;
         level++) {
        l->ends[level][at] = end;
        at /= GROUP;
    }
}

/* Copy what is listed to a new allocation, with `added` unless that is 0. */
static void rebuild(struct span_list *l, uint64_t added)
{
    struct span_list old = *l;
    size_t count = old.count - old.removed;
    size_t size = whole_groups(count + count / 2 + 1);
    size_t offsets[SPAN_LEVELS_MAX] = {0};
    size_t total = size;

    *l = (struct span_list){.capacity = size};
    for (;; size = whole_groups(size / GROUP)) {
        check(l->level_count < SPAN_LEVELS_MAX);
        offsets[l->level_count++] = total;
        total += size;
        if (size == GROUP) {
            break;
        }
    }
    l->places = alloc_array_zero(total, sizeof(uint64_t));
    for (size_t level = 0; level < l->level_count; level++) {
        l->ends[level] = l->places + offsets[level];
    }
    for (size_t at = 0; at < old.count; at++) {
        if (added != 0 && added <= old.places[at]) {
            append(l, added, SPAN_OPEN);
            added = 0;
        }
        if (old.ends[0][at] != 0) {
            append(l, old.places[at], old.ends[0][at]);
        }
    }
    if (added != 0) {
        append(l, added, SPAN_OPEN);
    }
    span_list_done(&old);
}

void span_list_add(struct span_list *l, uint64_t place)
{
    if (l->count == l->capacity ||
        (l->count > 0 && place <= l->places[l->count - 1])) {
        rebuild(l, place);
    } else {
        append(l, place, SPAN_OPEN);
    }
}

size_t span_list_rank(const struct span_list *l, uint64_t from)
{
    size_t low = 0;
    size_t high = l->count;

    /* Places differ by at least 1, so one that is near either end is found
     * among few entries: a busy channel's last, and those that are trimmed. */
    if (high == 0 || from > l->places[high - 1]) {
        return high;
    }
    if (from <= l->places[0]) {
        return 0;
    }
    low = high - 1 - smaller(high - 1, l->places[high - 1] - from);
    high = smaller(high - 1, from - l->places[0]);
    return low +
           rank_find(l->places + low, high - low, sizeof(*l->places), 0, from);
}

uint64_t span_list_end(const struct span_list *l, uint64_t place)
{
    size_t at = span_list_rank(l, place);

    return at < l->count && l->places[at] == place ? l->ends[0][at] : 0;
}

/* The maximum of the group of `at`, which cannot exceed `most`. */
static uint64_t group_max(const uint64_t *ends, size_t at, uint64_t most)
{
    const uint64_t *group = ends + at / GROUP * GROUP;
    uint64_t max = 0;

    for (size_t n = GROUP; n-- > 0 && max < most;) {
        max = larger(max, group[n]);
    }
    return max;
}

/* Trimming removes places in ascending order, and passes few between them. */
static size_t find(const struct span_list *l, uint64_t place, size_t hint)
{
    if (hint < l->count && l->places[hint] == place) {
        return hint;
    }
    for (size_t at = l->last_removed;
         at < smaller(l->last_removed + GROUP, l->count) &&
         l->places[at] <= place;
         at++) {
        if (l->places[at] == place) {
            return at;
        }
    }
    return span_list_rank(l, place);
}

uint64_t span_list_close(struct span_list *l,
                         uint64_t place,
                         uint64_t end,
                         size_t hint)
{
    size_t at = find(l, place, hint);
    uint64_t before =
        at < l->count && l->places[at] == place ? l->ends[0][at] : 0;

    if (before == 0) {
        return 0;
    }
    check(end <= before);
    l->ends[0][at] = end;
    for (size_t level = 1;
         level < l->level_count && l->ends[level][at / GROUP] == before;
         level++) {
        uint64_t max = group_max(l->ends[level - 1], at, before);

        if (max == before) {
            break;
        }
        at /= GROUP;
        l->ends[level][at] = max;
    }
    l->removed += end == 0;
    l->last_removed = end == 0 ? at : l->last_removed;
    if (l->removed == l->count) {
        span_list_done(l);
    } else if (l->removed > l->count / 2 + GROUP) {
        rebuild(l, 0);
    }
    return before;
}

size_t span_list_next(const struct span_list *l, size_t at, uint64_t horizon)
{
    size_t level = 0;
    size_t count = l->count; /* of this level's entries */

    while (at < count && l->ends[level][at] <= horizon) {
        if (++at % GROUP == 0 && level + 1 < l->level_count) {
            at /= GROUP;
            count = whole_groups(count) / GROUP;
            level++;
        }
    }
    if (at >= count) {
        return l->count;
    }
    while (level-- > 0) {
        for (at *= GROUP; l->ends[level][at] <= horizon;) {
            at++;
        }
    }
    return at;
}
