/* SPDX-License-Identifier: Apache-2.0 */
/* A scope's key in its table is its content, as 64-bit words: whether it has
 * nodes, the number of partitions, the partitions, and the required ones. */
#include "src/node/scope/scope.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/event/rank.h"
#include "proto/appsync/cursor.h"
#include "src/node/config/apis.h"
#include "src/node/config/cell_list.h"
#include "src/node/config/source_rules.h"

#include <inttypes.h>
#include <stdio.h>

#define KEY_HEAD_WORDS 2

/* The partitions that one pattern can meet. */
struct span {
    const struct source_rules *source; /* NULL: none, it meets the nodes */
    size_t first;
    size_t end;
};

/* Whether all channels of the pattern have the same record key. */
static bool has_one_key(const struct source_rules *source,
                        const struct channel_name *pattern)
{
    struct bytes prefix = channel_name_prefix(pattern);

    return !pattern->wildcard ||
           source_rules_key(source, prefix).len < prefix.len;
}

static struct span span_of(const struct config_snapshot *config,
                           const struct channel_name *pattern)
{
    const struct namespace_rules *rules =
        apis_namespace(config, channel_name_namespace(pattern));
    const struct source_rules *source = rules != NULL ? rules->source : NULL;
    struct channel_name room;
    size_t partition;

    if (source == NULL) {
        return (struct span){0};
    }
    if (!source->options.publish || !has_one_key(source, pattern)) {
        return (struct span){.source = source, .end = source->count};
    }
    partition = source_rules_partition(
        source, channel_name_prefix(channel_name_unscoped(pattern, &room)));
    return (struct span){source, partition, partition + 1};
}

static void explain(const struct span *span,
                    const struct channel_name *pattern,
                    size_t partition,
                    struct problem_words *ret)
{
    struct channel_name room;
    const struct channel_name *name = channel_name_unscoped(pattern, &room);

    *ret = (struct problem_words){0};
    if (has_one_key(span->source, pattern)) {
        (void)snprintf(ret->message,
                       sizeof(ret->message),
                       "%.*s is in partition %zu, which source.take of this "
                       "cell does not list: connect to a cell that takes it",
                       (int)name->len,
                       name->text,
                       partition);
        return;
    }
    (void)snprintf(ret->message,
                   sizeof(ret->message),
                   "%.*s spans all %zu partitions, and source.take of this "
                   "cell does not list partition %zu: name at least %" PRIu64
                   " segments, or connect to a cell that takes them all",
                   (int)name->len,
                   name->text,
                   span->source->count,
                   partition,
                   span->source->options.segments);
}

bool scope_wrong_cell(const struct config_snapshot *config,
                      const struct channel_name *patterns,
                      size_t pattern_count,
                      struct problem_words *ret_words)
{
    for (size_t i = 0; i < pattern_count; i++) {
        struct span span = span_of(config, &patterns[i]);

        for (size_t p = span.first; p < span.end; p++) {
            if (!span.source->partitions[p].taken) {
                explain(&span, &patterns[i], p, ret_words);
                return true;
            }
        }
    }
    return false;
}

bool scope_served_by(const struct config_snapshot *config,
                     const struct channel_name *pattern,
                     const struct cell *cell)
{
    struct span span = span_of(config, pattern);
    uint32_t partitions[SOURCE_RULES_PARTITIONS_MAX];
    size_t count = 0;

    for (size_t p = span.first; p < span.end; p++) {
        partitions[count++] = (uint32_t)p;
    }
    return count > 0 && cell_list_serves(cell, span.source, partitions, count);
}

/* Write the origins of the spans, ascending and each once. Returns how many. */
static size_t list_origins(const struct span *spans,
                           size_t span_count,
                           bool only_required,
                           uint64_t *ret)
{
    size_t count = 0;
    size_t kept = 0;

    for (const struct span *s = spans; s < spans + span_count; s++) {
        for (size_t p = s->first; p < s->end; p++) {
            if (s->source->partitions[p].taken &&
                (!only_required || s->source->options.publish || p == 0)) {
                ret[count++] = s->source->partitions[p].origin;
            }
        }
    }
    array_sort_u64(ret, count);
    for (size_t i = 0; i < count; i++) {
        if (kept == 0 || ret[i] != ret[kept - 1]) {
            ret[kept++] = ret[i];
        }
    }
    return kept;
}

static struct scope *share(struct map *table, const uint64_t *key, size_t words)
{
    struct bytes bytes = bytes_of(key, words * sizeof(key[0]));
    struct map_node *node = map_find(table, bytes);
    struct scope *scope;

    if (node != NULL) {
        return scope_ref(map_entry(node, struct scope, node));
    }
    scope = map_add(table, sizeof(*scope), bytes);
    scope->table = table;
    scope->nodes = key[0] != 0;
    scope->count = key[1];
    scope->partitions = (const uint64_t *)(scope + 1) + KEY_HEAD_WORDS;
    scope->required_count = words - KEY_HEAD_WORDS - scope->count;
    scope->required = scope->partitions + scope->count;
    return scope_ref(scope);
}

struct scope *scope_get(struct map *table,
                        const struct config_snapshot *config,
                        const struct channel_name *patterns,
                        size_t pattern_count)
{
    struct span spans[SUBSCRIPTION_PATTERNS_MAX];
    AUTO_FREE uint64_t *key = NULL;
    size_t words = KEY_HEAD_WORDS;
    size_t total = 0;
    bool nodes = false;

    for (size_t i = 0; i < pattern_count; i++) {
        spans[i] = span_of(config, &patterns[i]);
        nodes |= spans[i].source == NULL;
        total += spans[i].end - spans[i].first;
    }
    if (total == 0) {
        return NULL;
    }
    key = alloc_array(words + 2 * total, sizeof(key[0]));
    key[0] = nodes;
    key[1] = list_origins(spans, pattern_count, false, key + words);
    words += key[1];
    words += list_origins(spans, pattern_count, true, key + words);
    return share(table, key, words);
}

