/* SPDX-License-Identifier: Apache-2.0 */
/* The command line of `weir sub`, and --before, which needs no subscription. */
#include "base/cleanup.h"
#include "base/input/duration.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/filter.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/option_number.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_page.h"
#include "src/cli/command/sub.h"
#include "src/cli/command/sub_channels.h"
#include "src/cli/command/sub_output.h"

#include <errno.h>
#include <unistd.h>

#define PAGE_EVENTS_DEFAULT 100
#define PAGE_EVENTS_MAX 1000

static const struct options_entry entries[] = {
    ENDPOINT_OPTIONS,
    {"count", "N", "Exit after N events.", false},
    {"after",
     "CURSOR",
     "Resume after CURSOR, taken from an earlier line of output.",
     false},
    {"last", "N", "Replay the last N events first.", false},
    {"seconds", "N", "Replay the last N seconds first.", false},
    {"since", "TIME", "Replay since TIME, or an age such as 15m.", false},
    {"all", NULL, "Replay all retained events first.", false},
    {"complete",
     NULL,
     "Like --all, but report a gap if earlier events have expired.",
     false},
    {"before",
     "CURSOR",
     "Print the last events up to CURSOR, or up to 'now', and exit. --last "
     "sets their number (default: 100, at most 1000).",
     false},
    {"filter",
     "JSON",
     "Print only the events whose members match, as in "
     "{\"region\":[\"eu\"],\"sender\":{\"not\":[\"ann\"]}}.",
     false},
    {"interval",
     "TIME",
     "With keep = latest, get at most one update of each channel in TIME.",
     false},
    {"no-follow",
     NULL,
     "Exit after the stored events. The default start is --all.",
     false},
    {"until", "end", "Exit at the end of each channel's stream.", false},
    {"batch",
     NULL,
     "Print one line for the events that are ready together: "
     "{\"channel\":...,\"events\":[...],\"cursor\":...}.",
     false},
    {"raw", NULL, "Print only the event payloads, without metadata.", false},
    {"no-reconnect", NULL, "Exit if the connection drops.", false},
    {"no-confirm",
     NULL,
     "Only observe: sinks with unconfirmed_after still send the events.",
     false},
};

static int run(const struct options *o);

