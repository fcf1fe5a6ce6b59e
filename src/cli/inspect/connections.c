/* SPDX-License-Identifier: Apache-2.0 */
/* weir connections, and its subcommands show and close. */
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/say.h"
#include "src/cli/inspect/connections_print.h"
#include "src/cli/inspect/fetch.h"

#include <inttypes.h>

#define UNBOUNDED (SIZE_MAX / 4)

static const struct options_entry list_entries[] = {
    {"user",
     "USER",
     "List only this user's connections and subscriptions.",
     false},
    {"channel",
     "CHANNEL",
     "List only subscriptions that cover this channel, or that this wildcard "
     "covers.",
     false},
    {"api",
     "ID",
     "List only the clients of this API, or of \"default\".",
     false},
    {"node", "NODE", "List only the clients of this node.", false},
    {"address",
     "ADDRESS",
     "List only the clients at this IP address or network.",
     false},
    {"closed",
     NULL,
     "List closed connections, ended subscriptions and refusals instead.",
     false},
    {"refused", NULL, "List only refusals instead.", false},
    {"paced",
     NULL,
     "List the clients whose publishes a limit has delayed instead, also over "
     "HTTP.",
     false},
    FETCH_LIST_OPTIONS,
};

static const struct options_entry one_entries[] = {FETCH_OPTIONS};

static const struct options_entry close_entries[] = {
    {"user", "USER", "Close all of this user's connections.", false},
    {"api",
     "ID",
     "With --user, only those of this API, or of \"default\".",
     false},
    FETCH_OPTIONS,
};

static int list(const struct options *o)
{
    static const char *const filters[] = {
        "user", "channel", "api", "node", "address"};
    const char *state = options_has(o, "paced")     ? "paced"
                        : options_has(o, "refused") ? "refused"
                        : options_has(o, "closed")  ? "ended"
                                                    : NULL;
    CLEANUP(fetch_done) struct fetch f;
    int status;

    fetch_init(&f, o, "/connections");
    for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++) {
        fetch_option(&f, filters[i]);
    }
    fetch_parameter(&f, "state", state);
    status = fetch_list(&f);
    if (status != 0 || fetch_print_json(&f)) {
        return status;
    }
    if (state != NULL) {
        connections_print_ended(o->command->name, buffer_view(&f.response));
    } else {
        connections_print_open(buffer_view(&f.response));
    }
    fetch_print_more(&f);
    return 0;
}

/* Append the subscriptions of a response's connection to a JSON array that is
 * open. Returns how many there were, or 0 if no more follow. */
static size_t gather(struct bytes response, struct buffer *out)
{
    struct bytes connection = connections_print_find(response);
    size_t count =
        json_edit_items(out, json_value_find(connection, "subscriptions"));

    return json_value_number_at(connection, "subscriptions_omitted") > 0 ? count
                                                                         : 0;
}

/* All subscriptions of the connection that `first` has the first page of. */
static int fetch_subscriptions(const struct fetch *first,
                               const char *id,
                               struct buffer *out)
{
    size_t count;
    int status = 0;

    buffer_u8(out, '[');
    count = gather(buffer_view(&first->response), out);
    for (size_t skip = count; count > 0; skip += count) {
        CLEANUP(fetch_done) struct fetch f;
        char number[24];

        (void)snprintf(number, sizeof(number), "%zu", skip);
        fetch_init(&f, first->options, "/connections?state=open");
        f.quiet = true;
        fetch_parameter(&f, "id", id);
        fetch_parameter(&f, "skip", number);
        status = fetch_one(&f, bytes_of(NULL, 0));
        count = status == 0 ? gather(buffer_view(&f.response), out) : 0;
    }
    buffer_u8(out, ']');
    return status;
}

static bool is_id(const struct options *o, const char *id)
{
    if (text_is_uuid(bytes_text(id))) {
        return true;
    }
    (void)options_complain(o->command,
                           "'%s' is not a connection's ID, which is a UUID "
                           "that 'weir connections' lists",
                           id);
    return false;
}

