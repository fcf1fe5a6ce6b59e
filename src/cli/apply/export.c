/* SPDX-License-Identifier: Apache-2.0 */
/* `weir export`: the catalog as a template. */
#include "base/cleanup.h"
#include "proto/json/json.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"

#include <stdio.h>

static const struct options_entry entries[] = {
    ENDPOINT_OPTIONS,
    {"secrets",
     NULL,
     "Include backend secrets and headers. By default they become template "
     "parameters.",
     false},
};

static int run(const struct options *o);

const struct command export_command = {
    .name = "weir export",
    .brief = "Export a cluster's resources as a template.",
    .operands = "[URL]",
    .url_operand = 1,
    .url_flags = COMMAND_URL_ADMIN,
    .summary =
        "Print a template that recreates the cluster's APIs, namespaces, keys, "
        "data sources, domain names, functions and sinks. APIs keep their "
        "IDs; keys get new values, except imported ones.",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static int run(const struct options *o)
{
    CLEANUP(buffer_wipe) struct buffer answer = {0};
    CLEANUP(buffer_wipe) struct buffer text = {.cap = SIZE_MAX / 4};
    AUTO_FREE char *warning = NULL;
    int status =
        endpoint_ask(o,
                     options_has(o, "secrets") ? "/control/export?secrets=true"
                                               : "/control/export",
                     bytes_of(NULL, 0),
                     &answer);

    if (status != 0) {
        return status;
    }
    if (!json_valid(buffer_view(&answer))) {
        say_line(o->command->name, "the server's response is not JSON");
        return 1;
    }
    warning =
        json_value_string(json_value_find(buffer_view(&answer), "Description"));
    if (warning != NULL) {
        say_line(o->command->name, "warning: %s", warning);
    }
    json_edit_pretty(buffer_view(&answer), &text);
    (void)fwrite(text.data, 1, text.len, stdout);
    printf("\n");
    return 0;
}
