/* SPDX-License-Identifier: Apache-2.0 */
/* `weir sink`: each of its commands is the action of that name of POST /sinks.
 */
#include "base/alloc.h"
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/input/duration.h"
#include "base/larger.h"
#include "base/rc.h"
#include "base/text.h"
#include "base/texts.h"
#include "base/why.h"
#include "proto/appsync/replay_request.h"
#include "proto/bridge/signature.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/sink/sink_print.h"
#include "src/cli/sink/sink_show.h"
#include "src/config/load/settings_load.h"
#include "src/config/settings/settings_find.h"
#include "src/config/settings/settings_table.h"
#include "src/config/settings/settings_value.h"
#include "src/node/config/sink_options.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PROBE_MS 5000

/* Begin a request about the sink that the operands name. */
static struct buffer begin(const struct options *o)
{
    struct buffer request;

    buffer_init(&request, SINK_DEFINITION_BYTES_MAX);
    buffer_printf(&request,
                  "{\"action\":\"%s\",\"name\":",
                  strrchr(o->command->name, ' ') + 1);
    json_value_quote(bytes_text(o->operands[1]), &request);
    return request;
}

static int ask(const struct options *o,
               struct buffer *request,
               struct buffer *ret)
{
    buffer_u8(request, '}');
    return endpoint_ask(o, o->operands[0], "/sinks", buffer_view(request), ret);
}

/* Ask, and say in a word what has been done. */
static int tell(const struct options *o,
                struct buffer *request,
                const char *done)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    int status = ask(o, request, &answer);
    uint64_t count;

    if (status == 0 &&
        text_decimal(json_value_find(buffer_view(&answer), "count"), &count)) {
        printf("%s: %" PRIu64 " %s\n", o->operands[1], count, done);
    } else if (status == 0) {
        printf("%s: %s\n", o->operands[1], done);
    }
    return status;
}

static int run_ls(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    int status =
        endpoint_ask(o, o->operands[0], "/sinks", bytes_of(NULL, 0), &answer);

    if (status == 0 && options_has(o, "json")) {
        say_json(stdout, buffer_view(&answer));
        printf("\n");
    } else if (status == 0) {
        sink_print_table(buffer_view(&answer));
    }
    return status;
}

static int read_sink(const struct options *o,
                     struct sink_options *sink,
                     struct why *why)
{
    const char *text;
    int rc = sink_options_name(sink, bytes_text(o->operands[1]), why);

    settings_value_begin(&settings_titled_sink, sink);
    for (size_t i = 0; (text = options_value_at(o, "channel", i)) != NULL;
         i++) {
        texts_add(&sink->channels, bytes_text(text));
    }
    if (options_has(o, "to")) {
        sink->backend.url = alloc_text(options_value(o, "to"));
    }
    if (options_has(o, "engine")) {
        sink->backend.engine = alloc_text(options_value(o, "engine"));
    }
    if (options_has(o, "topic")) {
        sink->backend.topic = alloc_text(options_value(o, "topic"));
    }
    for (size_t i = 0;
         rc == 0 && (text = options_value_at(o, "set", i)) != NULL;
         i++) {
        rc = settings_find_set(&settings_titled_sink, sink, text, NULL, why);
    }
    if (rc == 0 &&
        (sink->channels.count == 0 ||
         (sink->backend.url == NULL && sink->backend.engine == NULL &&
          sink->backend.topic == NULL))) {
        rc =
            why_set(why, RC_MALFORMED, "missing --channel PATTERN or --to URL");
    }
    return rc;
}

static int run_add(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer request = begin(o);
    CLEANUP(sink_options_done) struct sink_options sink = {0};
    struct why why;

    buffer_printf(&request,
                  ",\"replace\":%s,\"definition\":",
                  options_has(o, "replace") ? "true" : "false");
    if (read_sink(o, &sink, &why) != 0 ||
        settings_load_sink(&sink, &request, &why) != 0) {
        return options_complain(o->command, "%s", why.text);
    }
    for (size_t i = 0; i < sink.backend.secrets.count; i++) {
        const char *warning =
            signature_secret_warning(bytes_text(sink.backend.secrets.items[i]),
                                     sink.backend.single_signature);

        if (warning != NULL) {
            say_line(
                o->command->name, "warning: secret %zu %s", i + 1, warning);
        }
    }
    return tell(o, &request, "added");
}

static int run_plain(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer request = begin(o);

    return tell(o,
                &request,
                o->command == &sink_remove_command  ? "removed"
                : o->command == &sink_pause_command ? "paused"
                                                    : "resumed");
}

/* A duration goes by the node's clock, which older nodes understand too. */
static bool add_time(struct bytes text, struct buffer *request)
{
    uint64_t ms;

    if (text_time_parse(text, &ms)) {
        buffer_printf(request, ",\"time_ms\":%" PRIu64, ms);
    } else if (duration_parse(text, &ms) && ms > 0) {
        buffer_printf(
            request,
            ",\"seconds\":%" PRIu64,
            (uint64_t)smaller((ms - 1) / 1000 + 1, REPLAY_SECONDS_MAX));
    } else {
        return false;
    }
    return true;
}

