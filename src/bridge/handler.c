/* SPDX-License-Identifier: Apache-2.0 */
/* `weir handler test`: code in a worker as a node would have it, without one.
 */
#include "src/node/control/handler.h"
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "base/why.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/bridge/invocation.h"
#include "proto/bridge/worker_frame.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/args/commands.h"
#include "src/args/options.h"
#include "src/args/say.h"
#include "src/io/backend/worker.h"
#include "src/io/os/file.h"
#include "src/node/control/call.h"
#include "src/settings/settings.h"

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
    .summary = "Run the handler in FILE and print its result. Console output "
               "and run time go to standard error. Each EVENT is JSON or the "
               "name of a JSON file. It is an event payload or, if it has an "
               "events or info member, the contents of ctx. Without EVENT or "
               "--subscribe, the code is only validated.",
    .entries = entries,
    .entry_count = sizeof(entries) / sizeof(entries[0]),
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

static bool is_context(struct bytes json)
{
    return json_value_type(json_value_find(json, "events")) ==
               JSON_ARRAY_BEGIN ||
           json_value_given(
               json_value_find(json_value_find(json, "info"), "channel"));
}

/* Of two members with one name, the later holds. */
static void add_member(struct buffer *object,
                       struct bytes name,
                       struct bytes value)
{
    object->len--;
    buffer_text(object, ",\"");
    buffer_append(object, name);
    buffer_text(object, "\":");
    buffer_append(object, value);
    buffer_u8(object, '}');
}

static int make_invocation(const struct options *o,
                           struct buffer *out,
                           struct why *why)
{
    const struct invocation_caller caller = {.address = "127.0.0.1",
                                             .key_id = "test"};
    const char *channel = options_value(o, "channel");
    bool publish = !options_has(o, "subscribe");
    CLEANUP(buffer_done) struct buffer json;
    struct channel_name name;
    struct json_token member;
    struct bytes value;
    struct json j;
    int rc = 0;

    buffer_init(&json, CALL_ANSWER_BYTES_MAX);
    if (channel_name_parse_pattern(
            bytes_text(channel != NULL ? channel : "/default/test"), &name) !=
        0) {
        return why_set(why, RC_MALFORMED, "--channel: invalid channel name");
    }
    invocation_begin(out, &caller, &name, publish);
    for (size_t i = 1; rc == 0 && i < o->operand_count; i++) {
        rc = read_json(o->operands[i], &json, why);
        if (publish && !is_context(buffer_view(&json))) {
            invocation_event(
                out, (uint8_t[16]){[15] = (uint8_t)i}, buffer_view(&json));
        }
    }
    invocation_end(out, publish);
    if (is_context(buffer_view(&json)) &&
        json_value_open(&j, buffer_view(&json), JSON_OBJECT_BEGIN)) {
        while (json_value_member(&j, &member, &value)) {
            add_member(out, member.raw, value);
        }
    }
    if (rc == 0 && options_has(o, "result")) {
        rc = read_json(options_value(o, "result"), &json, why);
        add_member(out, bytes_text("pretended"), buffer_view(&json));
    }
    return rc == 0 && out->overflowed
               ? why_set(why, RC_TOO_LARGE, "the events are too large")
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
    CLEANUP(buffer_done) struct buffer text;
    uint64_t begin_ns;
    int rc;

    buffer_init(&text, WORKER_FRAME_BYTES_MAX);
    if (o->operand_count == 1 && !options_has(o, "subscribe")) {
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
        say_json(stdout, buffer_view(&text));
        printf("\n");
    }
    return rc;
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
