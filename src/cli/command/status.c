/* SPDX-License-Identifier: Apache-2.0 */
/* `weir status` and `weir cluster`. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/monitor/status_cells.h"
#include "src/cli/monitor/status_check.h"
#include "src/cli/monitor/status_nodes.h"
#include "src/cli/monitor/status_terminal.h"
#include "src/io/os/clock.h"

#include <stdio.h>

static const struct options_entry status_entries[] = {
    ENDPOINT_OPTIONS,
    {"json", NULL, "Print JSON.", false},
    {"cells",
     NULL,
     "List the cells on the control topic, and their problems.",
     false},
    {"check",
     NULL,
     "List the cluster's problems, and exit with status 1 if it is unhealthy.",
     false},
    {"strict",
     NULL,
     "With --check, also exit with status 1 for a warning.",
     false},
    {"behind-max",
     "DURATION",
     "With --check, the lag of a node, source or sink that is a problem "
     "(default 30s).",
     false},
};

static int run_status(const struct options *o);

const struct command status_command = {
    .name = "weir status",
    .brief = "Show cluster members and their status.",
    .operands = "[URL]",
    .url_operand = 1,
    .summary = "Show the cluster as the node at URL sees it: each member's "
               "state, link, replication lag, version and clients. Requires a "
               "monitor or admin key.",
    COMMAND_OPTIONS(status_entries),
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
    .operands_min = 2,
    .operands_max = 2,
    .url_operand = 2,
    .summary =
        "Remove NODE, which is dead or has left, from the cluster of the node "
        "at URL. The other nodes stop waiting for it. Requires an admin key.",
    COMMAND_OPTIONS(cluster_entries),
    .run = run_cluster,
};

/* The table, or one line of JSON. */
static void print_body(bool json, struct bytes body)
{
    if (!json) {
        status_terminal_print(body);
        return;
    }
    while (body.len > 0 && body.data[body.len - 1] == '\n') {
        body.len--;
    }
    say_json_line(body);
}

/* Without the other nodes' reports, the asked node's own view is printed. */
static int print_full(const struct options *o,
                      struct bytes own,
                      uint64_t request_ms)
{
    CLEANUP(buffer_done) struct buffer stats = {0};
    CLEANUP(buffer_done) struct buffer cluster = {0};
    CLEANUP(buffer_done) struct buffer joined = {.cap = SIZE_MAX / 4};
    bool json = options_has(o, "json");

    if (!status_nodes_fetch(o, request_ms, &stats) ||
        (json && stats.len == 0)) {
        print_body(json, own);
        return 0;
    }
    if (json) {
        status_nodes_join(own, buffer_view(&stats), &joined);
        print_body(true, buffer_view(&joined));
        return 0;
    }
    if (endpoint_ask(o, "/cluster", bytes_of(NULL, 0), &cluster) != 0) {
        print_body(false, own);
        return 0;
    }
    status_nodes_join(buffer_view(&cluster), buffer_view(&stats), &joined);
    status_nodes_print(buffer_view(&joined), own);
    return 0;
}

static int run_status(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    bool json = options_has(o, "json");
    bool checks = options_has(o, "check");
    uint64_t began_ms = clock_now().mono_ms;
    int status;

    if (options_has(o, "cells")) {
        return status_cells_run(o);
    }
    if (checks) {
        return status_check_run(o);
    }
    if (options_has(o, "strict") || options_has(o, "behind-max")) {
        return options_complain(o->command,
                                "--strict and --behind-max need --check");
    }
    status = endpoint_ask(
        o, json ? "/cluster" : "/cluster.txt", bytes_of(NULL, 0), &answer);
    return status != 0 ? status
                       : print_full(o,
                                    buffer_view(&answer),
                                    clock_now().mono_ms - began_ms);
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
    if (!text_hex_u64(bytes_text(o->operands[1]), &node)) {
        return options_complain(
            o->command,
            "'%s' is not a node ID; 'weir status' lists them",
            o->operands[1]);
    }
    (void)snprintf(
        body, sizeof(body), "{\"node\":\"%016llx\"}", (unsigned long long)node);
    status = endpoint_ask(o, "/cluster/forget", bytes_text(body), &answer);
    if (status == 0) {
        printf("%016llx is forgotten\n", (unsigned long long)node);
    }
    return status;
}
