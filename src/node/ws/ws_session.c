/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of a WebSocket client, one at a time and in their order. */
#include "src/node/ws/ws_session.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "proto/appsync/answer_connection.h"
#include "proto/appsync/client_msg.h"
#include "proto/ws/ws_frame.h"
#include "proto/ws/ws_stream.h"
#include "src/node/auth/authority.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/limit.h"
#include "src/node/client/pace.h"
#include "src/node/client/pending.h"
#include "src/node/client/ping.h"
#include "src/node/client/publish_refusal.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish.h"
#include "src/node/delivery/confirm.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/fanout/delivery_pause.h"
#include "src/node/fanout/progress.h"
#include "src/node/handler/handler_publish.h"
#include "src/node/mode/mode.h"
#include "src/node/presence/connection_event.h"
#include "src/node/presence/connection_record.h"
#include "src/node/resume/resume_session.h"
#include "src/node/ws/ws_budget.h"
#include "src/node/ws/ws_end.h"
#include "src/node/ws/ws_keepalive.h"
#include "src/node/ws/ws_output.h"
#include "src/node/ws/ws_renew.h"
#include "src/node/ws/ws_subscribe.h"

#include <string.h>

/* More than a pong and a close, with their headers. */
#define CONTROL_BYTES_MAX 512

static void leave(struct client *client, struct moment now)
{
    const char *message = connection_record_leave(client);

    client->leaving = true;
    if (client->refusal != PROBLEM_NONE) {
        ws_end_connection(client, now, client->refusal);
    } else if (client->publishes_in_flight == 0) {
        progress_send(client);
        ws_output_close(client, now, 1001, message);
    }
}

static bool follows_refusal(struct client *c, const struct client_msg *msg)
{
    struct chain_id chain = pace_chain(c, msg->chain);

    return chain_is_broken(chain, CHAIN_ADMISSION) ||
           chain_is_broken(chain, CHAIN_QUEUE);
}

static enum problem publish(struct client *c, const struct client_msg *msg)
{
    struct authorization auth;
    struct channel_name name;
    enum problem problem = client_channel(c, msg->channel, false, &name);

    if (problem != PROBLEM_NONE) {
        return client_record_channel(c, RIGHT_PUBLISH, msg->channel, problem);
    }
    if (client_request_bytes(c) > 0 &&
        pending_detain(c, channel_name_view(&name), msg->text)) {
        return PROBLEM_PENDING;
    }
    if (c->has_waiters) {
        uint64_t due_ms = delivery_pause_await(c, channel_name_view(&name));

        if (due_ms != 0) {
            pending_delay(c, msg->text, due_ms - c->shard->now.mono_ms);
            return PROBLEM_PENDING;
        }
    }
    problem =
        authorize_ask(c,
                      &(struct mode_ask){
                          .right = RIGHT_PUBLISH, .channel = &name, .msg = msg},
                      &auth);
    if (problem != PROBLEM_NONE) {
        return publish_refusal_outcome(c, NULL, &name, problem);
    }
    if (msg->idempotency.count > 0 || msg->end) {
        c->extended = true;
    }
    problem = c->windowed && follows_refusal(c, msg)
                  ? PROBLEM_CHAIN_BROKEN
                  : limit_publish(c, &auth, &name, msg, LIMITER_TRY);
    if (problem == PROBLEM_NONE) {
        problem = handler_publish(c, &auth, &name, msg);
    }
    if (problem == PROBLEM_NONE) {
        c->publishes_in_flight++;
        c->has_published = true;
        shard_count(c->shard, publishes, 1);
    }
    if (pace_delay(c, problem, msg->text) != problem) {
        pace_report(c, auth.grant, &name, problem);
        ws_keepalive_delayed(c, msg->id);
        return PROBLEM_PENDING;
    }
    return publish_refusal_outcome(c, auth.grant, &name, problem);
}

/* It lets a client with a wrong clock renew in time. 0: there is no need, as
 * with an authorizer, which the node asks again by itself. */
static uint64_t expires_in_ms(const struct client *c, struct moment now)
{
    const struct grant_terms *terms = lease_terms(&c->lease);

    if (terms == NULL || terms->end_ms == MOMENT_NEVER ||
        terms->mode == AUTH_AWS_LAMBDA) {
        return 0;
    }
    return terms->end_ms > now.wall_ms ? terms->end_ms - now.wall_ms : 1;
}

