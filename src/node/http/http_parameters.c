/* SPDX-License-Identifier: Apache-2.0 */
/* A route's own code reads the values, and relies on the checks here. */
#include "src/node/http/http_parameters.h"

#include "proto/appsync/option_name.h"
#include "proto/appsync/query.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/stream_request.h"

#include <stdio.h>

/* Of those other than `channel`. It bounds the search for near misses. */
#define PARAMETERS_MAX 100

#define ONLY_HISTORY "only history (GET /event) has it"
#define ONLY_WEBSOCKET "only a subscription on a WebSocket has it"
#define WHOLE_LIST "the response lists all members of the channel"
#define OWN_CREDENTIAL "the response is about the request's own credential"
#define ALL_RIGHTS "a token has all subscribe permissions of its credential"
#define IN_BODY "a token's lifetime belongs in the body, as 'seconds'"

struct parameter_rules {
    const char *path;
    const struct option_name *names;
    const char *flags[7];
};

static const struct parameter_rules routes[] = {
    {"/event",
     (const struct option_name[]){
         {"channel", NULL},
         {"raw", NULL},
         {"end", NULL},
         {"idempotencyKey", "send the header Idempotency-Key"},
         {0}},
     {"raw", "end"}},
    {"/event/stream",
     (const struct option_name[]){
         {"cursor", "pass a cursor as 'after'"},
         {"replay", "use one of after, last, seconds, since, all and complete"},
         {"before", ONLY_HISTORY},
         {"limit", ONLY_HISTORY},
         {"shallow", ONLY_WEBSOCKET},
         {"confirm", ONLY_WEBSOCKET},
         {"channel", NULL},
         {"after", NULL},
         {"last", NULL},
         {"seconds", NULL},
         {"since", NULL},
         {"all", NULL},
         {"complete", NULL},
         {"until", NULL},
         {"batch", NULL},
         {"filter", NULL},
         {"intervalMs", NULL},
         {"raw", NULL},
         {"name", NULL},
         {"live", NULL},
         {"progress", NULL},
         {"cursors", NULL},
         {"failover", NULL},
         {"avoid", NULL},
         {"presence", NULL},
         {"token", NULL},
         {"lastEventId", NULL},
         {0}},
     {"raw", "live", "batch", "progress", "cursors", "failover"}},
    {"/event/presence",
     (const struct option_name[]){{"channel", NULL},
                                  {"filter", WHOLE_LIST},
                                  {"limit", WHOLE_LIST},
                                  {"user", WHOLE_LIST},
                                  {0}},
     {NULL}},
    {"/event/can",
     (const struct option_name[]){{"channel", NULL},
                                  {"operation", NULL},
                                  {"user", OWN_CREDENTIAL},
                                  {"token", OWN_CREDENTIAL},
                                  {0}},
     {NULL}},
    {"/cluster/urls",
     (const struct option_name[]){{"channel", NULL}, {0}},
     {NULL}},
    {"/event/token",
     (const struct option_name[]){
         {"channel", ALL_RIGHTS},
         {"namespace", ALL_RIGHTS},
         {"pattern", ALL_RIGHTS},
         {"topic", ALL_RIGHTS},
         {"room", ALL_RIGHTS},
         {"subscribe", ALL_RIGHTS},
         {"history", ALL_RIGHTS},
         {"presence", ALL_RIGHTS},
         {"within", ALL_RIGHTS},
         {"only", ALL_RIGHTS},
         {"allow", ALL_RIGHTS},
         {"scope", ALL_RIGHTS},
         {"permissions", ALL_RIGHTS},
         {"rights", ALL_RIGHTS},
         {"role", ALL_RIGHTS},
         {"filter", ALL_RIGHTS},
         {"notBefore", ALL_RIGHTS},
         {"user", ALL_RIGHTS},
         {"sub", ALL_RIGHTS},
         {"seconds", IN_BODY},
         {"minutes", IN_BODY},
         {"ttl", IN_BODY},
         {"exp", IN_BODY},
         {"expires", IN_BODY},
         {"expiry", IN_BODY},
         {"expiresIn", IN_BODY},
         {"expiresAt", IN_BODY},
         {"lifetime", IN_BODY},
         {"duration", IN_BODY},
         {"maxAge", IN_BODY},
         {"max_age", IN_BODY},
         {"until", IN_BODY},
         {"Expires", NULL}, /* of a signed CloudFront URL */
         {0}},
     {NULL}},
};

static bool explain(struct problem_words *ret,
                    const char *subject,
                    const char *rule)
{
    *ret = (struct problem_words){0};
    (void)snprintf(ret->message, sizeof(ret->message), "%s %s", subject, rule);
    return true;
}

static bool is_wrong(const struct parameter_rules *rules,
                     struct bytes name,
                     struct bytes value,
                     struct problem_words *ret)
{
    for (const char *const *flag = rules->flags; *flag != NULL; flag++) {
        if (bytes_equal_text(name, *flag)) {
            return !query_is_true(value) && !query_is_false(value) &&
                   explain(ret, *flag, "must be true or false");
        }
    }
    return !stream_request_is_last_event_id(name) &&
           option_name_is_wrong(name, rules->names, ret);
}

static const struct parameter_rules *find_rules(const struct client *c)
{
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        if (bytes_equal_text(client_path(c), routes[i].path)) {
            /* The other methods of /event are history and erasures. */
            return i > 0 || http_request_method(c->request) == HTTP_REQUEST_POST
                       ? &routes[i]
                       : NULL;
        }
    }
    return NULL;
}

bool http_parameters_are_wrong(struct client *c, struct problem_words *ret)
{
    struct bytes rest = http_request_query(c->request);
    const struct parameter_rules *rules = rest.len > 0 ? find_rules(c) : NULL;
    size_t channels = 0;
    size_t count = 0;

    for (struct bytes pair; rules != NULL && bytes_split(&rest, '&', &pair);) {
        struct bytes value = pair;
        struct bytes name = pair;

        /* A raw publish has up to 1,000 of these, so one stands for all. */
        if (!bytes_starts_with(pair, bytes_text("channel="))) {
            count++;
        } else if (channels++ > 0) {
            continue;
        }
        if (count > PARAMETERS_MAX) {
            return explain(ret, "The query", "has too many parameters");
        }
        /* A parameter that cannot be decoded is checked as it was sent. */
        (void)bytes_split(&value, '=', &name);
        buffer_clear(&c->shard->text);
        (void)query_next(&pair, &c->shard->text, &name, &value);
        if (is_wrong(rules, name, value, ret)) {
            return true;
        }
    }
    return false;
}
