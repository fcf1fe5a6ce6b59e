/* SPDX-License-Identifier: Apache-2.0 */
/* `weir reload`: SIGHUP, with an answer. */
#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"

#include <stdio.h>

static const struct options_entry entries[] = {ENDPOINT_OPTIONS};

static int run(const struct options *o);

const struct command reload_command = {
    .name = "weir reload",
    .brief = "Reload a node's configuration.",
    .operands = "[URL]",
    .url_operand = 1,
    .url_flags = COMMAND_URL_ADMIN,
    .summary = "Reload a node's configuration and TLS certificate, as SIGHUP "
               "does, and list the changed settings that require a restart. "
               "This confirms a shorter retention in the file. If "
               "the file is invalid, nothing changes and the command prints "
               "the line and the reason.",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static int run(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    int status = endpoint_ask(o, "/control/reload", bytes_text("{}"), &answer);
    struct bytes name;
    struct json j;

    if (status == 0) {
        printf("reloaded\n");
    }
    json_value_items(&j, json_value_find(buffer_view(&answer), "restart"));
    while (json_value_item(&j, &name)) {
        say_json(stdout, name);
        printf(" has changed and requires a restart\n");
    }
    return status;
}
