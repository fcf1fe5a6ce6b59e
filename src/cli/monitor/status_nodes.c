/* SPDX-License-Identifier: Apache-2.0 */
/* Scripts read the columns of /cluster.txt by position, so the new ones follow
 * them. They also search for " dead " and take the node's ID from the start of
 * the line, so only a member's own line may name its state. */
#include "src/cli/monitor/status_nodes.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/inspect/table.h"
#include "src/cli/monitor/status_terminal.h"
#include "src/io/cluster/status_table.h"

#define NODE_ID_LEN 16

/* A frozen peer holds a survey up for longer than an operator should wait. */
#define WAIT_MS 1000

bool status_nodes_fetch(const struct options *o,
                        uint64_t request_ms,
                        struct buffer *ret)
{
    CLEANUP(buffer_done) struct buffer failure = {0};
    const char *reason = "the response is not a list of nodes";
    int status = endpoint_ask_again(
        "/cluster/stats", WAIT_MS + 2 * request_ms, ret, &failure);

    if (status == 200 && json_valid(buffer_view(ret)) &&
        json_value_given(json_value_find(buffer_view(ret), "nodes"))) {
        return true;
    }
    buffer_clear(ret);
    buffer_u8(&failure, 0);
    if (status != 200 && !failure.overflowed) {
        reason = (const char *)failure.data;
    }
    say_line(o->command->name,
             "warning: versions and clients are not shown: %s%s",
             reason,
             status == 0 ? ". 'weir status --check' names a node that is slow"
                         : "");
    return status != 200;
}

struct bytes status_nodes_find(struct bytes array,
                               const char *name,
                               struct bytes value)
{
    struct bytes item;
    struct json j;

    for (json_value_items(&j, array); json_value_item(&j, &item);) {
        if (bytes_equal(json_value_find(item, name), value)) {
            return item;
        }
    }
    return bytes_of(NULL, 0);
}

uint64_t status_nodes_clients(struct bytes node)
{
    bool asked = bytes_equal_text(json_value_find(node, "self"), "true");
    uint64_t count = json_value_number_at(node, "gauges.connections_open");

    return count - (asked && count > 0);
}

static void join_member(struct bytes member,
                        struct bytes nodes,
                        struct buffer *out)
{
    static const char *const copied[] = {"host", "version", "uptime_ms", NULL};
    struct bytes node =
        status_nodes_find(nodes, "node", json_value_find(member, "node"));

    json_edit_item_object(out);
    json_edit_others(out, member, NULL);
    if (json_value_given(json_value_find(node, "gauges"))) {
        json_edit_members(out, node, copied);
        json_edit_number(out, "clients", status_nodes_clients(node));
        json_edit_value(out,
                        "subscriptions",
                        json_value_at(node, "gauges.subscriptions_open"));
    }
    buffer_u8(out, '}');
}

void status_nodes_join(struct bytes cluster,
                       struct bytes stats,
                       struct buffer *out)
{
    static const char *const members[] = {"members", NULL};
    struct bytes nodes = json_value_find(stats, "nodes");
    struct bytes member;
    struct json j;

    buffer_u8(out, '{');
    json_edit_others(out, cluster, members);
    json_edit_open(out, "members", '[');
    json_value_items(&j, json_value_find(cluster, "members"));
    while (json_value_item(&j, &member)) {
        join_member(member, nodes, out);
    }
    buffer_u8(out, ']');
    json_edit_value(out, "health", json_value_find(stats, "health"));
    buffer_u8(out, '}');
}

static void print_wide(struct bytes members)
{
    static const char *const added[][2] = {{"backlog", "behind_events"},
                                           {"version", "version"},
                                           {"clients", "clients"},
                                           {"host", "host"},
                                           {NULL}};
    CLEANUP(buffer_done) struct buffer row = {.cap = SIZE_MAX / 4};
    struct table *t =
        table_new((const char *const[]){"", ">", "", ">", "", NULL});
    struct bytes member;
    struct json j;

    status_table_heading(&row);
    table_text(t, buffer_view(&row));
    for (size_t i = 0; added[i][0] != NULL; i++) {
        table_text(t, bytes_text(added[i][0]));
    }
    for (json_value_items(&j, members); json_value_item(&j, &member);) {
        buffer_clear(&row);
        status_table_row(member, &row);
        table_text(t, buffer_view(&row));
        for (size_t i = 0; added[i][0] != NULL; i++) {
            table_value(t, status_table_value(member, added[i][1]));
        }
    }
    table_end(t, NULL);
}