static enum problem connection_init(struct client *c,
                                    struct moment now,
                                    const struct client_msg *msg)
{
    struct shard *shard = c->shard;
    const struct pending_request *p = pending_running(c);

    if (msg->authorization.api_key.len > 0 ||
        msg->authorization.authorization.len > 0) {
        struct authorization auth;
        enum problem problem = authorize_ask(
            c, &(struct mode_ask){.right = RIGHT_CONNECT, .msg = msg}, &auth);

        if (p != NULL && !p->blocks) { /* a copy, which may be outdated */
            if (problem == PROBLEM_NONE && lease_is_of(&c->lease, auth.grant)) {
                ws_renew_connection(c, auth.grant, msg);
            }
            return PROBLEM_NONE; /* the original has had the response */
        }
        if (problem == PROBLEM_NONE) {
            struct client_refusal r = {.right = RIGHT_CONNECT,
                                       .grant = auth.grant};

            r.problem = limit_enter_user(c, auth.grant, LIMIT_SOCKET);
            problem = client_record_refusal(c, &r);
        }
        if (problem != PROBLEM_NONE) {
            return problem;
        }
        ws_renew_connection(c, auth.grant, msg);
        c->extended = true;
        /* A copy renews the subscriptions that have yet to open. */
        if (pending_follow(c, bytes_of(NULL, 0), msg) &&
            c->state == CLIENT_CLOSING) {
            return PROBLEM_NONE;
        }
    }
    c->paced |= msg->pace;
    c->windowed |= msg->pace && msg->window;
    c->extended |= msg->pace;
    c->failover |= msg->failover;
    answer_connection_ack(ws_output_begin(c),
                          shard->options.rules.limits->connection_timeout_ms,
                          c->windowed ? CLIENT_WINDOW_BYTES : 0,
                          c->windowed ? expires_in_ms(c, now) : 0);
    ws_output_send(c);
    /* Some clients wait for a first sign of life right after this. */
    ws_keepalive_send(c, now);
    return PROBLEM_NONE;
}

static const char *error_type(enum client_msg_type type)
{
    switch (type) {
    case CLIENT_MSG_SUBSCRIBE:
        return "subscribe_error";
    case CLIENT_MSG_UNSUBSCRIBE:
        return "unsubscribe_error";
    case CLIENT_MSG_PUBLISH:
        return "publish_error";
    case CLIENT_MSG_CONNECTION_INIT:
        return "connection_error";
    case CLIENT_MSG_KA:
    case CLIENT_MSG_UNKNOWN:
        return "error";
    }
    check_unreachable();
}

static enum problem act(struct client *c,
                        struct moment now,
                        const struct client_msg *msg)
{
    switch (msg->type) {
    case CLIENT_MSG_CONNECTION_INIT:
        return connection_init(c, now, msg);
    case CLIENT_MSG_SUBSCRIBE:
        if (c->shard->draining) {
            leave(c, now);
            return PROBLEM_NONE;
        }
        return ws_subscribe(c, msg);
    case CLIENT_MSG_UNSUBSCRIBE:
        ws_subscribe_end(c, msg);
        return PROBLEM_NONE;
    case CLIENT_MSG_PUBLISH:
        return publish(c, msg);
    case CLIENT_MSG_KA:
        return PROBLEM_NONE;
    case CLIENT_MSG_UNKNOWN:
        return PROBLEM_TYPE_UNKNOWN;
    }
    check_unreachable();
}

static enum problem parse(struct client *c,
                          struct bytes message,
                          struct client_msg *ret)
{
    return client_msg_parse(message,
                            shard_api_of(c)->limits->publish_events_max,
                            &c->shard->scratch,
                            ret);
}

static void tell(struct client *c,
                 const struct client_msg *msg,
                 enum problem problem)
{
    if (problem != PROBLEM_NONE && problem != PROBLEM_PENDING &&
        !ws_end_defer_refusal(c, msg, problem)) {
        if (msg->type == CLIENT_MSG_PUBLISH) {
            shard_count(c->shard, publishes, 1);
            shard_count(c->shard, publishes_refused, 1);
            chain_refused(pace_chain(c, msg->chain), CHAIN_ADMISSION, problem);
        }
        ws_output_error(c,
                        error_type(msg->type),
                        msg->id,
                        problem,
                        problem == PROBLEM_OPTION ? &msg->words
                                                  : pending_words(c, problem));
    }
}

static void judged(struct client *c, struct bytes message)
{
    struct client_msg msg;

    /* The rules may be others than when it was read first. */
    enum problem problem = parse(c, message, &msg);

    if (c->refusal != PROBLEM_NONE) {
        return; /* the connection expired while the message waited */
    }
    if (problem == PROBLEM_NONE) {
        problem = act(c, c->shard->now, &msg);
    }
    tell(c, &msg, problem);
}

