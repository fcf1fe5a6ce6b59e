/* SPDX-License-Identifier: Apache-2.0 */
/* Who asks was judged before what is asked (http_api.c), so that strangers
 * learn nothing. */
#include "src/node/api/http_publish.h"

#include "base/hash.h"
#include "proto/appsync/query.h"
#include "proto/http/http_request.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client_record.h"
#include "src/node/client/limit.h"
#include "src/node/client/pace.h"
#include "src/node/client/publish_refusal.h"
#include "src/node/client/shard_state.h"
#include "src/node/handler/handler_publish.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_query.h"
#include "src/node/mode/mode.h"

#include <inttypes.h>
#include <stdio.h>

/* Put what the field says into the message, which has said nothing of it. */
static enum problem take_key(struct client *c, struct client_msg *msg)
{
    const struct http_head *head = http_request_head(c->request);
    struct bytes name = bytes_text("idempotency-key");
    struct bytes value;
    size_t i = 0;

    if (!http_head_next(head, name, &i, &value)) {
        return PROBLEM_NONE;
    }
    /* Two fields cannot be one key. */
    if (http_head_next(head, name, &i, &value) || msg->idempotency.count > 0 ||
        idempotency_from_field(
            value, msg->event_count, &c->shard->text, &msg->idempotency) != 0) {
        return PROBLEM_KEYS_MALFORMED;
    }
    return PROBLEM_NONE;
}

/* A request with "Weir-Pace: true" is delayed instead of refused. If it is
 * refused after all, the connection closes, so that no request that was
 * pipelined behind it overtakes it. */
static enum problem delay_or_refuse(struct client *c, enum problem problem)
{
    bool wants_pace =
        query_is_true(http_request_field(c->request, "weir-pace"));

    c->paced = wants_pace && c->delays < PACE_DELAYS_MAX;
    problem = pace_delay(c, problem, bytes_of(NULL, 0));
    if (limit_is_rate(problem)) {
        limit_count_refusal(c, problem);
    }
    if (wants_pace && (limit_is_rate(problem) || problem == PROBLEM_BUSY)) {
        c->keep_alive = false;
    }
    return problem;
}

/* The header is looked up only for a publish that is not accepted. */
static enum problem submit(struct client *c,
                           const struct authorization *auth,
                           const struct channel_name *name,
                           const struct client_msg *msg)
{
    enum problem problem;

    c->paced = true; /* so that a rate is not counted as a refusal yet */
    problem = limit_publish(c, auth, name, msg, LIMITER_TRY);
    if (problem == PROBLEM_NONE) {
        problem = handler_publish(c, auth, name, msg);
    }
    if (problem == PROBLEM_NONE) {
        c->delays = 0;
    } else {
        enum problem cause = problem;

        problem = delay_or_refuse(c, cause);
        if (c->delayed) {
            pace_report(c, auth->grant, name, cause);
        }
    }
    c->paced = false;
    return problem;
}

enum problem http_publish_admit(struct client *c,
                                struct mode_ask *ask,
                                const struct channel_name *name,
                                struct authorization *auth)
{
    enum problem problem;

    ask->channel = name;
    problem = authorize_ask(c, ask, auth);
    ask->channel = NULL;
    c->has_published = c->has_published || problem == PROBLEM_NONE;
    if (problem == PROBLEM_NONE && grant_is_access_key(&auth->grant->terms)) {
        ask->proven_source = auth->grant->terms.source;
    }
    return problem;
}

enum problem http_publish_one(struct client *c,
                              struct mode_ask *ask,
                              struct client_msg *msg)
{
    struct authorization auth;
    struct channel_name name;
    enum problem problem = client_channel(c, msg->channel, false, &name);

    if (problem != PROBLEM_NONE) {
        return client_record_channel(c, RIGHT_PUBLISH, msg->channel, problem);
    }
    problem = take_key(c, msg);
    if (problem != PROBLEM_NONE) {
        return publish_refusal_malformed(c, problem);
    }
    problem = http_publish_admit(c, ask, &name, &auth);
    if (problem == PROBLEM_NONE) {
        problem = submit(c, &auth, &name, msg);
    }
    return publish_refusal_outcome(c, auth.grant, &name, problem);
}

enum problem http_publish_refuse(struct client *c,
                                 struct moment now,
                                 const struct problem_words *words)
{
    shard_count(c->shard, publishes, 1);
    shard_count(c->shard, publishes_refused, 1);
    http_answer_problem(
        c, now, publish_refusal_malformed(c, PROBLEM_OPTION), words, NULL);
    return PROBLEM_NONE;
}

