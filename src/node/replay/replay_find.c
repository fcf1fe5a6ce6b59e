/* SPDX-License-Identifier: Apache-2.0 */
/* From a wish, or a cursor, to a place in the log. */
#include "src/node/replay/replay_find.h"

#include "base/check.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/apis.h"
#include "src/node/config/shard_options.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/scope/downtime.h"
#include "src/node/scope/scope.h"

/* By how much the clocks of two nodes may differ: an hour, as when one of them
 * takes the local time for the common one, and as much again. */
#define CLOCKS_APART_MS_MAX (UINT64_C(2) * 60 * 60 * 1000)

/* Whether what a cursor covers and we have not can be on its way: a cursor that
 * another node gave out is for what is on a disk. Our clock may have been set
 * back: what has come from the others shows theirs. */
static bool may_come(const struct shard_options *options,
                     struct moment now,
                     const struct vector *have,
                     uint64_t sequence)
{
    uint64_t latest_ms = now.wall_ms;

    for (size_t i = 0; i < have->count; i++) {
        uint64_t had = have->entries[i].sequence;
        uint64_t ms = event_is_engine(had) ? 0 : event_sequence_ms(had);

        latest_ms = latest_ms > ms ? latest_ms : ms;
    }
    return options->clustered &&
           event_sequence_ms(sequence) < latest_ms + CLOCKS_APART_MS_MAX;
}

/* What is visible when a subscription begins: that its shard may have yet to
 * walk to some of it is nobody's business. */
struct present {
    const struct channel_name *patterns; /* of the subscription */
    size_t pattern_count;
    uint64_t place;
    struct vector at;
};

/* The origins outside the scope must not draw the place back. */
static uint64_t seek(const struct shard_lookup *lookup,
                     const struct scope *scope,
                     const struct vector *have,
                     const struct vector *after)
{
    struct vector wide;

    vector_copy(&wide, after);
    scope_widen(scope, have, &wide);
    return lookup->seek(lookup->context, &wide);
}

/* A partition's sequence can be any distance ahead, as its cell may lag. No log
 * remembers a node that never published, so an origin without events makes a
 * cursor foreign only if no other origin is known. */
static enum problem place_after(const struct shard *shard,
                                const struct scope *scope,
                                const struct vector *have,
                                struct replay_start *start)
{
    const struct shard_options *options = &shard->options;
    const struct shard_lookup *lookup = &options->lookup;
    bool known = false;
    bool unknown = false;

    if (!scope_accepts(scope, options->config, &start->at)) {
        return PROBLEM_CURSOR_SOURCE;
    }
    for (size_t i = 0; i < start->at.count; i++) {
        const struct vector_entry *e = &start->at.entries[i];

        if (event_is_engine(e->sequence) ||
            !scope_meets(scope, e->origin, e->sequence)) {
            continue;
        }
        if (lookup->knows(lookup->context, e->origin) &&
            (e->sequence <= vector_get(have, e->origin) ||
             may_come(options, shard->now, have, e->sequence))) {
            known |= e->origin != VECTOR_FLOOR;
        } else if (e->sequence == 0) {
            unknown = true;
        } else {
            return PROBLEM_CURSOR_UNKNOWN;
        }
    }
    start->position.place = seek(lookup, scope, have, &start->at);
    return unknown && !known ? PROBLEM_CURSOR_UNKNOWN : PROBLEM_NONE;
}

/* A partition goes by its engine's times, which costs a read of the log. So
 * those outside the scope stay at the present. */
static int since_partitions(const struct shard_options *options,
                            const struct present *present,
                            uint64_t ms,
                            struct vector *at)
{
    const struct shard_lookup *lookup = &options->lookup;
    struct map scopes = {0};
    struct scope *scope = scope_get(
        &scopes, options->config, present->patterns, present->pattern_count);
    struct vector met;
    int rc = 0;

    met.count = 0;
    for (size_t i = 0; i < present->at.count; i++) {
        struct vector_entry e = present->at.entries[i];

        if (event_is_engine(e.sequence)) {
            (void)vector_set(scope_has_partition(scope, e.origin) ? &met : at,
                             e.origin,
                             e.sequence);
        }
    }
    scope_unref(scope);
    map_done(&scopes);
    if (met.count > 0) {
        rc = lookup->since(lookup->context, ms, &met);
        vector_merge(at, &met);
    }
    return rc;
}

