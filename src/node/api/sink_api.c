/* SPDX-License-Identifier: Apache-2.0 */
/* What has changed a sink stands in the audit log, without its definition. */
#include "src/node/api/sink_api.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "proto/appsync/problem.h"
#include "proto/http/http_request.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/api/control_api.h"
#include "src/node/client/audit.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/errand.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/call.h"
#include "src/node/config/sink_options.h"
#include "src/node/http/destructive.h"
#include "src/node/http/http_answer.h"
#include "src/node/sink/sink_admin.h"
#include "src/node/sink/sink_call.h"
#include "src/node/sink/sink_record.h"
#include "src/node/sink/sink_status.h"

#include <inttypes.h>
#include <string.h>

enum problem sink_api_list(struct client *client,
                           struct moment now,
                           const struct grant *grant)
{
    struct buffer *text = &client->shard->text;

    buffer_clear(text);
    sink_status_print(client->shard, NULL, grant->admin, text);
    return http_answer_json(client, now, buffer_view(text));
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

/* The action "test" of POST /sinks: this node sends one sample event as the
 * sink would, and reports the result. No record of the sink changes.
 * The report omits the response's headers and body: permission to manage sinks
 * is not permission to read whatever the node can reach. */

/* Tests count as control calls, and leave room for the others. */
#define CALLS_MAX 16

#define SAMPLE_CONTENT "{\"weir_test\":true}"
#define SAMPLE_SEGMENT "test"

struct test_errand {
    struct errand errand;
    struct call *call;
    uint64_t started_ms;
};

static void on_close(struct client *client)
{
    struct test_errand *e = errand_of(client);

    control_api_abandon(client, e->call);
    errand_end(client);
}

static void on_result(void *client, const struct call *call)
{
    struct client *c = client;
    struct shard *shard = c->shard;
    const struct test_errand *e = errand_of(c);
    char reason[CALL_FAILURE_BYTES_MAX] = "";
    bool delivered = call_invoked(call, reason);

    buffer_clear(&shard->text);
    buffer_u8(&shard->text, '{');
    json_edit_flag(&shard->text, "delivered", delivered);
    json_edit_number(&shard->text, "status", (uint64_t)call->status);
    json_edit_number(
        &shard->text, "time_ms", shard->now.mono_ms - e->started_ms);
    json_edit_hex(&shard->text, "node", shard->options.node);
    json_edit_text(&shard->text, "reason", reason);
    buffer_u8(&shard->text, '}');
    shard->control_calls--;
    errand_end(c);
    if (c->state == CLIENT_HTTP_WAITING) {
        http_answer_finish(
            c, shard->now, PROBLEM_NONE, NULL, buffer_view(&shard->text));
        client_resume(c);
    }
}

/* On the sink's first channel, with an identifier that no other event has. */
static struct event *new_sample(const struct shard *shard,
                                const struct sink_options *o)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    CLEANUP(buffer_done)
    struct buffer channel = {.cap = 2 * sizeof(patterns[0])};
    const uint64_t unique[] = {shard->now.mono_ms, shard->control_calls};
    struct event *event;

    sink_options_patterns(o, patterns);
    buffer_append(&channel, channel_name_view(&patterns[0]));
    if (bytes_ends_with(buffer_view(&channel), bytes_text("*"))) {
        channel.len--;
        buffer_text(&channel, SAMPLE_SEGMENT);
    }
    event = event_new(buffer_view(&channel), bytes_text(SAMPLE_CONTENT));
    event->origin = event_origin_new(
        hash_seeded(bytes_of(unique, sizeof(unique)), shard->options.seed));
    event->sequence = event_sequence_next(0, shard->now.wall_ms);
    return event;
}

/* The backend has its own name, so the sample waits behind no delivery. */
static void send_sample(struct client *client,
                        const struct sink_record *record,
                        const struct sink_options *o)
{
    struct shard *shard = client->shard;
    struct backend *backend = backend_new(o->name, "test", &o->backend);
    struct test_errand *e = errand_begin(client, sizeof(*e), on_close);
    struct event *sample = new_sample(shard, o);
    const struct event *events[] = {sample};

    shard->control_calls++;
    e->started_ms = shard->now.mono_ms;
    e->call = call_new(&shard->calls, backend, on_result, client);
    sink_call_fill(record, o->format, events, 1, e->call);
    event_unref(sample);
    backend_unref(backend);
    http_answer_later(client);
}

/* With PROBLEM_NONE the client gets its response later. `name` may be NULL. */
static enum problem sink_test_api(struct client *client, const char *name)
{
    struct sink_options o = {0};
    struct sink_record record = {.shard = client->shard};
    const struct config_sink *config;

    if (name == NULL || sink_options_name(&o, bytes_text(name), NULL) != 0) {
        return PROBLEM_SINK_MALFORMED;
    }
    memcpy(record.name, o.name, sizeof(o.name));
    config = sink_record_config(&record);
    if (config == NULL) {
        return PROBLEM_SINK_UNKNOWN;
    }
    if (config->error != NULL) {
        return PROBLEM_SINK_MALFORMED;
    }
    if (client->shard->control_calls >= CALLS_MAX || client->shard->draining) {
        return PROBLEM_BUSY;
    }
    send_sample(client, &record, &config->options);
    return PROBLEM_NONE;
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
