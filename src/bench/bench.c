/* SPDX-License-Identifier: Apache-2.0 */
/* `weir bench`: a load generator that checks what it measures. */
#include "base/alloc.h"
#include "base/check.h"
#include "src/args/commands.h"
#include "src/args/say.h"
#include "src/bench/bench_modes.h"

#include <stdlib.h>
#include <sys/resource.h>

#define REPORT_BYTES_MAX 65536
#define SPARE_FILES 64 /* besides the connections */

static const struct options_entry entries[] = {
    ENDPOINT_OPTIONS,
    {"subscribers",
     "N",
     "fanout and replay: how many subscribers (1000; replay: 10).",
     false},
    {"events", "N", "replay: how many events (100000).", false},
    {"publishers", "N", "publish: how many connections publish (50).", false},
    {"connections", "N", "idle: how many connections (10000).", false},
    {"channels", "N", "publish: over how many channels (100).", false},
    {"subscribed", NULL, "publish: each channel has a subscriber.", false},
    {"window",
     "N",
     "Events under way: end to end with fanout (16), for each publisher with "
     "publish (1).",
     false},
    {"rate",
     "N",
     "fanout: publish N events a second by a fixed schedule instead; latency "
     "counts from the scheduled time.",
     false},
    {"transport",
     "http|ws|nchan",
     "What publishes: POST /event, a WebSocket, or POST /pub?id=CHANNEL with "
     "the bare event as nginx's nchan takes it; http when not given.",
     false},
    {"channel",
     "PREFIX",
     "Channels are PREFIX-000000 and on; new ones for each run when not given.",
     false},
    {"size", "BYTES", "Size of an event (128).", false},
    {"seconds", "N", "How long to measure (5).", false},
    {"warmup", "N", "Seconds of load before (1).", false},
    {"server-pid",
     "PID",
     "Also report what this process uses: CPU time for each operation, memory "
     "for each connection.",
     false},
    {"raw",
     NULL,
     "Print plain numbers, with the unit in each name, as --json has them.",
     false},
    {"json", NULL, "Print one JSON object.", false},
};

static int run(const struct options *o);

const struct command bench_command = {
    .name = "weir bench",
    .brief = "Measure a server, and check what it delivers.",
    .operands = "fanout|publish|idle|replay [URL]",
    .operands_min = 2,
    .operands_max = 2,
    .url_operand = 2,
    .summary = "Put load on a server and measure it, and check that nothing is "
               "lost, doubled or out of order.",
    .details =
        "fanout: one publisher, many subscribers of one channel.\n"
        "publish: many publishers over many channels, each in a closed loop.\n"
        "idle: many subscribed connections on which nothing happens.\n"
        "replay: many subscribers read the same past again and again.\n"
        "Exits with status 1 when anything was lost, doubled, out of order or\n"
        "refused, or a connection dropped.\n\n"
        "Examples:\n"
        "  weir bench fanout http://127.0.0.1:8080 --subscribers 1000\n"
        "  weir bench publish http://127.0.0.1:8080 --server-pid 4242 "
        "--json\n",
    .entries = entries,
    .entry_count = sizeof(entries) / sizeof(entries[0]),
    .run = run,
};

/* A process may at first have fewer files open than it is allowed to ask for.
 */
static int files_allow(const struct bench_settings *s, struct why *why)
{
    rlim_t wanted = (rlim_t)(s->connections + s->channels + SPARE_FILES);
    struct rlimit limit;

    check(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    if (limit.rlim_cur >= wanted) {
        return 0;
    }
    limit.rlim_cur = wanted;
    if (limit.rlim_max < wanted) {
        limit.rlim_max = wanted;
    }
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return why_set(why,
                       RC_DENIED,
                       "it needs %llu open files: raise the hard limit "
                       "(ulimit -Hn)",
                       (unsigned long long)wanted);
    }
    return 0;
}

static int measure(const struct bench_settings *s,
                   struct bench_report *report,
                   struct why *why)
{
    int rc = files_allow(s, why);

    if (rc != 0) {
        return rc;
    }
    switch (s->mode) {
    case BENCH_SETTINGS_FANOUT:
        return bench_fanout(s, report, why);
    case BENCH_SETTINGS_PUBLISH:
        return bench_publish(s, report, why);
    case BENCH_SETTINGS_IDLE:
        return bench_idle(s, report, why);
    case BENCH_SETTINGS_REPLAY:
        return bench_replay(s, report, why);
    }
    check_unreachable();
}

static int measure_and_report(const struct bench_settings *s)
{
    struct bench_report *report = alloc_zero(sizeof(*report));
    struct buffer text;
    struct why why;
    int status = 1;

    buffer_init(&text, REPORT_BYTES_MAX);
    if (measure(s, report, &why) != 0) {
        say_line("weir", "%s", why.text);
    } else {
        if (s->json) {
            bench_report_json(s, report, &text);
        } else {
            bench_report_text(s, report, &text);
        }
        (void)fwrite(text.data, 1, text.len, stdout);
        status = bench_report_faulty(report) ? 1 : 0;
        if (status != 0) {
            (void)fputs("weir: the measurement has faults\n", stderr);
        }
    }
    buffer_done(&text);
    free(report);
    return status;
}

static int run(const struct options *o)
{
    struct endpoint_arguments arguments = endpoint_arguments(o, o->operands[1]);
    struct bench_settings s;
    struct endpoint endpoint;
    struct why why;
    int status = bench_settings_read(o, &s);

    if (status != 0) {
        return status;
    }
    if (endpoint_init(&endpoint, &arguments, &why) != 0) {
        return options_complain(o->command, "%s", why.text);
    }
    s.endpoint = &endpoint;
    status = measure_and_report(&s);
    endpoint_done(&endpoint);
    return status;
}
