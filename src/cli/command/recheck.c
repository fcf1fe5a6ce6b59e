/* SPDX-License-Identifier: Apache-2.0 */
/* weir recheck. */
#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/inspect/fetch.h"

#include <inttypes.h>

#define REQUEST_MS 30000 /* a frozen peer delays each of two steps */

static const struct options_entry entries[] = {
    {"user", "USER", "Recheck this user.", false},
    {"channel", "PATTERN", "Recheck this channel or pattern.", false},
    FETCH_OPTIONS,
};

static void print(const struct options *o, struct bytes response)
{
    size_t count = json_value_count(json_value_find(response, "responded"));
    struct bytes item;
    struct json j;

    if (options_has(o, "json")) {
        say_json_line(response);
    } else {
        printf("The recheck is in effect on %zu node%s.\n",
               count,
               count == 1 ? "" : "s");
        if (json_value_find(response, "readers").len > 0) {
            printf("Readers matched there: %" PRIu64
                   " (of those that onSubscribe or an authorizer admitted).\n",
                   json_value_number_at(response, "readers"));
        }
    }
    (void)fflush(stdout);
    json_value_items(&j, json_value_find(response, "missing"));
    while (json_value_item(&j, &item)) {
        struct bytes node = json_value_inside(json_value_find(item, "node"));
        struct bytes why = json_value_inside(json_value_find(item, "message"));

        say_line(o->command->name,
                 "warning: node %.*s has not confirmed it: %.*s",
                 (int)node.len,
                 (const char *)node.data,
                 (int)why.len,
                 (const char *)why.data);
    }
}

static int run(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer body = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer response = {0};
    struct endpoint_arguments node = endpoint_arguments(o);
    const char *channel = options_value(o, "channel");
    struct channel_name name;
    int status;

    if (channel == NULL && !options_has(o, "user")) {
        return options_complain(o->command, "give --user, --channel or both");
    }
    if (channel != NULL &&
        channel_name_parse_grant(bytes_text(channel), &name) != 0) {
        return options_refuse_channel(o->command, channel);
    }
    buffer_u8(&body, '{');
    json_edit_text(&body, "user", options_value(o, "user"));
    json_edit_text(&body, "channel", channel);
    buffer_u8(&body, '}');
    node.timeout_ms = REQUEST_MS;
    status = endpoint_ask_as(
        o->command, &node, "/event/recheck", buffer_view(&body), &response);
    if (status != 0) {
        return status;
    }
    if (!json_valid(buffer_view(&response)) ||
        json_value_find(buffer_view(&response), "responded").len == 0) {
        say_line(o->command->name, "the response is not from a weir node");
        return 1;
    }
    print(o, buffer_view(&response));
    return 0;
}

const struct command recheck_command = {
    .name = "weir recheck",
    .brief = "Ask again whether subscribers may read.",
    .summary = "Make all nodes ask onSubscribe and the authorizer again about "
               "a user, a channel or both, and end the subscriptions that are "
               "now denied. Requires the recheck permission for the channel, "
               "or for * without --channel.",
    .operands = "[URL]",
    .url_operand = 1,
    COMMAND_OPTIONS(entries),
    .run = run,
};