static bool enqueue(struct client *c, const struct client_msg *msg)
{
    if (msg->type == CLIENT_MSG_SUBSCRIBE ||
        msg->type == CLIENT_MSG_UNSUBSCRIBE) {
        return msg->id.len > 0 && pending_follow(c, msg->id, msg);
    }
    return msg->type == CLIENT_MSG_PUBLISH &&
           (c->windowed || client_publish_bytes(c) > 0) &&
           pending_enqueue(c, msg->text);
}

static void on_pong(struct client *c, struct bytes payload)
{
    uint32_t pong;

    if (c->rare != NULL) {
        c->rare->probe_due_ms = 0;
    }
    if (ping_parse(c, payload, &pong)) {
        delivery_pause_pong(c, pong);
        resume_session_pong(c, pong);
        confirm_pong(c, pong);
    }
}

static bool on_message(void *context,
                       enum ws_stream_kind kind,
                       struct bytes message)
{
    struct client *c = context;
    struct moment now = c->shard->now;
    struct client_msg msg;
    enum problem problem;

    if (kind == WS_STREAM_PONG) {
        on_pong(c, message);
        return true;
    }
    if (c->state == CLIENT_CLOSING) {
        c->ws.skipped = true;
        return true; /* after our goodbye, only the peer's matters */
    }
    shard_count(c->shard, messages_in, 1);
    c->pauses = 0;
    if (c->refusal != PROBLEM_NONE) {
        ws_end_connection(c, now, c->refusal);
        return c->state != CLIENT_CLOSING;
    }
    if (kind == WS_STREAM_BINARY) {
        client_msg_clear(&msg);
        problem = PROBLEM_BINARY;
    } else {
        problem = parse(c, message, &msg);
        if (problem == PROBLEM_NONE) {
            problem = enqueue(c, &msg) ? PROBLEM_PENDING : act(c, now, &msg);
        } else if (msg.type == CLIENT_MSG_SUBSCRIBE) {
            (void)client_record_refusal(
                c,
                &(struct client_refusal){.right = RIGHT_SUBSCRIBE,
                                         .problem = problem});
            problem = enqueue(c, &msg) ? PROBLEM_PENDING : problem;
        } else if (msg.type == CLIENT_MSG_PUBLISH) {
            (void)publish_refusal_malformed(c, problem);
        }
    }
    tell(c, &msg, problem);
    return client_wants_read(c);
}

/* A message is bounded as a whole, as a request is: neither its bytes nor the
 * control frames between its parts give it more time. Of one who may not be
 * here, none is waited for. */
static void wait_for_rest(struct client *c, struct moment now)
{
    if (!ws_stream_unfinished(&c->ws)) {
        if (c->wait == CLIENT_WAIT_MESSAGE) {
            client_wait_stop(c);
        }
        return;
    }
    if (c->refusal != PROBLEM_NONE) {
        ws_end_connection(c, now, c->refusal);
        return;
    }
    if (c->ws.postponed) {
        client_wait_start(c, CLIENT_WAIT_INFLATE, now);
        return;
    }
    if (c->ws.renewed) {
        client_wait_stop(c);
    }
    client_wait_start(c, CLIENT_WAIT_MESSAGE, now);
}

static enum connection_end end_of(const struct ws_stream *ws)
{
    if (!ws->faulted) {
        return CONNECTION_END_CLIENT;
    }
    return ws->close_code == 1009 ? CONNECTION_END_TOO_LARGE
                                  : CONNECTION_END_PROTOCOL;
}

static size_t read_stream(struct client *client,
                          struct moment now,
                          struct bytes in)
{
    /* Pongs and closes go behind what the messages before them caused. A pong
     * is no longer than its ping, whose first bytes may have come before. */
    CLEANUP(buffer_done)
    struct buffer control = {.cap = in.len + CONTROL_BYTES_MAX};
    size_t used;

