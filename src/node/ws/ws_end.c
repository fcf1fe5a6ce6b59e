/* SPDX-License-Identifier: Apache-2.0 */
/* Where it can, a permanent problem ends only its subscription. */
#include "src/node/ws/ws_end.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "proto/appsync/client_msg.h"
#include "src/node/client/referral.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/delivery.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/presence/connection_event.h"
#include "src/node/presence/connection_record.h"
#include "src/node/resume/resume_id.h"
#include "src/node/resume/resume_session.h"
#include "src/node/ws/ws_output.h"

#include <stdio.h>

#define CLOSE_REASON_BYTES_MAX 123 /* RFC 6455, 5.5 */

/* A client restores its subscriptions within this time of connecting. */
#define RETURNING_MS 60000

/* An outage closes a connection after once to twice this time. */
#define OUTAGE_MS 2000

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
    if (client->extended || !client->listed) {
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

    if (!c->extended ||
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

static bool is_plain_subscribe(const struct client_msg *msg)
{
    return msg->type == CLIENT_MSG_SUBSCRIBE && !msg->cursors &&
           !msg->options.live && msg->replay.kind == REPLAY_NONE;
}

bool ws_end_is_amplify_subscribe(const struct client_msg *msg)
{
    return is_plain_subscribe(msg) && text_is_uuid(msg->id);
}

/* aws-amplify and SST subscribe again only after a close. An application on
 * AWS's Android library retries an error as it does a close. */
bool ws_end_needs_close(const struct client *c, const struct client_msg *msg)
{
    return is_plain_subscribe(msg) && !c->ignores_close &&
           resume_id_is_random(msg->id, msg->channel, c->shard->now.wall_ms);
}

bool ws_end_is_returning(const struct client *client,
                         const struct client_msg *msg,
                         bool exists)
{
    if (!is_plain_subscribe(msg)) {
        return exists || msg->replay.kind == REPLAY_AFTER;
    }
    return (exists ||
            client->shard->now.wall_ms < client->opened_ms + RETURNING_MS) &&
           ws_end_needs_close(client, msg);
}

bool ws_end_defer_refusal(struct client *client,
                          const struct client_msg *msg,
                          enum problem problem)
{
    uint64_t now_ms = client->shard->now.mono_ms;

    if (!problem_is_transient(problem) || !ws_end_needs_close(client, msg)) {
        return false;
    }
    if (client_rare(client)->outage == PROBLEM_NONE) {
        client->rare->outage = problem;
        client_timer_start(
            client, now_ms + OUTAGE_MS + hash_checksum(msg->id) % OUTAGE_MS);
    }
    return true;
}

bool ws_end_after_outage(struct client *client, struct moment now)
{
    if (client->rare == NULL || client->rare->outage == PROBLEM_NONE) {
        return false;
    }
    ws_end_connection(client, now, client->rare->outage);
    return true;
}
