/* SPDX-License-Identifier: Apache-2.0 */
/* `weir handler test`: code in a worker as a node would have it, without one.
 */
#include "src/node/config/handler.h"
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "base/why.h"
#include "proto/appsync/channel_error.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/bridge/invocation.h"
#include "proto/bridge/worker_frame.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/config/settings/settings.h"
#include "src/io/backend/worker.h"
#include "src/io/os/clock.h"
#include "src/io/os/file.h"
#include "src/node/common/call.h"

#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

const struct command handler_command = {
    .name = "weir handler",
    .brief = "Test JavaScript handlers locally.",
    .summary = "Handlers run before a publish or subscription is accepted.",
    .details = "Example:\n  weir handler test orders.js '{\"total\":12}'\n",
};

static const struct options_entry entries[] = {
    {"channel",
     "CHANNEL",
     "Channel of the request (default: /default/test).",
     false},
    {"subscribe", NULL, "Run onSubscribe. No EVENT is needed.", false},
    {"identity",
     "JSON",
     "The caller's ctx.identity, such as {\"sub\":\"ada\"} (default: null, as "
     "for an API key).",
     false},
    {"result",
     "JSON",
     "Data source response to pass as ctx.result. Without it, the command "
     "prints the result of request().",
     false},
    {"any-syntax", NULL, "Allow JavaScript syntax that AWS rejects.", false},
};

static int run(const struct options *o);

const struct command handler_test_command = {
    .name = "weir handler test",
    .brief = "Run a handler once and print its result.",
    .operands = "FILE [EVENT...]",
    .operands_min = 1,
    .operands_max = 1 + CLIENT_MSG_EVENTS_MOST,
    .summary =
        "Run the handler in FILE and print its result. Console output "
        "and run time go to standard error. Each EVENT is JSON or the "
        "name of a JSON file. It is an event payload or, if it has an "
        "events array or info.channel, members of ctx. With --subscribe, "
        "it can only be members of ctx, such as identity. Without EVENT "
        "or --subscribe, the code is only validated.",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static int read_json(const char *word, struct buffer *ret, struct why *why)
{
    int rc = 0;

    buffer_clear(ret);
    if (json_valid(bytes_text(word)) || !file_exists(word)) {
        buffer_text(ret, word);
    } else {
        rc = file_read_text(word, ret, why);
    }
    return rc != 0 || json_valid(buffer_view(ret))
               ? rc
               : why_set(why,
                         RC_MALFORMED,
                         "'%s' is neither JSON nor a JSON file",
                         word);
}

/* What the command line says about the request. */
struct trial {
    bool publish;
    struct buffer payloads; /* blobs */
    struct buffer context;  /* len 0: none was given */
};

static void trial_done(struct trial *t)
{
    buffer_done(&t->payloads);
    buffer_done(&t->context);
}

static bool is_context(struct bytes json)
{
    struct bytes events = json_value_find(json, "events");

    return json_value_type(events) == JSON_ARRAY_BEGIN ||
           json_value_given(json_value_at(json, "info.channel")) ||
           (json_value_type(events) == JSON_NULL &&
            json_value_find(json, "identity").len > 0);
}

/* An object with nothing but the members of a subscription's ctx. */
static bool has_only_context(struct bytes json)
{
    static const char *const names[] = {"identity",
                                        "request",
                                        "info",
                                        "events",
                                        "stash",
                                        "result",
                                        "error",
                                        "prev",
                                        "outErrors"};
    struct json_token name;
    struct bytes value;
    struct json j;
    bool known = json_value_open(&j, json, JSON_OBJECT_BEGIN);

    while (known && json_value_member(&j, &name, &value)) {
        known = false;
        for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
            known |= json_equal_text(name, names[i]);
        }
    }
    return known;
}

