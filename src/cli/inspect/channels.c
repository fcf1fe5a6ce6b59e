/* SPDX-License-Identifier: Apache-2.0 */
/* weir channels: GET /channels as a table. */
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/api_id.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/inspect/fetch.h"
#include "src/cli/inspect/table.h"
#include "src/io/os/clock.h"

static const struct options_entry entries[] = {
    {"api", "ID", "List only the channels of this API.", false},
    {"busiest",
     NULL,
     "List the busiest channels of the last 10 seconds, with their rates "
     "(20, or up to 50 with --limit).",
     false},
    FETCH_LIST_OPTIONS,
};

struct columns {
    bool api;
    bool rates;
};

static void add_bytes(struct table *t, struct bytes item)
{
    struct bytes value = json_value_find(item, "bytes");
    char room[TABLE_WORD_BYTES];
    uint64_t bytes;

    if (json_value_type(json_value_find(item, "bytes_exact")) == JSON_FALSE &&
        text_decimal(value, &bytes)) {
        table_printf(t, "~%s", table_size_text(bytes, room));
    } else {
        table_size(t, value);
    }
}

static void add_row(struct table *t,
                    struct columns columns,
                    struct bytes item,
                    uint64_t now_ms)
{
    if (columns.api) {
        table_value(t, json_value_find(item, "api"));
    }
    table_value(t, json_value_find(item, "channel"));
    if (columns.rates) {
        struct bytes rate = json_value_find(item, "bytes_per_second");
        struct bytes whole = {0};

        (void)bytes_split(&rate, '.', &whole);
        table_value(t, json_value_find(item, "events_per_second"));
        table_size(t, whole);
    }
    table_value(t, json_value_find(item, "events"));
    add_bytes(t, item);
    table_value(t, json_value_find(item, "subscribers"));
    table_value(t, json_value_find(item, "wildcard_subscribers"));
    table_age(t, json_value_find(item, "last_event_ms"), now_ms);
}

static struct table *new_table(struct columns columns)
{
    const char *titles[TABLE_COLUMNS_MAX] = {0};
    size_t n = 0;

    if (columns.api) {
        titles[n++] = "api";
    }
    titles[n++] = "channel";
    if (columns.rates) {
        titles[n++] = ">events/s";
        titles[n++] = ">bytes/s";
    }
    titles[n++] = ">events";
    titles[n++] = ">bytes";
    titles[n++] = ">subscribers";
    titles[n++] = ">by wildcard";
    titles[n] = ">last event";
    return table_new(titles);
}

static void print(struct bytes response, bool rates)
{
    struct bytes items = json_value_find(response, "items");
    struct columns columns = {.rates = rates};
    uint64_t now_ms = clock_now().wall_ms;
    bool any = false;
    struct bytes item;
    struct table *t;
    struct json j;

    json_value_items(&j, items);
    while (json_value_item(&j, &item)) {
        any = true;
        columns.api |=
            !json_value_is(json_value_find(item, "api"), API_ID_DEFAULT);
    }
    if (!any) {
        (void)puts(rates ? "no matching channel has recent events"
                         : "no matching channel has events or subscribers");
        return;
    }
    t = new_table(columns);
    json_value_items(&j, items);
    while (json_value_item(&j, &item)) {
        add_row(t, columns, item, now_ms);
    }
    table_print(t, stdout);
    table_free(t);
}

static int run(const struct options *o)
{
    CLEANUP(fetch_done) struct fetch f;
    bool busiest = options_has(o, "busiest");
    int status;

    fetch_init(&f, o, o->operands[0], "/channels");
    fetch_parameter(
        &f, "channel", o->operand_count > 1 ? o->operands[1] : NULL);
    fetch_option(&f, "api");
    if (busiest) {
        fetch_parameter(&f, "order", "rate");
        fetch_option(&f, "limit");
        fetch_option(&f, "after");
    }
    status = busiest ? fetch_one(&f, bytes_of(NULL, 0)) : fetch_list(&f);
    if (status == 0 && !fetch_print_json(&f)) {
        print(buffer_view(&f.response), busiest);
        fetch_print_more(&f);
    }
    return status;
}

const struct command channels_command = {
    .name = "weir channels",
    .brief = "List channels with their events and subscribers.",
    .summary = "List the channels of the whole cluster that have events in the "
               "log or subscribers. PATTERN is a channel, or a wildcard such "
               "as '/chat/*'. Requires a monitor or admin key.",
    .details =
        "The columns events and bytes show what a replay can still get; ~ "
        "marks an\nestimate. A wildcard with subscribers has a row of its own, "
        "and they also\ncount under \"by wildcard\" for each channel that it "
        "covers.\n",
    .operands = "[URL] [PATTERN]",
    .operands_min = 1,
    .operands_max = 2,
    .url_operand = 1,
    .entries = entries,
    .entry_count = sizeof(entries) / sizeof(entries[0]),
    .run = run,
};
