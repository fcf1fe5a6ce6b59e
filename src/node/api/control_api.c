/* SPDX-License-Identifier: Apache-2.0 */
/* A call may outlive its client, and is nobody's then. */
#include "src/node/api/control_api.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/texts.h"
#include "proto/appsync/answer.h"
#include "proto/http/http_reply.h"
#include "proto/http/http_request.h"
#include "src/node/auth/authority.h"
#include "src/node/client/audit.h"
#include "src/node/client/client.h"
#include "src/node/client/errand.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/call.h"
#include "src/node/http/destructive.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_parser.h"
#include "src/node/survey/survey_query.h"

/* Of a shard, at once. Other calls must not keep a revocation out. */
#define CALLS_MAX 64
#define CHANGES_MAX 4096
#define MONITOR_CALLS_MAX (CALLS_MAX / 2) /* nor monitors an admin */

/* While its client waits. */
struct control_errand {
    struct errand errand;
    struct call *call;

    /* For the audit log. */
    struct grant who; /* its mode and id */
    char *target;     /* NULL: the caller has written the entry */
};

enum problem control_api_arrive(struct client *client)
{
    struct bytes path = http_request_path(client->request);

    client->controls = bytes_starts_with(path, bytes_text("/v1/")) ||
                       bytes_starts_with(path, bytes_text("/v2/")) ||
                       bytes_starts_with(path, bytes_text("/control/"));
    if (!client->controls) {
        return PROBLEM_NONE;
    }
    client->api = 0; /* whose admins are those of all */
    return client->at_admin ? PROBLEM_NONE : PROBLEM_CONTROL_ELSEWHERE;
}

static void on_unawaited(void *shard, const struct call *call)
{
    (void)call;
    ((struct shard *)shard)->control_calls--;
}

void control_api_abandon(struct client *client, struct call *call)
{
    call->done = on_unawaited;
    call->owner = client->shard;
}

/* Also a change whose end nobody waits for is told, or hanging up would hide
 * one. */
static void end(struct client *c, bool answered)
{
    struct control_errand *e = errand_of(c);
    const char *method = e->call->method;

    if (e->target != NULL && strcmp(method, "GET") != 0 &&
        (!answered || e->call->status == 200)) {
        audit(
            c,
            &(struct audit_entry){
                .kind = AUDIT_ADMINISTERED,
                .operation = method,
                .grant = &e->who,
                .target = e->target,
                .reason = answered
                              ? NULL
                              : "the client disconnected before the response"});
    }
    free(e->target);
    errand_end(c);
}

static void forsake(struct client *client)
{
    struct control_errand *e = errand_of(client);

    control_api_abandon(client, e->call);
    end(client, false);
}

static void answer(struct client *c, const struct call *call)
{
    struct moment now = c->shard->now;
    struct buffer *out =
        http_answer_begin(c, now, call->status, HTTP_ANSWER_CACHE_NOT);

    http_reply_field(out, "content-type", bytes_text("application/json"));
    if (call->failure[0] != '\0') {
        http_reply_field(out, "x-amzn-errortype", bytes_text(call->failure));
    }
    if (call->copies_required > 0) {
        buffer_printf(out,
                      "weir-copies: %u\r\nweir-copies-required: %u\r\n",
                      call->copies,
                      call->copies_required);
    }
    http_answer_end(c, now, buffer_view(&call->answer));
}

static void on_answer(void *client, const struct call *call)
{
    static const struct problem_words not_saved = {.message =
                                                       CONTROL_API_NOT_SAVED};
    struct client *c = client;

    c->shard->control_calls--;
    end(c, true);
    if (c->state != CLIENT_HTTP_WAITING) {
        return;
    }
    if (call->path == NULL && call->status != 200) {
        http_answer_problem(
            c, c->shard->now, PROBLEM_STORAGE, &not_saved, NULL);
    } else {
        answer(c, call);
    }
    if (c->state == CLIENT_HTTP_IDLE && c->in.len == 0) {
        http_parser_return(c);
    }
    client_resume(c);
}

