/* SPDX-License-Identifier: Apache-2.0 */
/* A stream has several channels, and the first no is the answer. */
#include "src/node/handler/handler_gate.h"

#include "base/alloc.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/client_table.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/handler.h"
#include "src/node/handler/handler_run.h"
#include "src/node/handler/handler_state.h"

#include <stdlib.h>

struct handler_gate {
    struct list node;
    struct shard *shard;
    uint64_t client_id;
    size_t awaited;
    bool returning;
    bool voided;
    bool repeated; /* after a voided one */
    bool denied;
    uint64_t api;      /* its mark */
    uint32_t users[2]; /* of the grant and of the connection */
    enum problem problem;
    struct problem_words *words;

    /* For the record of a refusal. */
    struct channel_name channel; /* len 0: there are several */
    struct grant who;            /* see handler_gate_denied() */
    struct bytes user;           /* behind this */
    struct bytes message;        /* likewise */
};

/* The handler's own words may hold anything, so they are not recorded. */
static const char *reason_of(enum problem problem)
{
    return problem == PROBLEM_BUSY ? NULL
           : problem == PROBLEM_HANDLER_FAILED ||
                   problem == PROBLEM_HANDLER_OUTAGE
               ? "the onSubscribe handler failed"
               : "the onSubscribe handler refused it";
}

static void open_gate(const struct handler_gate *gate)
{
    struct shard *shard = gate->shard;
    struct client *c = client_table_find(&shard->clients, gate->client_id);

    if (c != NULL) {
        (void)client_record_refusal(
            c,
            &(struct client_refusal){
                .right = RIGHT_SUBSCRIBE,
                .problem = gate->problem,
                .channel = gate->channel.len > 0 ? &gate->channel : NULL,
                .reason = reason_of(gate->problem),
                .user = gate->user,
                .mode = (uint8_t)gate->who.terms.mode});
        shard->handlers->passing = gate;
        client_go_on(
            c, CLIENT_GATE_PASSING, gate->message, gate->problem, gate->words);
        shard->handlers->passing = NULL;
    }
}

static bool is_rechecked(const struct handler_gate *gate)
{
    const struct access_scope_times *times = &gate->shard->rechecked;
    uint64_t now_ms = gate->shard->now.wall_ms;

    return access_scope_is_recent(times, gate->users[0], now_ms) ||
           access_scope_is_recent(times, gate->users[1], now_ms);
}

static void take_verdict(struct handler_gate *gate,
                         const struct handler_verdict *verdict)
{
    if (verdict->problem == PROBLEM_NONE || gate->problem != PROBLEM_NONE) {
        free(verdict->words);
    } else if (verdict->outage && gate->returning) {
        gate->problem = PROBLEM_HANDLER_OUTAGE;
        free(verdict->words);
    } else {
        /* A client would retry an exception, and keep its cursor meanwhile. */
        gate->denied = !verdict->outage && is_rechecked(gate);
        gate->problem =
            gate->denied && verdict->problem == PROBLEM_HANDLER_FAILED
                ? PROBLEM_HANDLER_DENIED
                : verdict->problem;
        gate->words = verdict->words;
    }
}

static void on_verdict(void *owner, const struct handler_verdict *verdict)
{
    struct handler_gate *gate = owner;

    if (verdict != NULL) {
        take_verdict(gate, verdict);
    }
    if (--gate->awaited > 0) {
        return;
    }
    if (verdict != NULL) {
        open_gate(gate);
    }
    list_remove(&gate->node);
    buffer_done(&gate->who.identity);
    free(gate->words);
    free(gate);
}

static struct handler_gate *close_gate(struct client *c,
                                       const struct grant *grant,
                                       const struct channel_name *channel,
                                       struct bytes message)
{
    char room[GRANT_USER_BYTES_MAX + 1];
    struct bytes user = grant_user(grant, room);
    struct handler_gate *gate =
        alloc_zero(sizeof(*gate) + user.len + message.len);
    uint8_t *behind = (uint8_t *)(gate + 1);
    uint8_t mode;

