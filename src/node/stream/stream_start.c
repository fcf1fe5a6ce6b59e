/* SPDX-License-Identifier: Apache-2.0 */
/* Unread events (storage/log/log_loss.h) may have been the channel's unless a
 * long pause lies between them and its first retained event. */
#include "src/node/stream/stream_start.h"

#include "base/event/channel_start.h"
#include "proto/appsync/filter.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"

/* The longest pause within a stream, without `abandon_after`. */
#define PAUSE_MS_DEFAULT (UINT64_C(5) * 60 * 1000)

/* Whether the request itself leaves out no retained event. */
static bool wants_first(const struct shard *shard,
                        const struct channel_name *channel,
                        const struct replay_request *request,
                        uint64_t first_ms)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct bytes name = channel_name_view(channel);

    if (request->kind == REPLAY_LAST) {
        return lookup->last(lookup->context, name, request->count) ==
               lookup->last(lookup->context, name, request->count + 1);
    }
    if (request->kind == REPLAY_SECONDS) {
        return first_ms + request->count * 1000 >= shard->now.wall_ms;
    }
    return request->kind == REPLAY_ALL || first_ms >= request->count;
}

static bool lacks_beginning(const struct shard *shard,
                            const struct channel_name *channel,
                            const struct replay_request *request,
                            const struct channel_start *start)
{
    const struct namespace_rules *rules =
        apis_namespace(shard->options.config, channel_name_namespace(channel));
    bool empty = start->first_ms == 0;
    uint64_t first_ms = empty ? shard->now.wall_ms : start->first_ms;
    uint64_t pause_ms = PAUSE_MS_DEFAULT;

    if (rules != NULL && request->complete) {
        pause_ms = rules->window.age_max_ms;
    } else if (rules != NULL && rules->abandon_ms > 0) {
        pause_ms = rules->abandon_ms;
    }
    if (!empty && !wants_first(shard, channel, request, first_ms)) {
        return false;
    }
    return (empty || request->complete ? start->earlier : start->open) ||
           (start->unread_ms > 0 && (first_ms <= start->unread_ms ||
                                     first_ms - start->unread_ms <= pause_ms));
}

static int ask_log(struct shard *shard,
                   const struct channel_name *channel,
                   uint64_t last_place,
                   struct channel_start *ret)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct scope *scope =
        scope_get(&shard->fanout->scopes, shard->options.config, channel, 1);
    struct vector origins;

    (void)lookup->vector(lookup->context, &origins);
    scope_narrow(scope, &origins, &origins, &origins);
    scope_unref(scope);
    return lookup->start(
        lookup->context, channel_name_view(channel), last_place, &origins, ret);
}

bool stream_start_check(const struct shard *shard,
                        const struct channel_name *patterns,
                        size_t pattern_count,
                        const struct stream_options *options,
                        struct problem_words *ret_words)
{
    const char *wrong = NULL;
    bool values;

    if (options->filter.len == 0 && options->interval_ms == 0) {
        return true;
    }
    *ret_words = (struct problem_words){0};
    values =
        apis_count_latest(shard->options.config, patterns, pattern_count) > 0;
    if (options->interval_ms > REPLAY_INTERVAL_MS_MAX) {
        wrong = "intervalMs must be a whole number from 0 to 60000";
    } else if (options->interval_ms > 0 && !values) {
        wrong = "intervalMs needs a namespace with keep = latest: "
                "other readers get every event";
    } else if (options->filter.len > 0 && values) {
        wrong = "A namespace with keep = latest allows no filter: "
                "the reader would keep values that no longer match";
    } else if (options->filter.len > 0) {
        struct filter *filter = filter_new(options->filter, 0, ret_words);
        bool valid = filter != NULL;

        free(filter);
        return valid;
    }
    if (wrong != NULL) {
        memcpy(ret_words->message, wrong, strlen(wrong));
    }
    return wrong == NULL;
}

enum problem stream_start_find(struct shard *shard,
                               const struct channel_name *patterns,
                               size_t pattern_count,
                               const struct replay_request *request,
                               const struct stream_options *options,
                               struct replay_start *ret)
{
    static const struct replay_request everything = {.kind = REPLAY_AFTER};
    bool past = request->kind != REPLAY_NONE && request->kind != REPLAY_AFTER &&
                (request->kind != REPLAY_LAST || request->count > 0);
    enum problem problem =
        replay_find_scoped(shard, patterns, pattern_count, request, ret);
    struct channel_start start;

    /* The index can count a channel's events, but not those that match. */
    if (problem == PROBLEM_NONE && past && request->kind == REPLAY_LAST &&
        options->filter.len > 0 && ret->stored_place > 0) {
        replay_find_last(&shard->options, request->count, ret);
    }
    if (problem != PROBLEM_NONE || !past ||
        !(options->until_end || request->complete) ||
        apis_count_latest(shard->options.config, patterns, pattern_count) > 0) {
        return problem;
    }
    if (pattern_count == 1 && !patterns->wildcard) {
        if (ask_log(shard, patterns, ret->stored_place, &start) != 0) {
            return PROBLEM_STORAGE_READ;
        }
        if (!lacks_beginning(shard, patterns, request, &start)) {
            return PROBLEM_NONE;
        }
    }
    return replay_find_scoped(shard, patterns, pattern_count, &everything, ret);
}
