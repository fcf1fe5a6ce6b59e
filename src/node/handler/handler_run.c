/* SPDX-License-Identifier: Apache-2.0 */
/* A refusal is a verdict and holds whatever `fail` says; a failure is none. */
#include "src/node/handler/handler_run.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/map.h"
#include "base/hash.h"
#include "base/splitmix.h"
#include "base/text.h"
#include "proto/appsync/client_msg.h"
#include "proto/bridge/invocation.h"
#include "proto/bridge/trace_headers.h"
#include "proto/json/json.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "proto/proxy/ip.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/refusals.h"
#include "src/node/client/audit.h"
#include "src/node/client/client.h"
#include "src/node/client/client_table.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish.h"
#include "src/node/common/aws_call.h"
#include "src/node/common/backend.h"
#include "src/node/common/call.h"
#include "src/node/common/intake.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/handler/handler_source.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Every invocation would grow to this capacity, in four steps. */
#define INVOCATION_BYTES_FIRST 512

/* What the audit log says about a refusal. */
struct handler_caller {
    uint64_t client_id;
    struct grant who; /* only its mode and ID */
    struct channel_name channel;
};

struct handlers *handler_run_table_new(uint64_t seed)
{
    struct handlers *all = alloc_zero(sizeof(*all));

    list_init(&all->runs);
    map_init(&all->lanes, seed);
    all->random = hash_seeded(bytes_text("ids"), seed);
    return all;
}

/* A hook's code and its data source are one backend, because a failure of
 * either has the same effect. */
static void begin_use(struct handler_run *run)
{
    const struct shard *s = run->shard;
    const char *hook =
        run->operation == HANDLER_PUBLISH ? "on_publish" : "on_subscribe";
    char name[BACKEND_NAME_BYTES_MAX];

    (void)snprintf(name, sizeof(name), "%s.%s", run->handler->name, hook);
    backend_watch_begin(s->options.backends,
                        &run->use,
                        BACKEND_WATCH_HANDLER,
                        name,
                        s->now.mono_ms);
    run->use.caller = run->user;
}

static void end_use(struct handler_run *run)
{
    const struct shard *s = run->shard;

    backend_watch_end(s->options.backends, &run->use, s->now.mono_ms);
}

void handler_run_cancel(struct handler_run *run)
{
    end_use(run);
    list_remove(&run->node);
    intake_release_for(&run->handler->waiting, run->user, run->charged);
    shard_count(run->shard, handler_queue_bytes, -run->charged);
    handler_unref(run->handler);
    buffer_done(&run->invocation);
    buffer_done(&run->ids);
    buffer_done(&run->trace);
    free(run->caller);
    free(run);
}

static void finish(struct handler_run *run,
                   const struct handler_verdict *verdict)
{
    if (run->done != NULL) {
        run->done(run->owner, verdict);
    }
    handler_run_cancel(run);
}

void handler_run_table_free(struct handlers *all)
{
    list_each_safe(node, &all->runs)
    {
        finish(list_entry(node, struct handler_run, node), NULL);
    }
    check(all->lanes.count == 0);
    map_done(&all->lanes);
    handler_outcome_done(all);
    free(all);
}

static const struct handler_hook *hook_of(const struct handler_run *run)
{
    return &run->handler->hooks[run->operation];
}

struct handler_run *handler_run_for(struct client *client,
                                    const struct grant *grant,
                                    struct handler *handler,
                                    enum handler_operation operation,
                                    const struct channel_name *channel,
                                    const struct invocation_caller *caller)
{
    struct handler_run *run = alloc_zero(sizeof(*run));
    struct channel_name room;

    run->shard = client->shard;
    run->handler = handler_ref(handler);
    run->operation = operation;
    run->user = client->user;
    if (run->shard->options.audit.write != NULL) {
        run->caller = alloc_zero(sizeof(*run->caller));
        run->caller->client_id = client->id;
        run->caller->who.terms.mode = grant->terms.mode;
        memcpy(run->caller->who.id, grant->id, sizeof(grant->id));
        run->caller->channel = *channel;
    }
    buffer_init(&run->invocation, CALL_BODY_BYTES_MAX);
    (void)buffer_reserve(&run->invocation, INVOCATION_BYTES_FIRST);
    buffer_init(&run->ids, CLIENT_MSG_EVENTS_MOST * TEXT_UUID_LEN);
    /* Code chooses its own headers. Kept headers are those of a recheck, whose
     * request is long past. */
    if (hook_of(run)->kind == HANDLER_DIRECT && caller->headers.len == 0) {
        buffer_init(&run->trace, TRACE_HEADERS_BYTES_MAX);
        (void)trace_headers_print(caller, &run->trace);
    }
    list_push_back(&run->shard->handlers->runs, &run->node);
    invocation_begin(&run->invocation,
                     caller,
                     channel_name_unscoped(channel, &room),
                     operation == HANDLER_PUBLISH);
    return run;
}