static void add_state(struct table *t, struct bytes member)
{
    struct bytes clock = json_value_find(member, "clock_ms");

    table_member(t, member, "node");
    table_member(t, member, "state");
    table_duration(t, json_value_find(member, "since_ms"));
    table_value(t, status_table_value(member, "link"));
    table_duration(t, status_table_value(member, "lag_ms"));
    table_duration(t, status_table_value(member, "behind_ms"));
    table_value(t, status_table_value(member, "behind_events"));
    if (clock.len > 0) {
        table_printf(t,
                     "%s%.*sms",
                     clock.data[0] == '-' ? "" : "+",
                     (int)clock.len,
                     (const char *)clock.data);
    } else {
        table_text(t, bytes_text("?"));
    }
    table_value(t, status_table_value(member, "version"));
    table_value(t, status_table_value(member, "clients"));
}

/* Each URL after the first has a row of its own. */
static void add_addresses(struct table *t, struct bytes member)
{
    struct bytes url = {0};
    struct json j;

    table_member(t, member, "node");
    table_value(t, status_table_value(member, "host"));
    table_member(t, member, "address");
    json_value_items(&j, json_value_find(member, "urls"));
    (void)json_value_item(&j, &url);
    table_value(t, url);
    while (url.len > 0 && json_value_item(&j, &url)) {
        for (int i = 0; i < 3; i++) {
            table_text(t, bytes_text(" "));
        }
        table_value(t, url);
    }
}

/* On a terminal, the columns are spread over two tables. */
static void print_narrow(struct bytes members)
{
    static const char *const states[] = {"node",
                                         "state",
                                         ">for",
                                         "link",
                                         ">lag",
                                         ">behind",
                                         ">backlog",
                                         ">clock",
                                         "version",
                                         ">clients",
                                         NULL};
    static const char *const addresses[] = {
        "node", "host", "address", "urls", NULL};

    status_terminal_print_table(table_of_list(states, members, add_state));
    printf("\n");
    status_terminal_print_table(
        table_of_list(addresses, members, add_addresses));
    printf("\n");
}

/* No column shows these problems. */
static void print_unseen(struct bytes problems)
{
    struct bytes problem;
    struct json j;

    for (json_value_items(&j, problems); json_value_item(&j, &problem);) {
        if (json_value_is(json_value_find(problem, "code"), "disk_stalled") ||
            json_value_is(json_value_find(problem, "code"), "disk_failed") ||
            json_value_given(json_value_find(problem, "name")) ||
            json_value_given(json_value_find(problem, "resource"))) {
            status_terminal_print(
                json_value_inside(json_value_find(problem, "message")));
        }
    }
}

void status_nodes_print(struct bytes joined, struct bytes text)
{
    struct bytes members = json_value_find(joined, "members");
    struct bytes line;
    uint64_t node;

    if (status_terminal_is_used()) {
        print_narrow(members);
    } else {
        print_wide(members);
    }
    (void)bytes_split(&text, '\n', &line); /* the heading */
    while (bytes_split(&text, '\n', &line)) {
        bool is_row = line.len > NODE_ID_LEN &&
                      text_hex_u64(bytes_of(line.data, NODE_ID_LEN), &node);

        if (line.len > 0 && !is_row) {
            status_terminal_print(line);
        }
    }
    print_unseen(json_value_at(joined, "health.problems"));
    if (json_value_is(json_value_at(joined, "health.status"), "unhealthy")) {
        printf("The cluster is unhealthy; 'weir status --check' lists its "
               "problems.\n");
    }
}