/* Such a node's refusal does not name the cause. */
static void explain_older_node(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer response = {0};
    CLEANUP(buffer_done) struct buffer failure = {0};

    if (endpoint_ask_again("/session", PROBE_MS, &response, &failure) == 404) {
        say_line(o->command->name,
                 "the node runs an older release, which accepts no absolute "
                 "time: give a duration, such as --to 15min");
    }
}

static int run_rewind(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer request = begin(o);
    CLEANUP(buffer_done) struct buffer answer = {0};
    const char *to = options_value(o, "to");
    uint64_t seconds = 0;
    uint64_t time_ms;
    int status;

    if (!option_number(o, "seconds", 1, REPLAY_SECONDS_MAX, &seconds)) {
        return OPTIONS_EXIT_USAGE;
    }
    if ((seconds > 0) == (to != NULL)) {
        return options_complain(o->command,
                                "give either --to TIME or --seconds N");
    }
    if (to == NULL) {
        buffer_printf(&request, ",\"seconds\":%" PRIu64, seconds);
    } else if (!add_time(bytes_text(to), &request)) {
        return options_complain(o->command,
                                "--to: expected a time such as "
                                "2026-01-31T12:00:00Z, or a duration such as "
                                "90s, 15min or 2h");
    }
    status = ask(o, &request, &answer);
    if (status == 0) {
        sink_print_rewind(o->operands[1], buffer_view(&answer));
    } else if (status == 1 && to != NULL &&
               text_time_parse(bytes_text(to), &time_ms)) {
        explain_older_node(o);
    }
    return status;
}

static int run_parked(const struct options *o)
{
    char after[TEXT_UUID_LEN + 1] = "";

    for (;;) {
        CLEANUP(buffer_done) struct buffer request = begin(o);
        CLEANUP(buffer_done) struct buffer answer = {0};
        int status;

        buffer_text(&request, ",\"after\":");
        json_value_quote(bytes_text(after), &request);
        status = ask(o, &request, &answer);
        if (status != 0 || !sink_print_parked(buffer_view(&answer), after)) {
            return status;
        }
    }
}

static int run_mark(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer request = begin(o);
    bool skips = o->command == &sink_skip_command;

    if (options_has(o, "all") ? options_has(o, "id")
                              : !options_has(o, "id") && !skips) {
        return options_complain(o->command,
                                "give either --id IDENTIFIER or --all");
    }
    if (options_has(o, "all")) {
        buffer_text(&request, ",\"all\":true");
    } else if (options_has(o, "id")) {
        buffer_text(&request, ",\"identifier\":");
        json_value_quote(bytes_text(options_value(o, "id")), &request);
    }
    return tell(o,
                &request,
                skips                              ? "to be parked"
                : o->command == &sink_drop_command ? "dropped"
                                                   : "to be tried again");
}

static void print_result(const char *name, struct bytes result, bool delivered)
{
    AUTO_FREE char *reason =
        json_value_string(json_value_find(result, "reason"));
    uint64_t status = 0;
    uint64_t time_ms = 0;

    (void)text_decimal(json_value_find(result, "status"), &status);
    (void)text_decimal(json_value_find(result, "time_ms"), &time_ms);
    printf("%s: %s", name, delivered ? "delivered" : "failed");
    if (delivered) {
        printf(" with status %" PRIu64, status);
    }
    printf(" after %" PRIu64 " ms", time_ms);
    if (!delivered && reason != NULL) {
        printf(": ");
        say_text(stdout, bytes_text(reason));
    }
}

static int run_test(const struct options *o)
{
    struct endpoint_arguments node = endpoint_arguments(o, o->operands[0]);
    CLEANUP(buffer_done) struct buffer request = begin(o);
    CLEANUP(buffer_done) struct buffer result = {0};
    bool delivered;
    int status;

    /* The node responds only when the sink's request has ended. */
    node.timeout_ms = BACKEND_TIMEOUT_MS_MAX + 10000;
    buffer_u8(&request, '}');
    status = endpoint_ask_as(
        o->command, &node, "/sinks", buffer_view(&request), &result);
    if (status != 0) {
        return status;
    }
    delivered =
        json_value_true(json_value_find(buffer_view(&result), "delivered"));
    if (options_has(o, "json")) {
        say_json(stdout, buffer_view(&result));
    } else {
        print_result(o->operands[1], buffer_view(&result), delivered);
    }
    printf("\n");
    return delivered ? 0 : 1;
}

static const struct options_entry plain_entries[] = {ENDPOINT_OPTIONS};

