/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions with their clients, leases and replays. */
#include "src/node/fanout/subscriber.h"

#include "base/check.h"
#include "base/larger.h"
#include "proto/appsync/replay_request.h"
#include "src/node/auth/lease.h"
#include "src/node/client/ping.h"
#include "src/node/client/referral.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/apis.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/reader_trace.h"
#include "src/node/fanout/fanout.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_state.h"

#define LATEST_UNSENT_BYTES ((size_t)16 << 10)

/* Give a topic the write delay of its namespace, and return the metrics slot of
 * that namespace. */
static uint16_t follow_namespace(struct shard *shard, struct topic *topic)
{
    const struct namespace_rules *rules =
        apis_namespace(shard->options.config, event_namespace(topic->node.key));

    topic->write_delay_ms = rules != NULL ? (uint8_t)rules->write_delay_ms : 0;
    shard->fanout->delays |= topic->write_delay_ms > 0;
    return rules != NULL ? namespace_metrics_slot(shard->options.metrics, rules)
                         : 0;
}

/* A topic remembers its slot, so each gauge returns to 0. */
static void count_topics(const struct subscription *s, int change)
{
    const struct shard_options *o = &s->client->shard->options;

    for (size_t i = 0; i < s->link_count; i++) {
        struct topic *topic = s->links[i].topic;

        if (change > 0 && topic->count == 1) {
            topic->metrics_slot = follow_namespace(s->client->shard, topic);
        }
        namespace_metrics_add(
            o, topic->metrics_slot, namespace_subscriptions_open, change);
    }
}

/* A reload can give a namespace a slot, or give its slot to another. It can
 * also change the write delay. */
static void move_topics(const struct subscription *s)
{
    const struct shard_options *o = &s->client->shard->options;

    for (size_t i = 0; i < s->link_count; i++) {
        struct topic *topic = s->links[i].topic;
        uint16_t from = topic->metrics_slot;
        uint16_t to = follow_namespace(s->client->shard, topic);

        if (to != from) {
            namespace_metrics_add(
                o, from, namespace_subscriptions_open, -(int64_t)topic->count);
            namespace_metrics_add(
                o, to, namespace_subscriptions_open, topic->count);
            topic->metrics_slot = to;
        }
    }
}

/* Whatever waits in the socket of a reader of values can no longer be skipped.
 */
static void limit_lag(const struct subscription *s)
{
    const struct shard_options *o = &s->client->shard->options;

    for (size_t i = 0; i < s->link_count; i++) {
        s->links[i].topic->latest = true;
    }
    if (o->limit_unsent != NULL) {
        o->limit_unsent(
            s->client->socket,
            smaller(o->rules.limits->send_buffer_max, LATEST_UNSENT_BYTES));
    }
}

static bool takes_live(const struct subscription *s)
{
    return s->format->live && !s->suspended && subscription_interval_ms(s) == 0;
}

/* History and sinks are not paced, because they ask for each page. */
static void follow_interval(struct subscription *s)
{
    const struct config_snapshot *config = s->client->shard->options.config;
    uint64_t ms = subscription_asked_ms(s);

    if (!s->latest || !s->format->live) {
        return;
    }
    for (size_t i = 0; i < s->link_count; i++) {
        const struct namespace_rules *rules = apis_namespace(
            config, event_namespace(s->links[i].topic->node.key));

        ms = larger(ms, rules != NULL ? rules->update_interval_ms : 0);
    }
    check(ms <= REPLAY_INTERVAL_MS_MAX);
    s->links[0].interval_ms = (uint16_t)ms;
    s->takes_live = takes_live(s);
}

struct subscription *subscriber_add(struct client *client,
                                    const struct grant *grant,
                                    struct subscriber_params params)
{
    struct shard *shard = client->shard;
    struct subscription *s = subscription_new(&shard->fanout->subscriptions,
                                              client,
                                              params.id,
                                              params.patterns,
                                              params.pattern_count,
                                              params.after_place);

    s->format = params.format;
    s->takes_live = s->format->live;
    s->latest = apis_count_latest(shard->options.config,
                                  params.patterns,
                                  params.pattern_count) == params.pattern_count;
    if (s->latest) {
        replay_ended_enter(s, params.ended);
    }
    if (s->latest && s->format->live) {
        s->links[0].asked_ms = params.interval_ms;
        limit_lag(s);
        follow_interval(s);
    }
    subscription_set_time(s, shard->now.wall_ms);
    reader_trace_begin(s);
    s->scope = scope_get(&shard->fanout->scopes,
                         shard->options.config,
                         params.patterns,
                         params.pattern_count);
    if (s->scope != NULL) {
        fanout_narrow(shard->fanout);
    }
    if (grant != NULL) {
        lease_hold(&shard->leases, &s->lease, LEASE_SUBSCRIPTION, grant);
    }
    list_push_back(&client->subscriptions, &s->client_node);
    client->subscription_count++;
    shard_count(shard, subscriptions_open, 1);
    shard_count_api(s->client, api_subscriptions_open, 1);
    count_topics(s, 1);
    return s;
}

