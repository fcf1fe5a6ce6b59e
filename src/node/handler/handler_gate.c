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
    struct shard *shard;
    uint64_t client_id;
    size_t awaited;
    bool returning;
    enum problem problem;
    struct problem_words *words;

    /* For the record of a refusal. */
    struct channel_name channel; /* len 0: there are several */
    uint8_t mode;
    struct bytes user;    /* behind this */
    struct bytes message; /* likewise */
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
                .mode = gate->mode});
        client_go_on(
            c, CLIENT_GATE_PASSING, gate->message, gate->problem, gate->words);
    }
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
        gate->problem = verdict->problem;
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

    gate->shard = c->shard;
    gate->client_id = c->id;
    gate->channel = *channel;
    gate->mode = (uint8_t)grant->terms.mode;
    gate->user = bytes_keep(&behind, user);
    gate->message = bytes_keep(&behind, message);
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

    for (size_t i = 0;
         client->gate != CLIENT_GATE_PASSING && !busy && i < pattern_count;
         i++) {
        struct handler *handler =
            shard_rules_of(client->shard, &patterns[i])->handler;
        struct handler_run *run;
        bool waits;

        if (!handler_has(handler, HANDLER_SUBSCRIBE)) {
            continue;
        }
        waits = handler->hooks[HANDLER_SUBSCRIBE].invoke != HANDLER_EVENT;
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