struct handler_run *handler_run_new(struct client *client,
                                    const struct grant *grant,
                                    struct handler *handler,
                                    enum handler_operation operation,
                                    const struct channel_name *channel,
                                    const struct client_msg *msg)
{
    char address[IP_TEXT_BYTES_MAX];
    struct invocation_caller caller;

    handler_run_caller(client, grant, msg, address, &caller);
    caller.ends = msg != NULL && operation == HANDLER_PUBLISH &&
                  (msg->end || msg->ends_later);
    return handler_run_for(client, grant, handler, operation, channel, &caller);
}

void handler_run_add(struct handler_run *run,
                     struct bytes content,
                     uint8_t ret_id[16])
{
    splitmix_uuid(&run->shard->handlers->random, ret_id);
    buffer_uuid(&run->ids, ret_id);
    invocation_event(&run->invocation, ret_id, content);
}

bool handler_run_admit(struct handler_run *run, size_t held_bytes)
{
    size_t bytes = sizeof(*run) + sizeof(struct call) +
                   run->invocation.capacity + run->trace.capacity + held_bytes;

    invocation_end(&run->invocation, run->operation == HANDLER_PUBLISH);
    if (run->invocation.overflowed ||
        !intake_charge(&run->handler->waiting,
                       run->user,
                       0,
                       bytes,
                       run->handler->waiting.bytes_max)) {
        shard_count(run->shard, handler_busy, 1);
        shard_tell(run->shard,
                   SHARD_HANDLER_FAILED,
                   run->handler->name,
                   "the handler's queue has reached handler_queue_bytes_max");
        handler_run_cancel(run);
        return false;
    }
    run->charged = bytes;
    shard_count(run->shard, handler_queue_bytes, bytes);
    return true;
}

static void count_failure(struct handler_run *run, const char *reason)
{
    const struct shard_options *o = &run->shard->options;
    uint16_t slot = namespace_metrics_find(o, bytes_text(run->handler->name));

    shard_count(run->shard, handler_failures, 1);
    namespace_metrics_add(o, slot, namespace_handler_failures, 1);
    shard_tell(run->shard, SHARD_HANDLER_FAILED, run->handler->name, reason);
    run->use.result =
        run->may_deny ? BACKEND_WATCH_CALLER_FAILED : BACKEND_WATCH_FAILED;
}

static void fail(struct handler_run *run,
                 enum handler_fail how,
                 const char *reason)
{
    count_failure(run, reason);
    finish(run,
           &(struct handler_verdict){.problem = how == HANDLER_OPEN
                                                    ? PROBLEM_NONE
                                                    : PROBLEM_HANDLER_FAILED,
                                     .part = run->part,
                                     .outage = run->outage});
}

/* The members of an answer; those from FAILED on are believed of code alone. */
enum { EVENTS, ERROR, ERROR_TYPE, FAILED, ASK, PUT, STATE, MEMBER_COUNT };
static const char *const members[] = {
    "events", "error", "errorType", "failed", "ask", "put", "state", NULL};

/* The handler's own message is left out, because it may quote an event. */
static void audit_refusal(const struct handler_run *run, enum problem problem)
{
    const struct handler_caller *caller = run->caller;
    const struct client *client =
        caller != NULL && run->done != NULL
            ? client_table_find(&run->shard->clients, caller->client_id)
            : NULL;

    if (client != NULL) {
        audit(client,
              &(struct audit_entry){
                  .kind = AUDIT_REFUSED,
                  .operation = rights_name(run->operation == HANDLER_PUBLISH
                                               ? RIGHT_PUBLISH
                                               : RIGHT_SUBSCRIBE),
                  .grant = &caller->who,
                  .channel = &caller->channel,
                  .reason = problem == PROBLEM_HANDLER_REFUSED
                                ? "the handler returned an error"
                                : "the handler denied the request"});
    }
}

/* Whether the answer says no; the run has ended then. */
static bool refuse(struct handler_run *run, const struct bytes *answer)
{
    struct handler_verdict verdict = {.problem = PROBLEM_HANDLER_REFUSED};

    if (json_value_given(answer[ERROR])) {
        if (!hook_of(run)->hides_error) {
            verdict.words = invocation_words(answer[ERROR], answer[ERROR_TYPE]);
        }
        verdict.outage = run->outage;
    } else if (json_value_is(answer[ERROR_TYPE], "UnauthorizedException")) {
        verdict.problem = run->operation == HANDLER_PUBLISH
                              ? PROBLEM_UNAUTHORIZED
                              : PROBLEM_HANDLER_DENIED;
    } else {
        return false;
    }
    shard_count(run->shard, handler_refusals, 1);
    audit_refusal(run, verdict.problem);
    finish(run, &verdict);
    return true;
}

