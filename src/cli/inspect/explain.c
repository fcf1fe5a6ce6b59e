/* SPDX-License-Identifier: Apache-2.0 */
/* `weir explain`: the node words every verdict, and this only lays them out. */
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/say.h"
#include "src/cli/inspect/fetch.h"
#include "src/cli/inspect/table.h"

#include <inttypes.h>

#define RANGE_LIMIT_DEFAULT 50

/* The options after the first are for a range, up to "json". */
static const struct options_entry entries[] = {
    {"user",
     "USER",
     "Show whether this user was sent the event. Without an identifier or "
     "--channel, search the channels that the user subscribed to.",
     false},
    {"channel", "CHANNEL", "Search this channel or wildcard.", false},
    {"api", "ID", "Search only this API, or \"default\".", false},
    {"since",
     "TIME",
     "Search from TIME, such as 2026-01-31T12:00:00Z, or from that long ago, "
     "such as 15min (default one hour before the end).",
     false},
    {"until", "TIME", "Search up to TIME (default now).", false},
    {"limit", "N", "List at most N events (default 50).", false},
    {"after", "NEXT", "Continue a list that --limit ended.", false},
    FETCH_OPTIONS,
};

static int run(const struct options *o);

const struct command explain_command = {
    .name = "weir explain",
    .brief = "Show what became of an event, or of those in a time range.",
    .operands = "[URL] [IDENTIFIER]",
    .operands_max = 1,
    .url_operand = 1,
    .summary =
        "Show where and when the cluster accepted the event with IDENTIFIER, "
        "which nodes hold it, what a handler did to it, and whether each sink "
        "has delivered it. Without IDENTIFIER, list the events of a channel or "
        "user in a time range, each with its conclusion. Requires a monitor or "
        "admin key.",
    .details =
        "IDENTIFIER is the UUID in the response to a publish. USER is the\n"
        "name that 'weir connections' shows. The first line is the\n"
        "conclusion. The exit status is 0 whatever became of the event.\n"
        "\n"
        "Examples:\n"
        "  weir explain --user ada --since 15min\n"
        "  weir explain --channel '/orders/*' --until "
        "2026-01-31T14:00:00+01:00\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static void add_fact(struct table *t,
                     const char *title,
                     struct bytes object,
                     const char *name)
{
    if (json_value_given(json_value_find(object, name))) {
        table_text(t, bytes_text(title));
        table_member(t, object, name);
    }
}

static void print_event(struct bytes response)
{
    struct table *t = table_new((const char *const[]){"", "", NULL});
    struct bytes event = json_value_find(response, "event");
    struct bytes time = json_value_find(event, "time_ms");

    add_fact(t, "identifier", response, "identifier");
    add_fact(t, "api", event, "api");
    add_fact(t, "channel", event, "channel");
    add_fact(t, "bytes", event, "bytes");
    if (time.len > 0) {
        table_text(t, bytes_text("time"));
        table_time(t, time);
    }
    if (!bytes_equal(json_value_find(event, "message"),
                     json_value_at(response, "conclusion.message"))) {
        add_fact(t, "event", event, "message");
    }
    add_fact(t, "handler", json_value_find(response, "handler"), "message");
    table_end_section(t);
}

static void add_verdict(struct table *t, struct bytes item)
{
    table_member(t, item, "code");
    table_member(t, item, "message");
}

static void add_node(struct table *t, struct bytes node)
{
    table_member(t, node, "node");
    add_verdict(t, node);
}

static void add_sink(struct table *t, struct bytes sink)
{
    table_member(t, sink, "name");
    add_verdict(t, sink);
}

static void add_attempts(struct table *t, struct bytes sink)
{
    struct bytes attempt;
    struct json j;

    json_value_items(&j, json_value_find(sink, "attempts"));
    while (json_value_item(&j, &attempt)) {
        table_member(t, sink, "name");
        table_time(t, json_value_find(attempt, "time_ms"));
        table_member(t, attempt, "result");
        table_member(t, attempt, "status");
        table_member(t, attempt, "reason");
    }
}