static int read_operands(const struct options *o,
                         struct trial *t,
                         struct why *why)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = CALL_ANSWER_BYTES_MAX};

    for (size_t i = 1; i < o->operand_count; i++) {
        int rc = read_json(o->operands[i], &json, why);
        struct bytes text = buffer_view(&json);

        if (rc != 0) {
            return rc;
        }
        if (t->publish && !is_context(text)) {
            buffer_blob(&t->payloads, text);
        } else if (!is_context(text) && !has_only_context(text)) {
            return why_set(why,
                           RC_MALFORMED,
                           "EVENT %zu: a subscription has no payload; give "
                           "members of ctx, or use --identity",
                           i);
        } else if (t->context.len > 0) {
            return why_set(why,
                           RC_MALFORMED,
                           "EVENT %zu: only one can give members of ctx",
                           i);
        } else {
            buffer_append(&t->context, text);
        }
    }
    if (json_value_is(json_value_at(buffer_view(&t->context), "info.operation"),
                      "SUBSCRIBE")) {
        t->publish = false;
    }
    return 0;
}

/* Why one of the arguments would have no effect; or NULL. */
static const char *conflict_of(const struct options *o, const struct trial *t)
{
    struct bytes context = buffer_view(&t->context);
    struct bytes events = json_value_find(context, "events");
    struct bytes operation = json_value_at(context, "info.operation");

    if (!t->publish && (t->payloads.len > 0 || json_value_given(events))) {
        return "a subscription has no events";
    }
    if (!t->publish && operation.len > 0 &&
        !json_value_is(operation, "SUBSCRIBE")) {
        return "--subscribe contradicts info.operation";
    }
    if (t->publish && json_value_type(events) == JSON_NULL) {
        return "a ctx with \"events\":null needs --subscribe";
    }
    if (events.len > 0 && t->payloads.len > 0) {
        return "give the events either as payloads or in ctx, not both";
    }
    if (options_has(o, "channel") &&
        json_value_at(context, "info.channel").len > 0) {
        return "give either --channel or info.channel, not both";
    }
    return options_has(o, "identity") &&
                   json_value_given(json_value_find(context, "identity"))
               ? "give either --identity or ctx.identity, not both"
               : NULL;
}

/* Of two members with one name, the later holds. */
static void add_member(struct buffer *object,
                       struct bytes name,
                       struct bytes value)
{
    object->len -= !object->overflowed;
    buffer_text(object, ",\"");
    buffer_append(object, name);
    buffer_text(object, "\":");
    buffer_append(object, value);
    buffer_u8(object, '}');
}

static void add_members(struct buffer *object, struct bytes members)
{
    struct json_token name;
    struct bytes value;
    struct json j;
    bool is_object = json_value_open(&j, members, JSON_OBJECT_BEGIN);

    while (is_object && json_value_member(&j, &name, &value)) {
        add_member(object, name.raw, value);
    }
}

/* What the given info leaves out keeps its default, above all the operation. */
static void add_context(struct buffer *out, struct bytes context)
{
    CLEANUP(buffer_done) struct buffer info = {.cap = out->cap};
    CLEANUP(buffer_done) struct buffer channel = {.cap = out->cap};

    buffer_append(&info, json_value_find(buffer_view(out), "info"));
    buffer_append(&channel, json_value_find(buffer_view(&info), "channel"));
    add_members(&channel, json_value_at(context, "info.channel"));
    add_members(&info, json_value_find(context, "info"));
    add_member(&info, bytes_text("channel"), buffer_view(&channel));
    add_members(out, context);
    add_member(out, bytes_text("info"), buffer_view(&info));
}

static int add_option(const struct options *o,
                      const char *option,
                      const char *member,
                      struct buffer *out,
                      struct why *why)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = CALL_ANSWER_BYTES_MAX};
    int rc;

    if (!options_has(o, option)) {
        return 0;
    }
    rc = read_json(options_value(o, option), &json, why);
    if (rc == 0) {
        add_member(out, bytes_text(member), buffer_view(&json));
    }
    return rc;
}

static int print_request(const struct options *o,
                         const struct trial *t,
                         struct buffer *out,
                         struct why *why)
{
    const struct invocation_caller caller = {.address = "127.0.0.1",
                                             .key_id = "test"};
    AUTO_FREE char *path = json_value_string(
        json_value_at(buffer_view(&t->context), "info.channel.path"));
    const char *channel = path != NULL ? path : options_value(o, "channel");
    struct bytes payloads = buffer_view(&t->payloads);
    struct channel_name name;
    struct bytes payload;

