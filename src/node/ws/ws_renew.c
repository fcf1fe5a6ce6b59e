/* SPDX-License-Identifier: Apache-2.0 */
/* Renewing never gives what the credential could not have begun. */
#include "src/node/ws/ws_renew.h"

#include "base/container/list.h"
#include "proto/appsync/channel_name.h"
#include "proto/key/rights.h"
#include "src/node/access/access.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_user.h"
#include "src/node/auth/lease.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/limit.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/handler.h"
#include "src/node/config/namespace.h"
#include "src/node/delivery/subscription.h"
#include "src/node/mode/modes.h"
#include "src/node/presence/presence.h"

static bool is_own(const struct lease_holder *h, const struct grant *g)
{
    return lease_terms(h)->principal == g->terms.principal;
}

/* Each token of an authorizer is a party of its own. */
bool ws_renew_is_same_user(const struct subscription *s, const struct grant *g)
{
    char room[GRANT_USER_BYTES_MAX + 1];
    uint8_t mode = AUTH_MODE_COUNT; /* without a lease, no user matches */
    struct bytes user = lease_user(&s->lease, &mode);

    return mode == g->terms.mode && bytes_equal(user, grant_user(g, room)) &&
           (mode == AUTH_AWS_LAMBDA || is_own(&s->lease, g));
}

static bool outlasts(const struct grant *g, const struct lease_holder *h)
{
    return g->terms.end_ms > lease_terms(h)->end_ms;
}

/* A handler's yes was for somebody; only keys are nobody to it. */
static bool allows(const struct subscription *s, const struct grant *g)
{
    const struct shard *shard = s->client->shard;
    bool keys = g->terms.mode == AUTH_API_KEY &&
                lease_terms(&s->lease)->mode == AUTH_API_KEY;
    const struct namespace_rules *rules;
    struct channel_name pattern;

    subscription_pattern(s, &pattern);
    rules = shard_rules_of(shard, &pattern);
    for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
        if ((right == RIGHT_SUBSCRIBE || (s->more_rights >> right & 1) != 0) &&
            grant_lacks(g, right, &pattern) != NULL) {
            return false;
        }
    }
    return (modes_allowed(shard_api_of(s->client), RIGHT_SUBSCRIBE, rules) &
            AUTH_BIT(g->terms.mode)) != 0 &&
           (keys || is_own(&s->lease, g) ||
            !handler_has(rules->handler, HANDLER_SUBSCRIBE));
}

/* Records name only the last user, so the one before loses its record. */
static void note_user(struct shard *shard,
                      const struct lease_holder *h,
                      const struct grant *g)
{
    char room[GRANT_USER_BYTES_MAX + 1];
    uint8_t mode;
    struct bytes user = lease_user(h, &mode);

    if (!bytes_equal(user, grant_user(g, room))) {
        client_record_forget(shard, user, shard->now.wall_ms);
    }
}

static void hold_subscription(struct subscription *s,
                              const struct grant *g,
                              const struct client_msg *msg)
{
    struct shard *shard = s->client->shard;
    uint64_t former_end_ms = lease_terms(&s->lease)->end_ms;

    note_user(shard, &s->lease, g);
    lease_hold(&shard->leases, &s->lease, LEASE_SUBSCRIPTION, g);
    presence_renew(s, g);
    access_renew(s, g, msg, former_end_ms);
}

static void renew_subscriptions(struct client *c,
                                const struct grant *g,
                                const struct client_msg *msg,
                                bool own_only)
{
    list_each(node, &c->subscriptions)
    {
        struct subscription *s =
            list_entry(node, struct subscription, client_node);

        if (outlasts(g, &s->lease) && (!own_only || is_own(&s->lease, g)) &&
            allows(s, g) &&
            (!s->decided ||
             limit_subscribes(c, g, 1, NULL, LIMIT_NO_WAIT) == PROBLEM_NONE)) {
            s->renewed = true;
            hold_subscription(s, g, msg);
        }
    }
}

static void hold(struct client *c, const struct grant *g)
{
    note_user(c->shard, &c->lease, g);
    lease_hold(&c->shard->leases, &c->lease, LEASE_CLIENT, g);
    c->publisher = authorize_publishes(c, g);
}

void ws_renew_connection(struct client *client,
                         const struct grant *g,
                         const struct client_msg *msg)
{
    hold(client, g);
    renew_subscriptions(client, g, msg, false);
}

void ws_renew_own(struct client *client,
                  const struct grant *g,
                  const struct client_msg *msg)
{
    if (is_own(&client->lease, g) && outlasts(g, &client->lease)) {
        hold(client, g);
    }
    renew_subscriptions(client, g, msg, true);
}

bool ws_renew_subscription(struct subscription *s,
                           const struct grant *g,
                           const struct client_msg *msg)
{
    struct client *c = s->client;

    if (lease_is_of(&s->lease, g)) {
        return false;
    }
    if (c->lease.lease == s->lease.lease &&
        lease_terms(&c->lease)->mode == g->terms.mode) {
        hold(c, g);
    }
    hold_subscription(s, g, msg);
    return true;
}