    gate->shard = c->shard;
    gate->client_id = c->id;
    gate->channel = *channel;
    gate->who.terms = grant->terms;
    gate->who.is_iam_role = grant->is_iam_role;
    buffer_init(&gate->who.identity, grant->identity.len);
    buffer_append(&gate->who.identity, buffer_view(&grant->identity));
    gate->user = bytes_keep(&behind, user);
    gate->message = bytes_keep(&behind, message);
    gate->repeated = c->gate == CLIENT_GATE_PASSING;
    gate->api = shard_api_of(c)->api.mark;
    gate->users[0] = access_scope_user(user);
    gate->users[1] = access_scope_user(lease_user(&c->lease, &mode));
    list_push_back(&c->shard->handlers->gates, &gate->node);
    client_pause(c);
    return gate;
}

bool handler_gate(struct client *client,
                  const struct channel_name *patterns,
                  const struct grant *const *grants,
                  size_t pattern_count,
                  const struct handler_reader *reader,
                  enum problem *ret_problem)
{
    const struct client_msg *msg = reader != NULL ? reader->msg : NULL;
    const struct bytes none = {0};
    struct bytes message = msg != NULL ? msg->text : none;
    struct handler_gate *gate = NULL;
    bool busy = false;
    bool passing = client->gate == CLIENT_GATE_PASSING;
    bool asks = !passing || (handler_gate_is_void(client) &&
                             !client->shard->handlers->passing->repeated);

    for (size_t i = 0; asks && !busy && i < pattern_count; i++) {
        struct handler *handler =
            shard_rules_of(client->shard, &patterns[i])->handler;
        struct handler_run *run;
        bool waits;

        if (!handler_has(handler, HANDLER_SUBSCRIBE)) {
            continue;
        }
        waits = handler->hooks[HANDLER_SUBSCRIBE].invoke != HANDLER_EVENT;
        if (!waits && passing) {
            continue; /* it has been notified */
        }
        run = handler_run_new(
            client, grants[i], handler, HANDLER_SUBSCRIBE, &patterns[i], msg);
        if (!handler_run_admit(run, message.len)) {
            busy = waits;
        } else if (!waits) {
            handler_run_start(run, NULL, NULL);
        } else {
            if (gate == NULL) {
                gate = close_gate(client, grants[i], &patterns[i], message);
            } else {
                gate->channel.len = 0;
            }
            gate->returning = reader != NULL && reader->returning;
            gate->awaited++;
            handler_run_start(run, on_verdict, gate);
        }
    }
    if (gate != NULL && busy) {
        gate->problem = PROBLEM_BUSY;
    }
    *ret_problem = gate == NULL && busy ? PROBLEM_BUSY : PROBLEM_NONE;
    return gate == NULL && !busy;
}

void handler_gate_void(struct shard *shard, const struct access_scope *scope)
{
    uint64_t api = apis_at(shard->options.config, scope->api)->api.mark;

    list_each(node, &shard->handlers->gates)
    {
        struct handler_gate *gate = list_entry(node, struct handler_gate, node);

        if ((scope->every_api || gate->api == api) &&
            (scope->user == 0 || scope->user == gate->users[0] ||
             scope->user == gate->users[1]) &&
            (gate->channel.len == 0 ||
             access_scope_overlaps(scope, &gate->channel))) {
            gate->voided = true;
        }
    }
}

bool handler_gate_is_void(const struct client *client)
{
    return client->gate == CLIENT_GATE_PASSING &&
           client->shard->handlers->passing->voided;
}

const struct grant *handler_gate_denied(const struct client *client)
{
    return client->gate == CLIENT_GATE_PASSING &&
                   client->shard->handlers->passing->denied
               ? &client->shard->handlers->passing->who
               : NULL;
}