/* Sequences begin with the clock's milliseconds: everything below the one of
 * that moment counts as seen, and so does what was taken before it, as its
 * origin's clock may have been ahead. */
static enum problem place_since(const struct shard_options *options,
                                const struct present *present,
                                uint64_t ms,
                                struct replay_start *ret)
{
    const struct shard_lookup *lookup = &options->lookup;
    uint64_t taken = lookup->taken_before(lookup->context, ms);
    struct vector seen;

    vector_copy(&ret->at, &present->at);
    vector_remove_partitions(&ret->at);
    vector_cap(&ret->at, ms == 0 ? 0 : (ms << 16) - 1);
    if (since_partitions(options, present, ms, &ret->at) != 0) {
        return PROBLEM_STORAGE_READ;
    }
    lookup->low_water(lookup->context, bytes_of(NULL, 0), &seen);
    vector_merge(&ret->at, &seen);
    if (taken > 0) {
        if (lookup->vector_at(lookup->context, taken, &seen) != 0) {
            return PROBLEM_STORAGE_READ;
        }
        vector_merge(&ret->at, &seen);
    }
    ret->position.place = lookup->seek(lookup->context, &ret->at);
    return PROBLEM_NONE;
}

uint64_t replay_find_since(const struct shard_options *options,
                           const struct channel_name *pattern,
                           uint64_t ms)
{
    struct present present = {.patterns = pattern, .pattern_count = 1};
    struct replay_start start;

    present.place =
        options->lookup.vector(options->lookup.context, &present.at);
    return place_since(options, &present, ms, &start) == PROBLEM_NONE
               ? start.position.place
               : 0;
}

static enum problem place_now(const struct present *present,
                              struct replay_start *ret)
{
    ret->position.place = present->place + 1;
    vector_copy(&ret->at, &present->at);
    return PROBLEM_NONE;
}

static bool all_have_history(const struct shard_options *options,
                             const struct channel_name *patterns,
                             size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!apis_has_history(options->config,
                              channel_name_namespace(&patterns[i]))) {
            return false;
        }
    }
    return true;
}

/* What the windows hold: where it begins, or further on where `ret` is. */
static enum problem place_retained(const struct shard_options *options,
                                   const struct present *present,
                                   const struct channel_name *patterns,
                                   size_t pattern_count,
                                   struct replay_start *ret)
{
    const struct shard_lookup *lookup = &options->lookup;
    uint64_t kept =
        lookup->retained_from(lookup->context, patterns, pattern_count);
    struct vector at;

    ret->position.only_retained = true;
    ret->position.since_place = present->place;
    if (kept <= ret->position.place && ret->at.count > 0) {
        return PROBLEM_NONE; /* the cursor there is known */
    }
    ret->position.place =
        kept > ret->position.place ? kept : ret->position.place;
    if (lookup->vector_at(lookup->context, ret->position.place - 1, &at) != 0) {
        return PROBLEM_STORAGE_READ;
    }
    vector_merge(&ret->at, &at);
    return PROBLEM_NONE;
}

static bool has_erasures(const struct shard_options *options,
                         const struct channel_name *channel)
{
    if (options->erasures != NULL) {
        erasure_table_follow(options->erasures, options->registry);
    }
    return erasure_table_concerns(options->erasures,
                                  channel_name_view(channel));
}

void replay_find_last(const struct shard_options *options,
                      uint64_t count,
                      struct replay_start *start)
{
    const struct shard_lookup *lookup = &options->lookup;

    check(count > 0);
    start->position.mode = REPLAY_MODE_LAST;
    start->position.back.last = count;
    start->position.place = larger(start->stored_place, 1);
    start->position.only_retained = true;
    start->position.since_place = start->stored_place;
    lookup->low_water(lookup->context, bytes_of(NULL, 0), &start->at);
}

enum problem replay_find(const struct shard_options *options,
                         struct moment now,
                         const struct channel_name *patterns,
                         size_t pattern_count,
                         const struct replay_request *request,
                         struct replay_start *ret)
{
    const struct shard_lookup *lookup = &options->lookup;
    enum problem problem = PROBLEM_NONE;
    struct present present;

