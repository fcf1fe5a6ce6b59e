/* SPDX-License-Identifier: Apache-2.0 */
/* From a message to a publish on its way. */
#include "src/node/commit/publish_accept.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/splitmix.h"
#include "src/node/commit/publish.h"
#include "src/node/common/intake.h"
#include "src/node/common/metrics.h"
#include "src/node/config/apis.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/config/shard_options.h"
#include "src/node/config/usage_lookup.h"

#include <stdlib.h>

/* What a new channel adds to the cost of a publish. Its entry in the index has
 * about a quarter of this, and by default the index has a quarter of the log's
 * size. Tiny events on many channels would otherwise fill the index first. */
#define NEW_CHANNEL_BYTES 512

struct publish_accept *publish_accept_new(const struct shard_options *options)
{
    struct publish_accept *accept = alloc_zero(sizeof(*accept));

    accept->options = options;
    accept->random = options->random_seed;
    list_init(&accept->publishes);
    list_init(&accept->spares);
    publish_engine_init(&accept->engine, options);
    return accept;
}

void publish_accept_free(struct publish_accept *accept)
{
    publish_free_all(&accept->publishes, accept->options->intake);
    publish_free_all(&accept->spares, accept->options->intake);
    publish_engine_done(&accept->engine);
    free(accept);
}

void publish_accept_recycle(struct publish_accept *accept, struct publish *p)
{
    if (p->count_max != 1 || accept->spare_count == PUBLISH_ACCEPT_SPARES_MAX) {
        publish_free(p);
        return;
    }
    publish_empty(p);
    /* At the front, so that the next one is still in the processor's cache. */
    list_push_back(accept->spares.next, &p->node);
    accept->spare_count++;
}

static struct publish *publish_for(struct publish_accept *accept,
                                   const struct client_msg *msg)
{
    uint32_t shard = accept->options->index;
    struct publish *p;

    if (msg->event_count != 1 || accept->spare_count == 0) {
        return publish_new(shard, 0, msg->id, msg->event_count);
    }
    p = list_entry(list_pop_front(&accept->spares), struct publish, node);
    accept->spare_count--;
    publish_init(p, shard, 0, msg->id);
    return p;
}

enum problem publish_accept_make(struct publish_accept *accept,
                                 const struct channel_name *name,
                                 const struct namespace_rules *rules,
                                 const struct client_msg *msg,
                                 const struct idempotency *keys,
                                 struct publish **ret)
{
    struct publish *p = publish_for(accept, msg);
    uint8_t identifier[16] = {0};

    check(msg->event_count > 0 && msg->event_count <= CLIENT_MSG_EVENTS_MOST);
    p->metrics_slot = namespace_metrics_slot(accept->options->metrics, rules);
    p->copies = namespace_copies(rules);
    p->early = rules->durability == NAMESPACE_MEMORY;
    p->latest = rules->window.channel.latest;
    p->to_engine = rules->source != NULL;
    if (p->to_engine && publish_engine_permits(rules) != PROBLEM_NONE) {
        publish_free(p);
        return PROBLEM_READ_ONLY;
    }
    for (size_t i = 0; i < msg->event_count; i++) {
        enum problem problem = client_msg_problem_at(msg, i);
        struct bytes key = i < keys->count ? keys->keys[i] : bytes_of(NULL, 0);

        if (problem != PROBLEM_NONE) {
            splitmix_uuid(&accept->random, identifier);
        }
        publish_add(p,
                    channel_name_view(name),
                    msg->events[i],
                    key,
                    problem,
                    identifier);
        if (p->bytes > PUBLISH_BYTES_MAX) {
            problem = PROBLEM_BODY_TOO_LARGE;
        }
        if (problem != PROBLEM_NONE && problem != PROBLEM_EVENT_TOO_LARGE) {
            publish_free(p);
            return problem;
        }
    }
    if (msg->end) {
        publish_mark_end(p);
    }
    *ret = p;
    return PROBLEM_NONE;
}

/* The quotas of namespaces with `keep = latest`. They evict nothing, and never
 * refuse a removal.
 *
 * A namespace's channels_max and log_bytes_max, and the node's value quota
 * (base/event/usage.h), refuse a value for a channel that has none. From 1.5
 * times the node's quota of bytes on, a value also cannot grow. Publishes on
 * their way to the log are not counted.
 * Below the node's quota, only a namespace with its own limits, or a user with
 * a daily quota, pays for a lookup in the index.
 *
 * Users with a daily quota can neither add nor enlarge a value once the node's
 * free quota is down to a sixteenth of the whole plus an eighth of what their
 * namespace holds. So one namespace's users stop at 83 %, after the warning at
 * 80 %, each further namespace leaves room again, and the last sixteenth is the
 * backends'. */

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

static uint64_t record_bytes(const struct event *e)
{
    return USAGE_RECORD_BYTES + e->channel.len + e->content.len +
           (e->key.len > 0) + e->key.len;
}