const struct command sub_command = {
    .name = "weir sub",
    .brief = "Subscribe and print events as they arrive.",
    .operands = "[URL[,URL...]] CHANNEL...",
    .operands_min = 1,
    .operands_max = SUB_CHANNELS_MAX,
    .url_operand = 1,
    .summary = "Subscribe to channels and print a line of JSON for each event: "
               "{\"channel\":...,\"event\":...,\"time\":...,"
               "\"identifier\":...,\"cursor\":...}.",
    .details =
        "CHANNEL is a channel, /default/room, or a wildcard, '/default/*'.\n"
        "With several URLs, the command tries the next one when one fails.\n"
        "It follows a referral to the cell that serves a channel, with the "
        "same key.\n"
        "If the connection drops, it reconnects and resumes where it stopped. "
        "It reports\n"
        "events that are no longer available on standard error. --no-follow, "
        "--count and\n"
        "--before then exit with status 1, unless the events were erased.\n"
        "The line of a stream's last event has \"end\":true. --until end "
        "exits with\n"
        "status 1 if a stream had a gap, was abandoned or is empty, unless "
        "--no-follow\n"
        "exits first.\n"
        "While older events remain, --before prints the next cursor on "
        "standard error.\n"
        "Exits with status 0 when its output is closed, and on SIGINT or "
        "SIGTERM. If a\n"
        "signal interrupts --no-follow or --until, the status is 1.\n\n"
        "Examples:\n"
        "  weir sub http://127.0.0.1:8080 /default/room\n"
        "  weir sub --last 10 http://a:8080,http://b:8080 /default/room\n"
        "  weir sub --all --until end --raw /default/answer\n"
        "  weir sub --before now --last 20 /default/room\n"
        "  weir sub --ca ca.pem --count 1 https://localhost:8443 "
        "'/default/*'\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

/* Complains about the first pair of options that exclude each other. */
static bool compatible(const struct options *o)
{
    static const char *const conflicts[][2] = {
        {"before", "after"},
        {"before", "seconds"},
        {"before", "since"},
        {"before", "all"},
        {"before", "complete"},
        {"before", "until"},
        {"before", "count"},
        {"before", "batch"},
        {"before", "interval"},
        {"batch", "count"}, /* a part of a batch has no cursor */
    };

    for (size_t i = 0; i < sizeof(conflicts) / sizeof(conflicts[0]); i++) {
        if (options_has(o, conflicts[i][0]) &&
            options_has(o, conflicts[i][1])) {
            (void)options_complain(o->command,
                                   "--%s cannot be combined with --%s",
                                   conflicts[i][0],
                                   conflicts[i][1]);
            return false;
        }
    }
    return true;
}

static bool until_valid(const struct options *o)
{
    if (strcmp(options_value(o, "until"), "end") != 0) {
        (void)options_complain(o->command, "--until takes only 'end'");
        return false;
    }
    for (size_t i = 0; i < o->operand_count; i++) {
        struct bytes text = bytes_text(o->operands[i]);
        struct channel_name name;

        if (channel_name_parse_pattern(text, &name) == 0 && name.wildcard) {
            (void)options_complain(o->command,
                                   "--until cannot be used with a wildcard");
            return false;
        }
    }
    return true;
}

static void print_item(void *context, const struct server_msg *item)
{
    (void)sub_output_event(context, item->channel, item);
}

static int print_page(struct endpoint_list *servers,
                      const struct endpoint_page_query *query,
                      const struct sub_settings *s)
{
    CLEANUP(sub_output_done) struct sub_output output;
    CLEANUP(endpoint_page_done) struct endpoint_page page = {0};
    bool lost = false;

    sub_output_init(&output, STDOUT_FILENO, -1);
    output.raw = s->raw;
    if (!endpoint_page_read(servers, query, print_item, &output, &page)) {
        return 1;
    }
    if (sub_output_flush(&output) == RC_IO) {
        say_line(
            "weir", "cannot write to standard output: %s", strerror(errno));
        return 1;
    }
    if (page.gap.type == SERVER_MSG_GAP) {
        lost = !bytes_equal_text(page.gap.reason, "erased");
        sub_output_gap(&page.gap, bytes_text(query->channel));
    }
    if (page.previous.len > 0) {
        say_line("weir",
                 "older events remain; continue with --before %.*s",
                 (int)page.previous.len,
                 (const char *)page.previous.data);
    }
    return lost ? 1 : 0;
}

static int read_before(const struct options *o, const struct sub_settings *s)
{
    static struct endpoint_list servers;
    struct endpoint_arguments arguments = endpoint_arguments(o);
    struct endpoint_page_query query = {
        .channel = o->operands[0],
        .before = options_value(o, "before"),
        .limit = PAGE_EVENTS_DEFAULT,
        .filter = s->filter_text,
    };
    struct vector v;
    struct why why;
    int status;

    if (o->operand_count > 1) {
        return options_complain(o->command,
                                "--before takes one channel or wildcard");
    }
    if (strcmp(query.before, "now") == 0) {
        query.before = NULL;
    } else if (cursor_parse(bytes_text(query.before), &v) != 0) {
        return options_complain(
            o->command, "'%.100s' is not a cursor or 'now'", query.before);
    }
    if (!option_number(o, "last", 1, PAGE_EVENTS_MAX, &query.limit)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (endpoint_list_init(&servers, &arguments, &why) != 0) {
        return options_complain(o->command, "%s", why.text);
    }
    status = print_page(&servers, &query, s);
    endpoint_list_done(&servers);
    return status;
}

static int run(const struct options *o)
{
    const char *interval = options_value(o, "interval");
    AUTO_FREE struct filter *filter = NULL;
    struct problem_words words;
    struct sub_settings s = {
        .count = UINT64_MAX,
        .follow = !options_has(o, "no-follow"),
        .until_end = options_has(o, "until"),
        .batch = options_has(o, "batch"),
        .confirm = !options_has(o, "no-confirm"),
        .reconnect = !options_has(o, "no-reconnect"),
        .raw = options_has(o, "raw"),
    };

    if (!compatible(o)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (options_has(o, "filter")) {
        s.filter_text = bytes_text(options_value(o, "filter"));
        filter = filter_new(s.filter_text, 0, &words);
        if (filter == NULL || s.filter_text.len > SUB_FILTER_BYTES_MAX) {
            return options_complain(o->command,
                                    "--filter: %s",
                                    filter == NULL
                                        ? words.message
                                        : "The filter is longer than 16 KB");
        }
    }
    if (interval != NULL &&
        (!duration_parse(bytes_text(interval), &s.interval_ms) ||
         s.interval_ms > REPLAY_INTERVAL_MS_MAX)) {
        return options_complain(
            o->command, "--interval takes a duration up to 60s, such as 500ms");
    }
    if (options_has(o, "before")) {
        return read_before(o, &s);
    }
    if (!option_number(o, "count", 1, UINT64_MAX, &s.count) ||
        !sub_begin_read(o, s.begin) || (s.until_end && !until_valid(o))) {
        return OPTIONS_EXIT_USAGE;
    }
    if (!s.follow && strcmp(s.begin, SUB_BEGIN_NOW) == 0) {
        (void)snprintf(s.begin, sizeof(s.begin), SUB_BEGIN_ALL);
    }
    return sub_run(o, &s);
}
