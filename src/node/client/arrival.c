/* SPDX-License-Identifier: Apache-2.0 */
/* A proxy's own connections are not counted; its clients' are, once they ask
 * for something that stays: here for a WebSocket or stream, and otherwise in
 * limit_enter_request(). */
#include "src/node/client/arrival.h"

#include "base/hash.h"
#include "base/larger.h"
#include "base/texts.h"
#include "proto/http/http_request.h"
#include "proto/proxy/forwarded.h"
#include "src/node/client/api_choice.h"
#include "src/node/client/audit.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/limit.h"
#include "src/node/client/owner.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/limiter.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/shard_options.h"

#include <string.h>

/* Telling why costs a request, and perhaps a handshake. */
#define TOLD_PER_S 100

static enum problem record(const struct client *c, enum problem problem)
{
    return problem == PROBLEM_NONE
               ? problem
               : client_record_refusal(
                     c,
                     &(struct client_refusal){.right = RIGHT_CONNECT,
                                              .problem = problem});
}

void arrival_open(struct client *client, const struct ip *address)
{
    static const struct limiter_cost told = {.amount = 1, .per_s = TOLD_PER_S};
    struct shard *shard = client->shard;

    limit_leave(client);
    client->address = *address;
    client->proxied = auth_rules_trust(shard->options.rules.auth, address);
    if (!client->proxied && client->refusal == PROBLEM_NONE) {
        client->refusal = record(client, limit_enter(client));
    }
    client->unwelcome = client->refusal != PROBLEM_NONE;
    if (!client->unwelcome) {
        client_wait_start(client, CLIENT_WAIT_REQUEST, shard->now);
    } else if (client->refusal == PROBLEM_NODE_FULL ||
               limiter_spend_own(&shard->told_paid_ns, shard->now, &told)) {
        client_wait_start(client, CLIENT_WAIT_REFUSED, shard->now);
    } else {
        client_abort(client);
    }
}

/* A request has neither the address nor the user of the one before it. */
static enum problem take_forwarded(struct client *c)
{
    const struct auth_rules *rules = c->shard->options.rules.auth;
    enum forwarded_field field = rules->options.forwarded;
    struct bytes path = client_path(c);
    bool further = field != FORWARDED_NONE;

    limit_leave(c);
    owner_set(c, shard_user(c, 0));
    if (c->forwarded) {
        c->address = (struct ip){{0}};
        c->forwarded = false;
    }
    for (size_t i = http_request_head(c->request)->field_count;
         further && i > 0;
         i--) {
        struct bytes name;
        struct bytes value =
            http_head_at(http_request_head(c->request), i - 1, &name);

        if (bytes_equal_nocase(
                name, field == FORWARDED_X ? "x-forwarded-for" : "forwarded")) {
            c->forwarded = true;
            further = forwarded_walk(
                field, value, rules->proxies, rules->proxy_count, &c->address);
        }
    }
    return c->forwarded && (bytes_equal_text(path, "/event/realtime") ||
                            bytes_equal_text(path, "/event/stream"))
               ? limit_enter(c)
               : PROBLEM_NONE;
}

uint64_t arrival_origin_name(const struct shard *shard, struct bytes origin)
{
    return hash_seeded(origin, shard->options.seed) | 1;
}

/* Also what many libraries send that are no browsers. A page without TLS is
 * anybody's who is on the way, and not that of a node with it. */
static bool is_own(const struct client *c, struct bytes origin)
{
    struct bytes scheme;

    return bytes_split(&origin, ':', &scheme) &&
           bytes_starts_with(origin, bytes_text("//")) &&
           (!c->secure || bytes_equal_text(scheme, "https")) &&
           bytes_alike(bytes_from(origin, 2),
                       http_request_field(c->request, "host"));
}

/* For a problem of api_choice_make(). */
static const char *reason_of(enum problem problem)
{
    return problem == PROBLEM_HOST
               ? "the request's host is not in the setting hosts"
           : problem == PROBLEM_HOST_REPLACED
               ? "a proxy replaced the Host header, which selects the API"
               : "the request names an API that does not exist";
}

enum problem arrival_request(struct client *client)
{
    struct bytes origin = http_request_field(client->request, "origin");
    enum problem problem;
    enum problem limited;

    if (client->unwelcome) {
        return client->refusal;
    }
    client->pauses = 0;
    client->by_cookie = false;
    client->origin = origin.len == 0 || is_own(client, origin)
                         ? 0
                         : arrival_origin_name(client->shard, origin);
    problem = api_choice_make(client);
    limited = client->proxied ? take_forwarded(client) : PROBLEM_NONE;
    if (problem == PROBLEM_NONE) {
        return record(client, limited);
    }
    audit(client,
          &(struct audit_entry){.kind = AUDIT_REFUSED,
                                .reason = reason_of(problem)});
    return record(client, problem);
}

static enum arrival_origin among(const struct shard *shard,
                                 uint64_t name,
                                 const struct texts *origins)
{
    enum arrival_origin found = ARRIVAL_FOREIGN;

    for (size_t i = 0; i < origins->count; i++) {
        if (strcmp(origins->items[i], "*") == 0) {
            found = ARRIVAL_ANY;
        } else if (arrival_origin_name(shard, bytes_text(origins->items[i])) ==
                   name) {
            return ARRIVAL_NAMED;
        }
    }
    return found;
}

enum arrival_origin arrival_origin(const struct client *client,
                                   uint64_t name,
                                   const struct namespace_rules *rules)
{
    const struct shard_rules *all = shard_api_of(client);
    const struct shard *shard = client->shard;

    if (name == 0) {
        return ARRIVAL_NAMED;
    }
    if (rules == NULL) {
        return (enum arrival_origin)larger(
            among(shard, name, &all->origins),
            among(shard, name, &all->namespaces->origins));
    }
    return among(shard,
                 name,
                 texts_given(&rules->origins) ? &rules->origins
                                              : &all->origins);
}

bool arrival_refuses(const struct client *client,
                     const struct namespace_rules *rules,
                     bool standing)
{
    return arrival_origin(client, client->origin, rules) <
           (standing ? ARRIVAL_NAMED : ARRIVAL_ANY);
}
