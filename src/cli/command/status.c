/* SPDX-License-Identifier: Apache-2.0 */
/* `weir status` and `weir cluster`: one request each to a node. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/client/status_short.h"

#include <stdio.h>

static const struct options_entry status_entries[] = {
    ENDPOINT_OPTIONS,
    {"json", NULL, "Print JSON.", false},
    {"short", NULL, "Print only the members, without the clock column.", false},
};

static int run_status(const struct options *o);

const struct command status_command = {
    .name = "weir status",
    .brief = "Show cluster members and their status.",
    .operands = "[URL]",
    .operands_min = 1,
    .operands_max = 1,
    .url_operand = 1,
    .summary = "Show the cluster as the node at URL sees it: each member's "
               "state, time in that state, link, round-trip time and "
               "replication lag. Requires an admin key.",
    .entries = status_entries,
    .entry_count = sizeof(status_entries) / sizeof(status_entries[0]),
    .run = run_status,
};

static const struct options_entry cluster_entries[] = {
    ENDPOINT_OPTIONS,
};

static int run_cluster(const struct options *o);

const struct command status_cluster_command = {
    .name = "weir cluster",
    .brief = "Remove a dead node from the cluster.",
    .operands = "forget [URL] NODE",
    .operands_min = 3,
    .operands_max = 3,
    .url_operand = 2,
    .summary =
        "Remove NODE, which is dead or has left, from the cluster of the node "
        "at URL. The other nodes stop waiting for it. Requires an admin key.",
    .entries = cluster_entries,
    .entry_count = sizeof(cluster_entries) / sizeof(cluster_entries[0]),
    .run = run_cluster,
};

/* The table, or one line of JSON. */
static void print_body(bool json, struct bytes body)
{
    while (body.len > 0 && body.data[body.len - 1] == '\n') {
        body.len--;
    }
    if (json) {
        say_json(stdout, body);
    } else {
        say_text(stdout, body);
    }
    printf("\n");
}

static int print_short(struct bytes json)
{
    CLEANUP(buffer_done) struct buffer table;

    buffer_init(&table, HTTP_CLIENT_ANSWER_BYTES_MAX);
    if (!status_short_table(json, &table)) {
        say_line("weir", "the server's response is not a list of members");
        return 1;
    }
    print_body(false, buffer_view(&table));
    return 0;
}

static int run_status(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    bool json = options_has(o, "json");
    bool brief = options_has(o, "short");
    int status;

    if (json && brief) {
        return options_complain(o->command, "give --json or --short, not both");
    }
    status = endpoint_ask(o,
                          o->operands[0],
                          json || brief ? "/cluster" : "/cluster.txt",
                          bytes_of(NULL, 0),
                          &answer);
    if (status != 0) {
        return status;
    }
    if (brief) {
        return print_short(buffer_view(&answer));
    }
    print_body(json, buffer_view(&answer));
    return 0;
}

static int run_cluster(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    char body[64];
    int status;
    uint64_t node;

    if (strcmp(o->operands[0], "forget") != 0) {
        return options_complain(
            o->command, "unknown command 'weir cluster %s'", o->operands[0]);
    }
    if (!text_hex_u64(bytes_text(o->operands[2]), &node)) {
        return options_complain(
            o->command,
            "'%s' is not a node ID; 'weir status' lists them",
            o->operands[2]);
    }
    (void)snprintf(
        body, sizeof(body), "{\"node\":\"%016llx\"}", (unsigned long long)node);
    status = endpoint_ask(
        o, o->operands[1], "/cluster/forget", bytes_text(body), &answer);
    if (status == 0) {
        printf("%016llx is forgotten\n", (unsigned long long)node);
    }
    return status;
}
