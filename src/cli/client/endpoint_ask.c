/* SPDX-License-Identifier: Apache-2.0 */
/* On a loop that ends with the answer. */
#include "src/cli/client/endpoint_ask.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/why.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/channel_error.h"
#include "proto/appsync/server_msg.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/io/net/http_client.h"

#include <stdlib.h>

#define REFUSAL_BYTES_MAX 4096
/* A node that hangs is one of the things to be seen. */
#define TIMEOUT_MS 10000
/* Its control plane may have much code to check. */
#define CONTROL_TIMEOUT_MS 300000

struct endpoint_request {
    struct http_client *http;
    uv_timer_t timeout;
    uint64_t timeout_ms;
    struct buffer *answer;
    int status;             /* HTTP; 0: no response came */
    struct buffer *failure; /* a sentence, unless the status is 200 */
};

static void end(struct endpoint_request *r)
{
    http_client_close(r->http);
    uv_close((uv_handle_t *)&r->timeout, NULL);
}

void endpoint_ask_refusal(int status, struct bytes body, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer scratch = {.cap = REFUSAL_BYTES_MAX};
    AUTO_FREE char *message =
        json_value_string(json_value_find(body, "message"));
    struct server_msg msg;

    if (server_msg_parse(body, &scratch, &msg) == 0 && msg.error_count > 0) {
        buffer_printf(out,
                      "%.*s: %.*s",
                      (int)msg.error_type.len,
                      (const char *)msg.error_type.data,
                      (int)msg.error_message.len,
                      (const char *)msg.error_message.data);
    } else if (message != NULL) {
        buffer_printf(out, "%s", message);
    } else {
        buffer_printf(out, "the server responded with HTTP status %d", status);
    }
}

static void on_answer(void *context, int status, struct bytes body)
{
    struct endpoint_request *r = context;

    r->status = status;
    buffer_append(r->answer, body);
    if (status != 200) {
        endpoint_ask_refusal(status, body, r->failure);
    }
    end(r);
}

static void on_closed(void *context, int rc, const struct why *why)
{
    struct endpoint_request *r = context;

    (void)rc;
    buffer_text(r->failure, why->text);
    uv_close((uv_handle_t *)&r->timeout, NULL);
}

static void on_timeout(uv_timer_t *timer)
{
    struct endpoint_request *r = timer->data;

    buffer_printf(r->failure,
                  "no response within %d second%s",
                  (int)(r->timeout_ms / 1000),
                  r->timeout_ms / 1000 == 1 ? "" : "s");
    end(r);
}

static const struct http_client_events events = {
    .answered = on_answer,
    .closed = on_closed,
};

static int request(const struct endpoint *endpoint,
                   const char *path,
                   struct bytes body,
                   uint64_t timeout_ms,
                   struct buffer *ret,
                   struct buffer *ret_failure)
{
    bool control = bytes_starts_with(bytes_text(path), bytes_text("/control/"));
    bool large = control || strcmp(path, "/revocations") == 0;
    struct endpoint_request r = {.timeout_ms =
                                     control ? CONTROL_TIMEOUT_MS : timeout_ms,
                                 .answer = ret,
                                 .failure = ret_failure};
    struct http_client_options options = endpoint_http_options(endpoint);
    uv_loop_t loop;

    buffer_init(
        ret, large ? ANSWER_CONTROL_BYTES_MAX : HTTP_CLIENT_ANSWER_BYTES_MAX);
    buffer_init(ret_failure, ret->cap);
    options.path = path;
    options.answer_bytes_max = ret->cap;
    options.method = body.len == 0 ? "GET" : "POST";
    check(uv_loop_init(&loop) == 0);
    check(uv_timer_init(&loop, &r.timeout) == 0);
    r.timeout.data = &r;
    check(uv_timer_start(&r.timeout, on_timeout, r.timeout_ms, 0) == 0);
    r.http = http_client_open(&loop, &options, &events, &r);
    check(http_client_post(r.http, body) == 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    check(uv_loop_close(&loop) == 0);
    return r.status;
}

int endpoint_ask_quietly(const struct endpoint *endpoint,
                         const char *path,
                         struct buffer *ret,
                         struct buffer *ret_failure)
{
    return request(
        endpoint, path, bytes_of(NULL, 0), TIMEOUT_MS, ret, ret_failure);
}

/* A change that has fewer copies than it should has still succeeded. */
static void warn(const char *who, struct bytes body)
{
    AUTO_FREE char *warning =
        json_value_string(json_value_find(body, "warning"));

    if (warning != NULL) {
        say_line(who, "warning: %s", warning);
    }
}

static int ask(const char *who,
               const struct endpoint *endpoint,
               const char *path,
               struct bytes body,
               uint64_t timeout_ms,
               struct buffer *ret)
{
    CLEANUP(buffer_done) struct buffer failure = {0};

