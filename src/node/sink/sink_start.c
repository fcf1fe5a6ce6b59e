/* SPDX-License-Identifier: Apache-2.0 */
/* The receiver of values keeps what it got last, so their order matters across
 * takeovers too. */
#include "src/node/sink/sink_start.h"

#include "base/rc.h"
#include "proto/appsync/replay_request.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/sink_loop.h"
#include "src/node/fanout/replay.h"
#include "src/node/fanout/replay_find.h"
#include "src/node/scope/scope.h"
#include "src/node/sink/sink_call.h"

static const struct vector none;

void sink_start_go_back(const struct sink_record *record,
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
        sink_start_go_back(record, options, &have, cursor);
    }
}

static bool has_sent_nothing(const struct sink_cursor *cursor)
{
    return cursor->delivered == 0 && vector_covers(&none, &cursor->at);
}

int sink_start_find(const struct sink_record *record,
                    const struct sink_options *options,
                    struct sink_cursor *ret_cursor,
                    struct replay_start *ret)
{
    const struct shard *shard = record->shard;
    const struct shard_lookup *lookup = &shard->options.lookup;
    bool latest = sink_loop_keeps_values(shard->options.config, options);
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    struct replay_request request = {.kind = REPLAY_ALL};
    bool placed = sink_record_cursor(record, ret_cursor);
    uint64_t values = latest ? sink_record_channels(options) : 0;

    /* Such a cursor may have passed values that the sink has never sent. */
    if (placed && latest && ret_cursor->values != values &&
        !vector_covers(&none, &ret_cursor->at)) {
        sink_start_go_back(record, options, &none, ret_cursor);
    }
    ret_cursor->values = values;
    if (placed && !(latest && has_sent_nothing(ret_cursor))) {
        if (latest) {
            forget_lacking(record, options, ret_cursor);
        }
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

bool sink_start_is_partial(const struct config_snapshot *config,
                           const struct sink_options *options)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    struct problem_words words;

    sink_options_patterns(options, patterns);
    return scope_wrong_cell(config, patterns, options->channels.count, &words);
}
