/* SPDX-License-Identifier: Apache-2.0 */
/* The node finds the problems, and this file only prints GET /cluster/cells. */
#include "src/cli/monitor/status_cells.h"

#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/inspect/table.h"

#include <inttypes.h>

static void add_sources(struct table *t, struct bytes cell)
{
    struct bytes source;
    struct json j;

    json_value_items(&j, json_value_find(cell, "sources"));
    while (json_value_item(&j, &source)) {
        struct bytes settings = json_value_find(source, "settings");

        table_member(t, cell, "name");
        table_member(t, source, "namespace");
        table_member(t, settings, "source.topic");
        table_member(t, settings, "source.generation");
        table_member(t, settings, "source.partitions");
        table_member(t, source, "take");
    }
}

static void print_tables(struct bytes report)
{
    struct table *cells = table_new((const char *const[]){
        "CELL", "STATE", ">HEARD", "CATALOG", "URLS", NULL});
    struct table *sources = table_new((const char *const[]){"CELL",
                                                            "NAMESPACE",
                                                            "TOPIC",
                                                            ">GENERATION",
                                                            ">PARTITIONS",
                                                            "TAKE",
                                                            NULL});
    struct bytes cell;
    struct json j;

    json_value_items(&j, json_value_find(report, "cells"));
    while (json_value_item(&j, &cell)) {
        table_member(cells, cell, "name");
        table_member(cells, cell, "state");
        table_duration(cells, json_value_find(cell, "age_ms"));
        table_printf(cells,
                     "%s",
                     json_value_true(json_value_find(cell, "catalog"))
                         ? "shared"
                         : "own");
        table_member(cells, cell, "urls");
        add_sources(sources, cell);
    }
    table_end(cells, "no cell has announced itself");
    table_end_section(sources);
}

static void print_problems(struct bytes report)
{
    struct table *t =
        table_new((const char *const[]){"PROBLEM", "MESSAGE", NULL});
    uint64_t rejected = json_value_number_at(report, "rejected_records");
    struct bytes problem;
    struct json j;

    json_value_items(&j, json_value_find(report, "problems"));
    while (json_value_item(&j, &problem)) {
        table_member(t, problem, "code");
        table_member(t, problem, "message");
    }
    table_end_section(t);
    if (rejected > 0) {
        printf("\nrejected records: %" PRIu64
               "; see cell.rejected in the log\n",
               rejected);
    }
}

int status_cells_run(const struct options *o)
{
    CLEANUP(buffer_done) struct buffer answer = {0};
    struct bytes report;
    int status;

    if (options_has(o, "short") || options_has(o, "strict") ||
        options_has(o, "behind-max")) {
        return options_complain(
            o->command, "--cells excludes --short, --strict and --behind-max");
    }
    status = endpoint_ask(o, "/cluster/cells", bytes_of(NULL, 0), &answer);
    if (status != 0) {
        return status;
    }
    report = buffer_view(&answer);
    if (json_value_type(json_value_find(report, "cells")) != JSON_ARRAY_BEGIN) {
        say_line(o->command->name,
                 "the server's response is not a list of cells");
        return 1;
    }
    if (json_value_find(report, "name").len == 0) {
        say_line(
            o->command->name,
            "the node has no control topic: add the section cell to its file");
        return 1;
    }
    if (options_has(o, "json")) {
        say_json_line(report);
    } else {
        print_tables(report);
        print_problems(report);
    }
    return options_has(o, "check") &&
           json_value_count(json_value_find(report, "problems")) > 0;
}
