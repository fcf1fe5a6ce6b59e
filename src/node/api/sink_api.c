/* SPDX-License-Identifier: Apache-2.0 */
/* What has changed a sink stands in the audit log, without its definition. */
#include "src/node/api/sink_api.h"

#include "base/cleanup.h"
#include "proto/http/http_request.h"
#include "proto/json/json_value.h"
#include "src/node/api/control_api.h"
#include "src/node/api/sink_test_api.h"
#include "src/node/client/audit.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/destructive.h"
#include "src/node/http/http_answer.h"
#include "src/node/sink/sink_admin.h"
#include "src/node/sink/sink_status.h"

#include <string.h>

enum problem sink_api_list(struct client *client,
                           struct moment now,
                           const struct grant *grant)
{
    struct buffer *text = &client->shard->text;

    buffer_clear(text);
    sink_status_print(client->shard, NULL, grant->admin, text);
    http_answer(client, now, 200, "application/json", buffer_view(text));
    return PROBLEM_NONE;
}

/* A monitor gets the same refusal, and log line, as at any admin route. */
static enum problem refuse(struct client *client)
{
    struct authorization auth;
    enum problem problem = authorize(client, RIGHT_ADMIN, NULL, &auth);

    return problem != PROBLEM_NONE ? problem : PROBLEM_ACCESS_DENIED;
}

/* False: the request may go on. Otherwise it has its response. */
static bool refuse_ignored(struct client *client, struct bytes body)
{
    static const struct destructive_rules sink = {
        .members = {"action", "name"},
        .unsupported =
            {"identifier", "id", "ids", "event", "channel", "parked"},
    };
    static const struct destructive_rules one_event = {
        .members = {"action", "name", "identifier", "all"},
    };
    static const struct destructive_rules any_event = {
        .members = {"action", "name", "identifier", "all"},
        .unsupported = {"id",
                        "ids",
                        "event",
                        "channel",
                        "after",
                        "before",
                        "limit",
                        "seconds",
                        "time_ms"},
    };
    struct bytes action = json_value_find(body, "action");
    bool named = json_value_find(body, "identifier").len > 0;

    if (json_value_is(action, "remove")) {
        return destructive_refuse(client, &sink);
    }
    return (json_value_is(action, "drop") || json_value_is(action, "skip") ||
            json_value_is(action, "retry")) &&
           destructive_refuse(client, named ? &one_event : &any_event);
}

enum problem sink_api_act(struct client *client,
                          struct moment now,
                          const struct grant *grant)
{
    struct shard *shard = client->shard;
    struct bytes body = http_request_body(client->request);
    AUTO_FREE char *action = json_value_string(json_value_find(body, "action"));
    AUTO_FREE char *name = json_value_string(json_value_find(body, "name"));
    const struct audit_entry entry = {.kind = AUDIT_ADMINISTERED,
                                      .operation = action,
                                      .grant = grant,
                                      .target = name};
    struct problem_words words = {0};
    enum problem problem;
    bool reads = sink_admin_reads(body);

    if (!reads && !grant->admin) {
        return refuse(client);
    }
    if (refuse_ignored(client, body)) {
        return PROBLEM_NONE;
    }
    if (!reads && control_api_is_full(client)) {
        return PROBLEM_BUSY;
    }
    if (action != NULL && strcmp(action, "test") == 0 && json_valid(body)) {
        problem = sink_test_api(client, name);
        if (problem == PROBLEM_NONE) {
            audit(client, &entry);
        }
        return problem;
    }
    buffer_clear(&shard->text);
    problem = sink_admin(shard, body, grant->admin, &shard->text, &words);
    if (problem != PROBLEM_NONE || reads) {
        http_answer_finish(
            client, now, problem, &words, buffer_view(&shard->text));
    } else {
        audit(client, &entry);
        control_api_acknowledge(client, buffer_view(&shard->text));
    }
    return PROBLEM_NONE;
}
