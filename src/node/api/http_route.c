/* SPDX-License-Identifier: Apache-2.0 */
/* A row for each. */
#include "src/node/api/http_route.h"

#include "proto/auth/jwt.h"
#include "proto/http/http_reply.h"
#include "proto/ws/ws_accept.h"
#include "src/node/api/auth_api.h"
#include "src/node/api/cluster_api.h"
#include "src/node/api/control_api.h"
#include "src/node/api/erasure_api.h"
#include "src/node/api/http_admin.h"
#include "src/node/api/http_batch.h"
#include "src/node/api/http_lines.h"
#include "src/node/api/http_publish.h"
#include "src/node/api/http_token.h"
#include "src/node/api/presence_api.h"
#include "src/node/api/recheck_api.h"
#include "src/node/api/sink_api.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/sink_options.h"
#include "src/node/http/console.h"
#include "src/node/http/destructive.h"
#include "src/node/http/event_stream.h"
#include "src/node/http/history.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_query.h"
#include "src/node/http/line_request.h"
#include "src/node/http/upgrade.h"
#include "src/node/monitor/explain/explain_api.h"
#include "src/node/monitor/health/stats.h"
#include "src/node/monitor/inspect/channel_route.h"
#include "src/node/monitor/inspect/connection_close.h"
#include "src/node/monitor/inspect/connection_route.h"
#include "src/node/monitor/inspect/sink_history.h"

/* Of a request whose body is a few words. */
#define SHORT_BODY_BYTES_MAX ((size_t)4 * 1024)
#define ERASURE_BYTES_MAX ((size_t)32 * 1024)

static enum problem realtime(struct client *c, struct moment now)
{
    const struct http_head *head = http_request_head(c->request);
    struct bytes version =
        http_request_field(c->request, "sec-websocket-version");

    if (!http_request_upgrade(c->request) || !bytes_equal_text(version, "13")) {
        struct buffer *out =
            http_answer_begin(c, now, 426, HTTP_ANSWER_CACHE_NOT);

        http_reply_field(out, "upgrade", bytes_text("websocket"));
        http_reply_field(out, "connection", bytes_text("Upgrade"));
        http_reply_field(out, "sec-websocket-version", bytes_text("13"));
        http_reply_field(out, "content-type", bytes_text("text/plain"));
        http_answer_end(c, now, bytes_text("this is a WebSocket endpoint\n"));
        return PROBLEM_NONE;
    }
    /* RFC 6455, 11.3.1 and 11.3.5: neither may come twice. */
    if (http_head_count(head, "sec-websocket-key") != 1 ||
        http_head_count(head, "sec-websocket-version") != 1 ||
        !ws_accept_key_valid(
            http_request_field(c->request, "sec-websocket-key"))) {
        c->keep_alive = false;
        http_answer(
            c,
            now,
            400,
            "text/plain",
            bytes_text("send Sec-WebSocket-Key (16 bytes in base64) and "
                       "Sec-WebSocket-Version exactly once each\n"));
        return PROBLEM_NONE;
    }
    return upgrade_accept(c, now);
}

static enum problem publish(struct client *c, struct moment now)
{
    if (http_request_query(c->request).len > 0) {
        bool end;
        /* Only an NDJSON request without a body comes here. */
        enum problem problem =
            http_query_end(c, line_request_asked(c->request), &end);

        if (problem != PROBLEM_NONE || end) {
            return problem != PROBLEM_NONE ? problem : http_lines(c, now);
        }
        if (!http_batch_is_cloudevents(c->request)) {
            return http_batch_raw(c, now);
        }
    }
    return http_batch_is_cloudevents(c->request)
               ? http_batch_cloudevents(c, now)
               : http_publish(c, now);
}

/* A public file, which is embedded with the console's. Browsers may keep it, so
 * that a page which loads while the nodes are away still gets its script. */
static enum problem public_file(struct client *c, struct moment now)
{
    const char *content_type;
    struct bytes body;

    if (!console_find(client_path(c), &content_type, &body)) {
        return PROBLEM_ROUTE_UNKNOWN;
    }
    if (!http_answer_condition(c, now)) {
        struct buffer *out = http_answer_begin(c, now, 200, "max-age=600");

        http_reply_field(out, "content-type", bytes_text(content_type));
        http_answer_end(c, now, body);
    }
    return PROBLEM_NONE;
}