enum problem subscriber_review(struct subscription *subscription)
{
    struct shard *shard = subscription->client->shard;
    const struct config_snapshot *config = shard->options.config;
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    struct problem_words words;
    struct scope *scope;
    size_t count;
    bool same;

    move_topics(subscription);
    follow_interval(subscription);
    count = subscription_patterns(subscription, patterns);
    if (apis_count_latest(config, patterns, count) !=
        (subscription->latest ? count : 0)) {
        return PROBLEM_KEEP_CHANGED;
    }
    if (subscription->scope == NULL && config->source_count == 0) {
        return PROBLEM_NONE;
    }
    scope = scope_get(&shard->fanout->scopes, config, patterns, count);
    same = scope == subscription->scope;
    scope_unref(scope);
    if (same) {
        return PROBLEM_NONE;
    }
    return scope_wrong_cell(config, patterns, count, &words)
               ? PROBLEM_WRONG_CELL
               : PROBLEM_SOURCE_CHANGED;
}

const struct problem_words *subscriber_referral(
    const struct subscription *subscription,
    enum problem problem,
    struct referral *room)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];

    if (problem == PROBLEM_WRONG_CELL) {
        size_t count = subscription_patterns(subscription, patterns);

        (void)referral_find(room, subscription->client, patterns, count);
        room->words.message[0] = '\0'; /* the table's says "no longer" */
    }
    return &room->words;
}

static void set_suspended(struct subscription *s, unsigned reasons)
{
    if (reasons == s->suspended) {
        return;
    }
    check(s->format->take == NULL); /* which the fan-out would still call */
    shard_count(s->client->shard,
                subscriptions_suspended,
                !(s->suspended & SUSPEND_RECHECK) -
                    !(reasons & SUSPEND_RECHECK));
    s->suspended = reasons & 63;
    s->takes_live = takes_live(s);
    if (s->replay != NULL) {
        replay_note_wait(s->replay);
        replay_queue_allow(s->replay, 0);
    }
}

void subscriber_suspend(struct subscription *s, enum suspend_reason reason)
{
    set_suspended(s, s->suspended | (unsigned)reason);
}

void subscriber_continue(struct subscription *s, enum suspend_reason reason)
{
    set_suspended(s, s->suspended & ~(unsigned)reason);
}

void subscriber_restrict(struct subscription *s, const uint64_t *not_before_ms)
{
    struct fanout *f = s->client->shard->fanout;
    uint64_t raised_ms = 0;

    for (size_t i = 0; i < s->link_count; i++) {
        if (not_before_ms[i] > s->links[i].limits.not_before_ms) {
            s->links[i].limits.not_before_ms = not_before_ms[i] & INT64_MAX;
            raised_ms = larger(raised_ms, not_before_ms[i]);
        }
    }
    if (raised_ms == 0) {
        return;
    }
    s->restricted = true;
    f->not_before_ms = larger(f->not_before_ms, raised_ms);
    reader_trace_restrict(s, raised_ms);
    if (s->replay != NULL) { /* it can no longer share its group's page */
        replay_queue_allow(s->replay, s->replay->allowed_place);
    }
}

void subscriber_check(const struct client *client)
{
    bool paused = false;

    list_each(node, &client->subscriptions)
    {
        const struct subscription *s =
            list_entry(node, struct subscription, client_node);
        const struct replay *r = s->replay;

        paused |= (s->suspended & SUSPEND_PAUSE) != 0;
        check(s->takes_live == takes_live(s));
        check(!(s->suspended & SUSPEND_LOOKUP) || client->resume != NULL);
        if (r != NULL) {
            check(r->allowed_place == 0 || s->suspended == SUSPEND_RECHECK);
            replay_queue_check(r);
            check(r->snapshot->count == 0 ||
                  (s->latest && !s->format->unscoped));
            replay_position_check(&r->position);
        }
    }
    check(paused ==
          (client->has_waiters && !list_empty(&client->waiters->pauses)));
}

void subscriber_drop(struct subscription *subscription)
{
    struct client *client = subscription->client;
    struct shard *shard = client->shard;

    if (subscription->format->dropped != NULL) {
        subscription->format->dropped(subscription);
    }
    reader_trace_end(subscription, NULL, NULL);
    if (subscription->replay != NULL) {
        replay_end(subscription->replay);
    }
    set_suspended(subscription, 0);
    shard->replays->ended.reader_count -= subscription->latest;
    lease_release(&shard->leases, &subscription->lease);
    scope_unref(subscription->scope);
    subscription->scope = NULL;
    count_topics(subscription, -1);
    subscription_end(&shard->fanout->subscriptions, subscription);
    list_push_back(&shard->fanout->ended_subscriptions,
                   &subscription->client_node);
    client->subscription_count--;
    shard_count(shard, subscriptions_open, -1);
    shard_count_api(client, api_subscriptions_open, -1);
}

void subscriber_drop_all(struct client *client)
{
    while (!list_empty(&client->subscriptions)) {
        subscriber_drop(list_entry(
            client->subscriptions.next, struct subscription, client_node));
    }
}
