/* SPDX-License-Identifier: Apache-2.0 */
/* The receiver of values keeps what it got last, so their order matters across
 * takeovers too. */
#include "src/node/sink/sink_start.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/rc.h"
#include "proto/appsync/cursor.h"
#include "proto/appsync/replay_request.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/sink_loop.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_find.h"
#include "src/node/scope/scope.h"
#include "src/node/sink/sink_call.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const struct vector none;

/* Rewind the sink, and `cursor`, to what `at` covers too. A sink of values then
 * sends the winner of each channel again that has changed since. */
static void go_back(const struct sink_record *record,
                    const struct sink_options *options,
                    const struct vector *at,
                    struct sink_cursor *cursor)
{
    if (options->backend.engine != NULL) {
        sink_call_rewind(record);
    }
    vector_intersect(&cursor->at, at);
    sink_record_put_begin(record, &cursor->at);
    cursor->begin = sink_record_get(record, SINK_RECORD_BEGIN, "", NULL);
}

/* This node may send an older value than one that it lacks and that was sent.
 * The newer one must then be sent again when it arrives. A partition has the
 * same order on every node. */
static void forget_lacking(const struct sink_record *record,
                           const struct sink_options *options,
                           struct sink_cursor *cursor)
{
    const struct shard_lookup *lookup = &record->shard->options.lookup;
    struct vector have;

    (void)lookup->vector(lookup->context, &have);
    for (size_t i = 0; i < cursor->at.count; i++) {
        struct vector_entry e = cursor->at.entries[i];

        if (event_is_engine(e.sequence)) {
            (void)vector_raise(&have, e.origin, e.sequence);
        }
    }
    if (!vector_covers(&have, &cursor->at)) {
        go_back(record, options, &have, cursor);
    }
}

static const char *own_id(const struct sink_record *record,
                          char ret[REGISTRY_KEY_BYTES_MAX])
{
    (void)snprintf(
        ret, REGISTRY_KEY_BYTES_MAX, "%" PRIx64, record->shard->options.node);
    return ret;
}

void sink_start_limit(const struct sink_record *record,
                      bool by_operator,
                      const struct vector *at)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CURSOR_TEXT_MAX};
    char own[REGISTRY_KEY_BYTES_MAX];

    if (record->shard->options.clustered) {
        cursor_print(at, &text);
        sink_record_put(record,
                        SINK_RECORD_LIMIT,
                        by_operator ? "rewind" : own_id(record, own),
                        buffer_view(&text));
    }
}

bool sink_start_has_others(const struct sink_record *record)
{
    char own[REGISTRY_KEY_BYTES_MAX];
    char id[REGISTRY_KEY_BYTES_MAX] = "";

    while (sink_record_next(record, SINK_RECORD_LIMIT, id)) {
        if (strcmp(id, own_id(record, own)) != 0) {
            return true;
        }
    }
    return false;
}

/* This node's own record then stands for all, in case another node's rewind
 * wins over this one. */
static void merge_limits(const struct sink_record *record,
                         const struct sink_options *options,
                         struct sink_cursor *cursor)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CURSOR_TEXT_MAX};
    char id[REGISTRY_KEY_BYTES_MAX] = "";
    struct vector at;

    while (sink_record_next(record, SINK_RECORD_LIMIT, id)) {
        (void)sink_record_get(record, SINK_RECORD_LIMIT, id, &text);
        at.count = 0;
        (void)cursor_parse(buffer_view(&text), &at);
        if (!vector_covers(&at, &cursor->at)) {
            go_back(record, options, &at, cursor);
        }
        sink_record_remove(record, SINK_RECORD_LIMIT, id);
    }
    sink_start_limit(record, false, &cursor->at);
}

/* Never 0. */
static uint64_t hash_sources(const struct shard *shard,
                             const struct sink_options *options)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    uint64_t hash = 0;

    sink_options_patterns(options, patterns);
    for (size_t i = 0; i < options->channels.count; i++) {
        hash += shard_rules_of(shard, &patterns[i])->window.channel.source;
    }
    return hash << 1 | 1;
}

/* Move the cursor of a sink of values back as far as its receiver may be wrong.
 * Returns whether the sink is reset. */
static bool review(const struct sink_record *record,
                   const struct sink_options *options,
                   struct sink_cursor *cursor)
{
    uint64_t values = sink_record_channels(options);
    uint64_t sources = hash_sources(record->shard, options);
    bool reset;