static const struct http_route routes[] = {
    {"/cluster", RIGHT_MONITOR, 0, .act = cluster_api_json},
    {"/cluster.txt", RIGHT_MONITOR, 0, .act = cluster_api_text},
    {"/cluster/cells", RIGHT_MONITOR, 0, .act = cluster_api_cells},
    {"/cluster/forget",
     RIGHT_ADMIN,
     SHORT_BODY_BYTES_MAX,
     .act_as = cluster_api_forget},
    {"/cluster/stats", RIGHT_MONITOR, 0, .act = stats_route},
    {"/cluster/urls", RIGHT_ANY, 0, .act = cluster_api_urls},
    {"/catalog", RIGHT_MONITOR, 0, .act_as = control_api_catalog},
    {"/channels", RIGHT_MONITOR, 0, .act = channel_route_get},
    {"/connections", RIGHT_MONITOR, 0, .act_as = connection_route_get},
    {"/connections/close",
     RIGHT_ADMIN,
     SHORT_BODY_BYTES_MAX,
     .act_as = connection_close_post},
    {"/erasures", RIGHT_ADMIN, 0, .act = erasure_api_list},
    {"/erasures", RIGHT_ADMIN, ERASURE_BYTES_MAX, .act_as = erasure_api_apply},
    {"/event", RIGHT_PUBLISH, SIZE_MAX, .act = publish},
    {"/event", RIGHT_HISTORY, 0, .act = history_open},
    {"/event/can", RIGHT_NONE, 0, .act = auth_api_can},
    {"/event/erasure", RIGHT_ERASE, 0, .act = erasure_api_status},
    {"/event/presence", RIGHT_PRESENCE, 0, .act = presence_api},
    {"/event/realtime", RIGHT_CONNECT, 0, .act = realtime},
    {"/event/recheck",
     RIGHT_RECHECK,
     SHORT_BODY_BYTES_MAX,
     .act = recheck_api_post},
    {"/event/stream", RIGHT_SUBSCRIBE, 0, .act = event_stream_open},
    {"/event/stream.js", RIGHT_NONE, 0, .act = public_file},
    {"/event/token", RIGHT_ANY, SHORT_BODY_BYTES_MAX, .act_as = http_token},
    {"/explain", RIGHT_MONITOR, 0, .act_as = explain_api},
    {"/healthz", RIGHT_NONE, 0, .act = http_admin_ready},
    {"/livez", RIGHT_NONE, 0, .act = http_admin_live},
    {"/metrics", RIGHT_MONITOR, 0, .act = http_admin_metrics},
    {"/readyz", RIGHT_NONE, 0, .act = http_admin_ready},
    {"/readyz/publish", RIGHT_NONE, 0, .act = http_admin_publishes},
    {"/session", RIGHT_MONITOR, 0, .act_as = auth_api_session},
    {"/revocations", RIGHT_ADMIN, 0, .act = auth_api_list},
    {"/revocations", RIGHT_ADMIN, 2 * JWT_BYTES_MAX, .act_as = auth_api_revoke},
    {"/sinks", RIGHT_MONITOR, 0, .act_as = sink_api_list},
    {"/sinks",
     RIGHT_MONITOR,
     SINK_DEFINITION_BYTES_MAX,
     .act_as = sink_api_act},
    {"/sinks/attempts", RIGHT_MONITOR, 0, .act_as = sink_history_get},
    {"/asyncapi.yaml", RIGHT_NONE, 0, .act = public_file},
    {"/openapi.yaml", RIGHT_NONE, 0, .act = public_file},
};

static const struct http_route *find_route(const struct client *c, bool post)
{
    struct bytes path = client_path(c);

    /* Unrolled, each comparison is with a constant and needs no call. */
#pragma GCC unroll 64
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        const struct http_route *r = &routes[i];

        if ((r->body_bytes_max > 0) == post &&
            bytes_equal_text(path, r->path)) {
            return c->api == 0 || r->right == RIGHT_NONE ||
                           bytes_starts_with(path, bytes_text("/event"))
                       ? r
                       : NULL;
        }
    }
    return NULL;
}

/* Without an identifier, any member of a body may be meant to select events. */
static enum problem delete_events(struct client *c, struct moment now)
{
    const struct destructive_rules rules = {
        .members = {"reason"},
        .strict =
            !bytes_contain_text(http_request_query(c->request), "identifier=")};

    return destructive_refuse(c, &rules) ? PROBLEM_NONE
                                         : erasure_api_erase(c, now);
}

/* The only route for DELETE. */
static const struct http_route erase = {
    "/event", RIGHT_ERASE, 0, .act = delete_events};

const struct http_route *http_route_find(const struct client *c)
{
    static const struct http_route control[] = {
        {NULL, RIGHT_ADMIN, 0, .act_as = control_api},
        {NULL, RIGHT_ADMIN, SIZE_MAX, .act_as = control_api},
    };
    enum http_request_method method = http_request_method(c->request);
    bool post = method == HTTP_REQUEST_POST;

    if (c->controls) {
        return &control[post];
    }
    if (method == HTTP_REQUEST_DELETE &&
        bytes_equal_text(client_path(c), erase.path)) {
        return &erase;
    }
    return post || method == HTTP_REQUEST_GET || method == HTTP_REQUEST_HEAD
               ? find_route(c, post)
               : NULL;
}

const char *http_route_methods(const struct client *c)
{
    struct bytes path = http_request_path(c->request);
    bool get = find_route(c, false) != NULL;
    bool post = find_route(c, true) != NULL;

    if (bytes_equal_text(client_path(c), erase.path) ||
        bytes_equal_text(path, "*")) {
        return "GET, HEAD, POST, DELETE, OPTIONS";
    }
    if (get && post) {
        return "GET, HEAD, POST, OPTIONS";
    }
    if (post) {
        return "POST, OPTIONS";
    }
    return get || console_has(c) ? "GET, HEAD, OPTIONS" : NULL;
}
