/* SPDX-License-Identifier: Apache-2.0 */
/* Scripts search this output for " dead " and take the node's ID from the start
 * of the line, so only a member's own line may name its state. */
#include "src/cli/monitor/status_nodes.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/cli/inspect/table.h"

#define NODE_ID_LEN 16

bool status_nodes_fetch(const struct options *o, struct buffer *ret)
{
    struct endpoint_arguments arguments = endpoint_arguments(o, o->operands[0]);
    CLEANUP(buffer_done) struct buffer failure = {0};
    const char *reason = "the response is not a list of nodes";
    struct endpoint endpoint;
    struct why why;
    int status;

    if (endpoint_init(&endpoint, &arguments, &why) != 0) {
        say_line(o->command->name, "warning: %s", why.text);
        return false;
    }
    status = endpoint_ask_quietly(&endpoint, "/cluster/stats", ret, &failure);
    endpoint_done(&endpoint);
    if (status == 200 && json_valid(buffer_view(ret)) &&
        json_value_given(json_value_find(buffer_view(ret), "nodes"))) {
        return true;
    }
    buffer_u8(&failure, 0);
    if (status == 404) {
        reason = "the node runs an older release";
    } else if (status != 200 && !failure.overflowed) {
        reason = (const char *)failure.data;
    }
    say_line(o->command->name,
             "warning: versions and clients are not shown: %s",
             reason);
    return false;
}

struct bytes status_nodes_find(struct bytes array,
                               const char *name,
                               struct bytes value)
{
    struct bytes item;
    struct json j;
    bool open = json_value_open(&j, array, JSON_ARRAY_BEGIN);

    while (open && json_value_item(&j, &item)) {
        if (bytes_equal(json_value_find(item, name), value)) {
            return item;
        }
    }
    return bytes_of(NULL, 0);
}

uint64_t status_nodes_clients(struct bytes node)
{
    bool asked = bytes_equal_text(json_value_find(node, "self"), "true");
    uint64_t count;

    if (!text_decimal(json_value_at(node, "gauges.connections_open"), &count)) {
        return 0;
    }
    return count - (asked && count > 0);
}

static void join_member(struct bytes member,
                        struct bytes nodes,
                        struct buffer *out)
{
    static const char *const none[] = {NULL};
    struct bytes node =
        status_nodes_find(nodes, "node", json_value_find(member, "node"));

    json_edit_next(out);
    buffer_u8(out, '{');
    json_edit_others(out, member, none);
    if (json_value_given(json_value_find(node, "gauges"))) {
        json_edit_value(out, "host", json_value_find(node, "host"));
        json_edit_value(out, "version", json_value_find(node, "version"));
        json_edit_value(out, "uptime_ms", json_value_find(node, "uptime_ms"));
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
    bool open = json_value_open(
        &j, json_value_find(cluster, "members"), JSON_ARRAY_BEGIN);

    buffer_u8(out, '{');
    json_edit_others(out, cluster, members);
    json_edit_name(out, bytes_text("members"));
    buffer_u8(out, '[');
    while (open && json_value_item(&j, &member)) {
        join_member(member, nodes, out);
    }
    buffer_u8(out, ']');
    json_edit_value(out, "health", json_value_find(stats, "health"));
    buffer_u8(out, '}');
}

/* A value that the member should have, but lacks, is "?". */
static struct bytes expected(struct bytes member, const char *name, bool should)
{
    struct bytes value = json_value_find(member, name);

    return value.len == 0 && should ? bytes_text("\"?\"") : value;
}

static void add_clock(struct table *t, struct bytes member, bool alive)
{
    AUTO_FREE char *ms = json_value_word(json_value_find(member, "clock_ms"));

    if (ms != NULL) {
        table_printf(t, "%s%sms", ms[0] == '-' ? "" : "+", ms);
    } else {
        table_text(t, bytes_text(alive ? "?" : ""));
    }
}

static void add_urls(struct table *t, struct bytes urls)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = urls.len};
    struct bytes url;
    struct json j;

    (void)json_value_open(&j, urls, JSON_ARRAY_BEGIN);
    while (json_value_item(&j, &url)) {
        buffer_text(&text, text.len > 0 ? " " : "");
        (void)json_value_text(url, &text);
    }
    table_text(t, buffer_view(&text));
}

static void add_row(struct table *t, struct bytes member)
{
    bool self = bytes_equal_text(json_value_find(member, "self"), "true");
    bool alive = json_value_is(json_value_find(member, "state"), "alive");
    struct bytes link = json_value_find(member, "link");

    table_value(t, json_value_find(member, "node"));
    table_value(t, json_value_find(member, "state"));
    table_duration(t, json_value_find(member, "since_ms"));
    table_value(t, self ? bytes_text("\"self\"") : link);
    table_duration(t,
                   json_value_is(link, "open")
                       ? json_value_find(member, "lag_ms")
                       : bytes_of(NULL, 0));
    table_duration(t, expected(member, "behind_ms", alive && !self));
    table_value(t, expected(member, "behind_events", alive && !self));
    add_clock(t, member, alive && !self);
    table_value(t, expected(member, "version", alive));
    table_value(t, expected(member, "clients", alive));
    table_value(t, expected(member, "host", alive));
    table_value(t, json_value_find(member, "address"));
    add_urls(t, json_value_find(member, "urls"));
}

static bool is_in_table(struct bytes line)
{
    uint64_t node;

    return bytes_starts_with(line, bytes_text("node ")) ||
           (line.len > NODE_ID_LEN &&
            text_hex_u64(bytes_of(line.data, NODE_ID_LEN), &node));
}

void status_nodes_print(struct bytes joined, struct bytes text)
{
    static const char *const titles[] = {"node",
                                         "state",
                                         ">for",
                                         "link",
                                         ">lag",
                                         ">behind",
                                         ">backlog",
                                         ">clock",
                                         "version",
                                         ">clients",
                                         "host",
                                         "address",
                                         "urls",
                                         NULL};
    struct table *t = table_new(titles);
    struct bytes item;
    struct json j;

    (void)json_value_open(
        &j, json_value_find(joined, "members"), JSON_ARRAY_BEGIN);
    while (json_value_item(&j, &item)) {
        add_row(t, item);
    }
    table_print(t, stdout);
    table_free(t);
    while (bytes_split(&text, '\n', &item)) {
        if (item.len > 0 && !is_in_table(item)) {
            say_text(stdout, item);
            printf("\n");
        }
    }
    if (json_value_is(json_value_at(joined, "health.status"), "unhealthy")) {
        printf("The cluster is unhealthy; 'weir status --check' lists its "
               "problems.\n");
    }
}
