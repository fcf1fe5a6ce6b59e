/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever can refuse a subscription comes before it is made. */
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
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/mode/mode.h"
#include "src/node/mode/mode_lambda.h"
#include "src/node/presence/connection_event.h"
#include "src/node/presence/presence.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_find.h"
#include "src/node/resume/resume.h"
#include "src/node/resume/resume_denial.h"
#include "src/node/resume/resume_session.h"
#include "src/node/scope/scope.h"
#include "src/node/stream/stream_end.h"
#include "src/node/stream/stream_start.h"
#include "src/node/ws/ws_end.h"
#include "src/node/ws/ws_format.h"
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
    return msg->stream.batch ? &ws_format_batches : &ws_format_cursors;
}

/* Make it, say that it is there, and give it its first events. */
static enum problem begin(struct client *c,
                          const struct authorization *auth,
                          const struct client_msg *msg,
                          const struct channel_name *pattern)
{
    struct shard *shard = c->shard;
    bool plain = !msg->cursors && msg->replay.kind == REPLAY_NONE;
    struct replay_request own;
    const struct replay_request *request =
        first_events(auth, msg, pattern, &own);
    struct replay_start start;
    struct presence *presence = NULL;
    struct subscription *s;
    struct resume_claim claim;
    bool replays;
    enum problem problem =
        stream_start_find(shard, pattern, 1, request, &msg->stream, &start);

    /* What was noted for this client is older than the subscription. */
    delivery_render(c);
    if (problem == PROBLEM_NONE) {
        problem = presence_enter(
            c, auth->grant, pattern, 1, msg->presence, &presence);
    }
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    s = subscriber_add(
        c,
        auth->grant,
        (struct subscriber_params){.format = format_of(msg),
                                   .id = msg->id,
                                   .patterns = pattern,
                                   .pattern_count = 1,
                                   .after_place = start.position.place - 1,
                                   .ended = start.ended,
                                   .options = &msg->stream});
    s->more_rights =
        authorize_more(&msg->replay, msg->presence) & CHANNEL_RIGHTS;
    s->observes = msg->stream.observes;
    s->filter_ignored = msg->stream.filter_ignored;
    s->progress = msg->stream.progress && !plain;
    if (msg->stream.shallow && s->latest && pattern->wildcard && !plain) {
        subscription_make_shallow(s);
    }
    access_admit(s, &auth->grant, msg, NULL);
    ws_renew_own(c, auth->grant, msg);
    presence_attach(s, presence);
    connection_event_subscription(s, "subscribed");
    if (start.position.mode != REPLAY_MODE_LAST) {
        ws_format_subscribed(s, &start.at, &start.snapshot);
    }
    start.tells_live = msg->stream.live;
    if (msg->stream.until_end) {
        stream_end_begin(s);
    }
    replays = request->kind != REPLAY_NONE || start.tells_live ||
              s->until_end || s->latest;
    if (plain && resume_claim_init(&claim, c, auth, msg, pattern)) {
        claim.replays = replays;
        resume_begin(s, &claim, &start);
    } else if (replays) {
        replay_begin(s, &start);
    }
    return PROBLEM_NONE;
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
                        const struct stream_options *o)
{
    struct problem_words unused;
    AUTO_FREE struct filter *filter =
        o->filter.len > 0
            ? filter_new(o->filter, s->client->shard->options.seed, &unused)
            : NULL;

    return (!o->paced || o->interval_ms == subscription_asked_ms(s)) &&
           (filter == NULL ||
            bytes_equal(filter_words(filter),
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
static enum problem admit(struct client *c,
                          const struct grant *grant,
                          const struct client_msg *msg,
                          const struct channel_name *pattern,
                          const struct subscription *s)
{
    CLEANUP(referral_done) struct referral referral = {0};

    if (msg->stream.until_end && pattern->wildcard) {
        return PROBLEM_UNTIL_WILDCARD;
    }
    if (referral_find(&referral, c, pattern, 1)) {
        ws_output_error(
            c, "subscribe_error", msg->id, PROBLEM_WRONG_CELL, &referral.words);
        return PROBLEM_WRONG_CELL;
    }
    if (!stream_start_check(
            c->shard, pattern, 1, &msg->stream, &referral.words)) {
        ws_output_error(c,
                        "subscribe_error",
                        msg->id,
                        PROBLEM_READER_MALFORMED,
                        &referral.words);
        return PROBLEM_READER_MALFORMED;
    }
    if (s != NULL && !has_options(s, &msg->stream)) {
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

enum problem ws_subscribe(struct client *c, const struct client_msg *msg)
{
    struct subscription *s = find_subscription(c, msg->id);
    struct authorization auth;
    struct channel_name pattern;
    struct mode_ask ask = {
        .right = RIGHT_SUBSCRIBE, .channel = &pattern, .msg = msg};
    enum problem problem = client_channel(c, msg->channel, true, &pattern);
    bool valid = problem == PROBLEM_NONE;

    auth.grant = NULL;
    c->extended |= msg->cursors || msg->replay.kind != REPLAY_NONE ||
                   msg->presence.len > 0 || msg->stream.live;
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
        problem = admit(c, auth.grant, msg, &pattern, s);
    }
    if (problem == PROBLEM_NONE) {
        problem = ask_handler(c, &auth, msg, &pattern, s);
        if (problem != PROBLEM_NONE) {
            return problem; /* likewise */
        }
        problem = s != NULL ? renew(s, auth.grant, msg)
                            : begin(c, &auth, msg, &pattern);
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
    /* admit() has responded to these two, with its own words. */
    return problem == PROBLEM_WRONG_CELL || problem == PROBLEM_READER_MALFORMED
               ? PROBLEM_NONE
               : problem;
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
    if (s->replay != NULL && s->replay->position.mode == REPLAY_MODE_LAST) {
        /* Its beginning is still looked for: it is here, with no event. */
        s->format->begun(s, &c->shard->fanout->vector, &cursor_no_snapshot);
    }
    resume_session_cancel(s);
    subscriber_drop(s);
    answer_success(ws_output_begin(c), "unsubscribe_success", msg->id);
    ws_output_send(c);
}