    if (client->ws.deflate) {
        ws_budget_grant(client->shard, client->ws.postponed);
    }
    used = ws_stream_receive(
        &client->ws, client->shard->ws_pool, in, &control, on_message, client);
    if (client->ws.deflate) {
        ws_budget_charge(client->shard);
    }
    if (control.len > 0 && !control.overflowed) {
        buffer_append(delivery_output(client), buffer_view(&control));
    }
    if (control.overflowed) {
        connection_record_end(client, CONNECTION_END_FLOOD, 0);
        client_abort(client);
    } else if (client->ws.closed && client->state == CLIENT_WS_OPEN) {
        connection_record_end(
            client, end_of(&client->ws), client->ws.close_code);
        connection_event_goodbye(client,
                                 client->ws.close_code,
                                 ws_frame_close_reason(buffer_view(&control)));
        client_leave(client, now);
    }
    if (client->state == CLIENT_WS_OPEN) {
        wait_for_rest(client, now);
        if (client->windowed) {
            ws_keepalive_hasten(client, now, UINT64_MAX);
        }
    }
    return used;
}

/* Fewer bytes are used than given when too many of its publishes wait for the
 * log, or a message is postponed. */
static size_t receive(struct client *client, struct moment now, struct bytes in)
{
    if (client->held || client_is_paused(client) || client->ws.postponed) {
        return 0;
    }
    return read_stream(client, now, in);
}

/* Only the postponed message is read: those behind it need credit again. */
static void read_postponed(struct client *client, struct moment now)
{
    delivery_render(client);
    (void)read_stream(client, now, bytes_of(NULL, 0));
    client_read_on(client);
}

/* The wait is over: for a postponed message, for the rest of a message, or for
 * the first one of a refused client. */
static void timeout(struct client *client, struct moment now)
{
    if (client->refusal != PROBLEM_NONE) {
        ws_end_connection(client, now, client->refusal);
    } else if (client->ws.postponed) {
        read_postponed(client, now);
    } else if (client->waiting) {
        /* A queued publish has paused the client, so the rest was not read. */
        client_wait_stop(client);
        client_wait_start(client, CLIENT_WAIT_MESSAGE, now);
    } else {
        shard_count(client->shard, timeouts, 1);
        connection_record_end(client, CONNECTION_END_TIMEOUT, 1008);
        ws_output_close(client, now, 1008, "a message took too long to arrive");
    }
}

/* Its publish came back. */
static void answer(struct client *client,
                   struct moment now,
                   const struct publish *publish)
{
    (void)now;
    check(client->publishes_in_flight > 0);
    if (client->publishes_in_flight-- >= shard_in_flight_max(client)) {
        pending_released(client, publish->taken_ms); /* it was not read */
    }
    if (client->state != CLIENT_WS_OPEN) {
        return;
    }
    shard_count(
        client->shard, publishes_refused, publish->problem != PROBLEM_NONE);
    publish_print(publish, publish_id(publish), ws_output_begin(client));
    ws_output_send(client);
    if (client->windowed || client_publish_bytes(client) > 0) {
        /* The rest of a broken chain need not pay rates or run a handler. */
        chain_refused(publish->chain, CHAIN_ADMISSION, publish->problem);
        client_resume(client); /* for pending_advance() */
    }
}

static void refuse_more(struct client *client, struct moment now)
{
    connection_record_end(client, CONNECTION_END_OVERLOADED, 1013);
    ws_output_close(client, now, 1013, "the server is busy: try again later");
}

static void closed(struct client *client)
{
    resume_session_end(client);
    confirm_cancel(client, NULL);
    connection_event_disconnected(client);
    connection_record_close(client);
}

static const struct protocol protocol = {
    .receive = receive,
    .answer = answer,
    .timeout = timeout,
    .timer = ws_keepalive_timer,
    .expire = ws_end_connection,
    .refuse = refuse_more,
    .leave = leave,
    .isolation = ws_keepalive_isolation,
    .judged = judged,
    .pong = on_pong,
    .close = closed,
};

void ws_session_begin(struct client *client,
                      struct moment now,
                      enum problem problem,
                      const struct grant *grant)
{
    struct shard *shard = client->shard;

    client->protocol = &protocol;
    client->state = CLIENT_WS_OPEN;
    check(client->transport == CLIENT_PLAIN);
    client->transport = CLIENT_WEBSOCKET;
    client_wait_stop(client);
    shard_count(shard, websockets_open, 1);
    shard_count_api(client, api_websockets_open, 1);
    client->publisher = false;
    client->refusal = problem;
    if (problem != PROBLEM_NONE) {
        if (!client->held) {
            client_wait_start(client, CLIENT_WAIT_REFUSED, now);
        }
        return;
    }
    shard_keepalive(client, now, shard->options.rules.limits->keepalive_ms);
    ws_renew_connection(client, grant, NULL);
    connection_record_open(client);
    connection_event_connected(client, grant);
}