    if (channel_name_parse_pattern(
            bytes_text(channel != NULL ? channel : "/default/test"), &name) !=
        0) {
        char room[CHANNEL_ERROR_BYTES_MAX];

        return why_set(why,
                       RC_MALFORMED,
                       "%s: %s",
                       path != NULL ? "info.channel.path" : "--channel",
                       channel_error(bytes_text(channel), room));
    }
    invocation_begin(out, &caller, &name, t->publish);
    for (uint8_t i = 1; bytes_take_blob(&payloads, &payload); i++) {
        invocation_event(out, (uint8_t[16]){[15] = i}, payload);
    }
    invocation_end(out, t->publish);
    if (t->context.len > 0) {
        add_context(out, buffer_view(&t->context));
    }
    /* A data source without a type accepts every kind of request. */
    add_member(out, bytes_text("source"), bytes_text("{\"table\":\"TABLE\"}"));
    return 0;
}

static int make_invocation(const struct options *o,
                           struct buffer *out,
                           struct why *why)
{
    CLEANUP(trial_done)
    struct trial t = {.publish = !options_has(o, "subscribe"),
                      .payloads.cap = out->cap,
                      .context.cap = out->cap};
    int rc = read_operands(o, &t, why);
    struct bytes identity;

    if (rc == 0 && conflict_of(o, &t) != NULL) {
        rc = why_set(why, RC_MALFORMED, "%s", conflict_of(o, &t));
    }
    rc = rc != 0 ? rc : print_request(o, &t, out, why);
    rc = rc != 0 ? rc : add_option(o, "identity", "identity", out, why);
    rc = rc != 0 ? rc : add_option(o, "result", "pretended", out, why);
    if (rc == 0 && (out->overflowed || t.payloads.overflowed)) {
        return why_set(why, RC_TOO_LARGE, "the events are too large");
    }
    identity = json_value_find(buffer_view(out), "identity");
    return rc == 0 && json_value_given(identity) &&
                   json_value_type(identity) != JSON_OBJECT_BEGIN
               ? why_set(why,
                         RC_MALFORMED,
                         "the identity must be a JSON object or null")
               : rc;
}

static void print_log(struct bytes line)
{
    AUTO_FREE char *text = json_value_string(line);

    say_line("console", "%s", text != NULL ? text : "");
}

static int try_code(const struct options *o,
                    const struct worker *worker,
                    struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = WORKER_FRAME_BYTES_MAX};
    const char *wrong = NULL;
    uint64_t begin_ns;
    uint64_t ms;
    int rc;

    if (o->operand_count == 1 && !options_has(o, "subscribe")) {
        if (options_has(o, "channel") || options_has(o, "identity") ||
            options_has(o, "result")) {
            return why_set(why,
                           RC_MALFORMED,
                           "--channel, --identity and --result need an EVENT "
                           "or --subscribe");
        }
        printf("%s: good\n", o->operands[0]);
        return 0;
    }
    rc = make_invocation(o, &text, why);
    begin_ns = uv_hrtime();
    if (rc == 0) {
        rc = worker_ask(worker,
                        WORKER_FRAME_RUN,
                        buffer_view(&text),
                        print_log,
                        &text,
                        why);
    }
    if (rc == 0) {
        say_line("time", "%.3f ms", (double)(uv_hrtime() - begin_ns) / 1e6);
        say_json_line(buffer_view(&text));
        wrong = invocation_not_before(
            json_value_find(buffer_view(&text), "notBefore"),
            clock_now().wall_ms,
            &ms);
    }
    return wrong != NULL ? why_set(why, RC_MALFORMED, "%s", wrong) : rc;
}

static int run(const struct options *o)
{
    CLEANUP(settings_done) struct settings usual;
    CLEANUP(worker_end) struct worker worker = {0};
    struct worker_code code;
    struct why why;

    settings_init(&usual);
    if (worker_start(&usual.server.backends.workers, &worker, &why) != 0 ||
        worker_load(&worker,
                    "test",
                    o->operands[0],
                    options_has(o, "any-syntax"),
                    &code,
                    &why) != 0) {
        return options_fail(o, &why);
    }
    free(code.text);
    return try_code(o, &worker, &why) != 0 ? options_fail(o, &why) : 0;
}
