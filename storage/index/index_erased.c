/* SPDX-License-Identifier: Apache-2.0 */
/* Each pattern has a sorted array of disjoint runs. */
#include "storage/index/index_erased.h"

#include "base/alloc.h"
#include "base/container/array.h"
#include "base/event/rank.h"
#include "base/larger.h"
#include "storage/index/index_prefix.h"

#include <stdlib.h>

/* Of a pattern that gets runs. */
#define EVENTS_MIN 64

#define PART_EVENTS_MAX (2 * INDEX_ERASED_RUN_MIN)
#define UNCOUNTED (PART_EVENTS_MAX + 1)

/* About as many blocks as one page of the log has. */
#define LOOKAHEAD_PARTS 128

struct erased_pattern {
    struct map_node node;
    uint64_t stream_end;
    uint64_t *partitions;
    size_t partition_count;
    struct index_erased_run *runs;
    size_t count;
};

static void free_pattern(struct map_node *node, void *context)
{
    struct erased_pattern *p = map_entry(node, struct erased_pattern, node);
    struct index *i = context;

    map_remove(&i->erased.patterns, node);
    free(p->runs);
    free(p->partitions);
    free(p);
}

void index_erased_done(struct index *i)
{
    map_each(&i->erased.patterns, free_pattern, i);
    map_done(&i->erased.patterns);
}

bool index_erased_shorten(struct bytes *pattern)
{
    while (pattern->len > 2) {
        if (pattern->data[--pattern->len - 1] == '/') {
            return true;
        }
    }
    return false;
}

static struct erased_pattern *find_pattern(struct index *i, struct bytes name)
{
    return i->erased.run_count == 0
               ? NULL
               : (void *)map_find(&i->erased.patterns, name);
}

/* The position of the first run that ends after `place`. */
static size_t rank_of(const struct erased_pattern *p, uint64_t place)
{
    return RANK_OF(p->runs, p->count, end, place + 1);
}

/* `p` may be NULL. */
static struct index_erased_run *run_at(const struct erased_pattern *p,
                                       uint64_t place)
{
    size_t at = p == NULL ? 0 : rank_of(p, place);

    return p != NULL && at < p->count && p->runs[at].first <= place
               ? &p->runs[at]
               : NULL;
}

static void insert_run(struct index *i,
                       struct erased_pattern *p,
                       size_t at,
                       struct index_erased_run run)
{
    p->runs = alloc_array_resize(p->runs, p->count + 1, sizeof(run));
    memmove(p->runs + at + 1, p->runs + at, (p->count++ - at) * sizeof(run));
    p->runs[at] = run;
    i->erased.run_count++;
}

static void remove_runs(struct index *i,
                        struct erased_pattern *p,
                        size_t at,
                        size_t count)
{
    p->count -= count;
    memmove(
        p->runs + at, p->runs + at + count, (p->count - at) * sizeof(*p->runs));
    i->erased.run_count -= count;
}

static bool is_prefix(struct bytes pattern)
{
    return pattern.data[pattern.len - 1] == '/';
}

static bool has_partition(const struct erased_pattern *p, uint64_t partition)
{
    return array_has_u64(p->partitions, p->partition_count, partition);
}

/* Lower bounds for a pattern's events on disk. */
struct extent {
    uint64_t count;
    uint64_t first;
};

static void extend(void *context, struct index_channel *c)
{
    struct extent *e = context;

    if (c != NULL && c->count > 0) {
        e->count += c->count;
        e->first = smaller(e->first, index_channel_place(c, 0));
    }
}

static struct extent extent_of(struct index *i, struct bytes pattern)
{
    struct extent e = {.first = UINT64_MAX};
    struct index_prefix *p = NULL;

    if (is_prefix(pattern)) {
        p = index_prefix_groups(i, pattern, extend, &e);
    } else {
        extend(&e, index_channel_find(i, pattern));
    }
    if (p != NULL && p->blocks->count > 0) {
        e.count += p->references + p->blocks->count;
        e.first = smaller(e.first,
                          (index_channel_place(p->blocks, 0) - 1) *
                              INDEX_BLOCK_PLACES);
    }
    return e;
}

static void prune(struct map_node *node, void *context)
{
    struct erased_pattern *p = map_entry(node, struct erased_pattern, node);
    struct extent e = extent_of(context, node->key);

    remove_runs(context, p, 0, e.count == 0 ? p->count : rank_of(p, e.first));
    if (p->count == 0) {
        free_pattern(node, context);
    }
}

/* NULL: the block gets no new run. */
static struct erased_pattern *add_block(
    struct index *i,
    struct bytes pattern,
    uint64_t first,
    const struct index_erased_traits *traits)
{
    INDEX_HOLD(i);
    struct erased_pattern *p;

    if (i->erased.run_count >= i->erased.prune_count) {
        map_each(&i->erased.patterns, prune, i);
        i->erased.prune_count = 2 * i->erased.run_count + 64;
    }
    p = find_pattern(i, pattern);
    if (p == NULL && extent_of(i, pattern).count >= EVENTS_MIN) {
        p = map_add(&i->erased.patterns, sizeof(*p), pattern);
        p->stream_end = UINT64_MAX;
    }
    if (p == NULL || run_at(p, first) != NULL) {
        return NULL;
    }
    for (size_t n = 0; n < traits->count; n++) {
        if (!has_partition(p, traits->partitions[n])) {
            p->partitions = alloc_array_resize(
                p->partitions, p->partition_count + 1, sizeof(uint64_t));
            p->partitions[p->partition_count++] = traits->partitions[n];
        }
    }
    p->stream_end = smaller(p->stream_end, traits->stream_end);
    insert_run(
        i,
        p,
        rank_of(p, first),
        (struct index_erased_run){first,
                                  first + BLOCK_SET_PLACES,
                                  is_prefix(pattern) ? traits->count : 0});
    return p;
}