/* Nothing, null, or an object in which all but notBefore is null. */
static bool admits(struct bytes text)
{
    struct json_token name;
    struct bytes value;
    struct json j;

    if (!json_value_open(&j, text, JSON_OBJECT_BEGIN)) {
        return text.len == 0 || json_value_type(text) == JSON_NULL;
    }
    while (json_value_member(&j, &name, &value)) {
        if (json_value_given(value) && !json_equal_text(name, "notBefore")) {
            return false;
        }
    }
    return true;
}

static void judge(struct handler_run *run,
                  struct bytes text,
                  const struct bytes *answer)
{
    struct invocation_entry entries[CLIENT_MSG_EVENTS_MOST];
    struct handler_verdict verdict = {.entries = entries, .part = run->part};
    enum handler_fail how = hook_of(run)->fail;
    const char *wrong = NULL;

    if (refuse(run, answer)) {
        return;
    }
    if (run->operation == HANDLER_PUBLISH) {
        wrong = invocation_entries(answer[EVENTS],
                                   (const char *)run->ids.data,
                                   run->ids.len / TEXT_UUID_LEN,
                                   entries);
    } else {
        struct bytes time = json_value_find(text, "notBefore");

        how = json_value_given(time) ? HANDLER_CLOSED : how;
        wrong = invocation_not_before(
            time, run->shard->now.wall_ms, &verdict.not_before_ms);
        if (!admits(text)) {
            wrong = "the response must be empty, an error or only notBefore";
        }
    }
    if (wrong != NULL) {
        fail(run, how, wrong);
    } else {
        finish(run, &verdict);
    }
}

/* Functions throw to deny, and web frameworks respond with a client error. Such
 * a status from AWS itself is about the node's credentials or the function. */
static bool may_be_denial(const struct call *call)
{
    return call->status < 300 || (call->status >= 400 && call->status != 404 &&
                                  call->backend->options.aws == NULL);
}

/* False: the call has brought no answer to go on with, and the run has ended.
 * Who says 401 or 403 is there, and is not passed by. */
static bool read_answer(struct handler_run *run,
                        const struct call *call,
                        struct bytes *ret)
{
    struct bytes text = buffer_view(&call->answer);
    char failure[CALL_FAILURE_BYTES_MAX];
    bool json = json_valid(text);

    (void)json_value_pick(json ? text : bytes_of(NULL, 0), members, ret);
    if (!call_invoked(call, failure)) {
        bool denies = call_denied(call);

        run->outage = aws_call_is_outage(call);
        run->may_deny =
            (!run->outage || call->status == 429) && may_be_denial(call);
        ret[ERROR] = bytes_of(NULL, 0); /* any framework's, and no reason */
        if (!refuse(run, ret)) {
            fail(run, denies ? HANDLER_CLOSED : hook_of(run)->fail, failure);
        }
        return false;
    }
    if (!json && text.len > 0) {
        fail(run, hook_of(run)->fail, "the response is not JSON");
        return false;
    }
    return true;
}

static void on_direct(void *owner, const struct call *call)
{
    struct bytes answer[MEMBER_COUNT];

    if (read_answer(owner, call, answer)) {
        judge(owner, buffer_view(&call->answer), answer);
    }
}

/* Of a call that nobody waits for. */
static void on_unawaited(void *owner, const struct call *call)
{
    char failure[CALL_FAILURE_BYTES_MAX];

    if (call_invoked(call, failure)) {
        handler_run_cancel(owner);
    } else {
        fail(owner, HANDLER_CLOSED, failure);
    }
}

static struct call *ask(struct handler_run *run,
                        struct backend *backend,
                        call_done *done)
{
    struct call *call = call_new(&run->shard->calls, backend, done, run);

    splitmix_uuid(&run->shard->handlers->random, call->id);
    call->user = run->user;
    call->use = &run->use;
    return call;
}

/* The run keeps its invocation while the code may still make a request. */
static void hand_over(struct handler_run *run, struct call *call)
{
    if (run->requests_left > 0) {
        buffer_append(&call->body, buffer_view(&run->invocation));
        return;
    }
    call->body = run->invocation;
    buffer_init(&run->invocation, CALL_BODY_BYTES_MAX);
}

/* What it has come to hold cannot be refused any more, but keeps others out. */
static void charge(struct handler_run *run, size_t bytes)
{
    run->charged += bytes;
    intake_add_for(&run->handler->waiting, run->user, bytes);
    shard_count(run->shard, handler_queue_bytes, bytes);
}

