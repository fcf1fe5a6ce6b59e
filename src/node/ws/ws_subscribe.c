/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever can refuse a subscription comes before it is made. */
#include "src/node/ws/ws_subscribe.h"

#include "proto/appsync/answer.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/replay_request.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/control/namespace.h"
#include "src/node/fanout/delivery.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/fanout/format.h"
#include "src/node/fanout/replay.h"
#include "src/node/fanout/replay_find.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/fanout/subscription.h"
#include "src/node/handler/handler_gate.h"
#include "src/node/presence/connection_event.h"
#include "src/node/presence/presence.h"
#include "src/node/ws/ws_format.h"
#include "src/node/ws/ws_output.h"

#include <stdio.h>

static struct subscription *find_subscription(const struct client *c,
                                              struct bytes id)
{
    list_each(node, &c->subscriptions)
    {
        struct subscription *s =
            list_entry(node, struct subscription, client_node);

        if (bytes_equal(subscription_id(s), id)) {
            return s;
        }
    }
    return NULL;
}

/* What a subscription begins with: who knows no cursors is given what the
 * namespace's rules say. */
static struct replay_request first_events(const struct shard *shard,
                                          const struct client_msg *msg)
{
    const struct namespace_rules *rules = shard->admitted_rules;

    if (!msg->cursors && msg->replay.kind == REPLAY_NONE && rules->history &&
        rules->replay_ms >= 1000) {
        return (struct replay_request){.kind = REPLAY_SECONDS,
                                       .count = rules->replay_ms / 1000};
    }
    return msg->replay;
}

/* Make it, say that it is there, and give it its first events. */
static enum problem begin(struct client *c,
                          const struct client_msg *msg,
                          const struct channel_name *pattern)
{
    struct shard *shard = c->shard;
    bool plain = !msg->cursors && msg->replay.kind == REPLAY_NONE;
    struct replay_request request = first_events(shard, msg);
    struct replay_start start;
    struct presence *presence = NULL;
    struct subscription *s;
    enum problem problem =
        replay_find(&shard->options, shard->now, pattern, 1, &request, &start);

    /* What was noted for this client is older than the subscription. */
    delivery_render(c);
    if (problem == PROBLEM_NONE) {
        problem = presence_enter(c, pattern, 1, msg->presence, &presence);
    }
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    s = subscriber_add(c,
                       plain ? &ws_format_plain : &ws_format_cursors,
                       msg->id,
                       pattern,
                       1,
                       start.place - 1);
    presence_attach(s, presence);
    connection_event_subscription(s, "subscribed");
    if (start.last == 0) {
        ws_format_subscribed(s, &start.at);
    }
    if (request.kind != REPLAY_NONE) {
        replay_begin(s, &start);
    }
    return PROBLEM_NONE;
}

enum problem ws_subscribe(struct client *c,
                          struct moment now,
                          const struct client_msg *msg)
{
    struct shard *shard = c->shard;
    struct channel_name pattern;
    enum problem problem;

    if (find_subscription(c, msg->id) != NULL) {
        return PROBLEM_SUBSCRIPTION_EXISTS;
    }
    if (channel_name_parse_pattern(msg->channel, &pattern) != 0) {
        return PROBLEM_CHANNEL_MALFORMED;
    }
    problem = authorize(
        c, now, msg->authorization.api_key, AUTHORITY_SUBSCRIBE, &pattern);
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (c->subscription_count >=
        shard->options.rules.limits->subscriptions_max) {
        return PROBLEM_SUBSCRIPTIONS_TOO_MANY;
    }
    if (!handler_gate(c, &pattern, 1, msg, &problem)) {
        return problem;
    }
    return begin(c, msg, &pattern);
}

void ws_subscribe_end(struct client *c, const struct client_msg *msg)
{
    struct subscription *s = find_subscription(c, msg->id);
    struct problem_words words = {0};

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
    delivery_render(c);
    if (s->replay != NULL && s->replay->last > 0) {
        /* Its beginning is still looked for: it is here, with no event. */
        s->format->begun(s, &c->shard->fanout->vector);
    }
    subscriber_drop(s);
    answer_success(ws_output_begin(c), "unsubscribe_success", msg->id);
    ws_output_send(c);
}
