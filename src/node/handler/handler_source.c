/* SPDX-License-Identifier: Apache-2.0 */
/* Code may have made its request of what a client sent: nothing in it leads to
 * another host, or begins another field. */
#include "src/node/handler/handler_source.h"

#include "base/cleanup.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/http/http_head.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish_accept.h"

#include <string.h>

enum { METHOD, PATH, FIELDS, BODY, MEMBER_COUNT };
static const char *const members[] = {"method", "path", "fields", "body", NULL};

static bool is_method(struct bytes value)
{
    static const char *const methods[] = {
        "GET", "POST", "PUT", "PATCH", "DELETE"};

    for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
        if (json_value_is(value, methods[i])) {
            return true;
        }
    }
    return false;
}

static bool is_path(struct bytes value)
{
    AUTO_FREE char *path = json_value_string(value);

    return value.len == 0 ||
           (path != NULL && path[0] == '/' && strchr(path, ' ') == NULL &&
            http_head_value_valid(bytes_text(path)));
}

bool handler_source_valid(struct bytes ask)
{
    CLEANUP(buffer_done) struct buffer fields;
    struct bytes v[MEMBER_COUNT];
    struct bytes rest;
    struct bytes line;

    buffer_init(&fields, CALL_FIELDS_BYTES_MAX);
    (void)json_value_pick(ask, members, v);
    (void)json_value_text(v[FIELDS], &fields);
    for (rest = buffer_view(&fields); bytes_split(&rest, '\n', &line);) {
        if (!http_head_field_valid(line)) {
            return false;
        }
    }
    return !fields.overflowed && is_method(v[METHOD]) && is_path(v[PATH]);
}

bool handler_source_waits(struct bytes ask)
{
    return json_value_type(json_value_find(ask, "wait")) != JSON_FALSE;
}

void handler_source_ask(struct bytes ask, struct call *call)
{
    struct bytes v[MEMBER_COUNT];

    (void)json_value_pick(ask, members, v);
    call->method = json_value_string(v[METHOD]);
    call->path = json_value_string(v[PATH]);

    (void)json_value_text(v[FIELDS], &call->fields);
    (void)json_value_text(v[BODY], &call->body);
}

void handler_source_reply(const struct call *call, struct buffer *out)
{
    if (call->status == 0) {
        buffer_text(out, "{\"failure\":");
        json_value_quote(bytes_text(call->failure), out);
    } else {
        buffer_printf(out, "{\"status\":%d,\"fields\":", call->status);
        json_value_quote(buffer_view(&call->answer_fields), out);
        buffer_text(out, ",\"body\":");
        json_value_quote(buffer_view(&call->answer), out);
    }
    buffer_u8(out, '}');
}

const char *handler_source_put(struct handler_run *run,
                               struct bytes put,
                               publish_done *done)
{
    const struct channel_name *bus = &run->handler->hooks[run->operation].bus;
    struct client_msg msg;
    enum problem problem;
    struct bytes event;
    struct json j;

    client_msg_clear(&msg);
    (void)json_value_open(&j, put, JSON_ARRAY_BEGIN);
    while (json_value_item(&j, &event)) {
        if (msg.event_count == CLIENT_MSG_EVENTS_MOST) {
            return "PutEvents has too many events";
        }
        msg.events[msg.event_count++] = event;
    }
    if (bus->len == 0 || msg.event_count == 0) {
        return "PutEvents needs events and the channel setting";
    }
    problem = publish_accept_own(
        run->shard->publishes, run->shard->now, bus, &msg, done, run);
    if (problem == PROBLEM_NAMESPACE_UNKNOWN) {
        return "the namespace of the PutEvents channel no longer exists";
    }
    return problem == PROBLEM_NONE ? NULL : problem_message_http(problem);
}
