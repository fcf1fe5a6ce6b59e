/* SPDX-License-Identifier: Apache-2.0 */
/* Only a response that says so passes the check. */
#include "src/cli/monitor/status_check.h"

#include "base/cleanup.h"
#include "base/input/duration.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/inspect/table.h"
#include "src/cli/monitor/status_terminal.h"
#include "src/node/monitor/health/stats.h"

#include <inttypes.h>

static void add_problem(struct table *t, struct bytes problem)
{
    table_member(t, problem, "severity");
    table_member(t, problem, "code");
    table_member(t, problem, "message");
}

static int print_verdict(const struct options *o, struct bytes stats)
{
    static const char *const titles[] = {"", "", "", NULL};
    struct bytes health = json_value_find(stats, "health");
    AUTO_FREE char *status =
        json_value_string(json_value_find(health, "status"));
    AUTO_FREE char *omitted =
        json_value_word(json_value_find(health, "problems_omitted"));
    struct bytes problems = json_value_find(health, "problems");

    if (status == NULL) {
        say_line(o->command->name, "the server's response has no verdict");
        return 1;
    }
    if (options_has(o, "json")) {
        say_json(stdout, health);
    } else {
        status_terminal_print_table(
            table_of_list(titles, problems, add_problem));
        if (omitted != NULL) {
            say_line(
                o->command->name, "%s more problems are not listed", omitted);
        }
        printf("The cluster is ");
        say_text(stdout, bytes_text(status));
        printf(".");
    }
    printf("\n");
    return strcmp(status, "healthy") != 0 &&
           (strcmp(status, "degraded") != 0 || options_has(o, "strict"));
}

int status_check_run(const struct options *o)
{
    const char *behind = options_value(o, "behind-max");
    uint64_t behind_ms = STATS_BEHIND_MS_DEFAULT;
    CLEANUP(buffer_done) struct buffer stats = {0};
    CLEANUP(buffer_done) struct buffer failure = {0};
    CLEANUP(endpoint_done) struct endpoint endpoint = {0};
    char path[64];

    if (behind != NULL && (!duration_parse(bytes_text(behind), &behind_ms) ||
                           behind_ms == 0 || behind_ms > STATS_BEHIND_MS_MAX)) {
        return options_complain(o->command,
                                "--behind-max: '%s' is not a duration from 1ms "
                                "to 1000d, such as 30s",
                                behind);
    }
    if (!endpoint_open(&endpoint, o)) {
        return OPTIONS_EXIT_USAGE;
    }
    (void)snprintf(
        path, sizeof(path), "/cluster/stats?behind_ms_max=%" PRIu64, behind_ms);
    if (endpoint_ask_quietly(&endpoint, path, &stats, &failure) != 200) {
        say_sentence(o->command->name, buffer_view(&failure));
        return 1;
    }
    if (!json_valid(buffer_view(&stats))) {
        buffer_clear(&stats);
    }
    return print_verdict(o, buffer_view(&stats));
}
