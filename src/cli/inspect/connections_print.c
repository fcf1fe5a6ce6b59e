/* SPDX-License-Identifier: Apache-2.0 */
/* Everything from the server reaches the terminal through table.h. */
#include "src/cli/inspect/connections_print.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/api_id.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/inspect/table.h"

#include <inttypes.h>

#define CHANNELS_SHOWN_MAX 2
#define CELL_BYTES_MAX 8192

/* A subscription has at most one of these options. */
static const char *note_of(struct bytes s)
{
    return json_value_find(s, "filter").len > 0        ? " (filter)"
           : json_value_find(s, "interval_ms").len > 0 ? " (interval)"
                                                       : "";
}

/* Its first channels, how many more it has, its API unless the default, and
 * the limit that paces it. */
static void add_channels(struct table *t, struct bytes item)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CELL_BYTES_MAX};
    uint64_t more = json_value_number_at(item, "subscriptions_omitted");
    struct bytes api = json_value_find(item, "api");
    struct bytes limit = json_value_find(item, "paced_by");
    struct bytes s;
    struct json j;

    (void)json_value_text(json_value_find(item, "channel"), &text);
    json_value_items(&j, json_value_find(item, "subscriptions"));
    for (size_t i = 0; json_value_item(&j, &s); i++) {
        if (i < CHANNELS_SHOWN_MAX) {
            buffer_text(&text, i > 0 ? "," : "");
            (void)json_value_text(json_value_find(s, "channel"), &text);
            buffer_text(&text, note_of(s));
        } else {
            more++;
        }
    }
    if (more > 0) {
        buffer_printf(&text, " +%" PRIu64, more);
    }
    if (api.len > 0 && !json_value_is(api, API_ID_DEFAULT)) {
        buffer_text(&text, text.len > 0 ? " (API " : "(API ");
        (void)json_value_text(api, &text);
        buffer_u8(&text, ')');
    }
    if (limit.len > 0) {
        buffer_text(&text, text.len > 0 ? " (paced by " : "(paced by ");
        (void)json_value_text(limit, &text);
        buffer_u8(&text, ')');
    }
    table_text(t, buffer_view(&text));
}

/* The connection's user, and the first other one among its subscriptions. */
static void add_user(struct table *t, struct bytes item)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CELL_BYTES_MAX};
    struct bytes user = json_value_find(item, "user");
    struct bytes s;
    struct json j;

    (void)json_value_text(user, &text);
    json_value_items(&j, json_value_find(item, "subscriptions"));
    while (json_value_item(&j, &s)) {
        struct bytes other = json_value_find(s, "user");

        if (other.len > 0 && !bytes_equal(other, user)) {
            buffer_u8(&text, ',');
            (void)json_value_text(other, &text);
            break;
        }
    }
    table_text(t, buffer_view(&text));
}

static void add_behind(struct table *t, struct bytes item)
{
    uint64_t behind = 0;
    struct bytes s;
    struct json j;

    json_value_items(&j, json_value_find(item, "subscriptions"));
    while (json_value_item(&j, &s)) {
        behind = larger(behind, json_value_number_at(s, "behind"));
    }
    table_printf(t, "%" PRIu64, behind);
}

static void add_open(struct table *t, struct bytes item)
{
    table_member(t, item, "id");
    add_user(t, item);
    table_member(t, item, "address");
    table_member(t, item, "node");
    table_member(t,
                 item,
                 json_value_is(json_value_find(item, "state"), "open")
                     ? "transport"
                     : "state");
    table_duration(t, json_value_find(item, "age_ms"));
    table_size(t, json_value_find(item, "unsent_bytes"));
    add_behind(t, item);
    add_channels(t, item);
}

void connections_print_open(struct bytes response)
{
    static const char *const titles[] = {"ID",
                                         "USER",
                                         "ADDRESS",
                                         "NODE",
                                         "TRANSPORT",
                                         ">AGE",
                                         ">UNSENT",
                                         ">BEHIND",
                                         "CHANNELS",
                                         NULL};
    struct bytes items = json_value_find(response, "items");

    table_end(table_of_list(titles, items, add_open),
              "No open connections match.");
}

/* "closed", or "refused subscribe x3". */
static void add_what(struct table *t, struct bytes item)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CELL_BYTES_MAX};
    struct bytes operation = json_value_find(item, "operation");

    (void)json_value_text(json_value_find(item, "state"), &text);
    buffer_text(&text, operation.len > 0 ? " " : "");
    (void)json_value_text(operation, &text);
    if (json_value_number_at(item, "count") > 1) {
        buffer_printf(&text, " x%" PRIu64, json_value_number_at(item, "count"));
    }
    table_text(t, buffer_view(&text));
}