    /* The values of an earlier history have ended, and so have its versions. */
    if (cursor->values == values && cursor->sources != 0 &&
        cursor->sources != sources) {
        sink_record_put(record, SINK_RECORD_RESET, "", bytes_text("retention"));
    }
    reset = sink_record_has(record, SINK_RECORD_RESET, "");

    /* A cursor for other channels may have passed values that were not sent. */
    if (reset ||
        (cursor->values != values && !vector_covers(&none, &cursor->at))) {
        go_back(record, options, &none, cursor);
    }
    cursor->values = values;
    cursor->sources = sources;
    forget_lacking(record, options, cursor);
    merge_limits(record, options, cursor);
    return reset;
}

static bool has_sent_nothing(const struct sink_cursor *cursor)
{
    return cursor->delivered == 0 && vector_covers(&none, &cursor->at);
}

/* The events from before a sink was created. Each node's clock may have dated
 * the sink or an event, so the result errs toward sending. An engine's times
 * are those of its producers, so its records count from when they were stored.
 */
static int find_past(const struct shard *shard,
                     uint64_t created_ms,
                     struct vector *ret)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    uint64_t spread_ms = SHARD_METRIC(shard, clock_spread_ms);
    uint64_t ms = created_ms - smaller(spread_ms, created_ms - 1);
    uint64_t place = lookup->taken_before(lookup->context, ms);
    struct vector stored;

    (void)lookup->vector(lookup->context, ret);
    vector_remove_partitions(ret);
    vector_cap(ret, (ms << 16) - 1);
    lookup->low_water(lookup->context, bytes_of(NULL, 0), &stored);
    vector_merge(ret, &stored);
    if (place > 0 && lookup->vector_at(lookup->context, place, &stored) != 0) {
        return RC_IO;
    }
    vector_merge(ret, &stored);
    return 0;
}

int sink_start_find(const struct sink_record *record,
                    const struct config_sink *config,
                    struct sink_cursor *ret_cursor,
                    struct replay_start *ret)
{
    const struct sink_options *options = &config->options;
    const struct shard *shard = record->shard;
    const struct shard_lookup *lookup = &shard->options.lookup;
    bool latest = sink_loop_keeps_values(shard->options.config, options);
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    struct replay_request request = {.kind = REPLAY_ALL};
    bool placed = sink_record_cursor(record, ret_cursor);

    if (!placed) {
        ret_cursor->at.count = 0;
        placed = !latest && options->since == NULL && config->created_ms > 0;
        if (placed &&
            find_past(shard, config->created_ms, &ret_cursor->at) != 0) {
            return RC_IO;
        }
    }
    if (!latest) {
        ret_cursor->values = ret_cursor->sources = 0;
    } else if (review(record, options, ret_cursor) ||
               has_sent_nothing(ret_cursor)) {
        placed = false;
    }
    if (placed) {
        *ret = (struct replay_start){
            .position.place = lookup->seek(lookup->context, &ret_cursor->at),
            .position.latest.from_cursor = true};
        vector_copy(&ret->at, &ret_cursor->at);
        return 0;
    }
    if (!latest && sink_options_since(options, &request.count)) {
        request.kind = REPLAY_SINCE;
    }
    sink_options_patterns(options, patterns);
    if (replay_find(&shard->options,
                    shard->now,
                    patterns,
                    options->channels.count,
                    &request,
                    ret) != PROBLEM_NONE) {
        return RC_IO;
    }
    vector_copy(&ret_cursor->at, &ret->at);
    return 0;
}

unsigned sink_start_copies(const struct shard *shard,
                           const struct sink_options *options)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    unsigned copies = EVENT_COPIES_MAX;

    if (!sink_loop_keeps_values(shard->options.config, options)) {
        return 1;
    }
    sink_options_patterns(options, patterns);
    for (size_t i = 0; i < options->channels.count; i++) {
        const struct namespace_rules *rules =
            shard_rules_of(shard, &patterns[i]);

        copies = (unsigned)smaller(
            copies, rules->source != NULL ? 1 : namespace_copies(rules));
    }
    return copies;
}

bool sink_start_is_partial(const struct config_snapshot *config,
                           const struct sink_options *options)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    struct problem_words words;

    sink_options_patterns(options, patterns);
    return scope_wrong_cell(config, patterns, options->channels.count, &words);
}
