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

static void add_cell(struct table *t, struct bytes cell)
{
    table_member(t, cell, "name");
    table_member(t, cell, "state");
    table_duration(t, json_value_find(cell, "age_ms"));
    table_printf(t,
                 "%s",
                 json_value_true(json_value_find(cell, "catalog")) ? "shared"
                                                                   : "own");
    table_member(t, cell, "urls");
}

static void print_tables(struct bytes report)
{
    static const char *const cells[] = {
        "CELL", "STATE", ">HEARD", "CATALOG", "URLS", NULL};
    static const char *const sources[] = {"CELL",
                                          "NAMESPACE",
                                          "TOPIC",
                                          ">GENERATION",
                                          ">PARTITIONS",
                                          "TAKE",
                                          NULL};
    struct bytes list = json_value_find(report, "cells");

    table_end(table_of_list(cells, list, add_cell),
              "no cell has announced itself");
    table_end_section(table_of_list(sources, list, add_sources));
}

static void add_problem(struct table *t, struct bytes problem)
{
    table_member(t, problem, "code");
    table_member(t, problem, "message");
}

static void print_problems(struct bytes report)
{
    static const char *const titles[] = {"PROBLEM", "MESSAGE", NULL};
    uint64_t rejected = json_value_number_at(report, "rejected_records");
    struct bytes problems = json_value_find(report, "problems");

    table_end_section(table_of_list(titles, problems, add_problem));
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

    if (options_has(o, "strict") || options_has(o, "behind-max")) {
        return options_complain(o->command,
                                "--cells excludes --strict and --behind-max");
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