static enum problem judge(const struct shard_options *o,
                          const struct event *e,
                          bool by_user)
{
    const struct shard_lookup *log = &o->lookup;
    const struct namespace_rules *rules =
        apis_namespace(o->config, event_namespace(e->channel));
    struct usage_values all =
        log->usage->values(log->context, bytes_of(NULL, 0), NULL);
    struct usage_values space;
    uint64_t own;
    bool grows;

    if (rules == NULL ||
        (!by_user && !reaches(all.bytes, o->values_bytes_max) &&
         !reaches(all.memory, o->values_memory_max) &&
         rules->log_bytes_max == 0 && rules->channels_max == 0)) {
        return PROBLEM_NONE;
    }
    space = log->usage->values(log->context, e->channel, &own);
    /* The index counts no memory by namespace, so the mean value stands in. */
    space.memory = all.memory / larger(all.count, 1) * space.count;
    grows = !event_removes(e->content, false) && own < record_bytes(e);
    if (by_user && (own == 0 || grows) &&
        (reaches(all.bytes + space.bytes / 8, o->values_bytes_max / 16 * 15) ||
         reaches(all.memory + space.memory / 8,
                 own == 0 ? o->values_memory_max / 16 * 15 : 0))) {
        return PROBLEM_LIMIT_VALUE_USERS;
    }
    if (own > 0) {
        return reaches(all.bytes, o->values_bytes_max / 2 * 3) && grows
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
    } else if (problem == PROBLEM_LIMIT_USER_QUOTA) {
        metrics_add(o->metrics, limited_user_quota, 1);
    } else {
        metrics_add(o->metrics, limited_values, 1);
    }
    if (api != NULL) {
        metrics_add(&api->shards[o->index], api_limited, 1);
    }
}

/* What the publish adds to the log. A repeat of a stored event adds nothing. */
static uint64_t cost_of(const struct shard_lookup *log, const struct publish *p)
{
    struct vector_entry name;
    uint64_t channels = 0;
    uint64_t bytes = 0;

    for (size_t i = 0; i < p->count; i++) {
        const struct event *e = p->items[i].event;

        if (e != NULL &&
            (e->key.len == 0 ||
             !log->find_key(log->context, e->channel, e->key, &name))) {
            bytes += record_bytes(e);
        }
    }
    if (bytes > 0) {
        (void)log->holds(log->context, publish_channel(p), &channels);
    }
    return bytes + (channels > 0 ? NEW_CHANNEL_BYTES : 0);
}

enum problem publish_accept_queue(struct publish_accept *accept,
                                  struct publish *publish)
{
    const struct shard_options *o = accept->options;
    struct intake *intake = o->intake;
    size_t max = intake->bytes_max;
    struct moment taken = {.mono_ms = publish->taken_ms};
    size_t owed = publish->quota.per_s > 0 ? cost_of(&o->lookup, publish) : 0;
    enum problem problem = PROBLEM_NONE;

    if (publish->bytes > PUBLISH_BYTES_MAX) {
        return PROBLEM_BODY_TOO_LARGE;
    }
    /* limit_publish() has found room in the daily quota for the publish as it
     * arrived. A handler may have acted on it since, so that quota refuses it
     * only if the user's other publishes have overdrawn it meanwhile. */
    if (owed > 0 &&
        !limiter_spend(o->limiter, taken, &publish->quota, 1, LIMITER_LOOK)) {
        problem = PROBLEM_LIMIT_USER_QUOTA;
    } else if (publish->latest && last_event(publish) != NULL) {
        problem = judge(o, last_event(publish), owed > 0);
    }
    if (problem != PROBLEM_NONE) {
        count(o, publish_channel(publish), problem);
        return problem;
    }
    if (publish->to_engine && publish_event_count(publish) > 0) {
        problem = publish_engine_queue(&accept->engine, publish);
    } else if (intake_charge(intake, publish->user, 0, publish->bytes, max)) {
        publish->shares = &intake->shares;
        list_push_back(&accept->publishes, &publish->node);
    } else {
        problem = PROBLEM_BUSY;
    }
    if (problem == PROBLEM_NONE && owed > 0) {
        publish->quota.amount = owed;
        (void)limiter_spend(o->limiter, taken, &publish->quota, 1, LIMITER_OWE);
    }
    return problem;
}

enum problem publish_accept_own(struct publish_accept *accept,
                                struct moment now,
                                const struct channel_name *name,
                                const struct client_msg *msg,
                                publish_done *done,
                                void *owner)
{
    const struct namespace_rules *rules =
        apis_namespace(accept->options->config, channel_name_namespace(name));
    struct publish *p = NULL;
    enum problem problem =
        rules == NULL ? PROBLEM_NAMESPACE_UNKNOWN
                      : publish_accept_make(
                            accept, name, rules, msg, &msg->idempotency, &p);

    if (problem == PROBLEM_NONE) {
        p->taken_ms = now.mono_ms;
        p->done = done;
        p->owner = owner;
        problem = publish_accept_queue(accept, p);
    }
    if (problem != PROBLEM_NONE) {
        publish_free(p);
    }
    return problem;
}
