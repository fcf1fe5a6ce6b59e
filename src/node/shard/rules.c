/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions know their namespaces by the names of their topics. */
#include "src/node/shard/rules.h"

#include "base/container/list.h"
#include "base/event/event.h"
#include "proto/appsync/channel_name.h"
#include "proto/key/rights.h"
#include "src/node/access/access.h"
#include "src/node/auth/lease.h"
#include "src/node/client/arrival.h"
#include "src/node/client/audit.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/namespace.h"
#include "src/node/delivery/confirm.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/mode/modes.h"
#include "src/node/presence/presence.h"

static void tell(const struct client *c,
                 enum right right,
                 const struct channel_name *channel,
                 enum problem problem)
{
    const char *reason = problem_message_ws(problem);

    shard_count(c->shard, leases_ended, 1);
    audit(c,
          &(struct audit_entry){
              .kind = AUDIT_ENDED,
              .operation = rights_name(right),
              .channel = channel,
              .reason =
                  reason[0] != '\0' ? reason : "The namespace does not exist"});
}

void rules_end_client(struct client *c, enum problem problem)
{
    tell(c, RIGHT_CONNECT, NULL, problem);
    list_each(node, &c->subscriptions)
    {
        access_refuse(list_entry(node, struct subscription, client_node),
                      problem);
    }
    c->protocol->expire(c, c->shard->now, problem);
}

void rules_end_subscription(struct subscription *s, enum problem problem)
{
    struct channel_name pattern;

    if (s->link_count == 1) {
        subscription_pattern(s, &pattern);
    }
    tell(s->client,
         RIGHT_SUBSCRIBE,
         s->link_count == 1 ? &pattern : NULL,
         problem);
    presence_revoke(s);
    access_refuse(s, problem);
    s->format->end(s, s->client->shard->now, problem);
}

/* An access key or IAM provider may list the API by a name that has changed. */
static bool has_lost_api(const struct client *c, uint64_t source)
{
    const struct shard_rules *api = shard_api_of(c);
    const struct auth_account *account =
        auth_rules_account_of(&api->auth->access_keys, source);
    const struct auth_provider *p;

    if (account != NULL) {
        return !auth_rules_opens(account, &api->api);
    }
    p = apis_provider(c->shard->options.config, source);
    return p != NULL && !auth_rules_lists_api(&p->apis, &api->api);
}

static enum problem objection(const struct client *c,
                              const struct lease_holder *h,
                              const struct namespace_rules *rules)
{
    const struct shard_rules *api = shard_api_of(c);
    uint64_t mode = lease_terms(h)->mode;
    unsigned allowed = modes_allowed(
        api, rules != NULL ? RIGHT_SUBSCRIBE : RIGHT_CONNECT, rules);

    if ((allowed & AUTH_BIT(mode)) == 0 ||
        (mode == AUTH_AWS_IAM && has_lost_api(c, lease_terms(h)->source))) {
        return PROBLEM_REVOKED;
    }
    return arrival_refuses(
               c, rules, c->by_cookie || mode == AUTH_CLIENT_CERTIFICATE)
               ? PROBLEM_ORIGIN
               : PROBLEM_NONE;
}

static enum problem review_subscription(struct subscription *s)
{
    const struct shard *shard = s->client->shard;
    enum problem problem = PROBLEM_NONE;

    for (size_t i = 0; problem == PROBLEM_NONE && i < s->link_count; i++) {
        struct bytes topic = s->links[i].topic->node.key;
        const struct namespace_rules *rules =
            apis_namespace(shard->options.config, event_namespace(topic));

        if (rules == NULL) {
            return PROBLEM_NAMESPACE_UNKNOWN;
        }
        if (rules->wildcard == NAMESPACE_DENY &&
            bytes_ends_with(topic, bytes_text("/"))) {
            return PROBLEM_WILDCARD;
        }
        problem = objection(s->client, &s->lease, rules);
    }
    return problem != PROBLEM_NONE ? problem : subscriber_review(s);
}

static void review(struct client *c)
{
    enum problem problem;

    if (client_subscribes(c) && lease_terms(&c->lease) != NULL &&
        (problem = objection(c, &c->lease, NULL)) != PROBLEM_NONE) {
        list_each(node, &c->subscriptions)
        {
            presence_revoke(list_entry(node, struct subscription, client_node));
        }
        rules_end_client(c, problem);
    }
    if (!client_subscribes(c)) {
        return;
    }
    list_each_safe(node, &c->subscriptions)
    {
        struct subscription *s =
            list_entry(node, struct subscription, client_node);

        problem = review_subscription(s);
        if (problem != PROBLEM_NONE && client_subscribes(c)) {
            rules_end_subscription(s, problem);
        } else if (problem != PROBLEM_NONE) {
            presence_revoke(s); /* an earlier one has ended the connection */
        } else if (client_subscribes(c)) {
            access_review(s);
        }
    }
}

/* Clients that arrive meanwhile need no review, and one does them no harm. */
void rules_continue(struct shard *shard, size_t visits_max)
{
    for (size_t visits = 0;
         shard->slots_to_review > 0 && visits < visits_max;) {
        struct client *c = shard->clients.slots[--shard->slots_to_review];

        if (c != NULL) {
            visits += larger(c->subscription_count, 1);
            review(c);
        }
    }
    access_continue(shard, visits_max);
}

void rules_change(struct shard *shard, const struct config_snapshot *config)
{
    bool same = config->apis_hash != 0 &&
                config->apis_hash == shard->options.config->apis_hash;

    /* The new rules may allow what the present ones must still end. */
    rules_continue(shard, SIZE_MAX);
    if (!same) {
        access_reload(shard, config);
    }
    for (uint32_t i = 0; !same && i < shard->clients.slot_count; i++) {
        struct client *c = shard->clients.slots[i];

        if (c != NULL && c->api != 0) {
            c->api = apis_find(config, bytes_text(shard_api_of(c)->api.id));
        }
    }
    shard->options.config = config;
    shard->options.rules = config->apis[0];
    confirm_configure(&shard->fanout->deliveries, &shard->options);
    if (same) {
        return; /* only sinks have changed */
    }
    shard->refusals.per_minute = config->apis->limits->address_failures_per_min;
    modes_change(&shard->modes);
    shard->slots_to_review = shard->clients.slot_count;
    rules_continue(shard, shard_visits_max(shard));
}
