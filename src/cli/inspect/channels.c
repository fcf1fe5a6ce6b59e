/* SPDX-License-Identifier: Apache-2.0 */
/* weir channels: GET /channels as a table. */
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/api_id.h"
#include "proto/json/json_value.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/option_number.h"
#include "src/cli/inspect/fetch.h"
#include "src/cli/inspect/table.h"
#include "src/io/os/clock.h"

#define BUSIEST_MAX 50

static const struct options_entry entries[] = {
    {"api",
     "ID",
     "List only the channels of this API, or of \"default\".",
     false},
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
        table_member(t, item, "api");
    }
    table_member(t, item, "channel");
    if (columns.rates) {
        struct bytes rate = json_value_find(item, "bytes_per_second");
        struct bytes whole = {0};

        (void)bytes_split(&rate, '.', &whole);
        table_member(t, item, "events_per_second");
        table_size(t, whole);
    }
    table_member(t, item, "events");
    add_bytes(t, item);
    table_member(t, item, "subscribers");
    table_member(t, item, "wildcard_subscribers");
    table_age(t, json_value_find(item, "last_event_ms"), now_ms);
}

static struct table *new_table(struct columns columns)
{
    const char *titles[TABLE_COLUMNS_MAX] = {0};
    size_t n = 0;

    if (columns.api) {
        titles[n++] = "API";
    }
    titles[n++] = "CHANNEL";
    if (columns.rates) {
        titles[n++] = ">EVENTS/S";
        titles[n++] = ">BYTES/S";
    }
    titles[n++] = ">EVENTS";
    titles[n++] = ">BYTES";
    titles[n++] = ">SUBSCRIBERS";
    titles[n++] = ">BY WILDCARD";
    titles[n] = ">LAST EVENT";
    return table_new(titles);
}

static void print(struct bytes response, bool rates)
{
    struct bytes items = json_value_find(response, "items");
    struct columns columns = {.rates = rates};
    uint64_t now_ms = clock_now().wall_ms;
    struct bytes item;
    struct table *t;
    struct json j;

    json_value_items(&j, items);
    while (json_value_item(&j, &item)) {
        columns.api |=
            !json_value_is(json_value_find(item, "api"), API_ID_DEFAULT);
    }
    t = new_table(columns);
    json_value_items(&j, items);
    while (json_value_item(&j, &item)) {
        add_row(t, columns, item, now_ms);
    }
    table_end(t,
              rates ? "No matching channel has recent events."
                    : "No matching channel has events or subscribers.");
}

/* The order of rates has one page. */
static int fetch_busiest(struct fetch *f)
{
    uint64_t limit = 0;

    if (options_has(f->options, "after")) {
        return options_complain(f->options->command,
                                "--after cannot be used with --busiest");
    }
    if (!option_number(f->options, "limit", 1, BUSIEST_MAX, &limit)) {
        return OPTIONS_EXIT_USAGE;
    }
    fetch_parameter(f, "order", "rate");
    fetch_option(f, "limit");
    return fetch_one(f, bytes_of(NULL, 0));
}

static int run(const struct options *o)
{
    CLEANUP(fetch_done) struct fetch f;
    bool busiest = options_has(o, "busiest");
    int status;

    fetch_init(&f, o, "/channels");
    fetch_parameter(
        &f, "channel", o->operand_count > 0 ? o->operands[0] : NULL);
    fetch_option(&f, "api");
    status = busiest ? fetch_busiest(&f) : fetch_list(&f);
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
        "EVENTS and BYTES are what a replay can still get; ~ marks an "
        "estimate. A\nwildcard with subscribers has a row of its own, and they "
        "also count under\nBY WILDCARD for each channel that it covers.\n",
    .operands = "[URL] [PATTERN]",
    .operands_max = 1,
    .url_operand = 1,
    COMMAND_OPTIONS(entries),
    .run = run,
};