static call_done on_code;

/* The invocation ends with the reply of the data source: on to response(). */
static void respond(struct handler_run *run)
{
    buffer_u8(&run->invocation, '}');
    if (run->invocation.overflowed) {
        fail(
            run, hook_of(run)->fail, "the data source's response is too large");
    } else {
        hand_over(run, ask(run, run->handler->code, on_code));
    }
}

static void on_source(void *owner, const struct call *call)
{
    struct handler_run *run = owner;
    char failure[CALL_FAILURE_BYTES_MAX];

    if (call->status == 0 || aws_call_failed(call, failure)) {
        count_failure(run, call->status == 0 ? call->failure : failure);
    }
    run->outage = aws_call_is_outage(call);
    run->use.result = run->outage ? BACKEND_WATCH_FAILED : run->use.result;
    charge(run, call->answer.len);
    handler_source_reply(call, &run->invocation);
    respond(run);
}

static void on_put(void *owner, const struct publish *publish)
{
    struct handler_run *run = owner;

    begin_use(run);
    publish_print(publish, bytes_of(NULL, 0), &run->invocation);
    respond(run);
}

/* A run that is only there to hold a call which nobody waits for. That call
 * shows whether the handler works, unless the code fails too. */
static struct handler_run *branch(struct handler_run *run)
{
    struct handler_run *other = alloc_zero(sizeof(*other));

    other->shard = run->shard;
    other->user = run->user;
    other->handler = handler_ref(run->handler);
    other->operation = run->operation;
    run->use.result = BACKEND_WATCH_IGNORED;
    begin_use(other);
    list_push_back(&run->shard->handlers->runs, &other->node);
    charge(other, run->charged);
    return other;
}

/* Do what request() has asked for. Returns NULL, or why not. */
static const char *use_source(struct handler_run *run,
                              const struct bytes *answer)
{
    const struct handler_hook *hook = hook_of(run);
    const char *fault;

    if (run->requests_left == 0) {
        return "only request() can call a data source";
    }
    run->requests_left--;
    run->invocation.len = run->context_len;
    buffer_text(&run->invocation, ",\"state\":");
    buffer_append(&run->invocation, answer[STATE]);
    if (handler_source_has_target(hook->backend)) {
        json_edit_value(&run->invocation, "asked", answer[ASK]);
    }
    buffer_text(&run->invocation, ",\"reply\":");
    charge(run, answer[STATE].len + answer[ASK].len);
    if (answer[PUT].len > 0) {
        fault = handler_source_put(run, answer[PUT], on_put);
        if (fault == NULL) { /* a wait for the log is not the handler's */
            run->use.result = BACKEND_WATCH_IGNORED;
            end_use(run);
        }
        return fault;
    }
    fault = handler_source_fault(answer[ASK], hook->backend);
    if (fault != NULL) {
        return fault;
    }
    if (handler_source_waits(answer[ASK])) {
        handler_source_ask(answer[ASK], ask(run, hook->backend, on_source));
    } else {
        handler_source_ask(answer[ASK],
                           ask(branch(run), hook->backend, on_unawaited));
        buffer_text(&run->invocation, "null");
        respond(run);
    }
    return NULL;
}

static void on_code(void *owner, const struct call *call)
{
    struct handler_run *run = owner;
    struct bytes answer[MEMBER_COUNT];
    AUTO_FREE char *failed = NULL;
    const char *wrong = NULL;

    if (!read_answer(run, call, answer)) {
        return;
    }
    if (answer[FAILED].len > 0) {
        failed = json_value_string(answer[FAILED]);
        wrong = failed != NULL ? failed : "the handler's code failed";
    } else if (answer[STATE].len > 0) {
        wrong = use_source(run, answer);
    } else {
        judge(run, buffer_view(&call->answer), answer);
    }
    if (wrong != NULL) {
        fail(run, hook_of(run)->fail, wrong);
    }
}

void handler_run_start(struct handler_run *run, handler_done *done, void *owner)
{
    const struct handler_hook *hook = hook_of(run);
    struct call *call;

    run->done = done;
    run->owner = owner;
    shard_count(run->shard, handler_invocations, 1);
    begin_use(run);
    if (hook->kind == HANDLER_DIRECT) {
        call = ask(run, hook->backend, done != NULL ? on_direct : on_unawaited);
        aws_call_invoke(call, hook->invoke == HANDLER_EVENT);
        buffer_append(&call->fields, buffer_view(&run->trace));
    } else {
        call = ask(run, run->handler->code, on_code);
    }
    if (hook->kind == HANDLER_SOURCE) {
        handler_source_begin(run);
    }
    hand_over(run, call);
}
