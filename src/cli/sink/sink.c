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
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/inspect/fetch.h"
#include "src/cli/inspect/table.h"
#include "src/cli/sink/sink_print.h"
#include "src/config/load/settings_load.h"
#include "src/config/settings/settings_find.h"
#include "src/config/settings/settings_table.h"
#include "src/config/settings/settings_value.h"
#include "src/node/config/sink_options.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Begin a request about the sink that the operands name. */
static struct buffer begin(const struct options *o)
{
    struct buffer request = {.cap = SINK_DEFINITION_BYTES_MAX};

    buffer_u8(&request, '{');
    json_edit_text(&request, "action", strrchr(o->command->name, ' ') + 1);
    json_edit_text(&request, "name", o->operands[0]);
    return request;
}

static int ask(const struct options *o,
               struct buffer *request,
               struct buffer *ret)
{
    buffer_u8(request, '}');
    return endpoint_ask(o, "/sinks", buffer_view(request), ret);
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
        printf("%s: %" PRIu64 " %s\n", o->operands[0], count, done);
    } else if (status == 0) {
        printf("%s: %s\n", o->operands[0], done);
    }
    return status;
}

static int run_ls(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    int status = endpoint_ask(o, "/sinks", bytes_of(NULL, 0), &answer);

    if (status == 0 && options_has(o, "json")) {
        say_json_line(buffer_view(&answer));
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
    int rc = sink_options_name(sink, bytes_text(o->operands[0]), why);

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

    json_edit_flag(&request, "replace", options_has(o, "replace"));
    json_edit_name(&request, bytes_text("definition"));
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

/* A duration goes by the node's clock. */
static bool add_time(struct bytes text, struct buffer *request)
{
    uint64_t ms;

    if (text_time_parse(text, &ms)) {
        json_edit_number(request, "time_ms", ms);
    } else if (duration_parse(text, &ms) && ms > 0) {
        json_edit_number(request,
                         "seconds",
                         smaller((ms - 1) / 1000 + 1, REPLAY_SECONDS_MAX));
    } else {
        return false;
    }
    return true;
}

static int run_rewind(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer request = begin(o);
    CLEANUP(buffer_done) struct buffer answer = {0};
    const char *to = options_value(o, "to");
    uint64_t seconds = 0;
    int status;

    if (!option_number(o, "seconds", 1, REPLAY_SECONDS_MAX, &seconds)) {
        return OPTIONS_EXIT_USAGE;
    }
    if ((seconds > 0) == (to != NULL)) {
        return options_complain(o->command,
                                "give either --to TIME or --seconds N");
    }
    if (to == NULL) {
        json_edit_number(&request, "seconds", seconds);
    } else if (!add_time(bytes_text(to), &request)) {
        return options_complain(o->command,
                                "--to: expected a time such as "
                                "2026-01-31T12:00:00Z, or a duration such as "
                                "90s, 15min or 2h");
    }
    status = ask(o, &request, &answer);
    if (status == 0) {
        sink_print_rewind(o->operands[0], buffer_view(&answer));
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

        json_edit_text(&request, "after", after);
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
        json_edit_text(&request, "identifier", options_value(o, "id"));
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
    uint64_t status = json_value_number_at(result, "status");
    uint64_t time_ms = json_value_number_at(result, "time_ms");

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
    struct endpoint_arguments node = endpoint_arguments(o);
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
        print_result(o->operands[0], buffer_view(&result), delivered);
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
        .operands = count == 0 ? "[URL]" : "[URL] NAME",     \
        .operands_min = count,                               \
        .operands_max = count,                               \
        .url_operand = 1,                                    \
        COMMAND_OPTIONS(table),                              \
        .run = function,                                     \
    }

/* `weir sink show`: a sink's status and definition, its oldest parked events,
 * and its latest attempts on every node.
 * Three requests, whose responses are joined into one object. */

#define PARKED_SHOWN_MAX 10

/* Of each node's successes, and again of its failures. */
#define ATTEMPTS_SHOWN_MAX 5
#define GROUPS_MAX 128

struct shown {
    struct fetch status;
    struct fetch parked;
    struct fetch attempts;
};

static void shown_done(struct shown *s)
{
    fetch_done(&s->status);
    fetch_done(&s->parked);
    fetch_done(&s->attempts);
}

static int act(struct fetch *f, const struct options *o, const char *action)
{
    CLEANUP(buffer_done) struct buffer request = {.cap = 4096};

    fetch_init(f, o, "/sinks");
    buffer_u8(&request, '{');
    json_edit_text(&request, "action", action);
    json_edit_text(&request, "name", o->operands[0]);
    json_edit_number(&request, "limit", PARKED_SHOWN_MAX);
    buffer_u8(&request, '}');
    return fetch_one(f, buffer_view(&request));
}

static struct bytes member(const struct fetch *f, const char *name)
{
    return json_value_find(buffer_view(&f->response), name);
}

static void print_json(const struct shown *s, struct bytes sink)
{
    static const char *const content[] = {"event", "gap", NULL};
    CLEANUP(buffer_done) struct buffer out = {.cap = SIZE_MAX / 4};
    struct bytes event;
    struct json j;

    buffer_text(&out, "{\"sinks\":[{");
    json_edit_others(&out, sink, NULL);
    json_edit_open(&out, "parked_events", '[');
    for (json_value_items(&j, member(&s->parked, "parked"));
         json_value_item(&j, &event);) {
        json_edit_item_object(&out);
        json_edit_others(&out, event, content);
        buffer_u8(&out, '}');
    }
    buffer_u8(&out, ']');
    json_edit_value(&out, "attempts", member(&s->attempts, "items"));
    json_edit_value(
        &out, "attempts_forgotten", member(&s->attempts, "forgotten"));
    buffer_text(&out, "}]");
    json_edit_value(&out, "next", member(&s->attempts, "next"));
    json_edit_value(&out, "responded", member(&s->attempts, "responded"));
    json_edit_value(&out, "missing", member(&s->attempts, "missing"));
    buffer_u8(&out, '}');
    say_json_line(buffer_view(&out));
}

static void add_status(struct table *t, struct bytes item)
{
    struct bytes status = json_value_find(item, "status");

    table_value(t, json_value_number(status) != 0 ? status : bytes_of(NULL, 0));
}

static void add_parked(struct table *t, struct bytes e)
{
    AUTO_FREE char *reason = json_value_string(json_value_find(e, "reason"));
    bool skipped = json_value_true(json_value_find(e, "skipped"));

    table_time(t, json_value_find(e, "time_ms"));
    table_member(t, e, "identifier");
    table_member(t, e, "channel");
    add_status(t, e);
    table_printf(t,
                 "%s%s",
                 skipped ? "skipped by an operator: " : "",
                 reason != NULL ? reason : "");
}

static void print_parked(const struct shown *s, uint64_t total)
{
    static const char *const titles[] = {
        "PARKED AT", "IDENTIFIER", "CHANNEL", ">STATUS", "REASON", NULL};
    struct bytes parked = member(&s->parked, "parked");

    table_end_section(table_of_list(titles, parked, add_parked));
    if (json_value_count(parked) < total) {
        printf("weir sink parked lists all %" PRIu64 ".\n", total);
    }
}

/* The attempts of one node that succeeded, or that did not. */
struct group {
    struct bytes node;
    bool success;
    size_t count;
};

static bool has_room(struct group groups[GROUPS_MAX], struct bytes attempt)
{
    struct bytes node = json_value_find(attempt, "node");
    bool success = json_value_is(json_value_find(attempt, "result"), "success");
    struct group *g = groups;

    while (g < groups + GROUPS_MAX - 1 && g->count > 0 &&
           (g->success != success || !bytes_equal(g->node, node))) {
        g++;
    }
    *g = (struct group){node, success, g->count + 1};
    return g->count <= ATTEMPTS_SHOWN_MAX;
}

static void add_attempt(struct table *t, struct bytes a)
{
    struct bytes body = json_value_find(a, "body");
    CLEANUP(buffer_done) struct buffer text = {.cap = 4096};

    table_time(t, json_value_find(a, "time_ms"));
    table_member(t, a, "node");
    table_member(t, a, "kind");
    table_member(t, a, "events");
    table_member(t, a, "result");
    add_status(t, a);
    table_duration(t, json_value_find(a, "duration_ms"));
    if (json_value_true(json_value_find(a, "erased"))) {
        buffer_text(&text, "(erased)");
    } else if (!json_value_text(body, &text) || text.len == 0) {
        (void)json_value_text(json_value_find(a, "reason"), &text);
    } else if (json_value_true(json_value_find(a, "body_truncated"))) {
        buffer_text(&text, "...");
    }
    table_text(t, bytes_chomp(buffer_view(&text)));
}

static void print_attempts(const struct shown *s)
{
    static const char *const titles[] = {"ATTEMPTED AT",
                                         "NODE",
                                         "KIND",
                                         ">EVENTS",
                                         "RESULT",
                                         ">STATUS",
                                         ">TOOK",
                                         "RESPONSE",
                                         NULL};
    struct group groups[GROUPS_MAX] = {0};
    struct table *t = table_new(titles);
    size_t count = 0;
    size_t listed = 0;
    struct bytes a;
    struct json j;

    for (json_value_items(&j, member(&s->attempts, "items"));
         json_value_item(&j, &a);
         count++) {
        if (has_room(groups, a)) {
            add_attempt(t, a);
            listed++;
        }
    }
    printf("\n");
    table_end(t, "No attempts are recorded.");
    if (listed < count) {
        printf("These are each node's last %d successes and failures; --json "
               "lists all %zu.\n",
               ATTEMPTS_SHOWN_MAX,
               count);
    }
}

/* Returns the exit status. */
static int sink_show_run(const struct options *o)
{
    CLEANUP(shown_done) struct shown s = {0};
    int status = act(&s.status, o, "show");
    struct bytes sink = {0};
    struct json j;
    uint64_t parked;

    if (status != 0) {
        return status;
    }
    json_value_items(&j, member(&s.status, "sinks"));
    (void)json_value_item(&j, &sink);
    parked = json_value_number_at(sink, "parked");

    /* The attempts may have to wait for a frozen node. */
    if (!options_has(o, "json")) {
        sink_print_one(buffer_view(&s.status.response));
        (void)fflush(stdout);
    }
    fetch_init(&s.attempts, o, "/sinks/attempts");
    fetch_parameter(&s.attempts, "name", o->operands[0]);
    status = parked > 0 ? act(&s.parked, o, "parked") : 0;
    status = status != 0 ? status : fetch_list(&s.attempts);
    if (!options_has(o, "json")) {
        if (status == 0) {
            print_parked(&s, parked);
            print_attempts(&s);
            fetch_print_more(&s.attempts);
        }
    } else if (status == 0) {
        print_json(&s, sink);
    } else {
        (void)fetch_print_json(&s.status);
    }
    return status;
}

ACTION(ls, 0, show_entries, run_ls, "List sinks and their status.", "");
ACTION(show,
       1,
       detail_entries,
       sink_show_run,
       "Show the details of a sink.",
       " These include its oldest parked events, and each node's latest "
       "attempts with the start of the response body.");
ACTION(add,
       1,
       add_entries,
       run_add,
       "Add a sink to the cluster.",
       " It delivers events published from now on.");
ACTION(test,
       1,
       show_entries,
       run_test,
       "Send a sample event to a sink's endpoint.",
       " The node sends one request as the sink would, and the sink's position "
       "does not change. The exit status is 1 unless the response is a 2xx.");
ACTION(remove,
       1,
       plain_entries,
       run_plain,
       "Remove a sink.",
       " This also deletes its cursor and its parked events.");
ACTION(pause,
       1,
       plain_entries,
       run_plain,
       "Pause delivery.",
       " Events stay in the log until their retention ends.");
ACTION(resume,
       1,
       plain_entries,
       run_plain,
       "Resume a paused sink.",
       " This also ends a wait for a retry or for Retry-After.");
ACTION(rewind,
       1,
       rewind_entries,
       run_rewind,
       "Redeliver recent events.",
       " A sink that is already further behind does not move. If the log no "
       "longer reaches that far, the sink starts at the oldest retained event, "
       "and the command says so.");
ACTION(skip,
       1,
       skip_entries,
       run_mark,
       "Park an event that blocks its channel.",
       " weir sink show lists these events. The default is the oldest.");
ACTION(parked,
       1,
       plain_entries,
       run_parked,
       "List parked (dead-letter) events.",
       " Prints one line of JSON for each event that the endpoint rejected, "
       "with the time and the reason.");
ACTION(retry,
       1,
       mark_entries,
       run_mark,
       "Retry parked events.",
       " They stay parked until the endpoint accepts them.");
ACTION(drop, 1, mark_entries, run_mark, "Discard parked events.", "");
