/* SPDX-License-Identifier: Apache-2.0 */
/* Parameter by parameter. */
#include "src/node/http/http_query.h"

#include "base/cleanup.h"
#include "base/rc.h"
#include "proto/appsync/query.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/publish_refusal.h"
#include "src/node/client/referral.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"
#include "src/node/reader/reader.h"
#include "src/node/scope/scope.h"

enum problem http_query_read(struct client *client,
                             struct replay_request *begin,
                             enum problem (*take)(void *context,
                                                  struct bytes name,
                                                  struct bytes value),
                             void *context)
{
    struct buffer *text = &client->shard->text;
    struct bytes rest = http_request_query(client->request);
    struct bytes name;
    struct bytes value;
    int rc;

    buffer_clear(text);
    /* Room for all of it at once: what is in it already does not move. */
    if (rest.len > 0 && buffer_reserve(text, rest.len) == NULL) {
        return PROBLEM_QUERY_MALFORMED;
    }
    while ((rc = query_next(&rest, text, &name, &value)) == 0) {
        enum problem problem = PROBLEM_NONE;

        if (!replay_request_take(name, value, begin, &problem) &&
            take != NULL) {
            problem = take(context, name, value);
        }
        if (problem != PROBLEM_NONE) {
            return problem;
        }
    }
    return rc == RC_NOT_FOUND ? PROBLEM_NONE : PROBLEM_QUERY_MALFORMED;
}

enum problem http_query_channel(struct client *client,
                                enum right right,
                                struct channel_name *ret)
{
    struct replay_request unused;
    enum problem problem;
    struct bytes rest = http_request_query(client->request);
    struct bytes text = {0};

    unused.kind = REPLAY_NONE; /* an initializer would fill its cursor */
    problem = http_query_read(client, &unused, NULL, NULL);
    *ret = (struct channel_name){0};
    while (problem == PROBLEM_NONE &&
           http_query_next(client, &rest, "channel", &text)) {
        problem = ret->len > 0 ? PROBLEM_CHANNEL_MALFORMED
                               : client_channel(client, text, false, ret);
    }
    if (problem == PROBLEM_NONE && ret->len == 0 && right == RIGHT_PUBLISH &&
        http_query_raw(client)) {
        return publish_refusal_malformed(client, PROBLEM_RAW_MALFORMED);
    }
    /* A repeated parameter gets the same response, but its name may be valid.
     */
    (void)client_record_channel(client,
                                right,
                                text,
                                problem == PROBLEM_CHANNEL_MALFORMED &&
                                        ret->len > 0
                                    ? PROBLEM_QUERY_MALFORMED
                                    : problem);
    return problem;
}

bool http_query_next(struct client *c,
                     struct bytes *rest,
                     const char *wanted,
                     struct bytes *ret)
{
    for (struct bytes pair, name; bytes_split(rest, '&', &pair);) {
        /* A raw publish has 1,000 parameters, so few may be decoded. */
        if (pair.len == 0 ||
            (pair.data[0] != (uint8_t)wanted[0] && pair.data[0] != '%')) {
            continue;
        }
        *ret = name = pair;
        (void)bytes_split(ret, '=', &name);
        buffer_clear(&c->shard->text);
        (void)query_next(&pair, &c->shard->text, &name, ret);
        if (bytes_equal_text(name, wanted)) {
            return true;
        }
    }
    return false;
}

bool http_query_raw(struct client *client)
{
    struct bytes rest = http_request_query(client->request);
    struct bytes value;

    return http_query_next(client, &rest, "raw", &value) &&
           query_is_true(value);
}

/* This does not use http_query_read(), which would reject a publish for another
 * parameter that it cannot decode. */
enum problem http_query_end(struct client *client, bool allowed, bool *ret)
{
    struct bytes rest = http_request_query(client->request);
    enum problem problem = PROBLEM_NONE;
    struct bytes value;
    bool seen = false;

    *ret = false;
    while (problem == PROBLEM_NONE &&
           http_query_next(client, &rest, "end", &value)) {
        *ret = query_is_true(value);
        if (seen || (*ret && !allowed)) {
            problem = PROBLEM_END_MISPLACED;
        }
        seen = true;
    }
    return publish_refusal_malformed(client, problem);
}

bool http_query_refuses(struct reader_request *reader, enum right right)
{
    struct client *c = reader->client;
    CLEANUP(referral_done) struct referral referral = {0};
    enum problem problem = reader_check(reader, right, &referral);

    if (problem != PROBLEM_NONE) {
        http_answer_problem(c, c->shard->now, problem, &referral.words, NULL);
    }
    return problem != PROBLEM_NONE;
}

/* Browsers cannot set a header, and proxies cannot change a signed query. */
bool http_query_avoids_node(struct client *client)
{
    struct bytes rest = http_request_query(client->request);
    struct bytes value = http_request_field(client->request, "weir-avoid");

    while (!bytes_equal_text(value, "isolated")) {
        if (!http_query_next(client, &rest, "avoid", &value)) {
            return false;
        }
    }
    client->keep_alive = false; /* so that a TCP balancer chooses again */
    (void)http_answer_refuse(
        client,
        PROBLEM_QUORUM,
        "This node is isolated: it cannot show new events");
    return true;
}