static void add_reason(struct table *t, struct bytes item)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CELL_BYTES_MAX};
    struct bytes message = json_value_find(item, "message");

    (void)json_value_text(json_value_find(item, "reason"), &text);
    buffer_text(&text, message.len > 0 ? ": " : "");
    (void)json_value_text(message, &text);
    table_text(t, buffer_view(&text));
}

void connections_print_ended(const char *who, struct bytes response)
{
    static const char *const titles[] = {
        "ID", "USER", "ADDRESS", ">AGO", "EVENT", "CHANNELS", "REASON", NULL};
    uint64_t forgotten_ms = json_value_number_at(response, "forgotten_ms");
    uint64_t now_ms = json_value_number_at(response, "now_ms");
    struct table *t = table_new(titles);
    char time[TEXT_TIME_LEN];
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(response, "items"));
    while (json_value_item(&j, &item)) {
        table_member(t, item, "id");
        add_user(t, item);
        table_member(t, item, "address");
        table_age(t, json_value_find(item, "ended_ms"), now_ms);
        add_what(t, item);
        add_channels(t, item);
        add_reason(t, item);
    }
    table_end(t, "No records match.");
    if (forgotten_ms > 0) {
        text_time(forgotten_ms, time);
        (void)fflush(stdout);
        say_line(who,
                 "warning: records up to %.*s may have been dropped",
                 TEXT_TIME_LEN,
                 time);
    }
}

static bool is_connection(struct bytes item)
{
    struct bytes state = json_value_find(item, "state");

    return !json_value_is(state, "refused") &&
           !json_value_is(state, "unsubscribed");
}

struct bytes connections_print_find(struct bytes response)
{
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(response, "items"));
    while (json_value_item(&j, &item)) {
        if (is_connection(item)) {
            return item;
        }
    }
    return bytes_of(NULL, 0);
}

static void print_members(struct bytes item)
{
    static const struct {
        const char *title;
        const char *name;
        void (*add)(struct table *t, struct bytes value);
    } rows[] = {{"id", "id", table_value},
                {"state", "state", table_value},
                {"user", "user", table_value},
                {"mode", "mode", table_value},
                {"api", "api", table_value},
                {"address", "address", table_value},
                {"node", "node", table_value},
                {"transport", "transport", table_value},
                {"opened", "opened_ms", table_time},
                {"age", "age_ms", table_duration},
                {"expires", "expires_ms", table_time},
                {"ended", "ended_ms", table_time},
                {"reason", "reason", table_value},
                {"message", "message", table_value},
                {"code", "code", table_value},
                {"paced by", "paced_by", table_value},
                {"unsent", "unsent_bytes", table_size},
                {"subscriptions", "subscription_count", table_value}};
    struct table *t = table_new((const char *[]){"", "", NULL});

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct bytes value = json_value_find(item, rows[i].name);

        if (value.len > 0) {
            table_text(t, bytes_text(rows[i].title));
            rows[i].add(t, value);
        }
    }
    table_end(t, NULL);
}

static void add_subscription(struct table *t, struct bytes s)
{
    table_member(t, s, "id");
    table_member(t, s, "channel");
    table_member(t, s, "user");
    table_time(t, json_value_find(s, "subscribed_ms"));
    table_member(t, s, "state");
    table_member(t, s, "position");
    table_member(t, s, "behind");
    table_duration(t, json_value_find(s, "interval_ms"));
    table_member(t, s, "filter");
}

static void print_subscriptions(struct bytes subscriptions)
{
    static const char *const titles[] = {"SUBSCRIPTION",
                                         "CHANNEL",
                                         "USER",
                                         "SINCE",
                                         "STATE",
                                         ">POSITION",
                                         ">BEHIND",
                                         ">INTERVAL",
                                         "FILTER",
                                         NULL};

    table_end_section(table_of_list(titles, subscriptions, add_subscription));
}

static void add_record(struct table *t, struct bytes item)
{
    if (!is_connection(item)) {
        table_time(t, json_value_find(item, "ended_ms"));
        add_what(t, item);
        add_user(t, item);
        add_channels(t, item);
        add_reason(t, item);
    }
}

void connections_print_one(struct bytes response, struct bytes subscriptions)
{
    static const char *const titles[] = {
        "TIME", "EVENT", "USER", "CHANNEL", "REASON", NULL};
    struct bytes connection = connections_print_find(response);
    struct table *t =
        table_of_list(titles, json_value_find(response, "items"), add_record);

    print_members(connection);
    print_subscriptions(subscriptions);
    if (connection.len > 0) {
        table_end_section(t);
    } else {
        table_end(t, NULL);
    }
}

void connections_print_node(struct bytes response)
{
    struct table *t = table_new((const char *[]){"", NULL});

    table_member(t, response, "node");
    table_end(t, NULL);
}