static const struct options_entry show_entries[] = {
    ENDPOINT_OPTIONS,
    {"json", NULL, "Print JSON.", false},
};

static const struct options_entry detail_entries[] = {
    ENDPOINT_OPTIONS,
    {"json", NULL, "Print JSON.", false},
    {"limit", "N", "Fetch at most N attempts (default 1000).", false},
    {"after", "NEXT", "Continue the attempts that --limit ended.", false},
};

static const struct options_entry add_entries[] = {
    ENDPOINT_OPTIONS,
    {"channel",
     "PATTERN",
     "Channel or pattern to deliver. May be repeated.",
     true},
    {"to", "URL", "URL to deliver events to.", false},
    {"engine", "NAME", "Engine to write events to, instead of a URL.", false},
    {"topic", "NAME", "Topic, stream or table of that engine.", false},
    {"set",
     "NAME=VALUE",
     "Set a sink setting; see weir.conf(5). May be repeated.",
     true},
    {"replace",
     NULL,
     "Replace an existing sink of this name and keep its position.",
     false},
};

static const struct options_entry rewind_entries[] = {
    ENDPOINT_OPTIONS,
    {"to",
     "TIME",
     "Time to rewind to, such as 2026-01-31T12:00:00Z, or how long ago, such "
     "as 15min.",
     false},
    {"seconds", "N", "Number of seconds before now to rewind to.", false},
};

static const struct options_entry mark_entries[] = {
    ENDPOINT_OPTIONS,
    {"id",
     "IDENTIFIER",
     "Select the parked event with this identifier.",
     false},
    {"all", NULL, "Select all parked events.", false},
};

static const struct options_entry skip_entries[] = {
    ENDPOINT_OPTIONS,
    {"id",
     "IDENTIFIER",
     "Skip the blocking event with this identifier.",
     false},
    {"all", NULL, "Skip the blocking event of every channel.", false},
};

const struct command sink_command = {
    .name = "weir sink",
    .brief = "Manage sinks (webhooks).",
    .summary = "A sink delivers the events of selected channels to a URL or an "
               "engine, in "
               "order and at least once. These commands work at any node and "
               "require an admin key. A monitor key is enough for ls, show and "
               "parked, without payloads and response bodies.",
    .details = "Examples:\n"
               "  weir sink add billing --channel '/orders/*' "
               "--to https://billing.example/hook\n"
               "  weir sink ls\n"
               "  weir sink rewind billing --to 15min\n",
};

#define ACTION(word, count, table, function, sentence, more) \
    const struct command sink_##word##_command = {           \
        .name = "weir sink " #word,                          \
        .brief = sentence,                                   \
        .summary = sentence more,                            \
        .operands = count == 1 ? "[URL]" : "[URL] NAME",     \
        .operands_min = count,                               \
        .operands_max = count,                               \
        .url_operand = 1,                                    \
        .entries = table,                                    \
        .entry_count = sizeof(table) / sizeof(table[0]),     \
        .run = function,                                     \
    }

ACTION(ls, 1, show_entries, run_ls, "List sinks and their status.", "");
ACTION(show,
       2,
       detail_entries,
       sink_show_run,
       "Show the details of a sink.",
       " These include its oldest parked events, and each node's latest "
       "attempts with the start of the response body.");
ACTION(add,
       2,
       add_entries,
       run_add,
       "Add a sink to the cluster.",
       " It delivers events published from now on.");
ACTION(test,
       2,
       show_entries,
       run_test,
       "Send a sample event to a sink's endpoint.",
       " The node sends one request as the sink would, and the sink's position "
       "does not change. The exit status is 1 unless the response is a 2xx.");
ACTION(remove,
       2,
       plain_entries,
       run_plain,
       "Remove a sink.",
       " This also deletes its cursor and its parked events.");
ACTION(pause,
       2,
       plain_entries,
       run_plain,
       "Pause delivery.",
       " Events stay in the log until their retention ends.");
ACTION(resume,
       2,
       plain_entries,
       run_plain,
       "Resume a paused sink.",
       " This also ends a wait for a retry or for Retry-After.");
ACTION(rewind,
       2,
       rewind_entries,
       run_rewind,
       "Redeliver recent events.",
       " A sink that is already further behind does not move. If the log no "
       "longer reaches that far, the sink starts at the oldest retained event, "
       "and the command says so.");
ACTION(skip,
       2,
       skip_entries,
       run_mark,
       "Park an event that blocks its channel.",
       " weir sink show lists these events. The default is the oldest.");
ACTION(parked,
       2,
       plain_entries,
       run_parked,
       "List parked (dead-letter) events.",
       " Prints one line of JSON for each event that the endpoint rejected, "
       "with the time and the reason.");
ACTION(retry,
       2,
       mark_entries,
       run_mark,
       "Retry parked events.",
       " They stay parked until the endpoint accepts them.");
ACTION(drop, 2, mark_entries, run_mark, "Discard parked events.", "");