static int show(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer subscriptions = {.cap = UNBOUNDED};
    const char *id = o->operands[0];
    CLEANUP(fetch_done) struct fetch f;
    int status;

    fetch_init(&f, o, "/connections?limit=1000");
    fetch_parameter(&f, "id", id);
    status =
        is_id(o, id) ? fetch_one(&f, bytes_of(NULL, 0)) : OPTIONS_EXIT_USAGE;
    if (status != 0) {
        return status;
    }
    if (bytes_equal_text(json_value_find(buffer_view(&f.response), "items"),
                         "[]")) {
        say_line(o->command->name,
                 "no node that responded has or remembers this connection");
        return 1;
    }
    if (fetch_print_json(&f)) {
        return 0;
    }
    status = fetch_subscriptions(&f, id, &subscriptions);
    connections_print_one(buffer_view(&f.response),
                          buffer_view(&subscriptions));
    return status;
}

static int close_one(const struct options *o)
{
    char body[TEXT_UUID_LEN + sizeof("{\"id\":\"\"}")];
    const char *id = o->operands[0];
    CLEANUP(fetch_done) struct fetch f;
    int status;

    fetch_init(&f, o, "/connections/close");
    if (!is_id(o, id)) {
        return OPTIONS_EXIT_USAGE;
    }
    (void)snprintf(body, sizeof(body), "{\"id\":\"%.36s\"}", id);
    status = fetch_one(&f, bytes_text(body));
    if (status == 0 && !fetch_print_json(&f)) {
        printf("closed %s on node ", id);
        connections_print_node(buffer_view(&f.response));
    }
    return status;
}

static int close_user(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer body = {.cap = UNBOUNDED};
    CLEANUP(fetch_done) struct fetch f;
    uint64_t count;
    int status;

    fetch_init(&f, o, "/connections/close");
    buffer_u8(&body, '{');
    json_edit_text(&body, "user", options_value(o, "user"));
    json_edit_text(&body, "api", options_value(o, "api"));
    buffer_u8(&body, '}');
    status = fetch_one(&f, buffer_view(&body));
    if (status != 0) {
        return status;
    }
    count = json_value_number_at(buffer_view(&f.response), "count");
    if (!fetch_print_json(&f)) {
        printf(
            "closed %" PRIu64 " connection%s\n", count, count == 1 ? "" : "s");
    }
    if (!json_value_true(json_value_find(buffer_view(&f.response), "closed"))) {
        say_line(
            o->command->name,
            "the user may still be connected to a node that the result lacks");
        return 1;
    }
    return 0;
}

static int close_any(const struct options *o)
{
    bool by_id = o->operand_count > 0;

    if (by_id == options_has(o, "user")) {
        return options_complain(o->command, "give either an ID or --user USER");
    }
    if (by_id && options_has(o, "api")) {
        return options_complain(o->command, "--api needs --user");
    }
    return by_id ? close_one(o) : close_user(o);
}

const struct command connections_command = {
    .name = "weir connections",
    .brief = "List a cluster's connections, or close some.",
    .summary = "List the WebSockets and event streams of all nodes, newest "
               "first. Requires a monitor or admin key.",
    .details = "  show   Show one connection with its subscriptions.\n"
               "  close  Close one connection, or all of a user's.\n"
               "\n"
               "UNSENT is the output that waits for the client's socket. "
               "BEHIND is the most\n"
               "records of the node's log that a listed subscription has yet "
               "to pass.\n"
               "\n"
               "Examples:\n"
               "  weir connections --channel '/chat/*'\n"
               "  weir connections --closed --user alice\n",
    .operands = "[URL]",
    .url_operand = 1,
    COMMAND_OPTIONS(list_entries),
    .run = list,
};

const struct command connections_show_command = {
    .name = "weir connections show",
    .brief = "Show one connection.",
    .summary = "Show an open or recently closed connection, with its "
               "subscriptions and what was refused on it. Requires a monitor "
               "or admin key.",
    .operands = "[URL] ID",
    .operands_min = 1,
    .operands_max = 1,
    .url_operand = 1,
    COMMAND_OPTIONS(one_entries),
    .run = show,
};

const struct command connections_close_command = {
    .name = "weir connections close",
    .brief = "Close one connection, or all of a user's.",
    .summary = "Close the connection with ID, or all connections of a user, on "
               "any node. A client may connect again; to prevent that, use "
               "'weir key revoke'. Requires an admin key.",
    .details = "With --user, the exit status is 1 if a node that may have "
               "connections did not\ntake part.\n",
    .operands = "[URL] [ID]",
    .operands_max = 1,
    .url_operand = 1,
    COMMAND_OPTIONS(close_entries),
    .run = close_any,
};
