/* SPDX-License-Identifier: Apache-2.0 */
/* A subscribe opens a reader, or renews the subscription that has its id. */
#include "src/node/ws/ws_subscribe.h"

#include "base/cleanup.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/replay_request.h"
#include "proto/json/json_value.h"
#include "src/node/access/access.h"
#include "src/node/access/access_call.h"
#include "src/node/auth/grant.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/limit.h"
#include "src/node/client/referral.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/namespace.h"
#include "src/node/delivery/confirm.h"
#include "src/node/delivery/delivery.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"
#include "src/node/fanout/progress.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/mode/mode.h"
#include "src/node/mode/mode_lambda.h"
#include "src/node/presence/presence.h"
#include "src/node/reader/reader.h"
#include "src/node/resume/resume_denial.h"
#include "src/node/resume/resume_session.h"
#include "src/node/ws/ws_end.h"
#include "src/node/ws/ws_format.h"
#include "src/node/ws/ws_keepalive.h"
#include "src/node/ws/ws_output.h"
#include "src/node/ws/ws_renew.h"

#include <stdio.h>

#define CHANNEL_RIGHTS ((1U << RIGHTS_OF_CHANNELS) - 1)

/* A new id is compared with all others, and most differ in their last byte. */
static struct subscription *find_subscription(const struct client *c,
                                              struct bytes id)
{
    list_each(node, &c->subscriptions)
    {
        struct subscription *s =
            list_entry(node, struct subscription, client_node);
        struct bytes own = subscription_id(s);

        if (own.len == id.len &&
            (id.len == 0 || own.data[id.len - 1] == id.data[id.len - 1]) &&
            bytes_equal(own, id)) {
            return s;
        }
    }
    return NULL;
}

/* What a subscription begins with: who knows no cursors is given what the
 * namespace's rules say, in `own`. A request is too large to copy. */
static const struct replay_request *first_events(
    const struct authorization *auth,
    const struct client_msg *msg,
    const struct channel_name *pattern,
    struct replay_request *own)
{
    const struct namespace_rules *rules = auth->rules;

    if (!msg->cursors && msg->replay.kind == REPLAY_NONE && rules->history &&
        rules->replay_ms >= 1000 &&
        grant_lacks(auth->grant, RIGHT_HISTORY, pattern) == NULL) {
        own->kind = REPLAY_SECONDS;
        own->count = rules->replay_ms / 1000;
        own->complete = false;
        return own;
    }
    return &msg->replay;
}

static const struct format *format_of(const struct client_msg *msg)
{
    if (!msg->cursors && msg->replay.kind == REPLAY_NONE) {
        return &ws_format_plain;
    }
    return msg->options.batch ? &ws_format_batches : &ws_format_cursors;
}

static const struct lease_further *accept(const struct reader_request *r,
                                          struct subscription *s)
{
    s->more_rights =
        authorize_more(&r->msg->replay, r->msg->presence) & CHANNEL_RIGHTS;
    ws_renew_own(r->client, r->grants[0], r->msg);
    ws_keepalive_hasten(
        r->client, r->client->shard->now, progress_interval_ms(s));
    return NULL;
}

static enum problem begin(struct reader_request *r)
{
    struct replay_start start;
    enum problem problem = reader_find(r, &start);

    return problem != PROBLEM_NONE ? problem : reader_open(r, &start);
}

static bool is_for(const struct subscription *s, struct bytes channel)
{
    struct channel_name asked;
    struct channel_name own;

    subscription_pattern(s, &own);
    return client_channel(s->client, channel, true, &asked) == PROBLEM_NONE &&
           bytes_equal(channel_name_view(&own), channel_name_view(&asked));
}

/* A repeated subscribe may leave out the filter and the interval, but cannot
 * change them. */
static bool has_options(const struct subscription *s,
                        const struct reader_request *r)
{
    return (!r->options->has_interval ||
            r->options->interval_ms == subscription_asked_ms(s)) &&
           (r->filter == NULL ||
            bytes_equal(filter_words(r->filter),
                        filter_words(subscription_filter(s))));
}