enum problem http_publish(struct client *client, struct moment now)
{
    struct mode_ask ask = {.right = RIGHT_PUBLISH};
    struct client_msg msg;
    enum problem problem = client_msg_parse_publish(
        http_request_body(client->request),
        shard_api_of(client)->limits->publish_events_max,
        &client->shard->scratch,
        &msg);

    if (problem == PROBLEM_OPTION) {
        return http_publish_refuse(client, now, &msg.words);
    }
    if (problem != PROBLEM_NONE) {
        return publish_refusal_malformed(client, problem);
    }
    problem = http_publish_one(client, &ask, &msg);
    if (problem == PROBLEM_NONE) {
        shard_count(client->shard, publishes, 1);
        http_answer_later(client);
    }
    return problem;
}

/* A sender may continue a broken request under the same header, so a line is a
 * repeat only if both its number and its text are. */
static void take_line_key(struct client *c,
                          struct bytes line,
                          struct client_msg *msg)
{
    struct bytes field = http_request_field(c->request, "idempotency-key");
    char key[IDEMPOTENCY_KEY_BYTES_MAX];
    uint64_t number;

    if (field.len > 0 && msg->idempotency.count == 0) {
        memcpy(&number, msg->id.data, sizeof(number));
        (void)snprintf(key,
                       sizeof(key),
                       "%" PRIx64 "-%" PRIx64 "-%" PRIu64 "-%d",
                       hash_checksum(field),
                       hash_checksum(line),
                       number,
                       msg->end);
        (void)idempotency_from_field(bytes_text(key),
                                     msg->event_count,
                                     &c->shard->text,
                                     &msg->idempotency);
    }
}

enum problem http_publish_line(struct client *c,
                               struct bytes line,
                               enum line_mark mark,
                               struct bytes id,
                               struct channel_name *name,
                               struct http_publish_line_result *ret)
{
    struct authorization *auth = &ret->auth;
    enum problem problem = PROBLEM_NONE;
    struct client_msg msg;

    if (name->len > 0) {
        client_msg_clear(&msg);
        msg.events[msg.event_count++] = line;
        msg.end = mark == LINE_MARKED || mark == LINE_CLOSING;
        msg.ends_later = mark == LINE_EARLIER;
    } else {
        problem = client_msg_parse_publish(
            line,
            shard_api_of(c)->limits->publish_events_max,
            &c->shard->scratch,
            &msg);
        if (problem == PROBLEM_OPTION) {
            ret->words = msg.words;
        }
        if (problem != PROBLEM_NONE) {
            return publish_refusal_malformed(c, problem);
        }
        problem = client_channel(c, msg.channel, false, name);
        if (problem != PROBLEM_NONE) {
            return client_record_channel(
                c, RIGHT_PUBLISH, msg.channel, problem);
        }
    }
    problem = authorize_ask(c,
                            &(struct mode_ask){.right = RIGHT_PUBLISH,
                                               .channel = name,
                                               .streamed = true},
                            auth);
    /* An authorizer may name the user only now that it has a channel. */
    if (problem == PROBLEM_NONE) {
        problem = limit_enter_request(c, auth->grant, LIMIT_LINES);
    }
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    msg.id = id;
    take_line_key(c, line, &msg);
    problem = limit_publish(c, auth, name, &msg, LIMITER_TRY);
    if (problem == PROBLEM_NONE) {
        problem = mark == LINE_CLOSING
                      ? handler_publish_closing(c, auth, name, &msg)
                      : handler_publish(c, auth, name, &msg);
    }
    if (problem == PROBLEM_BUSY || limit_is_rate(problem)) {
        shard_count(c->shard, publishes_delayed, c->delays == 0);
        pace_report(c, auth->grant, name, problem);
        c->delays = 1;
    } else {
        c->delays = 0;
    }
    return problem;
}

enum problem http_publish_line_query(struct client *c,
                                     struct channel_name *ret_channel,
                                     bool *ret_end)
{
    struct mode_ask ask = {
        .right = RIGHT_PUBLISH, .early = true, .streamed = true};
    struct authorization auth;
    enum problem problem = http_query_channel(c, RIGHT_PUBLISH, ret_channel);

    if (problem == PROBLEM_NONE) {
        problem = http_query_end(c, ret_channel->len > 0, ret_end);
    }
    if (problem == PROBLEM_NONE) {
        ask.channel = ret_channel->len > 0 ? ret_channel : NULL;
        problem = authorize_ask(c, &ask, &auth);
    }
    return problem == PROBLEM_NONE
               ? limit_enter_request(c, auth.grant, LIMIT_LINES)
               : problem;
}