/* A row for each matching subscription, or else for the connection. */
static void add_connection(struct table *t, struct bytes connection)
{
    struct bytes subscription;
    struct json j;
    bool more;

    json_value_items(&j, json_value_find(connection, "subscriptions"));
    more = json_value_item(&j, &subscription);
    if (!more) {
        subscription = connection;
    }
    do {
        table_member(t, connection, "id");
        table_member(t, connection, "state");
        table_member(t, subscription, "channel");
        add_verdict(t, subscription);
    } while (more && json_value_item(&j, &subscription));
}

static void print_omitted(struct bytes user)
{
    uint64_t total = json_value_number_at(user, "total");
    uint64_t listed = json_value_count(json_value_find(user, "connections"));

    if (total > listed) {
        printf("These are the most relevant %" PRIu64 " of %" PRIu64
               " connections.\n",
               listed,
               total);
    }
}

static void print(struct bytes response)
{
    static const char *const nodes[] = {"NODE", "VERDICT", "DETAIL", NULL};
    static const char *const sinks[] = {"SINK", "VERDICT", "DETAIL", NULL};
    static const char *const attempts[] = {
        "SINK", "ATTEMPT", "RESULT", ">STATUS", "REASON", NULL};
    static const char *const connections[] = {
        "CONNECTION", "STATE", "SUBSCRIPTION", "VERDICT", "DETAIL", NULL};
    struct table *t = table_new((const char *const[]){"", NULL});
    struct bytes sink_list = json_value_find(response, "sinks");
    struct bytes user = json_value_find(response, "user");

    table_value(t, json_value_at(response, "conclusion.message"));
    table_end(t, NULL);
    print_event(response);
    table_end_section(
        table_of_list(nodes, json_value_find(response, "nodes"), add_node));
    table_end_section(table_of_list(sinks, sink_list, add_sink));
    table_end_section(table_of_list(attempts, sink_list, add_attempts));
    table_end_section(table_of_list(
        connections, json_value_find(user, "connections"), add_connection));
    print_omitted(user);
}

static void print_range(const struct fetch *f)
{
    static const char *const titles[] = {
        "TIME", "IDENTIFIER", "CHANNEL", "VERDICT", "DETAIL", NULL};
    struct bytes response = buffer_view(&f->response);
    struct table *t = table_new(titles);
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(response, "items"));
    while (json_value_item(&j, &item)) {
        table_time(t, json_value_at(item, "event.time_ms"));
        table_member(t, item, "identifier");
        table_value(t, json_value_at(item, "event.channel"));
        add_verdict(t, json_value_find(item, "conclusion"));
    }
    table_end(t, "No matching event was found in this time range.");
    fetch_print_more(f);
    json_value_items(&j, json_value_find(response, "warnings"));
    while (json_value_item(&j, &item)) {
        AUTO_FREE char *warning = json_value_string(item);

        say_line(f->options->command->name,
                 "warning: %s",
                 warning != NULL ? warning : "?");
    }
}

static int run_range(struct fetch *f)
{
    static const char *const filters[] = {
        "user", "channel", "api", "since", "until"};
    int status;

    if (!options_has(f->options, "user") &&
        !options_has(f->options, "channel")) {
        return options_complain(f->options->command,
                                "give an IDENTIFIER, --channel or --user");
    }
    for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++) {
        fetch_option(f, filters[i]);
    }
    f->limit = RANGE_LIMIT_DEFAULT;
    status = fetch_list(f);
    if (status == 0 && !fetch_print_json(f)) {
        print_range(f);
    }
    return status;
}

static int run(const struct options *o)
{
    CLEANUP(fetch_done) struct fetch f;
    int status;

    fetch_init(&f, o, "/explain");
    if (o->operand_count == 0) {
        return run_range(&f);
    }
    for (size_t i = 1; strcmp(entries[i].name, "json") != 0; i++) {
        if (options_has(o, entries[i].name)) {
            return options_complain(o->command,
                                    "--%s cannot be used with an IDENTIFIER",
                                    entries[i].name);
        }
    }
    if (!text_is_uuid(bytes_text(o->operands[0]))) {
        return options_complain(o->command,
                                "'%s' is not an event's identifier, which is "
                                "the UUID in the response to a publish",
                                o->operands[0]);
    }
    fetch_parameter(&f, "identifier", o->operands[0]);
    fetch_option(&f, "user");
    status = fetch_one(&f, bytes_of(NULL, 0));
    if (status == 0 && !fetch_print_json(&f)) {
        print(buffer_view(&f.response));
    }
    return status;
}
