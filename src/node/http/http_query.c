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

        if (!replay_request_take(name, value, begin, &problem)) {
            problem = take(context, name, value);
        }
        if (problem != PROBLEM_NONE) {
            return problem;
        }
    }
    return rc == RC_NOT_FOUND ? PROBLEM_NONE : PROBLEM_QUERY_MALFORMED;
}

struct http_query_one {
    const struct client *client;
    struct channel_name *channel;
    struct bytes text;
};

static enum problem take_channel(void *context,
                                 struct bytes name,
                                 struct bytes value)
{
    struct http_query_one *one = context;

    if (!bytes_equal_text(name, "channel")) {
        return PROBLEM_NONE;
    }
    one->text = value;
    return one->channel->len > 0
               ? PROBLEM_CHANNEL_MALFORMED
               : client_channel(one->client, value, false, one->channel);
}

enum problem http_query_channel(struct client *client,
                                enum right right,
                                struct channel_name *ret)
{
    struct replay_request unused = {.kind = REPLAY_NONE};
    struct http_query_one one = {.client = client, .channel = ret};
    enum problem problem;

    *ret = (struct channel_name){0};
    problem = http_query_read(client, &unused, take_channel, &one);
    /* A repeated parameter gets the same response, but its name may be valid.
     */
    (void)client_record_channel(client,
                                right,
                                one.text,
                                problem == PROBLEM_CHANNEL_MALFORMED &&
                                        ret->len > 0
                                    ? PROBLEM_QUERY_MALFORMED
                                    : problem);
    return problem;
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
    while (problem == PROBLEM_NONE && bytes_split(&rest, '&', &value)) {
        struct bytes name;

        /* Any other value is the application's own. */
        if (bytes_split(&value, '=', &name) && bytes_equal_text(name, "end") &&
            (bytes_equal_nocase(value, "true") ||
             bytes_equal_nocase(value, "false"))) {
            *ret = bytes_equal_nocase(value, "true");
            if (seen || (*ret && !allowed)) {
                problem = PROBLEM_END_MISPLACED;
            }
            seen = true;
        }
    }
    return publish_refusal_malformed(client, problem);
}

bool http_query_wrong_cell(struct client *client,
                           enum right right,
                           const struct grant *grant,
                           const struct channel_name *patterns,
                           size_t pattern_count)
{
    const struct shard *shard = client->shard;
    CLEANUP(referral_done) struct referral referral = {0};

    if (!referral_find(&referral, client, patterns, pattern_count)) {
        return false;
    }
    /* First, because the response ends the request that the record reads. */
    (void)client_record_refusal(
        client,
        &(struct client_refusal){.right = right,
                                 .problem = PROBLEM_WRONG_CELL,
                                 .channel =
                                     pattern_count == 1 ? patterns : NULL,
                                 .grant = grant});
    http_answer_problem(
        client, shard->now, PROBLEM_WRONG_CELL, &referral.words, NULL);
    return true;
}

/* Browsers cannot set a header, and proxies cannot change a signed query. */
bool http_query_avoids_node(struct client *client)
{
    struct buffer *text = &client->shard->text;
    struct bytes rest = http_request_query(client->request);
    struct bytes name = bytes_text("avoid");
    struct bytes value = http_request_field(client->request, "weir-avoid");

    while (!bytes_equal_text(name, "avoid") ||
           !bytes_equal_text(value, "isolated")) {
        buffer_clear(text);
        if (query_next(&rest, text, &name, &value) != 0) {
            return false;
        }
    }
    client->keep_alive = false; /* so that a TCP balancer chooses again */
    http_answer_finish(
        client, client->shard->now, PROBLEM_QUORUM, NULL, bytes_of(NULL, 0));
    return true;
}
