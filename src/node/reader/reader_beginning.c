/* SPDX-License-Identifier: Apache-2.0 */
/* Unread events (storage/log/log_loss.h) may have been the channel's unless a
 * long pause lies between them and its first retained event. */
#include "src/node/reader/reader_beginning.h"

#include "base/event/channel_start.h"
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
        pause_ms =
            rules->window.age_max_ms < shard->options.config->retention_ms ||
                    rules->window.channel.latest
                ? rules->window.age_max_ms
                : INDEX_UNLIMITED;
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

/* The log knows only the beginning of a single channel. */
enum problem reader_beginning_check(struct shard *shard,
                                    const struct channel_name *patterns,
                                    size_t pattern_count,
                                    const struct replay_request *request,
                                    struct replay_start *start)
{
    static const struct replay_request empty = {.kind = REPLAY_AFTER};
    struct channel_start first;

    if (pattern_count == 1 && !patterns->wildcard) {
        if (ask_log(shard, patterns, start->stored_place, &first) != 0) {
            return PROBLEM_STORAGE_READ;
        }
        if (!lacks_beginning(shard, patterns, request, &first)) {
            return PROBLEM_NONE;
        }
    }
    return replay_find_scoped(shard, patterns, pattern_count, &empty, start);
}
