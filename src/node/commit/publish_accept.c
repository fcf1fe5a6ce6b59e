/* SPDX-License-Identifier: Apache-2.0 */
/* From a message to a publish on its way. */
#include "src/node/commit/publish_accept.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/splitmix.h"
#include "src/node/commit/publish_quota.h"
#include "src/node/common/intake.h"
#include "src/node/common/metrics.h"
#include "src/node/config/apis.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/config/shard_options.h"

#include <stdlib.h>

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
                                 struct moment now,

                                 const struct channel_name *name,
                                 const struct namespace_rules *rules,
                                 const struct client_msg *msg,
                                 struct publish **ret)
{
    struct publish *p = publish_for(accept, msg);
    uint8_t identifier[16] = {0};

    check(msg->event_count > 0 && msg->event_count <= CLIENT_MSG_EVENTS_MOST);
    p->taken_ms = now.mono_ms;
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
        struct bytes key = i < msg->idempotency.count ? msg->idempotency.keys[i]
                                                      : bytes_of(NULL, 0);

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

enum problem publish_accept_queue(struct publish_accept *accept,
                                  struct publish *publish)
{
    if (publish->bytes > PUBLISH_BYTES_MAX) {
        return PROBLEM_BODY_TOO_LARGE;
    }
    if (publish->latest) {
        enum problem problem = publish_quota_check(accept->options, publish);

        if (problem != PROBLEM_NONE) {
            return problem;
        }
    }
    if (publish->to_engine && publish_event_count(publish) > 0) {
        return publish_engine_queue(&accept->engine, publish);
    }
    if (!intake_charge(accept->options->intake, publish->bytes)) {
        return PROBLEM_BUSY;
    }
    list_push_back(&accept->publishes, &publish->node);
    metrics_add(accept->options->metrics, publishes, 1);
    return PROBLEM_NONE;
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
                      : publish_accept_make(accept, now, name, rules, msg, &p);

    if (problem == PROBLEM_NONE) {
        p->done = done;
        p->owner = owner;
        problem = publish_accept_queue(accept, p);
    }
    if (problem != PROBLEM_NONE) {
        publish_free(p);
    }
    return problem;
}