/* Whether a repeated subscribe sets the info of the subscription's member. */
static bool updates_info(const struct subscription *s,
                         const struct client_msg *msg)
{
    return s->client->windowed && msg->presence.len > 0 &&
           json_value_type(msg->presence) == JSON_OBJECT_BEGIN;
}

static unsigned renewal_rights(const struct subscription *s,
                               const struct client_msg *msg)
{
    return s->more_rights | (updates_info(s, msg) ? 1U << RIGHT_PRESENCE : 0);
}

/* aws-amplify repeats all its subscribes on the open socket when the timer of
 * an earlier, interrupted subscribe fires. An error would end them for good. */
static enum problem renew(struct subscription *s,
                          const struct grant *grant,
                          const struct client_msg *msg)
{
    struct buffer *text;
    bool updates = updates_info(s, msg);
    enum problem problem =
        updates ? presence_update(s, grant, msg->presence) : PROBLEM_NONE;

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (!ws_renew_subscription(s, grant, msg) && !s->renewed && !updates &&
        !ws_end_is_amplify_subscribe(msg)) {
        return PROBLEM_SUBSCRIPTION_EXISTS;
    }
    s->more_rights = renewal_rights(s, msg) & CHANNEL_RIGHTS;
    s->client->extended |= !ws_end_is_amplify_subscribe(msg);
    access_admit(s, &grant, msg, NULL);
    ws_renew_own(s->client, grant, msg);
    text = ws_output_begin(s->client);
    answer_success(text, "subscribe_success", subscription_id(s));
    ws_format_add_options(s, text);
    ws_output_send(s->client);
    return PROBLEM_NONE;
}

/* What can refuse an authorized subscribe before onSubscribe is asked; `s` has
 * its id already, or is NULL. */
static enum problem admit(const struct reader_request *r,
                          const struct subscription *s)
{
    struct client *c = r->client;
    const struct grant *grant = r->grants[0];
    const struct client_msg *msg = r->msg;

    if (s != NULL && !has_options(s, r)) {
        return PROBLEM_SUBSCRIPTION_EXISTS;
    }
    if (s == NULL &&
        c->subscription_count >= shard_api_of(c)->limits->subscriptions_max) {
        shard_count(c->shard, limited_subscriptions, 1);
        shard_count_api(c, api_limited, 1);
        return PROBLEM_SUBSCRIPTIONS_TOO_MANY;
    }
    return pending_is_decided(c) || (s != NULL && lease_is_of(&s->lease, grant))
               ? PROBLEM_NONE
               : limit_subscribes(c,
                                  grant,
                                  1,
                                  msg,
                                  ws_end_needs_close(c, msg) ? LIMIT_WAIT_ALWAYS
                                                             : LIMIT_WAIT);
}

/* An open subscription needs a decision first only for another user. */
static enum problem ask_handler(struct client *c,
                                const struct authorization *auth,
                                const struct client_msg *msg,
                                const struct channel_name *pattern,
                                const struct subscription *s)
{
    const struct pending_request *p = pending_running(c);
    struct access_request request = {pattern, &auth->grant, 1, .msg = msg};
    enum problem problem;

    if (!pending_is_decided(c) &&
        (auth->rules->handler == NULL ||
         (s != NULL && ws_renew_is_same_user(s, auth->grant)))) {
        return PROBLEM_NONE;
    }
    request.retries = c->windowed || ws_end_is_returning(c, msg, s != NULL);
    problem = access_call_ask(c, request);
    if ((problem == PROBLEM_HANDLER_DENIED ||
         problem == PROBLEM_HANDLER_REFUSED) &&
        s == NULL && p != NULL && !p->call.outage &&
        access_call_was_rechecked(c, p->user, pattern, true)) {
        resume_denial_refuse(c, auth->grant, msg, pattern);
    }
    return problem;
}

