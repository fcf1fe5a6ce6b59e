/* SPDX-License-Identifier: Apache-2.0 */
/* Where it can, a permanent problem ends only its subscription. */
#include "src/node/ws/ws_end.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/client_msg.h"
#include "src/node/client/referral.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/delivery.h"
#include "src/node/fanout/format.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/fanout/subscription.h"
#include "src/node/presence/connection_event.h"
#include "src/node/presence/connection_record.h"
#include "src/node/resume/resume_session.h"
#include "src/node/ws/ws_output.h"

#include <stdio.h>

#define CLOSE_REASON_BYTES_MAX 123 /* RFC 6455, 5.5 */

static bool takes_late_errors(const struct client *c)
{
    return c->extended || c->shard->options.rules.limits->late_errors;
}

void ws_end_connection(struct client *client,
                       struct moment now,
                       enum problem problem)
{
    char reason[CLOSE_REASON_BYTES_MAX + 1] = "";

    check(problem != PROBLEM_NONE);
    resume_session_flush(client); /* while it still gets events */
    if (client->refusal == PROBLEM_NONE) {
        client->refusal = problem;
    }
    problem = client->refusal;
    connection_record_problem(client, problem, 1000);
    if (client->publishes_in_flight > 0) {
        client->leaving = true;
        return;
    }
    if (takes_late_errors(client) || !client->listed) {
        ws_output_error(
            client, "connection_error", bytes_of(NULL, 0), problem, NULL);
    } else {
        (void)snprintf(
            reason, sizeof(reason), "%s", problem_message_ws(problem));
    }
    connection_event_goodbye(
        client, 1000, bytes_text(problem_message_ws(problem)));
    ws_output_close(client, now, 1000, reason);
}

/* An expired API key is permanent: aws-amplify would present the same one. */
void ws_end_subscription(struct subscription *s,
                         struct moment now,
                         enum problem problem)
{
    CLEANUP(referral_done) struct referral referral = {0};
    struct client *c = s->client;

    if (!takes_late_errors(c) ||
        ((problem == PROBLEM_TOKEN_ENDED || problem == PROBLEM_AUTHORIZER ||
          problem == PROBLEM_SOURCE_CHANGED ||
          problem == PROBLEM_KEEP_CHANGED) &&
         !s->format->cursors)) {
        ws_end_connection(c, now, problem);
        return;
    }
    delivery_render(c);
    resume_session_flush(c);
    ws_output_error(c,
                    "subscribe_error",
                    subscription_id(s),
                    problem,
                    subscriber_referral(s, problem, &referral));
    s->ended_by = (uint8_t)problem;
    subscriber_drop(s);
}

bool ws_end_is_amplify_subscribe(const struct client_msg *msg)
{
    return msg->type == CLIENT_MSG_SUBSCRIBE && !msg->cursors &&
           !msg->stream.live && msg->replay.kind == REPLAY_NONE &&
           text_is_uuid(msg->id);
}

bool ws_end_refusal_closes(const struct client *client,
                           const struct client_msg *msg,
                           enum problem problem)
{
    return (problem == PROBLEM_AUTHORIZER || problem == PROBLEM_BUSY) &&
           !client->ignores_close && ws_end_is_amplify_subscribe(msg);
}