struct scope *scope_ref(struct scope *scope)
{
    if (scope != NULL) {
        scope->references++;
    }
    return scope;
}

void scope_unref(struct scope *scope)
{
    if (scope != NULL && --scope->references == 0) {
        map_delete(scope->table, &scope->node);
    }
}

bool scope_has_partition(const struct scope *scope, uint64_t origin)
{
    size_t at;

    if (scope == NULL) {
        return false;
    }
    at = rank_find(scope->partitions, scope->count, sizeof(origin), 0, origin);
    return at < scope->count && scope->partitions[at] == origin;
}

/* Both functions copy what `at` lists of the scope. This one suits a scope that
 * is smaller than the vector. */
static void pick(const struct scope *scope,
                 const struct vector *at,
                 struct vector *ret)
{
    for (size_t i = 0; i < scope->count; i++) {
        struct vector_entry e = {scope->partitions[i],
                                 vector_get(at, scope->partitions[i])};

        if (event_is_engine(e.sequence)) {
            ret->entries[ret->count++] = e;
        }
    }
}

static void filter(const struct scope *scope,
                   const struct vector *have,
                   const struct vector *at,
                   struct vector *ret)
{
    for (size_t i = 0; i < at->count; i++) {
        struct vector_entry e = at->entries[i];

        if (e.origin >= CURSOR_CHECKS ||
            (scope_meets(scope, e.origin, e.sequence) &&
             (event_is_engine(e.sequence) ||
              !event_is_engine(vector_get(have, e.origin))))) {
            ret->entries[ret->count++] = e;
        }
    }
}

void scope_narrow(const struct scope *scope,
                  const struct vector *have,
                  const struct vector *at,
                  struct vector *ret)
{
    struct vector cursor;
    size_t next = 0;

    cursor.count = 0;
    if (scope != NULL && !scope->nodes && scope->count < at->count &&
        at->entries[at->count - 1].origin < CURSOR_CHECKS) {
        pick(scope, at, &cursor);
    } else {
        filter(scope, have, at, &cursor);
    }
    for (size_t i = 0; scope != NULL && i < scope->required_count; i++) {
        uint64_t origin = scope->required[i];

        if (!event_is_engine(vector_get_next(&cursor, &next, origin))) {
            (void)vector_set(&cursor, origin, EVENT_ENGINE_BIT);
        }
    }
    vector_copy(ret, &cursor);
}

void scope_widen(const struct scope *scope,
                 const struct vector *have,
                 struct vector *at)
{
    if (scope != NULL && !scope->nodes) {
        for (size_t i = 0; i < at->count; i++) {
            if (!event_is_engine(at->entries[i].sequence) &&
                !scope_has_partition(scope, at->entries[i].origin)) {
                at->entries[i].sequence = EVENT_ENGINE_BIT - 1;
            }
        }
        (void)vector_set(at, VECTOR_FLOOR, EVENT_ENGINE_BIT - 1);
    }
    for (size_t i = 0; i < have->count; i++) {
        struct vector_entry e = have->entries[i];

        if (event_is_engine(e.sequence) &&
            !scope_has_partition(scope, e.origin)) {
            (void)vector_set(at, e.origin, UINT64_MAX);
        }
    }
}

bool scope_covers(const struct scope *scope,
                  const struct vector *a,
                  const struct vector *b)
{
    size_t next = 0;

    for (size_t i = 0; i < b->count; i++) {
        struct vector_entry e = b->entries[i];

        if (e.origin != VECTOR_FLOOR && e.sequence != EVENT_ENGINE_BIT &&
            vector_get_next(a, &next, e.origin) < e.sequence &&
            scope_meets(scope, e.origin, e.sequence)) {
            return false;
        }
    }
    return true;
}

static bool is_configured(const struct config_snapshot *config, uint64_t origin)
{
    for (size_t i = 0; i < config->source_count; i++) {
        const struct source_rules *source = config->sources[i]->source;

        for (size_t p = 0; p < source->count; p++) {
            if (source->partitions[p].origin == origin) {
                return true;
            }
        }
    }
    return false;
}

bool scope_accepts(const struct scope *scope,
                   const struct config_snapshot *config,
                   const struct vector *cursor)
{
    if (cursor->count == 0) {
        return true; /* it stands before everything */
    }
    for (size_t i = 0; scope != NULL && i < scope->required_count; i++) {
        if (!event_is_engine(vector_get(cursor, scope->required[i]))) {
            return false;
        }
    }
    if (scope != NULL && !scope->nodes) {
        return true;
    }
    /* An unknown partition may be of a source that a namespace has lost. */
    for (size_t i = 0; i < cursor->count; i++) {
        struct vector_entry e = cursor->entries[i];

        if (!scope_meets(scope, e.origin, e.sequence) &&
            !is_configured(config, e.origin)) {
            return false;
        }
    }
    return true;
}

void scope_shed(const struct config_snapshot *config,
                const struct vector *have,
                struct vector *at)
{
    size_t kept = 0;

    for (size_t i = 0; i < at->count; i++) {
        struct vector_entry e = at->entries[i];

        if (!event_is_engine(e.sequence) || vector_knows(have, e.origin) ||
            is_configured(config, e.origin)) {
            at->entries[kept++] = e;
        }
    }
    at->count = kept;
}

void scope_remove_retired(const struct config_snapshot *config,
                          struct vector *v)
{
    struct vector none;

    none.count = 0;
    scope_shed(config, &none, v);
}
