/* SPDX-License-Identifier: Apache-2.0 */
/* `weir bench`: a load generator that checks what it measures. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/say.h"
#include "src/cli/bench/bench_crowd.h"
#include "src/cli/bench/bench_modes.h"
#include "src/cli/bench/bench_publisher.h"

#include <stdlib.h>
#include <sys/resource.h>

#define REPORT_BYTES_MAX 65536
#define SPARE_FILES 64 /* besides the connections */

static const struct options_entry entries[] = {
    ENDPOINT_OPTIONS,
    {"subscribers",
     "N",
     "fanout, replay: number of subscribers (default: 1000; 10 for replay).",
     false},
    {"events", "N", "replay: number of events (default: 100000).", false},
    {"publishers",
     "N",
     "publish: number of publishing connections (default: 50).",
     false},
    {"connections",
     "N",
     "idle: number of connections (default: 10000).",
     false},
    {"channels", "N", "publish: number of channels (default: 100).", false},
    {"subscribed", NULL, "publish: add a subscriber to each channel.", false},
    {"window",
     "N",
     "Events in flight: end to end for fanout (default: 16), per publisher for "
     "publish (default: 1).",
     false},
    {"rate",
     "N",
     "fanout: publish N events per second on a fixed schedule. Latency is "
     "measured from the scheduled time.",
     false},
    {"transport",
     "http|ws|nchan",
     "How to publish: POST /event (http, the default), a WebSocket (ws), or "
     "POST /pub?id=CHANNEL for nginx's nchan module (nchan).",
     false},
    {"channel",
     "PREFIX",
     "Name the channels PREFIX-000000 and so on (default: a new prefix for "
     "each run).",
     false},
    {"size", "BYTES", "Event size (default: 128).", false},
    {"seconds", "N", "Duration of the measurement (default: 5).", false},
    {"warmup", "SECONDS", "Warm-up time (default: 1).", false},
    {"server-pid",
     "PID",
     "Also report this process's CPU time per operation and memory per "
     "connection.",
     false},
    {"json", NULL, "Print one JSON object.", false},
};

static int run(const struct options *o);

const struct command bench_command = {
    .name = "weir bench",
    .brief = "Benchmark a server and verify delivery.",
    .operands = "fanout|publish|idle|replay [URL]",
    .operands_min = 1,
    .operands_max = 1,
    .url_operand = 2,
    .summary = "Generate load, measure the server, and verify that no event is "
               "lost, duplicated or out of order.",
    .details =
        "fanout: one publisher and many subscribers on one channel.\n"
        "publish: many publishers on many channels, each in a closed loop.\n"
        "idle: many subscribed connections with no traffic.\n"
        "replay: many subscribers replay the same history repeatedly.\n"
        "Exits with status 1 if an event was lost, duplicated, out of order "
        "or\n"
        "refused, or if a connection dropped.\n\n"
        "Examples:\n"
        "  weir bench fanout http://127.0.0.1:8080 --subscribers 1000\n"
        "  weir bench publish http://127.0.0.1:8080 --server-pid 4242 --json\n",
    COMMAND_OPTIONS(entries),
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
                       "the benchmark needs %llu open files: raise the hard "
                       "limit (ulimit -Hn)",
                       (unsigned long long)wanted);
    }
    return 0;
}

static void close_connections(struct bench_run *r)
{
    for (size_t i = 0; i < r->publisher_count; i++) {
        bench_publisher_close(r->publishers[i]);
    }
    if (r->crowd != NULL) {
        bench_crowd_close(r->crowd);
    }
}

static int measure(const struct bench_settings *s,
                   struct bench_report *report,
                   struct why *why)
{
    static const struct bench_load *const loads[] = {
        [BENCH_SETTINGS_FANOUT] = &bench_fanout,
        [BENCH_SETTINGS_PUBLISH] = &bench_publish,
        [BENCH_SETTINGS_IDLE] = &bench_idle,
        [BENCH_SETTINGS_REPLAY] = &bench_replay,
    };
    struct bench_run r = {.settings = s,
                          .load = loads[s->mode],
                          .report = report,
                          .close = close_connections};
    int rc = files_allow(s, why);

    if (rc != 0) {
        return rc;
    }
    r.state = alloc_zero(r.load->state_bytes);
    r.publishers = alloc_array_zero((size_t)s->connections,
                                    sizeof(struct bench_publisher *));
    rc = bench_run(&r, why);
    bench_crowd_free(r.crowd);
    for (size_t i = 0; i < r.publisher_count; i++) {
        bench_publisher_free(r.publishers[i]);
    }
    free(r.publishers);
    free(r.next);
    free(r.state);
    return rc;
}

static int measure_and_report(const struct bench_settings *s)
{
    AUTO_FREE struct bench_report *report = alloc_zero(sizeof(*report));
    CLEANUP(buffer_done) struct buffer text = {.cap = REPORT_BYTES_MAX};
    struct why why;

    if (measure(s, report, &why) != 0) {
        say_line("weir", "%s", why.text);
        return 1;
    }
    if (s->json) {
        bench_report_json(s, report, &text);
    } else {
        bench_report_text(s, report, &text);
    }
    (void)fwrite(text.data, 1, text.len, stdout);
    if (bench_report_faulty(report)) {
        (void)fputs("weir: the benchmark detected errors\n", stderr);
        return 1;
    }
    return 0;
}

static int run(const struct options *o)
{
    struct bench_settings s;
    struct endpoint endpoint;
    int status = bench_settings_read(o, &s);

    if (status != 0) {
        return status;
    }
    if (!endpoint_open(&endpoint, o)) {
        return OPTIONS_EXIT_USAGE;
    }
    s.endpoint = &endpoint;
    status = measure_and_report(&s);
    endpoint_done(&endpoint);
    return status;
}
