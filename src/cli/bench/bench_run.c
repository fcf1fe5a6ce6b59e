/* SPDX-License-Identifier: Apache-2.0 */
/* One timer moves the run from phase to phase. */
#include "src/cli/bench/bench_run.h"

#include "base/check.h"
#include "src/cli/args/say.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#define SETTLE_POLL_MS 20
#define PROGRESS_MS 250
#define NS_PER_S 1e9

static void on_timer(uv_timer_t *timer);

static double generator_cpu_s(void)
{
    struct rusage usage;

    check(getrusage(RUSAGE_SELF, &usage) == 0);
    return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

static void sample(struct bench_run *run, struct bench_server_sample *ret)
{
    struct why why;
    int rc;

    if (run->settings->server_pid == 0 || run->phase == BENCH_RUN_CLOSING) {
        return;
    }
    rc = bench_server_sample((unsigned)run->settings->server_pid, ret, &why);
    if (rc != 0) {
        bench_run_fail(run, rc, "%s", why.text);
    }
}

static void enter(struct bench_run *run,
                  enum bench_run_phase phase,
                  uint64_t ms)
{
    if (run->phase == BENCH_RUN_CLOSING) {
        return;
    }
    run->phase = phase;
    run->phase_ns = uv_hrtime();
    check(uv_timer_start(&run->timer, on_timer, ms, 0) == 0);
}

static void close_all(struct bench_run *run)
{
    check(run->phase != BENCH_RUN_CLOSING);
    run->phase = BENCH_RUN_CLOSING;
    uv_close((uv_handle_t *)&run->timer, NULL);
    uv_close((uv_handle_t *)&run->progress, NULL);
    run->load->end(run);
    run->close(run);
}

void bench_run_fail(struct bench_run *run, int rc, const char *format, ...)
{
    va_list arguments;

    check(rc != 0);
    if (run->phase == BENCH_RUN_CLOSING) {
        return;
    }
    run->rc = rc;
    va_start(arguments, format);
    (void)vsnprintf(run->why.text, sizeof(run->why.text), format, arguments);
    va_end(arguments);
    close_all(run);
}

void bench_run_lost(struct bench_run *run, int rc, const struct why *why)
{
    if (run->phase == BENCH_RUN_OPENING) {
        bench_run_fail(run, rc, "%s", why->text);
    } else if (run->phase != BENCH_RUN_CLOSING) {
        run->report->faults.closed++;
    }
}

void bench_run_answered(struct bench_run *run)
{
    run->answered_ms = uv_now(&run->loop);
    if (run->phase == BENCH_RUN_OPENING) {
        check(uv_timer_start(&run->timer, on_timer, BENCH_RUN_OPEN_MS_MAX, 0) ==
              0);
    }
}

void bench_run_delayed(struct bench_run *run)
{
    if (run->report->delayed++ > 0) {
        return;
    }
    say_line("weir",
             "the node is delaying publishes because of a rate limit such as "
             "limits.connection_publishes_per_second: %s",
             bench_settings_measures_publishes(run->settings)
                 ? "the rates reflect that limit, and the latencies exclude "
                   "delayed publishes"
                 : "the run takes longer");
}

void bench_run_ready(struct bench_run *run)
{
    struct bench_report *r = run->report;

    if (run->phase != BENCH_RUN_OPENING) {
        return;
    }
    r->connect_seconds = (double)(uv_hrtime() - run->phase_ns) / NS_PER_S;
    sample(run, &r->ready);
    enter(run, BENCH_RUN_WARMING, run->settings->warmup * 1000);
    if (run->phase == BENCH_RUN_WARMING && run->load->start != NULL) {
        run->load->start(run);
    }
}

static void measure_begin(struct bench_run *run)
{
    enter(run, BENCH_RUN_MEASURING, run->settings->seconds * 1000);
    run->generator_cpu_s = generator_cpu_s();
    sample(run, &run->report->first);
}

static void measure_end(struct bench_run *run)
{
    struct bench_report *r = run->report;

    r->seconds = (double)(uv_hrtime() - run->phase_ns) / NS_PER_S;
    r->generator_cpu_s = generator_cpu_s() - run->generator_cpu_s;
    sample(run, &r->last);
    enter(run, BENCH_RUN_SETTLING, SETTLE_POLL_MS);
}

static void settle(struct bench_run *run)
{
    uint64_t waited_ms = (uv_hrtime() - run->phase_ns) / 1000000;
    uint64_t quiet_ms = uv_now(&run->loop) - run->answered_ms;

    if (run->load->settled(run) || (waited_ms > BENCH_RUN_SETTLE_MS_MAX &&
                                    quiet_ms > BENCH_RUN_SETTLE_MS_MAX)) {
        close_all(run);
    } else {
        check(uv_timer_start(&run->timer, on_timer, SETTLE_POLL_MS, 0) == 0);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct bench_run *run = timer->data;

    switch (run->phase) {
    case BENCH_RUN_OPENING:
        bench_run_fail(run,
                       RC_EXPIRED,
                       "not all connections were open within %d s",
                       BENCH_RUN_OPEN_MS_MAX / 1000);
        break;
    case BENCH_RUN_WARMING:
        measure_begin(run);
        break;
    case BENCH_RUN_MEASURING:
        measure_end(run);
        break;
    case BENCH_RUN_SETTLING:
        settle(run);
        break;
    case BENCH_RUN_CLOSING:
        check_unreachable();
    }
}

static void on_progress(uv_timer_t *timer)
{
    static const char *const names[] = {
        [BENCH_RUN_OPENING] = "opening connections",
        [BENCH_RUN_WARMING] = "warming up",
        [BENCH_RUN_MEASURING] = "measuring",
        [BENCH_RUN_SETTLING] = "waiting for the last events",
        [BENCH_RUN_CLOSING] = "closing",
    };
    struct bench_run *run = timer->data;

    (void)fprintf(stderr,
                  "\r\033[Kweir bench: %s, %.0f s, %llu publishes",
                  names[run->phase],
                  (double)(uv_hrtime() - run->phase_ns) / NS_PER_S,
                  (unsigned long long)run->report->publishes);
}

int bench_run(struct bench_run *run, struct why *why)
{
    bool terminal = isatty(STDERR_FILENO) == 1;

    check(uv_loop_init(&run->loop) == 0);
    check(uv_timer_init(&run->loop, &run->timer) == 0);
    check(uv_timer_init(&run->loop, &run->progress) == 0);
    run->timer.data = run;
    run->progress.data = run;
    run->report->has_server = run->settings->server_pid != 0;
    run->phase = BENCH_RUN_OPENING;
    sample(run, &run->report->idle);
    enter(run, BENCH_RUN_OPENING, BENCH_RUN_OPEN_MS_MAX);
    if (terminal) {
        (void)uv_timer_start(
            &run->progress, on_progress, PROGRESS_MS, PROGRESS_MS);
    }
    if (run->phase == BENCH_RUN_OPENING) {
        run->load->open(run);
    }
    (void)uv_run(&run->loop, UV_RUN_DEFAULT);
    check(uv_loop_close(&run->loop) == 0);
    if (terminal) {
        (void)fputs("\r\033[K", stderr);
    }
    if (run->rc != 0) {
        *why = run->why;
    }
    return run->rc;
}