    present.patterns = patterns;
    present.pattern_count = pattern_count;
    present.place = lookup->vector(lookup->context, &present.at);
    replay_find_clear(ret);
    ret->first = true;
    ret->stored_place = present.place;
    ret->position.place = 1;
    if (!all_have_history(options, patterns, pattern_count)) {
        ret->position.since_place = present.place;
    }
    if (request->kind == REPLAY_ALL &&
        apis_count_latest(options->config, patterns, pattern_count) ==
            pattern_count) {
        ret->position.only_retained = true;
        ret->position.since_place = present.place;
        return PROBLEM_NONE; /* values lie below the low-water marks */
    }
    switch (request->kind) {
    case REPLAY_NONE:
        return place_now(&present, ret);
    case REPLAY_AFTER:
        return origin_table_expand(
                   options->registry, &request->after, &ret->at, &ret->snapshot)
                   ? PROBLEM_NONE
                   : PROBLEM_CURSOR_UNKNOWN;
    case REPLAY_LAST:
        if (request->count == 0 || present.place == 0) {
            return place_now(&present, ret);
        }
        /* The index does not know which events are erased. */
        if (pattern_count > 1 || patterns[0].wildcard ||
            has_erasures(options, &patterns[0])) {
            replay_find_last(options, request->count, ret);
            return PROBLEM_NONE;
        }
        ret->position.place = lookup->last(
            lookup->context, channel_name_view(&patterns[0]), request->count);
        if (ret->position.place == 0) {
            return place_now(&present, ret);
        }
        break;
    case REPLAY_SECONDS:
        problem = place_since(options,
                              &present,
                              now.wall_ms -
                                  smaller(request->count * 1000, now.wall_ms),
                              ret);
        break;
    case REPLAY_SINCE:
        problem = place_since(options, &present, request->count, ret);
        break;
    case REPLAY_ALL:
        break;
    }
    return problem != PROBLEM_NONE
               ? problem
               : place_retained(
                     options, &present, patterns, pattern_count, ret);
}

/* `start` has the two vectors of a cursor. Only a reader of values continues a
 * snapshot. For any other, the events that it covers count as seen. */
static enum problem place_cursor(const struct shard *shard,
                                 const struct scope *scope,
                                 const struct vector *have,
                                 bool latest,
                                 struct replay_start *start)
{
    struct vector at;
    enum problem problem;

    start->position.latest.from_cursor =
        start->at.count + start->snapshot.count > 0;
    if (start->snapshot.count == 0) {
        return place_after(shard, scope, have, start);
    }
    scope_check_read(&shard->options, scope, have, NULL, &start->snapshot);
    vector_copy(&at, &start->at);
    vector_merge(&start->at, &start->snapshot);
    problem = place_after(shard, scope, have, start);
    if (latest) {
        start->position.latest.removals_from = start->position.place;
        vector_copy(&start->at, &at);
        start->position.place = seek(&shard->options.lookup, scope, have, &at);
    } else {
        start->snapshot.count = 0;
    }
    return problem;
}

/* A cursor must have room for both vectors, and the position may need all of
 * these origins. Without some in the snapshot, a reader is only reset sooner.
 */
void replay_find_snapshot_vectors(struct vector *at,
                                  struct vector *ret_snapshot)
{
    at->count = smaller(at->count, VECTOR_ORIGINS_MAX - at->count);
    vector_copy(ret_snapshot, at);
    at->count = 0;
}

void replay_find_snapshot(struct replay_start *start)
{
    replay_find_snapshot_vectors(&start->at, &start->snapshot);
    start->position.latest.removals_from = start->position.place;
    start->position.place = 1;
}

static bool wants_snapshot(const struct replay_request *request)
{
    const struct cursor *c = &request->after;

    return request->kind == REPLAY_AFTER
               ? c->at.count + c->snapshot.count == 0 && !c->folded
               : request->kind != REPLAY_LAST || request->count > 0;
}