/* An authorizer's denial names no user, but the connection has one. */
static void note_unauthorized(struct client *c,
                              const struct client_msg *msg,
                              const struct channel_name *pattern)
{
    struct modes *modes = &c->shard->modes;
    const struct grant *grant = mode_lambda_grant(modes, &c->lease);

    if (grant != NULL && access_call_was_rechecked(c, 0, pattern, true) &&
        !mode_lambda_has_expired(modes, msg->authorization.authorization)) {
        resume_denial_refuse(c, grant, msg, pattern);
    }
}

/* Responds if it does, because only the check has the words for the error. */
static bool refuses(struct reader_request *r)
{
    CLEANUP(referral_done) struct referral referral = {0};
    enum problem problem = reader_check(r, RIGHT_SUBSCRIBE, &referral);

    if (problem != PROBLEM_NONE) {
        ws_output_error(
            r->client, "subscribe_error", r->id, problem, &referral.words);
    }
    return problem != PROBLEM_NONE;
}

enum problem ws_subscribe(struct client *c, const struct client_msg *msg)
{
    struct subscription *s = find_subscription(c, msg->id);
    struct authorization auth;
    struct channel_name pattern;
    struct replay_request own;
    struct mode_ask ask = {
        .right = RIGHT_SUBSCRIBE, .channel = &pattern, .msg = msg};
    CLEANUP(reader_request_done)
    struct reader_request request = {.client = c,
                                     .format = format_of(msg),
                                     .id = msg->id,
                                     .patterns = &pattern,
                                     .grants = &auth.grant,
                                     .pattern_count = 1,
                                     .options = &msg->options,
                                     .presence = msg->presence,
                                     .msg = msg,
                                     .accept = accept};
    enum problem problem = client_channel(c, msg->channel, true, &pattern);
    bool valid = problem == PROBLEM_NONE;

    auth.grant = NULL;
    c->extended |= msg->cursors || msg->replay.kind != REPLAY_NONE ||
                   msg->presence.len > 0 || msg->options.live;
    if (s != NULL && !is_for(s, msg->channel)) {
        problem = PROBLEM_SUBSCRIPTION_EXISTS;
    } else if (valid) {
        ask.more_rights = s != NULL
                              ? renewal_rights(s, msg)
                              : authorize_more(&msg->replay, msg->presence);
        problem = authorize_ask(c, &ask, &auth);
        if (problem == PROBLEM_UNAUTHORIZED && s == NULL) {
            note_unauthorized(c, msg, &pattern);
        }
        if (problem != PROBLEM_NONE) {
            return problem; /* which has recorded it */
        }
        if (refuses(&request)) {
            return PROBLEM_NONE;
        }
        request.begin = first_events(&auth, msg, &pattern, &own);
        request.resumes = request.format->cursors ? NULL : &auth;
        problem = admit(&request, s);
    }
    if (problem == PROBLEM_NONE) {
        problem = ask_handler(c, &auth, msg, &pattern, s);
        if (problem != PROBLEM_NONE) {
            return problem; /* likewise */
        }
        problem = s != NULL ? renew(s, auth.grant, msg) : begin(&request);
    }
    if (problem != PROBLEM_NONE) {
        (void)client_record_refusal(
            c,
            &(struct client_refusal){.right = RIGHT_SUBSCRIBE,
                                     .problem = problem,
                                     .channel = valid ? &pattern : NULL,
                                     .sent_channel = msg->channel,
                                     .grant = auth.grant});
    }
    return problem;
}

void ws_subscribe_end(struct client *c, const struct client_msg *msg)
{
    struct subscription *s = find_subscription(c, msg->id);
    struct problem_words words = {0};

    delivery_render(c);
    confirm_cancel(c, s);
    if (s == NULL) {
        (void)snprintf(words.message,
                       sizeof(words.message),
                       "Unknown operation id %.*s",
                       (int)msg->id.len,
                       (const char *)msg->id.data);
        ws_output_error(c,
                        "unsubscribe_error",
                        msg->id,
                        PROBLEM_SUBSCRIPTION_UNKNOWN,
                        &words);
        return;
    }
    reader_cancel(s);
    resume_session_cancel(s);
    subscriber_drop(s);
    answer_success(ws_output_begin(c), "unsubscribe_success", msg->id);
    ws_output_send(c);
}