    if (request(endpoint, path, body, timeout_ms, ret, &failure) != 200) {
        say_sentence(who, buffer_view(&failure));
        /* This message is AWS's, and has no reason. */
        if (bytes_ends_with(buffer_view(&failure), bytes_text("this call."))) {
            bool operates = strncmp(path, "/event", strlen("/event")) != 0;

            (void)endpoint_ask_explain(
                endpoint, operates ? RIGHT_MONITOR : RIGHT_CONNECT, NULL);
        }
        buffer_clear(ret);
        return 1;
    }
    warn(who, buffer_view(ret));
    return 0;
}

int endpoint_ask_as(const struct command *command,
                    const struct endpoint_arguments *arguments,
                    const char *path,
                    struct bytes body,
                    struct buffer *ret)
{
    CLEANUP(endpoint_done) struct endpoint endpoint = {0};
    uint64_t timeout_ms = larger(arguments->timeout_ms, TIMEOUT_MS);
    struct why why;

    if (endpoint_init(&endpoint, arguments, &why) != 0) {
        buffer_init(ret, HTTP_CLIENT_ANSWER_BYTES_MAX);
        return options_complain(command, "%s", why.text);
    }
    return ask(command->name, &endpoint, path, body, timeout_ms, ret);
}

/* A process runs one command, whose requests share one endpoint: --key-file and
 * --ca may name pipes, which can be read only once. */
static struct endpoint shared;

static void release_shared(void)
{
    endpoint_done(&shared);
}

int endpoint_ask(const struct options *o,
                 const char *path,
                 struct bytes body,
                 struct buffer *ret)
{
    if (shared.pool == NULL) {
        if (!endpoint_open(&shared, o)) {
            buffer_init(ret, HTTP_CLIENT_ANSWER_BYTES_MAX);
            return OPTIONS_EXIT_USAGE;
        }
        /* After the TLS library's own handler, so that this one runs first. */
        check(atexit(release_shared) == 0);
    }
    return ask(o->command->name, &shared, path, body, TIMEOUT_MS, ret);
}

int endpoint_ask_again(const char *path,
                       uint64_t timeout_ms,
                       struct buffer *ret,
                       struct buffer *ret_failure)
{
    check(shared.pool != NULL);
    return request(&shared,
                   path,
                   bytes_of(NULL, 0),
                   smaller(timeout_ms, TIMEOUT_MS),
                   ret,
                   ret_failure);
}

void endpoint_ask_can_path(enum right right,
                           const struct channel_name *channel,
                           char ret[ENDPOINT_ASK_CAN_PATH_BYTES])
{
    (void)snprintf(ret,
                   ENDPOINT_ASK_CAN_PATH_BYTES,
                   "/event/can?operation=%s%s%.*s",
                   rights_name(right),
                   channel->len > 0 ? "&channel=" : "",
                   channel->len,
                   channel->text);
}

void endpoint_ask_explain_name(enum right right, const char *channel)
{
    char room[CHANNEL_ERROR_BYTES_MAX];
    struct channel_name name;

    if (channel_name_parse_pattern(bytes_text(channel), &name) != 0 ||
        (right == RIGHT_PUBLISH && name.wildcard)) {
        say_line("weir", "%s", channel_error(bytes_text(channel), room));
    }
}

bool endpoint_ask_explain(const struct endpoint *endpoint,
                          enum right right,
                          const char *channel)
{
    CLEANUP(buffer_done) struct buffer response = {0};
    CLEANUP(buffer_done) struct buffer failure = {0};
    char path[ENDPOINT_ASK_CAN_PATH_BYTES];
    struct channel_name name = {0};
    AUTO_FREE char *reason = NULL;

    if (right < RIGHTS_OF_CHANNELS &&
        channel_name_parse_pattern(bytes_text(channel), &name) != 0) {
        return false;
    }
    endpoint_ask_can_path(right, &name, path);
    if (endpoint_ask_quietly(endpoint, path, &response, &failure) != 200 ||
        !json_valid(buffer_view(&response))) {
        return false;
    }
    reason =
        json_value_string(json_value_find(buffer_view(&response), "reason"));
    if (reason != NULL) {
        say_line("weir", "reason: %s", reason);
    }
    return reason != NULL;
}
