/* SPDX-License-Identifier: Apache-2.0 */
/* A limit that is not set costs a comparison. */
#include "src/node/client/limit.h"

#include "base/event/usage.h"
#include "base/hash.h"
#include "base/inlining.h"
#include "src/node/auth/grant_user.h"
#include "src/node/auth/user_keys.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/pending.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/namespace.h"
#include "src/node/config/shard_options.h"

#include <assert.h>

#define US UINT64_C(1000000)             /* in a second */
#define USER_COST_US_MAX (US * 5 * 3600) /* more would overflow the limiter */
#define SUBSCRIBES_BURST_MAX 100000000   /* likewise */
#define WARNING_LEVEL(max) (4 * (max) / 5)

struct limit_bill {
    uint64_t events; /* of a publish */
    uint64_t bytes;
    uint16_t late_ms;
    size_t count;
    struct limiter_cost costs[LIMITER_COSTS_MAX];
    enum problem problems[LIMITER_COSTS_MAX];
};

void limit_count_refusal(const struct client *c, enum problem problem)
{
#define COUNT(limit, metric) \
    shard_count(c->shard, limited_##metric, problem == PROBLEM_LIMIT_##limit)
    COUNT(CONNECTION_PUBLISHES, connection_publishes);
    COUNT(USER_EVENTS, user_events);
    COUNT(USER_BYTES, user_bytes);
    COUNT(USER_QUOTA, user_quota);
    COUNT(USER_CONNECTIONS, user_connections);
    COUNT(USER_SUBSCRIBES, user_subscribes);
    COUNT(USER_HISTORY, user_history);
    COUNT(KEY_EVENTS, key_events);
    COUNT(KEY_BYTES, key_bytes);
    COUNT(ADDRESS_EVENTS, address_events);
    COUNT(ADDRESS_BYTES, address_bytes);
    COUNT(NAMESPACE_EVENTS, namespace_events);
    COUNT(NAMESPACE_BYTES, namespace_bytes);
    COUNT(NAMESPACE_LOG, namespace_log);
    COUNT(NAMESPACE_CHANNELS, namespace_channels);
    COUNT(ADDRESS_CONNECTIONS, address_connections);
    COUNT(ADDRESS_CONNECTS, address_connects);
    COUNT(WEBSOCKETS, websockets);
#undef COUNT
    shard_count_api(c, api_limited, 1);
}

/* A paced client is delayed by a rate, not refused (pace.h). */
static enum problem refuse(const struct client *c, enum problem problem)
{
    if (!c->paced || !limit_is_rate(problem)) {
        limit_count_refusal(c, problem);
    }
    return problem;
}

bool limit_is_rate(enum problem problem)
{
    return problem >= PROBLEM_LIMIT_CONNECTION_PUBLISHES &&
           problem <= PROBLEM_LIMIT_NAMESPACE_BYTES;
}

const char *limit_name(enum problem problem)
{
    static const char *const limits[PROBLEM_COUNT] = {
        [PROBLEM_LIMIT_USER_QUOTA] = PROBLEM_USER_QUOTA_SETTING,
#define X(name, setting) [PROBLEM_LIMIT_##name] = (setting),
        PROBLEM_LIMIT_MAP(X)
#undef X
    };

    return limits[problem];
}

static void add(struct limit_bill *bill,
                enum problem problem,
                uint64_t whose,
                uint64_t amount,
                uint64_t per_s)
{
    if (per_s > 0) {
        bill->costs[bill->count] = (struct limiter_cost){
            whose + problem, amount, per_s, .late_ms = bill->late_ms};
        bill->problems[bill->count++] = problem;
    }
}

static_assert(PROBLEM_LIMIT_KEY_BYTES == PROBLEM_LIMIT_KEY_EVENTS + 1 &&
                  PROBLEM_LIMIT_ADDRESS_BYTES ==
                      PROBLEM_LIMIT_ADDRESS_EVENTS + 1 &&
                  PROBLEM_LIMIT_NAMESPACE_BYTES ==
                      PROBLEM_LIMIT_NAMESPACE_EVENTS + 1,
              "add_rates() derives the second problem");

static void add_rates(struct limit_bill *bill,
                      enum problem of_events,
                      uint64_t whose,
                      const struct limiter_rates *rates)
{
    add(bill, of_events, whose, bill->events, rates->events_per_s);
    add(bill, of_events + 1, whose, bill->bytes, rates->bytes_per_s);
}

static enum problem pay(const struct client *c,
                        enum problem problem,
                        struct limiter_cost cost)
{
    struct limiter *l = c->shard->options.limiter;

    if (cost.per_s > 0 &&
        !limiter_spend(l, c->shard->now, &cost, 1, LIMITER_TRY)) {
        return refuse(c, problem);
    }
    return PROBLEM_NONE;
}

/* API keys and client certificates belong to backends. */
static bool is_user(const struct grant *grant)
{
    return grant->user != 0 && grant->terms.mode != AUTH_CLIENT_CERTIFICATE;
}

/* Backends that come from AWS sign with IAM, and their APIs may accept no key.
 * So only a namespace's own user_limit binds them. */
static bool has_user_limit(const struct authorization *auth)
{
    return is_user(auth->grant) && !(auth->rules->inherits_limit &&
                                     auth->grant->terms.mode == AUTH_AWS_IAM);
}

static void warn(struct shard *shard, const struct grant *g, enum problem limit)
{
    char room[GRANT_USER_BYTES_MAX + 1];
    const char *user = (const char *)grant_user(g, room).data;

    shard_count(shard, user_near_limit, 1);
    shard_tell(shard, SHARD_USER_NEAR_LIMIT, user, limit_name(limit));
}

/* Warn if spending the cost would leave less than a fifth of its burst. */
static bool warn_if_near(struct shard *s,
                         const struct grant *g,
                         enum problem limit,
                         struct limiter_cost cost)
{
    cost.burst = WARNING_LEVEL(cost.burst);
    if (cost.per_s == 0 ||
        limiter_spend(s->options.limiter, s->now, &cost, 1, LIMITER_LOOK)) {
        return false;
    }
    warn(s, g, limit);
    return true;
}

/* The cost is in microseconds of the period. The limit is part of the hash, so
 * that a debt does not outlast the limit that caused it. */
static void add_user(struct shard *shard,
                     const struct authorization *auth,
                     struct limit_bill *bill,
                     enum problem problem,
                     uint64_t amount)
{
    const struct namespace_user_limit *l = &auth->rules->user_limit;
    uint64_t max = problem == PROBLEM_LIMIT_USER_EVENTS ? l->events : l->bytes;
    uint64_t period_us = l->period_ms * 1000;
    uint64_t key[] = {auth->grant->user, auth->rules->name, max, period_us};
    struct limiter_cost *cost = &bill->costs[bill->count];

    if (max == 0) {
        return;
    }
    amount = smaller(amount * period_us / max, USER_COST_US_MAX);
    add(bill, problem, hash_checksum(bytes_of(key, sizeof(key))), amount, US);
    cost->burst = period_us;
    (void)warn_if_near(shard, auth->grant, problem, *cost);
}

static bool log_is_crowded(const struct shard *shard)
{
    return SHARD_METRIC(shard, log_window_bytes) >
               SHARD_METRIC(shard, log_window_bytes_fit) / 4 ||
           SHARD_METRIC(shard, log_index_bytes) >
               SHARD_METRIC(shard, log_index_bytes_max) / 4;
}

/* As in add_user(), a debt does not outlast the limit that caused it. In a
 * crowded log, the default quota is one for all namespaces, so their number
 * does not matter. Until then, nobody's history is at risk. */
struct limiter_cost limit_quota(const struct shard *shard,
                                const struct authorization *auth)
{
    const struct namespace_rules *rules = auth->rules;
    bool shared = rules->crowded_quota > 0 && has_user_limit(auth) &&
                  log_is_crowded(shard);
    uint64_t max =
        shared ? rules->crowded_quota : rules->user_limit.bytes_per_day;
    uint64_t key[] = {auth->grant->user, rules->name, max};
    uint64_t whose =
        hash_checksum(bytes_of(key, shared ? sizeof(key[0]) : sizeof(key)));

    return (struct limiter_cost){
        .whose = whose, .per_s = has_user_limit(auth) ? max : 0, .daily = true};
}

/* Unlike a rate, a quota that is set never passes more than all of it at once.
 * The default one does, because in a small log it can be less than one event.
 * Events that repeat stored ones need none of it, but are looked up only near
 * its end. */
static INLINE_NEVER bool exceeds_quota(struct shard *shard,
                                       const struct authorization *auth,
                                       struct bytes channel,
                                       const struct client_msg *msg,
                                       uint64_t bytes)
{
    const struct shard_options *o = &shard->options;
    struct limiter_cost cost = limit_quota(shard, auth);
    uint64_t most = auth->rules->crowded_quota > 0 ? UINT64_MAX : cost.per_s;
    const struct bytes *keys;
    struct user_keys room;
    struct vector_entry name;

    cost.amount = bytes + msg->event_count * (USAGE_RECORD_BYTES + channel.len);
    cost.burst = cost.per_s;
    if (!warn_if_near(shard, auth->grant, PROBLEM_LIMIT_USER_QUOTA, cost) &&
        cost.amount <= most) {
        return false;
    }
    keys = user_keys_of(auth->grant, msg, &room)->keys;
    for (size_t i = 0; i < msg->idempotency.count; i++) {
        if (o->lookup.find_key(o->lookup.context, channel, keys[i], &name)) {
            cost.amount -=
                USAGE_RECORD_BYTES + channel.len + msg->events[i].len;
        }
    }
    return cost.amount > most ||
           (cost.amount > 0 &&
            !limiter_spend(o->limiter, shard->now, &cost, 1, LIMITER_LOOK));
}

static enum problem pay_rates(const struct client *c,
                              const struct authorization *auth,
                              const struct channel_name *channel,
                              const struct client_msg *msg,
                              enum limiter_use use)
{
    const struct shard_rules *api = shard_api_of(c);
    const struct shard_limits *limits = api->limits;
    const struct namespace_rules *rules = auth->rules;
    const struct limiter_rates *own = &auth->grant->rates;
    const struct limiter_rates key = {
        limiter_stricter(limits->key.events_per_s, own->events_per_s),
        limiter_stricter(limits->key.bytes_per_s, own->bytes_per_s)};
    uint64_t whose = auth->grant->terms.principal + api->api.mark;
    struct limiter *limiter = c->shard->options.limiter;
    struct limit_bill bill;
    size_t paid = 0;

    bill.count = bill.bytes = 0;
    bill.events = msg->event_count;
    bill.late_ms = pending_late_ms(c, c->shard->now.mono_ms);
    for (size_t i = 0; i < bill.events; i++) {
        bill.bytes += msg->events[i].len;
    }
    /* Before the rates, so that a paced client does not wait for a refusal. */
    if (rules->user_limit.bytes_per_day > 0 && has_user_limit(auth) &&
        exceeds_quota(
            c->shard, auth, channel_name_view(channel), msg, bill.bytes)) {
        return refuse(c, PROBLEM_LIMIT_USER_QUOTA);
    }
    add_rates(&bill, PROBLEM_LIMIT_KEY_EVENTS, whose, &key);
    if (limits->address.events_per_s > 0 || limits->address.bytes_per_s > 0) {
        whose = limiter_whose(limiter, &c->address) + api->api.mark;
        add_rates(&bill, PROBLEM_LIMIT_ADDRESS_EVENTS, whose, &limits->address);
    }
    add_rates(
        &bill, PROBLEM_LIMIT_NAMESPACE_EVENTS, rules->name, &rules->rates);
    if ((rules->user_limit.events | rules->user_limit.bytes) != 0 &&
        has_user_limit(auth)) {
        add_user(c->shard, auth, &bill, PROBLEM_LIMIT_USER_EVENTS, bill.events);
        add_user(c->shard, auth, &bill, PROBLEM_LIMIT_USER_BYTES, bill.bytes);
    }
    if (bill.count > 0) {
        paid =
            limiter_spend(limiter, c->shard->now, bill.costs, bill.count, use);
    }
    return paid == bill.count ? PROBLEM_NONE : refuse(c, bill.problems[paid]);
}

/* By what is in the log: publishes on their way there are not counted. Values
 * are checked after their handler, by publish_accept_queue(). */
static enum problem find_room(const struct client *c,
                              const struct namespace_rules *rules,
                              const struct channel_name *channel)
{
    const struct shard_lookup *log = &c->shard->options.lookup;
    uint64_t channels;
    uint64_t bytes;

    if ((rules->log_bytes_max == 0 && rules->channels_max == 0) ||
        rules->window.channel.latest) {
        return PROBLEM_NONE;
    }
    bytes = log->holds(log->context, channel_name_view(channel), &channels);
    if (rules->log_bytes_max > 0 && bytes >= rules->log_bytes_max) {
        return refuse(c, PROBLEM_LIMIT_NAMESPACE_LOG);
    }
    return rules->channels_max > 0 && channels > rules->channels_max
               ? refuse(c, PROBLEM_LIMIT_NAMESPACE_CHANNELS)
               : PROBLEM_NONE;
}

enum problem limit_publish(struct client *client,
                           const struct authorization *auth,
                           const struct channel_name *channel,
                           const struct client_msg *msg,
                           enum limiter_use use)
{
    const struct shard *shard = client->shard;
    const struct limiter_cost one = {
        .amount = 1,
        .late_ms = pending_late_ms(client, shard->now.mono_ms),
        .per_s = client_is_ws(client) ? shard_publishes_per_s(client) : 0};
    enum problem problem = PROBLEM_NONE;

    if (one.per_s > 0 &&
        !limiter_spend_own(&client->publishes_paid_ns, shard->now, &one)) {
        problem = refuse(client, PROBLEM_LIMIT_CONNECTION_PUBLISHES);
    } else if (use != LIMITER_OWE) {
        problem = find_room(client, auth->rules, channel);
    }
    if (problem == PROBLEM_NONE) {
        problem = pay_rates(client, auth, channel, msg, use);
    }
    return problem;
}

static enum problem enter_address(struct client *client, enum client_count kind)
{
    struct limiter *l = client->shard->options.limiter;
    size_t max = client->shard->options.rules.limits->address_connections_max;

    if (max == 0 || client->counted != CLIENT_UNCOUNTED) {
        return PROBLEM_NONE;
    }
    if (limiter_enter(l, limiter_whose(l, &client->address) + kind, max) == 0) {
        return refuse(client, PROBLEM_LIMIT_ADDRESS_CONNECTIONS);
    }
    client->counted = kind;
    return PROBLEM_NONE;
}

enum problem limit_enter(struct client *client)
{
    const struct shard_options *o = &client->shard->options;
    uint64_t max = o->rules.limits->address_connections_per_s;
    uint64_t whose = max > 0 ? limiter_whose(o->limiter, &client->address) : 0;
    struct limiter_cost one = {whose, 1, .per_s = max};
    enum problem problem = pay(client, PROBLEM_LIMIT_ADDRESS_CONNECTS, one);

    return problem == PROBLEM_NONE ? enter_address(client, CLIENT_CONNECTION)
                                   : problem;
}

void limit_leave(struct client *client)
{
    struct limiter *l = client->shard->options.limiter;

    if (client->counted != CLIENT_UNCOUNTED) {
        limiter_leave(l, limiter_whose(l, &client->address) + client->counted);
        client->counted = CLIENT_UNCOUNTED;
    }
}

/* Let the current request wait for `need`, unless it has waited long enough. */
static enum problem wait_or_refuse(struct client *c,
                                   const struct client_msg *msg,
                                   enum limit_patience patience,
                                   struct limiter_cost need,
                                   enum problem problem)
{
    struct pending_request *p = pending_running(c);
    uint64_t now_ms = c->shard->now.mono_ms;
    bool overdue =
        p != NULL && p->need.whose != 0 && now_ms >= p->need_until_ms;

    if (patience == LIMIT_NO_WAIT ||
        (overdue && patience != LIMIT_WAIT_ALWAYS) ||
        (p = pending_wait(c, msg, &c->shard->queues.limited)) == NULL) {
        return patience == LIMIT_ONLY_DELAY ? PROBLEM_NONE : refuse(c, problem);
    }
    p->need = need;
    if (now_ms >= p->need_until_ms) {
        p->need_until_ms = now_ms + LIMIT_WAIT_MS;
    }
    return PROBLEM_PENDING;
}

bool limit_ends_wait(const struct pending_request *p)
{
    struct limiter *l = p->shard->options.limiter;
    struct moment now = p->shard->now;

    return now.mono_ms >= p->need_until_ms ||
           (p->need.per_s > 0
                ? limiter_spend(l, now, &p->need, 1, LIMITER_LOOK) == 1
                : limiter_want(l, now, p->need.whose, p->need.amount));
}

enum problem limit_enter_user(struct client *client,
                              const struct grant *grant,
                              enum limit_kind kind)
{
    const struct shard_options *options = &client->shard->options;
    size_t max = options->rules.limits->user_connections_max;
    uint64_t whose = grant->user + shard_api_of(client)->api.mark + kind;
    size_t count;

    if (max == 0 || !is_user(grant)) {
        limit_leave_user(client);
        return PROBLEM_NONE;
    }
    if (client_rare(client)->counted_user == whose) {
        return PROBLEM_NONE;
    }
    max *= kind == LIMIT_PAGE ? LIMIT_PAGES_PER_SOCKET : 1;
    count = limiter_enter(options->limiter, whose, max);
    if (count == 0) {
        bool is_new = kind == LIMIT_SOCKET && !client_is_ws(client);

        return wait_or_refuse(client,
                              NULL,
                              is_new ? LIMIT_WAIT : LIMIT_NO_WAIT,
                              (struct limiter_cost){whose, .amount = max},
                              PROBLEM_LIMIT_USER_CONNECTIONS);
    }
    limit_leave_user(client);
    client->rare->counted_user = whose;
    if (count > WARNING_LEVEL(max)) {
        warn(client->shard, grant, PROBLEM_LIMIT_USER_CONNECTIONS);
    }
    return PROBLEM_NONE;
}

/* A debt does not outlast the limit that caused it. */
struct limiter_cost limit_reading(const struct client *c, const struct grant *g)
{
    uint64_t max = c->shard->options.rules.limits->user_history_per_s;
    uint64_t whose = g->user + shard_api_of(c)->api.mark + (max << 8) + 1;

    return (struct limiter_cost){
        whose, .per_s = is_user(g) ? max : 0, .burst = 60 * max};
}

enum problem limit_enter_request(struct client *c,
                                 const struct grant *grant,
                                 enum limit_kind kind)
{
    struct client_refusal r = {.right = RIGHT_CONNECT, .grant = grant};

    r.problem = grant != NULL ? limit_enter_user(c, grant, kind) : PROBLEM_NONE;
    if (r.problem == PROBLEM_NONE && kind != LIMIT_LINES) {
        struct limiter_cost rate = limit_reading(c, grant);

        (void)warn_if_near(c->shard, grant, PROBLEM_LIMIT_USER_HISTORY, rate);
        r.problem = pay(c, PROBLEM_LIMIT_USER_HISTORY, rate);
    }
    /* Immediate refusals would let a reader keep a proxy busy. The user's count
     * bounds those that are held. */
    if (r.problem == PROBLEM_LIMIT_USER_HISTORY) {
        client_hold(c, c->shard->now);
        r.right = RIGHT_HISTORY;
    }
    if (r.problem == PROBLEM_NONE && c->forwarded) {
        r.problem = enter_address(c, CLIENT_REQUEST);
    }
    return client_record_refusal(c, &r);
}

void limit_leave_user(struct client *client)
{
    if (client->rare != NULL && client->rare->counted_user != 0) {
        limiter_leave(client->shard->options.limiter,
                      client->rare->counted_user);
        client->rare->counted_user = 0;
    }
}

void limit_set_aside(struct client *c)
{
    const struct shard_options *o = &c->shard->options;
    size_t max = o->rules.limits->user_connections_max * LIMIT_ASIDE_PER_SOCKET;
    uint64_t whose = c->rare->counted_user - LIMIT_SOCKET + LIMIT_ASIDE;

    if (max > 0 && limiter_enter(o->limiter, whose, max) > 0) {
        limit_leave_user(c);
        c->rare->counted_user = whose;
    }
}

/* All of a user's tabs may reconnect together, so the burst covers every
 * connection and subscription that the other limits allow. A subscribe costs 60
 * units. */
enum problem limit_subscribes(struct client *c,
                              const struct grant *g,
                              size_t n,
                              const struct client_msg *msg,
                              enum limit_patience patience)
{
    const struct shard_options *o = &c->shard->options;
    uint64_t max = o->rules.limits->user_subscribes_per_min;
    uint64_t whose = g->user + shard_api_of(c)->api.mark + (max << 8);
    struct limiter_cost cost = {whose, 60 * n, .per_s = max};
    uint64_t all;

    if (max == 0 || !is_user(g)) {
        return PROBLEM_NONE;
    }
    all = larger(o->rules.limits->user_connections_max, 1) *
          (shard_api_of(c)->limits->subscriptions_max + 1);
    cost.burst = 60 * larger(max, smaller(all, SUBSCRIBES_BURST_MAX));
    (void)warn_if_near(c->shard, g, PROBLEM_LIMIT_USER_SUBSCRIBES, cost);
    return limiter_spend(o->limiter, c->shard->now, &cost, 1, LIMITER_TRY) == 1
               ? PROBLEM_NONE
               : wait_or_refuse(
                     c, msg, patience, cost, PROBLEM_LIMIT_USER_SUBSCRIBES);
}

enum problem limit_websocket(struct client *client)
{
    const struct shard_rules *api = shard_api_of(client);
    const struct limiter_cost one = {.whose = api->api.mark +
                                              PROBLEM_LIMIT_WEBSOCKETS,
                                     .amount = 1,
                                     .per_s = api->limits->websockets_per_s,
                                     .burst = api->limits->websockets_burst};

    return pay(client, PROBLEM_LIMIT_WEBSOCKETS, one);
}
