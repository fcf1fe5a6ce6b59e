/* SPDX-License-Identifier: Apache-2.0 */
/* Below the node's quota, only a namespace with its own limits pays for a
 * lookup in the index. */
#include "src/node/commit/publish_quota.h"

#include "src/node/config/apis.h"
#include "src/node/config/shard_options.h"
#include "src/node/config/usage_lookup.h"

/* The event that would become the channel's winner; NULL: there is none. */
static const struct event *last_event(const struct publish *p)
{
    for (size_t i = p->count; i-- > 0;) {
        const struct event *e = p->items[i].event;

        if (e != NULL) {
            return e;
        }
    }
    return NULL;
}

static bool reaches(uint64_t used, uint64_t max)
{
    return max > 0 && used >= max;
}

static enum problem judge(const struct shard_options *o, const struct event *e)
{
    const struct shard_lookup *log = &o->lookup;
    const struct namespace_rules *rules =
        apis_namespace(o->config, event_namespace(e->channel));
    struct usage_values all =
        log->usage->values(log->context, bytes_of(NULL, 0), NULL);
    struct usage_values space;
    uint64_t own;

    if (rules == NULL ||
        (!reaches(all.bytes, o->values_bytes_max) &&
         !reaches(all.memory, o->values_memory_max) &&
         rules->log_bytes_max == 0 && rules->channels_max == 0)) {
        return PROBLEM_NONE;
    }
    space = log->usage->values(log->context, e->channel, &own);
    if (own > 0) {
        return reaches(all.bytes, o->values_bytes_max / 2 * 3) &&
                       !event_removes(e->content, false) &&
                       own < USAGE_RECORD_BYTES + e->channel.len +
                                 e->content.len + (e->key.len > 0) + e->key.len
                   ? PROBLEM_LIMIT_VALUE_BYTES
                   : PROBLEM_NONE;
    }
    /* A removal is a record too, and stays while a member lacks it. */
    return reaches(all.bytes, o->values_bytes_max) ? PROBLEM_LIMIT_VALUE_BYTES
           : reaches(all.memory, o->values_memory_max)
               ? PROBLEM_LIMIT_VALUE_MEMORY
           : event_removes(e->content, e->end) ? PROBLEM_NONE
           : reaches(space.bytes, rules->log_bytes_max)
               ? PROBLEM_LIMIT_NAMESPACE_LOG
           : reaches(space.count, rules->channels_max)
               ? PROBLEM_LIMIT_NAMESPACE_CHANNELS
               : PROBLEM_NONE;
}

static void count(const struct shard_options *o,
                  struct bytes channel,
                  enum problem problem)
{
    struct bytes id = channel_name_api(event_namespace(channel));
    struct metrics_api *api =
        apis_at(o->config, id.len > 0 ? apis_find(o->config, id) : 0)
            ->api.metrics;

    if (problem == PROBLEM_LIMIT_NAMESPACE_LOG) {
        metrics_add(o->metrics, limited_namespace_log, 1);
    } else if (problem == PROBLEM_LIMIT_NAMESPACE_CHANNELS) {
        metrics_add(o->metrics, limited_namespace_channels, 1);
    } else {
        metrics_add(o->metrics, limited_values, 1);
    }
    if (api != NULL) {
        metrics_add(&api->shards[o->index], api_limited, 1);
    }
}

enum problem publish_quota_check(const struct shard_options *options,
                                 const struct publish *p)
{
    const struct event *e = last_event(p);
    enum problem problem = e != NULL ? judge(options, e) : PROBLEM_NONE;

    if (problem != PROBLEM_NONE) {
        count(options, e->channel, problem);
    }
    return problem;
}