enum problem replay_find_scoped(struct shard *shard,
                                const struct channel_name *patterns,
                                size_t pattern_count,
                                const struct replay_request *request,
                                struct replay_start *ret)
{
    static const struct replay_request now = {.kind = REPLAY_NONE};
    const struct shard_options *options = &shard->options;
    size_t latest = apis_count_latest(options->config, patterns, pattern_count);
    bool snapshot = latest > 0 && wants_snapshot(request);
    enum problem problem = replay_find(options,
                                       shard->now,
                                       patterns,
                                       pattern_count,
                                       snapshot ? &now : request,
                                       ret);
    struct scope *scope = scope_get(
        &shard->fanout->scopes, options->config, patterns, pattern_count);
    struct vector have;

    /* Only nodes are folded, so partitions need no table of another cell. */
    if (problem == PROBLEM_CURSOR_UNKNOWN && scope != NULL && !scope->nodes) {
        problem = PROBLEM_NONE;
    }
    (void)options->lookup.vector(options->lookup.context, &have);
    if (request->kind == REPLAY_AFTER && !snapshot && problem == PROBLEM_NONE) {
        ret->ended = &request->after.ended;
        scope_check_read(options, scope, &have, &request->after, &ret->at);
        problem = place_cursor(shard, scope, &have, latest > 0, ret);
    }
    /* Its peers may know a node, a table or a later time that it does not. */
    if (problem == PROBLEM_CURSOR_UNKNOWN &&
        options->cluster.is_cut_off != NULL &&
        options->cluster.is_cut_off(options->cluster.context)) {
        problem = PROBLEM_CURSOR_UNDECIDED;
    }
    scope_narrow(scope, &have, &ret->at, &ret->at);
    scope_unref(scope);
    if (ret->ended != NULL &&
        downtime_covers(options, &have, &ret->at, &ret->snapshot)) {
        problem = PROBLEM_CURSOR_UNKNOWN;
    }
    if (latest > 0) {
        ret->position.horizon = ret->stored_place;
    }
    if (snapshot) {
        replay_find_snapshot(ret);
    }
    return latest > 0 && latest < pattern_count ? PROBLEM_KEEP_MIXED : problem;
}

void replay_find_before(const struct shard_options *options,
                        const struct vector *before,
                        uint64_t count,
                        size_t bytes_max,
                        struct replay_start *start)
{
    replay_find_last(options, count, start);
    start->before = before;
    start->position.back.bytes = bytes_max;
}

bool replay_find_resumed(struct shard *shard,
                         const struct channel_name *pattern,
                         const struct vector *after,
                         struct replay_start *ret)
{
    const struct shard_options *options = &shard->options;
    const struct shard_lookup *lookup = &options->lookup;
    struct scope *scope =
        scope_get(&shard->fanout->scopes, options->config, pattern, 1);
    bool accepted = scope_accepts(scope, options->config, after);
    struct vector have;

    replay_find_clear(ret);
    ret->resumed = ret->first = true;
    ret->position.latest.from_cursor = true;
    ret->stored_place = lookup->vector(lookup->context, &have);
    if (apis_count_latest(options->config, pattern, 1) > 0) {
        ret->position.horizon = ret->stored_place;
    }
    for (size_t i = 0; i < after->count; i++) {
        const struct vector_entry *e = &after->entries[i];
        uint64_t had = vector_get(&have, e->origin);

        if (event_is_engine(e->sequence)) {
            (void)vector_set(&ret->at, e->origin, e->sequence);
        } else if (lookup->knows(lookup->context, e->origin)) {
            bool possible = e->sequence <= had ||
                            may_come(options, shard->now, &have, e->sequence);

            (void)vector_set(&ret->at, e->origin, possible ? e->sequence : had);
        }
    }
    scope_narrow(scope, &have, &ret->at, &ret->at);
    ret->position.place = seek(lookup, scope, &have, &ret->at);
    scope_unref(scope);
    return accepted;
}

bool replay_find_retained(const struct shard_options *options,
                          const struct subscription *subscription)
{
    for (size_t i = 0; i < subscription->link_count; i++) {
        struct bytes key = subscription->links[i].topic->node.key;
        struct bytes rest = bytes_from(key, 1);
        struct bytes name_space;

        if (bytes_split(&rest, '/', &name_space) &&
            !apis_has_history(options->config, name_space)) {
            return false;
        }
    }
    return true;
}