/* Merge a run with the next if the pattern has no event between them. Only this
 * thread changes runs, so it reads them without the lock. */
static void merge(struct index *i, struct erased_pattern *p, size_t at)
{
    struct index_erased_run *run = &p->runs[at];

    if (at + 1 < p->count &&
        (run->end == run[1].first ||
         index_prefix_nearest(i, p->node.key, larger(run->end, 1), false) >=
             run[1].first)) {
        INDEX_HOLD(i);

        if (run->count + run[1].count > PART_EVENTS_MAX) {
            run->end = run[1].first;
            return;
        }
        run->end = run[1].end;
        run->count += run[1].count;
        remove_runs(i, p, at + 1, 1);
    }
}

void index_erased_add(struct index *i,
                      struct bytes pattern,
                      uint64_t place,
                      const struct index_erased_traits *traits)
{
    struct erased_pattern *p =
        add_block(i, pattern, place - place % BLOCK_SET_PLACES, traits);

    if (p != NULL) {
        size_t at = rank_of(p, place);

        merge(i, p, at);
        if (at > 0) {
            merge(i, p, at - 1);
        }
    }
}

void index_erased_uncount(struct index *i, struct bytes channel, uint64_t place)
{
    /* Only this thread changes runs. */
    while (i->erased.run_count > 0 && index_erased_shorten(&channel)) {
        INDEX_HOLD(i);
        struct index_erased_run *run = run_at(find_pattern(i, channel), place);

        if (run != NULL) {
            run->count = UNCOUNTED;
        }
    }
}

/* Either half of a run may be empty afterwards. */
void index_erased_forget(struct index *i, struct bytes channel, uint64_t place)
{
    INDEX_HOLD(i);
    const uint64_t first = place - place % BLOCK_SET_PLACES;

    do {
        struct erased_pattern *p = find_pattern(i, channel);
        struct index_erased_run *run = run_at(p, place);

        if (run != NULL) {
            const struct index_erased_run before = {
                run->first, first, is_prefix(channel) ? UNCOUNTED : 0};

            run->count = before.count;
            run->first = first + BLOCK_SET_PLACES;
            insert_run(i, p, (size_t)(run - p->runs), before);
        }
    } while (index_erased_shorten(&channel));
}

bool index_erased_find(struct index *i,
                       struct bytes pattern,
                       uint64_t place,
                       struct index_erased_run *ret)
{
    INDEX_HOLD(i);
    const struct erased_pattern *p = find_pattern(i, pattern);
    const struct index_erased_run *run = run_at(p, place);

    if (run == NULL) {
        return false;
    }
    *ret = *run;
    for (size_t n = run - p->runs; n-- > 0 && p->runs[n].end == ret->first;) {
        ret->first = p->runs[n].first;
    }
    while (++run < p->runs + p->count && run->first == ret->end) {
        ret->end = run->end;
    }
    return true;
}

bool index_erased_may_have(struct index *i,
                           struct bytes pattern,
                           uint64_t partition)
{
    INDEX_HOLD(i);
    const struct erased_pattern *p = find_pattern(i, pattern);

    return p == NULL || has_partition(p, partition);
}

uint64_t index_erased_next(struct index *i, struct bytes prefix, uint64_t place)
{
    INDEX_HOLD(i);
    const struct erased_pattern *p = find_pattern(i, prefix);
    size_t at = p == NULL ? 0 : RANK_OF(p->runs, p->count, first, place + 1);
    size_t end = p == NULL ? 0 : smaller(p->count, at + LOOKAHEAD_PARTS);

    while (at < end && p->runs[at].count < INDEX_ERASED_RUN_MIN) {
        at++;
    }
    return at < end ? p->runs[at].first : UINT64_MAX;
}

static bool retains_from(const struct index_space *s, uint64_t place)
{
    return s != NULL && s->values == NULL && !index_channel_keeps_none(s) &&
           place >= s->expired_before &&
           place > larger(s->last_expired, s->last_trimmed);
}

struct index_lost index_erased_sum(struct index *i,
                                   struct bytes prefix,
                                   uint64_t from,
                                   uint64_t until)
{
    INDEX_HOLD(i);
    const struct erased_pattern *p = find_pattern(i, prefix);
    struct index_lost sum = {.place = from - 1};

    if (p == NULL ||
        !retains_from((void *)map_find(&i->spaces, event_namespace(prefix)),
                      from)) {
        return sum;
    }
    for (size_t n = rank_of(p, from); n < p->count; n++) {
        const struct index_erased_run *part = &p->runs[n];

        if (larger(part->first, 1) != sum.place + 1 || part->end - 1 > until ||
            part->count == UNCOUNTED) {
            break;
        }
        sum.place = part->end - 1;
        sum.count += part->count;
    }
    return sum;
}

struct index_lost index_erased_count(struct index *i,
                                     struct bytes channel,
                                     uint64_t from,
                                     uint64_t until,
                                     bool until_end)
{
    INDEX_HOLD(i);
    const struct erased_pattern *p = find_pattern(i, channel);
    const struct index_erased_run *run = run_at(p, from);
    struct index_channel *c =
        run == NULL ? NULL : index_channel_find(i, channel);
    uint32_t first;
    uint32_t end;

    if (c == NULL) {
        return (struct index_lost){0};
    }
    until = until_end ? smaller(until, p->stream_end - 1) : until;
    first = index_channel_rank(c, from - 1);
    end = index_channel_rank(c, smaller(until, run->end - 1));
    return first < end ? (struct index_lost){index_channel_place(c, end - 1),
                                             end - first}
                       : (struct index_lost){0};
}