static struct control_errand *begin(struct client *client)
{
    struct control_errand *e = errand_begin(client, sizeof(*e), forsake);

    client->shard->control_calls++;
    e->call = call_new(&client->shard->calls, NULL, on_answer, client);
    buffer_init(&e->call->answer, ANSWER_CONTROL_BYTES_MAX);
    return e;
}

static void pass_fields(const struct http_request *request,
                        struct bytes query,
                        struct call *call)
{
    buffer_append(&call->fields, query);
    buffer_u8(&call->fields, '\n');
    buffer_append(&call->fields, http_request_field(request, "host"));
}

/* False: the request may go on. Otherwise it has its response. */
static bool refuse_ignored(struct client *client)
{
    static const struct destructive_rules deletion = {
        .unsupported = {"name",
                        "namespace",
                        "channelNamespace",
                        "channel",
                        "identifier",
                        "id",
                        "ids",
                        "key",
                        "before"},
    };
    static const struct destructive_rules stack = {
        .members = {"stack", "plan", "delete"},
    };

    if (http_request_method(client->request) == HTTP_REQUEST_DELETE) {
        return destructive_refuse(client, &deletion);
    }
    return bytes_equal_text(http_request_path(client->request),
                            "/control/apply") &&
           destructive_refuse(client, &stack);
}

enum problem control_api(struct client *client,
                         struct moment now,
                         const struct grant *grant)
{
    const struct http_request *request = client->request;
    struct shard *shard = client->shard;
    struct control_errand *e;
    struct call *call;

    (void)now;
    if (http_request_body(request).len > CALL_BODY_BYTES_MAX) {
        return PROBLEM_BODY_TOO_LARGE;
    }
    if (refuse_ignored(client)) {
        return PROBLEM_NONE;
    }
    if (shard->control_calls >= CALLS_MAX || shard->draining) {
        return PROBLEM_BUSY;
    }
    e = begin(client);
    e->who.terms.mode = grant->terms.mode;
    memcpy(e->who.id, grant->id, sizeof(e->who.id));
    e->target = audit_path(client);
    call = e->call;
    call->method = alloc_text(http_request_method_name(request));
    call->path = texts_string(http_request_path(request));
    pass_fields(request, http_request_query(request), call);
    buffer_append(&call->body, http_request_body(request));
    http_answer_later(client);
    return PROBLEM_NONE;
}

static const struct survey_query_parameter catalog_parameters[] = {
    {"api", .type = SURVEY_QUERY_API},
    SURVEY_QUERY_LIMIT,
    {"after", .type = SURVEY_QUERY_API},
    {0},
};

enum problem control_api_catalog(struct client *client,
                                 struct moment now,
                                 const struct grant *grant)
{
    CLEANUP(buffer_done) struct buffer question = {0};
    struct shard *shard = client->shard;
    struct call *call;

    (void)now;
    if (!survey_query_read(client, catalog_parameters, &question)) {
        return PROBLEM_NONE;
    }
    survey_query_add(&question, "limit", "%d", SURVEY_LIST_LIMIT_DEFAULT);
    survey_query_add(&question, "admin", "%s", grant->admin ? "true" : "false");
    if (shard->control_calls >= MONITOR_CALLS_MAX || shard->draining) {
        return PROBLEM_BUSY;
    }
    call = begin(client)->call;
    call->method = alloc_text("GET");
    call->path = alloc_text(CONTROL_API_CATALOG);
    pass_fields(client->request, buffer_view(&question), call);
    buffer_append(&call->body, authority_issuers(shard->options.authority));
    http_answer_later(client);
    return PROBLEM_NONE;
}

bool control_api_is_full(const struct client *client)
{
    return client->shard->control_calls >= CHANGES_MAX;
}

void control_api_acknowledge(struct client *client, struct bytes json)
{
    buffer_append(&begin(client)->call->answer, json);
    http_answer_later(client);
}
